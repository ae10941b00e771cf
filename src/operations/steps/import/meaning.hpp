// The server's settings that decide what a statement stores or returns. Those of databases and roles are definitions,
// and come along with these.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

struct ServerSettings {
  Texts values;  // by the name in pg_settings
  Words hidden;  // by a setting of the role that has asked
};
// Adds what one session has read: the name, setting and source of each row of pg_settings.
void take_settings(const std::vector<Words>& rows, ServerSettings& settings);
// Those of `wanted` that have another value in `found`. One that either lacks is not in force there.
Texts settings_that_differ(const Texts& wanted, const Texts& found);
// For `edit-config`, which reads a value as YAML.
std::string options_that_set(const Texts& settings);

// Notes in the plan what this cluster is to take over, and in the findings what cannot be.
void plan_settings(const Sides& sides, ImportFindings& found);
// Until this cluster has the settings of the plan.
void await_settings(const Sides& sides);
// What differs between the sides, with its remedy; empty: nothing.
std::string why_settings_differ(const Sides& sides);

}  // namespace matriarch::operations::importing
