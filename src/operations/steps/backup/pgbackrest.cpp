#include <fcntl.h>

#include <csignal>
#include <ranges>
#include <thread>

#include "host/addresses.hpp"
#include "model/json_fields.hpp"
#include "model/shell_word.hpp"
#include "node_files/backup_repository.hpp"
#include "operations/steps/backup/backup_tool.hpp"
#include "operations/steps/backup/own_wal.hpp"
#include "operations/steps/backup/whole_backups.hpp"
#include "postgres/files/config_files.hpp"
#include "postgres/formats/archive_command.hpp"
#include "postgres/formats/text.hpp"
#include "settings/environment.hpp"
#include "system/clock.hpp"
#include "system/command.hpp"
#include "system/file.hpp"
#include "system/proc.hpp"
#include "system/process.hpp"

namespace matriarch::operations {
namespace {

constexpr const char* kLendingPort = "8434";  // pgBackRest's own is 8432, which the site may use
constexpr std::chrono::minutes kPatienceWithRepository{5};
constexpr const char* kManifest = "/backup.manifest";

std::int64_t seconds_since_1970() {
  return std::chrono::floor<std::chrono::seconds>(system::realtime()).count();
}

// "... DETAIL: backup file /data/base/1/2 (8KB, 41.50%) checksum ..."
void tell_share(std::string_view line) {
  const auto end = line.find("%)");
  if (end == std::string_view::npos) return;
  const auto begin = line.rfind(' ', end) + 1;
  tell_progress(fmt::format("{} % of the files", line.substr(begin, std::min(end, line.find('.', begin)) - begin)));
}

// A restart of the standby's PostgreSQL ends its lending too, and a backup would wait for that for half an hour.
std::function<void()> watch_over(const std::string& lender) {
  return [lender, seconds = 0]() mutable {
    if (++seconds % 5 != 0) return;
    const std::string failure = failure_of([&] {
      run({"pgbackrest", "server-ping", "--io-timeout=15", fmt::format("--tls-server-port={}", kLendingPort), lender});
    });
    if (!failure.empty())
      throw Failure(fmt::format("the standby at {} has stopped lending its files: {}", lender, failure));
  };
}

bool has_option(const char* command, const char* option) {
  return mentions(run({"pgbackrest", "help", command}), option);
}

bool takes_annotations() {
  return has_option("backup", "--annotation");
}

std::string annotation_of(const Words& members) {
  return fmt::format("--annotation={}={}", kMembersAnnotation, fmt::join(members, " "));
}

// To the backups that build on a flawed one.
void pass_flaws_on(std::vector<Backup>& backups) {
  std::map<std::string, std::string> lacking;
  std::set<std::string> failed;
  for (Backup& backup : backups) {
    lacking[backup.label] = backup.lacks;
    if (backup.has_failed_trial) failed.insert(backup.label);
    backup.has_failed_trial = failed.contains(backup.full());
    for (const std::string& base : backup.needs) {
      if (backup.lacks.empty() && (!lacking.contains(base) || !lacking.at(base).empty()))
        backup.lacks = "base, " + base;
    }
  }
}

class PgBackRest final : public BackupTool {
 public:
  explicit PgBackRest(const Node& node, std::optional<OwnWal> own_wal = {})
      : node_(node), stanza_(node.settings.dynamic.backup.stanza), own_wal_(std::move(own_wal)) {
    if (stanza_.empty()) throw Failure("this cluster has no backups yet: see `matriarch backup setup --help`");
  }

  void enrol(bool was_upgraded) override {
    if (was_upgraded && is_held(node_.settings)) {
      constexpr std::chrono::seconds kWhileClientsWait{10};
      require_no_successor(kWhileClientsWait);
      call({"--no-online", "stanza-upgrade"}, kWhileClientsWait);
      return;
    }
    if (was_upgraded) require_no_successor();
    if (!was_upgraded && own_file().is_ours) refuse_unknown_options();
    Words words{was_upgraded ? "stanza-upgrade" : "stanza-create"};
    if (node_.settings.dynamic.standby_cluster) words.emplace_back("--no-online");
    const std::string failure = failure_of([&] { with_server(words); });
    if (mentions(failure, "do not match the database"))
      throw Failure(fmt::format(
          "the repository has another cluster under the name {}: choose another place or --stanza", stanza_));
    if (mentions(failure, "unexpected control version"))
      throw Failure("pgBackRest does not know this version of PostgreSQL: install a newer one");
    if (!failure.empty()) throw Failure(failure);
  }

  void enrol_stopped(const fs::path& data) override {
    call({"--pg1-path=" + data.string(), "--no-online", "stanza-upgrade"}, kPatienceWithRepository);
  }

  void flush_archive() override {
    require_no_successor();
    with_server({"check"});
  }

  void try_on(const fs::path& data, const fs::path& scratch) override {
    run(command({"--no-config", "--no-online", "--log-level-file=off", "--pg1-path=" + data.string(),
                 "--repo1-path=" + scratch.string(), "--lock-path=" + scratch.string(), "stanza-create"}),
        {.environment = {"PGBACKREST_CONFIG"}});
  }

  // Older versions find no address in a certificate's list of hosts, and a member's name need not resolve. So the
  // server gets a certificate for this one backup, whose own name is the address.
  json::object lend(const std::string& to) override {
    if (has_repository_host()) return as_seen_from_repository_host();
    end_lending();
    const std::string address = node_.settings.restapi.connect_address.host, key = must(node_files::make_key());
    const node_files::Authority authority = must(node_files::make_authority());
    const node_files::Subject subject = host::is_ip_address(address)
                                            ? node_files::Subject{address, {}}
                                            : node_files::Subject{node_.settings.name.text, {address}};
    const fs::path own = node_.run_directory / "lending.pem", said = node_.run_directory / "lending.log";
    must(system::write_atomically(
        own, must(node_files::sign(must(node_files::make_request(key)), subject, authority)) + key));
    const system::Fd log(::open(said.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    const auto server = must(system::spawn(
        {.argv = {"pgbackrest", "server", "--tls-server-address=" + address,
                  fmt::format("--tls-server-port={}", kLendingPort),
                  fmt::format("--tls-server-auth={}={}", to, stanza_), "--tls-server-ca-file=" + member_tls().cafile,
                  "--tls-server-cert-file=" + own.string(), "--tls-server-key-file=" + own.string()},
         .environment = system::environment_with(environment_for_server()),
         .working_directory = "/",
         .redirections = {{1, log.get()}, {2, log.get()}},
         .new_session = true}));
    must(system::write_atomically(node_.run_directory / "lending.pid", std::to_string(server.pid)));
    return {{"host", address},
            {"path", node_.settings.postgresql.data_dir},
            {"port", std::to_string(node_.settings.postgresql.port)},
            {"authority", authority.certificate}};
  }

  void end_lending() override {
    const fs::path file = node_.run_directory / "lending.pid";
    const int pid = postgres::to_number<int>(system::read_file(file, 64).value_or("")).value_or(0);
    const auto server = system::open_pidfd(pid);
    const auto words = system::process_arguments(pid);
    if (server && words && words->size() > 1 && (*words)[0] == "pgbackrest" && (*words)[1] == "server") {
      must(system::send_signal(*server, SIGTERM));
      must(system::wait_for_end(*server, std::chrono::seconds(5)));
    }
    fs::remove(file);
    fs::remove(node_.run_directory / "lending.pem");
  }

  void take(const TakeOrder& order) override {
    require_no_successor();
    Words words = order.lent.empty() || has_repository_host() ? Words() : options_for_standby(order.lent);
    if (!order.members.empty() && takes_annotations()) words.push_back(annotation_of(order.members));
    words.insert(words.end(), {"--repo=1", "--no-expire-auto", "--type=" + order.type, "backup"});
    if (has_repository_host())
      run(on_repository_host(with_members(std::move(words), order.lent)), {.on_error_line = tell_share});
    else
      with_server(std::move(words), order.lent.empty() ? nullptr : watch_over(text_at(order.lent, "host")));
  }

  // A repository host has a configuration of its own, and the longer of the two counts.
  Retention retention() override {
    Retention retention;
    for (const bool is_there : {false, true}) {
      if (is_there && !has_repository_host()) continue;
      const auto configured = [&](const char* option) {
        const Words words{"help", "backup", option};
        return parse_configured(is_there ? run(on_repository_host(words)) : read(words))[1];
      };
      int& limit = configured("repo-retention-full-type") == "time" ? retention.days : retention.fulls;
      limit = std::max(limit, postgres::to_number<int>(configured("repo-retention-full")).value_or(0));
      if (configured("expire-auto") == "false") retention.expires_after_backup = false;
    }
    return retention;
  }

  void expire(std::size_t fulls) override {
    Words words{"--repo=1", "expire"};
    if (fulls > 0)
      words.insert(words.end(), {"--repo1-retention-full-type=count", fmt::format("--repo1-retention-full={}", fulls)});
    change_repository(std::move(words));
  }

  // Its error does not tell in which backup of the chain the bad file lies.
  void note_failed_trial(const Backup& backup) override {
    change_repository(
        {"--repo=1", "--set=" + backup.full(), fmt::format("--annotation={}=failed", kTrialAnnotation), "annotate"});
  }

  void note_members(const Backup& backup, const Words& members) override {
    if (takes_annotations())
      change_repository({"--repo=1", "--set=" + backup.label, annotation_of(members), "annotate"});
  }

  Stanza stanza() override {
    Stanza stanza = info();
    compare(stanza.backups, {});
    return stanza;
  }

  bool has_whole(const std::string& label) override {
    std::vector<Backup> chain;
    std::set<std::string> needed{label};
    for (const Stanza all = info(); const Backup& one : all.backups | std::views::reverse) {
      if (!needed.contains(one.label)) continue;
      needed.insert(one.needs.begin(), one.needs.end());
      chain.insert(chain.begin(), one);
    }
    compare(chain, {});
    return !chain.empty() && chain.back().lacks.empty();
  }

  Contents contents(const std::string& system_id) override {
    if (own_wal_) own_wal_->look(node_);
    Stanza all = info();
    compare(all.backups, still_whole(all.backups));
    if (all.systems.empty())
      throw Failure(
          fmt::format("the repository has nothing of {}: is it mounted, and is that the stanza's name?", stanza_));
    Contents contents{.system_id = system_id};
    for (const System& system : all.systems) {
      if (system.id != system_id) continue;
      contents.version = system.version;
      const std::string directory = fmt::format("archive/{}/{}", stanza_, system.directory);
      const std::set<model::Timeline> before = contents.timelines();
      add_archive(list({"--recurse", directory}), directory, contents);
      const std::set<model::Timeline> after = contents.timelines();
      if (const auto next = before.empty() ? after.end() : after.upper_bound(*before.rbegin()); next != after.end())
        contents.timelines_after_other_system.insert(*next);
    }
    if (contents.version.empty())
      throw Failure(fmt::format("the repository has another cluster under the name {}", stanza_));
    std::ranges::copy_if(all.backups, std::back_inserter(contents.backups),
                         [&](const Backup& one) { return one.system_id == system_id && one.stop.known(); });
    for (const Backup& one : all.backups) {
      if (one.system_id != system_id) contents.ends_of_other_systems_backups.push_back(one.ended);
    }
    contents.segment_size = segment_size_of(contents.backups, contents.segment_size);
    if (own_wal_) own_wal_->add_to(contents);
    return contents;
  }

  std::string history(const Contents& contents, model::Timeline timeline) override {
    if (const auto own = own_wal_ ? own_wal_->history(timeline) : std::nullopt) return *own;
    const auto file = contents.histories.find(timeline);
    return file == contents.histories.end() || file->second.empty() ? "" : read({"--repo=1", "repo-get", file->second});
  }

  std::vector<int> idle_repositories() override { return parse_idle_repositories(read({"--output=json", "info"})); }

  Texts notes() override {
    Texts places;
    for (const System& system : info().systems) {
      const std::string directory = fmt::format("archive/{}/{}", stanza_, system.directory);
      for (const auto& entry : list({"--filter=^matriarch", directory}))
        places[entry.first] = fmt::format("{}/{}", directory, entry.first);
    }
    return places;
  }

  std::string read_note(const std::string& place) override { return read({"--repo=1", "repo-get", place}); }

  void require_no_successor() override { require_no_successor(kPatienceWithRepository); }

  bool lacks_room() override {
    constexpr std::uint64_t kWalFile = 16U << 20U;
    const auto configured = [&](const char* option) { return parse_configured(read({"help", "info", option}))[1]; };
    const std::string path = configured("repo-path");
    const auto free = system::free_space(path.empty() ? "/var/lib/pgbackrest" : path);
    if (!free || *free >= kWalFile) return false;  // whoever reads the repository names any other trouble
    const std::string type = configured("repo-type");
    return configured("repo-host").empty() && (type.empty() || type == "posix" || type == "cifs");
  }

  void fetch_wal(const std::string& name, const fs::path& data, const fs::path& to) override {
    if (own_wal_ && own_wal_->fetch(name, to)) return;
    const Words words{"--repo=1", "--pg1-path=" + data.string(), "--no-archive-async", "archive-get", name, to};
    constexpr int kAttempts = 6;
    for (int attempt = 1;; ++attempt) {
      const std::string failure = failure_of([&] { call(words, kPatienceWithRepository); });
      if (failure.empty()) return;
      if (attempt == kAttempts) throw Failure(fmt::format("the archive's {} cannot be read: {}", name, failure));
      std::this_thread::sleep_for(std::chrono::seconds(attempt));
    }
  }

  void push_wal(const fs::path& file, const fs::path& data) override {
    require_no_successor(std::chrono::minutes(1));
    call({"--pg1-path=" + data.string(), "--no-archive-async", "--reset-archive-push-queue-max", "archive-push", file},
         std::chrono::minutes(1));
  }

  WalSource wal_source(const fs::path& data) const override {
    Words environment = own_environment();
    environment.insert(environment.end(), {"PGBACKREST_STANZA=" + stanza_, "PGBACKREST_PG1_PATH=" + data.string()});
    const WalSource archive{"pgbackrest --repo=1 --no-archive-async --log-level-console=info archive-get %f %p",
                            environment};
    return own_wal_ ? with_own_wal(archive, node_) : archive;
  }

  void restore(const Backup& backup, const fs::path& data, const fs::path& tablespaces) override {
    must(system::make_private_directory(data));
    fs::remove(data / "postmaster.pid");  // of a server that was killed: callers have stopped any other
    Words words{"--repo=1",
                "--pg1-path=" + data.string(),
                "--set=" + backup.label,
                "--type=standby",
                "--target-timeline=current",
                "--delta",
                "--no-link-all",
                "restore"};
    // In the site's file, these would lead into the living server's directories, or leave databases out.
    words.insert(words.begin(), {"--reset-link-map", "--reset-db-include", "--reset-db-exclude"});
    // No plan takes a backup with damaged pages unless the operator has named it. 2.60 would refuse that.
    if (has_option("restore", "--checksum-page-error")) words.emplace_back("--no-checksum-page-error");
    if (!tablespaces.empty())
      words.insert(words.end(), {"--reset-tablespace-map", "--tablespace-map-all=" + tablespaces.string()});
    call(std::move(words));
    const postgres::ConfigPaths paths{.data_directory = data};
    must(postgres::remove_from_auto_conf(paths,
                                         postgres::recovery_settings_in(postgres::read_config(paths.auto_conf()))));
  }

 private:
  Words command(Words words) const {
    words.insert(words.begin(), {"pgbackrest", "--stanza=" + stanza_, "--log-level-console=off",
                                 "--log-level-stderr=detail", "--no-log-timestamp"});
    return words;
  }

  void require_no_successor(model::Milliseconds limit) {
    if (has_no_successor_) return;
    const std::string mark = postgres::mark_of_successor(node_.settings.dynamic.backup.generation);
    for (const System& system : info(limit).systems) {
      if (list({"--filter=^matriarch", fmt::format("archive/{}/{}", stanza_, system.directory)}, limit).contains(mark))
        throw Failure(
            "a cluster that was made from these backups has taken the repository over, so this one writes nothing "
            "there. Stop it for good, or give it another with `backup setup --repo`");
    }
    has_no_successor_ = true;
  }

  // A repository that is only tried has a configuration of its own.
  Words own_environment() const {
    const std::string file = settings::variable(node_.source.environment, "PGBACKREST_CONFIG");
    return file.empty() ? Words() : Words{"PGBACKREST_CONFIG=" + file};
  }

  void call(Words words, model::Milliseconds limit = kLongestStep) const {
    run(command(std::move(words)), {.environment = own_environment(), .limit = limit, .on_error_line = tell_share});
  }

  // The options keep the site's timeouts from ending a backup.
  Words environment_for_server() const {
    Words environment = own_environment();
    environment.insert(environment.end(), {"PGPASSWORD=" + node_.settings.postgresql.superuser.password,
                                           "PGOPTIONS=" + node_.login()["options"]});
    return environment;
  }

  void with_server(Words words, std::function<void()> watch = {}) const {
    run(command(std::move(words)),
        {.environment = environment_for_server(), .on_error_line = tell_share, .watch = std::move(watch)});
  }

  node_files::BackupFile own_file() const { return must(node_files::read_backup_file(node_.source.environment)); }

  // pgBackRest only warns of an unknown option, and its versions differ in whether that is output or an error.
  void refuse_unknown_options() const {
    std::string errors;
    const std::string output = run({"pgbackrest", "--stanza=" + stanza_, "info"},
                                   {.environment = own_environment(),
                                    .limit = kPatienceWithRepository,
                                    .on_error_line = [&](std::string_view line) { errors.append(line) += '\n'; }});
    const std::string said = errors + output;
    if (const auto at = said.find("invalid option"); at != std::string::npos)
      throw Failure("pgBackRest: " + said.substr(at, said.find('\n', at) - at));
  }

  bool has_repository_host() const { return own_file().options.contains("repo1-host"); }

  json::object as_seen_from_repository_host() const {
    const model::PostgresSettings& own = node_.settings.postgresql;
    return {{"host", own.connect_address.host},
            {"host-config", own_file().path},
            {"path", own.data_dir},
            {"port", std::to_string(own.port)}};
  }

  static void add_options(Words& words, const std::string& prefix, const json::object& options, const Words& names) {
    for (const std::string& name : names) {
      const std::string value = text_at(options, name);
      if (!value.empty() && value != "n")
        words.push_back(fmt::format("--{}{}{}", prefix, name, value == "y" ? "" : "=" + value));
    }
  }

  // With our configuration a repository host is told all it needs; a site's own knows its members.
  Words with_own_options(Words words, const Words& names) const {
    if (const node_files::BackupFile file = own_file(); file.is_ours) add_options(words, "", file.options, names);
    return words;
  }

  Words with_members(Words words, const json::object& standby) const {
    if (!own_file().is_ours) return words;
    const Words of_member{"host", "host-config", "path", "port"};
    add_options(words, "pg1-", as_seen_from_repository_host(), of_member);
    add_options(words, "pg2-", standby, of_member);
    if (!standby.empty()) words.emplace_back("--backup-standby");
    return with_own_options(std::move(words), {"repo1-path", "repo1-bundle", "compress-type", "compress-level",
                                               "start-fast", "process-max"});
  }

  // pgBackRest takes and expires backups only there.
  Words on_repository_host(Words words) const {
    const json::object options = own_file().options;
    if (text_at(options, "repo1-host-type") == "tls")
      throw Failure("the repository host is reached by TLS, not by ssh: take backups there");
    const std::string user = text_at(options, "repo1-host-user");
    Words line{"ssh",
               "-oBatchMode=yes",
               "-oServerAliveInterval=15",
               "-l",
               user.empty() ? "pgbackrest" : user,
               "--",
               text_at(options, "repo1-host")};
    for (const std::string& word : command(std::move(words))) line.push_back(model::quoted_shell_word(word));
    return line;
  }

  void change_repository(Words words) {
    require_no_successor();
    if (has_repository_host())
      run(on_repository_host(with_own_options(std::move(words), {"repo1-path"})));
    else
      call(std::move(words));
  }

  // Through a file: the list of an archive is longer than what run() keeps.
  std::string read(Words words, model::Milliseconds limit = kPatienceWithRepository) const {
    const Scratch scratch;
    const std::string failure = failure_of([&] {
      run_into(scratch.path() / "output", command(std::move(words)),
               {.environment = own_environment(), .limit = limit});
    });
    if (!failure.empty()) throw Failure("the repository cannot be read: " + failure);
    return must(system::read_file(scratch.path() / "output", 1U << 30U));
  }

  Stanza info(model::Milliseconds limit = kPatienceWithRepository) const {
    return parse_info(read({"--repo=1", "--output=json", "info"}, limit));
  }

  std::string text_of_listing(Words words, model::Milliseconds limit = kPatienceWithRepository) const {
    words.insert(words.begin(), {"--repo=1", "--output=json", "repo-ls"});
    return read(std::move(words), limit);
  }

  Listing list(Words words, model::Milliseconds limit = kPatienceWithRepository) const {
    return parse_listing(text_of_listing(std::move(words), limit));
  }

  std::string directory_of(const std::string& label) const { return fmt::format("backup/{}/{}", stanza_, label); }

  // Of those backups, the ones that were found whole and have not changed. Any trouble on the way only means that all
  // are compared again, which names it.
  WholeBackups still_whole(const std::vector<Backup>& backups) const {
    WholeBackups whole = read_whole_backups(node_, seconds_since_1970());
    if (whole.empty() || backups.empty()) return {};
    std::map<std::string, Fingerprint> listed;
    bool are_readable = false;
    const std::string trouble = failure_of([&] {
      listed = fingerprints_of(whole);
      // No listing shows that files have lost their permissions, or have gone to cold storage. That begins at one end.
      are_readable =
          std::ranges::none_of(std::set{backups.front().label, backups.back().label}, [&](const auto& label) {
            return whole.contains(label) && is_cut_off(read({"--repo=1", "repo-get", directory_of(label) + kManifest}));
          });
    });
    if (!trouble.empty() || !are_readable) return {};
    std::erase_if(whole, [&](const auto& entry) { return listed[entry.first] != entry.second.listed; });
    return whole;
  }

  // To start pgBackRest costs more than to list a backup in bundles. But large lists must not all be in memory at once.
  std::map<std::string, Fingerprint> fingerprints_of(const WholeBackups& backups) const {
    constexpr std::uint64_t kMostFilesInOneListing = 50'000;
    std::uint64_t files = 0;
    for (const auto& [label, backup] : backups) files += backup.listed.files;
    if (files <= kMostFilesInOneListing) return parse_fingerprints(text_of_listing({"--recurse", "backup/" + stanza_}));
    std::map<std::string, Fingerprint> fingerprints;
    for (const auto& [label, backup] : backups)
      fingerprints.merge(parse_fingerprints(text_of_listing({"--recurse", directory_of(label)}), label + "/"));
    return fingerprints;
  }

  // Fills in what each lacks, and its tablespaces. Those in `whole` are not fetched.
  void compare(std::vector<Backup>& backups, const WholeBackups& whole) const {
    const WholeBackups before = read_whole_backups(node_, seconds_since_1970());
    WholeBackups after = before;
    const std::string unread = failure_of([&] {
      for (Backup& backup : backups) {
        if (const auto known = whole.find(backup.label); known != whole.end()) {
          backup.tablespaces = known->second.tablespaces;
          continue;
        }
        after.erase(backup.label);
        const Fingerprint listed = compare_with_manifest(backup);
        if (backup.lacks.empty()) after[backup.label] = {listed, backup.tablespaces, seconds_since_1970()};
      }
    });
    if (after != before) write_whole_backups(node_, after);
    if (!unread.empty()) throw Failure(unread);
    pass_flaws_on(backups);
  }

  // By names and sizes; `verify` reads the files. The listing comes last: it throws if the whole repository is away.
  Fingerprint compare_with_manifest(Backup& backup) const {
    const std::string directory = directory_of(backup.label);
    std::optional<Manifest> manifest;
    std::string unread;
    for (const char* file : {kManifest, "/backup.manifest.copy"}) {
      if (!manifest)
        unread = failure_of([&] { manifest = parse_manifest(read({"--repo=1", "repo-get", directory + file})); });
    }
    const std::string listed = text_of_listing({"--recurse", directory});
    const Listing listing = parse_listing(listed);
    if (!manifest && !unread.empty() && listing.contains("backup.manifest.copy") && !tells_of_bad_file(unread))
      throw Failure(unread);
    backup.lacks = manifest ? what_lacks(*manifest, listing) : "manifest";
    if (manifest) backup.tablespaces = manifest->tablespaces;
    return parse_fingerprints(listed, backup.label + "/")[backup.label];
  }

  const model::TlsFiles& member_tls() const {
    const model::TlsFiles& tls = node_.settings.restapi.tls;
    if (!tls.enabled() || tls.cafile.empty())
      throw Failure("restapi has no certfile and cafile, by which the two would know each other");
    return tls;
  }

  Words options_for_standby(const json::object& lent) const {
    const model::TlsFiles& tls = member_tls();
    const fs::path authority = node_.run_directory / "lender.crt";
    must(system::write_atomically(authority, text_at(lent, "authority")));
    Words words{"--backup-standby",
                "--pg2-host-type=tls",
                fmt::format("--pg2-host-port={}", kLendingPort),
                "--pg2-host-ca-file=" + authority.string(),
                "--pg2-host-cert-file=" + tls.certfile,
                "--pg2-host-key-file=" + (tls.keyfile.empty() ? tls.certfile : tls.keyfile)};
    add_options(words, "pg2-", lent, {"host", "path", "port"});
    return words;
  }

  const Node& node_;
  std::string stanza_;
  std::optional<OwnWal> own_wal_;
  bool has_no_successor_ = false;
};

}  // namespace

std::unique_ptr<BackupTool> backup_tool(const Node& node) {
  return std::make_unique<PgBackRest>(node);
}

std::unique_ptr<BackupTool> backup_tool_with_own_wal(const Node& node) {
  return std::make_unique<PgBackRest>(node, OwnWal());
}

}  // namespace matriarch::operations
