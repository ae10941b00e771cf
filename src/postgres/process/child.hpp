// A program that a coroutine runs to its end (system/command.hpp).
#pragma once

#include <functional>
#include <string>

#include "model/names.hpp"
#include "postgres/process/waiting.hpp"
#include "system/command.hpp"

namespace matriarch::postgres {

using system::Command;
using system::CommandResult;
using MayGoOn = std::function<asio::awaitable<bool>(pid_t)>;  // asked every second; false: as at the deadline

// Runs it to its end; the error says why it could not be started. At the deadline, and when the coroutine is cancelled,
// it is killed with every process below it, and reaped; a cancelled coroutine then throws.
asio::awaitable<model::Result<CommandResult, std::string>> run_child(FileThreads& threads, Command command,
                                                                     Deadline deadline, MayGoOn may_go_on);
asio::awaitable<model::Result<CommandResult, std::string>> run_child(FileThreads& threads, Command command,
                                                                     Deadline deadline);

}  // namespace matriarch::postgres
