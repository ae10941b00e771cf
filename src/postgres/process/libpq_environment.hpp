// libpq completes every connection from the environment, which is often set up for psql. Variables for TLS, Kerberos
// and passwords are welcome. Those that select another server or change the session are not, and some of them cannot be
// overridden by a keyword.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace matriarch::postgres {

// Renames the unwelcome variables of this process. What PGSERVICE says about authentication stays in force.
// REQUIRES: no other thread uses the environment.
void set_libpq_variables_aside();

std::vector<std::string> unwelcome_libpq_variables();

}  // namespace matriarch::postgres
