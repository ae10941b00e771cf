#include "consensus/raft/directory.hpp"

#include <fmt/format.h>

#include "consensus/raft/segment_check.hpp"

namespace matriarch::consensus::raft {
namespace {

std::vector<bridge_server> servers_of(const std::vector<Member>& members) {
  std::vector<bridge_server> servers;
  servers.reserve(members.size());
  for (const auto& member : members) {
    servers.push_back({.id = member.id, .address = member.address.c_str(), .role = static_cast<int>(member.role)});
  }
  return servers;
}

std::expected<void, std::string> prepare(const ReplicaSettings& settings, const std::vector<Member>& members,
                                         decltype(&bridge_bootstrap) write) {
  const bridge_callbacks nothing{.context = nullptr,
                                 .received = [](void*, const void*, std::size_t) {},
                                 .apply = [](void*, std::uint64_t, const void*, std::size_t) { return 0; },
                                 .snapshot = [](void*, void**, std::size_t*) { return 1; },
                                 .restore = [](void*, const void*, std::size_t) { return 0; },
                                 .connect = [](void*, std::uint64_t, std::uint64_t, const char*) {},
                                 .ended = [](void*, std::uint64_t, int) {}};
  char error[512] = {};
  bridge* raft = nullptr;
  const auto options = bridge_options_of(settings);
  if (bridge_open(&raft, &options, &nothing, error, sizeof error) != 0) {
    return std::unexpected(cannot_use(settings, error));
  }
  const auto servers = servers_of(members);
  const int failed = write(raft, servers.data(), static_cast<unsigned>(servers.size()), error, sizeof error);
  bridge_close(raft);
  if (failed != 0) return std::unexpected(cannot_use(settings, error));
  return {};
}

}  // namespace

bridge_options bridge_options_of(const ReplicaSettings& settings) {
  return {.directory = settings.directory.c_str(),
          .id = settings.id,
          .address = settings.address.c_str(),
          .election_timeout_ms = static_cast<unsigned>(settings.pace.election_timeout.count()),
          .heartbeat_ms = static_cast<unsigned>(settings.pace.heartbeat.count()),
          .connect_retry_ms = static_cast<unsigned>(settings.connect_retry.count()),
          .snapshot_threshold = settings.snapshot_threshold,
          .snapshot_trailing = settings.snapshot_trailing,
          .segment_bytes = settings.segment_bytes};
}

std::string cannot_use(const ReplicaSettings& settings, std::string_view error) {
  return fmt::format(
      "the consensus directory {} cannot be used: {}. Nothing was changed. If the disk is full, free disk space. If a "
      "file is damaged and other members are running, remove this member ('matriarch store remove'), move the "
      "directory away and start the node again: it will copy the state from the other members.",
      settings.directory, error);
}

std::expected<void, std::string> write_first_configuration(const ReplicaSettings& settings,
                                                           const std::vector<Member>& members) {
  return prepare(settings, members, bridge_bootstrap);
}

std::expected<void, std::string> force_configuration(const ReplicaSettings& settings,
                                                     const std::vector<Member>& members) {
  if (auto sound = check_open_segments(settings.directory); !sound) {
    return std::unexpected(cannot_use(settings, sound.error()));
  }
  return prepare(settings, members, bridge_recover);
}

}  // namespace matriarch::consensus::raft
