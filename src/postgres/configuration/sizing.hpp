// Measures the host and the server, for matriarch.derive_parameters.
#pragma once

#include <map>
#include <string>

#include "model/derived_parameters.hpp"
#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// The smallest WAL disk, in MB, among the members whose disk is smaller than this member's; 0: there is none.
std::uint64_t smallest_wal_disk(const LocalServer& local);

// Returns none if that setting is off, or the host cannot be measured. `configured` are the other parameters.
asio::awaitable<model::DerivedParameters> derive_parameters(LocalServer& local,
                                                            const std::map<std::string, std::string>& configured);

}  // namespace matriarch::postgres
