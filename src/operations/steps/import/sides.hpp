// The two sides of an import, as a step reaches them.
//
// This cluster has a database matriarch_import for the passwords and the list of what was made. Each imported database
// has a schema of that name on both sides. Both are data, and so outlast a failover. Everything throws Failure.
#pragma once

#include <deque>
#include <mutex>

#include "operations/model/import_steps.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations::importing {

// Of that database and schema, and of the publication and the role by which the source subscribes.
inline constexpr const char* kOurName = "matriarch_import";
inline constexpr const char* kForComparison = "matriarch_import_schema";  // a database, while schemas are compared
// The roles of hosted services, as a regular expression. Being a superuser does not make a role one of them.
inline constexpr const char* kOfProvider = "^(rds_|rds(repl|proxy)?admin$|rdstopmgr$|cloudsql|alloydb|azure_|azuresu$)";
inline constexpr const char* kLockNotAvailable = "55P03";
// For a lock behind which applications wait. Autovacuum gives way after deadlock_timeout, a second by default.
inline constexpr model::Milliseconds kFirstPatience = 50ms, kLongestPatience = 1600ms;
// The tables that the first copy has completed, each with the position of its snapshot and its file at the source.
inline constexpr const char* kNoteOfCopies =
    "CREATE TABLE IF NOT EXISTS matriarch_import.copied (name text PRIMARY KEY, as_of pg_lsn NOT NULL, file oid); ";
inline constexpr std::array kBothSides{Side::kSource, Side::kTarget};

std::string sql_name(const std::string& name);
std::string sql_array(const Words& texts);
// "a, b, c and 12 more".
std::string some_of(const Words& names);
// Those with which members log in to each other.
Words roles_of_members(const Node& node);
// Keeps the session's next statements, which have a password, out of the log and of pg_stat_activity, as far as it may.
void hush(Session& session);

class Sides;

// One database on both sides. Each session is opened when it is first needed.
class Database {
 public:
  Database(const Sides& of, std::string named, std::size_t index)
      : sides(of), name(std::move(named)), slot(import_slot(index)) {}

  const Sides& sides;
  const std::string name;
  const std::string slot;  // also the name of the subscription

  Session& at(Side side);
  Session& open();
  Session& closed();

  // Makes our schema on that side, unless it is there.
  void install(Side side);
  bool is_installed(Side side);
  // The statement with which each change of a side begins. It fails if a later row has been there.
  std::string claim() const;

  // A position in the open side's WAL. A commit follows it, so the standbys and the subscriber get beyond it at once.
  std::string position_before_commit();

  // A row that goes the whole way proves that all before it has arrived. A position proves nothing: keep-alives move it
  // too. Returns the number of the new mark.
  std::int64_t send_mark();
  void await_mark(std::int64_t number, model::Milliseconds limit);
  // Empty while the closed side's subscription runs.
  std::string why_not_following();
  // In the other side's WAL: the end of the last change that the subscription has applied. 0/0 if we may not see that.
  std::string last_applied(Side subscriber);
  // Throws if the open side has lost the slot.
  void require_slot();

 private:
  std::array<std::optional<Session>, 2> sessions_;
};

class Sides {
 public:
  Sides(const Node& on, ImportOrder as);
  Sides(const Sides&) = delete;
  Sides& operator=(const Sides&) = delete;
  ~Sides() = default;

  const Node& node;
  const ImportOrder order;
  std::deque<Database> databases;

  // For our own sessions. An empty name stands for the database of the side's connection string.
  Login login(Side side, const std::string& database = {}) const;
  // How the other side reaches it.
  Login remote_login(Side side, const std::string& database) const;
  // One for each of its servers that we know of, standbys too.
  std::vector<Login> hosts(Side side) const;
  // For the --dbname of PostgreSQL's programs. The password goes into a file in `scratch`.
  std::string for_program(Side side, const std::string& database, const Scratch& scratch) const;
  // For a subscription to that side. Whoever has pg_read_all_data can read it, so the source's password is not in it.
  std::string for_subscription(Side side, const std::string& database, int version) const;
  // Gives that password to this server, in a file. Needed again after each restart or failover.
  void lend_password() const;
  void take_password_back() const;
  bool is_superuser(Side side) const { return side == Side::kTarget || order.is_superuser; }
  // The roles that still get into a closed database, as an array of SQL: ours, and those that a cluster needs.
  std::string keepers() const;

  SourceOffer offer() const;
  std::size_t jobs() const { return static_cast<std::size_t>(order.jobs); }
  // Calls `work` with each database, on several threads.
  void in_parallel(const std::function<void(Database&)>& work);

  // On the primary: makes the database matriarch_import, and the role for the way back.
  void keep_passwords() const;
  // Notes a "database", "role" or "password" before it is made. Only what is noted is ever dropped.
  void note_made(std::string_view kind, const Words& names) const;
  Words made(std::string_view kind) const;

 private:
  const Words& passwords() const;  // by Side
  mutable std::mutex reading_passwords_;
  mutable Words passwords_;
};

}  // namespace matriarch::operations::importing
