#include "postgres/lifecycle/client_sessions.hpp"

#include <fmt/format.h>

#include "postgres/formats/text.hpp"

namespace matriarch::postgres {

model::ClientSession session_in(const Row& row) {
  return {.pid = to_number<int>(row[0].value_or("")).value_or(0),
          .user = row[1].value_or(""),
          .application = row[2].value_or(""),
          .database = row[3].value_or("")};
}

void tell_sessions_ended(Site& site, const std::vector<model::ClientSession>& sessions, const std::string& reason) {
  if (sessions.empty()) return;
  const std::string who = model::to_text(sessions);
  site.warn(fmt::format("ending sessions ({}): {}", reason, who));
  site.journal.event("sessions_ended", {{"sessions", who}, {"reason", reason}});
}

}  // namespace matriarch::postgres
