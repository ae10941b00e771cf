// Validates the options of a new node before anything is written.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node_files/certificates.hpp"

namespace matriarch::node_files {

// Accepts only a port that the service can give to PostgreSQL.
Result<std::uint16_t> read_port(std::string_view text);
// In bytes, from "4GB" as PostgreSQL writes it, "4G" as systemd does, or "4Gi" as Kubernetes does.
Result<std::int64_t> read_memory(std::string_view text);
// Returns an absolute path, because the service has another working directory. An empty path stays empty.
Result<std::string> read_directory(std::string_view text);
// Returns `given` if it belongs to this host. Without it, returns the address of the interface with the default route.
Result<std::string> address_of_this_host(const std::optional<std::string>& given);

// Runs the checks of `--validate-config` on the keys that options set. The error names the option. Other keys are not
// checked: they were generated, or come from a node that is running with them.
Result<void> check_options_in(const boost::json::object& configuration);

}  // namespace matriarch::node_files
