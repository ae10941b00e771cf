#include "settings/validate.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <set>

#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "settings/effective.hpp"
#include "settings/key.hpp"
#include "settings/postgresql_section.hpp"
#include "settings/reader.hpp"
#include "settings/schema_checks.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;

struct Row {
  std::string path;
  bool mandatory;  // within its section, if that is there
  Check check;
};
using Rows = std::vector<Row>;

Check exclusive(const char* first, const char* second) {
  return [=](const CheckContext& context, const std::string& path, const json::value& value) {
    if (value.is_object() && value.get_object().contains(first) && value.get_object().contains(second)) {
      context.complaints.push_back({.path = path, .wrong = fmt::format("Multiple of ('{}', '{}') provided", first, second)});
    }
  };
}

// One line for each alternative that could have been given.
Check at_least_one_of(std::vector<const char*> keys) {
  return [keys = std::move(keys)](const CheckContext& context, const std::string& path, const json::value& value) {
    if (!value.is_object()) return;
    if (std::any_of(keys.begin(), keys.end(), [&](const char* key) { return value.get_object().contains(key); })) return;
    for (const char* key : keys) context.complaints.push_back({.path = fmt::format("{}.{}", path, key), .wrong = "is not defined."});
  };
}

// What must hold of whole sections, before any of their keys.
const Rows& sections() {
  const auto endpoints = at_least_one_of({"host", "hosts", "srv", "srv_suffix", "url", "proxy"});
  static const Rows rows{
      {"log", false, is_mapping()},
      {"ctl", false, is_mapping()},
      {"restapi", true, is_mapping()},
      {"restapi.authentication", false, is_mapping()},
      {"bootstrap", false, is_mapping()},
      {"bootstrap.dcs.standby_cluster", false, is_mapping()},
      {"bootstrap.dcs.standby_cluster", false, at_least_one_of({"host", "port", "restore_command"})},
      {"bootstrap.dcs.postgresql", false, is_mapping()},
      {"etcd", false, is_mapping()},
      {"etcd", false, endpoints},
      {"etcd3", false, is_mapping()},
      {"etcd3", false, endpoints},
      {"raft", false, is_mapping()},
      {"postgresql", true, is_mapping()},
      {"postgresql.authentication", true, is_mapping()},
      {"postgresql.authentication.replication", true, is_mapping()},
      {"postgresql.authentication.superuser", true, is_mapping()},
      {"postgresql.authentication.rewind", false, is_mapping()},
      {"postgresql.bin_name", false, is_mapping()},
      {"watchdog", false, is_mapping()},
      {"tags", false, is_mapping()},
      {"tags", false, exclusive("nofailover", "failover_priority")},
      {"tags", false, exclusive("nosync", "sync_priority")},
  };
  return rows;
}

// Every check of the table, in its order; a section comes before the first of its keys.
class Schema {
 public:
  Rows make() {
    for (const Key& key : local_keys()) {
      add({}, key);
      if (key.name() != "bootstrap.dcs") continue;
      for (const Key& dynamic : dynamic_keys()) add("bootstrap.dcs.", dynamic);
    }
    return std::move(rows_);
  }

 private:
  void add(std::string_view prefix, const Key& key) {
    if (!key.more.check) return;
    const std::string path = fmt::format("{}{}", prefix, key.name());
    for (std::size_t dot = path.find('.'); dot != std::string::npos; dot = path.find('.', dot + 1)) add_section(path.substr(0, dot));
    rows_.push_back({path, key.more.mandatory, key.more.check});
  }

  void add_section(const std::string& path) {
    if (!added_.insert(path).second) return;
    for (const Row& row : sections()) {
      if (row.path == path) rows_.push_back(row);
    }
  }

  Rows rows_;
  std::set<std::string> added_;
};

// --- running it ---

// The value at a path, and whether the mapping it would stand in is there.
struct Place {
  const json::value* value = nullptr;
  bool has_section = true;
};

Place place_of(const json::object& root, std::string_view path) {
  const json::object* object = &root;
  while (true) {
    const std::size_t dot = path.find('.');
    const json::value* value = object->if_contains(path.substr(0, dot));
    if (dot == std::string_view::npos) return {value, true};
    if (value == nullptr || !value->is_object()) return {nullptr, false};
    object = &value->get_object();
    path.remove_prefix(dot + 1);
  }
}

// One line for each store that could have been named.
void check_store_is_there(const json::object& local, Complaints& complaints) {
  for (const char* section : {"embedded", "raft", "etcd3", "etcd", "consul", "zookeeper", "kubernetes", "exhibitor"}) {
    if (local.contains(section)) return;
  }
  for (const char* supported : {"consul", "embedded", "etcd", "etcd3", "exhibitor", "kubernetes", "raft", "zookeeper"}) complaints.push_back({.path = supported, .wrong = "is not defined."});
}

bool is_left_empty(const json::value& value) { return value.is_null() || (value.is_array() && value.get_array().empty()); }

// Debian's stock file has such values.
void excuse(Complaints& complaints, std::size_t from) {
  for (Complaint& complaint : std::span(complaints).subspan(from)) {
    complaint.severity = Severity::kWarning;
    complaint.right = "this is only a warning, and the node will start";
  }
}

// What making settings complains of, where the schema has not complained already.
void add_other_complaints(Complaints of_settings, Complaints& complaints) {
  std::set<std::string> told;
  for (const Complaint& complaint : complaints) told.insert(complaint.path);
  const auto is_told = [&](const std::string& path) {
    return std::any_of(told.begin(), told.end(), [&](const std::string& other) { return path == other || path.starts_with(other + "."); });
  };
  for (Complaint& complaint : of_settings) {
    const bool is_missing_store = complaint.about == Complaint::About::kMissingStore;
    if (!is_missing_store && (complaint.path.empty() || !is_told(complaint.path))) complaints.push_back(std::move(complaint));
  }
}

void add_settings_for_postgresql(const json::object& local, Complaints& complaints) {
  const json::object& initial = model::object_at(model::object_at(local, "bootstrap"), "dcs");
  check_settings_for_postgresql(model::object_at(initial, "postgresql"), "bootstrap.dcs.postgresql", complaints);
  check_settings_for_postgresql(model::object_at(local, "postgresql"), "postgresql", complaints);
}

}  // namespace

// A section bootstrap belongs to a node whose `postgresql` was misspelt, or forgotten.
bool is_witness(const json::object& local) {
  return (local.contains("embedded") || local.contains("raft")) && !local.contains("postgresql") && !local.contains("bootstrap");
}

Complaints validate(const json::object& local, const Probes& probes, const ValidateRules& rules) {
  Complaints complaints;
  json::object root = local;
  if (json::object* postgresql = model::section_at(root, "postgresql")) {
    if (json::value& bin_dir = (*postgresql)["bin_dir"]; bin_dir.is_null()) bin_dir = "";
  }
  const bool is_a_witness = is_witness(local);  // needs no section but the store's, and no name
  Complaints of_settings = make_settings(local, {}, {.purpose = is_a_witness ? Purpose::kWitness : Purpose::kNode, .strict = rules.strict}).complaints;
  const CheckContext context{root, probes, rules, complaints};
  for (const Row& row : Schema().make()) {
    const Place place = place_of(root, row.path);
    const std::size_t before = complaints.size();
    if (place.value != nullptr) row.check(context, row.path, *place.value);
    else if (row.mandatory && place.has_section && !(is_a_witness && row.path.find('.') == std::string::npos)) complaints.push_back({.path = row.path, .wrong = "is not defined."});
    if (place.value != nullptr && is_left_empty(*place.value) && !has_errors(of_settings)) excuse(complaints, before);
  }
  check_store_is_there(local, complaints);
  add_other_complaints(std::move(of_settings), complaints);
  add_settings_for_postgresql(local, complaints);
  return complaints;
}

}  // namespace matriarch::settings
