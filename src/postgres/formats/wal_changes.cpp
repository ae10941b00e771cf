#include "postgres/formats/wal_changes.hpp"

#include <algorithm>
#include <bit>
#include <cstring>

#include "postgres/formats/text.hpp"
#include "postgres/formats/waldump.hpp"

namespace matriarch::postgres {
namespace {

// What follows `label`, up to the first of `ends`. Empty if the label is missing.
std::string_view field_of_record(std::string_view text, std::string_view label, std::string_view ends) {
  const auto at = text.find(label);
  if (at == std::string_view::npos) return {};
  const std::string_view rest = trim(text.substr(at + label.size()));
  return rest.substr(0, rest.find_first_of(ends));
}

std::optional<std::uint32_t> number_of_record(std::string_view text, std::string_view label) {
  return to_number<std::uint32_t>(field_of_record(text, label, " ,:"));
}

// "base/5/16384", "pg_tblspc/16390/PG_15_202209061/5/16384", or "1663/5/16384". Nothing for another fork.
std::optional<PlacedFile> parse_relation_path(std::string_view path) {
  const auto parts = split(path, '/');
  if (parts.size() < 3) return std::nullopt;
  const auto database = to_number<std::uint32_t>(parts[parts.size() - 2]),
             number = to_number<std::uint32_t>(parts.back());
  if (!database || !number) return std::nullopt;
  return PlacedFile{{*database, *number}, parts.size() > 3 ? to_number<std::uint32_t>(parts[1]).value_or(0) : 0};
}

// "COMMIT 2030-05-29 12:32:00.123456 UTC; rels: base/5/16384; subxacts: 732; inval msgs: catcache 55 relcache 16384"
TransactionEnded parse_transaction_end(std::string_view said) {
  TransactionEnded ended{.is_committed = said.starts_with("COMMIT")};
  if (!said.contains(';')) return ended;
  for (const std::string_view word : split(field_of_record(said, "; subxacts:", ";"), ' ')) {
    if (const auto xid = to_number<std::uint32_t>(word)) ended.subtransactions.push_back(*xid);
  }
  for (const std::string_view word : split(field_of_record(said, "; rels:", ";"), ' ')) {
    if (const auto file = parse_relation_path(word)) ended.dropped.push_back(*file);
  }
  std::string_view before;
  for (const std::string_view word : split(field_of_record(said, "; inval msgs:", ";"), ' ')) {
    const auto oid = before == "relcache" ? to_number<std::uint32_t>(word) : std::nullopt;
    if (oid) ended.relations.push_back(*oid);
    before = word;
  }
  return ended;
}

// WAL has the byte order of the host that wrote it, and a host with another byte order cannot replay it.
std::uint32_t word_of_wal(std::string_view bytes, std::size_t at) {
  std::uint32_t word = 0;
  if (at + sizeof word <= bytes.size()) std::memcpy(&word, &bytes[at], sizeof word);
  return word;
}

// The inverse of PostgreSQL's murmurhash32().
std::uint32_t oid_with_hash(std::uint32_t hash) {
  hash ^= hash >> 16U;
  hash *= 0x7ED1B41DU;
  hash ^= (hash >> 13U) ^ (hash >> 26U);
  hash *= 0xA5CB9243U;
  return hash ^ (hash >> 16U);
}

}  // namespace

std::optional<WalChange> parse_wal_change(std::string_view line) {
  // Most lines are about rows that were inserted or locked.
  if (line.contains("desc: INSERT") || line.contains("desc: LOCK off")) return std::nullopt;
  const auto record = parse_wal_record(line);
  const auto xid = number_of_record(line, ", tx:");
  if (!record || !xid) return std::nullopt;
  const std::string_view manager = record->resource_manager, said = record->description;
  const std::string_view kind = said.substr(0, said.find_first_of(" +"));
  if (manager == "Heap" && (kind == "DELETE" || kind == "UPDATE" || kind == "HOT_UPDATE")) {
    if (const auto file = parse_relation_path(field_of_record(said, "blkref #0: rel", " ")))
      return WalChange{record->lsn, *xid, RowChanged{file->file, kind == "DELETE"}};
  } else if (manager == "Storage" && kind == "CREATE") {
    if (const auto file = parse_relation_path(field_of_record(said, kind, " ")))
      return WalChange{record->lsn, *xid, FileMade{*file}};
  } else if (manager == "Standby" && kind == "LOCK") {
    const auto holder = number_of_record(said, " xid "), relation = number_of_record(said, " rel ");
    if (holder && relation) return WalChange{record->lsn, *holder, LockTaken{*relation}};
  } else if (manager == "Transaction" && (kind == "COMMIT" || kind == "ABORT")) {
    return WalChange{record->lsn, *xid, parse_transaction_end(said)};
  } else if (manager == "Transaction" && (kind == "COMMIT_PREPARED" || kind == "ABORT_PREPARED")) {
    if (const auto prepared = number_of_record(said, kind))
      return WalChange{record->lsn, *prepared, parse_transaction_end(said)};
  }
  return std::nullopt;
}

std::string wal_record_at(model::Lsn start, std::uint64_t segment_size, const ReadWal& read) {
  constexpr std::size_t kHeaderOfFile = 40, kHeaderOfPage = 24, kPlaceOfPageSize = 36;
  const std::uint64_t page =
      word_of_wal(read({start.value - start.value % segment_size}, kHeaderOfFile), kPlaceOfPageSize);
  if (page <= kHeaderOfFile || segment_size % page != 0) return {};
  const std::size_t length = word_of_wal(read(start, sizeof(std::uint32_t)), 0);
  std::string record;
  for (std::uint64_t at = start.value; record.size() < length;) {
    if (at % page == 0) at += at % segment_size == 0 ? kHeaderOfFile : kHeaderOfPage;
    const std::size_t wanted = std::min<std::size_t>(length - record.size(), page - at % page);
    const std::string part = read({at}, wanted);
    record += part;
    if (part.size() < wanted) break;
    at += wanted;
  }
  return record;
}

// What precedes the messages in the record differs between versions, so they are recognized by their shape: each has 16
// bytes, with the database in its second word and the hash in its third.
std::vector<CatalogRow> catalog_rows_in(std::string_view commit_record, std::uint32_t database) {
  constexpr std::size_t kMessage = 16, kWord = sizeof(std::uint32_t);
  std::vector<CatalogRow> rows;
  for (std::size_t at = 0; at + kMessage + 2 * kWord <= commit_record.size(); ++at) {
    if (word_of_wal(commit_record, at) == database && word_of_wal(commit_record, at + kMessage) == database)
      rows.push_back(
          {oid_with_hash(word_of_wal(commit_record, at + kWord)), word_of_wal(commit_record, at + kMessage + kWord)});
  }
  return rows;
}

std::uint32_t schema_if_named(const CatalogRow& table, std::uint32_t hash_of_name) {
  return oid_with_hash(std::rotr(table.name_key ^ hash_of_name, 8));
}

}  // namespace matriarch::postgres
