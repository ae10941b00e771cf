// Whether this host has the libraries that its server would load, and which versions of them.
#pragma once

#include "postgres/formats/compared_settings.hpp"
#include "postgres/rehearsal/databases.hpp"

namespace matriarch::postgres {

// Adds to `probed`. Files are looked for, and never loaded: that would run their code.
asio::awaitable<QueryResult<void>> look_for_libraries(Connection& connection, const FileSettings& files,
                                                      const Databases& databases, Probed& probed);

}  // namespace matriarch::postgres
