// Any text that PostgreSQL's tools, files or queries could give is read or refused, never more.
#include "fuzz/fuzz.hpp"
#include "model/guc_check.hpp"
#include "model/postgres.hpp"
#include "postgres/formats/archive_command.hpp"
#include "postgres/process/backends.hpp"
#include "postgres/formats/config_text.hpp"
#include "postgres/formats/conninfo.hpp"
#include "postgres/formats/control_data.hpp"
#include "postgres/formats/hba_edits.hpp"
#include "postgres/formats/log_formats.hpp"
#include "postgres/formats/login_error.hpp"
#include "postgres/formats/postmaster_file.hpp"
#include "postgres/formats/setting_text.hpp"
#include "postgres/formats/status_query.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/tool_options.hpp"
#include "postgres/formats/version.hpp"
#include "postgres/formats/waldump.hpp"
#include "postgres/formats/working_set.hpp"

namespace pg = matriarch::postgres;
using matriarch::fuzz::expect;

namespace {

void read_row(const std::string& text) {
  std::vector<std::optional<std::string>> row;
  for (const auto cell : pg::split(text, '\x1f')) row.emplace_back(std::string(cell));
  row.resize(26);
  const auto status = pg::parse_status(row);
  expect(status.has_value() == row.front().has_value());  // or the query has another number of columns by now
  if (!status) return;
  matriarch::model::PostgresNode node;
  pg::apply(*status, node);
  expect(node.is_primary == !status->in_recovery);
}

void read_settings(const std::string& text) {
  const std::map<std::string, std::string> settings{{"work_mem", text}, {"fsync", text}, {"random_page_cost", text}, {text, "1"}};
  const std::set<std::string> none;
  for (const auto& [name, value] : matriarch::model::check_settings(settings, 150000, &none).accepted) expect(!name.empty());
  (void)pg::to_human(text, "8kB");
  const std::string conf = pg::render({.include = "base", .parameters = {{"archive_command", text}}});
  expect(pg::lines_of(conf).size() == 5);  // no value can add a line
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(matriarch::fuzz::text_of(data, size));
  if (const auto control = pg::parse_control_data(text)) expect(control->system_id.valid());
  for (const auto line : pg::lines_of(text)) (void)pg::parse_wal_record(line);
  (void)pg::parse_end_of_record(text, text, {0x1511B00});
  if (const auto file = pg::parse_postmaster_file(text)) expect(file->pid > 0);
  (void)pg::parse_postmaster_options(text);
  (void)matriarch::model::derived_parameters_in(text);
  expect(matriarch::model::with_sizes_of_initdb(text, true).size() <= text.size());
  expect(!pg::overwritten_rules(text, text) && !pg::overwritten_rules(pg::render_hba({text}), ""));
  expect(pg::without_commit_library(text).size() <= text.size());
  (void)pg::parse_version_output(text);
  (void)pg::parse_major_version(text);
  (void)pg::split_shell_words(text);
  (void)pg::is_client_backend(text);
  (void)pg::missing_wal_file(text);
  (void)pg::is_ready_file(text);
  (void)pg::fill_placeholders(text, {{'p', "x"}});
  (void)pg::parse_copy_progress(text);
  (void)pg::parse_tablespace_mapping("--tablespace-mapping=" + std::string(text));
  if (const auto cleaned = pg::without_recovery_settings(text)) expect(!pg::without_recovery_settings(*cleaned));
  (void)matriarch::model::parse_sync_names(text);
  if (text.find('\0') == std::string::npos) {
    if (const auto conninfo = pg::parse_conninfo(text)) (void)pg::render(*conninfo, 150000);
    (void)pg::parse_conninfo_of_server(text);
  }
  (void)pg::recovery_settings_in(text);
  for (const auto& plain : {pg::plain_from_stderr(text), pg::plain_from_csvlog(text), pg::plain_from_jsonlog(text)}) expect(plain.empty() || plain.ends_with('\n'));
  const auto refusal = pg::read_login_error(text);
  expect((refusal.sqlstate.empty() || refusal.sqlstate.size() == 5) && pg::causes_in(refusal.what).find('\n') == std::string::npos);
  if (const auto set = pg::parse_working_set(text)) expect(pg::parse_working_set(pg::to_text(*set)).has_value());
  read_row(text);
  read_settings(text);
  return 0;
}
