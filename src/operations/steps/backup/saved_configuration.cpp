#include "operations/steps/backup/saved_configuration.hpp"

#include "operations/steps/access_file.hpp"
#include "postgres/formats/archive_command.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

constexpr const char* kSavedConfiguration = "matriarch.configuration";

void push_note(BackupTool& tool, const std::string& name, const std::string& text, const fs::path& data) {
  const Scratch scratch;
  must(system::write_atomically(scratch.path() / name, text));
  tool.push_wal(scratch.path() / name, data);
}

}  // namespace

void put_access_lines(json::object& dynamic, const std::string& key, std::string_view file) {
  if (are_shared(dynamic, key, file)) return;
  json::object& shared = model::make_section(dynamic, "postgresql");
  for (const char* role : {"_primary", "_replica", "_standby_leader"}) shared.erase(key + role);
  shared[key] = json::value_from(rules_in(file));
}

// The store is ahead of the files only until the agent has written them, and their reload triggers this step again.
void save_configuration(const Node& node) {
  const model::PostgresSettings& own = node.settings.postgresql;
  SavedConfiguration saved{
      node.dynamic,
      {own.superuser.username, own.replication.username, own.rewind.value_or(own.superuser).username},
      node.settings.vip.address,
      postgres::read_config(node.config_paths().auto_conf())};
  const Words files = ask(node.login(), "SELECT current_setting('hba_file'), current_setting('ident_file')").at(0);
  // Included files would come back as they were on the day of the backup, or not at all.
  put_access_lines(saved.dynamic, "pg_hba", written_out(local_files(), files[0]));
  if (fs::exists(files[1])) put_access_lines(saved.dynamic, "pg_ident", written_out(local_files(), files[1]));
  push_note(*backup_tool(node), kSavedConfiguration, model::write_json(encode(saved)), node.data());
}

std::optional<SavedConfiguration> saved_configuration(BackupTool& tool) {
  const Texts notes = tool.notes();
  const auto found = notes.find(kSavedConfiguration);
  if (found == notes.end()) return std::nullopt;
  const json::object saved = model::read_json_object(tool.read_note(found->second), 16U << 20U);
  if (model::object_at(saved, "dynamic").empty())
    throw Failure(fmt::format(
        "{} in the repository is corrupt: move it away to use the configuration in the backup instead", found->second));
  return decode<SavedConfiguration>(saved);
}

int take_repository_over(BackupTool& tool, const fs::path& data, int known) {
  const Texts notes = tool.notes();
  while (notes.contains(postgres::mark_of_successor(known))) ++known;
  push_note(tool, postgres::mark_of_successor(known), "A cluster that was made from these backups writes here now.\n",
            data);
  return known + 1;
}

}  // namespace matriarch::operations
