#include "model/replay.hpp"

#include <fmt/format.h>

#include "model/visible_text.hpp"

namespace matriarch::model {
namespace {

std::string list_of_sessions(const std::vector<ClientSession>& sessions, std::string (*name)(const ClientSession&)) {
  constexpr std::size_t kMostNamed = 50;
  std::string text;
  for (std::size_t i = 0; i < sessions.size() && i < kMostNamed; ++i) text += (i > 0 ? "; " : "") + name(sessions[i]);
  if (sessions.size() > kMostNamed) text += fmt::format("; and {} more", sessions.size() - kMostNamed);
  return on_one_line(text);
}

}  // namespace

std::string to_text(const std::vector<ClientSession>& sessions) {
  return list_of_sessions(sessions, [](const ClientSession& session) {
    std::string text = session.user.empty() ? "a background process" : "user " + session.user;
    if (!session.application.empty()) text += ", application " + session.application;
    if (!session.database.empty()) text += ", database " + session.database;
    return fmt::format("{} (pid {})", text, session.pid);
  });
}

std::string pids_text(const std::vector<ClientSession>& sessions) {
  return list_of_sessions(sessions,
                          [](const ClientSession& session) { return fmt::format("session {}", session.pid); });
}

}  // namespace matriarch::model
