// Three PostgreSQL servers without agents, as a scenario works with them: the simulator's model, or real ones.
#pragma once

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

namespace matriarch::behaviours {

enum Server { kA, kB, kC };
// In synchronous_standby_names.
inline std::string name_of(Server server) {
  return {static_cast<char>('a' + server)};
}

// Counts the commits of a scenario.
enum class CommitId : std::size_t {};

enum class Processes { kAll, kCheckpointer, kWalSenders };
enum class SlotKind { kPhysical, kLogical };

// At first a is the primary, b and c stream from it, and commits wait for nobody. An act returns when it has had its
// effect. A question is answered once nothing that is under way could change the answer. What hangs throws.
class Servers {
 public:
  virtual ~Servers() = default;
  // For the places where the model allows more than PostgreSQL does.
  virtual bool is_model() const = 0;
  virtual int major_version() = 0;

  // By a new client. Returns when the commit is durable there, answered or not.
  virtual CommitId commit(Server server) = 0;
  // By a session that is busy while its postmaster gets SIGKILL. Returns when the last process has ended.
  virtual CommitId commit_after_postmaster_is_killed(Server server) = 0;
  virtual void cancel(CommitId commit) = 0;
  virtual bool waits(CommitId commit) = 0;
  // Of a commit whose wait ends: its client is told of success, and gets no warning.
  virtual bool is_acknowledged(CommitId commit) = 0;
  // Not to be asked of a primary where that commit waits.
  virtual bool has(Server server, CommitId commit) = 0;

  // synchronous_standby_names, and a reload.
  virtual void set_names(Server server, const std::string& names) = 0;
  // Who is "sync" or "quorum" in pg_stat_replication, such as "bc".
  virtual std::string synchronous_standbys(Server server) = 0;

  virtual void start_as_primary(Server server) = 0;
  virtual void stop_fast(Server server) = 0;
  virtual void stop_immediately(Server server) = 0;
  // The postmaster then starts all processes anew.
  virtual void crash_a_child(Server server) = 0;
  // SIGSTOP and SIGCONT.
  virtual void suspend(Server server, Processes which) = 0;
  virtual void resume(Server server) = 0;

  // By a reload; a server that is down is started as a standby.
  virtual void follow(Server standby, Server upstream, const std::string& slot) = 0;
  // Empties primary_conninfo. True: replay has run out of WAL, and no receiver is left.
  virtual bool cut_stream(Server standby) = 0;
  // From the upstream that it was given last. False: it tries in vain.
  virtual bool streams(Server standby) = 0;
  // By a reader whose lock replay needs.
  virtual void hold_replay(Server standby) = 0;
  virtual void free_replay(Server standby) = 0;

  // With history files for the numbers below `timeline`; 0: as PostgreSQL chooses.
  virtual void promote(Server standby, std::uint32_t timeline) = 0;
  // 0: it is in recovery.
  virtual std::uint32_t timeline(Server server) = 0;
  virtual void checkpoint(Server server) = 0;
  // pg_rewind and pg_basebackup, for a server that is down.
  virtual void rewind(Server server, Server source) = 0;
  virtual void copy(Server server, Server source) = 0;

  virtual void create_slot(Server server, const std::string& slot, SlotKind kind) = 0;
  // Either may be refused.
  virtual void drop_slot(Server server, const std::string& slot) = 0;
  virtual void advance_slot(Server server, const std::string& slot, CommitId past) = 0;
  virtual bool has_slot(Server server, const std::string& slot) = 0;
  virtual bool slot_keeps(Server server, const std::string& slot, CommitId commit) = 0;
};

// Each side defines this, and instantiates Behaviour with its seeds.
std::unique_ptr<Servers> make_servers(std::uint64_t seed);

class Behaviour : public testing::TestWithParam<std::uint64_t> {
 protected:
  std::unique_ptr<Servers> pg_ = make_servers(GetParam());
};

}  // namespace matriarch::behaviours
