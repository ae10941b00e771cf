#include "operations/places.hpp"

#include <unistd.h>

#include "postgres/files/data_directory.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// Written before anything moves, because the links change. The data directory has the empty name.
json::object recorded_places(const Node& node) {
  const auto text = system::read_file(node.work() / "places", 1U << 20U);
  return text ? json::parse(*text).as_object() : json::object();
}

void point_links(const fs::path& data, const json::object& places, const std::string& suffix) {
  for (const auto& [name, place] : places) {
    if (name.empty()) continue;
    const fs::path link = data / std::string(name);
    fs::remove(link);
    fs::create_symlink(text_at(places, name) + suffix, link);
    must(system::sync_path(link.parent_path()));
  }
}

}  // namespace

std::map<std::string, fs::path> links_of(const fs::path& data) {
  std::map<std::string, fs::path> links;
  if (fs::is_symlink(data / "pg_wal")) links["pg_wal"] = real_path(data / "pg_wal");
  if (!fs::exists(data / "pg_tblspc")) return links;
  for (const auto& entry : fs::directory_iterator(data / "pg_tblspc")) {
    if (entry.is_symlink()) links[entry.path().lexically_relative(data)] = real_path(entry.path());
  }
  return links;
}

void require_renamable(const fs::path& directory) {
  if (postgres::is_mount_point(directory))
    throw Failed(directory.string() +
                 " is a mount point, and cannot be renamed: move its content into a directory below it");
  if (::access(directory.parent_path().c_str(), W_OK) != 0)
    throw Failed(fmt::format("{} cannot be renamed: let PostgreSQL's user write to {}", directory.string(),
                             directory.parent_path().string()));
}

void require_room(const fs::path& place, std::uint64_t bytes) {
  constexpr std::uint64_t kForWal = 256U << 20U;
  const std::uint64_t free = must(system::free_space(place));
  if (free < bytes + kForWal)
    throw Failed(fmt::format("{} has {} MB free, and {} MB are needed: make room", place.string(), free >> 20U,
                             (bytes + kForWal) >> 20U));
}

std::uint64_t bytes_in(const fs::path& directory) {
  std::uint64_t bytes = 0;
  for (const auto& entry : fs::recursive_directory_iterator(directory, fs::directory_options::skip_permission_denied)) {
    std::error_code is_no_file;
    const auto size = entry.file_size(is_no_file);
    if (!is_no_file) bytes += size;
  }
  return bytes;
}

void move_aside(const Node& node, const std::string& suffix) {
  json::object places = recorded_places(node);
  if (places.empty()) {
    places[""] = node.data().string();
    for (const auto& [name, place] : links_of(node.data())) places[name] = place.string();
    must(system::write_atomically(node.work() / "places", json::serialize(places)));
  }
  for (const auto& entry : places) {
    const std::string place = text_at(places, entry.key());
    if (!fs::exists(place + suffix)) must(system::rename_durably(place, place + suffix));
    fs::remove_all(place);
    fs::create_directory(place, place + suffix);
  }
  point_links(node.data() += suffix, places, suffix);
}

void move_back(const Node& node, const std::string& suffix) {
  const json::object places = recorded_places(node);
  for (const auto& entry : places) {
    const std::string place = text_at(places, entry.key());
    if (!fs::exists(place + suffix)) continue;
    fs::remove_all(place);
    must(system::rename_durably(place + suffix, place));
  }
  point_links(node.data(), places, "");
}

}  // namespace matriarch::operations
