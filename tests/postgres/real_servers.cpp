// The scenarios of tests/simulation/behaviours on the PostgreSQL that MATRIARCH_TEST_POSTGRES names, or the machine's.
// Every answer comes from libpq, a server's log or /proc; no agent's code takes part.
#include <fcntl.h>
#include <fmt/format.h>
#include <libpq-fe.h>
#include <signal.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <deque>
#include <filesystem>
#include <map>
#include <thread>

#include "postgres/herd.hpp"
#include "simulation/behaviours/servers.hpp"
#include "system/proc.hpp"
#include "system/process.hpp"

namespace matriarch::behaviours {
namespace {

using namespace std::chrono_literals;
using postgres::real::read_text;
using postgres::real::write_file;
using Client = std::unique_ptr<PGconn, decltype(&PQfinish)>;
using Reply = std::unique_ptr<PGresult, decltype(&PQclear)>;

constexpr const char* kServerSettings = R"(
  listen_addresses = ''
  fsync = off
  shared_buffers = 16MB
  autovacuum = off
  wal_level = logical
  wal_log_hints = on
  wal_keep_size = 256MB
  checkpoint_completion_target = 0
  max_standby_streaming_delay = -1
  wal_retrieve_retry_interval = 100ms
  wal_receiver_status_interval = 1s
)";
// As in the model, a commit is longer than what a promotion and its checkpoint write.
constexpr const char* kLongCommit =
    "SELECT pg_logical_emit_message(true, '', repeat('x', 100000)); INSERT INTO commits VALUES ({})";
constexpr const char* kEndOfWal =
    "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END";

void poll_until(const std::string& what, const std::function<bool()>& holds) {
  for (const auto end = std::chrono::steady_clock::now() + 60s; !holds(); std::this_thread::sleep_for(5ms)) {
    if (std::chrono::steady_clock::now() > end) throw std::runtime_error("waited in vain: " + what);
  }
}

// As in proc(5); X: it has ended.
char state_of_process(pid_t pid) {
  const auto stat = system::process_stat(pid);
  return !stat || stat->has_ended() ? 'X' : stat->state;
}

class RealServers final : public Servers {
 public:
  RealServers() {
    run({"initdb", "--no-sync", "--no-locale", "--auth=trust", "--username=postgres", "-D", data(kA)});
    write_file(data(kA) + "/postgresql.conf", kServerSettings);
    start_as_primary(kA);
    sql(kA, "CREATE TABLE commits (id int); CREATE TABLE held ()");
    for (const Server standby : {kB, kC}) copy(standby, kA);
    sql(kA, "INSERT INTO held DEFAULT VALUES");  // a copy ends a WAL file, and few timelines end just there
    for (const Server standby : {kB, kC}) {
      follow(standby, kA, "");
      if (!streams(standby)) throw std::runtime_error("a new standby does not stream");
    }
  }
  ~RealServers() override {
    for (const Server server : {kA, kB, kC}) {
      if (testing::Test::HasFailure()) fmt::print("--- {}\n{}", name_of(server), read_text(log(server)));
      for (const pid_t pid : nodes_[server].suspended) ::kill(pid, SIGCONT);
      if (!is_up(server)) continue;
      ::kill(nodes_[server].postmaster->pid, SIGQUIT);
      (void)system::wait_for_end(nodes_[server].postmaster->pidfd, 30s);
    }
  }
  bool is_model() const override { return false; }
  int major_version() override { return std::stoi(read_text(data(kA) + "/PG_VERSION")); }

  CommitId commit(Server server) override {
    Transaction& begun = begin(server, fmt::format(kLongCommit, commits_.size()));
    poll_until("the commit", [&] { return has_ended(begun) || is_in_sync_rep(begun); });
    begun.ends_before = sql(server, "SELECT pg_current_wal_flush_lsn()");
    settle();
    return CommitId{commits_.size() - 1};
  }
  // A session that reads from a pipe does not look for its postmaster.
  CommitId commit_after_postmaster_is_killed(Server server) override {
    const std::string pipe = fmt::format("{}/pipe{}", directory_.path(), commits_.size());
    ::mkfifo(pipe.c_str(), 0600);
    begin(server, fmt::format("COPY commits FROM '{}'", pipe));
    system::Fd input;
    poll_until("COPY", [&] { return (input = system::Fd(::open(pipe.c_str(), O_WRONLY | O_NONBLOCK))).get() >= 0; });
    const auto children = pids(server, "true");
    stop(server, SIGKILL);
    write_file(pipe, fmt::format("{}\n", commits_.size() - 1));
    input = {};
    for (const pid_t pid : children) poll_until("the end of a child", [&] { return state_of_process(pid) == 'X'; });
    return CommitId{commits_.size() - 1};
  }
  void cancel(CommitId id) override { ::kill(PQbackendPID(at(id).client.get()), SIGINT); }
  // A WAL sender ends waits when a reply comes, so each standby must have replied once more.
  bool waits(CommitId id) override {
    settle(sql(at(id).server, "SELECT now()"));
    return is_in_sync_rep(at(id));
  }
  bool is_acknowledged(CommitId id) override {
    poll_until("the answer to a commit", [&] { return has_ended(at(id)); });
    return !at(id).has_complaint;
  }
  bool has(Server server, CommitId id) override {
    settle();
    return is_true(server, fmt::format("EXISTS (SELECT FROM commits WHERE id = {})", static_cast<std::size_t>(id)));
  }

  void set_names(Server server, const std::string& names) override {
    nodes_[server].settings["synchronous_standby_names"] = names;
    reload(server);
  }
  std::string synchronous_standbys(Server server) override {
    return sql(server,
               "SELECT string_agg(application_name, '' ORDER BY application_name) FROM pg_stat_replication "
               "WHERE sync_state IN ('sync', 'quorum')");
  }

  void start_as_primary(Server server) override { start(server); }
  void stop_fast(Server server) override { stop(server, SIGINT); }
  void stop_immediately(Server server) override { stop(server, SIGQUIT); }
  void crash_a_child(Server server) override {
    const pid_t child = pids(server, "backend_type = 'checkpointer'").at(0);
    ::kill(child, SIGKILL);
    poll_until("the postmaster notices", [&] { return !system::process_stat(child); });
    await_connections(server);
  }
  void suspend(Server server, Processes which) override {
    settle();  // so that none holds a lock
    Node& node = nodes_[server];
    node.is_suspended = which == Processes::kAll;
    node.suspended = pids(server, node.is_suspended                 ? "backend_type <> 'client backend'"
                                  : which == Processes::kWalSenders ? "backend_type = 'walsender'"
                                                                    : "backend_type = 'checkpointer'");
    for (const pid_t pid : node.suspended) ::kill(pid, SIGSTOP);
    for (const pid_t pid : node.suspended) poll_until("SIGSTOP", [&] { return state_of_process(pid) == 'T'; });
  }
  void resume(Server server) override {
    for (const pid_t pid : std::exchange(nodes_[server].suspended, {})) ::kill(pid, SIGCONT);
    nodes_[server].is_suspended = false;
    settle();
  }

  void follow(Server standby, Server upstream, const std::string& slot) override {
    Node& node = nodes_[standby];
    node.upstream = upstream;
    node.settings["primary_conninfo"] = conninfo(upstream) + " application_name=" + name_of(standby);
    node.settings["primary_slot_name"] = slot;
    if (is_up(standby)) return reload(standby);
    write_file(data(standby) + "/standby.signal", "");
    start(standby);
  }
  bool cut_stream(Server standby) override {
    nodes_[standby].settings["primary_conninfo"] = "";
    reload(standby);
    poll_until("replay stands",
               [&] { return is_held(standby) || replay_waits(standby, "RecoveryRetrieveRetryInterval"); });
    return !is_held(standby);
  }
  // The first refusal may be of an attempt from before.
  bool streams(Server standby) override {
    const int before = refusals(standby);
    const auto is_fed = fmt::format(
        "EXISTS (SELECT FROM pg_stat_replication WHERE application_name = '{}' AND state = 'streaming' "
        "AND flush_lsn = sent_lsn AND sent_lsn >= {})",
        name_of(standby), kEndOfWal);
    const auto is_refused = [&] { return refusals(standby) >= before + 2; };
    poll_until("a stream or a refusal", [&] { return is_refused() || is_true(nodes_[standby].upstream, is_fed); });
    return !is_refused();
  }
  void hold_replay(Server standby) override {
    nodes_[standby].reader = connect(standby);
    ask(nodes_[standby].reader, "BEGIN; SELECT 1 FROM held");
    sql(nodes_[standby].upstream, "SET synchronous_commit = local; BEGIN; LOCK held; COMMIT");
    poll_until("replay is held", [&] { return is_held(standby); });
  }
  void free_replay(Server standby) override {
    ask(nodes_[standby].reader, "COMMIT");
    settle();
  }

  void promote(Server standby, std::uint32_t timeline) override {
    for (std::uint32_t taken = 2; taken < timeline; ++taken)
      write_file(fmt::format("{}/pg_wal/{:08X}.history", data(standby), taken), "");
    sql(standby, "SELECT pg_promote(false)");
    poll_until("the promotion", [&] { return is_held(standby) || is_true(standby, "NOT pg_is_in_recovery()"); });
    settle();
  }
  std::uint32_t timeline(Server server) override {
    if (is_held(server)) return 0;
    poll_until("the end of recovery", [&] { return is_true(server, "NOT pg_is_in_recovery()"); });
    const std::string file = sql(server, "SELECT pg_walfile_name(pg_current_wal_insert_lsn())");
    return static_cast<std::uint32_t>(std::stoul(file.substr(0, 8), nullptr, 16));
  }
  void checkpoint(Server server) override { sql(server, "CHECKPOINT"); }
  void rewind(Server server, Server source) override {
    run({"pg_rewind", "--no-sync", "-D", data(server), "--source-server", conninfo(source)});
  }
  void copy(Server server, Server source) override {
    std::filesystem::remove_all(data(server));
    run({"pg_basebackup", "--no-sync", "-c", "fast", "-X", "fetch", "-D", data(server), "-d", conninfo(source)});
  }

  void create_slot(Server server, const std::string& slot, SlotKind kind) override {
    sql(server, kind == SlotKind::kLogical
                    ? fmt::format("SELECT pg_create_logical_replication_slot('{}', 'pgoutput')", slot)
                    : fmt::format("SELECT pg_create_physical_replication_slot('{}', true)", slot));
  }
  void drop_slot(Server server, const std::string& slot) override {
    attempt(server, fmt::format("pg_drop_replication_slot('{}')", slot), "object_in_use");
  }
  void advance_slot(Server server, const std::string& slot, CommitId past) override {
    attempt(server, fmt::format("pg_replication_slot_advance('{}', '{}')", slot, at(past).ends_before),
            "object_not_in_prerequisite_state");
  }
  bool has_slot(Server server, const std::string& slot) override {
    return is_true(server, fmt::format("EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = '{}')", slot));
  }
  bool slot_keeps(Server server, const std::string& slot, CommitId id) override {
    return is_true(server, fmt::format("coalesce(confirmed_flush_lsn, restart_lsn) <= '{}' FROM pg_replication_slots "
                                       "WHERE slot_name = '{}'",
                                       at(id).begins_after, slot));
  }

 private:
  struct Node {
    std::optional<system::Child> postmaster;
    std::map<std::string, std::string> settings;
    Server upstream = kA;
    std::vector<pid_t> suspended;
    bool is_suspended = false;  // all that replicates
    Client reader{nullptr, PQfinish};
  };
  struct Transaction {
    Server server;
    Client client;
    std::string begins_after, ends_before;  // positions in the WAL
    bool has_complaint = false;             // an error or a warning
  };

  std::string data(Server server) const { return directory_.path() + "/" + name_of(server); }
  std::string log(Server server) const { return data(server) + ".log"; }
  static int port(Server server) { return 5432 + server; }  // it names a socket in the private directory
  std::string conninfo(Server server) const {
    return fmt::format("host={} port={} user=postgres dbname=postgres", directory_.path(), port(server));
  }

  static system::Child launch(std::vector<std::string> argv, const std::string& output) {
    const char* programs = std::getenv("MATRIARCH_TEST_POSTGRES");
    argv[0] = (programs != nullptr ? programs : postgres::real::bin_dir()) + "/" + argv[0];
    const system::Fd file(::open(output.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    auto child = system::spawn({.argv = argv, .redirections = {{1, file.get()}, {2, file.get()}}});
    if (!child) throw std::runtime_error("cannot start " + argv[0]);
    return std::move(*child);
  }
  static system::ExitStatus reap(const system::Child& child) {
    std::optional<system::ExitStatus> status;
    poll_until("the end of a program", [&] { return (status = system::try_reap(child.pidfd).value()).has_value(); });
    return *status;
  }
  void run(const std::vector<std::string>& argv) {
    const std::string output = directory_.path() + "/programs.log";
    if (!reap(launch(argv, output)).success()) throw std::runtime_error(argv[0] + " failed: " + read_text(output));
  }

  bool is_up(Server server) const { return nodes_[server].postmaster.has_value(); }
  void write_settings(Server server) {
    std::string text = fmt::format("port = {}\nunix_socket_directories = '{}'\n", port(server), directory_.path());
    for (const auto& [name, value] : nodes_[server].settings) text += fmt::format("{} = '{}'\n", name, value);
    write_file(data(server) + "/postgresql.auto.conf", text);
  }
  void await_connections(Server server) {
    poll_until("the start of " + name_of(server), [&] { return PQping(conninfo(server).c_str()) == PQPING_OK; });
  }
  void start(Server server) {
    write_settings(server);
    nodes_[server].postmaster = launch({"postgres", "-D", data(server)}, log(server));
    await_connections(server);
  }
  void stop(Server server, int signal) {
    ::kill(nodes_[server].postmaster->pid, signal);
    reap(*nodes_[server].postmaster);
    nodes_[server].postmaster.reset();
    if (signal != SIGKILL) settle();
  }
  // A new session has the postmaster's settings, and is let in only after the signal was passed on.
  void reload(Server server) {
    write_settings(server);
    ::kill(nodes_[server].postmaster->pid, SIGHUP);
    for (const auto& setting : nodes_[server].settings)
      poll_until("the reload", [&] { return sql(server, "SHOW " + setting.first) == setting.second; });
    settle();
  }

  Client connect(Server server) const { return {PQconnectdb(conninfo(server).c_str()), PQfinish}; }
  // The first column.
  static std::vector<std::string> ask(const Client& client, const std::string& statement) {
    const Reply reply(PQexec(client.get(), statement.c_str()), PQclear);
    if (PQresultStatus(reply.get()) == PGRES_FATAL_ERROR)
      throw std::runtime_error(statement + ": " + PQerrorMessage(client.get()));
    std::vector<std::string> values(static_cast<std::size_t>(PQntuples(reply.get())));
    for (int row = 0; auto& value : values) value = PQgetvalue(reply.get(), row++, 0);
    return values;
  }
  std::string sql(Server server, const std::string& statement) const {
    const auto values = ask(connect(server), statement);
    return values.empty() ? "" : values.front();
  }
  bool is_true(Server server, const std::string& condition) const { return sql(server, "SELECT " + condition) == "t"; }
  void attempt(Server server, const std::string& call, const std::string& refusal) const {
    sql(server, fmt::format("DO $$BEGIN PERFORM {}; EXCEPTION WHEN {} THEN END$$", call, refusal));
  }
  std::vector<pid_t> pids(Server server, const std::string& condition) const {
    std::vector<pid_t> found;
    for (const auto& pid : ask(connect(server), "SELECT pid FROM pg_stat_activity WHERE " + condition))
      found.push_back(std::stoi(pid));
    return found;
  }
  bool replay_waits(Server server, const std::string& event) const {
    return !pids(server, fmt::format("backend_type = 'startup' AND wait_event = '{}'", event)).empty();
  }
  bool is_held(Server server) const { return replay_waits(server, "relation"); }
  int refusals(Server standby) const {
    const std::string text = read_text(log(standby));
    int count = 0;
    for (const char* words : {"forked off current database system timeline", "could not start WAL streaming"}) {
      for (auto found = text.find(words); found != std::string::npos; found = text.find(words, found + 1)) ++count;
    }
    return count;
  }

  Transaction& at(CommitId id) { return commits_[static_cast<std::size_t>(id)]; }
  Transaction& begin(Server server, const std::string& statement) {
    commits_.push_back({server, connect(server), sql(server, "SELECT pg_current_wal_insert_lsn()")});
    Transaction& begun = commits_.back();
    const auto complain = [](void* flag, const char* notice) {
      if (std::string_view(notice).starts_with("WARNING")) *static_cast<bool*>(flag) = true;
    };
    PQsetNoticeProcessor(begun.client.get(), complain, &begun.has_complaint);
    if (PQsendQuery(begun.client.get(), statement.c_str()) == 0) throw std::runtime_error("not sent: " + statement);
    return begun;
  }
  static bool has_ended(Transaction& transaction) {
    PGconn* client = transaction.client.get();
    PQconsumeInput(client);
    while (PQisBusy(client) == 0 || PQstatus(client) == CONNECTION_BAD) {
      const Reply reply(PQgetResult(client), PQclear);
      if (!reply) return true;
      if (PQresultStatus(reply.get()) == PGRES_FATAL_ERROR) return transaction.has_complaint = true;
    }
    return false;
  }
  bool is_in_sync_rep(const Transaction& transaction) const {
    const int pid = PQbackendPID(transaction.client.get());
    return !pids(transaction.server, fmt::format("pid = {} AND wait_event = 'SyncRep'", pid)).empty();
  }

  // What makes "does not happen" sound: standbys have reported all WAL, and every process sleeps for want of work.
  void settle(const std::string& replied_after = "-infinity") {
    for (const Server server : {kA, kB, kC}) {
      if (!is_up(server)) continue;
      await_rest(server);
      for (const Server standby : {kA, kB, kC}) {
        if (nodes_[standby].is_suspended) continue;
        const auto lags = fmt::format(
            "pid IN (SELECT pid FROM pg_stat_replication WHERE application_name = '{}' AND state <> 'startup' AND "
            "(flush_lsn >= {} AND reply_time > '{}') IS NOT TRUE)",
            name_of(standby), kEndOfWal, replied_after);
        const auto is_suspended = [](pid_t pid) { return state_of_process(pid) == 'T'; };
        poll_until("a reply of " + name_of(standby),
                   [&] { return std::ranges::all_of(pids(server, lags), is_suspended); });
      }
    }
    for (const Server server : {kA, kB, kC}) {
      if (is_up(server)) await_rest(server);
    }
  }
  // A signal or a latch makes a process runnable at once. So one that is seen asleep afterwards, and then in a wait
  // for work, has done what it was woken for. Sessions come last, because the others wake them.
  void await_rest(Server server) const {
    for (const pid_t pid : pids(server,
                                "backend_type IN ('checkpointer', 'walsender', 'startup') OR wait_event = 'SyncRep' "
                                "ORDER BY backend_type = 'client backend'")) {
      const auto is_busy = fmt::format(
          "pid = {} AND (wait_event_type IN ('Activity', 'Client', 'Lock', 'Timeout') OR wait_event = 'SyncRep') IS "
          "NOT TRUE",
          pid);
      poll_until(fmt::format("process {} of {} rests", pid, name_of(server)), [&] {
        const char state = state_of_process(pid);
        return state == 'T' || state == 'X' || (state == 'S' && pids(server, is_busy).empty());
      });
    }
  }

  postgres::real::Directory directory_;
  std::array<Node, 3> nodes_;
  std::deque<Transaction> commits_;
};

INSTANTIATE_TEST_SUITE_P(Real, Behaviour, testing::Values(0));

}  // namespace

std::unique_ptr<Servers> make_servers(std::uint64_t /*seed*/) {
  return std::make_unique<RealServers>();
}

}  // namespace matriarch::behaviours
