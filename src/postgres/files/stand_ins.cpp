#include "postgres/files/stand_ins.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <vector>

#include <fmt/format.h>

#include "postgres/formats/history_file.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;

// PostgreSQL skips comment lines. Stand-ins are recognized by this exact text.
constexpr std::string_view kContent = "# Matriarch: this timeline was begun by a server that was not heard from\n";

std::string path_of(const std::string& data_directory, model::Timeline timeline) {
  return data_directory + "/pg_wal/" + history_file_name(timeline);
}

std::vector<model::Timeline> history_files(const std::string& data_directory) {
  std::vector<model::Timeline> found;
  std::error_code error;
  for (fs::directory_iterator entry(data_directory + "/pg_wal", error), end; !error && entry != end;
       entry.increment(error)) {
    if (const auto timeline = timeline_of_history_file(entry->path().filename().string())) found.push_back(*timeline);
  }
  return found;
}

bool is_stand_in(const std::string& path) {
  const auto content = system::read_file(path, kContent.size());  // a real history file is longer, or differs
  return content && *content == kContent;
}

}  // namespace

model::Timeline newest_history_file(const std::string& data_directory) {
  const auto found = history_files(data_directory);
  return found.empty() ? model::Timeline{} : *std::ranges::max_element(found);
}

FileResult keep_history_file(const std::string& data_directory, model::Timeline timeline, const std::string& content) {
  const std::string path = path_of(data_directory, timeline);
  if (system::exists(path)) return {};
  if (const auto written = system::write_atomically(path, content, file_mode_in(data_directory)); !written)
    return std::unexpected(fmt::format("could not create {}: {}", path, written.error().message()));
  return {};
}

FileResult make_stand_ins(const std::string& data_directory, model::Timeline above, model::Timeline below) {
  for (model::Timeline timeline{std::max(above.value, 1u) + 1}; timeline < below; ++timeline.value) {
    if (auto kept = keep_history_file(data_directory, timeline, std::string(kContent)); !kept) return kept;
  }
  return {};
}

FileResult remove_newest_stand_ins(const std::string& data_directory, model::Timeline down_to) {
  auto timelines = history_files(data_directory);
  std::ranges::sort(timelines, std::greater<>());
  for (const auto timeline : timelines) {
    const std::string path = path_of(data_directory, timeline);
    if (timeline <= down_to || !is_stand_in(path)) break;
    if (::unlink(path.c_str()) != 0 && errno != ENOENT) {
      return std::unexpected(
          fmt::format("could not remove {}: {}", path, std::error_code(errno, std::generic_category()).message()));
    }
  }
  return {};
}

}  // namespace matriarch::postgres
