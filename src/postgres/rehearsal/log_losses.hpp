// Whether the server's log reaches its files: the probe `log_lines_dropped`.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/rehearsal/trial.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// REQUIRES: the server runs. It does not touch the disk of the log.
asio::awaitable<ProbeFindings> look_for_log_losses(LocalServer& local);

}  // namespace matriarch::postgres
