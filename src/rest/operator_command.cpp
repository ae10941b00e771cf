#include "rest/operator_command.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "model/json_fields.hpp"

namespace matriarch::rest {
namespace {

namespace json = boost::json;

struct Command {
  std::string_view name;
  bool is_for_a_member = false;
  bool asks_first = false;
  std::array<std::string_view, 3> options = {};
};
constexpr Command kCommands[] = {
    {.name = "switchover", .asks_first = true, .options = {"leader", "candidate", "scheduled"}},
    {.name = "failover", .asks_first = true, .options = {"candidate"}},
    {.name = "restart", .is_for_a_member = true, .asks_first = true, .options = {"scheduled"}},
    {.name = "reinit", .is_for_a_member = true, .asks_first = true},
    {.name = "reload", .is_for_a_member = true, .asks_first = true},
    {.name = "pause", .options = {"for", "reason"}},
    {.name = "resume"},
    {.name = "maintenance", .is_for_a_member = true, .options = {"for", "reason"}},
};

// One that begins with a dash would be taken for an option.
bool is_member(const model::Cluster& cluster, const std::string& name) {
  return !name.starts_with('-') && cluster.find(model::MemberName(name)) != nullptr;
}

}  // namespace

Checked<std::vector<std::string>> command_words(const json::object& body, const std::string& scope,
                                                const model::Cluster& cluster) {
  const std::string name = model::text_at(body, "command"), member = model::text_at(body, "member");
  const auto* command = std::find_if(std::begin(kCommands), std::end(kCommands),
                                     [&](const Command& known) { return known.name == name; });
  if (command == std::end(kCommands))
    return tl::unexpected(text(400, fmt::format("'{}' is no command of the dashboard", name)));
  std::vector<std::string> words{name, scope};
  if (command->is_for_a_member) {
    if (!is_member(cluster, member)) return tl::unexpected(text(404, fmt::format("there is no member '{}'", member)));
    words.push_back(member);
  }
  if (name == "maintenance") words.emplace_back(model::flag_at(body, "on") ? "on" : "off");
  for (const auto option : command->options) {
    const std::string value = option.empty() ? std::string() : model::text_at(body, option);
    if (!value.empty()) words.push_back(fmt::format("--{}={}", option, value));
  }
  if (command->asks_first) words.emplace_back("--force");
  if (model::flag_at(body, "dry_run")) words.emplace_back("--dry-run");
  words.emplace_back("--json");
  return words;
}

}  // namespace matriarch::rest
