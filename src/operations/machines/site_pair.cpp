#include "operations/machines/site_pair.hpp"

#include <boost/asio/ip/address.hpp>
#include <set>

#include "checks/operation.hpp"
#include "checks/words.hpp"
#include "model/json_merge.hpp"
#include "model/letter_case.hpp"
#include "model/masks.hpp"
#include "model/member_view.hpp"
#include "operations/machines/members.hpp"
#include "store/layout/public_view.hpp"

namespace matriarch::operations {
namespace site_pair {
namespace {

using model::Closed;
using model::object_at;

constexpr std::string_view kMarkOfLine = "  # for both sites";

void erase_keys(json::object* section, std::initializer_list<const char*> keys) {
  if (section == nullptr) return;
  for (const char* key : keys) section->erase(key);
}

// ---- settings that both sites share ----

// Each site has an archive of its own.
bool is_of_archive(std::string_view parameter) {
  const std::string name = model::lower(std::string(parameter));
  return name.starts_with("archive_") || name == "restore_command" || name == "recovery_end_command";
}

using Path = std::vector<std::string>;

std::map<Path, json::value> shared_values(const json::object& dynamic) {
  std::map<Path, json::value> values;
  for (const char* key : {"synchronous_mode", "synchronous_mode_strict", "synchronous_node_count"}) {
    if (dynamic.contains(key)) values[{key}] = dynamic.at(key);
  }
  if (const json::value* protects = object_at(dynamic, "matriarch").if_contains("protect_commits"))
    values[{"matriarch", "protect_commits"}] = *protects;
  for (const auto& entry : object_at(dynamic, "postgresql")) {
    const std::string key = entry.key();
    if (key.starts_with("pg_hba") || key.starts_with("pg_ident")) values[{"postgresql", key}] = entry.value();
    if (!key.starts_with("parameters")) continue;
    for (const auto& parameter : model::JsonFields(entry.value()).all()) {
      if (!is_of_archive(parameter.key())) values[{"postgresql", key, parameter.key()}] = parameter.value();
    }
  }
  return values;
}

void set_value(json::object& dynamic, const Path& path, json::value value) {
  for (auto key = path.rbegin(); key != path.rend(); ++key) {
    json::object around;
    around[*key] = std::move(value);
    value = std::move(around);
  }
  model::merge_patch(dynamic, value.get_object());
}

void take_shared_values(json::object& own, const json::object& theirs) {
  const auto wanted = shared_values(theirs);
  for (const auto& entry : shared_values(own)) {
    if (!wanted.contains(entry.first)) set_value(own, entry.first, nullptr);
  }
  for (const auto& [path, value] : wanted) set_value(own, path, value);
}

// A site that does not accept our credentials masks its secrets in the reply.
void take_shared_values_without_masks(json::object& own, const json::object& theirs) {
  json::object wanted = own;
  take_shared_values(wanted, theirs);
  if (auto real = model::with_real_values(std::move(wanted), own)) own = std::move(*real);
}

// ---- pg_hba ----

bool is_our_line(const json::value& line) {
  return line.is_string() && std::string_view(line.get_string()).ends_with(kMarkOfLine);
}

std::string address_in_line(const std::string& host) {
  boost::system::error_code is_a_name;
  const bool is_v6 = boost::asio::ip::make_address(host, is_a_name).is_v6();
  return is_a_name ? host : host + (is_v6 ? "/128" : "/32");
}

json::array lines_for(const std::set<std::string>& hosts, const model::PostgresSettings& users) {
  const std::set<std::string> others{users.superuser.username, users.rewind.value_or(users.superuser).username};
  json::array lines;
  for (const std::string& host : hosts) {
    const std::string from = address_in_line(host);
    lines.emplace_back(
        fmt::format(R"(hostssl replication "{}" {} scram-sha-256{})", users.replication.username, from, kMarkOfLine));
    lines.emplace_back(fmt::format(R"(hostssl "{}" "{}" {} scram-sha-256{})", users.database,
                                   fmt::join(others, R"(",")"), from, kMarkOfLine));
  }
  return lines;
}

// The lines that `create` writes admit the members of both sites. A list that lacks them, or has a `reject` line, gets
// lines for the members' hosts.
void let_sites_in(json::object& dynamic, const std::set<std::string>& hosts, const model::PostgresSettings& users) {
  json::object* shared = model::section_at(dynamic, "postgresql");
  if (shared == nullptr) return;
  const std::string for_replication =
      fmt::format("hostssl replication {} all scram-sha-256", users.replication.username);
  for (auto& entry : *shared) {
    if (!entry.key().starts_with("pg_hba") || !entry.value().is_array() || entry.value().get_array().empty()) continue;
    const json::array& present = entry.value().get_array();
    const auto has_line = [&](std::string_view text) { return std::ranges::contains(present, json::value(text)); };
    const auto rejects = [](const json::value& line) { return mentions(model::comparison_text(line), "reject"); };
    const bool lets_in = has_line("hostssl all all all scram-sha-256") && has_line(for_replication) &&
                         std::ranges::none_of(present, rejects);
    json::array lines = lets_in ? json::array() : lines_for(hosts, users);
    std::ranges::remove_copy_if(present, std::back_inserter(lines), is_our_line);
    entry.value() = std::move(lines);
  }
}

// The lines for this site's own hosts stay: the list may have come from the other site, and name no others.
void shut_out(json::object& dynamic, const std::vector<model::ListedMember>& members) {
  json::object* shared = model::section_at(dynamic, "postgresql");
  if (shared == nullptr) return;
  const auto is_for_them = [&](const json::value& line) {
    return is_our_line(line) && std::ranges::any_of(members, [&](const model::ListedMember& member) {
             return mentions(line.get_string(), " " + address_in_line(member.host) + " ");
           });
  };
  for (auto& entry : *shared) {
    json::array* lines = entry.key().starts_with("pg_hba") ? entry.value().if_array() : nullptr;
    if (lines != nullptr) lines->erase(std::remove_if(lines->begin(), lines->end(), is_for_them), lines->end());
  }
}

std::set<std::string> hosts_of_both(const model::Cluster& own, const model::OtherSite& other) {
  std::set<std::string> hosts;
  for (const model::ListedMember& member : members_of_site(own)) hosts.insert(member.host);
  for (const model::ListedMember& member : other.members) hosts.insert(member.host);
  return hosts;
}

// ---- which site has the primary ----

bool moves(const model::Cluster& cluster) {
  const json::object& record = cluster.operation.document;
  return model::text_at(record, "kind") == kSiteMove && checks::read_operation(record).is_under_way();
}

void forget_what_is_over(const model::Cluster& own, model::OtherSite& other) {
  // A coordinator that was replaced may still close a site whose move has ended.
  if (model::modes_of(own).standby_cluster || (other.closed == Closed::kMoving && !moves(own)))
    other.closed = Closed::kNo;
  const model::Member* primary = serving_primary(own);
  if (primary != nullptr && primary->lsn >= other.promote_from) other.promote_from = {};
}

void learn(const model::Cluster& own, const model::Cluster& theirs, model::OtherSite& other) {
  if (auto members = members_of_site(theirs); !members.empty()) other.members = std::move(members);
  const json::object dynamic = theirs.configuration();
  const std::int64_t their_term = model::other_site_in(dynamic).term;
  if (!model::site_leads(dynamic) || their_term < other.term) return;
  other.term = their_term + 1;
  if (!model::modes_of(own).standby_cluster) other.closed = Closed::kSuperseded;
}

// No agent stops a server during a pause. A pause that belongs to an operation ends with that operation.
void end_pause_of_second_primary(const model::Cluster& own, json::object& wanted) {
  if (model::other_site_in(wanted).closed != Closed::kSuperseded || serving_primary(own) == nullptr ||
      checks::read_operation(own.operation.document).is_under_way())
    return;
  wanted.erase("pause");
  erase_keys(model::section_at(wanted, "matriarch"), {"pause"});
}

json::value written(const model::OtherSite& other) {
  json::object section = encode(other);
  if (other.closed == Closed::kNo) section.erase("closed");
  if (!other.promote_from.known()) section.erase("promote_from");
  return section;
}

}  // namespace
}  // namespace site_pair

std::vector<model::ListedMember> members_of_site(const model::Cluster& cluster) {
  std::vector<model::ListedMember> members = model::address_of(cluster, {}).members;
  for (const auto& [name, entry] : cluster.roster.entries) {
    const auto address = model::address_of_conn_url(entry.conn_url);
    if (address && !entry.is_removed() && std::ranges::count(members, name.text, &model::ListedMember::name) == 0)
      members.push_back({name.text, address->host, address->port, entry.api_url});
  }
  std::ranges::sort(members, {}, &model::ListedMember::name);
  return members;
}

Addresses addresses_of(const std::vector<model::ListedMember>& members) {
  Words hosts, ports;
  for (const model::ListedMember& member : members) {
    hosts.push_back(member.host);
    ports.push_back(std::to_string(member.port));
  }
  if (std::ranges::adjacent_find(ports, std::not_equal_to()) == ports.end()) ports.resize(1);
  return {joined(hosts, ","), joined(ports, ",")};
}

std::string slot_for_other_site(const std::string& id) {
  return fmt::format("{}_{}", model::kSlotOfOtherSite, id);
}

json::object section_to_follow(const model::OtherSite& other) {
  const std::vector<model::ListedMember>& members = other.members;
  const Addresses addresses = addresses_of(members);
  json::object section{
      {"host", addresses.hosts}, {"port", addresses.ports}, {"primary_slot_name", slot_for_other_site(other.id)}};
  if (!members.empty() && !mentions(addresses.ports, ",")) section["port"] = members.front().port;
  return section;
}

json::object patch_of_other_site(json::object fields) {
  json::object patch;
  patch["matriarch"].emplace_object()["other_site"] = std::move(fields);
  return patch;
}

json::object patch_for_second_site(const std::string& id, const model::ListedMember& first_member) {
  json::object patch =
      patch_of_other_site(site_pair::written({.id = id, .term = 1, .members = {first_member}}).as_object());
  // At the standby site the slot would have no consumer, and would retain all WAL.
  patch["slots"].emplace_object()[slot_for_other_site(id)] = {{"type", "physical"}, {"cluster_type", "primary"}};
  return patch;
}

json::object configuration_of_second_site(model::Cluster first, const model::PostgresSettings& users) {
  using site_pair::erase_keys;
  const json::object theirs = configuration_beside(first, nullptr, users);
  json::object own = theirs;
  erase_keys(&own, {"pause", "slots", "permanent_slots", "permanent_replication_slots", "synchronous_cross_site"});
  erase_keys(model::section_at(own, "matriarch"),
             {"pause", "maintenance", "read_only", "migration", "routers", "import", "paused_primary",
              "api_login_optional", "backup", "other_site", "former_sites"});
  if (json::object* shared = model::section_at(own, "postgresql")) {
    erase_keys(shared, {"recovery_conf", "create_replica_methods", "from_backup"});
    for (const auto& entry : model::object_at(theirs, "postgresql")) {
      if (entry.key().starts_with("parameters")) shared->erase(entry.key());
    }
  }
  site_pair::take_shared_values(own, theirs);
  const model::OtherSite other{.id = model::other_site_in(theirs).id, .term = 2, .members = members_of_site(first)};
  model::merge_patch(own, patch_for_second_site(other.id, {}));
  own.at("matriarch").as_object()["other_site"] = site_pair::written(other);
  own["standby_cluster"] = section_to_follow(other);
  return own;
}

json::object without_other_site(json::object configuration) {
  const model::OtherSite other = model::other_site_in(configuration);
  if (model::site_leads(configuration))
    site_pair::set_value(configuration, {"matriarch", "former_sites", other.id}, other.term);
  site_pair::shut_out(configuration, other.members);
  site_pair::erase_keys(model::section_at(configuration, "matriarch"), {"other_site"});
  site_pair::erase_keys(model::section_at(configuration, "slots"), {slot_for_other_site(other.id).c_str()});
  return configuration;
}

model::Cluster read_other_site(const json::object& answer, const model::OtherSite& own) {
  auto theirs = store::layout::read_public_view(answer);
  if (!theirs || !theirs->config) throw Failure("it has no configuration yet");
  const json::object dynamic = theirs->configuration();
  if (model::other_site_in(dynamic).id != own.id)
    throw Forgotten(model::field_at<std::int64_t>(
        model::object_at(model::object_at(dynamic, "matriarch"), "former_sites"), own.id));
  if ((model::other_site_in(dynamic).term + own.term) % 2 == 0) throw Failure("that address now belongs to this site");
  return std::move(*theirs);
}

json::object configuration_beside(const model::Cluster& own, const model::Cluster* theirs,
                                  const model::PostgresSettings& users) {
  json::object wanted = own.configuration();
  model::OtherSite other = model::other_site_in(wanted);
  site_pair::forget_what_is_over(own, other);
  if (theirs != nullptr) site_pair::learn(own, *theirs, other);
  wanted.at("matriarch").as_object()["other_site"] = site_pair::written(other);
  if (model::modes_of(own).standby_cluster && !other.members.empty())
    model::merge_patch(wanted.at("standby_cluster").as_object(), section_to_follow(other));
  if (model::site_leads(wanted))
    site_pair::let_sites_in(wanted, site_pair::hosts_of_both(own, other), users);
  else if (theirs != nullptr && model::site_leads(theirs->configuration()))
    site_pair::take_shared_values_without_masks(wanted, theirs->configuration());
  site_pair::end_pause_of_second_primary(own, wanted);
  return wanted;
}

json::object configuration_once_forgotten(model::Cluster own, const Forgotten& forgotten,
                                          const model::PostgresSettings& users) {
  const json::object dynamic = own.configuration();
  if (own.config && model::site_leads(dynamic) && forgotten.term > model::other_site_in(dynamic).term)
    model::merge_patch(own.config->document, patch_of_other_site({{"closed", name_of(model::Closed::kSuperseded)}}));
  return configuration_beside(own, nullptr, users);
}

Words shared_keys_changed(const json::object& before, const json::object& after) {
  auto some = site_pair::shared_values(before), others = site_pair::shared_values(after);
  std::set<std::string> keys;
  for (const auto& [path, value] : some) {
    if (!others.contains(path) || !model::same_configuration(value, others.at(path))) keys.insert(joined(path, "."));
  }
  for (const auto& entry : others) {
    if (!some.contains(entry.first)) keys.insert(joined(entry.first, "."));
  }
  return {keys.begin(), keys.end()};
}

std::string why_site_cannot_lead(const model::Cluster& following, const model::Cluster& leading) {
  const model::Member* leader = following.leader_member();
  if (!model::modes_of(following).standby_cluster) return "it is not a standby cluster yet";
  if (checks::read_operation(following.operation.document).is_under_way() && !site_pair::moves(following))
    return "an operation is in progress there";
  if (following.system_id() && following.system_id() != leading.system_id())
    return "it has a different system identifier";
  if (model::modes_of(following).paused) return "it is paused";
  if (leader == nullptr) return "it has no standby leader";
  if (!leader->is_running()) return fmt::format("PostgreSQL is not running on its standby leader {}", leader->name);
  if (leader->replication_state != "streaming")
    return fmt::format("its standby leader {} is not streaming", leader->name);
  if (leader->tags.nofailover()) return fmt::format("its standby leader {} has the nofailover tag", leader->name);
  const auto confirms = [&](const auto& entry) {
    return &entry.second != leader && entry.second.replication_state == "streaming" && !entry.second.tags.nosync();
  };
  const json::object dynamic = leading.configuration();
  if (model::modes_of(dynamic).synchronous != model::SynchronousMode::kOff &&
      model::to_boolean(model::value_at(dynamic, "synchronous_mode_strict")).value_or(false) &&
      std::ranges::none_of(following.members, confirms))
    return "it has no synchronous standby candidate, so its commits would block in strict mode";
  return {};
}

std::string own_commits_in_words(const std::map<std::string, OwnCommits>& found) {
  const auto most = std::ranges::max_element(
      found, {}, [](const auto& entry) { return std::pair(entry.second.count, !entry.second.is_counted); });
  if (most == found.end() || (most->second.count == 0 && most->second.is_counted))
    return "This site has no commit that the other site lacks.";
  const OwnCommits& own = most->second;
  std::string text = fmt::format("Only this site has {}{} commit{}, after {} on {}", own.is_counted ? "" : "at least ",
                                 own.count, own.count == 1 ? "" : "s", own.from, most->first);
  if (own.count > 0) text += checks::with_plain_times(fmt::format(", from {} to {}", own.first_at, own.last_at));
  return text + (own.kept_in.empty() ? "." : fmt::format(". Their WAL is saved on that member, in {}", own.kept_in));
}

}  // namespace matriarch::operations
