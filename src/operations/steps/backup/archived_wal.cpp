#include "operations/steps/backup/archived_wal.hpp"

#include <boost/crc.hpp>
#include <cstring>
#include <fstream>

#include "model/timestamp.hpp"
#include "operations/steps/server/private_server.hpp"
#include "postgres/formats/wal_changes.hpp"
#include "postgres/formats/wal_file.hpp"
#include "postgres/formats/waldump.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

std::uint32_t crc_of(const std::string& bytes, std::size_t length) {
  boost::crc_optimal<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true> crc32c;
  crc32c.process_bytes(bytes.data(), length);
  return crc32c.checksum();
}

// A control file begins with the system identifier, and its last field is the checksum of all fields before it.
std::string with_system_id(std::string control, std::uint64_t system_id) {
  for (std::size_t at = sizeof system_id; at + 4 <= std::min<std::size_t>(control.size(), 512); at += 4) {
    std::uint32_t crc = crc_of(control, at);
    if (std::memcmp(&control[at], &crc, 4) != 0) continue;
    std::memcpy(control.data(), &system_id, sizeof system_id);
    crc = crc_of(control, at);
    std::memcpy(&control[at], &crc, 4);
    return control;
  }
  return {};
}

// What pg_waldump says where nothing has been written yet, in a new file or a recycled one.
bool tells_of_the_end(const std::string& failure) {
  return std::ranges::any_of(std::array{"got 0", "invalid magic number 0000", "unexpected pageaddr"},
                             [&](const char* words) { return mentions(failure, words); });
}

// Empty: all of them.
Words managers_of(Mark::Kind kind) {
  switch (kind) {
    case Mark::Kind::kCommit:
      return {"Transaction"};
    case Mark::Kind::kRestorePoint:
      return {"XLOG"};
    case Mark::Kind::kNewTablespace:
      return {"Tablespace"};
    case Mark::Kind::kAny:
      break;
  }
  return {};
}

class ArchivedWal {
 public:
  ArchivedWal(const Node& node, BackupTool& tool, const Contents& contents)
      : node_(node),
        tool_(tool),
        system_id_(contents.system_id),
        version_(contents.version),
        segment_size_(contents.segment_size) {
    std::map<std::string, std::string> last_files;
    for (const std::string& file : contents.wal_files) last_files[file.substr(0, 8)] = file;
    for (const auto& [timeline, file] : last_files) {
      if (file != *contents.wal_files.rbegin()) last_of_former_timelines_.insert(file);
    }
  }

  std::vector<Mark> read(const Words& files, Mark::Kind kind) {
    const auto key = std::pair(files, kind);
    if (const auto known = known_.find(key); known != known_.end()) return known->second;
    tell_progress("reading " + files.front());
    const model::Lsn next{postgres::start_of_wal_file(files.front(), segment_size_).value + segment_size_};
    std::vector<Mark> marks;
    each_line(files, managers_of(kind), [&](std::string_view line) {
      if (const auto mark = parse_mark(line, kind); mark && mark->lsn < next) marks.push_back(*mark);
    });
    if (kind != Mark::Kind::kAny) known_[key] = marks;
    return marks;
  }

  void each_line(const Words& files, const Words& managers, const std::function<void(std::string_view)>& take) {
    if (!scratch_) prepare();
    fetch(files);
    // The second file only completes the last record. If it is damaged, the first is read alone.
    std::string failure = failure_of([&] { dump(files, managers); });
    if (!failure.empty() && files.size() > 1) failure = failure_of([&] { dump({files.front()}, managers); });
    const bool is_inside_one_record = mentions(failure, "could not find a valid record after");
    if (!failure.empty() && !is_inside_one_record)
      throw Failure(fmt::format("archived WAL file {} is corrupt: {}", files.front(), failure));
    if (is_inside_one_record) return;
    std::ifstream records(place() / "records");
    for (std::string line; std::getline(records, line);) take(line);
  }

  std::string record(model::Lsn start) const {
    return postgres::wal_record_at(start, segment_size_, [&](model::Lsn from, std::size_t size) {
      std::ifstream file(copy_of(postgres::wal_file_name({1}, from, segment_size_)), std::ios::binary);
      std::string bytes(size, '\0');
      file.seekg(static_cast<std::streamoff>(from.value % segment_size_)).read(bytes.data(), std::ssize(bytes));
      return bytes.substr(0, static_cast<std::size_t>(file.gcount()));
    });
  }

 private:
  fs::path place() const { return scratch_->path(); }

  // The backup tool delivers WAL only to a data directory with the same system identifier and version, and checks only
  // its control file. This member may have no data directory yet, or a damaged one.
  void prepare() {
    scratch_.emplace();
    // Temporary files may be in memory, so only a small share of the free space is used.
    room_to_keep_ = std::min<std::uint64_t>(256U << 20U, system::free_space(place()).value_or(0) / 16);
    const auto control_in = [&](const fs::path& data) {
      return major_version_in(data) != version_
                 ? ""
                 : with_system_id(system::read_file(data / "global/pg_control", 1U << 20U).value_or(""),
                                  std::stoull(system_id_));
    };
    std::string control = control_in(node_.data());
    if (control.empty()) {
      run_initdb(node_.bin_dir(), place() / "empty", {fmt::format("--wal-segsize={}", segment_size_ >> 20U)});
      control = control_in(place() / "empty");
    }
    if (control.empty())
      throw Failure(fmt::format("the backups are from PostgreSQL {}, but {} has a different version", version_,
                                node_.bin_dir().string()));
    fs::create_directory(place() / "global");
    must(system::write_atomically(place() / "global/pg_control", control));
    must(system::write_atomically(place() / "PG_VERSION", version_));
  }

  // pg_waldump reads files of one timeline, but knows it only by their names.
  fs::path copy_of(const std::string& file) const { return place() / ("00000001" + file.substr(8)); }

  // The first files are kept for as long as there is space: a search returns to them, and so does the scan that follows
  // it.
  void fetch(const Words& files) {
    for (const std::string& file : fetched_) {
      if (!has(files, file)) fs::remove(copy_of(file));
    }
    for (const std::string& file : files) {
      if (has(fetched_, file)) continue;
      const fs::path kept = place() / (file + ".kept");
      fs::remove(copy_of(file));  // what a failed fetch has left
      if (fs::exists(kept)) {
        fs::create_hard_link(kept, copy_of(file));
        continue;
      }
      tool_.fetch_wal(file, place(), copy_of(file));
      if (room_to_keep_ < segment_size_) continue;
      room_to_keep_ -= segment_size_;
      fs::create_hard_link(copy_of(file), kept);
    }
    fetched_ = files;
  }

  // It reads `most_of_second` bytes of a second file.
  Words waldump_of(const Words& files, std::uint64_t most_of_second = UINT64_MAX) const {
    const model::Lsn start = postgres::start_of_wal_file(files.front(), segment_size_),
                     end{start.value + segment_size_ + std::min((files.size() - 1) * segment_size_, most_of_second)};
    return {node_.bin_dir() / "pg_waldump", "--path=" + place().string(), "--timeline=1",
            "--start=" + model::format_lsn(start), "--end=" + model::format_lsn(end)};
  }

  // A site that is demoted archives the file with its last checkpoint, after which nothing was written.
  bool ends_with_shutdown(const Words& files) const {
    const std::string failure = failure_of([&] { run_into(place() / "all", waldump_of(files), {}); });
    std::ifstream records(place() / "all");
    std::optional<postgres::WalRecord> last;
    for (std::string line; std::getline(records, line);) {
      if (auto record = postgres::parse_wal_record(line)) last = std::move(record);
    }
    return tells_of_the_end(failure) && last && last->is_shutdown_checkpoint() &&
           last->lsn >= postgres::start_of_wal_file(files.back(), segment_size_);
  }

  // A file's header says how much of the file belongs to a record that began earlier. Each page adds a header of its
  // own.
  std::uint64_t rest_of_record_in(const std::string& file) const {
    constexpr std::size_t kPlaceOfRest = 16;
    std::array<char, kPlaceOfRest + sizeof(std::uint32_t)> header{};
    std::ifstream(copy_of(file), std::ios::binary).read(header.data(), header.size());
    std::uint32_t rest = 0;
    std::memcpy(&rest, &header[kPlaceOfRest], sizeof rest);
    return std::uint64_t{rest} + rest / 32 + (64U << 10U);
  }

  void dump(const Words& files, const Words& managers) const {
    Words command = waldump_of(files, rest_of_record_in(files.back()));
    // Before 15, pg_waldump takes only one resource manager.
    if (managers.size() == 1 || std::stoi(version_) >= 15) {
      for (const std::string& manager : managers) command.insert(command.end(), {"-r", manager});
    }
    const std::string failure = failure_of([&] {
      run_into(place() / "records", command, {.environment = {"TZ=UTC"}, .limit = std::chrono::minutes(30)});
    });
    // A promotion leaves the last file of the former timeline unfinished. If archiving began later, PostgreSQL archives
    // it as it is, so it may end early without being damaged.
    const bool is_unfinished = last_of_former_timelines_.contains(files.back()) && tells_of_the_end(failure);
    if (!failure.empty() && !is_unfinished && !(tells_of_the_end(failure) && ends_with_shutdown(files)))
      throw Failure(failure);
  }

  const Node& node_;
  BackupTool& tool_;
  std::string system_id_, version_;
  std::uint64_t segment_size_, room_to_keep_ = 0;
  std::optional<Scratch> scratch_;
  std::set<std::string> last_of_former_timelines_;
  Words fetched_;
  std::map<std::pair<Words, Mark::Kind>, std::vector<Mark>> known_;
};

}  // namespace

WalReader reader_of_archive(const Node& node, BackupTool& tool, const Contents& contents) {
  return [wal = std::make_shared<ArchivedWal>(node, tool, contents)](const Words& files, Mark::Kind kind) {
    return wal->read(files, kind);
  };
}

WalDump dump_of_archive(const Node& node, BackupTool& tool, const Contents& contents) {
  const auto wal = std::make_shared<ArchivedWal>(node, tool, contents);
  return {std::bind_front(&ArchivedWal::each_line, wal), std::bind_front(&ArchivedWal::record, wal)};
}

// "COMMIT 2030-05-29 12:32:00.123456 UTC; rels: ...", "COMMIT_PREPARED 731: 2030-...", "RESTORE_POINT name",
// 'CREATE 16384 "/path"'.
std::optional<Mark> parse_mark(std::string_view line, Mark::Kind kind) {
  const auto record = postgres::parse_wal_record(line);
  if (!record) return {};
  const std::string_view said = record->description;
  constexpr std::string_view kPoint = "RESTORE_POINT ";
  constexpr std::size_t kLengthOfTime = std::string_view("2030-05-29 12:32:00.123456").size();
  switch (kind) {
    case Mark::Kind::kAny:
      return Mark{record->lsn};
    case Mark::Kind::kNewTablespace:
      if (record->resource_manager != "Tablespace" || !said.starts_with("CREATE ")) return {};
      return Mark{record->lsn, {}, std::string(said.substr(said.find('"') + 1, said.rfind('"') - said.find('"') - 1))};
    case Mark::Kind::kRestorePoint:
      return said.starts_with(kPoint) ? std::optional(Mark{record->lsn, {}, std::string(said.substr(kPoint.size()))})
                                      : std::nullopt;
    case Mark::Kind::kCommit:
      if (record->resource_manager != "Transaction" || !said.starts_with("COMMIT")) return {};
  }
  const auto zone = said.find(" UTC");
  const auto time = zone == std::string_view::npos || zone < kLengthOfTime
                        ? std::nullopt
                        : model::parse_timestamp(std::string(said.substr(zone - kLengthOfTime, kLengthOfTime)) + "Z");
  if (!time)
    throw Failure("could not parse the commit time in pg_waldump's output: " + std::string(said.substr(0, 80)));
  return Mark{record->lsn, *time};
}

}  // namespace matriarch::operations
