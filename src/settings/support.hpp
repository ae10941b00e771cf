// What the table of keys says of a configuration as it stands: unknown keys and their nearest neighbour, what is refused, what has no effect.
#pragma once

#include <boost/json.hpp>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "settings/complaint.hpp"
#include "settings/key.hpp"

namespace matriarch::settings {

// The row for a path; exact names win over "*", that over "**".
const Key* find_key(std::span<const Key> keys, std::string_view path);

struct KeyCheck {
  std::span<const Key> keys;
  std::string prefix;                              // put before each path: "bootstrap.dcs."
  bool strict = false;                             // unknown keys are errors
  std::span<const std::string_view> strict_sections = {};  // in these they always are
  std::function<bool(std::string_view)> is_known;  // further paths, such as the user's own replica methods; may be empty
};

// Complaints about the keys of a tree: unknown ones with the nearest known name, refused ones, ones without effect.
void check_keys(const boost::json::object& tree, const KeyCheck& check, Complaints& complaints);

inline constexpr std::string_view kWaitsForRestart = "the old value remains in effect until the service is restarted";
// A tree that was read again keeps what takes effect only when the agent starts; a warning tells of each key that changed.
void keep_until_restart(const boost::json::object& running, boost::json::object& read_again, Complaints& complaints);

// The nearest of `names`, at most a third of the word's letters (and at least one) away; nothing otherwise.
std::optional<std::string> nearest(std::string_view word, const std::vector<std::string>& names);

}  // namespace matriarch::settings
