#include "postgres/cache/warming.hpp"

#include <algorithm>

#include "postgres/cache/cached_blocks.hpp"
#include "postgres/local_server.hpp"
#include "system/capacity.hpp"

namespace matriarch::postgres {

using namespace std::chrono_literals;

namespace {

// PostgreSQL counts the blocks that a transaction has read only when it ends. Throws Failure.
asio::awaitable<bool> has_long_transaction(LocalServer& local) {
  std::string sql =
      "SELECT FROM pg_catalog.pg_stat_activity WHERE backend_type = 'client backend' AND "
      "xact_start < pg_catalog.now() - interval '3 s' LIMIT 1";
  const auto rows = co_await local.session.query_prepared(std::move(sql), local.tool_deadline());
  if (!rows) throw model::Failure{"could not query PostgreSQL: " + rows.error().what};
  co_return !rows->empty();
}

}  // namespace

bool Warming::is_wanted(const LocalServer& local) {
  return keeps_cache_warm(local) && !local.board.now().is_primary && !local.settings->tags.nofailover() &&
         local.board.now().role == model::PostgresRole::kReplica && !local.settings->dynamic.standby_cluster;
}

const model::Member* Warming::offering_primary() const {
  const model::Member* primary = place_.local.cluster ? place_.local.cluster->leader_member() : nullptr;
  if (primary == nullptr || !primary->runs_matriarch()) return nullptr;
  return !primary->notes.working_set.empty() || !hurry_.is_done() ? primary : nullptr;
}

bool Warming::hurry() {
  if (hurry_.ask()) place_.stirred.notify_all();
  return hurry_.is_done();
}

void Warming::show(const model::CacheWarmth& warmth) const {
  place_.local.board.change([&](model::PostgresNode& node) { node.warmth = warmth; });
}

// During a Hurry the primary has just renewed its list, and the store may not show the new stamp yet.
asio::awaitable<void> Warming::fetch_working_set() {
  const model::Member* primary = offering_primary();
  if (primary == nullptr || (primary->notes.working_set == stamp_ && hurry_.is_done())) co_return;
  std::string stamp = primary->notes.working_set;
  auto text = co_await fetch_(primary->api_url, kLongestWorkingSetText);
  if (!text) throw model::Failure{"could not fetch the primary's working set: " + text.error()};
  auto parse = [text = std::move(*text)] {
    return std::make_shared<const WorkingSet>(model::must(parse_working_set(text)));
  };
  working_set_ = co_await on_file_thread(place_.thread, std::move(parse));
  stamp_ = std::move(stamp);
  loads_of_set_ = 0;
}

// Queries that are answered from shared_buffers lose nothing to the warming. Monitoring reads too little to count.
asio::awaitable<void> Warming::notice_readers() {
  constexpr std::uint64_t kLeastBlocks = 256, kLeastBlocksPerSecond = 20;
  const Deadline now = std::chrono::steady_clock::now();
  if (read_by_sessions_ && now < read_by_sessions_->first + 1s) co_return;
  const std::uint64_t count = co_await blocks_read_by_sessions(place_.local);
  if (co_await has_long_transaction(place_.local)) has_readers_until_ = deadline_in(1h);
  const auto before = std::exchange(read_by_sessions_, std::pair(now, count));
  if (!before) co_return;
  const auto seconds = static_cast<std::uint64_t>((now - before->first) / 1s);
  if (count < before->second + std::max(kLeastBlocks, kLeastBlocksPerSecond * seconds)) co_return;
  has_readers_until_ = deadline_in(1h);
  yields_until_ = deadline_in(2s);
}

asio::awaitable<Warming::Missing> Warming::find_missing() const {
  constexpr std::uint64_t kLongestRead = 128;  // 1 MB
  auto find = [set = working_set_, directory = place_.local.data_directory() + "/", spares_readers = spares_readers(),
               stop = place_.stop] {
    const auto room = model::must(system::measure_cache_room());
    // The rest is for WAL, and for what replay touches.
    const WarmingPlan plan = plan_warming(*set, (spares_readers ? room.idle : room.all) / 10 * 9 / kBlockBytes);
    Missing missing{.spares_readers = spares_readers};
    const auto count = [](std::int64_t& bytes, const BlockSet& blocks) {
      bytes += static_cast<std::int64_t>(blocks.count() * kBlockBytes);
    };
    BlocksByFile all = set->shared_buffers;
    for (const auto& [path, blocks] : set->page_cache) add_blocks(all[path], blocks);
    for (auto& [path, blocks] : all) {
      if (stop.stop_requested()) break;
      const BlockSet cached = cached_blocks_of(directory + path);
      BlockSet wanted = plan.wanted.contains(path) ? plan.wanted.at(path) : BlockSet();
      blocks.resize(cached.size());
      wanted.resize(cached.size());
      count(missing.warmth.working_set_bytes, blocks);
      count(missing.warmth.target_bytes, wanted);
      count(missing.warmth.cached_bytes, blocks & cached);
      auto reads = ranges_of(wanted - cached, plan.gap, kLongestRead);
      for (const BlockRange& read : reads) missing.blocks_read += read.count;
      if (!reads.empty()) missing.reads[directory + path] = std::move(reads);
    }
    return missing;
  };
  co_return co_await on_file_thread(place_.thread, std::move(find));
}

// The disk is left to others for half of the time, and for nine tenths while replay or queries need it.
asio::awaitable<void> Warming::rest(std::chrono::nanoseconds took, std::uint64_t bytes) {
  const LocalServer& local = place_.local;
  const bool replay_lags =
      local.board.now().replay_takes >= 1s && local.board.now().replay_hold == model::ReplayHold::kNothing;
  std::chrono::nanoseconds pause = replay_lags ? took : 0ns;
  if (!is_hurried()) {
    const auto rate = static_cast<std::uint64_t>(local.settings->dynamic.warm_cache_rate);
    const std::chrono::nanoseconds at_rate(rate > 0 ? bytes * 1'000'000'000 / rate : 0);
    pause = std::max(took * (replay_lags || !has_passed(yields_until_) ? 9 : 1), at_rate - took);
  }
  if (pause > 0ns)
    co_await place_.stirred.wait_beyond(place_.stirred.count(), std::chrono::steady_clock::now() + pause);
}

// Commits wait for this standby's disk, so few reads are queued at a time. A new Hurry or a new reader ends the
// loading, because either needs another plan.
asio::awaitable<void> Warming::load(Missing missing) {
  const std::int64_t lacking = std::max<std::int64_t>(missing.warmth.target_bytes - missing.warmth.cached_bytes, 0);
  model::CacheWarmth progress = missing.warmth;
  std::uint64_t done = 0;
  for (const auto& [path, reads] : missing.reads) {
    for (std::span left = reads;
         !left.empty() && may_continue() && has_scanned_in_hurry() && missing.spares_readers == spares_readers();) {
      const std::size_t most_reads = is_hurried() ? 32 : 4;
      const std::uint64_t most_blocks = is_hurried() ? 1024 : 128;
      std::vector<BlockRange> batch;
      std::uint64_t blocks = 0;
      for (; !left.empty() && batch.size() < most_reads && blocks < most_blocks; left = left.subspan(1)) {
        batch.push_back(left.front());
        blocks += left.front().count;
      }
      auto read = [path, batch = std::move(batch), is_hot = !spares_readers()] {
        const auto began = std::chrono::steady_clock::now();
        load_blocks(path, batch, is_hot);
        return std::chrono::steady_clock::now() - began;
      };
      const auto took = co_await on_file_thread(place_.thread, std::move(read));
      const std::uint64_t percent_before = 100 * done / missing.blocks_read;
      done += blocks;
      const std::uint64_t percent = 100 * done / missing.blocks_read;
      progress.cached_bytes = missing.warmth.cached_bytes + lacking * static_cast<std::int64_t>(percent) / 100;
      if (percent != percent_before) show(progress);
      co_await rest(took, blocks * kBlockBytes);
      if (may_continue()) co_await notice_readers();
    }
  }
}

asio::awaitable<void> Warming::pass() {
  // Limits how often blocks that the kernel keeps evicting are read again while the primary is idle.
  constexpr int kMostLoadsOfOneSet = 3;
  const std::uint64_t hurry = hurry_.number();
  co_await fetch_working_set();
  if (!working_set_ || !may_continue()) co_return;
  co_await notice_readers();
  const Deadline began = std::chrono::steady_clock::now();
  Missing missing = co_await find_missing();
  next_scan_ = next_scan_after(began, 60s);
  scanned_in_ = hurry;
  show(missing.warmth);
  if (missing.reads.empty() || loads_of_set_ >= kMostLoadsOfOneSet) co_return;
  ++loads_of_set_;
  const bool planned_for_readers = missing.spares_readers;
  co_await load(std::move(missing));
  if (planned_for_readers != spares_readers()) place_.stirred.notify_all();  // the next pass follows at once
  if (!may_continue() || !has_scanned_in_hurry()) co_return;
  const Missing afterwards = co_await find_missing();
  show(afterwards.warmth);
}

asio::awaitable<void> Warming::run() {
  constexpr int kFailuresThatCount = 3;  // one may be due to a change of primary
  while (may_continue()) {
    const std::uint64_t seen = place_.stirred.count();
    const std::uint64_t hurry = hurry_.number();
    const bool is_awaited = !hurry_.is_done();
    try {
      co_await pass();
      failures_ = 0;
    } catch (const model::Failure& failure) {
      model::CacheWarmth warmth = place_.local.board.now().warmth.value_or(model::CacheWarmth());
      warmth.error = failure.what();
      if (++failures_ == kFailuresThatCount) place_.local.warn("could not warm the cache: " + warmth.error);
      if (failures_ >= kFailuresThatCount || is_awaited) show(warmth);
    }
    hurry_.end_pass(hurry);
    co_await place_.stirred.wait_beyond(seen,
                                        failures_ > 0 ? deadline_in(10s) : std::max(next_scan_, deadline_in(60s)));
  }
  place_.local.board.change([](model::PostgresNode& node) { node.warmth.reset(); });
}

}  // namespace matriarch::postgres
