#include "store/kubernetes/records.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <tuple>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"

namespace matriarch::store::kubernetes {
namespace {

namespace json = boost::json;

constexpr std::array<std::string_view, 3> kOfSync{"leader", "quorum", "sync_standby"};
constexpr std::array<std::string_view, 2> kOfFence{"offer", "fenced"};
// Patroni keeps annotations that it does not know, also when it writes another leader. So "offer"
// and "fenced" count only while this annotation names the same leader as the record.
constexpr std::string_view kFenceOf = "fence_of";
constexpr std::array<std::string_view, 4> kOfFailover{"leader", "member", "site", "scheduled_at"};
constexpr std::array<std::string_view, 5> kOfStatus{"optime", "slots", "retain_slots", "current_site", "planned_ends"};
// Our own records on the configuration's object, and their annotations.
const std::map<std::string_view, std::string_view> kBesideConfig{{layout::kRoster, "matriarch-roster"},
                                                                 {layout::kOperation, "matriarch-operation"},
                                                                 {layout::kBackups, "matriarch-backups"},
                                                                 {layout::kHarms, "matriarch-harms"}};

// Ten years: adding more to a time point could overflow.
constexpr std::int64_t kLongestTtl = 315'360'000;

json::value number_or_text(const std::string& text) {
  const std::int64_t number = number_in(text);
  return number != 0 || text == "0" ? json::value(number) : json::value(text);
}

void put(layout::Records& records, std::string_view name, std::string value, std::int64_t version,
         std::int64_t session = 0) {
  records.emplace(name, layout::Record{.value = std::move(value), .mod_revision = version, .session = session});
}

void put_annotation(layout::Records& records, std::string_view name, const Object& object,
                    std::string_view annotation) {
  if (const auto* text = object.annotation(annotation)) put(records, name, *text, object.version);
}

std::optional<std::string> sync_in(const Object& object) {
  const auto has = [&](std::string_view name) { return object.annotation(name) != nullptr; };
  if (std::ranges::none_of(kOfSync, has)) return std::nullopt;
  const auto text_or_null = [&](std::string_view name) {
    const auto* text = object.annotation(name);
    return text && !text->empty() ? json::value(*text) : json::value(nullptr);
  };
  const auto* quorum = object.annotation("quorum");
  json::object record{{"leader", text_or_null("leader")},
                      {"quorum", quorum ? number_or_text(*quorum) : json::value(0)},
                      {"sync_standby", text_or_null("sync_standby")}};
  if (text_or_null(kFenceOf) != text_or_null("leader")) return model::write_json(record);
  for (const std::string_view name : kOfFence) {
    const auto* text = object.annotation(name);
    if (auto value = text ? model::read_json(*text) : std::nullopt) record.emplace(name, std::move(*value));
  }
  return model::write_json(record);
}

std::string failover_in(const Object& object) {
  json::object request;
  for (const auto name : kOfFailover) {
    const auto* text = object.annotation(name);
    if (text && !text->empty()) request.emplace(name, *text);
  }
  return model::write_json(request);
}

std::optional<std::string> status_in(const Object& object) {
  json::object status;
  if (const auto* optime = object.annotation("optime")) status.emplace("optime", number_or_text(*optime));
  for (const std::string_view name : {"slots", "retain_slots", "planned_ends"}) {
    const auto* text = object.annotation(name);
    auto value = text ? model::read_json(*text) : std::nullopt;
    if (value) status.emplace(name, std::move(*value));
  }
  if (const auto* site = object.annotation("current_site")) status.emplace("current_site", *site);
  return status.empty() ? std::nullopt : std::optional(model::write_json(status));
}

void put_leader(layout::Records& records, const Object& object) {
  const Lock lock = lock_in(object);
  if (!lock.leader.empty()) put(records, layout::kLeader, lock.leader, object.version, lock.session);
  if (auto status = status_in(object)) put(records, layout::kStatus, std::move(*status), object.version);
  put_annotation(records, layout::kFailsafe, object, "failsafe");
  put_annotation(records, layout::kTimeline, object, kClaimedTimeline);
}

void put_config(layout::Records& records, const Object& object) {
  put_annotation(records, layout::kConfig, object, "config");
  put_annotation(records, layout::kHistory, object, "history");
  put_annotation(records, layout::kInitialize, object, "initialize");
  for (const auto& [record, annotation] : kBesideConfig) put_annotation(records, record, object, annotation);
  const auto begun = bootstrap_in(object);
  if (begun) records[std::string(layout::kInitialize)].session = begun->session;
}

// A field as the text of an annotation. Null, which removes the annotation, if the field is missing or empty.
json::value text_of(const json::object& document, std::string_view name) {
  const json::value& value = model::value_at(document, name);
  if (value.is_null()) return nullptr;
  if (value.is_string()) return value.get_string().empty() ? json::value(nullptr) : value;
  return json::value(model::write_json(value));
}

template <std::size_t N>
json::object fields_of(const std::array<std::string_view, N>& names, const std::optional<std::string>& value) {
  const json::object fields = model::read_json_object(value.value_or(""));
  json::object annotations;
  for (const auto name : names) annotations.emplace(name, text_of(fields, name));
  return annotations;
}

}  // namespace

Names::Names(const std::string& scope, bool use_endpoints)
    : config(scope + "-config"),
      leader(use_endpoints ? scope : scope + "-leader"),
      failover(scope + "-failover"),
      sync(scope + "-sync") {}

std::string Names::of(std::string_view record) const {
  if (const auto member = layout::member_of(record)) return member->text;
  if (record == layout::kSync) return sync;
  if (record == layout::kFailover) return failover;
  const bool is_of_config = record == layout::kConfig || record == layout::kHistory || record == layout::kInitialize ||
                            kBesideConfig.contains(record);
  return is_of_config ? config : leader;
}

std::optional<std::chrono::milliseconds> Lock::ttl() const {
  const std::int64_t seconds = number_in(ttl_text);
  if (seconds <= 0) return std::nullopt;
  return std::chrono::seconds(std::min(seconds, kLongestTtl));
}

bool Lock::stands_as(const Lock& other) const {
  const auto watched = [](const Lock& lock) {
    return std::tie(lock.leader, lock.acquired, lock.renewed, lock.transitions, lock.ttl_text);
  };
  return watched(*this) == watched(other);
}

Lock lock_in(const Object& leader) {
  const auto text = [&](std::string_view name) {
    const auto* found = leader.annotation(name);
    return found ? *found : std::string();
  };
  return {.leader = text("leader"),
          .acquired = text("acquireTime"),
          .renewed = text("renewTime"),
          .transitions = text("transitions"),
          .ttl_text = text("ttl"),
          .session = std::max<std::int64_t>(number_in(text(kSession)), 1)};
}

layout::Records records_in(const Object& object, const Names& names) {
  layout::Records records;
  if (object.name == names.config) put_config(records, object);
  if (object.name == names.leader) put_leader(records, object);
  if (object.name == names.failover) put(records, layout::kFailover, failover_in(object), object.version);
  if (object.name == names.sync) {
    if (auto sync = sync_in(object)) put(records, layout::kSync, std::move(*sync), object.version);
  }
  return records;
}

// A Pod is a member from the moment it publishes its status.
layout::Records member_in(const Object& pod) {
  layout::Records records;
  const auto* status = pod.annotation("status");
  const auto* session = pod.annotation(kSession);
  const auto name = layout::member_record(model::MemberName(pod.name));
  if (status) put(records, name, *status, pod.version, session ? number_in(*session) : 0);
  return records;
}

std::optional<Bootstrap> bootstrap_in(const Object& config) {
  const auto* initialize = config.annotation("initialize");
  const auto* text = config.annotation(kBootstrap);
  if (!initialize || !initialize->empty() || !text) return std::nullopt;
  const auto blank = text->rfind(' ');
  if (blank == std::string::npos) return std::nullopt;
  Bootstrap begun{.pod = text->substr(0, blank), .session = number_in(text->substr(blank + 1))};
  return begun.session > 0 ? std::optional(begun) : std::nullopt;
}

std::string to_text(const Bootstrap& bootstrap) {
  return fmt::format("{} {}", bootstrap.pod, bootstrap.session);
}

json::object annotations_of(std::string_view record, const std::optional<std::string>& value) {
  const json::value text = value ? json::value(*value) : json::value(nullptr);
  if (layout::member_of(record)) return {{"status", text}};
  if (record == layout::kSync) {
    json::object annotations = fields_of(kOfSync, value);
    json::value fence_of;
    for (const auto& [name, field] : fields_of(kOfFence, value)) {
      annotations[name] = field;
      if (!field.is_null()) fence_of = annotations.at("leader");
    }
    annotations[kFenceOf] = fence_of;
    return annotations;
  }
  if (record == layout::kFailover) return fields_of(kOfFailover, value);
  if (record == layout::kStatus) return fields_of(kOfStatus, value);
  if (record == layout::kTimeline) return {{kClaimedTimeline, text}};
  if (kBesideConfig.contains(record)) return {{kBesideConfig.at(record), text}};
  return {{record, text}};
}

}  // namespace matriarch::store::kubernetes
