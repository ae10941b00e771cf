// What pgBackRest prints, as values. Pure. Text that is not as expected throws.
#pragma once

#include "operations/steps/backup/recoverable.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations {

// A database system that the stanza has served. An upgrade begins a new one, and its rollback the old one again.
struct System {
  std::string id, version;
  std::string directory;  // of its WAL, below the stanza's archive
};

struct Stanza {
  std::vector<System> systems;  // the oldest first; none: there is no such stanza
  std::vector<Backup> backups;  // the oldest first
};

inline constexpr std::string_view kMembersAnnotation = "matriarch-members", kTrialAnnotation = "matriarch-trial";

// Parses `info --output=json`. Throws Failure, with the remedy, if it says that the repository cannot be read.
Stanza parse_info(std::string_view text);
// Parses the same output for all repositories, and returns those after the first that have no backup.
std::vector<int> parse_idle_repositories(std::string_view text);
// From `repo-ls --output=json`: the size of each file, and nothing for a directory.
using Listing = std::map<std::string, std::optional<std::uint64_t>>;
Listing parse_listing(std::string_view text);
// Stands for the names, sizes and times of the files below a directory.
struct Fingerprint {
  std::uint64_t files = 0, sum = 0;

  bool operator==(const Fingerprint&) const = default;
};
BOOST_DESCRIBE_STRUCT(Fingerprint, (), (files, sum))
// Parses the same output with --recurse. The key is the first component of `prefix` plus the file's path.
std::map<std::string, Fingerprint> parse_fingerprints(std::string_view text, const std::string& prefix = {});
// Adds what that listing of an archive's directory shows.
void add_archive(const Listing& listing, const std::string& directory, Contents& contents);
// A backup.manifest. Files that the backup references from an earlier one are in that one's manifest.
struct Manifest {
  std::map<std::string, std::uint64_t>
      files;          // the stored files, without a compression suffix, and their minimum sizes
  Words tablespaces;  // their paths
};
bool is_cut_off(std::string_view manifest);
// Returns nothing if the text is cut off.
std::optional<Manifest> parse_manifest(std::string_view text);
// The first part of the manifest that a recursive listing of the backup lacks, as "bundle 2". Empty: none.
std::string what_lacks(const Manifest& manifest, const Listing& listing);
// Whether a failure has pgBackRest's code for a wrong checksum, a wrong format, a missing file or a wrong cipher.
bool tells_of_bad_file(std::string_view failure);
// Whether it has the system's code for a full disk or quota.
bool tells_of_no_room(std::string_view failure);
// Parses `help COMMAND OPTION`: the configured values, by repository number. Older versions print only the first.
std::map<int, std::string> parse_configured(std::string_view help);

}  // namespace matriarch::operations
