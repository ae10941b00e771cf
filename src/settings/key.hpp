// One row holds everything about a key: its purpose, the field that it fills, how it is validated and applied, its
// environment variable, and how it differs from Patroni's. The reader, --validate-config, the environment and the
// manual all use these rows.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "settings/field.hpp"
#include "settings/schema_checks.hpp"

namespace matriarch::settings {

enum class Support {
  kSupported,
  kDiffers,   // supported; `note` says what is different from Patroni
  kNoEffect,  // accepted with a warning; `note` says why ignoring it is harmless
  kRefused,   // an error, because ignoring the key would do something other than asked
};

enum class Apply { kReload, kPostgresRestart, kAgentRestart, kBootstrap, kDynamicOnly };

// How the text of an environment variable is parsed. kNone: the key has no variable.
enum class Reading { kNone, kText, kInteger, kReal, kBoolean, kList, kMapping, kFormat };

struct Traits {
  std::string default_text = {};  // for keys without a field to take it from
  Reading variable = Reading::kNone;
  Check check = {};        // of --validate-config, in Patroni's words
  bool mandatory = false;  // if its section is present
  Support support = Support::kSupported;
  std::string_view note = {};
  std::string_view new_name = {};  // for an old name, which is used only if this new name is absent
};

// `path` is dotted; "*" stands for any one name, a last "**" for everything below (and for the thing itself).
struct Key {
  std::string_view path;
  std::string_view type;  // for the manual: "string", "host:port", ...
  Apply apply;
  std::string_view about;  // for the manual
  Field field = {};        // none if it depends on other keys; its section's code reads it
  Traits more = {};

  std::string_view name() const;  // without the stars
  std::string default_text() const;
};

std::span<const Key> local_keys();
std::span<const Key> dynamic_keys();  // also valid below `bootstrap.dcs`

// Fills the fields of all keys that are directly in this section.
void fill(Reader& section, std::span<const Key> keys, model::Settings& settings);

}  // namespace matriarch::settings
