// PostgreSQL's log without the users' statements and values, for readers who are not administrators of the cluster.
// Each message keeps its time, pid and severity, and as much of its text as is known (model/known_log_messages.hpp).
#pragma once

#include <string>
#include <string_view>

namespace matriarch::model {

// Also for the journal. Lines of Matriarch, pgBackRest and systemd stay; any other line is left out.
std::string stderr_without_statements(std::string_view log);
// These give lines like those of stderr.
std::string csvlog_without_statements(std::string_view log);
std::string jsonlog_without_statements(std::string_view log);

}  // namespace matriarch::model
