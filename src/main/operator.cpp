#include "main/operator.hpp"

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <sstream>

#include <unistd.h>

#include "ctl/ctl.hpp"
#include "main/store_operator.hpp"
#include "net/probe.hpp"
#include "node/configuration/configuration.hpp"
#include "node/examination/examination.hpp"
#include "node/examination/local_servers.hpp"
#include "node/stores/open_store.hpp"
#include "postgres/connection/statement.hpp"
#include "system/clock.hpp"

namespace matriarch::main {

using namespace node;

namespace {

boost::json::value typed(const std::optional<std::string>& text, postgres::ValueKind kind) {
  if (!text) return nullptr;
  if (kind == postgres::ValueKind::kBoolean) return *text == "t";
  if (kind == postgres::ValueKind::kText) return boost::json::string(*text);
  boost::json::error_code failed;
  auto number = boost::json::parse(*text, failed);
  return failed ? boost::json::value(*text) : std::move(number);  // NaN, Infinity
}

std::vector<bool> are_listening(const std::vector<model::HostPort>& addresses, model::Milliseconds time) {
  std::vector<net::TcpEndpoint> endpoints;
  for (const auto& address : addresses) endpoints.push_back({.host = address.host, .port = address.port});
  return net::take_connections(endpoints, time);
}

std::expected<client::StatementAnswer, client::StatementFailure> run_statement(const std::map<std::string, std::string>& conninfo, const std::string& sql,
                                                                        std::optional<bool> in_recovery) {
  auto result = postgres::run_statement(conninfo, sql, in_recovery);
  if (!result) {
    using At = client::StatementFailure::At;
    const auto& error = result.error();
    const At at = error.connected ? At::kStatement : error.wrong_state ? At::kChoice : At::kConnection;
    return std::unexpected(client::StatementFailure{.at = at, .sqlstate = error.sqlstate, .what = error.what});
  }
  client::StatementAnswer answer{.columns = {}, .rows = {}, .tag = result->tag};
  for (const auto& column : result->columns) answer.columns.push_back(column.name);
  for (const auto& row : result->rows) {
    auto& values = answer.rows.emplace_back();
    for (std::size_t i = 0; i < row.size(); ++i) values.push_back(typed(row[i], result->columns[i].kind));
  }
  return answer;
}

// Everybody may read the list of processes.
void hide_token(int argc, char** argv) {
  constexpr std::string_view kOption = "--token";
  for (int i = 1; i < argc; ++i) {
    const std::string_view word(argv[i]);
    const bool is_value = i > 1 && kOption == argv[i - 1];
    const std::size_t from = is_value ? 0 : word.starts_with("--token=") ? kOption.size() + 1 : word.size();
    std::fill(argv[i] + from, argv[i] + word.size(), 'x');
  }
}

}  // namespace

bool is_store_command(std::string_view word) { return (word.size() > 1 && word.starts_with('-')) || ctl::is_store_command(word); }

std::string wanted_command(const std::vector<std::string>& arguments) { return ctl::find_command(arguments); }

std::optional<std::string> nearest_command(const std::string& word) { return ctl::nearest_command(word); }

bool is_operator_command(const std::vector<std::string>& arguments) {
  const std::string command = ctl::find_command(arguments);
  return !command.empty() && ctl::is_command(command);
}

int run_operator(int argc, char** argv) {
  const client::World world{.open_store = open_records, .environment = process_environment(), .wall_now = [] {
                     return model::WallTime(std::chrono::duration_cast<std::chrono::microseconds>(system::realtime()));
                   }, .open_embedded = store_operations, .run_statement = run_statement,
                   .are_listening = are_listening, .open_session = open_sql_session};
  setup::LocalServers servers = local_servers();
  servers.examine = examine_before_start;
  std::vector<std::string> arguments(argv + 1, argv + argc);
  hide_token(argc, argv);
  return ctl::run(std::filesystem::path(argv[0]).filename().string(), std::move(arguments), world, ctl::Streams{.in = std::cin, .out = std::cout, .err = std::cerr, .out_is_terminal = ::isatty(STDOUT_FILENO) == 1, .owns_process = true}, servers);
}

void print_first_commands(std::FILE* stream) {
  std::ostringstream text;
  ctl::print_first_commands(text);
  std::fputs(text.str().c_str(), stream);
}

void print_operator_help(std::FILE* stream) {
  std::ostringstream text;
  ctl::print_help(text);
  std::fputs(text.str().c_str(), stream);
}

}  // namespace matriarch::main
