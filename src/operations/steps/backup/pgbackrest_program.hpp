// Runs pgBackRest on this host, for the cluster's stanza. Everything throws Failure.
#pragma once

#include "operations/steps/backup/pgbackrest_output.hpp"

namespace matriarch::operations {

inline constexpr std::chrono::minutes kPatienceWithRepository{5};

class PgBackRestProgram {
 public:
  explicit PgBackRestProgram(const Node& node) : node_(node), stanza_(node.settings.dynamic.backup.stanza) {}

  const std::string& stanza() const { return stanza_; }
  Words command(Words words) const;
  Words own_environment() const;
  Words environment_for_server() const;

  void call(Words words, model::Milliseconds limit = kLongestStep) const;
  // For a command that logs in to PostgreSQL.
  void with_server(Words words, std::function<void()> watch = {}) const;
  // Returns what the command prints.
  std::string read(Words words, model::Milliseconds limit = kPatienceWithRepository) const;

  // Of the first repository.
  Stanza info(model::Milliseconds limit = kPatienceWithRepository) const;
  std::string text_of_listing(Words words, model::Milliseconds limit = kPatienceWithRepository) const;
  Listing list(Words words, model::Milliseconds limit = kPatienceWithRepository) const;

 private:
  const Node& node_;
  std::string stanza_;
};

// Reports the progress that a line of pgBackRest's log shows.
void tell_share(std::string_view line);
// Appends those of `options` that `names` lists, each as --PREFIXNAME=VALUE.
void add_options(Words& words, const std::string& prefix, const json::object& options, const Words& names);

}  // namespace matriarch::operations
