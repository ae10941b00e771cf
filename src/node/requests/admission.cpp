#include "node/requests/admission.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "checks/lost_members.hpp"
#include "checks/operation.hpp"
#include "host/addresses.hpp"
#include "host/packages.hpp"
#include "model/host_needs.hpp"
#include "model/host_port.hpp"
#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "model/json_text.hpp"
#include "model/letter_case.hpp"
#include "model/masks.hpp"
#include "model/member_view.hpp"
#include "model/rehearsal.hpp"
#include "node/stores/store_access.hpp"
#include "node/stores/store_disk.hpp"
#include "node_files/authorities.hpp"
#include "node_files/node_certificates.hpp"
#include "node_files/peers_file.hpp"
#include "node_files/tls_names.hpp"
#include "operations/machines/members.hpp"
#include "operations/machines/site_pair.hpp"
#include "operations/model/secret_steps.hpp"
#include "rest/gate.hpp"
#include "settings/dynamic.hpp"
#include "store/etcd/commit.hpp"
#include "store/layout/records.hpp"

namespace matriarch::node {

namespace asio = boost::asio;
namespace json = boost::json;
using rest::Answer;

namespace {

constexpr std::chrono::hours kInvitationLife{1};
constexpr std::chrono::milliseconds kPatienceWithStore{5'000}, kPatienceWithRemoval{30'000};
constexpr int kAttempts = 5;  // while other members change the same key

// A joining node gets all secrets, so no node may join while the old secrets are still accepted for the request.
model::Result<node_files::Authority> authority_for_guests(const ports::Snapshot& snapshot) {
  const model::Settings& settings = *snapshot.seen.settings;
  if (settings.authority_keyfile.empty() || settings.restapi.tls.cafile.empty())
    return std::unexpected(
        std::string("this node cannot admit new members, because it has no CA (matriarch.authority_keyfile, "
                    "restapi.cafile). Clusters made by `matriarch create` have one"));
  if (const auto& cluster = snapshot.seen.store.cluster) {
    const json::object& record = cluster->operation.document;
    if (model::text_at(record, "kind") == operations::kRenewal && checks::read_operation(record).is_under_way())
      return std::unexpected(
          fmt::format("no member can join while {} is running: request a new token afterwards", operations::kRenewal));
  }
  return node_files::read_authority(settings);
}

// The addresses at which the new node finds the store. It can join through any of them.
json::array store_members(const model::Settings& settings, const model::Cluster* cluster) {
  const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings.store);
  json::array members;
  if (embedded == nullptr) return members;
  const auto add = [&](const std::string& host) {
    const json::string address(model::host_and_port({host, embedded->advertise.port}));
    if (std::find(members.begin(), members.end(), json::value(address)) == members.end()) members.emplace_back(address);
  };
  add(embedded->advertise.host);
  if (cluster == nullptr) return members;
  for (const auto& [name, member] : cluster->members) {
    if (const auto host = rest::host_of_url(member.api_url); !host.empty()) add(host);
  }
  return members;
}

std::optional<Answer> refuse_name(const std::string& name, const model::Cluster* cluster) {
  if (!host::is_plain_name(name))
    return rest::text(400,
                      "a member name consists of at most 63 letters, digits, '.', '-' and '_': choose one with --name");
  if (cluster != nullptr && cluster->find(model::MemberName(name)) != nullptr)
    return rest::text(409,
                      fmt::format("this cluster already has a member named {}: choose another name with --name", name));
  if (cluster != nullptr && model::other_site_in(cluster->configuration()).find(name) != nullptr)
    return rest::text(409, fmt::format("the other site has a member named {}: choose another name with --name", name));
  return std::nullopt;
}

std::optional<Answer> refuse_second_site(const model::Settings& settings, const model::Cluster* cluster) {
  if (cluster != nullptr && model::other_site_in(cluster->configuration()).exists())
    return rest::text(409,
                      "this cluster is already paired with another site. If that site is permanently gone, run: "
                      "matriarch site forget");
  if (cluster == nullptr || operations::serving_primary(*cluster) == nullptr)
    return rest::text(409, "a DR site can only be added while this cluster has a running primary");
  if (!settings.uses_embedded_store())
    return rest::text(409, "a DR site can only be added to a cluster that uses the embedded store: see `store move`");
  if (!settings.dynamic.use_slots) return rest::text(409, "a DR site requires postgresql.use_slots");
  return std::nullopt;
}

model::ListedMember as_listed(const node_files::Place& place, const model::Settings& settings) {
  const std::string api = model::host_and_port({place.address, settings.restapi.connect_address.port});
  return {place.name, place.address, settings.postgresql.connect_address.port, fmt::format("https://{}/patroni", api)};
}

// The address becomes a part of other nodes' configurations.
std::optional<Answer> refuse_address(const std::string& address, const model::Cluster* cluster) {
  const model::OtherSite other =
      cluster != nullptr ? model::other_site_in(cluster->configuration()) : model::OtherSite();
  if (std::ranges::count(other.members, address, &model::ListedMember::host) > 0)
    return rest::text(
        409,
        fmt::format(
            "{} is a member of the other site. Remove it there or, if that site is gone, run: matriarch site forget",
            address));
  if (host::is_host(address)) return std::nullopt;
  return rest::text(400, "the address is not a valid IP address or host name: choose one with --address");
}

// A base backup needs the same major version.
std::optional<Answer> refuse_postgresql(const json::object& guest, const ports::Snapshot& snapshot) {
  const int major = snapshot.seen.postgres.server_version / 10000;
  const auto* installed = guest.if_contains("postgresql");
  if (model::flag_at(guest, "witness") || major == 0 || installed == nullptr || !installed->is_array())
    return std::nullopt;
  const auto& versions = installed->get_array();
  if (std::find(versions.begin(), versions.end(), json::value(major)) != versions.end()) return std::nullopt;
  return rest::text(409, fmt::format("this cluster runs PostgreSQL {}: {}", major, host::how_to_install(major)));
}

// Clients are never directed to a witness, so its certificate does not get the shared names.
model::Result<node_files::Subject> subject_for(const json::object& guest, const model::Settings& settings,
                                               const node_files::TlsNames& shared) {
  const auto asked = node_files::parse_tls_names({model::text_at(guest, "tls_names")});
  if (!asked) return std::unexpected(asked.error());
  const node_files::TlsNames own{model::text_at(guest, "address"), model::text_at(guest, "host_name")};
  const std::string name = model::text_at(guest, "name");
  if (model::flag_at(guest, "witness")) return node_files::subject_of(name, {own, *asked});
  return node_files::subject_of(name, {own, *asked, shared, node_files::ways_to_primary(settings)});
}

// The address of a member that was lost or has left.
std::string former_address(const model::Cluster* cluster, const std::string& member) {
  const model::MemberName name(member);
  if (cluster == nullptr || !cluster->roster.entries.contains(name)) return {};
  return model::address_of_conn_url(cluster->roster.entries.at(name).conn_url).value_or(model::HostPort()).host;
}

// Returns nothing until this node has inspected its server.
std::optional<model::HostNeeds> needs_of_copy(const json::object& rehearsal, const model::Settings& settings,
                                              bool is_second_site) {
  const auto inventory = model::decode<model::Inventory>(model::object_at(rehearsal, "inventory"));
  if (!inventory.libraries || !inventory.locales) return std::nullopt;
  model::HostNeeds needs{.libraries = std::ranges::to<std::vector>(std::views::keys(*inventory.libraries)),
                         .locales = *inventory.locales,
                         .pgbackrest = !is_second_site && !settings.dynamic.backup.stanza.empty()};
  for (const auto& [name, version] : inventory.collations.value_or(model::Inventory::Versions())) {
    if (name.ends_with(model::kIcuSuffix)) needs.icu_locales[name.substr(0, name.rfind(model::kIcuSuffix))] = version;
  }
  const auto& parameters = settings.postgresql.parameters;
  if (const auto path = parameters.find("dynamic_library_path"); path != parameters.end())
    needs.library_path = path->second;
  return needs;
}

// The longest_report of a joining node that is to be read-only. A replacement inherits the role of the member that it
// replaces.
std::optional<model::Milliseconds> longest_report_for(const json::object& guest, const std::string& replaced,
                                                      const model::DynamicSettings& dynamic) {
  if (model::flag_at(guest, "witness")) return std::nullopt;
  if (const auto had = dynamic.read_only.find(model::MemberName(replaced)); had != dynamic.read_only.end())
    return had->second;
  return model::flag_at(guest, "read_only") ? std::optional(settings::kUsualLongestReport) : std::nullopt;
}

}  // namespace

model::Result<std::shared_ptr<store::etcd::Client>> Admission::client(const model::Settings& settings) {
  if (client_ && client_made_for_ == settings.store) return client_;
  auto access = store_client_settings(settings, services_.run_directory);
  if (!access) return std::unexpected(access.error());
  if (client_) client_->close();
  client_made_for_ = settings.store;
  client_ = std::make_shared<store::etcd::Client>(services_.executor, std::move(*access),
                                                  settings.key_prefix() + "leader", nullptr);
  return client_;
}

asio::awaitable<std::optional<Answer>> Admission::change_invitations(const model::Settings& settings, Change change) {
  if (!settings.uses_embedded_store() && settings.store_kind() != model::StoreKind::kEtcd) {
    auto changed = change(own_invitations_);
    if (!changed) co_return rest::text(403, changed.error());
    own_invitations_ = std::move(*changed);
    co_return std::nullopt;
  }
  const auto store = client(settings);
  if (!store) co_return rest::text(503, store.error());
  const std::string key = settings.key_prefix() + std::string(store::layout::kInvitations);
  const auto deadline = store::etcd::Clock::now() + kPatienceWithStore;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    store::etcd::Request read{
        .path = "/kv/range", .body = model::write_json(store::etcd::range(key)), .repeatable = true};
    const auto found = co_await (*store)->call(std::move(read), deadline);
    if (!found) co_return rest::text(503, "could not read from the store: " + found.error().what);
    const auto records = store::etcd::key_values_of(*found);
    auto changed = change(records.empty() ? json::object() : model::read_json_object(records.front().value));
    if (!changed) co_return rest::text(403, changed.error());
    const std::int64_t revision = records.empty() ? 0 : records.front().mod_revision;
    store::etcd::Transaction transaction{
        .compare = {store::etcd::has_mod_revision(key, revision)},
        .success = {store::etcd::op_put(store::etcd::put(key, model::write_json(*changed)))}};
    const auto written = co_await store::etcd::commit(*store, std::move(transaction), deadline);
    if (!written) co_return rest::text(503, "could not write to the store: " + written.error().what);
    if (written->succeeded()) co_return std::nullopt;
    // A write that is repeated after a lost response may conflict with its own first attempt. The token must not be
    // reported as already used in that case.
    if (written->was_repeated) co_return rest::text(503, "the store's response was lost: request a new token");
  }
  co_return rest::text(503, "the join tokens are being changed concurrently: try again");
}

asio::awaitable<Answer> Admission::invite() {
  const auto snapshot = services_.board.latest();
  if (!snapshot || !snapshot->seen.settings) co_return rest::text(503, "this node is still starting");
  const auto settings = snapshot->seen.settings;
  const auto authority = authority_for_guests(*snapshot);
  if (!authority) co_return rest::text(503, authority.error());
  const auto invitation = node_files::make_invitation(authority->certificate);
  if (!invitation) co_return rest::text(500, invitation.error());
  const auto now = services_.wall_now();
  const auto expires_at = now + kInvitationLife;
  Change add = [&](json::object kept) {
    return node_files::with_invitation(std::move(kept), node_files::as_kept_under(*authority, *invitation), expires_at,
                                       now);
  };
  const auto refused = co_await change_invitations(*settings, std::move(add));
  if (refused) co_return *refused;
  const auto& address = settings->restapi.connect_address;
  json::object answer{{"token", node_files::to_token(*invitation)},
                      {"host", address.host},
                      {"port", address.port},
                      {"minutes", std::chrono::minutes(kInvitationLife).count()}};
  co_return rest::document(200, answer);
}

asio::awaitable<model::Result<std::string>> Admission::find_replaced(const json::object& guest,
                                                                     const model::Cluster* cluster) {
  if (!guest.contains("replace")) co_return std::string();
  const std::string named = model::text_at(guest, "replace");
  if (!named.empty()) co_return named;
  if (cluster == nullptr) co_return std::unexpected(std::string("this node has not read the store yet: try again"));
  const auto status = co_await ask_for_store_members(services_.run_directory);
  co_return checks::member_to_replace(*cluster, checks::read_store_status(status), model::text_at(guest, "name"));
}

// Runs `member remove`, so that all of its safety checks apply here too.
asio::awaitable<model::Result<std::string>> Admission::remove_member(std::string name, bool is_dry_run) {
  if (!host::is_plain_name(name) || name.starts_with('-'))
    co_return std::unexpected(std::string("--replace needs the name of a member"));
  std::vector<std::string> words{"member", "remove", std::move(name), "--json", is_dry_run ? "--dry-run" : "--force"};
  co_return co_await run_command_(std::move(words), kPatienceWithRemoval);
}

asio::awaitable<model::Result<std::string>> Admission::note_read_only(
    std::string name, std::optional<model::Milliseconds> longest_report) {
  std::vector<std::string> words{"read-only", "--json", "--before-join"};
  if (longest_report) words.push_back(fmt::format("--longest-report={}ms", longest_report->count()));
  words.insert(words.end(), {"--", std::move(name), longest_report ? "on" : "off"});
  co_return co_await run_command_(std::move(words), kPatienceWithRemoval);
}

// Returns the initial configuration of the DR site.
asio::awaitable<model::Result<json::object>> Admission::note_second_site(
    model::Cluster cluster, node_files::Place place, std::shared_ptr<const model::Settings> settings, bool is_dry_run) {
  const auto id = node_files::make_password();
  if (!id || !cluster.config) co_return std::unexpected(id ? "this cluster has no configuration" : id.error());
  const std::string name = "p" + model::lower(id->substr(0, 11));
  const json::object patch = operations::patch_for_second_site(name, as_listed(place, *settings));
  std::vector<std::string> words{"edit-config", "--json", is_dry_run ? "--dry-run" : "--force"};
  for (const std::string& path :
       {std::string("matriarch.other_site"), "slots." + operations::slot_for_other_site(name)})
    words.push_back(fmt::format("--set={}={}", path, model::write_json(*model::find_by_path(patch, path))));
  model::merge_patch(cluster.config->document, patch);
  json::object dynamic = operations::configuration_of_second_site(cluster, settings->postgresql);
  const auto noted = co_await run_command_(std::move(words), kPatienceWithRemoval);
  if (!noted) co_return std::unexpected(noted.error());
  co_return dynamic;
}

asio::awaitable<Answer> Admission::admit(json::object guest) {
  const auto snapshot = services_.board.latest();
  if (!snapshot || !snapshot->seen.settings) co_return rest::text(503, "this node is still starting: try again");
  const auto settings = snapshot->seen.settings;
  const auto* cluster = snapshot->seen.store.cluster.get();
  const auto authority = authority_for_guests(*snapshot);
  if (!authority) co_return rest::text(503, authority.error());
  const auto invitation = node_files::parse_token(model::text_at(guest, "token"));
  const auto ours = node_files::fingerprint(authority->certificate);
  if (!invitation || !ours) co_return rest::text(400, "this is not a token from `matriarch invite`");
  if (invitation->fingerprint != *ours)
    co_return rest::text(403, "this token belongs to another cluster, or was issued before `rotate-secrets`");
  const node_files::Place place{.name = model::text_at(guest, "name"),
                                .address = model::text_at(guest, "address"),
                                .data_dir = model::text_at(guest, "data_dir"),
                                .bin_dir = model::text_at(guest, "bin_dir")};
  if (auto refused = refuse_name(place.name, cluster)) co_return *refused;
  if (auto refused = refuse_address(place.address, cluster)) co_return *refused;
  if (auto refused = refuse_postgresql(guest, *snapshot)) co_return *refused;
  const bool is_second_site = model::flag_at(guest, "second_site");
  if (auto refused = is_second_site ? refuse_second_site(*settings, cluster) : std::nullopt) co_return *refused;
  const auto shared = node_files::read_tls_names(settings->authority_keyfile);
  if (!shared) co_return rest::text(503, shared.error());
  const auto subject = subject_for(guest, *settings, *shared);
  if (!subject) co_return rest::text(400, subject.error());
  const auto certificate = node_files::sign(model::text_at(guest, "request"), *subject, *authority);
  if (!certificate) co_return rest::text(400, certificate.error());

  const auto own = settings::load(services_.source);
  if (!own.usable()) co_return rest::text(503, "could not read this node's configuration file: see its log");
  const auto replaced = co_await find_replaced(guest, cluster);
  if (!replaced) co_return rest::text(409, replaced.error());
  const auto members = co_await names_in_store(services_.run_directory);
  if (place.name != *replaced && std::find(members.begin(), members.end(), place.name) != members.end()) {
    co_return rest::text(409, fmt::format("this cluster's store already has a member named {0}: choose another name "
                                          "with --name or, if that member is lost, replace it with --replace",
                                          place.name));
  }

  const bool is_dry_run = model::flag_at(guest, "dry_run");
  Change take = [&](json::object kept) {
    auto changed = node_files::with_guest(kept, node_files::as_kept_under(*authority, *invitation), place.name,
                                          services_.wall_now());
    return changed && is_dry_run ? model::Result<json::object>(std::move(kept)) : changed;
  };
  const auto refused = co_await change_invitations(*settings, std::move(take));
  if (refused) co_return *refused;
  if (!replaced->empty()) {
    const auto removed = co_await remove_member(*replaced, is_dry_run);
    if (!removed)
      co_return rest::text(
          409, removed.error() + (is_dry_run ? "" : "; the token has been used: run `matriarch invite` for a new one"));
  }
  if (const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings->store);
      embedded != nullptr && !is_dry_run && !is_second_site) {
    const auto remembered =
        node_files::add_peer(embedded->peers_file, model::host_and_port({place.address, embedded->advertise.port}));
    if (!remembered)
      co_return rest::text(503, remembered.error() + "; the token has been used: run `matriarch invite` for a new one");
  }

  // This happens before the node's first start, so that it is never synchronous. A former member with the same name may
  // have left the role behind.
  const auto longest_report = longest_report_for(guest, *replaced, settings->dynamic);
  const bool is_listed = replaced->empty() && settings->dynamic.read_only.contains(model::MemberName(place.name));
  if (!is_dry_run && !is_second_site && (longest_report || is_listed)) {
    const auto noted = co_await note_read_only(place.name, longest_report);
    if (!noted)
      co_return rest::text(503, noted.error() + "; the token has been used: run `matriarch invite` for a new one");
  }

  const bool is_witness = model::flag_at(guest, "witness");
  const auto peers = store_members(*settings, cluster);
  json::object configuration =
      is_witness ? node_files::witness(own.raw, place, peers) : node_files::another_node(own.raw, place, peers);
  json::object answer{{"cluster", settings->scope}};
  if (is_second_site) {
    auto dynamic = co_await note_second_site(*cluster, place, settings, is_dry_run);
    if (!dynamic) co_return rest::text(503, dynamic.error());
    // pg_hba may contain passwords, and a dry run does not use up the token.
    node_files::begin_second_site(configuration, is_dry_run ? model::with_masks(*dynamic) : std::move(*dynamic));
    answer["second_site"] = true;
  }
  if (!replaced->empty()) answer["replaces"] = *replaced;
  if (const std::string former = former_address(cluster, replaced->empty() ? place.name : *replaced);
      !former.empty() && former != place.address)
    answer["former_address"] = former;
  answer["postgresql"] = snapshot->seen.postgres.server_version / 10000;
  answer["tls_names"] = fmt::format("{}", fmt::join(*shared, ","));
  answer["read_only"] = longest_report.has_value();
  if (is_dry_run) {
    const json::object rehearsal = co_await services_.rehearsed();
    if (const auto needs = needs_of_copy(rehearsal, *settings, is_second_site)) answer["needs"] = model::encode(*needs);
    answer["configuration"] = node_files::without_passwords(std::move(configuration));
    co_return rest::document(200, answer);
  }
  answer["configuration"] = std::move(configuration);
  answer["certificate"] = *certificate;
  // A witness's files cannot be changed later, so it does not get a CA certificate that is about to be retired.
  answer["authority"] =
      is_witness ? node_files::without_former_authority(authority->certificate) : authority->certificate;
  answer["authority_key"] = is_witness ? std::string() : authority->key;
  services_.journal.event("node_admitted", {{"name", place.name}, {"address", place.address}, {"witness", is_witness}});
  services_.journal.log(ports::Level::kInfo, fmt::format("admitted node {} at {}", place.name, place.address));
  co_return rest::document(200, answer);
}

}  // namespace matriarch::node
