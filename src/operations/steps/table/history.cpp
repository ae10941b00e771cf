#include "operations/steps/table/history.hpp"

#include <ranges>

#include "model/timestamp.hpp"
#include "operations/steps/backup/archived_wal.hpp"

namespace matriarch::operations::one_table {
namespace {

using postgres::PlacedFile;
using postgres::RelationFile;

constexpr std::size_t kMostMishapsOfAKind = 10;

void keep_largest(std::vector<Mishap>& changes) {
  std::ranges::sort(changes, std::greater(),
                    [](const Mishap& one) { return std::pair(one.deleted + one.updated, one.commit); });
  changes.resize(std::min(changes.size(), kMostMishapsOfAKind));
}

// Newest first. For a table that is truncated every minute, the last few times are enough.
void put_in_order(std::vector<Mishap>& mishaps) {
  std::ranges::sort(mishaps, std::greater(), &Mishap::commit);
  std::map<MishapKind, std::size_t> seen;
  std::erase_if(mishaps, [&](const Mishap& one) { return ++seen[one.kind] > kMostMishapsOfAKind; });
}

// The table's qualified name, if the row has the wanted name in a schema that may be meant.
std::optional<std::string> name_if_wanted(const DatabaseToday& database, const postgres::CatalogRow& table,
                                          const std::multimap<Oid, std::uint32_t>& rows_of_commit, Oid highest) {
  const Oid schema = postgres::schema_if_named(table, database.hash_of_name);
  if (const auto known = database.in_schema.find(schema); known != database.in_schema.end()) return known->second;
  // DROP SCHEMA ... CASCADE. The upper bound excludes rows of other catalogs, whose numbers are practically random.
  const auto [first, last] = rows_of_commit.equal_range(schema);
  if (first == last || schema > highest) return std::nullopt;
  for (const auto& [oid, hash] : std::ranges::subrange(first, last)) {
    if (database.in_schema_named.contains(hash)) return database.in_schema_named.at(hash);
  }
  return database.takes_any_schema ? std::optional(std::string()) : std::nullopt;
}

}  // namespace

History::History(std::vector<DatabaseToday> databases, Sources sources)
    : databases_(std::move(databases)), sources_(std::move(sources)) {}

void History::take(std::string_view line, model::Lsn end) {
  const auto change = postgres::parse_wal_change(line);
  if (!change || change->lsn >= end || change->xid == 0) return;
  if (const auto* row = std::get_if<postgres::RowChanged>(&change->what)) {
    RowCount& count = work_[change->xid].rows[row->file];
    ++(row->is_deleted ? count.deleted : count.updated);
  } else if (const auto* file = std::get_if<postgres::FileMade>(&change->what)) {
    work_[change->xid].made.push_back(file->made);
  } else if (const auto* lock = std::get_if<postgres::LockTaken>(&change->what)) {
    work_[change->xid].locked.insert(lock->relation);
  } else {
    end_transaction(*change, line);
  }
}

void History::end_transaction(const postgres::WalChange& change, std::string_view line) {
  const auto& ended = std::get<postgres::TransactionEnded>(change.what);
  std::vector<std::uint32_t> xids = ended.subtransactions;
  xids.push_back(change.xid);
  const bool has_work = std::ranges::any_of(xids, [&](std::uint32_t xid) { return work_.contains(xid); });
  if (ended.is_committed && (has_work || !ended.dropped.empty())) {
    const model::WallTime time = parse_mark(line, Mark::Kind::kCommit).value_or(Mark()).time;
    const Replacement commit{{.commit = change.lsn, .time = model::format_timestamp(time, {}, ' ')}, xids, ended};
    note_rows(commit.mishap, xids);
    for (const DatabaseToday& database : databases_) note_drops(database, commit);
    // The transaction's work is kept, because its work in an earlier span of WAL may still be added.
    if (touches_living_table(ended)) return static_cast<void>(replacements_.emplace(change.lsn, commit));
  }
  for (const std::uint32_t xid : xids) work_.erase(xid);
}

History::Work History::work_of(const std::vector<std::uint32_t>& xids) const {
  Work all;
  for (const std::uint32_t xid : xids) {
    const auto found = work_.find(xid);
    if (found == work_.end()) continue;
    all.made.append_range(found->second.made);
    all.locked.insert_range(found->second.locked);
    for (const auto& [file, count] : found->second.rows) {
      all.rows[file].deleted += count.deleted;
      all.rows[file].updated += count.updated;
    }
  }
  return all;
}

void History::note_rows(const Mishap& commit, const std::vector<std::uint32_t>& xids) {
  for (const auto& [file, count] : work_of(xids).rows) {
    std::vector<Mishap>& largest = largest_[file];
    largest.push_back(commit);
    largest.back().deleted = count.deleted;
    largest.back().updated = count.updated;
    if (largest.size() > 2 * kMostMishapsOfAKind) keep_largest(largest);
  }
}

// This also records a table of that name that was only altered. So only the last commit counts, and only if the table
// no longer exists.
void History::note_drops(const DatabaseToday& database, const Replacement& commit) {
  const auto is_here = [&](const PlacedFile& one) { return one.file.database == database.oid; };
  if (std::ranges::none_of(commit.ended.dropped, is_here) || commit.ended.relations.empty()) return;
  std::set<Oid> older(std::from_range, commit.ended.relations);
  const Oid highest = *older.rbegin();
  for (const PlacedFile& made : work_of(commit.xids).made) older.erase(made.file.number);
  std::multimap<Oid, std::uint32_t> rows;
  for (const auto& row : postgres::catalog_rows_in(sources_.record(commit.mishap.commit), database.oid))
    rows.emplace(row.oid, row.name_key);
  for (const auto& [oid, key] : rows) {
    const auto name = older.contains(oid) ? name_if_wanted(database, {oid, key}, rows, highest) : std::nullopt;
    if (!name) continue;
    Drop& drop = drops_[{database.oid, oid}];
    if (drop.mishap.commit < commit.mishap.commit)
      drop = {*name, {MishapKind::kDropped, commit.mishap.commit, commit.mishap.time, oid}};
  }
}

bool History::touches_living_table(const postgres::TransactionEnded& ended) const {
  if (ended.dropped.empty()) return false;
  for (const DatabaseToday& database : databases_) {
    for (const LivingTable& table : database.tables) {
      if (std::ranges::any_of(ended.relations, [&](Oid oid) { return table.files.contains(oid); })) return true;
    }
  }
  return false;
}

// A commit does not say which of the files that it drops was the table's, so all of them are followed.
std::set<RelationFile> History::follow_files(Oid partition, RelationFile today,
                                             std::map<model::Lsn, Mishap>& truncations) const {
  std::set<RelationFile> files{today};
  std::optional<std::set<RelationFile>> since_truncation;
  for (const auto& [lsn, commit] : replacements_ | std::views::reverse) {
    if (!std::ranges::contains(commit.ended.relations, partition)) continue;
    Work work = work_of(commit.xids);
    std::erase_if(work.made, [&](const PlacedFile& one) { return !files.contains(one.file); });
    // REINDEX creates files too, but takes no ACCESS EXCLUSIVE lock on the table.
    if (work.made.empty() || !work.locked.contains(partition)) continue;
    // A rewrite fills a new relation, and takes over its file. SET TABLESPACE creates a file in a tablespace in which
    // none is dropped.
    const bool keeps_rows = std::ranges::any_of(work.made, [&](const PlacedFile& one) {
      return std::ranges::contains(commit.ended.relations, one.file.number) ||
             !std::ranges::contains(commit.ended.dropped, one.tablespace, &PlacedFile::tablespace);
    });
    if (!keeps_rows) {
      truncations[lsn] = {MishapKind::kTruncated, lsn, commit.mishap.time};
      if (!since_truncation) since_truncation = files;
    }
    for (const PlacedFile& dropped : commit.ended.dropped) files.insert(dropped.file);
  }
  return since_truncation.value_or(files);
}

std::vector<Mishap> History::mishaps_of(const LivingTable& table) const {
  std::map<model::Lsn, Mishap> truncations, changes;
  std::set<RelationFile> files;
  for (const auto& [partition, file] : table.files) files.merge(follow_files(partition, file, truncations));
  for (const RelationFile& file : files) {
    if (!largest_.contains(file)) continue;
    for (const Mishap& change : largest_.at(file)) {
      const auto [sum, is_first] = changes.emplace(change.commit, change);
      if (is_first) continue;
      sum->second.deleted += change.deleted;
      sum->second.updated += change.updated;
    }
  }
  std::erase_if(changes, [&](const auto& one) { return truncations.contains(one.first); });
  std::vector<Mishap> mishaps(std::from_range, changes | std::views::values);
  keep_largest(mishaps);
  mishaps.append_range(truncations | std::views::values);
  for (Mishap& mishap : mishaps) mishap.table = table.oid;
  return mishaps;
}

std::vector<Namesake> History::namesakes() const {
  std::vector<Namesake> all;
  for (const DatabaseToday& database : databases_) {
    std::map<std::string, Namesake> by_name;
    for (const LivingTable& table : database.tables)
      by_name[table.name] = {database.name, table.name, true, mishaps_of(table)};
    for (const auto& [key, drop] : drops_) {
      if (key.first != database.oid || sources_.exists_today(database, key.second)) continue;
      by_name.try_emplace(drop.name, Namesake{database.name, drop.name}).first->second.mishaps.push_back(drop.mishap);
    }
    for (Namesake& one : by_name | std::views::values) {
      put_in_order(one.mishaps);
      all.push_back(std::move(one));
    }
  }
  return all;
}

}  // namespace matriarch::operations::one_table
