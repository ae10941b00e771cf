#include "operations/steps/backup/whole_backups.hpp"

#include "model/json_codec.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

constexpr const char* kWholeBackupsFile = "whole-backups.json";
constexpr std::size_t kLongestWholeBackups = 16U << 20U;
constexpr std::chrono::seconds kWholeFor = std::chrono::days(1);

}  // namespace

WholeBackups read_whole_backups(const Node& node, std::int64_t now) {
  if (node.run_directory.empty()) return {};
  const auto text = system::read_file(node.run_directory / kWholeBackupsFile, kLongestWholeBackups);
  auto backups = model::field_at<WholeBackups>(model::read_json_object(text.value_or(""), kLongestWholeBackups),
                                               node.settings.dynamic.backup.stanza);
  std::erase_if(backups, [&](const auto& entry) {
    return entry.second.found_at > now || entry.second.found_at <= now - kWholeFor.count();
  });
  return backups;
}

// A file that cannot be replaced must be removed: it may list a backup that was just found damaged.
void write_whole_backups(const Node& node, const WholeBackups& backups) {
  if (node.run_directory.empty()) return;
  const fs::path file = node.run_directory / kWholeBackupsFile;
  json::object document;
  document[node.settings.dynamic.backup.stanza] = encode(backups);
  if (!system::write_atomically(file, json::serialize(document))) fs::remove(file);
}

}  // namespace matriarch::operations
