#include "operations/steps/upgrade/catalogs.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fstream>

#include "model/json_fields.hpp"
#include "operations/steps/places.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

constexpr std::size_t kLargestFile = 1U << 30U;  // a segment of a table, or of WAL

// Below a tablespace, each major version has a directory of its own. A standby's agent copies the slots that it needs.
bool is_part_of_cluster(const fs::path& relative, int depth, const std::string& version) {
  const fs::path top = *relative.begin();
  if (top == "pg_tblspc" && depth == 2) return is_tablespace_of(version, relative.filename().native());
  return is_server_state(top.native()) && (top != "pg_replslot" || depth == 0);
}

void walk(const fs::path& data, const std::function<void(const fs::path& relative, const struct stat& file)>& visit) {
  const std::string version = major_version_in(data);
  const auto options = fs::directory_options::follow_directory_symlink | fs::directory_options::skip_permission_denied;
  for (fs::recursive_directory_iterator at(data, options); at != fs::recursive_directory_iterator(); ++at) {
    const fs::path relative = at->path().lexically_relative(data);
    struct stat file{};
    if (!is_part_of_cluster(relative, at.depth(), version) || !at->exists())
      at.disable_recursion_pending();
    else if (::stat(at->path().c_str(), &file) != 0)
      throw Failure("could not stat " + at->path().string());
    else
      visit(relative, file);
  }
}

fs::path path_below(const fs::path& directory, const fs::path& relative) {
  if (relative.empty() || relative.is_absolute() || std::count(relative.begin(), relative.end(), "..") > 0 ||
      relative.native().contains('\0'))
    throw Failure("the catalogs from the primary refer to a file outside the data directory");
  return directory / relative;
}

// A standby has no rows of unlogged tables, and makes maps of free space and visibility when it needs them.
bool standby_may_lack(const fs::path& file) {
  const std::string name = file.stem();
  return name.ends_with("_fsm") || name.ends_with("_vm") || fs::exists(file.parent_path() / (name + "_init"));
}

void unpack_file(std::istream& in, const fs::path& file, std::size_t length, std::size_t size) {
  if (length > size || size > kLargestFile || fs::exists(file))
    throw Failure("the catalogs from the primary are corrupt at " + file.string());
  std::ofstream out(file, std::ios::binary);
  std::array<char, 65'536> block{};
  for (std::size_t left = length; left > 0 && in; left -= static_cast<std::size_t>(in.gcount()))
    out.write(block.data(), in.read(block.data(), static_cast<std::streamsize>(std::min(left, block.size()))).gcount());
  if (!out.flush()) throw Failure("could not write " + file.string());
  fs::resize_file(file, size);
}

}  // namespace

std::map<fs::path, fs::path> linked_files(const fs::path& old_data, const fs::path& new_data) {
  std::map<std::pair<dev_t, ino_t>, fs::path> old_files;
  walk(old_data, [&](const fs::path& relative, const struct stat& file) {
    if (S_ISREG(file.st_mode) && file.st_nlink > 1) old_files[{file.st_dev, file.st_ino}] = relative;
  });
  std::map<fs::path, fs::path> linked;
  walk(new_data, [&](const fs::path& relative, const struct stat& file) {
    if (const auto old = old_files.find({file.st_dev, file.st_ino}); old != old_files.end())
      linked[relative] = old->second;
  });
  return linked;
}

void pack_catalogs(const fs::path& old_data, const fs::path& new_data, std::ostream& out) {
  const auto linked = linked_files(old_data, new_data);
  walk(new_data, [&](const fs::path& relative, const struct stat& file) {
    json::object entry{{"path", relative.string()}};
    std::string bytes;
    if (S_ISREG(file.st_mode)) entry["size"] = file.st_size;
    if (const auto old = linked.find(relative); old != linked.end()) {
      entry["from"] = old->second.string();
    } else if (S_ISREG(file.st_mode)) {
      bytes = must(system::read_file(new_data / relative, kLargestFile));
      bytes.erase(bytes.find_last_not_of('\0') + 1);
      entry["bytes"] = bytes.size();
    }
    out << json::serialize(entry) << '\n' << bytes;
  });
  if (!(out << "{}\n").flush()) throw Failure("could not write the catalogs for the standbys");
}

void unpack_catalogs(std::istream& in, const fs::path& old_data, const fs::path& new_data) {
  for (std::string line; std::getline(in, line);) {
    const json::object entry = json::parse(line).as_object();
    if (entry.empty()) return;
    const fs::path path = path_below(new_data, text_at(entry, "path"));
    if (entry.contains("bytes")) {
      unpack_file(in, path, entry.at("bytes").to_number<std::size_t>(), entry.at("size").to_number<std::size_t>());
    } else if (!entry.contains("from")) {
      fs::create_directories(path);
    } else if (const fs::path old = path_below(old_data, text_at(entry, "from")); fs::exists(old)) {
      fs::create_hard_link(old, path);
    } else if (entry.at("size") == 0) {
      unpack_file(in, path, 0, 0);
    } else if (!standby_may_lack(old)) {
      throw Failure("this standby is missing the file " + old.string());
    }
  }
  throw Failure("the catalogs from the primary are truncated");
}

}  // namespace matriarch::operations
