#include "postgres/files/local_files.hpp"

#include <fmt/format.h>

#include <fstream>

#include "postgres/files/server_state.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;

std::vector<fs::path> entries_in(const fs::path& directory) {
  std::error_code has_none;
  return {fs::directory_iterator(directory, has_none), fs::directory_iterator()};
}

bool has_data_below(const fs::path& entry) {
  std::vector<fs::path> links = entries_in(entry.parent_path() / "pg_tblspc");
  links.push_back(entry.parent_path() / "pg_wal");
  return std::ranges::any_of(links, [&](const fs::path& link) {
    std::error_code leads_nowhere;
    return (fs::canonical(link, leads_nowhere) / "").native().starts_with((entry / "").native());
  });
}

// Extensions keep directories at the top, under names that cannot all be known. Their data must match the server's.
bool may_be_data_of_extension(const fs::path& path) {
  constexpr std::array kOfKeysAndArchives{".keytab", ".key", ".der", ".crt", ".cer", ".crl", ".p12", ".pfx",
                                          ".jks",    ".gpg", ".gz",  ".zst", ".xz",  ".tar", ".dump"};
  std::error_code is_none;
  if (!fs::is_regular_file(fs::symlink_status(path, is_none)) ||
      std::ranges::contains(kOfKeysAndArchives, path.extension()))
    return false;
  std::string beginning(4096, ' ');
  std::ifstream(path, std::ios::binary).read(beginning.data(), std::ssize(beginning));
  return beginning.contains('\0');
}

// Errors are ignored: only a tool that needs the copy misses it, and that tool then says so.
void leave_copy(const fs::path& original, const fs::path& copy) {
  constexpr std::uintmax_t kLargest = 1U << 20U;
  std::error_code failed;
  if (fs::is_directory(fs::symlink_status(original, failed))) {
    fs::create_directory(copy, failed);
    for (const fs::path& entry : entries_in(original)) {
      if (!may_be_data_of_extension(entry))
        leave_copy(entry, copy / entry.filename());  // a copy of extension data would be mistaken for the source's
    }
  } else if (fs::file_size(original, failed) <= kLargest) {
    fs::copy_file(original, copy, failed);
    // Only a key that root owns may be readable by its group.
    fs::permissions(copy, fs::perms::group_all | fs::perms::others_all, fs::perm_options::remove, failed);
    fs::permissions(copy, fs::perms::owner_write, fs::perm_options::add, failed);
  } else if (fs::is_symlink(original, failed)) {
    fs::copy_symlink(original, copy, failed);
  }
}

constexpr std::array kConfiguration{"postgresql.conf", "postgresql.base.conf", "postgresql.auto.conf", "recovery.conf"};
constexpr std::array kAccessRules{"pg_hba.conf", "pg_ident.conf", "pg_hosts.conf"};
constexpr std::array kOfExtensions{"cstore_fdw", "orioledb_data", "orioledb_undo", "pg_tde"};
constexpr std::array kNotes{"patroni.dynamic.json", ".pg_wal", ".recovered", ".restoring", ".restoring-links"};
constexpr std::array kOfNobody{"lost+found", ".clone", ".matriarch-work", kCopyOwed, kKeptFiles};

bool is_among(const auto& names, std::string_view name) {
  return std::ranges::contains(names, name);
}

std::string_view original_of(std::string_view name) {
  return name.ends_with(".backup") ? name.substr(0, name.rfind('.')) : name;
}

}  // namespace

bool is_local_file(std::string_view name) {
  return !is_replaced_with_data(name) && !is_among(kAccessRules, name) && !is_among(kOfNobody, name);
}

void link_local_files(const fs::path& directory, const fs::path& into) {
  std::error_code has_none;
  for (const auto& entry : fs::directory_iterator(directory, has_none)) {
    const fs::path link = into / entry.path().filename();
    if (is_local_file(link.filename().native()) && !fs::exists(fs::symlink_status(link)))
      fs::create_symlink(entry.path(), link);
  }
}

bool is_replaced_by_rewind(std::string_view name) {
  return is_server_state(name) || is_among(kOfExtensions, name) ||
         (name.starts_with("pgsql_tmp") && !name.starts_with("pgsql_tmp.matriarch."));
}

bool is_replaced_with_data(std::string_view name) {
  return is_replaced_by_rewind(name) || is_among(kNotes, name) || is_among(kConfiguration, original_of(name)) ||
         (name != original_of(name) && is_among(kAccessRules, original_of(name))) ||
         (name.starts_with("pgsql_tmp") && name != kKeptFiles) || name.starts_with(".s.PGSQL.");
}

bool is_configuration_of_server(std::string_view name) {
  return is_among(kConfiguration, name);
}

system::SystemResult<void> keep_replaced_file(const fs::path& data, const fs::path& file) {
  const fs::path kept = data / kKeptFiles / "replaced" / file.lexically_relative(data);
  return system::make_private_directory(kept.parent_path()).and_then([&] {
    return system::rename_durably(file, kept);
  });
}

void take_from_source(const fs::path& of_source, const fs::path& own, const fs::path& data) {
  std::error_code stays_the_sources;
  if (!fs::exists(fs::symlink_status(own, stays_the_sources))) return fs::rename(of_source, own, stays_the_sources);
  if (!fs::is_directory(fs::symlink_status(own, stays_the_sources)) || fs::is_symlink(of_source, stays_the_sources) ||
      has_data_below(own) || !mounts_below(own).empty())
    return;
  for (const fs::path& entry : entries_in(of_source)) {
    const fs::path there = own / entry.filename();
    // A file that cannot be moved to the kept files stays where it is.
    if (may_be_data_of_extension(there)) (void)keep_replaced_file(data, there);
    take_from_source(entry, there, data);
  }
}

FileResult shelter_local_files(const std::string& data_directory, bool leaves_copies) {
  const fs::path data = look_at(data_directory).real_path, shelter = data.string() + kShelter;
  std::vector<std::string> left;
  std::string why;
  for (const fs::path& entry : entries_in(data)) {
    const fs::path there = shelter / entry.filename();
    std::error_code unknown;
    const std::string name = entry.filename();
    const bool stays_with_member = is_local_file(name) || is_among(kAccessRules, name) || name == kKeptFiles;
    if (!stays_with_member || !mounts_below(entry).empty() || has_data_below(entry) ||
        fs::exists(fs::symlink_status(there, unknown)))
      continue;
    const auto moved =
        system::make_private_directory(shelter).and_then([&] { return system::rename_durably(entry, there); });
    if (moved) {
      if (leaves_copies) leave_copy(there, entry);
    } else if (is_local_file(name)) {
      left.push_back(entry.filename());
      why = moved.error().message();
    }
  }
  if (left.empty()) return {};
  return std::unexpected(
      fmt::format("could not move this member's own files ({}) out of {} before running the replica method: {}",
                  fmt::join(left, ", "), data.string(), why));
}

FileResult bring_site_files_back(const std::string& data_directory) {
  const fs::path data = look_at(data_directory).real_path, shelter = data.string() + kShelter;
  if (!system::exists(shelter) || !system::exists(data_directory + kControlFile)) return {};
  std::string why;
  for (const fs::path& own : entries_in(shelter)) {
    if (own.filename() != kKeptFiles) take_from_source(data / own.filename(), own, shelter);
  }
  for (const fs::path& own : entries_in(shelter)) {
    const fs::path place = data / own.filename();
    if (has_data_below(place) || !mounts_below(place).empty()) continue;
    const auto moved = system::remove_tree(place).and_then([&] { return system::rename_durably(own, place); });
    if (!moved) why = moved.error().message();
  }
  std::error_code failed;
  if (fs::remove(shelter, failed)) return {};
  return std::unexpected(fmt::format("could not move this member's own files back from {}: {}", shelter.string(),
                                     why.empty() ? failed.message() : why));
}

}  // namespace matriarch::postgres
