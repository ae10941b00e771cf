// What is wrong with the options of a new node, found before anything is written.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node_files/certificates.hpp"

namespace matriarch::node_files {

// One that the service can give to PostgreSQL.
Result<std::uint16_t> read_port(std::string_view text);
// In bytes, from "4GB" as PostgreSQL writes it, "4G" as systemd does, or "4Gi" as Kubernetes does.
Result<std::int64_t> read_memory(std::string_view text);
// Absolute, for a service that runs elsewhere. Empty stays empty.
Result<std::string> read_directory(std::string_view text);
// `given` if it is this host's, or else the address of the interface with the default route.
Result<std::string> address_of_this_host(const std::optional<std::string>& given);

// The checks of `--validate-config` for the keys that options set. The error names the option.
Result<void> check_options_in(const boost::json::object& configuration);

}  // namespace matriarch::node_files
