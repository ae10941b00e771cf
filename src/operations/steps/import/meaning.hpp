// The server settings that affect what a statement stores or returns. Settings of databases and roles count as
// definitions, and are copied with those.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

struct ServerSettings {
  Texts values;  // by the name in pg_settings
  Words hidden;  // overridden by a setting of the role that read them
};
// Adds what one session has read: the name, setting and source of each row of pg_settings.
void take_settings(const std::vector<Words>& rows, ServerSettings& settings);
// The settings of `wanted` that have a different value in `found`. A setting that is missing from either is not in
// force on that side, and is ignored.
Texts settings_that_differ(const Texts& wanted, const Texts& found);
// For `edit-config`, which reads a value as YAML.
std::string options_that_set(const Texts& settings);

// Records in the plan the settings that this cluster will copy, and in the findings those that it cannot.
void plan_settings(const Sides& sides, ImportFindings& found);
// Waits until the settings of the plan are in force in this cluster.
void await_settings(const Sides& sides);
// Describes the settings that differ between the sides, with the remedy. Empty if none differs.
std::string why_settings_differ(const Sides& sides);

}  // namespace matriarch::operations::importing
