#include "operations/steps/backup/own_wal.hpp"

#include "operations/steps/places.hpp"
#include "postgres/formats/wal_file.hpp"
#include "system/file.hpp"

namespace matriarch::operations {

// Recycled files have names from the future, and old content.
void OwnWal::look(const Node& node) {
  *this = {};
  directory_ = node.data() / "pg_wal";
  const Words primary = ask(node.login(), R"(SELECT flushed, ('x' || left(pg_walfile_name(flushed), 8))::bit(32)::int,
  pg_size_bytes(current_setting('wal_segment_size')) FROM pg_current_wal_flush_lsn() flushed)")
                            .at(0);
  const model::Lsn flushed = model::parse_lsn(primary[0]).value_or(model::Lsn());
  const model::Timeline present{static_cast<std::uint32_t>(std::stoul(primary[1]))};
  Contents sizes;
  sizes.segment_size = std::stoull(primary[2]);
  const auto read_history = [&](model::Timeline timeline) {
    std::string text = system::read_file(directory_ / postgres::history_file_name(timeline), 16U << 20U).value_or("");
    if (!text.empty()) histories_[timeline] = text;
    return text;
  };
  const Line line{present, postgres::parse_history_file(read_history(present))};
  for (const model::HistoryLine& former : line.history) read_history(former.timeline);
  for (const fs::path& entry : entries_of(directory_)) {
    const std::string name = entry.filename();
    if (!postgres::is_wal_file(name)) continue;
    const model::Lsn start = postgres::start_of_wal_file(name, sizes.segment_size);
    if (sizes.after(start) <= flushed && name == file_at(sizes, line, start)) files_.insert(name);
  }
}

void OwnWal::add_to(Contents& contents) {
  std::erase_if(files_, [&](const std::string& name) { return contents.wal_files.contains(name); });
  contents.wal_files.insert_range(files_);
  std::erase_if(histories_, [&](const auto& one) { return !contents.histories[one.first].empty(); });
  for (const auto& one : histories_)
    contents.histories[one.first] = directory_ / postgres::history_file_name(one.first);
}

bool OwnWal::fetch(const std::string& name, const fs::path& to) const {
  std::error_code is_gone;
  return files_.contains(name) && fs::copy_file(directory_ / name, to, fs::copy_options::overwrite_existing, is_gone);
}

std::optional<std::string> OwnWal::history(model::Timeline timeline) const {
  return histories_.contains(timeline) ? std::optional(histories_.at(timeline)) : std::nullopt;
}

// The recovery ends in a finished file, so it never reads one that is being written or recycled.
WalSource with_own_wal(WalSource archive, const Node& node) {
  archive.restore_command += R"( || cp "$MATRIARCH_OWN_WAL/%f" %p)";
  archive.environment.push_back("MATRIARCH_OWN_WAL=" + (node.data() / "pg_wal").string());
  return archive;
}

}  // namespace matriarch::operations
