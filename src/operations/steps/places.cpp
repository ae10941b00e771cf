#include "operations/steps/places.hpp"

#include <unistd.h>
#include <algorithm>

#include "model/json_fields.hpp"
#include "system/file.hpp"
#include "system/mounts.hpp"

namespace matriarch::operations {
namespace {

bool is_at_or_below(const fs::path& path, const fs::path& top) {
  return (path / "").native().starts_with((top / "").native());
}

// Whether rename() works between the two directories.
bool share_a_mount(const fs::path& one, const fs::path& other) {
  const fs::path first = real_path(one), second = real_path(other);
  return std::ranges::all_of(system::mount_points("/proc/self/mounts"), [&](const fs::path& point) {
    return is_at_or_below(first, point) == is_at_or_below(second, point);
  });
}

// The name of a directory that is to be removed later. The work directory has a link to each, in "discarded".
constexpr const char* kDiscarded = "matriarch.discarded";

// Renames the directory into `place`, which is on its file system, to be removed later. If the server would lack the
// disk space to start, the directory is removed at once.
void discard(const fs::path& work, const fs::path& directory, const fs::path& place) {
  constexpr std::uint64_t kRoomToStart = 1U << 30U;
  if (!fs::exists(directory)) return;
  if (must(system::free_space(place)) < kRoomToStart) return remove_ours(directory);
  const fs::path links = work / "discarded";
  must(system::make_private_directory(links));
  remove_ours(place / kDiscarded);
  fs::create_symlink(place / kDiscarded, links / std::to_string(std::distance(fs::directory_iterator(links), {})));
  fs::rename(directory, place / kDiscarded);
}

std::vector<fs::path> directories_in_tablespaces(const fs::path& data, const std::string& version) {
  std::vector<fs::path> all;
  for (const auto& [link, place] : links_of(data)) {
    if (link == "pg_wal") continue;
    std::ranges::copy(directories_of_version(place, version), std::back_inserter(all));
  }
  return all;
}

// The file "aside" in the work directory is written before anything moves. It has the "version" of the data, the
// "phase" that the moves are in, and "places": for each link, its target directory and where that directory's content
// goes.
class Aside {
 public:
  Aside(const Node& node, const std::string& suffix)
      : data_(node.data()), kept_(node.data() += suffix), file_(node.work() / "aside") {
    if (fs::exists(file_)) note_ = read_json_file(file_).as_object();
    if (text_at(note_, "suffix") == suffix) return;
    auto links = links_of(data_);
    if (is_anchored(data_ / "pg_wal")) links["pg_wal"] = real_path(data_ / "pg_wal");
    json::object places;
    for (const auto& [link, place] : links) {
      const bool has_room_beside =
          share_a_mount(place, place.parent_path()) && ::access(place.parent_path().c_str(), W_OK) == 0;
      places[link] =
          json::array{place.native(), has_room_beside ? place.native() + suffix : (place / suffix.substr(1)).native()};
    }
    note_ = {{"suffix", suffix}, {"version", major_version_in(data_)}, {"places", places}};
  }

  std::vector<fs::path> directories() const {
    std::vector<fs::path> all{kept_};
    for (const Place& place : places()) all.push_back(place.aside);
    return all;
  }

  void move_out() {
    if (phase() == "out") return;
    enter("leaving");
    if (!fs::exists(data_)) must(system::make_private_directory(data_));
    if (!fs::exists(kept_)) fs::create_directory(kept_, data_);
    for (const Place& place : places()) {
      if (!fs::exists(place.home)) continue;  // the data is damaged
      must(system::make_private_directory(place.aside));
      must(system::sync_path(place.aside.parent_path()));
      move_entries(place.home, place.aside, [&](const fs::path& entry) { return is_of_server(place, entry); });
    }
    move_server_state(data_, kept_);
    for (const Place& place : places()) point(kept_ / place.link, place.aside);
    for (const fs::path& file : configuration_in(data_))
      fs::copy_file(file, kept_ / file.filename(), fs::copy_options::overwrite_existing);
    must(system::sync_path(kept_.parent_path()));
    enter("out");
  }

  void move_back() {
    if (phase().empty()) return;
    if (phase() == "out") remove_newcomer();
    enter("returning");
    for (const Place& place : places()) {
      move_entries(place.aside, place.home, [](const fs::path&) { return true; });
      fs::remove(place.aside);
      if (place.link == "pg_wal")
        fs::remove(kept_ / place.link);
      else if (fs::is_symlink(kept_ / place.link))
        point(kept_ / place.link, place.home);
    }
    move_server_state(kept_, data_);
    if (fs::exists(kept_)) {
      for (const fs::path& file : configuration_in(kept_)) fs::remove(file);
    }
    std::error_code somebody_uses_it;
    fs::remove(kept_, somebody_uses_it);
    fs::remove(file_);
  }

 private:
  struct Place {
    std::string link;
    fs::path home, aside;
  };

  std::vector<Place> places() const {
    std::vector<Place> all;
    for (const auto& [link, two] : note_.at("places").as_object())
      all.push_back({link, two.at(0).as_string().c_str(), two.at(1).as_string().c_str()});
    return all;
  }

  std::string phase() const { return text_at(note_, "phase"); }
  void enter(const char* phase) {
    note_["phase"] = phase;
    must(system::write_atomically(file_, json::serialize(note_)));
  }

  bool is_of_server(const Place& place, const fs::path& entry) const {
    return place.link == "pg_wal" ? is_wal_entry(entry.filename().native())
                                  : is_tablespace_of(text_at(note_, "version"), entry.filename().native());
  }

  // Removes the restored data. All of the former state has been moved out, so any entry with one of its names is newer.
  void remove_newcomer() const {
    const fs::path work = file_.parent_path();
    fs::remove(data_ / "global/pg_control");
    // An aborted restore may not have got as far as PG_VERSION.
    for (const fs::path& directory : directories_in_tablespaces(data_, text_at(note_, "version")))
      discard(work, directory, directory.parent_path());
    remove_tablespaces(data_);
    discard(work, data_ / "base", work);
    for (const Place& place : places()) {
      if (!fs::exists(place.aside)) continue;
      for (const auto& entry : fs::directory_iterator(place.aside)) remove_ours(place.home / entry.path().filename());
    }
    remove_server_state(data_);
  }

  static std::vector<fs::path> configuration_in(const fs::path& directory) {
    std::vector<fs::path> files;
    for (const auto& entry : fs::directory_iterator(directory)) {
      if (entry.path().extension() == ".conf" && entry.is_regular_file() && ::access(entry.path().c_str(), R_OK) == 0)
        files.push_back(entry.path());
    }
    return files;
  }

  static void point(const fs::path& link, const fs::path& target) {
    fs::remove(link);
    fs::create_symlink(target, link);
    must(system::sync_path(link.parent_path()));
  }

  fs::path data_, kept_, file_;
  json::object note_;
};

}  // namespace

void require_room(const fs::path& place, std::uint64_t bytes) {
  constexpr std::uint64_t kForWal = 256U << 20U;
  const std::uint64_t free = must(system::free_space(place));
  if (free < bytes + kForWal)
    throw Failure(fmt::format("not enough disk space: {} has {} MB free, and {} MB are needed", place.string(),
                              free >> 20U, (bytes + kForWal) >> 20U));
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

void require_movable(const fs::path& data) {
  if (!share_a_mount(data, data.parent_path()))
    throw Failure(data.string() +
                  " is a mount point: move its contents into a subdirectory, and set postgresql.data_dir to that");
  if (::access(data.parent_path().c_str(), W_OK) != 0)
    throw Failure(fmt::format("directories must be created next to {}: give PostgreSQL's user write access to {}",
                              data.string(), data.parent_path().string()));
  require_no_mount_in_state(data);
}

std::vector<fs::path> places_aside(const Node& node, const std::string& suffix) {
  return Aside(node, suffix).directories();
}

void move_aside(const Node& node, const std::string& suffix) {
  Aside(node, suffix).move_out();
}

void move_back(const Node& node, const std::string& suffix) {
  Aside(node, suffix).move_back();
}

void remove_discarded(const Node& node) {
  const fs::path links = node.work() / "discarded";
  if (!fs::exists(links)) return;
  for (const auto& link : fs::directory_iterator(links)) remove_ours(fs::read_symlink(link).parent_path() / kDiscarded);
  remove_ours(links);
  if (fs::is_empty(node.work())) fs::remove(node.work());
}

void require_no_mount_in_state(const fs::path& data) {
  if (const std::string obstacle = postgres::mount_in_the_way(data); !obstacle.empty()) throw Failure(obstacle);
}

void move_entries(const fs::path& from, const fs::path& to, const std::function<bool(const fs::path&)>& is_meant) {
  if (!fs::exists(from)) return;
  for (const fs::path& entry : entries_of(from)) {
    if (!is_meant(entry)) continue;
    const fs::path there = to / entry.filename();
    if (fs::exists(fs::symlink_status(there)))
      throw Failure(
          fmt::format("{} already exists, so {} cannot be moved there: move it away", there.string(), entry.string()));
    fs::rename(entry, there);
  }
  must(system::sync_path(to));
  must(system::sync_path(from));
}

void move_server_state(const fs::path& from, const fs::path& to) {
  move_entries(from, to, [&](const fs::path& entry) {
    return is_server_state(entry.filename().native()) && !is_anchored(entry) && !is_anchored(to / entry.filename());
  });
}

}  // namespace matriarch::operations
