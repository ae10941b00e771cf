#include "operations/steps/backup/pgbackrest_manifests.hpp"

#include <algorithm>

#include "system/clock.hpp"

namespace matriarch::operations {
namespace {

constexpr const char* kManifest = "/backup.manifest";

std::int64_t seconds_since_1970() {
  return std::chrono::floor<std::chrono::seconds>(system::realtime()).count();
}

// Passes each backup's flaws on to the backups that build on it.
void pass_flaws_on(std::vector<Backup>& backups) {
  std::map<std::string, std::string> lacking;
  std::set<std::string> failed;
  for (Backup& backup : backups) {
    lacking[backup.label] = backup.lacks;
    if (backup.has_failed_trial) failed.insert(backup.label);
    backup.has_failed_trial = failed.contains(backup.full());
    for (const std::string& base : backup.needs) {
      if (backup.lacks.empty() && (!lacking.contains(base) || !lacking.at(base).empty()))
        backup.lacks = "prior backup " + base;
    }
  }
}

std::string directory_of(const PgBackRestProgram& program, const std::string& label) {
  return fmt::format("backup/{}/{}", program.stanza(), label);
}

// Starting pgBackRest costs more than listing a bundled backup. But large listings must not all be in memory at once.
std::map<std::string, Fingerprint> fingerprints_of(const PgBackRestProgram& program, const WholeBackups& backups) {
  constexpr std::uint64_t kMostFilesInOneListing = 50'000;
  std::uint64_t files = 0;
  for (const auto& [label, backup] : backups) files += backup.listed.files;
  if (files <= kMostFilesInOneListing)
    return parse_fingerprints(program.text_of_listing({"--recurse", "backup/" + program.stanza()}));
  std::map<std::string, Fingerprint> fingerprints;
  for (const auto& [label, backup] : backups)
    fingerprints.merge(
        parse_fingerprints(program.text_of_listing({"--recurse", directory_of(program, label)}), label + "/"));
  return fingerprints;
}

// Compares names and sizes; `verify` reads the files. The listing comes last, and throws if the whole repository is
// unavailable.
Fingerprint compare_with_manifest(const PgBackRestProgram& program, Backup& backup) {
  const std::string directory = directory_of(program, backup.label);
  std::optional<Manifest> manifest;
  std::string unread;
  for (const char* file : {kManifest, "/backup.manifest.copy"}) {
    if (!manifest)
      unread = failure_of([&] { manifest = parse_manifest(program.read({"--repo=1", "repo-get", directory + file})); });
  }
  const std::string listed = program.text_of_listing({"--recurse", directory});
  const Listing listing = parse_listing(listed);
  if (!manifest && !unread.empty() && listing.contains("backup.manifest.copy") && !tells_of_bad_file(unread))
    throw Failure(unread);
  backup.lacks = manifest ? what_lacks(*manifest, listing) : "manifest";
  if (manifest) backup.tablespaces = manifest->tablespaces;
  return parse_fingerprints(listed, backup.label + "/")[backup.label];
}

}  // namespace

WholeBackups still_whole(const Node& node, const PgBackRestProgram& program, const std::vector<Backup>& backups) {
  WholeBackups whole = read_whole_backups(node, seconds_since_1970());
  if (whole.empty() || backups.empty()) return {};
  std::map<std::string, Fingerprint> listed;
  bool are_readable = false;
  const std::string trouble = failure_of([&] {
    listed = fingerprints_of(program, whole);
    // A listing does not show that files have lost their permissions or gone to cold storage. That would affect the
    // oldest or the newest backup first.
    are_readable = std::ranges::none_of(std::set{backups.front().label, backups.back().label}, [&](const auto& label) {
      return whole.contains(label) &&
             is_cut_off(program.read({"--repo=1", "repo-get", directory_of(program, label) + kManifest}));
    });
  });
  if (!trouble.empty() || !are_readable) return {};
  std::erase_if(whole, [&](const auto& entry) { return listed[entry.first] != entry.second.listed; });
  return whole;
}

void compare_with_manifests(const Node& node, const PgBackRestProgram& program, std::vector<Backup>& backups,
                            const WholeBackups& whole) {
  const WholeBackups before = read_whole_backups(node, seconds_since_1970());
  WholeBackups after = before;
  const std::string unread = failure_of([&] {
    for (Backup& backup : backups) {
      if (const auto known = whole.find(backup.label); known != whole.end()) {
        backup.tablespaces = known->second.tablespaces;
        continue;
      }
      after.erase(backup.label);
      const Fingerprint listed = compare_with_manifest(program, backup);
      if (backup.lacks.empty()) after[backup.label] = {listed, backup.tablespaces, seconds_since_1970()};
    }
  });
  if (after != before) write_whole_backups(node, after);
  if (!unread.empty()) throw Failure(unread);
  pass_flaws_on(backups);
}

}  // namespace matriarch::operations
