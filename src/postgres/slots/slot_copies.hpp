// Replication slots that another server keeps, put in place as files while this one is down.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

struct SlotFile {
  std::string name, state;  // the bytes of pg_replslot/NAME/state
  model::Lsn confirmed;     // how far its consumer has confirmed
  model::Lsn restart;       // where decoding for it begins
  // Which transactions were running at `restart`: pg_logical/snapshots/... Without this file, decoding has to wait for
  // them to end, and silently omits what is committed until then. Empty: there was none.
  std::string snapshot_name, snapshot;
  bool replaces = false;  // it replaces the copy that is here
};

// Stops the server, puts the primary's slot files in place, and starts the server as it was.
asio::awaitable<Outcome> copy_logical_slots(std::shared_ptr<LocalServer> local, ports::Source leader,
                                            std::vector<std::string> names);

// Puts the slots of the other members, with the WAL that they need, into newly copied data. A base backup has no slots,
// and a new slot would begin too late for a member that is down or lagging: that member would not find its WAL here
// once this node is the primary. Slots that are further behind than `most_wal` bytes are left out.
asio::awaitable<Outcome> copy_member_slots(LocalServer& local, ports::Source source, std::uint64_t most_wal);

// The same around pg_rewind, which removes all slots but copies their WAL. The slots are read before it runs, because
// afterwards the source may be gone.
using MemberSlots = model::Result<std::vector<SlotFile>>;
asio::awaitable<MemberSlots> read_member_slots(LocalServer& local, ports::Source source);
asio::awaitable<Outcome> place_member_slots(LocalServer& local, MemberSlots slots);

}  // namespace matriarch::postgres
