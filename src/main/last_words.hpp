// Threads that do nothing but watch the guardian, and act when it dies or stands still: they must not depend on any loop.
#pragma once

#include <memory>
#include <string>

#include "guardian/last_resort.hpp"

namespace matriarch::main {

// For the store. Never ends the watch: the process ends with the guardian.
void watch_guardian(std::shared_ptr<const guardian::LastResort> last_resort, std::string store_socket);

// For the agent, whose keeper acts on the guardian's death.
void back_up_guardian(guardian::LastResort last_resort);

}  // namespace matriarch::main
