#include "system/capacity.hpp"

#include <sched.h>
#include <map>

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <vector>

#include "system/file.hpp"

namespace matriarch::system {
namespace {

namespace fs = std::filesystem;

std::istringstream words_of(const std::string& file) {
  return std::istringstream(read_file(file, 1U << 20U).value_or(""));
}

// 0 for a file that is missing, or says "max" or -1.
std::uint64_t limit_in(const std::string& file) {
  std::int64_t limit = 0;
  words_of(file) >> limit;
  return static_cast<std::uint64_t>(std::max<std::int64_t>(limit, 0));
}

// The directories of our group and of all above it, for that controller. In a container the mount may begin at our own
// group: then only the last of them exists.
std::vector<std::string> groups_with(const std::string& controller, const std::string& root) {
  std::vector<std::string> directories;
  auto lines = words_of(root + "/proc/self/cgroup");
  for (std::string id, controllers, place;
       std::getline(lines, id, ':') && std::getline(lines, controllers, ':') && std::getline(lines, place);) {
    if (!controllers.empty() && ("," + controllers + ",").find("," + controller + ",") == std::string::npos) continue;
    const fs::path mount = fs::path(root + "/sys/fs/cgroup") / (controllers.empty() ? "" : controller);
    for (fs::path group = fs::path(place).relative_path(); !group.empty(); group = group.parent_path())
      directories.push_back(mount / group);
    directories.push_back(mount);
  }
  return directories;
}

// 0: the group has no limit.
std::uint64_t cores_of_group(const std::string& group) {
  std::uint64_t quota = 0, period = 0;
  if (!(words_of(group + "/cpu.max") >> quota >> period)) {
    quota = limit_in(group + "/cpu.cfs_quota_us");
    period = limit_in(group + "/cpu.cfs_period_us");
  }
  return period == 0 ? 0 : (quota + period - 1) / period;
}

// The lines "NAME NUMBER" of a file such as memory.stat.
std::map<std::string, std::uint64_t> counters_in(const std::string& file) {
  std::map<std::string, std::uint64_t> counters;
  auto lines = words_of(file);
  for (std::string name, unit; lines >> name && lines >> counters[name];) std::getline(lines, unit);
  return counters;
}

int cores_of_host() {
  cpu_set_t allowed;
  return ::sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : CPU_SETSIZE;
}

}  // namespace

SystemResult<Capacity> measure_capacity(const std::string& root) {
  std::string label;
  std::uint64_t kilobytes = 0;
  words_of(root + "/proc/meminfo") >> label >> kilobytes;
  if (label != "MemTotal:" || kilobytes == 0) return failed_with(ENODATA, "find MemTotal in /proc/meminfo");
  Capacity capacity{.memory = kilobytes << 10U, .cores = cores_of_host()};
  for (const std::string& group : groups_with("memory", root)) {
    for (const char* file : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
      const std::uint64_t limit = limit_in(group + file);
      if (limit == 0 || limit >= capacity.memory) continue;
      capacity.memory = limit;
      capacity.is_memory_limited = true;
    }
  }
  for (const std::string& group : groups_with("cpu", root)) {
    const std::uint64_t cores = cores_of_group(group);
    if (cores > 0 && cores < static_cast<std::uint64_t>(capacity.cores)) capacity.cores = static_cast<int>(cores);
  }
  return capacity;
}

SystemResult<CacheRoom> measure_cache_room(const std::string& root) {
  auto host = counters_in(root + "/proc/meminfo");
  if (!host.contains("MemAvailable:")) return failed_with(ENODATA, "find MemAvailable in /proc/meminfo");
  const std::uint64_t available = host["MemAvailable:"];
  CacheRoom room{.all = available << 10U,
                 .idle = std::min(available, host["MemFree:"] + host["Inactive(file):"]) << 10U};
  for (const std::string& group : groups_with("memory", root)) {
    for (const char* file : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
      const std::uint64_t limit = limit_in(group + file);
      if (limit == 0 || limit >> 10U >= host["MemTotal:"]) continue;
      auto stat = counters_in(group + "/memory.stat");
      const std::string of_all = stat.contains("total_active_file") ? "total_" : "";  // version 1, with its subgroups
      const std::uint64_t used =
          std::max(limit_in(group + "/memory.current"), limit_in(group + "/memory.usage_in_bytes"));
      const std::uint64_t idle = limit - std::min(limit, used - std::min(used, stat[of_all + "inactive_file"]));
      room.idle = std::min(room.idle, idle);
      room.all = std::min(room.all, idle + stat[of_all + "active_file"]);
    }
  }
  return room;
}

}  // namespace matriarch::system
