// The checks of `--validate-config`: what a value must be, and the words for what it is not (docs/reference/configuration.md).
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "settings/complaint.hpp"

namespace matriarch::settings {

// Questions to the world that this room does not ask itself. An empty function: the check is left out (`--offline`).
struct Probes {
  std::function<bool(const std::string& host, std::uint16_t port)> accepts_connections;
  // Major version of DIR/NAME (or NAME in PATH when dir is empty): "15"; nothing when it cannot be run.
  std::function<std::optional<std::string>(const std::string& dir, const std::string& name)> postgres_major_version;
};

struct ValidateRules {
  bool ignore_listen_port = false;  // `-i`: a port in use is no problem
  bool check_files = true;          // data_dir, bin_dir, programs
  bool strict = false;              // unknown keys are errors, not warnings
};

// What a check may look at beside the value.
struct CheckContext {
  const boost::json::object& root;
  const Probes& probes;
  const ValidateRules& rules;
  Complaints& complaints;

  void fail(const std::string& path, const boost::json::value& value, std::string wrong) const;
  // "didn't pass validation: <reason>"
  void fail_validation(const std::string& path, const boost::json::value& value, std::string_view reason) const;
};

using Check = std::function<void(const CheckContext&, const std::string& path, const boost::json::value&)>;

Check is_string();
Check is_boolean();
Check is_integer();
Check is_mapping();
Check is_non_empty_list_of_strings();
Check is_non_empty_list_of_options();  // strings and mappings; a mapping in place of the list is accepted too
Check strict_integer(std::int64_t least, std::int64_t most);
// As text as well; with a unit when there is a base unit.
Check integer(std::int64_t least, std::int64_t most, std::string_view base_unit = {});
Check real_above_zero(bool zero_allowed = false);
Check one_of(std::vector<std::string_view> words, bool any_case = false);
Check address_to_connect();
Check address_to_reach();
Check address_to_listen();
Check addresses_to_listen();
Check list_of(const Check& item, bool comma_text);
Check is_member_name();
Check is_stack_size();
Check is_log_format();
Check is_synchronous_mode();
Check is_watchdog_mode();
// In seconds. The smallest that any cluster may have; what a Patroni neighbour needs beyond that is a warning.
Check time_of_at_least(double with_embedded, double otherwise);

}  // namespace matriarch::settings
