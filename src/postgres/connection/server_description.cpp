#include "postgres/connection/server_description.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>

#include "postgres/formats/text.hpp"

namespace matriarch::postgres {
namespace {

constexpr std::array<std::string_view, 6> kConnectionTypes{"local", "host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc"};
constexpr std::array<std::string_view, 3> kIncludes{"include", "include_if_exists", "include_dir"};  // from 16 on

constexpr const char* kParameters =
    "SELECT name, pg_catalog.current_setting(name), name IN ('hba_file', 'ident_file', 'config_file', 'data_directory') "
    "OR source IN ('configuration file', 'command line', 'environment variable') AND category <> 'Write-Ahead Log / Recovery Target' AND setting <> '(disabled)' "
    "FROM pg_catalog.pg_settings WHERE context <> 'internal' OR name = 'data_directory'";

std::string_view first_word(std::string_view line) {
  const auto trimmed = trim(line);
  return trimmed.substr(0, trimmed.find_first_of(" \t"));
}

template <std::size_t N>
bool is_one_of(const std::array<std::string_view, N>& words, std::string_view word) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

// From 14 on a backslash at its end joins a line and the next.
std::vector<std::string> whole_lines(std::string_view content, int version) {
  std::vector<std::string> whole;
  bool goes_on = false;
  for (const auto line : lines_of(content)) {
    if (goes_on) whole.back().append(line);
    else whole.emplace_back(line);
    goes_on = version >= 140000 && whole.back().ends_with('\\');
    if (goes_on) whole.back().pop_back();
  }
  return whole;
}

// Only the server may be able to read its files.
class Inquiry {
 public:
  Inquiry(Connection& connection, AccessFiles files, Deadline deadline) : connection_(connection), files_(files), deadline_(deadline) {}

  asio::awaitable<model::Result<ServerDescription, std::string>> run(std::function<bool(std::string_view)> wanted) {
    // A standby refuses serializable. Options of the session would hide the settings that are asked for.
    auto super = co_await connection_.query("BEGIN ISOLATION LEVEL READ COMMITTED; SELECT pg_catalog.current_setting('is_superuser')", deadline_);
    if (!super) co_return std::unexpected(super.error().what);
    if (super->at(0).at(0) != "on") co_return std::unexpected(std::string("The provided user does not have superuser privilege"));
    auto rows = co_await connection_.query(kParameters, deadline_);
    if (!rows) co_return std::unexpected(rows.error().what);
    for (const auto& row : *rows) {
      const auto& name = row.at(0).value();
      if (row.at(2) == "t" || wanted(name)) described_.parameters[name] = row.at(1).value_or("");
    }
    const auto hba = co_await access_file("hba_file", "pg_hba.conf");
    if (!hba) co_return std::unexpected(hba.error());
    const auto ident = co_await access_file("ident_file", "pg_ident.conf");
    if (!ident) co_return std::unexpected(ident.error());
    described_.hba = hba_entries(*hba, connection_.server_version());
    described_.ident = ident_entries(*ident, connection_.server_version());
    co_await find_programs();
    co_return std::move(described_);
  }

 private:
  asio::awaitable<model::Result<std::string, std::string>> content(std::string path) {
    auto rows = co_await connection_.query("SELECT pg_catalog.pg_read_file(" + connection_.literal(path) + ")", deadline_);
    if (!rows) co_return std::unexpected(rows.error().what);
    co_return rows->at(0).at(0).value_or("");
  }

  asio::awaitable<model::Result<std::string, std::string>> access_file(std::string parameter, std::string usual_name) {
    const std::string path = described_.parameters[parameter];
    const bool is_elsewhere = path != described_.parameters["data_directory"] + "/" + usual_name;
    if (is_elsewhere && files_ == AccessFiles::kInDataDirectory) co_return std::string{};
    co_return co_await content(path);
  }

  asio::awaitable<void> find_programs() {
    const auto file = co_await content("postmaster.pid");
    if (!file) co_return;
    const auto pid = to_number<int>(trim(file->substr(0, file->find('\n'))));
    if (!pid) co_return;
    std::error_code failed;
    const auto program = std::filesystem::read_symlink(fmt::format("/proc/{}/exe", *pid), failed);
    if (!failed && program.filename().string().starts_with("postgres")) described_.bin_dir = program.parent_path().string();
  }

  Connection& connection_;
  AccessFiles files_;
  Deadline deadline_;
  ServerDescription described_;
};

}  // namespace

std::vector<std::string> hba_entries(std::string_view content, int version) {
  std::vector<std::string> entries;
  for (const auto& line : whole_lines(content, version)) {
    const auto word = first_word(line);
    if (is_one_of(kConnectionTypes, word) || (version >= 160000 && is_one_of(kIncludes, word))) entries.emplace_back(trim(line));
  }
  return entries;
}

std::vector<std::string> ident_entries(std::string_view content, int version) {
  std::vector<std::string> entries;
  for (const auto& line : whole_lines(content, version)) {
    const auto trimmed = trim(line);
    if (!trimmed.empty() && !trimmed.starts_with('#')) entries.emplace_back(trimmed);
  }
  return entries;
}

asio::awaitable<model::Result<ServerDescription, std::string>> describe_server(Conninfo conninfo, std::function<bool(std::string_view)> wanted,
                                                                              AccessFiles files, Deadline deadline) {
  auto connection = co_await Connection::open(std::move(conninfo), deadline);
  if (!connection) co_return std::unexpected("Failed to establish PostgreSQL connection: " + connection.error().what);
  Inquiry inquiry(**connection, files, deadline);
  co_return co_await inquiry.run(std::move(wanted));
}

}  // namespace matriarch::postgres
