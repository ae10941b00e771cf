// Nodes that were promoted apart from each other may have given the same number to their timelines. Their history files
// tell them apart, unless both left at the same point: then the WAL itself does, for its first record on a timeline
// carries the time, and whatever comes later the check sums of what was written.
#pragma once

#include "postgres/formats/divergence.hpp"
#include "postgres/repair/source_server.hpp"

namespace matriarch::postgres {

enum class Namesake {
  kNone,       // the timeline is the same one; also where the leader will not show its WAL
  kUnknown,    // the leader did not answer
  kCanRewind,  // they began at different positions, and the leader is on a later one by now: pg_rewind sees the
               // difference
  kNeedsCopy,  // pg_rewind would take the two for one
};
// Whether the leader's timeline with the number of ours, its own or one that it came from, is another one.
asio::awaitable<Namesake> find_namesake(Site& site, const ports::Source& leader, const LocalPosition& local,
                                        const Remote& remote, Deadline deadline);

}  // namespace matriarch::postgres
