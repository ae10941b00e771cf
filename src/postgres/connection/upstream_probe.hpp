// Finds out why a standby receives no WAL, by sending its upstream the same request as the WAL receiver does. The
// answer depends on no log and no language.
#pragma once

#include <string>

#include "model/lsn.hpp"
#include "postgres/connection/connection.hpp"

namespace matriarch::postgres {

struct UpstreamAnswer {
  enum class Kind {
    kUnknown,       // the upstream could not be queried
    kSilent,        // no server answers there
    kServes,        // it has the next WAL, or no new WAL
    kLacksWal,      // it has removed the next WAL
    kOtherHistory,  // the position is not in its WAL
  };
  Kind kind = Kind::kUnknown;
  std::string says;  // for people; empty if it serves
};

// `conninfo`: the WAL receiver's. `timeline`, `position`: the end of the standby's WAL. Uses no slot and acknowledges
// nothing.
asio::awaitable<UpstreamAnswer> probe_upstream(Conninfo conninfo, model::Timeline timeline, model::Lsn position,
                                               Deadline deadline);

}  // namespace matriarch::postgres
