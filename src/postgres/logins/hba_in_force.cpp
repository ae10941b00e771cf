#include "postgres/logins/hba_in_force.hpp"

#include <fmt/format.h>
#include <sys/stat.h>

#include <boost/algorithm/string/replace.hpp>
#include <ranges>
#include <set>

#include "postgres/files/config_files.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;

// At least one row, and all rows begin alike. A row without a type is an error, for which the server refuses all the
// files. `error` next to a type is only a warning that the line cannot match, as for hostssl without TLS.
constexpr const char* kServerHbaQuery = R"(SET LOCAL lock_timeout = 50; SET LOCAL search_path = pg_catalog;
SELECT current_setting('ssl') AS ssl, current_setting('matriarch.pools_guarded', true) AS guard,
  current_setting('hba_file') AS file, ceil(extract(epoch FROM pg_conf_load_time()) * 1000)::bigint AS loaded_at,
  type IS NULL AS is_invalid,
  CASE WHEN error IS NULL THEN concat_ws(' ', type,
    (SELECT string_agg(regexp_replace(w, '^(.*[\s,#].*)$', '"\1"'), ',') FROM unnest(database) w),
    (SELECT string_agg(regexp_replace(w, '^(.*[\s,#].*)$', '"\1"'), ',') FROM unnest(user_name) w), address, netmask, auth_method,
    (SELECT string_agg(regexp_replace(w, '^(?!clientcert|clientname)(\w+=).*', '\1'), ' ') FROM unnest(options) w
     WHERE w NOT LIKE 'ldapscope=%')) END AS line
FROM (SELECT) one LEFT JOIN pg_hba_file_rules() WITH ORDINALITY ON true ORDER BY ordinality)";
enum class HbaColumn { kSsl, kGuard, kFile, kLoadedAt, kIsInvalid, kLine };

// The view has a netmask, where people write a prefix length.
std::string with_prefix_length(std::string line) {
  for (const model::HbaRule& rule : model::parse_hba({line})) {
    if (rule.network && rule.fields.size() > 5)
      boost::replace_first(line, fmt::format("{} {}", rule.host.text, rule.fields[4].front().text),
                           fmt::format("{}/{}", rule.host.text, rule.network->size() - 1));
  }
  return line;
}

// The view names neither the files of "@name" nor those without rules. A directory changes when a file leaves it.
void collect_hba_files(const fs::path& file, std::set<fs::path>& files) {
  std::error_code missing;  // the server reports that
  if (!files.insert(fs::weakly_canonical(file, missing)).second) return;
  for (const model::HbaRule& rule : model::parse_hba({read_config(file)})) {
    if (rule.type.starts_with("include") && rule.fields.size() == 2) {
      const fs::path named = file.parent_path() / rule.fields[1].front().text;
      if (rule.type != "include_dir") {
        collect_hba_files(named, files);
        continue;
      }
      files.insert(named);
      for (const auto& entry : fs::directory_iterator(named, missing)) {
        if (entry.path().extension() == ".conf" && !entry.path().filename().native().starts_with('.'))
          collect_hba_files(entry.path(), files);
      }
    }
    for (const model::HbaWord& word : rule.fields | std::views::join) {
      if (!word.is_quoted && word.text.starts_with('@'))
        collect_hba_files(file.parent_path() / word.text.substr(1), files);
    }
  }
}

asio::awaitable<QueryResult<ServerHba>> server_hba_from(QueryResult<Rows> rows, FileThreads& files) {
  if (!rows) co_return std::unexpected(rows.error());
  const auto text = [](const Row& row, HbaColumn column) {
    return row.at(static_cast<std::size_t>(column)).value_or("");
  };
  const Row& first = rows->at(0);
  ServerHba hba;
  hba.takes_tls = text(first, HbaColumn::kSsl) == "on";
  hba.guards_pools = text(first, HbaColumn::kGuard) == "on";
  for (const Row& row : *rows) {
    if (text(row, HbaColumn::kIsInvalid) == "t")
      hba.doubt = "the files contain an error, shown in pg_hba_file_rules";
    else if (std::string line = text(row, HbaColumn::kLine); !line.empty())
      hba.lines.push_back(with_prefix_length(std::move(line)));
  }
  if (!hba.doubt.empty()) co_return hba;
  const std::chrono::milliseconds loaded_at(to_number<std::int64_t>(text(first, HbaColumn::kLoadedAt)).value_or(0));
  auto look = [file = text(first, HbaColumn::kFile), loaded_at] {
    return hba_file_changed_since(file, std::chrono::system_clock::time_point(loaded_at));
  };
  const auto changed = co_await on_file_thread(files, std::move(look));
  if (changed) hba.doubt = changed->string() + " has changed since the last reload";
  co_return hba;
}

}  // namespace

// By the inode's time, which also changes when an older file is moved here. A time in the future comes from another
// host's clock, and no reload would catch up with it.
std::optional<fs::path> hba_file_changed_since(const fs::path& hba_file,
                                               std::chrono::system_clock::time_point loaded_at) {
  std::set<fs::path> files;
  collect_hba_files(hba_file, files);
  for (const fs::path& file : files) {
    struct stat status{};
    if (::stat(file.c_str(), &status) != 0) continue;
    const auto changed_at = std::chrono::system_clock::from_time_t(status.st_ctim.tv_sec) +
                            std::chrono::nanoseconds(status.st_ctim.tv_nsec);
    if (changed_at > loaded_at && changed_at <= std::chrono::system_clock::now()) return file;
  }
  return std::nullopt;
}

asio::awaitable<QueryResult<ServerHba>> read_server_hba(LocalServer& local) {
  auto rows = co_await local.session.query(kServerHbaQuery, local.tool_deadline());
  co_return co_await server_hba_from(std::move(rows), local.files);
}

asio::awaitable<QueryResult<ServerHba>> read_server_hba(Conninfo conninfo, FileThreads& files, Deadline deadline) {
  const auto connection = co_await Connection::open(std::move(conninfo), deadline);
  if (!connection) co_return std::unexpected(connection.error());
  auto rows = co_await (*connection)->query(kServerHbaQuery, deadline);
  co_return co_await server_hba_from(std::move(rows), files);
}

}  // namespace matriarch::postgres
