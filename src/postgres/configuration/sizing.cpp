#include "postgres/configuration/sizing.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "model/quantity.hpp"
#include "postgres/formats/control_data.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/local_server.hpp"
#include "system/capacity.hpp"

namespace matriarch::postgres {
namespace {

model::Result<model::HostSize> measure_host(const std::string& data_directory) {
  const auto capacity = system::measure_capacity();
  if (!capacity) return std::unexpected("could not " + capacity.error().message());
  std::error_code failed;
  const auto disk = std::filesystem::space(data_directory + "/pg_wal", failed);
  if (failed) return std::unexpected("could not determine the size of the file system of pg_wal: " + failed.message());
  return model::HostSize{
      .memory = capacity->memory,
      .memory_source = capacity->is_memory_limited ? "that its control group allows" : "of this host",
      .cores = capacity->cores,
      .wal_disk = disk.capacity,
      .wal_disk_free = disk.available};
}

asio::awaitable<model::Result<model::HostSize>> measure(LocalServer& local) {
  auto look = [path = local.data_directory()] { return measure_host(path); };
  auto host = co_await on_file_thread(local.files, std::move(look));
  if (!host) co_return host;
  const auto control = co_await run_controldata(local);
  const auto file = to_number<std::uint64_t>(control_fields(control ? control->output : "")["Bytes per WAL segment"]);
  if (!file) co_return std::unexpected(std::string("pg_controldata did not report the WAL segment size"));
  host->wal_file = *file;
  co_return host;
}

// Support for lz4 depends on how the server was built, and an unknown value would keep the server from starting.
asio::awaitable<bool> has_lz4(LocalServer& local) {
  if (local.major_version() < 150000) co_return false;
  if (local.program_facts.has_lz4) co_return *local.program_facts.has_lz4;
  std::vector<std::string> arguments{
      "-C", "wal_compression", "-D", local.data_directory(), "--config-file=/dev/null", "--wal_compression=lz4"};
  std::vector<std::string> environment{"LC_ALL=C"};
  const auto told =
      co_await run_tool(local, "postgres", std::move(arguments), std::move(environment), local.tool_deadline());
  const bool is_known = told && told->success();
  if (is_known || (told && told->errors.contains("lz4"))) local.program_facts.has_lz4 = is_known;
  co_return is_known;
}

}  // namespace

// A member that is temporarily down still counts.
std::uint64_t smallest_wal_disk(const LocalServer& local) {
  if (!local.cluster || !local.settings->dynamic.derive_parameters || !local.configuration.host)
    return local.configuration.smallest_wal_disk;
  const auto is_away = [&](const auto& entry) {
    return !entry.second.is_removed() && !local.cluster->members.contains(entry.first);
  };
  std::uint64_t smallest =
      std::ranges::any_of(local.cluster->roster.entries, is_away) ? local.configuration.smallest_wal_disk : 0;
  for (const auto& [name, member] : local.cluster->members) {
    const auto size = static_cast<std::uint64_t>(std::max<std::int64_t>(member.notes.wal_disk, 0));
    const bool is_smaller = size > 0 && size < local.configuration.host->wal_disk >> 20U;
    if (is_smaller && name != local.settings->name && (smallest == 0 || size < smallest)) smallest = size;
  }
  return smallest;
}

asio::awaitable<model::DerivedParameters> derive_parameters(LocalServer& local,
                                                            const std::map<std::string, std::string>& configured) {
  if (!local.settings->dynamic.derive_parameters) co_return model::DerivedParameters();
  if (!local.configuration.host) {
    const auto measured = co_await measure(local);
    if (!measured) {
      local.warn("could not derive parameters from the size of the host: " + measured.error());
      co_return model::DerivedParameters();
    }
    local.configuration.host = *measured;
    local.board.change(
        [&](model::PostgresNode& node) { node.wal_disk = static_cast<std::int64_t>(measured->wal_disk >> 20U); });
  }
  model::HostSize host = *local.configuration.host;
  if (const auto given = static_cast<std::uint64_t>(local.settings->memory); given > 0 && given <= host.memory) {
    host.memory = given;
    host.memory_source = "of matriarch.memory";
  }
  model::ServerShape server;
  server.smallest_wal_disk = local.configuration.smallest_wal_disk = smallest_wal_disk(local);
  server.has_lz4 = co_await has_lz4(local);
  for (const auto& [name, value] : configured) {
    if (name == "max_connections") server.max_connections = model::parse_integer(value).value_or(0);
    if (name == "max_worker_processes") server.max_worker_processes = model::parse_integer(value).value_or(0);
  }
  model::DerivedParameters derived = model::derive_parameters(host, server);
  for (model::DerivedParameter& one : derived) {
    if (one.name != model::kSharedBuffers || local.configuration.buffers_trouble.empty()) continue;
    one.reason =
        fmt::format("{} with the derived {}: {}", model::kDidNotStart, one.value, local.configuration.buffers_trouble);
    one.value = model::kSafeSharedBuffers;
  }
  co_return derived;
}

}  // namespace matriarch::postgres
