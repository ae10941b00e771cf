#include "system/mounts.hpp"

#include <mntent.h>

#include <array>
#include <memory>

namespace matriarch::system {

std::set<std::filesystem::path> mount_points(const std::string& table) {
  std::set<std::filesystem::path> points;
  const std::unique_ptr<FILE, int (*)(FILE*)> file(::setmntent(table.c_str(), "re"), ::endmntent);
  std::array<char, 8192> line{};
  for (mntent entry{}; file && ::getmntent_r(file.get(), &entry, line.data(), line.size()) != nullptr;)
    points.insert((std::filesystem::path(entry.mnt_dir) / "").lexically_normal());
  return points;
}

// Only directories on the way to `path` are looked at: another mount may hang.
std::optional<std::string> missing_mount(const std::string& path, const std::string& wanted,
                                         const std::string& mounted) {
  const auto listed = mount_points(wanted);
  auto present = mount_points(mounted);
  if (present.empty()) present = mount_points("/proc/self/mounts");  // hidepid
  std::error_code error;
  for (auto above : {std::filesystem::path(path), std::filesystem::weakly_canonical(path, error)}) {
    for (; above.has_relative_path(); above = above.parent_path()) {
      if (listed.contains(above / "") && !present.contains(std::filesystem::weakly_canonical(above, error) / ""))
        return above;
    }
  }
  return std::nullopt;
}

}  // namespace matriarch::system
