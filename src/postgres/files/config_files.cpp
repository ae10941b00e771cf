#include "postgres/files/config_files.hpp"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include <fmt/format.h>

#include "postgres/files/file_system.hpp"
#include "postgres/files/spare_files.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;
constexpr std::size_t kMaxConfigFile = 16 << 20;

// Where a link leads: it is the target that is replaced, the link stays.
std::string resolved(const std::string& path) {
  std::error_code error;
  const auto target = fs::weakly_canonical(path, error);
  return error ? path : target.string();
}

// Inside the data directory its modes count; elsewhere the file keeps the mode it has, or gets a private one.
mode_t mode_for(const std::string& path, const std::string& data_directory) {
  struct stat info {};
  const bool inside = resolved(path).starts_with(resolved(data_directory) + "/");
  if (!inside && ::stat(path.c_str(), &info) == 0) return info.st_mode & 0777;
  return file_mode_in(data_directory);
}

model::Result<bool, std::string> write_if_changed(const std::string& path, const std::string& content, mode_t mode) {
  const std::string target = resolved(path);
  struct stat info {};
  const bool mode_fits = ::stat(target.c_str(), &info) == 0 && (info.st_mode & 0777) == mode;
  if (const auto present = system::read_file(target, kMaxConfigFile); mode_fits && present && *present == content) return false;
  if (auto written = system::write_atomically(target, content, mode); !written) return std::unexpected("could not " + written.error().message());
  return true;
}

// Which file ours includes first; makes it from what initdb or the distribution left.
model::Result<std::string, std::string> prepare_include(const ConfigPaths& paths) {
  if (!paths.custom_conf.empty()) return paths.custom_conf;
  if (!system::exists(paths.base_conf())) {
    std::error_code error;
    if (system::exists(paths.conf())) {
      fs::rename(paths.conf(), paths.base_conf(), error);
      if (error) return std::unexpected(fmt::format("could not rename {} to {}: {}", paths.conf(), paths.base_conf(), error.message()));
    } else if (auto written = system::write_atomically(paths.base_conf(), "", mode_for(paths.base_conf(), paths.data_directory)); !written) {
      return std::unexpected("could not " + written.error().message());
    }
  }
  return paths.base_name + ".base.conf";
}

FileResult check_directory(const std::string& configured, const std::string& data_directory) {
  const std::string path = configured.starts_with('/') ? configured : data_directory + "/" + configured;
  std::error_code error;
  fs::create_directories(path, error);
  if (error) return std::unexpected(fmt::format("could not create the directory {}: {}", path, error.message()));
  if (!fs::is_directory(path, error)) return std::unexpected(fmt::format("{} is not a directory", path));
  if (::access(path.c_str(), W_OK | X_OK) != 0) return std::unexpected(fmt::format("the directory {} is not writable", path));
  return {};
}

std::vector<std::string> backed_up(const ConfigPaths& paths) {
  std::vector<std::string> files = {paths.conf(), paths.hba(), paths.ident(), paths.hosts()};
  if (paths.custom_conf.empty()) files.push_back(paths.base_conf());
  return files;
}

std::string backup_of(const std::string& file, const ConfigPaths& paths) {
  return paths.data_directory + "/" + file.substr(file.rfind('/') + 1) + ".backup";
}

FileResult copy(const std::string& from, const std::string& to, mode_t mode) {
  const auto content = system::read_file(from, kMaxConfigFile);
  if (!content) return std::unexpected("could not " + content.error().message());
  if (auto written = write_if_changed(to, *content, mode); !written) return std::unexpected(written.error());
  return {};
}

}  // namespace

model::Result<WrittenConfig, std::string> write_config(const ConfigFiles& files) {
  const ConfigPaths& paths = files.paths;
  for (const auto& directory : files.directories) {
    if (auto checked = check_directory(directory, paths.data_directory); !checked) return std::unexpected(checked.error());
  }
  auto include = prepare_include(paths);
  if (!include) return std::unexpected(include.error());
  PostgresqlConf conf = files.conf;
  conf.include = *include;

  struct File {
    std::string path, content;
    mode_t mode;
  };
  std::vector<File> wanted;
  if (files.passfile) wanted.push_back({files.passfile->first, files.passfile->second, 0600});
  wanted.push_back({paths.conf(), render(conf), mode_for(paths.conf(), paths.data_directory)});
  if (const std::string base = paths.custom_conf.empty() ? read_config(paths.base_conf()) : ""; !base.empty()) {
    std::string fitted = model::with_sizes_of_initdb(base, conf.derived.empty());
    if (fitted != base) wanted.push_back({paths.base_conf(), std::move(fitted), mode_for(paths.base_conf(), paths.data_directory)});
  }
  if (files.hba) wanted.push_back({paths.hba(), render_hba(*files.hba), mode_for(paths.hba(), paths.data_directory)});
  if (files.ident) wanted.push_back({paths.ident(), render_lines(*files.ident), mode_for(paths.ident(), paths.data_directory)});
  if (files.hosts) wanted.push_back({paths.hosts(), render_lines(*files.hosts), mode_for(paths.hosts(), paths.data_directory)});
  const std::string auto_conf = paths.auto_conf();
  if (files.cleans_auto_conf) {
    if (const auto content = system::read_file(auto_conf, kMaxConfigFile)) {
      if (auto cleaned = without_recovery_settings(*content)) wanted.push_back({auto_conf, *cleaned, file_mode_in(paths.data_directory)});
    }
  }

  WrittenConfig result;
  if (files.hba) result.overwritten = overwritten_rules(read_config(paths.hba()), render_hba(*files.hba));
  if (result.overwritten) {
    result.copy = fmt::format("{}.edited-{}", paths.hba(), result.overwritten->checksum);
    if (auto copied = copy(paths.hba(), result.copy, mode_for(paths.hba(), paths.data_directory)); !copied) return std::unexpected(copied.error());
  }
  for (const auto& file : wanted) {
    auto written = write_if_changed(file.path, file.content, file.mode);
    // A primary without inodes has to name a new synchronous standby before it can hand over.
    if (!written) with_spare_inodes(paths.data_directory, [&] { written = write_if_changed(file.path, file.content, file.mode); });
    // The disk of the data has the ballast instead.
    const std::string target = resolved(file.path);
    if (are_on_two_devices(target, paths.data_directory)) {
      if (!written && replace_by_spare(target, file.content, file.mode)) written = true;
      else if (written) (void)allocate_spare(target, file.mode);  // a full disk without a spare makes the member unfit
    }
    if (!written) return std::unexpected(written.error());
    result.changed = result.changed || *written;
  }
  return result;
}

std::string read_config(const std::string& path) { return system::read_file(path, kMaxConfigFile).value_or(""); }

FileResult remove_from_auto_conf(const ConfigPaths& paths, const std::set<std::string>& names) {
  const auto content = system::read_file(paths.auto_conf(), kMaxConfigFile);
  if (!content) return std::unexpected("could not " + content.error().message());
  const auto written = write_if_changed(paths.auto_conf(), without_settings(*content, names), file_mode_in(paths.data_directory));
  if (!written) return std::unexpected(written.error());
  return {};
}

FileResult save_config_backups(const ConfigPaths& paths) {
  for (const auto& file : backed_up(paths)) {
    if (!system::exists(file)) continue;
    if (auto copied = copy(file, backup_of(file, paths), file_mode_in(paths.data_directory)); !copied) return copied;
  }
  return {};
}

FileResult restore_config_backups(const ConfigPaths& paths) {
  for (const auto& file : backed_up(paths)) {
    const std::string backup = backup_of(file, paths);
    if (system::exists(file)) continue;
    if (system::exists(backup)) {
      if (auto copied = copy(backup, file, mode_for(file, paths.data_directory)); !copied) return copied;
    } else if (file == paths.ident()) {
      if (auto written = system::write_atomically(file, "", mode_for(file, paths.data_directory)); !written) {
        return std::unexpected("could not " + written.error().message());
      }
    }
  }
  return {};
}

FileResult append_lines(const std::string& path, const std::vector<std::string>& lines) {
  const auto present = system::read_file(path, kMaxConfigFile);
  std::string content = present ? *present : std::string{};
  if (!content.empty() && !content.ends_with('\n')) content += '\n';
  for (const auto& line : lines) content += line + "\n";
  struct stat info {};
  const mode_t mode = ::stat(path.c_str(), &info) == 0 ? info.st_mode & 0777 : 0600;
  if (auto written = system::write_atomically(resolved(path), content, mode); !written) return std::unexpected("could not " + written.error().message());
  return {};
}

}  // namespace matriarch::postgres
