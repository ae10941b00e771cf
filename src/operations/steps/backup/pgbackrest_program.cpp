#include "operations/steps/backup/pgbackrest_program.hpp"

#include "model/json_fields.hpp"
#include "settings/environment.hpp"
#include "system/file.hpp"

namespace matriarch::operations {

Words PgBackRestProgram::command(Words words) const {
  words.insert(words.begin(), {"pgbackrest", "--stanza=" + stanza_, "--log-level-console=off",
                               "--log-level-stderr=detail", "--no-log-timestamp"});
  return words;
}

// A repository that is only being tested has a configuration file of its own.
Words PgBackRestProgram::own_environment() const {
  const std::string file = settings::variable(node_.source.environment, "PGBACKREST_CONFIG");
  return file.empty() ? Words() : Words{"PGBACKREST_CONFIG=" + file};
}

// The options keep the user's timeouts from aborting a backup.
Words PgBackRestProgram::environment_for_server() const {
  Words environment = own_environment();
  environment.insert(environment.end(), {"PGPASSWORD=" + node_.settings.postgresql.superuser.password,
                                         "PGOPTIONS=" + node_.login()["options"]});
  return environment;
}

void PgBackRestProgram::call(Words words, model::Milliseconds limit) const {
  run(command(std::move(words)), {.environment = own_environment(), .limit = limit, .on_error_line = tell_share});
}

void PgBackRestProgram::with_server(Words words, std::function<void()> watch) const {
  run(command(std::move(words)),
      {.environment = environment_for_server(), .on_error_line = tell_share, .watch = std::move(watch)});
}

// Through a file: the list of an archive is longer than what run() keeps.
std::string PgBackRestProgram::read(Words words, model::Milliseconds limit) const {
  const Scratch scratch;
  const std::string failure = failure_of([&] {
    run_into(scratch.path() / "output", command(std::move(words)), {.environment = own_environment(), .limit = limit});
  });
  if (!failure.empty()) throw Failure("could not read the repository: " + failure);
  return must(system::read_file(scratch.path() / "output", 1U << 30U));
}

Stanza PgBackRestProgram::info(model::Milliseconds limit) const {
  return parse_info(read({"--repo=1", "--output=json", "info"}, limit));
}

std::string PgBackRestProgram::text_of_listing(Words words, model::Milliseconds limit) const {
  words.insert(words.begin(), {"--repo=1", "--output=json", "repo-ls"});
  return read(std::move(words), limit);
}

Listing PgBackRestProgram::list(Words words, model::Milliseconds limit) const {
  return parse_listing(text_of_listing(std::move(words), limit));
}

// "... DETAIL: backup file /data/base/1/2 (8KB, 41.50%) checksum ..."
void tell_share(std::string_view line) {
  const auto end = line.find("%)");
  if (end == std::string_view::npos) return;
  const auto begin = line.rfind(' ', end) + 1;
  tell_progress(fmt::format("{} % of the files", line.substr(begin, std::min(end, line.find('.', begin)) - begin)));
}

void add_options(Words& words, const std::string& prefix, const json::object& options, const Words& names) {
  for (const std::string& name : names) {
    const std::string value = text_at(options, name);
    if (!value.empty() && value != "n")
      words.push_back(fmt::format("--{}{}{}", prefix, name, value == "y" ? "" : "=" + value));
  }
}

}  // namespace matriarch::operations
