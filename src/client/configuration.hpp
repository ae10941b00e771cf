// Which configuration a command uses, and what it says (docs/reference/ctl.md, "Configuration").
#pragma once

#include <optional>
#include <string>

#include "model/settings.hpp"
#include "settings/local.hpp"

namespace matriarch::client {

struct GlobalOptions {
  std::optional<std::string> config_file, dcs_url;
  bool insecure = false;
  std::optional<settings::LocalSource> of_service = {};  // counts in place of any other configuration
};

struct Configuration {
  model::Settings settings;
  // Of a member that is asked instead of the store: by `-d https://HOST:8008`, or because nothing else can be read here.
  std::string api_url;
  std::optional<model::Settings> next = {};  // with the store that next_store names
};

// The file and the environment as they are written. Throws Failure when a file that was named is not readable.
settings::Loaded load_local(const GlobalOptions& options, const settings::Environment& environment, bool patroni_name);

// Throws Failure: the file is not readable, the content is wrong, or no store is configured.
Configuration load_configuration(const GlobalOptions& options, const settings::Environment& environment, bool patroni_name);

}  // namespace matriarch::client
