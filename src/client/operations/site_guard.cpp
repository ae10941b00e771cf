#include "client/operations/site_guard.hpp"

#include "checks/operation.hpp"
#include "checks/words.hpp"
#include "client/client.hpp"
#include "operations/machines/orders.hpp"
#include "operations/machines/site_pair.hpp"

namespace matriarch::client {
namespace {

using operations::SeenServer;

constexpr std::chrono::seconds kForWalOnItsWay{5};

// The servers that answer and have this system identifier.
std::vector<SeenServer> servers_of_system(const operations::SeenServers& seen, const std::string& system_id) {
  std::vector<SeenServer> servers = seen.others;
  std::erase_if(servers, [&](const SeenServer& one) { return !one.failure.empty() || one.system_id != system_id; });
  return servers;
}

model::Lsn furthest_of(const std::vector<SeenServer>& servers) {
  return servers.empty() ? model::Lsn() : std::ranges::max(servers, {}, &SeenServer::lsn).lsn;
}

bool is_promoted(const std::vector<SeenServer>& servers) {
  return std::ranges::any_of(servers, &SeenServer::is_primary);
}

std::vector<CallResult> views_of(Client& client, const model::OtherSite& other) {
  std::vector<Call> calls;
  calls.reserve(other.members.size());
  for (const model::ListedMember& member : other.members)
    calls.push_back({.api_url = member.api_url, .endpoint = "matriarch/cluster", .timeout = kProbe});
  return client.call_all(std::move(calls));
}

// The other site's primary may be down for a moment, during a failover or a move.
bool other_site_says_it_leads(Client& client, const model::OtherSite& other) {
  return std::ranges::any_of(views_of(client, other), [&](const CallResult& answer) {
    try {
      return model::site_leads(operations::read_other_site(object_in(answer), other).configuration());
    } catch (const Failure&) {
      return false;
    }
  });
}

}  // namespace

bool is_forgotten_by(Client& client, const model::OtherSite& other) {
  return std::ranges::any_of(views_of(client, other), [&](const CallResult& answer) {
    try {
      operations::read_other_site(object_in(answer), other);
    } catch (const Failure& failure) {
      return dynamic_cast<const operations::Forgotten*>(&failure) != nullptr;
    }
    return false;
  });
}

SiteGuard::SiteGuard(Client& client, std::string cluster, operations::Addresses other)
    : client_(client), cluster_(std::move(cluster)), other_(std::move(other)) {}

MemberSteps SiteGuard::on_leader() const {
  const auto view = client_.read(cluster_);
  const model::Member* leader = view->leader_member();
  if (leader == nullptr) throw Failure{"the cluster no longer has a leader: see `status`"};
  MemberSteps steps{client_, cluster_, leader->name.text};
  if (leader->runs_matriarch()) steps.api_urls[steps.primary] = leader->api_url;
  return steps;
}

std::optional<operations::SeenServers> SiteGuard::look() {
  const MemberSteps steps = on_leader();
  if (other_.hosts.empty()) return std::nullopt;
  const auto told = steps.run_where_known(steps.primary, std::string(operations::step::kLookAtServers.name),
                                          operations::encode(other_));
  if (told) return operations::decode<operations::SeenServers>(*told);
  if (client_.strict())
    client_.tell("Warning: {} runs an earlier version, and cannot check the other site", steps.primary);
  return std::nullopt;
}

std::uint64_t SiteGuard::await_arrival(model::Lsn position) {
  std::uint64_t missing = position.value;
  for (auto wait = client_.waiting(kForWalOnItsWay, model::Milliseconds(100)); missing > 0 && wait.again();) {
    const auto seen = look().value_or(operations::SeenServers());
    const auto servers = servers_of_system(seen, seen.own.system_id);
    if (is_promoted(servers)) return 0;
    if (!servers.empty()) missing = model::bytes_behind(furthest_of(servers), position);
  }
  return missing;
}

SiteGuard::Other SiteGuard::check_demotion(bool shares_archive) {
  const auto seen = look();
  if (!seen) return Other::kNotAsked;
  const std::string system_id = client_.read(cluster_)->initialize.value_or("");
  std::string silences;
  for (const SeenServer& one : seen->others) {
    if (one.failure.empty() && one.system_id != system_id)
      throw Failure{
          one.address +
          " has a different database system identifier, so it is not a site of this cluster. Nothing was changed"};
    silences += fmt::format("\n  {}: {}", one.address, one.failure);
  }
  const auto servers = servers_of_system(*seen, system_id);
  if (is_promoted(servers)) return Other::kPromoted;
  if (shares_archive) return Other::kNotAsked;
  if (servers.empty())
    throw Failure{"the other site is unreachable:" + silences +
                  "\nNothing was changed. If the two sites share only the WAL archive, add --restore-command"};
  if (std::ranges::any_of(servers, &SeenServer::reads_only_archive)) return Other::kNotAsked;
  if (!seen->own.failure.empty()) throw Failure{"PostgreSQL on the leader does not respond: " + seen->own.failure};
  if (const std::uint64_t missing = await_arrival(seen->own.lsn); missing > 0)
    throw Failure{fmt::format(
        "the other site is missing {} of WAL, and is not catching up: run `status` there. Nothing was changed",
        checks::bytes_text(missing))};
  return Other::kFollows;
}

void SiteGuard::tell_own_commits() {
  const MemberSteps steps = on_leader();
  const operations::OwnCommitsOrder order{other_, !client_.is_dry_run()};
  std::string text;
  const std::string failure = failure_of([&] {
    const auto told =
        steps.run_on(steps.primary, std::string(operations::step::kFindOwnCommits.name), operations::encode(order));
    text = operations::own_commits_in_words({{steps.primary, operations::decode<operations::OwnCommits>(told)}});
  });
  client_.inform("The other site has been promoted, so the commits that only this site has will be discarded. {}",
                 failure.empty() ? text : "Could not determine how many there are: " + failure);
}

void SiteGuard::require_last_checkpoint() {
  const auto seen = look();
  if (seen && seen->own.failure.empty() && await_arrival(seen->own.lsn) == 0) return;
  throw Failure{
      "this site is now read-only, but could not confirm that the other site has received its last WAL. Do not promote "
      "the other site; to undo the demotion, run `promote-cluster` here"};
}

std::string SiteGuard::loss_of_promotion() {
  const auto view = client_.read(cluster_);
  const model::OtherSite other = model::other_site_in(view->configuration());
  const checks::OperationNote note = checks::read_operation(view->operation.document);
  if (note.is_under_way() && note.kind == operations::kSiteMove)
    return "a `site move` is in progress and may have promoted the other site, in which case both sites would accept "
           "writes";
  if (other.closed == model::Closed::kSuperseded)
    return "the other site has been promoted, and its commits would be lost";
  if (other_site_says_it_leads(client_, other))
    return "the other site is reachable, and has the primary or may get it back. While it has a primary, `site move` "
           "moves the primary here without losing commits";
  std::string loss;
  for (auto wait = client_.waiting(kForWalOnItsWay, model::Milliseconds(100)); wait.again();) {
    const auto seen = look();
    if (!seen) return {};
    const auto servers = servers_of_system(*seen, view->initialize.value_or(""));
    if (is_promoted(servers)) return "the other site accepts writes: run `demote-cluster` there first";
    const std::uint64_t missing = model::bytes_behind(seen->own.lsn, furthest_of(servers));
    if (missing == 0) return {};
    loss = fmt::format("the other site has {} of WAL that this site has not received", checks::bytes_text(missing));
  }
  return loss;
}

}  // namespace matriarch::client
