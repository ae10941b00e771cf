#include "settings/history.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "model/authorship.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/masks.hpp"
#include "model/timestamp.hpp"
#include "settings/path.hpp"
#include "settings/values.hpp"
#include "settings/what_changed.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;

constexpr std::chrono::seconds kAuthorIsToldWithin{30};

struct SeenVersion {
  model::WallTime at;
  json::value revision;
  json::object document, masked;
  std::string mark, by;
};

std::vector<SeenVersion> seen_versions(const std::vector<model::RecordedEvent>& records) {
  std::vector<SeenVersion> versions;
  for (const auto& record : records) {
    const auto document = model::read_json(model::text_at(record.details, "document"));
    if (!document || !document->is_object() || !record.details.contains("revision")) continue;
    if (!versions.empty() && versions.back().document == document->get_object()) continue;
    const json::object& whole = document->get_object();
    versions.push_back(
        {record.at, record.details.at("revision"), whole, model::with_masks(whole), model::mark_of(whole), {}});
  }
  return versions;
}

// The store reports the change, and the author reports to a member separately, slightly earlier or later. The edit is
// therefore credited to the version with the same mark that is closest in time.
void credit_author(const model::RecordedEvent& edit, std::vector<SeenVersion>& versions) {
  const std::string mark = model::text_at(edit.details, "mark");
  const auto distance = [&](const SeenVersion& version) -> std::chrono::microseconds {
    return version.mark == mark ? std::chrono::abs(version.at - edit.at) : kAuthorIsToldWithin;
  };
  const auto closest = std::ranges::min_element(versions, {}, distance);
  if (closest != versions.end() && distance(*closest) < kAuthorIsToldWithin && closest->by.empty())
    closest->by = model::text_at(edit.details, "by");
}

json::array secrets_changed(const SeenVersion& before, const SeenVersion& after) {
  const json::object visible = what_changed(before.masked, after.masked);
  json::array paths;
  for (const auto& change : what_changed(before.document, after.document)) {
    if (!visible.contains(change.key())) paths.emplace_back(change.key());
  }
  return paths;
}

void copy_key(std::string_view key, const json::object& from, json::object& to) {
  if (from.contains(key))
    to[key] = from.at(key);
  else
    to.erase(key);
}

bool names_a_source(const json::object& document) {
  const auto& section = model::object_at(document, "standby_cluster");
  const auto is_set = [&](const char* key) { return is_truthy(model::value_at(section, key)); };
  return is_set("host") || is_set("port") || is_set("restore_command");
}

json::object last_record_of(std::string_view kind, const std::vector<model::RecordedEvent>& records) {
  const auto last = std::ranges::find(records.rbegin(), records.rend(), kind, &model::RecordedEvent::kind);
  return last == records.rend() ? json::object() : last->details;
}

}  // namespace

std::vector<std::string> history_directories(const json::object& local, const model::Settings& settings) {
  const std::string named = model::text_at(model::object_at(local, "matriarch"), "history_dir");
  if (!named.empty()) return {whole_path(named)};
  std::vector<std::string> directories{settings.postgresql.data_dir + ".history"};
  // If PGDATA is a mount point, root owns its parent. The fallbacks are the home directories of our package, Debian and
  // Red Hat.
  for (const char* home : {"matriarch", "postgresql", "pgsql"})
    directories.push_back(fmt::format("/var/lib/{}/{}-{}.history", home, settings.scope, settings.name.text));
  return directories;
}

// A full book drops events of the kind that uses the most space. With three kinds, neither restarts ("found") nor
// pauses ("state") displace changes of settings.
model::RecordedEvent version_record(const model::ConfigKey& key, const model::ConfigKey* before) {
  model::RecordedEvent record;
  record.kind = "found";
  if (before != nullptr)
    record.kind = with_state_of(key.document, before->document) == key.document ? "state" : "settings";
  record.details = {{"revision", key.revision.value}, {"document", model::write_json(key.document)}};
  return record;
}

json::array versions_in(const std::vector<model::RecordedEvent>& records, Secrets secrets) {
  auto versions = seen_versions(records);
  for (const auto& record : records) {
    if (record.kind == "config_edited") credit_author(record, versions);
  }
  json::array rows;
  for (std::size_t i = 0; i < versions.size(); ++i) {
    rows.push_back(
        {{"version", versions[i].revision},
         {"at", model::format_timestamp(versions[i].at)},
         {"by", versions[i].by},
         {"document", model::write_json(secrets == Secrets::kShown ? versions[i].document : versions[i].masked)},
         {"secrets_changed", i == 0 ? json::array() : secrets_changed(versions[i - 1], versions[i])}});
  }
  return rows;
}

json::object members_in(const std::vector<model::RecordedEvent>& records) {
  return last_record_of("members", records);
}

json::object addresses_in(const std::vector<model::RecordedEvent>& records) {
  return last_record_of("addresses", records);
}

json::object with_state_of(const json::object& present, json::object old) {
  copy_key("pause", present, old);
  const bool has_other_site = model::find_by_path(present, "matriarch.other_site") != nullptr;
  if (has_other_site || names_a_source(present) != names_a_source(old)) copy_key("standby_cluster", present, old);
  json::object own = model::object_at(old, "matriarch");
  for (const char* key :
       {"pause", "maintenance", "read_only", "paused_primary", "api_login_optional", "other_site", "former_sites"})
    copy_key(key, model::object_at(present, "matriarch"), own);
  if (own == model::object_at(present, "matriarch"))
    copy_key("matriarch", present, old);
  else if (own.empty())
    old.erase("matriarch");
  else
    old["matriarch"] = std::move(own);
  return old;
}

}  // namespace matriarch::settings
