#include "postgres/files/side_directory.hpp"

#include <fmt/format.h>

#include "postgres/files/server_files.hpp"
#include "postgres/files/local_files.hpp"
#include "postgres/files/workplace.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;

// What has this name is removed without asking, so it is none that people give to a copy of their own, as they do
// "data.old".
std::string aside_of(const std::string& real) {
  return real + ".matriarch-old";
}

bool is_of_site(const fs::path& entry) {
  return is_local_file(entry.filename().native()) || is_anchored(entry);
}

// REQUIRES: all in it is ours, but for what is `spared`.
FileResult remove_with_the_rest(const fs::path& data, const std::set<std::string>& spared = {}) {
  return remove_data(data).and_then([&] {
    return attempt([&] {
      for (const fs::path& entry : entries_of(data)) {
        const bool stays = spared.contains(entry.filename()) || entry.filename() == "lost+found";
        if (!stays && (spared.empty() || entry.filename() != kCopyOwed)) remove_ours(entry);
      }
      std::error_code has_content_or_is_mount_point;
      fs::remove(data, has_content_or_is_mount_point);
    });
  });
}

}  // namespace

model::Result<Vacated, std::string> vacate(const std::string& data_directory) {
  Vacated vacated;
  const FileResult done = attempt([&] {
    for (const fs::path& entry : entries_of(data_directory)) {
      if (is_of_site(entry) && !(entry.filename() == "pg_wal" && fs::is_symlink(entry)))
        vacated.left.insert(entry.filename());
    }
    if (!vacated.left.empty() || !links_of(data_directory).empty() || !mounts_below(data_directory).empty() ||
        look_at(data_directory).state != model::DataDirectory::kPresent)
      return;
    remove_ours(aside_of(data_directory));
    vacated.is_aside = system::rename_durably(data_directory, aside_of(data_directory)).has_value();
  }).and_then([&] { return remove_with_the_rest(data_directory, vacated.left); });
  if (!done) return std::unexpected(done.error());
  return vacated;
}

FileResult put_back(const std::string& data_directory, const Vacated& vacated) {
  return remove_with_the_rest(data_directory, vacated.left).and_then([&] {
    return attempt([&] {
      if (vacated.is_aside) model::must(system::rename_durably(aside_of(data_directory), data_directory));
    });
  });
}

FileResult discard_aside(const std::string& data_directory) {
  return remove_with_the_rest(aside_of(data_directory));
}

model::Result<std::string, std::string> settle_interrupted_work(const std::string& data_directory) {
  const auto of_removal = [](const std::string& path) {
    return [path] { return fmt::format("finished an interrupted removal of {}", path); };
  };
  const auto has_moved = settle_workplace(data_directory);
  if (!has_moved) return std::unexpected(has_moved.error());
  if (*has_moved) {
    return close_to_others(data_directory).transform([&] {
      return fmt::format("finished moving the files of an interrupted rewind or base backup into place in {}", data_directory);
    });
  }
  if (is_half_removed(data_directory)) return remove_data(data_directory).transform(of_removal(data_directory));
  const std::string aside = aside_of(data_directory);
  if (is_half_removed(aside)) return discard_aside(data_directory).transform(of_removal(aside));
  // Not put back: a method may go on writing from another host, and nothing tells how long ago this was.
  if (system::exists(aside + kControlFile)) {
    return fmt::format(
        "{} holds the previous data, from before an interrupted reinitialization: move it back while the service is stopped, or remove it. The next reinit that uses a custom replica method removes it",
        aside);
  }
  return std::string();
}

}  // namespace matriarch::postgres
