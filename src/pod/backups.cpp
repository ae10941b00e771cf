#include "pod/backups.hpp"

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "node_files/passwords.hpp"
#include "pod/passwords.hpp"

namespace matriarch::pod {
namespace {

constexpr const char *kBackupFile = "pgbackrest.conf", *kSetUp = "backups-set-up";

Texts variables_of(Pod& pod, const Repository& repository) {
  Texts variables = repository.secret.empty() ? Texts() : pod.api.secret(repository.secret).data;
  for (auto& entry : variables) entry.second = without_line_end(entry.second);
  return variables;
}

std::string name_of_option(const std::string& option) {
  return option.substr(0, option.find('='));
}

Words assignments_of(Pod& pod, const Repository& repository) {
  Words words;
  for (const auto& [name, value] : variables_of(pod, repository)) words.push_back(fmt::format("{}={}", name, value));
  return words;
}

std::string record_of(const Repository& repository, const Words& variables) {
  json::object record = model::encode(repository);
  record["keys"] = node_files::mark_of(fmt::format("{}", fmt::join(variables, "\n")));
  return json::serialize(record);
}

}  // namespace

node_files::BackupConfiguration configuration_of(Pod& pod, const Repository& repository) {
  settings::Environment environment = variables_of(pod, repository);
  environment.insert(pod.environment.begin(), pod.environment.end());
  return {repository.stanza,
          must(node_files::repository_options({repository.repository, repository.options}, environment)),
          {}};
}

void begin_backup_file(Pod& pod, const model::Settings& settings) {
  if (!read_own(kBackupFile).empty()) return;
  write_own(kBackupFile, "");
  if (const Repository repository = pod.values().backup; !repository.repository.empty()) {
    node_files::BackupConfiguration configuration = configuration_of(pod, repository);
    configuration.server = {{"pg1-path", settings.postgresql.data_dir},
                            {"pg1-user", settings.postgresql.superuser.username}};
    write_own(kBackupFile, must(node_files::text_of(configuration)));
  }
}

bool has_backups(const model::Cluster& cluster) {
  return !model::text_by_path(cluster.configuration(), "matriarch.backup.stanza").empty();
}

bool needs_backup_setup(Pod& pod, const model::Cluster& cluster) {
  const Repository wanted = pod.values().backup;
  return !wanted.repository.empty() &&
         (!has_backups(cluster) || pod.noted(kSetUp) != record_of(wanted, assignments_of(pod, wanted)));
}

void set_up_backups(Pod& pod) {
  const Repository wanted = pod.values().backup;
  const Words variables = assignments_of(pod, wanted);
  Words words{"backup", "setup", "--force", "--repo=" + wanted.repository, "--stanza=" + wanted.stanza};
  for (const std::string& option : model::decode<Repository>(model::read_json(pod.noted(kSetUp))).options) {
    if (std::ranges::count(wanted.options, name_of_option(option), name_of_option) == 0)
      words.push_back(fmt::format("--option={}=", name_of_option(option)));
  }
  for (const std::string& option : wanted.options) words.push_back("--option=" + option);
  Pod::command(words, variables);
  pod.note(kSetUp, record_of(wanted, variables));
}

}  // namespace matriarch::pod
