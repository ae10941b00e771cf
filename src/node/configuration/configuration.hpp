// The configuration of this process: read once, read again on request, merged with the dynamic document.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "model/settings.hpp"
#include "settings/effective.hpp"
#include "settings/local.hpp"

namespace matriarch::node {

// A file that is empty or does not exist stands for the environment alone; kEnvironment for it among the arguments of processes.
inline constexpr const char* kEnvironment = "-";

settings::Environment process_environment();
// Whether the variables PATRONI_* (MATRIARCH_*) alone say anything.
bool names_configuration(const settings::Environment& environment);
// Why this file or directory cannot be taken, with its name. One that does not exist can, where the environment speaks instead.
std::optional<std::string> why_unusable(const std::string& path, const settings::Environment& environment);

class Configuration {
 public:
  // Reads the file (or directory; empty or missing: the environment alone). The error is every complaint, one a line.
  static std::expected<Configuration, std::string> read(const std::string& path, settings::Purpose purpose);
  static std::expected<Configuration, std::string> read(settings::LocalSource source, settings::Purpose purpose);

  std::shared_ptr<const model::Settings> settings() const { return settings_; }
  // With the store that the cluster is to move to; null: there is none, or this node is there.
  std::shared_ptr<const model::Settings> next() const { return loaded_.has_moved ? nullptr : other_; }
  // With the embedded store, be it the one in use, the next or the former one; null: it is none of them.
  std::shared_ptr<const model::Settings> with_embedded_store() const;
  // Of the next or former store; empty: no move is configured.
  std::string other_store_section() const;
  // One line each; for the log of whoever starts.
  const std::vector<std::string>& warnings() const { return warnings_; }
  const std::string& path() const { return source_.path; }
  const settings::LocalSource& source() const { return source_; }
  // So that no callback or script finds passwords in its environment. Before there are other threads.
  void clear_environment() const;

  // The effective settings for a document from the store (nothing: the one accepted last). `reread` reads the local
  // sources again first. On error nothing changes.
  std::expected<std::shared_ptr<const model::Settings>, std::string> make(std::optional<boost::json::object> document, bool reread);
  // For whatever is made from now on.
  void set_neighbours(model::Neighbours neighbours) { circumstances_.neighbours = neighbours; }
  // How the times in force differ from those that were asked for, as far as that is new since the last call or reading.
  std::vector<std::string> take_new_adjustments();

 private:
  std::vector<std::string> take_cached_document();  // returns what went wrong

  settings::LocalSource source_;
  settings::Loaded loaded_;
  std::optional<std::string> noted_programs_;
  settings::Circumstances circumstances_;
  settings::DynamicSources dynamic_;
  std::shared_ptr<const model::Settings> settings_, other_;
  std::vector<std::string> warnings_;
  settings::Complaints adjustments_;
};

// Where the run directory may be: settings.run_dir, else /run/matriarch/SCOPE-NAME, else beside PGDATA.
std::vector<std::string> run_directories(const model::Settings& settings);
// The first of them that can be used; created 0700.
std::expected<std::string, std::string> make_run_directory(const model::Settings& settings);

// Names the section of the store that this node has moved to, while its configuration still has two.
std::string moved_note(const std::string& run_directory);

// Where the agent of this node reaches the store of this node.
std::string store_socket(const std::string& run_directory);

}  // namespace matriarch::node
