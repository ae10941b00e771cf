#include <fcntl.h>

#include <boost/algorithm/string/replace.hpp>
#include <csignal>
#include <fstream>

#include "operations/backup_tool.hpp"
#include "postgres/files/config_files.hpp"
#include "postgres/formats/history_file.hpp"
#include "postgres/formats/recovery_settings.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/wal_file.hpp"
#include "setup/backup_repository.hpp"
#include "system/file.hpp"
#include "system/proc.hpp"
#include "system/process.hpp"

namespace matriarch::operations {
namespace {

constexpr const char* kLendingPort = "8434";  // pgBackRest's own is 8432, which the site may use
constexpr std::chrono::minutes kPatienceWithRepository{5};

// "... DETAIL: backup file /data/base/1/2 (8KB, 41.50%) checksum ..."
void tell_share(std::string_view line) {
  const auto end = line.find("%)");
  if (end == std::string_view::npos) return;
  const auto begin = line.rfind(' ', end) + 1;
  tell_progress(fmt::format("{} % of the files", line.substr(begin, end - begin)));
}

Backup read_backup(const json::object& entry) {
  const auto position = [&](const char* key) {
    return model::parse_lsn(text_at(entry.at("lsn").as_object(), key)).value_or(model::Lsn{});
  };
  const std::string first_file = text_at(entry.at("archive").as_object(), "start");
  return {
      .label = text_at(entry, "label"),
      .type = text_at(entry, "type"),
      .ended = model::WallTime(std::chrono::seconds(entry.at("timestamp").at("stop").to_number<std::int64_t>() + 1)),
      .timeline = {postgres::to_number<std::uint32_t>(first_file.substr(0, 8), 16).value_or(0)},
      .start = position("start"),
      .stop = position("stop"),
      .bytes = entry.at("info").at("size").to_number<std::uint64_t>()};
}

class PgBackRest final : public BackupTool {
 public:
  explicit PgBackRest(const Node& node) : node_(node), stanza_(node.settings.dynamic.backup.stanza) {
    if (stanza_.empty()) throw Failed("this cluster has no backups yet: see `matriarch backup setup --help`");
  }

  void enrol(bool was_upgraded) override {
    if (was_upgraded && is_held(node_.settings)) {
      run(command({"--no-online", "stanza-upgrade"}), {.limit = std::chrono::seconds(10)});  // clients wait
      return;
    }
    if (!was_upgraded && own_file().is_ours) refuse_unknown_options();
    const std::string failure = failure_of([&] { with_server({was_upgraded ? "stanza-upgrade" : "stanza-create"}); });
    if (failure.find("do not match the database") != std::string::npos)
      throw Failed(fmt::format("the repository has another cluster under the name {}: choose another place or --stanza",
                               stanza_));
    if (!failure.empty()) throw Failed(failure);
  }

  void flush_archive() override { with_server({"check"}); }

  void try_on(const fs::path& data, const fs::path& scratch) override {
    run(command({"--no-config", "--no-online", "--log-level-file=off", "--pg1-path=" + data.string(),
                 "--repo1-path=" + scratch.string(), "--lock-path=" + scratch.string(), "stanza-create"}),
        {.environment = {"PGBACKREST_CONFIG"}});
  }

  json::object lend(const std::string& to) override {
    if (has_repository_host()) return as_seen_from_repository_host();
    end_lending();
    Words words = tls_options("--tls-server");
    const std::string address = node_.settings.restapi.connect_address.host;
    words.insert(words.begin(), {"pgbackrest", "server", "--tls-server-address=" + address,
                                 fmt::format("--tls-server-port={}", kLendingPort),
                                 fmt::format("--tls-server-auth={}={}", to, stanza_)});
    const system::Fd log(
        ::open((node_.run_directory / "lending.log").c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    const auto server = must(system::spawn({.argv = words,
                                            .working_directory = "/",
                                            .redirections = {{1, log.get()}, {2, log.get()}},
                                            .new_session = true}));
    must(system::write_atomically(node_.run_directory / "lending.pid", std::to_string(server.pid)));
    return {{"host", address},
            {"path", node_.settings.postgresql.data_dir},
            {"port", std::to_string(node_.settings.postgresql.port)}};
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
  }

  void take(const std::string& type, const json::object& lent, bool expires_older) override {
    Words words;
    if (!lent.empty() && !has_repository_host()) {
      words = tls_options("--pg2-host");
      words.insert(words.end(),
                   {"--backup-standby", "--pg2-host-type=tls", fmt::format("--pg2-host-port={}", kLendingPort)});
      for (const char* key : {"host", "path", "port"})
        words.push_back(fmt::format("--pg2-{}={}", key, text_at(lent, key)));
    }
    if (const int keep = node_.settings.dynamic.backup.keep; keep > 0)
      words.insert(words.end(), {"--repo1-retention-full-type=count", fmt::format("--repo1-retention-full={}", keep)});
    if (!expires_older) words.emplace_back("--no-expire-auto");
    words.insert(words.end(), {"--type=" + type, "backup"});
    if (has_repository_host())
      on_repository_host(std::move(words), lent);
    else
      with_server(std::move(words));
  }

  Contents contents(const std::string& system_id, model::Timeline timeline) override {
    const json::value info = json::parse(read({"--repo=1", "--output=json", "info"})).at(0);
    const json::value* system = nullptr;
    for (const auto& one : info.at("db").as_array()) {
      if (json::serialize(one.at("system-id")) == system_id) system = &one;
    }
    if (info.at("db").as_array().empty())
      throw Failed(fmt::format("the repository has nothing of {}: {}", stanza_,
                               text_at(info.at("repo").at(0).at("status").as_object(), "message")));
    if (system == nullptr) throw Failed(fmt::format("the repository has another cluster under the name {}", stanza_));
    Contents contents{.timeline = timeline};
    for (const auto& one : info.at("backup").as_array()) {
      if (one.at("database").at("id") == system->at("id") && one.as_object().contains("lsn"))
        contents.backups.push_back(read_backup(one.as_object()));
    }
    read_archive(fmt::format("archive/{}/{}-{}", stanza_, text_at(system->as_object(), "version"),
                             json::serialize(system->at("id"))),
                 contents);
    return contents;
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
    if (!tablespaces.empty()) words.push_back("--tablespace-map-all=" + tablespaces.string());
    if (fs::is_symlink(data / "pg_wal"))
      words.push_back("--link-map=pg_wal=" + fs::read_symlink(data / "pg_wal").string());
    if (!fs::exists(data / "PG_VERSION")) fs::remove(data / "pg_wal");
    run(command(std::move(words)), {.on_error_line = tell_share});
    const postgres::ConfigPaths paths{.data_directory = data};
    must(postgres::remove_from_auto_conf(paths,
                                         postgres::recovery_settings_in(postgres::read_config(paths.auto_conf()))));
  }

  std::string restore_command(const fs::path& data) const override {
    return fmt::format("pgbackrest --stanza={} --pg1-path={} --no-archive-async archive-get %f %p",
                       shell_quoted(stanza_), boost::replace_all_copy(shell_quoted(data), "%", "%%"));
  }

 private:
  Words command(Words words) const {
    words.insert(words.begin(), {"pgbackrest", "--stanza=" + stanza_, "--log-level-console=off",
                                 "--log-level-stderr=detail", "--no-log-timestamp"});
    return words;
  }

  void with_server(Words words) const {
    run(command(std::move(words)),
        {.environment = {"PGPASSWORD=" + node_.settings.postgresql.superuser.password}, .on_error_line = tell_share});
  }

  setup::BackupFile own_file() const { return must(setup::read_backup_file(node_.source.environment)); }

  void refuse_unknown_options() const {
    const std::string said =
        run({"sh", "-c", R"(exec pgbackrest --stanza="$0" info 2>&1)", stanza_}, {.limit = kPatienceWithRepository});
    if (const auto at = said.find("invalid option"); at != std::string::npos)
      throw Failed("pgBackRest: " + said.substr(at, said.find('\n', at) - at));
  }

  bool has_repository_host() const { return own_file().options.contains("repo1-host"); }

  json::object as_seen_from_repository_host() const {
    const model::PostgresSettings& own = node_.settings.postgresql;
    return {{"host", own.connect_address.host},
            {"host-config", own_file().path},
            {"path", own.data_dir},
            {"port", std::to_string(own.port)}};
  }

  // pgBackRest takes backups only there. With our configuration that host is told all it needs; a site's own knows its
  // members.
  void on_repository_host(Words words, const json::object& standby) const {
    const setup::BackupFile file = own_file();
    if (text_at(file.options, "repo1-host-type") == "tls")
      throw Failed("the repository host is reached by TLS, not by ssh: take backups there");
    const auto add = [&](const std::string& prefix, const json::object& options, const Words& names) {
      for (const std::string& name : names) {
        const std::string value = text_at(options, name);
        if (!value.empty() && value != "n")
          words.push_back(fmt::format("--{}{}{}", prefix, name, value == "y" ? "" : "=" + value));
      }
    };
    if (file.is_ours) {
      const Words of_member{"host", "host-config", "path", "port"};
      add("", file.options,
          {"repo1-path", "repo1-bundle", "compress-type", "compress-level", "start-fast", "process-max"});
      add("pg1-", as_seen_from_repository_host(), of_member);
      add("pg2-", standby, of_member);
      if (!standby.empty()) words.emplace_back("--backup-standby");
    }
    const std::string user = text_at(file.options, "repo1-host-user");
    Words line{"ssh",
               "-oBatchMode=yes",
               "-oServerAliveInterval=15",
               "-l",
               user.empty() ? "pgbackrest" : user,
               "--",
               text_at(file.options, "repo1-host")};
    for (const std::string& word : command(std::move(words))) line.push_back(shell_quoted(word));
    run(line, {.on_error_line = tell_share});
  }

  // Through a file: the list of an archive is longer than what run() keeps.
  std::string read(Words words) const {
    const fs::path file = node_.run_directory / fmt::format("repository.{}", ::getpid());
    words = command(std::move(words));
    words.insert(words.begin(), {"sh", "-c", R"(exec "$@" > "$0")", file});
    const std::string failure = failure_of([&] { run(words, {.limit = kPatienceWithRepository}); });
    auto text = system::read_file(file, 1U << 30U);
    fs::remove(file);
    if (!failure.empty()) throw Failed("the repository cannot be read: " + failure);
    // It complains of its configuration before it knows where its log goes.
    while (text && text->starts_with("P00 ")) text->erase(0, std::min(text->find('\n'), text->size() - 1) + 1);
    return must(std::move(text));
  }

  void read_archive(const std::string& directory, Contents& contents) const {
    const std::string list = read({"--repo=1", "--recurse", "repo-ls", directory});
    for (const auto line : postgres::lines_of(list)) {
      const auto name = postgres::split(postgres::split(line, '/').back(), '-').front();
      if (postgres::is_wal_file(name)) contents.wal_files.emplace(name);
    }
    if (contents.timeline.value == 1 || contents.backups.empty() ||
        contents.backups.front().timeline == contents.timeline)
      return;
    contents.history = postgres::parse_history_file(
        read({"--repo=1", "repo-get", directory + "/" + postgres::history_file_name(contents.timeline)}));
  }

  Words tls_options(const std::string& prefix) const {
    const model::TlsFiles& tls = node_.settings.restapi.tls;
    if (!tls.enabled() || tls.cafile.empty())
      throw Failed("restapi has no certfile and cafile, by which the two would know each other");
    return {prefix + "-ca-file=" + tls.cafile, prefix + "-cert-file=" + tls.certfile,
            prefix + "-key-file=" + (tls.keyfile.empty() ? tls.certfile : tls.keyfile)};
  }

  const Node& node_;
  std::string stanza_;
};

}  // namespace

std::unique_ptr<BackupTool> backup_tool(const Node& node) {
  return std::make_unique<PgBackRest>(node);
}

}  // namespace matriarch::operations
