#include "operations/steps/restore/backup_configuration.hpp"

#include "operations/steps/places.hpp"
#include "operations/steps/server/server_trial.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

constexpr const char *kMainFile = "postgresql.conf", *kBaseFile = "postgresql.base.conf",
                     *kAutoFile = "postgresql.auto.conf";
constexpr const char* kPreloaded = "shared_preload_libraries";

// Settings that a new cluster does not inherit: they would override the node's own, or point to the former cluster.
constexpr std::array kOfFormerHost{"archive_mode",
                                   "archive_command",
                                   "archive_library",
                                   "ssl",
                                   "ssl_cert_file",
                                   "ssl_key_file",
                                   "ssl_ca_file",
                                   "ssl_crl_file",
                                   "ssl_crl_dir",
                                   "ssl_dh_params_file",
                                   "ssl_passphrase_command",
                                   "restore_command",
                                   "hba_file",
                                   "ident_file",
                                   "data_directory",
                                   "external_pid_file",
                                   "log_directory",
                                   "unix_socket_directories",
                                   "synchronous_standby_names",
                                   "synchronized_standby_slots",
                                   kPreloaded};

struct FileOfBackup {
  fs::path path;
  std::string text;
  std::set<std::string> left_out = {};

  void write() const {
    must(system::write_atomically(path, postgres::without_settings(text, left_out),
                                  postgres::file_mode_in(path.parent_path())));
  }
};

// Starts the trial server. A new cluster must not have these settings, which an included file may still bring in.
void start_trial(ServerTrial& trial, bool is_new_cluster) {
  trial.start();
  for (const std::string& name :
       is_new_cluster ? Words{kPreloaded, "restore_command", "primary_conninfo", "synchronous_standby_names"}
                      : Words()) {
    if (!trial.value_of(name).empty()) throw Failure("it sets " + name);
  }
}

// Removes all settings, and adds them back one by one. Returns a warning for each that keeps the server from starting.
Words leave_out_what_fails(std::vector<FileOfBackup>& files, const std::function<void()>& start) {
  for (FileOfBackup& file : files) {
    file.left_out = postgres::settings_in(file.text);
    file.write();
  }
  start();
  Words warnings;
  for (FileOfBackup& file : files) {
    for (const std::string& name : postgres::settings_in(file.text)) {
      tell_progress("testing the backup's setting " + name);
      file.left_out.erase(name);
      file.write();
      const std::string failure = failure_of(start);
      if (failure.empty()) continue;
      file.left_out.insert(name);
      file.write();
      warnings.push_back(
          fmt::format("{} from the backup's {} was omitted. {}", name, file.path.filename().string(), failure));
    }
  }
  return warnings;
}

}  // namespace

bool is_of_former_host(const std::string& parameter) {
  return std::ranges::contains(kOfFormerHost, std::string_view(parameter));
}

std::string libraries_of_backup(const fs::path& data) {
  for (const char* file : {kAutoFile, kMainFile, kBaseFile}) {
    std::string named =
        postgres::written_parameter(postgres::read_config(data / kConfigurationOfBackup / file), kPreloaded);
    if (!named.empty()) return named;
  }
  return {};
}

void set_configuration_aside(const fs::path& data) {
  must(postgres::restore_config_backups({data, data, "postgresql", ""}));
  remove_ours(data / kConfigurationOfBackup);  // left by the recovery that created the former cluster
  fs::create_directory(data / kConfigurationOfBackup, data);
  for (const std::string file : {kMainFile, kBaseFile, kAutoFile}) {
    fs::remove(data / (file + ".backup"));
    if (fs::exists(data / file)) fs::rename(data / file, data / kConfigurationOfBackup / file);
  }
}

Words take_over_configuration(const Node& node, bool is_new_cluster) {
  const fs::path originals = node.data() / kConfigurationOfBackup;
  const postgres::ConfigPaths paths = node.config_paths();
  // The agent includes the user's postgresql.conf under another name.
  std::string base = postgres::read_config(originals / (fs::exists(originals / kBaseFile) ? kBaseFile : kMainFile));
  if (postgres::is_rendered(base)) base.clear();
  std::vector<FileOfBackup> files;
  if (!fs::exists(paths.base_conf())) files.push_back({paths.base_conf(), base});
  files.push_back({paths.auto_conf(), postgres::read_config(originals / kAutoFile)});
  for (FileOfBackup& file : files) {
    if (is_new_cluster)
      file.text = postgres::without_settings(postgres::without_recovery_settings(file.text).value_or(file.text),
                                             {kOfFormerHost.begin(), kOfFormerHost.end()});
    file.write();
  }
  ServerTrial trial(node, node.bin_dir());
  trial.has_host_to_itself = true;
  const auto start = [&] { start_trial(trial, is_new_cluster); };
  return failure_of(start).empty() ? Words() : leave_out_what_fails(files, start);
}

}  // namespace matriarch::operations
