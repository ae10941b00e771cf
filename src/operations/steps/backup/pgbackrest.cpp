#include <algorithm>
#include <ranges>
#include <thread>

#include "model/json_fields.hpp"
#include "model/shell_word.hpp"
#include "node_files/backup_repository.hpp"
#include "operations/steps/backup/backup_tool.hpp"
#include "operations/steps/backup/own_wal.hpp"
#include "operations/steps/backup/pgbackrest_lending.hpp"
#include "operations/steps/backup/pgbackrest_manifests.hpp"
#include "postgres/files/config_files.hpp"
#include "postgres/formats/archive_command.hpp"
#include "postgres/formats/text.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

bool has_option(const char* command, const char* option) {
  return mentions(run({"pgbackrest", "help", command}), option);
}

bool takes_annotations() {
  return has_option("backup", "--annotation");
}

std::string annotation_of(const Words& members) {
  return fmt::format("--annotation={}={}", kMembersAnnotation, fmt::join(members, " "));
}

class PgBackRest final : public BackupTool {
 public:
  explicit PgBackRest(const Node& node, std::optional<OwnWal> own_wal = {})
      : node_(node), stanza_(node.settings.dynamic.backup.stanza), program_(node), own_wal_(std::move(own_wal)) {
    if (stanza_.empty()) throw Failure("backups are not set up for this cluster: see `matriarch backup setup --help`");
  }

  void enrol(bool was_upgraded) override {
    if (was_upgraded && is_held(node_.settings)) {
      constexpr std::chrono::seconds kWhileClientsWait{10};
      require_no_successor(kWhileClientsWait);
      program_.call({"--no-online", "stanza-upgrade"}, kWhileClientsWait);
      return;
    }
    if (was_upgraded) require_no_successor();
    if (!was_upgraded && own_file().is_ours) refuse_unknown_options();
    Words words{was_upgraded ? "stanza-upgrade" : "stanza-create"};
    if (node_.settings.dynamic.standby_cluster) words.emplace_back("--no-online");
    const std::string failure = failure_of([&] { program_.with_server(words); });
    if (mentions(failure, "do not match the database"))
      throw Failure(fmt::format(
          "stanza {} in the repository belongs to another cluster: choose another repository or --stanza", stanza_));
    if (mentions(failure, "unexpected control version"))
      throw Failure("pgBackRest does not support this version of PostgreSQL: install a newer pgBackRest");
    if (!failure.empty()) throw Failure(failure);
  }

  void enrol_stopped(const fs::path& data) override {
    program_.call({"--pg1-path=" + data.string(), "--no-online", "stanza-upgrade"}, kPatienceWithRepository);
  }

  void flush_archive() override {
    require_no_successor();
    program_.with_server({"check"});
  }

  void try_on(const fs::path& data, const fs::path& scratch) override {
    run(program_.command({"--no-config", "--no-online", "--log-level-file=off", "--pg1-path=" + data.string(),
                          "--repo1-path=" + scratch.string(), "--lock-path=" + scratch.string(), "stanza-create"}),
        {.environment = {"PGBACKREST_CONFIG"}});
  }

  json::object lend(const std::string& to) override {
    return has_repository_host() ? as_seen_from_repository_host() : begin_lending(node_, program_, to);
  }

  void end_lending() override { operations::end_lending(node_); }

  // A label must sort after every label that the repository ever had, and begins with that of its full backup. So after
  // a newer full backup was expired manually, only another full backup can be taken.
  void take(const TakeOrder& order) override {
    constexpr const char* kLabelIsTooEarly = "[106]";
    try {
      take_as(order.type, order);
    } catch (const Failure& failure) {
      if (order.type == "full" || !mentions(failure.what(), kLabelIsTooEarly)) throw;
      take_as("full", order);
    }
  }

  void take_as(const std::string& type, const TakeOrder& order) {
    require_no_successor();
    Words words = order.lent.empty() || has_repository_host() ? Words() : options_for_standby(node_, order.lent);
    if (!order.members.empty() && takes_annotations()) words.push_back(annotation_of(order.members));
    words.insert(words.end(), {"--repo=1", "--no-expire-auto", "--type=" + type, "backup"});
    if (has_repository_host())
      run(on_repository_host(with_members(std::move(words), order.lent)), {.on_error_line = tell_share});
    else
      program_.with_server(std::move(words),
                           order.lent.empty() ? nullptr : watch_over_lender(text_at(order.lent, "host")));
  }

  // A repository host has a configuration of its own, and the longer of the two retentions applies.
  Retention retention() override {
    Retention retention;
    for (const bool is_there : {false, true}) {
      if (is_there && !has_repository_host()) continue;
      const auto configured = [&](const char* option) {
        const Words words{"help", "backup", option};
        return parse_configured(is_there ? run(on_repository_host(words)) : program_.read(words))[1];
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

  // The full backup is marked, since pgBackRest's error does not say which backup of the chain has the bad file.
  void note_failed_trial(const Backup& backup) override {
    change_repository(
        {"--repo=1", "--set=" + backup.full(), fmt::format("--annotation={}=failed", kTrialAnnotation), "annotate"});
  }

  void note_members(const Backup& backup, const Words& members) override {
    if (takes_annotations())
      change_repository({"--repo=1", "--set=" + backup.label, annotation_of(members), "annotate"});
  }

  Stanza stanza() override {
    Stanza stanza = program_.info();
    compare_with_manifests(node_, program_, stanza.backups, {});
    return stanza;
  }

  bool has_whole(const std::string& label) override {
    std::vector<Backup> chain;
    std::set<std::string> needed{label};
    for (const Stanza all = program_.info(); const Backup& one : all.backups | std::views::reverse) {
      if (!needed.contains(one.label)) continue;
      needed.insert(one.needs.begin(), one.needs.end());
      chain.insert(chain.begin(), one);
    }
    compare_with_manifests(node_, program_, chain, {});
    return !chain.empty() && chain.back().lacks.empty();
  }

  Contents contents(const std::string& system_id) override {
    if (own_wal_) own_wal_->look(node_);
    Stanza all = program_.info();
    compare_with_manifests(node_, program_, all.backups, still_whole(node_, program_, all.backups));
    if (all.systems.empty())
      throw Failure(
          fmt::format("the repository has no stanza {}: is it mounted, and is the stanza name correct?", stanza_));
    Contents contents{.system_id = system_id};
    for (const System& system : all.systems) {
      if (system.id != system_id) continue;
      contents.version = system.version;
      const std::string directory = fmt::format("archive/{}/{}", stanza_, system.directory);
      const std::set<model::Timeline> before = contents.timelines();
      add_archive(program_.list({"--recurse", directory}), directory, contents);
      const std::set<model::Timeline> after = contents.timelines();
      if (const auto next = before.empty() ? after.end() : after.upper_bound(*before.rbegin()); next != after.end())
        contents.timelines_after_other_system.insert(*next);
    }
    if (contents.version.empty())
      throw Failure(fmt::format("stanza {} in the repository belongs to another cluster", stanza_));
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
    return file == contents.histories.end() || file->second.empty()
               ? ""
               : program_.read({"--repo=1", "repo-get", file->second});
  }

  std::vector<int> idle_repositories() override {
    return parse_idle_repositories(program_.read({"--output=json", "info"}));
  }

  Texts notes() override {
    Texts places;
    for (const System& system : program_.info().systems) {
      const std::string directory = fmt::format("archive/{}/{}", stanza_, system.directory);
      for (const auto& entry : program_.list({"--filter=^matriarch", directory}))
        places[entry.first] = fmt::format("{}/{}", directory, entry.first);
    }
    return places;
  }

  std::string read_note(const std::string& place) override { return program_.read({"--repo=1", "repo-get", place}); }

  void require_no_successor() override { require_no_successor(kPatienceWithRepository); }

  bool lacks_room() override {
    constexpr std::uint64_t kWalFile = 16U << 20U;
    const auto configured = [&](const char* option) {
      return parse_configured(program_.read({"help", "info", option}))[1];
    };
    const std::string path = configured("repo-path");
    const auto free = system::free_space(path.empty() ? "/var/lib/pgbackrest" : path);
    if (!free || *free >= kWalFile) return false;  // other faults surface when the repository is read
    const std::string type = configured("repo-type");
    return configured("repo-host").empty() && (type.empty() || type == "posix" || type == "cifs");
  }

  void fetch_wal(const std::string& name, const fs::path& data, const fs::path& to) override {
    if (own_wal_ && own_wal_->fetch(name, to)) return;
    const Words words{"--repo=1", "--pg1-path=" + data.string(), "--no-archive-async", "archive-get", name, to};
    constexpr int kAttempts = 6;
    for (int attempt = 1;; ++attempt) {
      const std::string failure = failure_of([&] { program_.call(words, kPatienceWithRepository); });
      if (failure.empty()) return;
      if (attempt == kAttempts) throw Failure(fmt::format("could not read archived WAL file {}: {}", name, failure));
      std::this_thread::sleep_for(std::chrono::seconds(attempt));
    }
  }

  void push_wal(const fs::path& file, const fs::path& data) override {
    require_no_successor(std::chrono::minutes(1));
    program_.call(
        {"--pg1-path=" + data.string(), "--no-archive-async", "--reset-archive-push-queue-max", "archive-push", file},
        std::chrono::minutes(1));
  }

  WalSource wal_source(const fs::path& data) const override {
    Words environment = program_.own_environment();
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
    // If the user's file set these, they would point into the live server's directories, or leave databases out.
    words.insert(words.begin(), {"--reset-link-map", "--reset-db-include", "--reset-db-exclude"});
    // A plan uses a backup with corrupt pages only if the operator has named it. pgBackRest 2.60 would refuse it.
    if (has_option("restore", "--checksum-page-error")) words.emplace_back("--no-checksum-page-error");
    if (!tablespaces.empty())
      words.insert(words.end(), {"--reset-tablespace-map", "--tablespace-map-all=" + tablespaces.string()});
    program_.call(std::move(words));
    const postgres::ConfigPaths paths{.data_directory = data};
    must(postgres::remove_from_auto_conf(paths,
                                         postgres::recovery_settings_in(postgres::read_config(paths.auto_conf()))));
  }

 private:
  void require_no_successor(model::Milliseconds limit) {
    if (has_no_successor_) return;
    const std::string mark = postgres::mark_of_successor(node_.settings.dynamic.backup.generation);
    for (const System& system : program_.info(limit).systems) {
      if (program_.list({"--filter=^matriarch", fmt::format("archive/{}/{}", stanza_, system.directory)}, limit)
              .contains(mark))
        throw Failure(
            "a cluster that was created from these backups has taken over the repository, so this cluster no longer "
            "writes to it. Stop this cluster permanently, or give it another repository with `backup setup --repo`");
    }
    has_no_successor_ = true;
  }

  node_files::BackupFile own_file() const { return must(node_files::read_backup_file(node_.source.environment)); }

  // pgBackRest only warns of an unknown option, and its versions differ in whether the warning goes to stdout or
  // stderr.
  void refuse_unknown_options() const {
    std::string errors;
    const std::string output = run({"pgbackrest", "--stanza=" + stanza_, "info"},
                                   {.environment = program_.own_environment(),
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

  // With a generated configuration, the repository host is passed all it needs. The user's own already lists the
  // members.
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

  // With a repository host, pgBackRest takes and expires backups only on that host.
  Words on_repository_host(Words words) const {
    const json::object options = own_file().options;
    if (text_at(options, "repo1-host-type") == "tls")
      throw Failure("the repository host uses TLS instead of ssh: take backups on that host");
    const std::string user = text_at(options, "repo1-host-user");
    Words line{"ssh",
               "-oBatchMode=yes",
               "-oServerAliveInterval=15",
               "-l",
               user.empty() ? "pgbackrest" : user,
               "--",
               text_at(options, "repo1-host")};
    for (const std::string& word : program_.command(std::move(words))) line.push_back(model::quoted_shell_word(word));
    return line;
  }

  void change_repository(Words words) {
    require_no_successor();
    if (has_repository_host())
      run(on_repository_host(with_own_options(std::move(words), {"repo1-path"})));
    else
      program_.call(std::move(words));
  }

  const Node& node_;
  std::string stanza_;
  PgBackRestProgram program_;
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
