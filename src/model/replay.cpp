#include "model/replay.hpp"

#include <fmt/format.h>

#include "model/visible_text.hpp"

namespace matriarch::model {

std::string to_text(const std::vector<ClientSession>& sessions) {
  constexpr std::size_t kMostNamed = 50;
  std::string text;
  for (std::size_t i = 0; i < sessions.size() && i < kMostNamed; ++i) {
    const ClientSession& session = sessions[i];
    if (i > 0) text += "; ";
    text += session.user.empty() ? "a process of the server" : "user " + session.user;
    if (!session.application.empty()) text += ", application " + session.application;
    if (!session.database.empty()) text += ", database " + session.database;
    text += fmt::format(" (pid {})", session.pid);
  }
  if (sessions.size() > kMostNamed) text += fmt::format("; and {} more", sessions.size() - kMostNamed);
  return on_one_line(text);
}

}  // namespace matriarch::model
