#include "simulation/modes.hpp"

#include <fmt/format.h>

#include "simulation/world.hpp"

namespace matriarch::simulation {
namespace {

struct Mode {
  const char* name;
  double chance;
  void (*apply)(Modes& modes, Random& random);
};

// Two nodes carry no tag that keeps them from leading or from confirming commits, so that every cluster can serve.
boost::json::object& tags_of_an_odd_one(Modes& modes, Random& random) {
  return modes.tags[random.between(2, static_cast<std::uint64_t>(modes.nodes) - 1)];
}

void synchronous(Modes& modes, Random& random) {
  if (random.chance(0.5)) modes.dynamic["synchronous_mode"] = true;
  else modes.dynamic["synchronous_mode"] = "quorum";
}
// Not where a node reads the archive alone: it may have nothing to pass on.
void cascade(Modes& modes, Random& random) {
  for (const auto& tags : modes.tags) {
    if (tags.contains("nostream")) return;
  }
  tags_of_an_odd_one(modes, random)["replicatefrom"] = fmt::format("n{}", random.between(1, static_cast<std::uint64_t>(modes.nodes)));
}
void priorities(Modes& modes, Random& random) {
  for (auto& tags : modes.tags) tags["failover_priority"] = static_cast<int>(random.between(1, 3));
}
void sync_priorities(Modes& modes, Random& random) {
  for (auto& tags : modes.tags) tags["sync_priority"] = static_cast<int>(random.between(1, 3));
}
// Its device bites after half of the ttl, in whole seconds.
void watchdogs(Modes& modes, Random& random) {
  modes.has_watchdogs = true;
  modes.needs_watchdog = random.chance(0.7);
  modes.dynamic["ttl"] = 4;
}

// Another cluster outside, which this one follows or is followed by. Whoever leads must be able to follow it; and, as with Patroni, nothing but
// pg_rewind repairs the nodes of a standby cluster.
void two_sites(Modes& modes, Random& random) {
  if (!modes.uses_pg_rewind) return;
  for (const auto& tags : modes.tags) {
    if (tags.contains("nostream")) return;
  }
  modes.has_second_site = true;
  if (random.chance(0.6)) modes.dynamic["standby_cluster"] = boost::json::object{{"host", "outside"}, {"port", 5432}};
}

// Some nodes have another mind. Their timing is for all, and what they cannot do is left out.
void beside_patroni(Modes& modes, Random& random) {
  if (modes.has_second_site || modes.has_watchdogs) return;
  const auto nodes = static_cast<std::uint64_t>(modes.nodes);
  // The first one creates the cluster.
  for (std::uint64_t id = 1; id < nodes; ++id) {
    if (random.chance(0.5)) modes.patronis.insert(static_cast<int>(id));
  }
  if (modes.patronis.empty()) modes.patronis.insert(static_cast<int>(random.between(1, nodes - 1)));
  modes.replays_slowly = false;
  modes.dynamic["ttl"] = 30;
  modes.dynamic["loop_wait"] = modes.dynamic["retry_timeout"] = 10;
  modes.dynamic["failsafe_mode"] = false;
  if (modes.dynamic.contains("synchronous_mode")) modes.dynamic["synchronous_mode"] = true;
}

// Patroni's nodes keep no such slot here, and a standby cluster has none.
void logical_subscriber(Modes& modes, Random&) {
  if (!modes.patronis.empty() || modes.has_second_site) return;
  modes.has_subscriber = modes.sends_feedback = true;
  modes.dynamic["slots"] = {{"changes", {{"type", "logical"}, {"database", "postgres"}, {"plugin", "pgoutput"}}}};
}

// A server outside streams under a member's name wherever protect_commits is set. Only the library keeps it from confirming commits.
void stranger(Modes& modes, Random&) {
  if (!modes.protects_commits || modes.has_second_site || !modes.dynamic.contains("synchronous_mode")) return;
  modes.dynamic.emplace("matriarch", boost::json::object()).first->value().as_object()["protect_commits"] = true;
}

// With a long lease the old primary lives on beside the new one.
void takeover(Modes& modes, Random& random) {
  if (!modes.dynamic.contains("synchronous_mode")) return;
  modes.takes_over = true;
  modes.dynamic["matriarch"] = {{"failover", {{"takeover", true}, {"backoff_after", random.chance(0.8) ? 0 : 3}, {"window", 20}}}};
  modes.spares_wal = random.chance(0.5);
  if (modes.patronis.empty() && random.chance(0.7)) modes.dynamic["ttl"] = 6;
}

// The first two are apart, so that there is always a remote standby.
void members_in_sites(Modes& modes, Random& random) {
  if (!modes.patronis.empty()) return;
  const std::vector<std::string> sites{"A", "B", "C"}, policies{"any", "remote_only", "remote_only", "prefer_local", "prefer_remote"};
  modes.sites = {"A", "B"};
  while (std::ssize(modes.sites) < modes.nodes) modes.sites.push_back(random.one_of(sites));
  modes.dynamic["synchronous_cross_site"] = random.one_of(policies);
}

// In this order: the first settles how many nodes there are.
const Mode kModes[] = {
    {"more nodes", 0.4, [](Modes& modes, Random& random) { modes.nodes = static_cast<int>(random.between(4, 5)); }},
    {"tags", 1.0, [](Modes& modes, Random&) { modes.tags.resize(static_cast<std::size_t>(modes.nodes)); }},
    {"short lease", 0.5, [](Modes& modes, Random&) { modes.dynamic["ttl"] = 1; }},
    {"synchronous", 0.65, synchronous},
    {"strict", 0.15, [](Modes& modes, Random&) { modes.dynamic["synchronous_mode_strict"] = true; }},
    {"two synchronous standbys", 0.3, [](Modes& modes, Random&) { modes.dynamic["synchronous_node_count"] = 2; }},
    {"lag limit for synchronous standbys", 0.2, [](Modes& modes, Random&) { modes.dynamic["maximum_lag_on_syncnode"] = 2000; }},
    {"lag limit for failover", 0.1, [](Modes& modes, Random&) { modes.dynamic["maximum_lag_on_failover"] = 5000; }},
    {"timeline check", 0.5, [](Modes& modes, Random&) { modes.dynamic["check_timeline"] = true; }},
    {"nofailover", 0.15, [](Modes& modes, Random& random) { tags_of_an_odd_one(modes, random)["nofailover"] = true; }},
    {"nosync", 0.15, [](Modes& modes, Random& random) { tags_of_an_odd_one(modes, random)["nosync"] = true; }},
    {"nostream", 0.05, [](Modes& modes, Random& random) { tags_of_an_odd_one(modes, random)["nostream"] = true; }},
    {"clonefrom", 0.1, [](Modes& modes, Random& random) { tags_of_an_odd_one(modes, random)["clonefrom"] = true; }},
    {"noloadbalance", 0.05, [](Modes& modes, Random& random) { tags_of_an_odd_one(modes, random)["noloadbalance"] = true; }},
    {"cascade", 0.15, cascade},
    {"failover priorities", 0.15, priorities},
    {"sync priorities", 0.15, sync_priorities},
    {"slow replay", 0.1, [](Modes& modes, Random&) { modes.replays_slowly = true; }},
    {"failsafe", 0.35, [](Modes& modes, Random&) { modes.dynamic["failsafe_mode"] = true; }},
    {"watchdogs", 0.1, watchdogs},
    {"old server", 0.1, [](Modes& modes, Random& random) { modes.server_version = random.chance(0.5) ? 120011 : 130014; }},
    {"no pg_rewind", 0.1, [](Modes& modes, Random&) { modes.uses_pg_rewind = false; }},
    {"impatient with starts", 0.15, [](Modes& modes, Random& random) { modes.dynamic["primary_start_timeout"] = random.chance(0.3) ? 0 : 5; }},
    {"race back-off", 0.08, [](Modes& modes, Random&) { modes.dynamic["primary_race_backoff"] = 2; }},
    {"no back-off", 0.5, [](Modes& modes, Random&) { modes.dynamic["matriarch"] = boost::json::object{{"failover", boost::json::object{{"backoff_after", 0}}}}; }},
    {"short history", 0.1, [](Modes& modes, Random&) { modes.dynamic["max_timelines_history"] = 2; }},
    {"two sites", 0.12, two_sites},
    {"beside Patroni", 0.06, beside_patroni},
    {"members in sites", 0.15, members_in_sites},
    {"take-over", 0.3, takeover},
    {"hot standby feedback", 0.4, [](Modes& modes, Random&) { modes.sends_feedback = true; }},
    {"logical subscriber", 0.4, logical_subscriber},
    {"protected commits", 0.5, [](Modes& modes, Random&) { modes.protects_commits = modes.patronis.empty(); }},
    {"publisher", 0.4, [](Modes& modes, Random&) { modes.has_publisher = modes.protects_commits; }},
    {"stranger", 0.4, stranger},
    {"trouble from the start", 0.15, [](Modes& modes, Random&) { modes.begins_in_trouble = true; }},
};

}  // namespace

Modes plain_modes() {
  Modes modes;
  modes.dynamic = {{"ttl", 2}, {"loop_wait", 1}, {"retry_timeout", 0.5}, {"postgresql", {{"use_pg_rewind", true}}}};
  modes.tags.resize(static_cast<std::size_t>(modes.nodes));
  return modes;
}

Modes draw_modes(std::uint64_t seed, const std::set<std::string>& without, bool takes_over) {
  Modes modes = plain_modes();
  for (const Mode& mode : kModes) {
    Random random = stream(seed, mode.name);
    const bool is_asked_for = takes_over && (mode.apply == takeover || mode.apply == synchronous);
    const bool is_needed = mode.chance >= 1;
    if (!is_needed && (!random.chance(is_asked_for ? 1 : mode.chance) || without.contains(mode.name))) continue;
    mode.apply(modes, random);
    if (!is_needed) modes.names.emplace_back(mode.name);
  }
  return modes;
}

}  // namespace matriarch::simulation
