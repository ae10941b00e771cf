#include "postgres/repair/comparison.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <optional>

#include "postgres/files/stand_ins.hpp"
#include "postgres/formats/divergence.hpp"
#include "postgres/formats/local_address.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/waldump.hpp"
#include "postgres/lifecycle/manual_work.hpp"
#include "postgres/local_server.hpp"
#include "postgres/repair/rewind.hpp"
#include "postgres/repair/source_server.hpp"

namespace matriarch::postgres {
namespace {

using Verdict = model::DivergenceReport::Verdict;

// ---- two timelines with one number ---------------------------------------------------------------------------------
//
// Nodes that were promoted independently may have given the same number to their timelines. Their history files tell
// them apart, unless both branched off at the same point. Then the WAL itself does: the first record on a timeline
// carries the time, and later records carry the checksums of what was written.

enum class Namesake {
  kNone,       // the same timeline; also if the primary refuses to show its WAL
  kUnknown,    // the primary did not answer
  kCanRewind,  // they began at different positions and the primary has moved to a later one, so pg_rewind notices
  kNeedsCopy,  // pg_rewind would mistake the two for one
};

constexpr std::uint64_t kFirstRecords = 128;  // bytes; the end of recovery, or a checkpoint
constexpr std::uint64_t kLastRecords = 1024;
constexpr std::uint64_t kPage = 8192;  // XLOG_BLCKSZ

struct Range {
  model::Lsn from;
  std::uint64_t count = 0;
};

// A part of a WAL file; `place` is the file's name without its timeline.
struct Bytes {
  std::string place, hex;
  std::uint64_t offset = 0;
  model::Lsn from;
};

// What the primary's history says about the timeline with this number; nothing: it has no such timeline.
struct Stretch {
  std::vector<model::HistoryLine> ancestors;
  std::vector<model::Timeline> files;  // this timeline, and those whose first file holds their parent's end
  std::optional<model::Lsn> left_at;   // where the primary's history switched to another timeline
  model::Lsn begin() const { return ancestors.empty() ? model::Lsn{} : ancestors.back().lsn; }
};
std::optional<Stretch> stretch_of(model::Timeline timeline, const Remote& remote) {
  const auto& lines = remote.history;
  const auto is_it = [&](const model::HistoryLine& line) { return line.timeline == timeline; };
  const auto end = std::ranges::find_if(lines, is_it);
  if (end == lines.end() && remote.timeline != timeline) return std::nullopt;
  Stretch stretch{.ancestors = {lines.begin(), end}};
  for (auto line = end; line != lines.end(); ++line) stretch.files.push_back(line->timeline);
  stretch.files.push_back(remote.timeline);
  if (end != lines.end()) stretch.left_at = end->lsn;
  return stretch;
}

std::string prefix_of(model::Timeline timeline) {
  return fmt::format("{:08X}", timeline.value);
}

// A recycled file keeps its earlier pages, which carry another address.
bool has_page_of(std::ifstream& wal, std::uint64_t offset, std::uint64_t lsn) {
  constexpr std::uint64_t kPlaceOfAddress = 8;  // XLogPageHeaderData.xlp_pageaddr
  std::uint64_t address = 0;
  wal.seekg(static_cast<std::streamoff>(offset - offset % kPage + kPlaceOfAddress));
  return wal.read(reinterpret_cast<char*>(&address), sizeof address) && address == lsn - lsn % kPage;
}

// Our bytes at the same place as `like`, in hexadecimal digits. Only as far as they were written: after pg_rewind the
// control file names a position that the WAL here has yet to reach.
std::string local_bytes(const std::string& path, const Bytes& like) {
  std::ifstream wal(path, std::ios::binary);
  const std::uint64_t wanted = like.hex.size() / 2;
  std::uint64_t count = 0;
  while (count < wanted && has_page_of(wal, like.offset + count, like.from.value + count)) {
    count = std::min(wanted, count + kPage - (like.offset + count) % kPage);
  }
  std::string bytes(count, '\0');
  wal.clear();
  wal.seekg(static_cast<std::streamoff>(like.offset)).read(bytes.data(), static_cast<std::streamsize>(count));
  bytes.erase(bytes.find_last_not_of('\0') + 1);
  std::string digits;
  for (const char byte : bytes) digits += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return digits;
}

std::string question(const std::vector<Range>& ranges, const std::vector<model::Timeline>& timelines) {
  std::string places, prefixes;
  for (const auto& range : ranges) {
    // One byte further, because for the very beginning of a file PostgreSQL names the file before.
    places +=
        fmt::format("{}('{}'::pg_lsn, {})", places.empty() ? "" : ", ", model::Lsn{range.from.value + 1}, range.count);
  }
  for (const auto timeline : timelines)
    prefixes += fmt::format("{}('{}')", prefixes.empty() ? "" : ", ", prefix_of(timeline));
  return fmt::format(
      "SELECT substr(w.file_name, 9), w.file_offset - 1, encode(b.bytes, 'hex'), r.lsn "
      "FROM (VALUES {}) r(lsn, count), "
      "LATERAL pg_walfile_name_offset(r.lsn) w, (VALUES {}) t(prefix), "
      "LATERAL pg_read_binary_file('pg_wal/' || t.prefix || substr(w.file_name, 9), w.file_offset - 1, r.count, true) "
      "b(bytes) "
      "WHERE b.bytes IS NOT NULL",
      places, prefixes);
}

using Shown = std::optional<std::vector<Bytes>>;

// Nothing: the primary did not answer, so ask again. A refusal gives an empty list instead: it would persist, and must
// not keep standbys from following in an installation without a rewind user.
asio::awaitable<Shown> leaders_bytes(LocalServer& local, const ports::Source& leader, std::string sql,
                                     Deadline deadline) {
  constexpr std::string_view kQueryCanceled = "57014";
  const std::string cannot_be_told = "could not determine whether this node is on the same timeline as the primary: ";
  const auto connection = co_await connect_to_source(local, leader, kRewindUserAtPrimary, deadline);
  if (!connection && connection.error().timed_out) co_return std::nullopt;
  if (!connection) {
    local.warn(cannot_be_told + connection.error().what);
    co_return std::vector<Bytes>();
  }
  const auto rows = co_await (*connection)->query(std::move(sql), deadline);
  if (!rows && (rows.error().connection_lost || rows.error().sqlstate == kQueryCanceled)) co_return std::nullopt;
  if (!rows) local.warn(cannot_be_told + rows.error().what);
  std::vector<Bytes> found;
  for (const auto& row : rows.value_or(Rows())) {
    const auto offset = to_number<std::uint64_t>(row[1].value_or(""));
    const auto behind = model::parse_lsn(row[3].value_or(""));
    if (!offset || !behind) continue;
    found.push_back(
        {.place = row[0].value_or(""), .hex = row[2].value_or(""), .offset = *offset, .from = {behind->value - 1}});
  }
  co_return found;
}

// Whether the primary's timeline with our number, which is its current one or an ancestor, is a different timeline.
asio::awaitable<Namesake> find_namesake(LocalServer& local, const ports::Source& leader, const LocalPosition& position,
                                        const Remote& remote, Deadline deadline) {
  if (!remote.has_history || position.timeline.value < 2) co_return Namesake::kNone;
  const auto theirs = stretch_of(position.timeline, remote);
  if (!theirs) co_return Namesake::kNone;
  auto read = [path = local.data_directory(), timeline = position.timeline] {
    return read_history_file(path, timeline);
  };
  const model::HistoryFile own = co_await on_file_thread(local.files, std::move(read));
  const auto same = [](const model::HistoryLine& a, const model::HistoryLine& b) {
    return a.timeline == b.timeline && a.lsn == b.lsn;
  };
  const auto& ancestors = theirs->ancestors;
  if (!own.lines.empty() && !std::equal(own.lines.begin(), own.lines.end(), ancestors.begin(), ancestors.end(), same))
    co_return position.timeline == remote.timeline ? Namesake::kNeedsCopy : Namesake::kCanRewind;
  const model::Lsn common_end = std::min(position.lsn, theirs->left_at.value_or(position.lsn));
  if (common_end <= theirs->begin()) co_return Namesake::kNone;  // the two share no WAL of this timeline

  const std::uint64_t length = common_end.value - theirs->begin().value, last = std::min(kLastRecords, length);
  std::vector<Range> ranges{{theirs->begin(), std::min(kFirstRecords, length)}, {{common_end.value - last}, last}};
  const auto bytes = co_await leaders_bytes(local, leader, question(ranges, theirs->files), deadline);
  if (!bytes) co_return Namesake::kUnknown;
  auto differ = [path = local.data_directory() + "/pg_wal/" + prefix_of(position.timeline), parts = *bytes] {
    return std::ranges::any_of(parts, [&](const Bytes& part) {
      const std::string ours = local_bytes(path + part.place, part);
      return ours != part.hex.substr(0, ours.size());
    });
  };
  const bool is_other = co_await on_file_thread(local.files, std::move(differ));
  co_return is_other ? Namesake::kNeedsCopy : Namesake::kNone;
}

// ---- positions ------------------------------------------------------------------------------------------------------

asio::awaitable<std::optional<model::Lsn>> end_of_checkpoint(LocalServer& local, model::Timeline timeline,
                                                             model::Lsn checkpoint) {
  const auto outcome = co_await run_waldump(local, timeline, checkpoint, 2, local.tool_deadline());
  if (!outcome) co_return std::nullopt;
  const auto end = parse_end_of_record(outcome->output, outcome->errors, checkpoint);
  if (!end)
    local.warn(fmt::format("could not determine the end of the shutdown checkpoint; pg_waldump printed: {} / {}",
                           trim(outcome->output), trim(outcome->errors)));
  co_return end;
}

// pg_waldump waits 5 s for a file that does not exist.
constexpr model::Milliseconds kWaldumpPatience(15'000);

asio::awaitable<std::optional<bool>> has_record_from(LocalServer& local, model::Timeline timeline, model::Lsn from) {
  const auto outcome = co_await run_waldump(local, timeline, from, 1, deadline_in(kWaldumpPatience));
  if (!outcome) co_return std::nullopt;
  co_return parse_has_record_from(outcome->output, outcome->errors, from);
}

// The position of a running standby. IDENTIFY_SYSTEM reports the timeline of replay (walsender.c,
// GetStandbyFlushRecPtr). Queried after the position, it is that position's timeline or a descendant of it, so nothing
// appears diverged that is not. The WAL receiver's timeline is no help, because WAL from the archive bypasses the
// receiver.
asio::awaitable<std::optional<LocalPosition>> replayed_position(LocalServer& local, Deadline deadline) {
  std::string ask = "SELECT pg_catalog.pg_is_in_recovery(), pg_catalog.pg_last_wal_replay_lsn()";
  const auto rows = co_await local.session.query(std::move(ask), deadline);
  if (!rows || rows->size() != 1 || rows->front()[0] != "t") co_return std::nullopt;
  const auto replayed = model::parse_lsn(rows->front()[1].value_or(""));
  Conninfo conninfo = local_replication_conninfo(*local.settings, local.postmaster.file);
  const auto connection = co_await Connection::open(std::move(conninfo), deadline);
  if (!replayed || !connection) co_return std::nullopt;
  const auto identity = co_await (*connection)->query("IDENTIFY_SYSTEM", deadline);
  if (!identity || identity->empty() || identity->front().size() < 2) co_return std::nullopt;
  const auto timeline = to_number<std::uint32_t>(identity->front()[1].value_or(""));
  if (!timeline || *timeline == 0) co_return std::nullopt;
  // If the server was promoted manually meanwhile, the answer was a timeline of its own.
  const auto after = co_await local.session.query("SELECT pg_catalog.pg_is_in_recovery()", deadline);
  if (!after || after->size() != 1 || after->front()[0] != "t") co_return std::nullopt;
  co_return LocalPosition{.in_recovery = true, .timeline = {*timeline}, .lsn = *replayed};
}

asio::awaitable<std::optional<LocalPosition>> local_position(LocalServer& local, Deadline deadline) {
  if (local.is_running() && !local.board.now().is_starting()) {
    const auto replayed = co_await replayed_position(local, deadline);
    if (replayed) co_return replayed;
  }
  const auto read = co_await read_control_data(local);
  if (!read) co_return std::nullopt;
  const LocalPosition position = position_from(*local.board.now().control);
  if (position.died && local.is_running()) co_return std::nullopt;  // it is a primary, or recovers
  co_return position;
}

asio::awaitable<Divergence> compare(LocalServer& local, LocalPosition& position, const Remote& remote) {
  const auto* history = remote.has_history ? &remote.history : nullptr;
  Divergence divergence = compare_with_leader(position, remote.timeline, history);
  if (divergence == Divergence::kNeedsEndOfRecord) {
    // Unknown counts as zero, which is no switch point: an unnecessary rewind is better than a missed one.
    position.end_of_checkpoint =
        (co_await end_of_checkpoint(local, position.timeline, position.lsn)).value_or(model::Lsn{});
    divergence = compare_with_leader(position, remote.timeline, history);
  } else if (divergence == Divergence::kNeedsRecordAtSwitch) {
    const auto left_at = switch_point(*history, position.timeline);
    position.goes_beyond_switch = co_await has_record_from(local, position.timeline, *left_at);
    divergence = compare_with_leader(position, remote.timeline, history);
  }
  co_return divergence;
}

Verdict verdict_of(Divergence divergence) {
  switch (divergence) {
    case Divergence::kNone:
      return Verdict::kCompatible;
    case Divergence::kDiverged:
      return Verdict::kNeedsRewind;
    case Divergence::kNeedsRecordAtSwitch:
      return Verdict::kNeedsRecovery;
    case Divergence::kNeedsHistory:
    case Divergence::kNeedsEndOfRecord:
      return Verdict::kUnknown;
  }
  return Verdict::kUnknown;
}

std::string describe(const LocalPosition& position, const Remote& remote, Divergence divergence) {
  const char* outcome = divergence == Divergence::kNone       ? "the primary has all of the local WAL"
                        : divergence == Divergence::kDiverged ? "the local timeline has diverged"
                                                              : "the end of the local WAL is not known";
  return fmt::format("local timeline {} at {}{}, primary's timeline {}: {}", position.timeline, position.lsn,
                     position.in_recovery ? " (in recovery)"
                     : position.died      ? " and beyond"
                                          : "",
                     remote.timeline, outcome);
}

}  // namespace

asio::awaitable<model::DivergenceReport> check_divergence(std::shared_ptr<LocalServer> local, ports::Source leader,
                                                          Deadline deadline) {
  model::DivergenceReport report{.leader = leader.name};
  if (!local->is_running()) {
    // A manual restore may have begun since the last check, and a verdict would cause it to be rewound.
    const Found found = co_await look_for_postmaster(*local);
    co_await look_for_manual_work(*local, found);
    if (const auto& work = local->board.now().manual_work; work && !work->may_follow) {
      report.says = work->what;
      co_return report;
    }
  }
  const bool half_rewound = co_await an_earlier_rewind_did_not_end(*local);
  if (half_rewound) {
    report.verdict = Verdict::kNeedsRewind;
    report.says = "an earlier rewind did not finish";
    co_return report;
  }
  auto position = co_await local_position(*local, deadline);
  if (!position) {
    report.says = "the local WAL position is not known";
    co_return report;
  }
  const auto remote = co_await ask_leader(*local, leader, position->timeline, deadline);
  if (!remote) {
    report.says = remote.error();
    co_return report;
  }
  report.leader_timeline = remote->timeline;
  const Divergence divergence = co_await compare(*local, *position, *remote);
  report.verdict = verdict_of(divergence);
  report.says = describe(*position, *remote, divergence);
  const Namesake namesake = co_await find_namesake(*local, leader, *position, *remote, deadline);
  if (namesake == Namesake::kUnknown)
    co_return model::DivergenceReport{.leader = leader.name,
                                      .says = "the primary did not return its WAL for comparison in time"};
  if (namesake != Namesake::kNone) {
    report.verdict = namesake == Namesake::kNeedsCopy ? Verdict::kNeedsCopy : Verdict::kNeedsRewind;
    report.says = fmt::format("the primary also has a timeline {}, but with a different history", position->timeline);
  }
  const bool can_follow = report.verdict == Verdict::kCompatible;
  // The primary's history files are fetched only where it matters: a server that knows of no other timeline finds the
  // primary's without help.
  auto newest = [path = local->data_directory()] { return newest_history_file(path); };
  const model::Timeline known = co_await on_file_thread(local->files, std::move(newest));
  const bool may_mistake = position->in_recovery && known > position->timeline && known != remote->timeline;
  if (can_follow && may_mistake && !local->is_running() && position->timeline < remote->timeline) {
    const auto taken = co_await take_over_history(*local, leader, position->timeline, remote->timeline, deadline);
    if (!taken) local->warn("could not copy the primary's timeline history: " + taken.error().what);
  }
  if (report.verdict == Verdict::kNeedsRewind || report.verdict == Verdict::kNeedsCopy) {
    const auto noted = co_await note_own_wal(*local);
    if (!noted) local->warn(noted.error().what);
  }
  co_return report;
}

}  // namespace matriarch::postgres
