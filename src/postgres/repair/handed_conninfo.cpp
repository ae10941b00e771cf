#include "postgres/repair/handed_conninfo.hpp"

#include <array>

#include <fmt/format.h>

#include "postgres/formats/session_options.hpp"
#include "postgres/local_server.hpp"
#include "postgres/logins/next_password.hpp"
#include "postgres/process/libpq_environment.hpp"
#include "postgres/process/waiting.hpp"

namespace matriarch::postgres {
namespace {

constexpr const char* kService = "matriarch";

// libpq has no password file for the key of a certificate, but accepts any keyword from its service file.
std::optional<std::string> take_service(Conninfo& conninfo) {
  const auto secret = conninfo.extract("sslpassword");
  if (!secret || secret.mapped().empty()) return std::nullopt;
  conninfo["service"] = kService;
  return fmt::format("[{}]\nsslpassword={}\n", kService, secret.mapped());
}

}  // namespace

asio::awaitable<model::Result<HandedConninfo>> hand_over(LocalServer& local, Conninfo conninfo) {
  conninfo = co_await with_accepted_password(local, std::move(conninfo));
  HandedConninfo handed;
  const auto service = take_service(conninfo);
  const std::array<std::pair<const char*, std::optional<std::string>>, 2> secrets{
      {{"PGPASSFILE=", passfile_content(conninfo)}, {"PGSERVICEFILE=", service}}};
  for (const auto& [variable, content] : secrets) {
    if (!content) continue;
    auto make = [text = *content] { return TemporaryFile::create(text); };
    const auto made = co_await on_file_thread(local.files, std::move(make));
    if (!made) co_return std::unexpected(made.error());
    handed.environment.push_back(variable + (*made)->path());
    handed.files.push_back(*made);
  }
  handed.text = render(conninfo, local.version());
  co_return handed;
}

asio::awaitable<model::Result<HandedConninfo>> hand_to_tool(LocalServer& local, Conninfo conninfo) {
  std::vector<std::string> changes = unwelcome_libpq_variables();
  if (conninfo.contains("password")) changes.emplace_back("PGPASSWORD");  // it would win over the password file
  changes.push_back("PGOPTIONS=" + session_options({.version = local.version()}));
  auto handed = co_await hand_over(local, std::move(conninfo));
  if (handed) handed->environment.insert(handed->environment.end(), changes.begin(), changes.end());
  co_return handed;
}

}  // namespace matriarch::postgres
