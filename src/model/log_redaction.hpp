// PostgreSQL's log without the users' statements and values, for whoever is not an administrator of the cluster.
// What the server says of itself stays, and so do the time and the severity of the rest.
#pragma once

#include <string>
#include <string_view>

namespace matriarch::model {

// Lines of other programs between the server's stay too, as in the journal, unless they could be pieces of a message.
std::string stderr_without_statements(std::string_view log);
// These give lines like those of stderr.
std::string csvlog_without_statements(std::string_view log);
std::string jsonlog_without_statements(std::string_view log);

}  // namespace matriarch::model
