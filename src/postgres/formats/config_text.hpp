// The text of PostgreSQL's configuration files.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "model/derived_parameters.hpp"

namespace matriarch::postgres {

struct PostgresqlConf {
  model::DerivedParameters derived;                   // first, so that everything else wins
  std::string include;                                // file read before the rest
  std::map<std::string, std::string> parameters;
  std::string hba_file, ident_file;                   // empty: given among the parameters
  std::map<std::string, std::string> recovery;        // of a standby
};
// Header, derived parameters, include, sorted parameters as name = 'value' with ' and \ doubled, files, recovery section.
std::string render(const PostgresqlConf& conf);

// The parameters and recovery settings of a text from render(), without the derived ones.
std::map<std::string, std::string> written_parameters(std::string_view conf);
// The value that a text from render() gives to a parameter; empty: none.
std::string written_parameter(std::string_view conf, std::string_view name);

// pg_hba.conf, pg_ident.conf: the header and the lines as they are.
std::string render_lines(const std::vector<std::string>& lines);

// It comes from render().
bool is_rendered(std::string_view conf);

// The names that a file assigns to, in lower case; and the file without the lines for such names.
std::set<std::string> settings_in(std::string_view conf);
std::string without_settings(std::string_view conf, const std::set<std::string>& names);

// postgresql.auto.conf without the lines that assign settings of a standby (pg_basebackup -R and ALTER SYSTEM write
// them, and they would win over ours); nothing when there are none.
std::optional<std::string> without_recovery_settings(std::string_view auto_conf);

// The recovery settings to which a file gives a value that is not empty, in lower case.
std::set<std::string> recovery_settings_in(std::string_view conf);

}  // namespace matriarch::postgres
