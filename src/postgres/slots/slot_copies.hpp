// Replication slots that another server keeps, put in place as files while this one is down.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

struct SlotFile {
  std::string name, state;  // the bytes of pg_replslot/NAME/state
  model::Lsn confirmed;     // what its consumer has
  model::Lsn restart;       // where decoding for it begins
  // Which transactions were under way there: pg_logical/snapshots/... Without it decoding has to wait for their ends,
  // and leaves out, without a word, what is committed until then. Empty: there was none.
  std::string snapshot_name, snapshot;
  bool replaces = false;  // the copy that is here
};

// Stops the server, puts the leader's slot files in place, starts it as it was.
asio::awaitable<Outcome> copy_logical_slots(std::shared_ptr<LocalServer> local, ports::Source leader,
                                            std::vector<std::string> names);

// Puts the slots of the other members, with the WAL from there on, into data that were copied. A copy has no slot, and
// one made anew begins too late for a member that is away or behind: that would find no WAL here once this node leads.
// Slots that are further behind than `most_wal` bytes are left out.
asio::awaitable<Outcome> copy_member_slots(LocalServer& local, ports::Source source, std::uint64_t most_wal);

// The same around pg_rewind, which removes all slots but brings their WAL. They are read before it runs: afterwards the
// source may be gone.
using MemberSlots = model::Result<std::vector<SlotFile>>;
asio::awaitable<MemberSlots> read_member_slots(LocalServer& local, ports::Source source);
asio::awaitable<Outcome> place_member_slots(LocalServer& local, MemberSlots slots);

}  // namespace matriarch::postgres
