// The systemd unit that runs Patroni on this host. One drop-in makes it run Matriarch instead, so its name, user,
// environment and dependencies are kept, and the two programs can never run at the same time.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "host/programs.hpp"
#include "settings/local.hpp"

namespace matriarch::host {

struct PatroniUnit {
  enum class Runs { kNothing, kPatroni, kMatriarch, kOther };

  std::string name;  // patroni@15-main.service
  std::string user;  // empty: root
  Runs runs = Runs::kNothing;
  bool has_drop_in = false;
  bool is_enabled = false;
  bool says_master = false;      // passes the role "master" to callbacks, like Patroni before version 4
  std::string program;           // what the unit starts without the drop-in
  std::string stop_hook;         // a program other than kill that the unit runs when it stops, if any
  settings::LocalSource source;  // with the environment of the unit's process, which only root can read
  std::string directory;         // the working directory of that process

  std::string drop_in() const;
  // True if the unit starts Patroni itself or through Python. Anything else that a wrapper does would be lost.
  bool starts_patroni_directly() const;
};

// The names of the units that have the drop-in.
std::set<std::string> migrated_units();
// The migrated units, and the units that run Patroni or are named after it. Empty without systemd.
Result<std::vector<PatroniUnit>> patroni_units();

// The environment with which a process was started. Only root can read that of another user.
settings::Environment environment_of(const std::string& pid);

// Returns the configuration file named on Patroni's command line, an empty string if there is none, or nothing if the
// process is not Patroni.
std::optional<std::string> patroni_file_in(const std::vector<std::string>& arguments);

// `command` is the value of ExecStart.
std::string drop_in_text(const PatroniUnit& unit, const std::string& command);

// Each of these two functions restarts the unit in a single systemd job, which continues if the caller is interrupted.
Result<void> switch_to_matriarch(const PatroniUnit& unit, const std::string& command);
// Leaves part of the drop-in in place, so that the unit can still be found if Patroni does not start.
Result<void> switch_to_patroni(const PatroniUnit& unit);
// True if the unit's program has exited and systemd will not restart it.
bool has_ended(const PatroniUnit& unit);
Result<void> remove_drop_in(const PatroniUnit& unit);

}  // namespace matriarch::host
