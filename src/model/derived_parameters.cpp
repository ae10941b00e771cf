#include "model/derived_parameters.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <sstream>

#include "model/json_fields.hpp"
#include "model/visible_text.hpp"

namespace matriarch::model {
namespace {

constexpr std::string_view kBeforeReason = "# derived: ", kBeforeSizeOfInitdb = "#(derived instead) ";

constexpr std::array<std::pair<std::string_view, std::string_view>, 3> kSizesOfInitdb{
    {{"shared_buffers", "128MB"}, {"max_wal_size", "1GB"}, {"min_wal_size", "80MB"}}};

// Rounds down to five binary digits, so that a kernel which reserves a little more memory seldom causes a restart.
std::string setting_of(std::uint64_t megabytes) {
  std::uint64_t step = 1;
  while (megabytes / step >= 32) step *= 2;
  megabytes -= megabytes % step;
  return megabytes % 1024 == 0 ? fmt::format("{}GB", megabytes / 1024) : fmt::format("{}MB", megabytes);
}

std::string amount_of(std::uint64_t megabytes) {
  return megabytes < 1024 ? fmt::format("{} MB", megabytes)
                          : fmt::format("{:.1f} GB", static_cast<double>(megabytes) / 1024);
}

// `reason` explains `wanted`. A bound is mentioned only if it changes the value.
DerivedParameter bounded_size(const char* name, std::uint64_t wanted, std::uint64_t least, std::uint64_t most,
                              std::string reason) {
  if (wanted < least) reason += ", but at least " + setting_of(least);
  if (wanted > most) reason += ", but at most " + setting_of(most);
  return {name, setting_of(std::clamp(wanted, least, most)), std::move(reason)};
}

DerivedParameters memory_parameters(const HostSize& host, const ServerShape& server) {
  constexpr std::uint64_t kTerabyte = 1U << 20U;
  const std::uint64_t memory = host.memory >> 20U;
  const auto connections = static_cast<std::uint64_t>(std::max<std::int64_t>(server.max_connections, 1));
  const std::string whole = fmt::format("the {} {}", amount_of(memory), host.memory_source);
  return {bounded_size(kSharedBuffers, memory / 4, 16, kTerabyte, "a quarter of " + whole),
          bounded_size("effective_cache_size", memory * 3 / 4, 16, 4 * kTerabyte, "three quarters of " + whole),
          bounded_size("maintenance_work_mem", memory / 16, 16, 1024, "a sixteenth of " + whole),
          bounded_size("work_mem", memory / 8 / connections, 4, 64,
                       fmt::format("an eighth of {}, divided by {} connections", whole, connections))};
}

// Less frequent checkpoints write fewer full pages to the WAL. The cost is a longer crash recovery.
DerivedParameters wal_parameters(const HostSize& host, const ServerShape& server) {
  constexpr std::uint64_t kMost = 16 << 10;
  const std::uint64_t disk = host.wal_disk >> 20U, unused = host.wal_disk_free >> 20U;
  const auto [wanted, reason] = std::min<std::pair<std::uint64_t, std::string>>(
      {{std::max<std::uint64_t>(host.memory >> 20U, 1024), "the size of memory, but at least 1GB"},
       {disk / 10, fmt::format("a tenth of the {} WAL disk", amount_of(disk))},
       // A standby removes WAL only at the primary's checkpoints, whatever its own setting is.
       {server.smallest_wal_disk > 0 ? server.smallest_wal_disk / 10 : UINT64_MAX,
        fmt::format("a tenth of another member's {} WAL disk", amount_of(server.smallest_wal_disk))},
       {unused / 4, fmt::format("a quarter of the {} that were free on the WAL disk", amount_of(unused))}});
  // PostgreSQL does not start if these sizes are less than two WAL segments, each of which is at most 1 GB.
  const std::uint64_t file = std::min<std::uint64_t>(host.wal_file >> 20U, 1024);
  DerivedParameters derived{
      bounded_size("max_wal_size", wanted, std::max<std::uint64_t>(256, 4 * file), kMost, reason),
      bounded_size("min_wal_size", std::min(wanted, kMost) / 8, std::max<std::uint64_t>(80, 2 * file), kMost,
                   "an eighth of the derived max_wal_size"),
      {"checkpoint_timeout", "15min", "less frequent checkpoints cause fewer full-page writes"},
      {"checkpoint_completion_target", "0.9", "spreads out the writes of a checkpoint"},
      // On a disk with latency, 32 halves the time of replay. More, or a larger wal_decode_buffer_size, gains little.
      {"maintenance_io_concurrency", "32", "WAL replay prefetches this many blocks, on PostgreSQL 15 and later"}};
  if (server.has_lz4) derived.push_back({"wal_compression", "lz4", "compresses full-page writes in the WAL"});
  return derived;
}

DerivedParameters worker_parameters(const HostSize& host, const ServerShape& server) {
  const std::int64_t all =
      std::clamp<std::int64_t>(std::min<std::int64_t>(host.cores, server.max_worker_processes), 0, 1024);
  const std::string each = std::to_string(std::min<std::int64_t>(all / 2, 4));
  const char* half = "half of the derived max_parallel_workers, and at most 4";
  return {{"max_parallel_workers", std::to_string(all),
           all < host.cores ? "limited by max_worker_processes" : "one for each CPU core"},
          {"max_parallel_workers_per_gather", each, half},
          {"max_parallel_maintenance_workers", each, half}};
}

// Matches only initdb's own spelling: "shared_buffers = 128MB", perhaps with a tab and a comment.
bool is_line_of_initdb(std::string_view line) {
  const std::string_view setting = line.substr(0, line.find_first_of("\t\r\n"));
  return std::ranges::any_of(
      kSizesOfInitdb, [&](const auto& size) { return setting == fmt::format("{} = {}", size.first, size.second); });
}

}  // namespace

DerivedParameters derive_parameters(const HostSize& host, const ServerShape& server) {
  DerivedParameters derived;
  for (const auto part : {memory_parameters, wal_parameters, worker_parameters})
    std::ranges::move(part(host, server), std::back_inserter(derived));
  return derived;
}

std::string derived_lines(const DerivedParameters& derived) {
  std::string text;
  for (const auto& [name, value, reason] : derived)
    text += fmt::format("{}{}\n{} = '{}'\n", kBeforeReason, on_one_line(reason), name, value);
  return text;
}

DerivedParameters derived_parameters_in(std::string_view conf) {
  DerivedParameters derived;
  std::istringstream lines{std::string(conf)};
  for (std::string comment, line; std::getline(lines, line); comment = line) {
    const auto sign = line.find(" = '");
    if (!comment.starts_with(kBeforeReason) || sign == std::string::npos) continue;
    const std::string rest = line.substr(sign + 4);
    derived.push_back({line.substr(0, sign), rest.substr(0, rest.find('\'')), comment.substr(kBeforeReason.size())});
  }
  return derived;
}

std::string with_sizes_of_initdb(std::string_view base_conf, bool are_in_force) {
  std::string text;
  while (!base_conf.empty()) {
    std::string_view line = base_conf.substr(0, std::min(base_conf.find('\n'), base_conf.size() - 1) + 1);
    base_conf.remove_prefix(line.size());
    if (are_in_force && line.starts_with(kBeforeSizeOfInitdb)) line.remove_prefix(kBeforeSizeOfInitdb.size());
    if (!are_in_force && is_line_of_initdb(line)) text += kBeforeSizeOfInitdb;
    text += line;
  }
  return text;
}

std::vector<std::string> sizes_of_initdb_in(const boost::json::object& dynamic) {
  std::vector<std::string> names;
  for (const auto& [name, value] : kSizesOfInitdb) {
    if (text_at(object_at(object_at(dynamic, "postgresql"), "parameters"), name) == value) names.emplace_back(name);
  }
  return names;
}

}  // namespace matriarch::model
