// This member, as a step sees it.
#pragma once

#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>
#include <functional>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/postgres.hpp"
#include "model/settings.hpp"
#include "operations/model/step.hpp"
#include "operations/steps/session.hpp"
#include "postgres/files/config_files.hpp"
#include "postgres/files/server_files.hpp"
#include "postgres/formats/control_data.hpp"
#include "settings/local.hpp"
#include "system/error.hpp"
#include "system/fd.hpp"
#include "system/wait.hpp"

namespace matriarch::operations {

namespace fs = std::filesystem;
using model::text_at;
using postgres::major_version_in;
using postgres::real_path;
using namespace std::chrono_literals;

inline constexpr std::chrono::hours kLongestStep{24 * 7};

struct Running {
  Words environment = {};
  std::string directory = "/";
  model::Milliseconds limit = kLongestStep;
  std::function<void(std::string_view)> on_error_line = {};
  std::function<void()> watch = {};  // run() calls it every second; if it throws, the program is killed
  int output_file = -1;
};
// Runs a program and returns its output. If it fails, this throws Failure with the end of its error output.
std::string run(Words command, const Running& how = {});
// The progress line for system::Command::on_survivors.
std::string waiting_for_survivors(const std::string& names);
// As run(), for output of any length.
void run_into(const fs::path& file, Words command, Running how);
std::string last_lines(std::string_view text, std::size_t count);

// Reports the step's progress. The operator sees the latest such line.
void tell_progress(const std::string& text);
// For `matriarch events`, which needs no credentials, so never pass a message that may quote a row.
void tell_event(const std::string& kind, const json::object& details);
inline system::Wait waiting(model::Milliseconds limit, model::Milliseconds pause) {
  return {limit, pause, tell_progress};
}

// A new temporary directory, which is removed with this object.
class Scratch {
 public:
  Scratch();
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  ~Scratch();
  const fs::path& path() const { return path_; }

 private:
  fs::path path_;
};
// For a step's process that was killed.
void remove_scratch_of(pid_t process);

json::value read_json_file(const fs::path& file, std::size_t longest = 1U << 20U);
// Next to the data directory, on the same file system.
fs::path work_directory(const model::Settings& settings);
bool is_held(const model::Settings& settings);
// A file in the work directory, present while a member is held with the data that it had as a standby.
inline constexpr const char* kHeldAsStandby = "held-as-standby";
// Whether that data was promoted manually while the member was held.
bool was_promoted_by_hand(const model::Settings& settings);

struct Node {
  model::Settings settings;
  settings::LocalSource source;
  fs::path run_directory;
  std::function<std::string(std::uint64_t offset)> read_catalogs;  // of the primary; empty at their end
  std::string why_files_are_closed = {};                           // why the API may not change files; empty if it may
  StoreSeen store = {};
  fs::path work_elsewhere = {};   // for a node that does not exist yet
  std::string store_socket = {};  // of its embedded store, if it has one
  json::object dynamic = {};      // the dynamic configuration, as the store has it

  fs::path data() const { return real_path(settings.postgresql.data_dir); }
  fs::path work() const { return work_elsewhere.empty() ? work_directory(settings) : work_elsewhere; }
  fs::path bin_dir() const;
  postgres::ConfigPaths config_paths() const;
  // The connection parameters for this member's server, as the superuser.
  Login login(const std::string& database = {}) const;
  // The same parameters as environment variables, for PostgreSQL's programs.
  Words environment() const;
  Words databases() const;
  // Waits until no other step on this member has the lock of that name.
  system::Fd lock(const std::string& name) const;
};

model::ControlData control_of(const fs::path& bin_dir, const fs::path& data);
postgres::ControlFields control_lines(const fs::path& bin_dir, const fs::path& data);
// The value of a parameter, as a server on `data` would read it from `file`. Throws for a file that it refuses.
std::string configured_value(const fs::path& bin_dir, const fs::path& data, const fs::path& file,
                             const std::string& parameter);

}  // namespace matriarch::operations
