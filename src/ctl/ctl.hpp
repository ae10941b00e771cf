// The operator's command line: everything that talks to a running cluster. Called by main/ with the arguments of the
// program; `matriarch FILE`, `run` and `witness` are main's own.
#pragma once

#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "client/world.hpp"
#include "ctl/streams.hpp"
#include "setup/local_servers.hpp"

namespace matriarch::ctl {

using client::World;

// `arguments` without the program's name; `program` decides the exit codes: under the names "patronictl" and "patroni" they
// are Patroni's, under any other one a refusal by a member is a failure (1) and a timeout 4. Returns the exit code.
int run(const std::string& program, std::vector<std::string> arguments, const World& world, Streams streams, const setup::LocalServers& local_servers = {});

bool is_command(std::string_view name);
// For who mistyped one: "list" for "lst".
std::optional<std::string> nearest_command(std::string_view name);
// "status" of "store status", and the others.
bool is_store_command(std::string_view name);
// The command among the arguments, behind global options; empty: there is none.
std::string find_command(const std::vector<std::string>& arguments);
// The commands, grouped, one line each.
void print_help(std::ostream& out);
// Only the ten of the first week.
void print_first_commands(std::ostream& out);

}  // namespace matriarch::ctl
