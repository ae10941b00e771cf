// Why a standby receives nothing: its upstream is asked what the WAL receiver asks. The answer depends on no log and no
// language.
#pragma once

#include <string>

#include "model/lsn.hpp"
#include "postgres/connection/connection.hpp"

namespace matriarch::postgres {

struct UpstreamAnswer {
  enum class Kind {
    kUnknown,       // it could not be asked
    kSilent,        // no server answers there
    kServes,        // it has what comes next, or nothing new
    kLacksWal,      // it has removed what comes next
    kOtherHistory,  // the position is not in its WAL
  };
  Kind kind = Kind::kUnknown;
  std::string says;  // for people; empty if it serves
};

// `conninfo`: the receiver's. `timeline`, `position`: the end of the standby's WAL. Uses no slot and confirms nothing.
asio::awaitable<UpstreamAnswer> probe_upstream(Conninfo conninfo, model::Timeline timeline, model::Lsn position,
                                               Deadline deadline);

}  // namespace matriarch::postgres
