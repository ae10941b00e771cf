// A step's access to the two sides of an import. open() is the writable side, and closed() the inactive side.
//
// This cluster has a database matriarch_import for the passwords and the list of created objects. Each imported
// database has a schema of that name on both sides. Both are ordinary data, and so survive a failover. All functions
// throw Failure.
#pragma once

#include <deque>
#include <mutex>

#include "operations/model/import_steps.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations::importing {

// The name of that database and schema, of the publication, and of the role with which the source subscribes.
inline constexpr const char* kOurName = "matriarch_import";
inline constexpr const char* kForComparison = "matriarch_import_schema";  // a scratch database for comparing schemas
// The roles of managed services, as a regular expression. Being a superuser does not make a role one of them.
inline constexpr const char* kOfProvider = "^(rds_|rds(repl|proxy)?admin$|rdstopmgr$|cloudsql|alloydb|azure_|azuresu$)";
inline constexpr const char* kLockNotAvailable = "55P03";
// Timeouts for a lock request that applications queue behind. Autovacuum yields after deadlock_timeout, one second by
// default.
inline constexpr model::Milliseconds kFirstPatience = 50ms, kLongestPatience = 1600ms;
// The tables that the initial copy has completed, each with its snapshot's position and its relfilenode on the source.
inline constexpr const char* kNoteOfCopies =
    "CREATE TABLE IF NOT EXISTS matriarch_import.copied (name text PRIMARY KEY, as_of pg_lsn NOT NULL, file oid); ";
inline constexpr std::array kBothSides{Side::kSource, Side::kTarget};

std::string sql_name(const std::string& name);
std::string sql_array(const Words& texts);
// "a, b, c and 12 more".
std::string some_of(const Words& names);
// The roles with which members connect to each other.
Words roles_of_members(const Node& node);
// Keeps the session's next statements, which contain a password, out of the log and of pg_stat_activity, if the role is
// allowed to.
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

  // Creates our schema on that side, unless it exists.
  void install(Side side);
  bool is_installed(Side side);
  // The statement that begins every change to a side. It fails if a later step has already run there.
  std::string claim() const;

  // A position in the writable side's WAL. A commit follows it, so the standbys and the subscriber pass it promptly.
  std::string position_before_commit();

  // A marker row that has been replicated proves that everything before it has arrived. A position proves nothing,
  // because keepalives advance it too. Returns the number of the new mark.
  std::int64_t send_mark();
  void await_mark(std::int64_t number, model::Milliseconds limit);
  // Empty while the inactive side's subscription is running.
  std::string why_not_following();
  // The end of the last change that the subscription has applied, in the publisher's WAL. 0/0 if our role may not see
  // it.
  std::string last_applied(Side subscriber);
  // Throws if the writable side has lost the slot.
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
  // The connection parameters with which the other side reaches this side.
  Login remote_login(Side side, const std::string& database) const;
  // One for each known server of the side, including standbys.
  std::vector<Login> hosts(Side side) const;
  // For the --dbname of PostgreSQL's programs. The password goes into a file in `scratch`.
  std::string for_program(Side side, const std::string& database, const Scratch& scratch) const;
  // For a subscription to that side. Any role with pg_read_all_data can read the string, so it does not contain the
  // source's password.
  std::string for_subscription(Side side, const std::string& database, int version) const;
  // Writes the source's password to a file that this server reads. Needed again after each restart or failover.
  void lend_password() const;
  void take_password_back() const;
  bool is_superuser(Side side) const { return side == Side::kTarget || order.is_superuser; }
  // The roles that can still connect to a closed database, as an SQL array: ours, and those that a cluster needs.
  std::string keepers() const;

  SourceOffer offer() const;
  std::size_t jobs() const { return static_cast<std::size_t>(order.jobs); }
  // Calls `work` with each database, on several threads.
  void in_parallel(const std::function<void(Database&)>& work);

  // On the primary: creates the database matriarch_import, and the role for reverse replication.
  void keep_passwords() const;
  // Records a "database", "role" or "password" before it is created. Only what is recorded is ever dropped.
  void note_made(std::string_view kind, const Words& names) const;
  Words made(std::string_view kind) const;

 private:
  const Words& passwords() const;  // by Side
  mutable std::mutex reading_passwords_;
  mutable Words passwords_;
};

}  // namespace matriarch::operations::importing
