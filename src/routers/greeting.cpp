#include "routers/greeting.hpp"

#include <fmt/format.h>

#include "model/pooler_tables.hpp"

namespace matriarch::routers {
namespace {

// set_config() returns a value in the form in which the server reports it.
constexpr const char* kDefaultsQuestion = R"(
SELECT name, set_config(name, reset_val, true) AS value FROM pg_settings
WHERE name IN ('TimeZone', 'DateStyle', 'IntervalStyle', 'standard_conforming_strings', 'default_transaction_read_only')
UNION ALL SELECT 'in_hot_standby', CASE WHEN pg_is_in_recovery() THEN 'on' ELSE 'off' END)";

}  // namespace

boost::asio::awaitable<model::Result<ReportedSettings>> ask_for_defaults(ports::SqlSession& session,
                                                                         std::chrono::milliseconds limit) {
  const auto rows = co_await session.ask(kDefaultsQuestion, limit);
  if (!rows) co_return std::unexpected(rows.error());
  ReportedSettings defaults;
  for (const model::ConsoleRow& row : *rows) defaults[model::cell_of(row, "name")] = model::cell_of(row, "value");
  co_return defaults;
}

// PostgreSQL 13 reports fewer of them.
std::string outdated_in_greeting(const ports::SqlSession& session, const ReportedSettings& defaults) {
  std::vector<std::string> outdated;
  for (const auto& [name, value] : defaults) {
    if (const std::string told = session.reported(name); !told.empty() && told != value)
      outdated.push_back(fmt::format("{} = {} instead of {}", name, told, value));
  }
  return fmt::format("{}", fmt::join(outdated, ", "));
}

}  // namespace matriarch::routers
