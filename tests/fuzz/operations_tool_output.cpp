// What pgBackRest and pg_waldump print: any text is read or refused, and only names of WAL files count as archived.
#include "fuzz/fuzz.hpp"
#include "operations/steps/backup/archived_wal.hpp"
#include "operations/steps/backup/pgbackrest_output.hpp"
#include "postgres/formats/wal_changes.hpp"
#include "postgres/formats/wal_file.hpp"

namespace operations = matriarch::operations;
using matriarch::fuzz::expect;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto text = matriarch::fuzz::text_of(data, size);
  operations::Contents contents;
  operations::failure_of([&] { contents.backups = operations::parse_info(text).backups; });
  operations::failure_of([&] { operations::add_archive(operations::parse_listing(text), "archive", contents); });
  operations::failure_of([&] { operations::parse_idle_repositories(text); });
  operations::failure_of([&] {
    for (const auto& entry : operations::parse_fingerprints(text)) expect(entry.second.files > 0);
  });
  for (const std::string& file : contents.wal_files) expect(matriarch::postgres::is_wal_file(file));
  for (const auto timeline : contents.timelines()) expect(timeline <= contents.highest_number());
  expect(operations::fulls_to_keep(contents.backups, 2, {.days = 7}, {}) >= 2);
  for (const auto& entry : operations::parse_configured(text)) expect(!entry.second.empty());
  if (const auto manifest = operations::parse_manifest(text))
    expect(operations::what_lacks(*manifest, {}).empty() == manifest->files.empty());
  using Kind = operations::Mark::Kind;
  for (const Kind kind : {Kind::kCommit, Kind::kRestorePoint, Kind::kNewTablespace}) {
    bool is_found = false;
    operations::failure_of([&] { is_found = operations::parse_mark(text, kind).has_value(); });
    expect(!is_found || operations::parse_mark(text, Kind::kAny));
  }
  namespace postgres = matriarch::postgres;
  expect(!postgres::parse_wal_change(text) || operations::parse_mark(text, Kind::kAny));
  const std::string record =
      postgres::wal_record_at({40}, 1U << 20U, [&](matriarch::model::Lsn from, std::size_t bytes) {
        return std::string(text.substr(std::min<std::size_t>(from.value, text.size()), bytes));
      });
  expect(record.size() <= text.size() && postgres::catalog_rows_in(text, 5).size() <= text.size());
  return 0;
}
