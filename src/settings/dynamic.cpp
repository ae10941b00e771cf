#include "settings/dynamic.hpp"

#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <tuple>

#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "model/json_text.hpp"
#include "model/slots.hpp"
#include "model/timestamp.hpp"
#include "model/watchdog_timeout.hpp"
#include "settings/locked_commands.hpp"
#include "settings/postgresql_section.hpp"
#include "settings/reader.hpp"
#include "settings/support.hpp"
#include "settings/timing.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;
using model::Milliseconds;

// What a node looks up for itself: a value that does not parse has its default.
class Document {
 public:
  Document(const json::object& document, Complaints& fallbacks) : document_(document), fallbacks_(fallbacks) {}

  // Null counts as absent.
  const json::value* find(std::string_view key) const {
    const json::value* value = document_.if_contains(key);
    return value == nullptr || value->is_null() ? nullptr : value;
  }

  void fall_back(std::string_view key, const json::value& value, std::string wrong, std::string_view used) {
    fallbacks_.push_back({.severity = Severity::kWarning,
                          .path = std::string(key),
                          .value = shown_value(key, value),
                          .wrong = std::move(wrong),
                          .right = fmt::format("{} is used", used)});
  }

 private:
  const json::object& document_;
  Complaints& fallbacks_;
};

model::SynchronousMode read_synchronous_mode(Document& document) {
  const json::value* value = document.find("synchronous_mode");
  if (value == nullptr) return model::SynchronousMode::kOff;
  if (const auto flag = parse_bool(*value)) return *flag ? model::SynchronousMode::kOn : model::SynchronousMode::kOff;
  const std::string word = lower_case(value->is_string() ? std::string(value->get_string()) : std::string());
  if (word == "quorum") return model::SynchronousMode::kQuorum;
  document.fall_back("synchronous_mode", *value, "is not a boolean or quorum", "false");
  return model::SynchronousMode::kOff;
}

// A standby cluster has at least one of host, port, restore_command.
std::optional<model::StandbyClusterSettings> read_standby_cluster(Document& document, Complaints& complaints) {
  const json::value* value = document.find("standby_cluster");
  if (value == nullptr || !is_truthy(*value)) return std::nullopt;
  if (!value->is_object()) {
    document.fall_back("standby_cluster", *value, "is not a dictionary", "no standby cluster");
    return std::nullopt;
  }
  const json::object& section = value->get_object();
  const auto truthy = [&](const char* key) { return section.contains(key) && is_truthy(section.at(key)); };
  if (!truthy("host") && !truthy("port") && !truthy("restore_command")) return std::nullopt;
  Reader reader(value, "standby_cluster", complaints);
  const auto scalar = [&](const char* key) {
    const json::value* found = reader.find(key);
    if (found != nullptr && found->is_structured()) reader.wrong(key, "is not a string");
    return found == nullptr || found->is_structured() ? std::string() : model::comparison_text(*found);
  };
  model::StandbyClusterSettings settings{.host = scalar("host"),
                                         .port = scalar("port"),
                                         .restore_command = scalar("restore_command"),
                                         .archive_cleanup_command = scalar("archive_cleanup_command"),
                                         .recovery_min_apply_delay = scalar("recovery_min_apply_delay"),
                                         .create_replica_methods = reader.texts("create_replica_methods")};
  if (section.contains("primary_slot_name")) {
    if (!reader.has("primary_slot_name")) reader.wrong("primary_slot_name", "is null", "omit the key to use no slot");
    settings.primary_slot_name = scalar("primary_slot_name");
  }
  return settings;
}

bool is_slot_name(std::string_view name) {
  return !name.empty() && name.size() <= 63 && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string_view::npos;
}

json::object read_slots(Document& document) {
  json::object slots;
  for (const char* key : {"permanent_replication_slots", "permanent_slots", "slots"}) {
    const json::value* value = document.find(key);
    if (value == nullptr || !is_truthy(*value)) continue;
    if (!value->is_object()) {
      document.fall_back(key, *value, "is not a dictionary", "no permanent slot");
      return slots;
    }
    for (const auto& [name, properties] : value->get_object()) {
      if (is_slot_name(name)) slots[name] = properties;
      else document.fall_back(fmt::format("{}.{}", key, std::string_view(name)), properties, "is not a valid replication slot name", "nothing");
    }
    return slots;
  }
  return slots;
}

json::array read_ignore_slots(Document& document) {
  json::array matchers;
  const json::value* value = document.find("ignore_slots");
  if (value == nullptr) return matchers;
  if (!value->is_array()) {
    document.fall_back("ignore_slots", *value, "is not a list", "nothing");
    return matchers;
  }
  for (const auto& item : value->get_array()) {
    if (item.is_object()) matchers.push_back(item);
    else document.fall_back("ignore_slots", item, "is not a dictionary", "nothing");
  }
  return matchers;
}

model::MaintenanceNote read_note(const json::value& value, const std::string& path, Complaints& complaints) {
  Reader reader(&value, path, complaints);
  model::MaintenanceNote note{.by = reader.text("by"), .reason = reader.text("reason")};
  const std::string until = reader.text("until");
  if (!until.empty()) note.until = model::parse_timestamp(until);
  if (!until.empty() && !note.until) reader.wrong("until", "is not a timestamp with a time zone", "write it as 2030-03-04T05:06:07+00:00");
  return note;
}

// Our own section. Patroni nodes do not read it; a mistake in it spoils nothing else.
void read_own_section(const json::object& object, Accepted& accepted) {
  model::DynamicSettings& settings = accepted.settings;
  Complaints mistakes;
  const json::value* section = object.if_contains("matriarch");
  if (section == nullptr || !section->is_object()) return;
  if (const json::value* pause = section->get_object().if_contains("pause"); pause && !pause->is_null()) {
    settings.pause_note = read_note(*pause, "matriarch.pause", mistakes);
  }
  if (const json::value* primary = section->get_object().if_contains("paused_primary"); primary && primary->is_string()) {
    settings.paused_primary = model::MemberName(std::string(primary->get_string()));
  }
  Reader members(section->get_object().if_contains("maintenance"), "matriarch.maintenance", mistakes);
  for (const auto& [name, note] : members.object()) {
    if (!note.is_null()) settings.maintenance[model::MemberName(name)] = read_note(note, members.path_of(name), mistakes);
  }
  Reader readers(section->get_object().if_contains("read_only"), "matriarch.read_only", mistakes);
  for (const auto& [name, longest] : readers.object()) {
    if (!longest.is_null()) settings.read_only[model::MemberName(name)] = readers.duration(name, kUsualLongestReport, std::chrono::seconds(1), kMostLongestReport);
  }
  Reader health(section->get_object().if_contains("health"), "matriarch.health", mistakes);
  if (health.has("unresponsive_after")) {
    const Milliseconds given = health.duration("unresponsive_after", Milliseconds(-1), Milliseconds(0), std::chrono::hours(24));
    if (given.count() >= 0) settings.unresponsive_after = given;
  }
  for (Complaint& mistake : mistakes) {
    mistake.severity = Severity::kWarning;
    accepted.fallbacks.push_back(std::move(mistake));
  }
}

// The keys of the table that have a field, and that only this document may have.
void read_fields(const json::object& document, model::Settings& settings, Complaints& fallbacks) {
  static const std::vector<Key> keys = [] {
    std::vector<Key> own(dynamic_keys().begin(), dynamic_keys().end());
    std::erase_if(own, [](const Key& key) { return key.apply != Apply::kDynamicOnly; });
    return own;
  }();
  Complaints mistakes;
  Reader root(document, "", mistakes);
  fill(root, keys, settings);
  for (const char* path : {"postgresql", "matriarch", "matriarch.backup", "matriarch.failover", "matriarch.health"}) {
    Reader section(model::find_by_path(document, path), path, mistakes);
    fill(section, keys, settings);
  }
  for (Complaint& mistake : mistakes) {
    if (mistake.severity == Severity::kWarning || mistake.path == "postgresql") continue;  // text for a boolean is nothing unusual here
    mistake.severity = Severity::kWarning;
    if (const Key* key = find_key(keys, mistake.path); key && key->field) {
      if ((mistake.path.starts_with("matriarch.") && !mistake.right.empty()) || mistake.about == Complaint::About::kChoiceOfWords) mistake.wrong += " (" + mistake.right + ")";
      mistake.right = fmt::format("{} is used", key->field.shown(settings));
    }
    fallbacks.push_back(std::move(mistake));
  }
}

void read_own_keys(const json::object& object, Accepted& accepted, Complaints& errors) {
  model::Settings whole;
  whole.dynamic = std::move(accepted.settings);
  read_fields(object, whole, accepted.fallbacks);
  accepted.settings = std::move(whole.dynamic);
  model::DynamicSettings& settings = accepted.settings;
  Document document(object, accepted.fallbacks);
  settings.primary_stop_timeout = std::max(settings.primary_stop_timeout, Milliseconds(0));
  settings.synchronous_mode = read_synchronous_mode(document);
  settings.synchronous_node_count = std::max(settings.synchronous_node_count, settings.synchronous_mode_strict ? 1 : 0);
  settings.slots = read_slots(document);
  settings.ignore_slots = read_ignore_slots(document);
  settings.standby_cluster = read_standby_cluster(document, errors);
  read_own_section(object, accepted);
}

// A `postgresql` or `parameters` that is no mapping, or a setting that is no scalar, is what every node rejects.
bool rejects(const Complaint& complaint) {
  return complaint.severity == Severity::kError &&
         (complaint.path == "postgresql" || complaint.path == "postgresql.parameters" ||
          complaint.path.starts_with("postgresql.parameters"));
}

void check_postgresql(const json::object& document, Accepted& accepted, Complaints& errors) {
  Complaints complaints;
  check_dynamic_postgresql(document.if_contains("postgresql"), "postgresql", complaints);
  for (Complaint& complaint : complaints) {
    if (rejects(complaint)) {
      errors.push_back(std::move(complaint));
      continue;
    }
    const bool was_error = complaint.severity == Severity::kError;
    complaint.severity = Severity::kWarning;
    if (was_error && complaint.right.empty()) complaint.right = "it is ignored";
    (was_error ? accepted.fallbacks : accepted.warnings).push_back(std::move(complaint));
  }
}

// JSON has no such numbers; one can only come from a YAML file.
void refuse_infinite(const json::value& value, const std::string& path, Complaints& errors) {
  if (value.is_double() && !std::isfinite(value.get_double())) {
    errors.push_back({.path = path, .value = shown_value(path, value), .wrong = "is not a finite number"});
  } else if (value.is_object()) {
    for (const auto& [key, item] : value.get_object()) {
      refuse_infinite(item, path.empty() ? std::string(key) : fmt::format("{}.{}", path, std::string_view(key)), errors);
    }
  } else if (value.is_array()) {
    for (const auto& item : value.get_array()) refuse_infinite(item, path, errors);
  }
}

void check_names(const json::object& document, Accepted& accepted, Complaints& errors) {
  const auto methods = replica_methods_of(model::object_at(document, "postgresql"));
  const auto is_method = [&](std::string_view path) {
    constexpr std::string_view kPrefix = "postgresql.";
    return path.starts_with(kPrefix) && methods.contains(std::string(path.substr(kPrefix.size())));
  };
  Complaints complaints;
  check_keys(document, {.keys = dynamic_keys(), .is_known = is_method}, complaints);
  for (Complaint& complaint : complaints) (complaint.severity == Severity::kError ? errors : accepted.warnings).push_back(std::move(complaint));
}

// What a document says that is not done: values with a default in their place, and settings that no PostgreSQL takes.
Complaints without_effect(const json::object& document, const Accepted& accepted) {
  Complaints found;
  for (Complaint complaint : accepted.fallbacks) {
    complaint.right.clear();  // what is used instead
    found.push_back(std::move(complaint));
  }
  check_settings_for_postgresql(model::object_at(document, "postgresql"), "postgresql", found);
  for (const auto& [name, definition] : accepted.settings.slots) {
    if (model::read_permanent_slot(definition)) continue;
    const std::string path = fmt::format("slots.{}", std::string_view(name));
    found.push_back({.path = path, .value = shown_value(path, definition), .wrong = "is not a valid slot definition", .right = "expected type: physical, or type: logical with database and plugin"});
  }
  const json::object ours{{"matriarch", model::object_at(document, "matriarch")}};
  check_keys(ours, {.keys = dynamic_keys(), .strict = true}, found);
  return found;
}

bool sorts_before(const Complaint& a, const Complaint& b) { return std::tie(a.path, a.value, a.wrong) < std::tie(b.path, b.value, b.wrong); }

}  // namespace

model::Tags in_maintenance(model::Tags tags) {
  for (const char* tag : {"nofailover", "nosync", "noloadbalance"}) tags.custom[tag] = true;
  for (const char* tag : {"clonefrom", "failover_priority", "sync_priority"}) tags.custom.erase(tag);
  return tags;
}

model::Tags as_read_only(model::Tags tags) {
  for (const char* tag : {"read_only", "nofailover", "nosync"}) tags.custom[tag] = true;
  for (const char* tag : {"failover_priority", "sync_priority"}) tags.custom.erase(tag);
  return tags;
}

std::expected<Accepted, Complaints> accept_dynamic(const json::object& document, TimingLimits limits) {
  Accepted accepted;
  Complaints errors;
  refuse_infinite(document, {}, errors);
  auto timing = read_timing(document, limits);
  if (timing) {
    accepted.settings.timing = timing->timing;
    accepted.warnings = std::move(timing->warnings);
  } else {
    errors.insert(errors.end(), timing.error().begin(), timing.error().end());
  }
  check_names(document, accepted, errors);
  check_postgresql(document, accepted, errors);
  read_own_keys(document, accepted, errors);
  if (!errors.empty()) return std::unexpected(std::move(errors));
  accepted.settings.document = document;
  return accepted;
}

bool can_be_stored(const json::object& document) { return model::read_json(model::write_json(document), 1 << 20).has_value(); }

// Each process of PostgreSQL sorts all its parameters anew for each one that it does not know: with 30,000, none serves any more.
static Complaints refuse_size(const json::object& before, const json::object& after) {
  constexpr std::size_t kMostParameters = 1000;
  const auto parameters_in = [](const json::object& document) {
    std::size_t count = 0;
    for (const auto& [key, section] : model::object_at(document, "postgresql")) count += key.starts_with("parameters") && section.is_object() ? section.get_object().size() : 0;
    return count;
  };
  if (!can_be_stored(after)) return {{.wrong = kCannotBeStored}};
  if (parameters_in(after) <= std::max(kMostParameters, parameters_in(before))) return {};
  return {{.path = "postgresql.parameters", .wrong = fmt::format("has {} parameters", parameters_in(after)), .right = fmt::format("expected at most {}", kMostParameters)}};
}

Complaints refuse_change(const json::object& before, const json::object& after, TimingLimits limits, bool lock_commands) {
  if (Complaints size = refuse_size(before, after); !size.empty()) return size;
  if (Complaints commands = lock_commands ? refuse_commands(before, after) : Complaints(); !commands.empty()) return commands;
  const auto wanted = accept_dynamic(after, limits);
  if (!wanted) return wanted.error();
  const auto present = accept_dynamic(before, limits);
  if (present && !wanted->settings.backup.stanza.empty() && wanted->settings.backup.generation < present->settings.backup.generation) {
    return {{.path = "matriarch.backup.generation", .wrong = "must not decrease, or the repository would refuse this cluster's WAL",
             .right = fmt::format("keep it at {}", present->settings.backup.generation)}};
  }
  Complaints old_mistakes = present ? without_effect(before, *present) : Complaints{};
  std::sort(old_mistakes.begin(), old_mistakes.end(), sorts_before);
  Complaints refused;
  for (Complaint complaint : without_effect(after, *wanted)) {
    if (std::binary_search(old_mistakes.begin(), old_mistakes.end(), complaint, sorts_before)) continue;
    complaint.severity = Severity::kError;
    refused.push_back(std::move(complaint));
  }
  return refused;
}

Complaints refuse_change(const json::object& before, const json::object& after, TimingLimits limits, const model::Settings& node) {
  Complaints refused = refuse_change(before, after, limits, node.lock_commands);
  if (!refused.empty() || node.watchdog.mode != model::WatchdogMode::kRequired) return refused;
  const auto is_too_slow = [&](const json::object& document) {
    const auto accepted = accept_dynamic(document, limits);
    return accepted && accepted->settings.timing.loop_wait > model::watchdog_timeout(accepted->settings.timing.ttl, node.watchdog.safety_margin);
  };
  if (!is_too_slow(after) || is_too_slow(before)) return {};
  return {{.path = "loop_wait", .wrong = "would exceed the timeout of the required watchdog, so that no member could be promoted",
           .right = "lower loop_wait or raise ttl"}};
}

}  // namespace matriarch::settings
