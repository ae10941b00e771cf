#include "postgres/formats/owned_settings.hpp"

#include "model/guc_table.hpp"
#include "model/quantity.hpp"
#include "model/shared_parameters.hpp"
#include "postgres/formats/config_text.hpp"

namespace matriarch::postgres {

std::set<std::string> owned_settings_in(std::string_view auto_conf, const model::DynamicSettings& dynamic,
                                        bool needs_feedback) {
  if (dynamic.pause) return {};
  const auto is_owned = [&](const std::string& name) {
    if (name == "synchronous_standby_names") return dynamic.synchronous();
    if (name == "synchronized_standby_slots") return dynamic.manages_standby_slots();
    if (name == "restart_after_crash") return dynamic.synchronous() && dynamic.synchronous_mode_strict;
    // Who switches it on has reasons that outlast ours.
    if (name == "hot_standby_feedback")
      return needs_feedback && !model::parse_boolean(written_parameter(auto_conf, name)).value_or(false);
    // The command line wins, but the server would ask for a restart that changes nothing.
    if (const auto* shared = model::find_shared_parameter(name)) return shared->on_command_line;
    return model::is_recovery_guc(name);
  };
  auto names = settings_in(auto_conf);
  std::erase_if(names, [&](const std::string& name) { return !is_owned(name); });
  return names;
}

}  // namespace matriarch::postgres
