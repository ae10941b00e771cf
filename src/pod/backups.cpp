#include "pod/backups.hpp"

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "pod/passwords.hpp"
#include "setup/passwords.hpp"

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

}  // namespace

setup::BackupConfiguration configuration_of(Pod& pod, const Repository& repository) {
  settings::Environment environment = variables_of(pod, repository);
  environment.insert(pod.environment.begin(), pod.environment.end());
  return {
      repository.stanza, must(setup::repository_options({repository.repository, repository.options}, environment)), {}};
}

void begin_backup_file(Pod& pod, const model::Settings& settings) {
  if (!read_own(kBackupFile).empty()) return;
  write_own(kBackupFile, "");
  if (const Repository repository = pod.values().backup; !repository.repository.empty()) {
    setup::BackupConfiguration configuration = configuration_of(pod, repository);
    configuration.server = {{"pg1-path", settings.postgresql.data_dir},
                            {"pg1-user", settings.postgresql.superuser.username}};
    write_own(kBackupFile, must(setup::text_of(configuration)));
  }
}

void follow_backups(Pod& pod, const model::Cluster& cluster) {
  const Repository wanted = pod.values().backup;
  if (wanted.repository.empty()) return;
  Words variables;
  for (const auto& [name, value] : variables_of(pod, wanted)) variables.push_back(fmt::format("{}={}", name, value));
  json::object record = model::encode(wanted);
  record["keys"] = setup::mark_of(fmt::format("{}", fmt::join(variables, "\n")));
  const std::string before = pod.noted(kSetUp);
  if (before == json::serialize(record) && !text_in(cluster.configuration(), "matriarch.backup.stanza").empty()) return;
  Words words{"backup", "setup", "--force", "--repo=" + wanted.repository, "--stanza=" + wanted.stanza};
  for (const std::string& option : model::decode<Repository>(model::read_json(before)).options) {
    if (std::ranges::count(wanted.options, name_of_option(option), name_of_option) == 0)
      words.push_back(fmt::format("--option={}=", name_of_option(option)));
  }
  for (const std::string& option : wanted.options) words.push_back("--option=" + option);
  Pod::command(words, variables);
  pod.note(kSetUp, json::serialize(record));
}

}  // namespace matriarch::pod
