#include "postgres/files/tablespaces.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <optional>
#include <thread>

namespace matriarch::postgres {

struct TablespaceWatch::Shared {
  struct Known {
    ino_t inode = 0;  // while it was sound
    int misses = 0;   // in a row
  };
  std::mutex mutex;
  std::optional<std::chrono::steady_clock::time_point> began_at;  // the look under way
  std::map<std::string, Known> known;
  std::string trouble;

  // One miss may be DROP TABLESPACE at work. A standby's replay makes a missing directory anew, without its files.
  void note(const std::map<std::string, ino_t>& found, const std::string& data_directory, bool is_standby) {
    std::erase_if(known, [&](const auto& one) { return !found.contains(one.first); });
    trouble.clear();
    for (const auto& [link, inode] : found) {
      Known& its = known[link];
      const bool is_another = is_standby && its.misses > 0 && inode != its.inode;
      its = inode == 0 || is_another ? Known{its.inode, std::min(its.misses + 1, 2)} : Known{inode, 0};
      if (its.misses < 2) continue;
      trouble = fmt::format("the tablespace {}/pg_tblspc/{} {}", data_directory, link,
                            inode == 0 ? "is missing, or closed to PostgreSQL" : "was missing, and may lack files");
    }
  }
};

std::map<std::string, ino_t> look_at_tablespaces(const std::string& data_directory) {
  namespace fs = std::filesystem;
  std::string version;
  std::ifstream(data_directory + "/PG_VERSION") >> version;
  std::map<std::string, ino_t> found;
  if (version.empty()) return found;
  std::error_code failed;
  for (fs::directory_iterator link(data_directory + "/pg_tblspc", failed); link != end(link); link.increment(failed)) {
    const std::string name = link->path().filename();
    if (name.find_first_not_of("0123456789") != std::string::npos) continue;
    found[name] = 0;
    for (fs::directory_iterator one(link->path(), failed); one != end(one); one.increment(failed)) {
      struct stat status {};
      if (one->path().filename().string().starts_with("PG_" + version + "_") && !one->path().has_extension() &&
          ::access(one->path().c_str(), R_OK | W_OK | X_OK) == 0 && ::stat(one->path().c_str(), &status) == 0)
        found[name] = status.st_ino;
    }
    // A lack of descriptors or memory says nothing.
    if (failed.value() == EMFILE || failed.value() == ENFILE || failed.value() == ENOMEM) found.erase(name);
  }
  return found;
}

TablespaceWatch::TablespaceWatch() : shared_(std::make_shared<Shared>()) {}

std::string TablespaceWatch::trouble(const std::string& data_directory, bool is_standby) const {
  constexpr std::chrono::seconds kLongestLook{30};
  const auto now = std::chrono::steady_clock::now();
  const std::lock_guard held(shared_->mutex);
  if (shared_->began_at)
    return now > *shared_->began_at + kLongestLook ? "the tablespace of a mount does not answer" : shared_->trouble;
  std::error_code none;
  if (shared_->known.empty() && std::filesystem::is_empty(data_directory + "/pg_tblspc", none)) return {};
  try {
    std::thread([shared = shared_, data_directory, is_standby] {
      const auto found = look_at_tablespaces(data_directory);
      const std::lock_guard telling(shared->mutex);
      shared->note(found, data_directory, is_standby);
      shared->began_at.reset();
    }).detach();
    shared_->began_at = now;
  } catch (const std::system_error&) {
    return shared_->trouble;  // no thread is to be had now: the next look tries again
  }
  return shared_->trouble;
}

}  // namespace matriarch::postgres
