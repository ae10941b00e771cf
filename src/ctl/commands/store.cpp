// store: the members of the embedded store, its backup, and what is left when its quorum is lost.
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "checks/reach.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/ctl.hpp"
#include "client/facts.hpp"
#include "ctl/failure.hpp"
#include "client/history_sources.hpp"
#include "client/roster.hpp"
#include "ctl/tally.hpp"
#include "model/json_fields.hpp"
#include "model/store_status.hpp"
#include "net/http_url.hpp"
#include "host/pod.hpp"

namespace matriarch::ctl {
namespace {

template <typename T>
T answer_of(client::StoreAnswer<T> answer) {
  if (!answer) throw Failure{answer.error()};
  if constexpr (!std::is_void_v<T>) return std::move(*answer);
}

// The step's one argument, or none.
std::string parse_step(Arguments& arguments, std::string_view argument, Words words) {
  Words given;
  arguments.rest(given).parse(std::move(words));
  const std::size_t wanted = argument.empty() ? 0 : 1;
  if (given.size() < wanted) arguments.fail(fmt::format("Missing argument '{}'.", argument));
  arguments.allow_at_most(wanted, given);
  return wanted == 0 ? std::string() : given.front();
}

// Says what can be lost, then asks, unless --force was given. False: a dry run, which ends here.
bool ask_first(Context& context, bool force, const std::string& warning, const std::string& question) {
  if (context.is_dry_run()) return context.out() << warning << "Nothing was changed\n", false;
  if (force) return true;
  context.out() << warning;
  if (!context.prompt().confirm(question)) throw Aborted{};
  return true;
}

// Led, and every voter there with all of the log: the loss of one more costs nothing then.
bool is_sound(const boost::json::value& document) {
  const auto status = model::decode<model::StoreStatus>(document);
  return status.has_leader && std::ranges::none_of(status.members, [](const auto& one) { return one.votes() && (one.alive == false || one.caught_up == false); });
}

// Only their APIs are noted. Their servers are taken to be on the same hosts, with the port of this one.
model::Cluster members_with_servers(Context& context) {
  const model::HostPort& own = context.settings().postgresql.connect_address;
  model::Cluster cluster = client::members_noted_here(context);
  for (auto& [name, member] : cluster.members) {
    const auto api = net::parse_http_url(member.api_url, 0);
    if (api && api->host != own.host) member.conn_url = model::postgres_url(api->host, std::to_string(own.port), "postgres");
  }
  return cluster;
}

// Of the store's other members, and of their agents: in failsafe mode or a pause, a primary serves without any store.
std::string objection_to_recovery(Context& context, const client::StoreOperations& store) {
  if (std::string objection = answer_of(store.objection_to_recovery()); !objection.empty()) return "the store has not lost its quorum: " + objection;
  const Facts facts = client::ask_without_store(context, context.cluster_name({}), members_with_servers(context), kProbe);
  const std::string rival = checks::sign_of_another_primary(facts, context.settings().name.text);
  if (!rival.empty()) return rival + ". Repair the network, or first stop that member's service and PostgreSQL";
  // Their stores run, and would elect a primary of their own once they reach each other.
  // Hosts that have come back empty elect none.
  std::vector<std::string> living;
  bool has_data = false;
  for (const MemberFacts& member : facts.members) {
    if (member.name == context.settings().name.text || !member.live.there || !member.live.store_ended.empty()) continue;
    living.push_back(member.name);
    has_data = has_data || !member.live.system_id.empty();
  }
  if (!has_data || 2 * (living.size() + 1) <= facts.members.size()) return {};
  return fmt::format("the store has not lost its quorum: the agents on {} respond, and only their stores are unreachable. Repair the network", fmt::join(living, ", "));
}

// Its service cannot be stopped by hand. The next start asks the other members again, and recovers.
void recover_in_pod(Context& context, const client::StoreOperations& store, bool force, bool risks_two_primaries) {
  const auto status = model::decode<model::StoreStatus>(answer_of(store.status()));
  if (status.has_leader || (status.leader_seen && !risks_two_primaries)) throw Failure{"the store has not lost its quorum: it has a leader. Nothing was changed"};
  const std::string name = context.settings().name.text;
  const std::string warning = fmt::format("This restarts {0} as the only member of a new store, which the other Pods then join. Anything that only those Pods have is lost.\nDo this on the Pod that was in use last, and only if the hosts of the lost Pods are off or their volumes are gone.\n", name);
  if (!ask_first(context, force, warning, "Create a new store with only this Pod?")) return;
  answer_of(store.request_recovery(risks_two_primaries));
  fmt::print(context.out(), "{0} is restarting, and will recover the store unless another Pod objects. Watch it with `kubectl logs {0}`, then run `matriarch status`\n", name);
}

}  // namespace

int run_store_status(Context& context, Words words) {
  Arguments arguments(context, "", "Show the members of the embedded store, its Raft leader, and which members are unreachable.\n  Exit code: 1 if there is no leader, or a voting member is missing or behind");
  parse_step(arguments, "", std::move(words));
  const auto store = context.embedded_store();
  const auto status = answer_of(store.status());
  if (context.answers_in_json()) context.print_json(status);
  else context.out() << store.render_status(status);
  return is_sound(status) ? 0 : 1;
}

int run_store_add(Context& context, Words words) {
  Tally tally(context);
  Arguments arguments(context, "ADDRESS",
                      "Add the node at this Raft address (its embedded.advertise) to the store. The node must be running, and not belong to a cluster.\n  Nodes normally join automatically. Use this command if a node cannot reach any member in its embedded.peers.");
  const auto address = parse_step(arguments, "ADDRESS", std::move(words));
  return tally.carry_out(context.cluster_name({}), [&] {
    const auto store = context.embedded_store();
    tally.details["member"] = address;
    if (context.is_dry_run()) return fmt::print(context.out(), "The node at {} would be added to the store\n", address), 0;
    answer_of(store.add(address));
    fmt::print(context.out(), "The node at {} is now a member of the store\n", address);
    return 0;
  });
}

int run_store_remove(Context& context, Words words) {
  bool force = false;
  Tally tally(context);
  Arguments arguments(context, "MEMBER",
                      "Remove a member, given by name, address or ID, from the store. Refused if the remaining members would not have a quorum");
  arguments.flag("--force", force, "Do not ask for confirmation");
  const auto member = parse_step(arguments, "MEMBER", std::move(words));
  return tally.carry_out(context.cluster_name({}), [&] {
    const auto store = context.embedded_store();
    const bool goes_on = ask_first(context, force,
        fmt::format("{} will lose its vote, and its copy of the store becomes unusable. Its service will stop; its PostgreSQL data is not touched.\nBefore it can rejoin, its consensus directory must be moved aside.\n", member),
        fmt::format("Remove {} from the store?", member));
    if (!goes_on) return 0;
    const auto members = context.store_members().value_or(StoreMembers());
    const auto* known = members.find(member);
    const bool is_this_node = known != nullptr && known->name == context.settings().name.text;
    if (is_this_node) client::mark_as_removed(context, known->name);  // afterwards it reaches the store no more
    answer_of(store.remove(member));
    if (known != nullptr && !is_this_node) client::mark_as_removed(context, known->name);
    tally.details["member"] = member;
    fmt::print(context.out(), "{} was removed from the store\n", member);
    return 0;
  });
}

int run_store_snapshot(Context& context, Words words) {
  bool overwrites = false;
  Tally tally(context);
  Arguments arguments(context, "FILE", "Save all keys of the store, with their revisions, to a file");
  arguments.flag("--overwrite", overwrites, "Replace the file if it exists");
  const auto file = parse_step(arguments, "FILE", std::move(words));
  return tally.carry_out(context.cluster_name({}), [&] {
    std::error_code failed;
    if (!overwrites && std::filesystem::exists(file, failed)) throw Failure{fmt::format("{} already exists. To replace it, add --overwrite", file)};
    const auto store = context.embedded_store();
    tally.details["file"] = file;
    if (context.is_dry_run()) return fmt::print(context.out(), "{} would be written\n", file), 0;
    const auto bytes = answer_of(store.snapshot(file));
    tally.details["bytes"] = bytes;
    fmt::print(context.out(), "Wrote {} bytes to {}\n", bytes, file);
    return 0;
  });
}

int run_store_restore(Context& context, Words words) {
  bool force = false, all_keys = false;
  Tally tally(context);
  Arguments arguments(context, "FILE", "Replace the keys of the running store with those in a snapshot");
  arguments
      .flag("--all-keys", all_keys, "Also restore the synchronous state, WAL positions and history; use this if the PostgreSQL data was restored too")
      .flag("--force", force, "Do not ask for confirmation");
  const auto file = parse_step(arguments, "FILE", std::move(words));
  return tally.carry_out(context.cluster_name({}), [&] {
    const auto store = context.embedded_store();
    answer_of(store.check_snapshot(file));
    const std::string what_stays = all_keys ? "" : "The synchronous state, WAL positions and history keep their current values where those are newer.\n";
    const bool goes_on = ask_first(context, force,
        fmt::format("The keys of the store will be replaced with those in {}, and all later changes will be lost.\n{}If the restored synchronous state predates a failover or a change of the synchronous standby, a node that lacks commits\nmay be promoted. All leases will end, so a running primary either reacquires the leader lock or stops.\n", file, what_stays),
        "Replace the content of the store?");
    if (!goes_on) return 0;
    answer_of(store.restore(file, all_keys));
    tally.details["file"] = file;
    fmt::print(context.out(), "The store was restored from {}\n{}", file, what_stays);
    return 0;
  });
}

int run_store_recover(Context& context, Words words) {
  bool force = false, risks_two_primaries = false;
  Tally tally(context);
  Arguments arguments(context, "",
                      "Recover from a permanent loss of quorum: make this node the only member of a new cluster, with the keys in its own Raft log.\n  Stop the node's service first. The other nodes can rejoin after their consensus directories have been removed.");
  arguments.flag("--force", force, "Do not ask for confirmation")
      .flag("--risk-two-primaries", risks_two_primaries, "Proceed even though a reachable member reports a running majority, or is a primary");
  parse_step(arguments, "", std::move(words));
  return tally.carry_out(context.cluster_name({}), [&] {
    const auto store = context.embedded_store();
    if (host::is_pod_of_chart(context.environment())) return recover_in_pod(context, store, force, risks_two_primaries), 0;
    answer_of(store.check_recovery());
    if (const auto objection = risks_two_primaries ? "" : objection_to_recovery(context, store); !objection.empty()) {
      throw Failure{fmt::format("{}.\nNothing was changed, because a recovery would create a second cluster with its own primary. To override this check, add --risk-two-primaries", objection)};
    }
    const auto& embedded = std::get<model::EmbeddedStoreSettings>(context.settings().store);
    const bool goes_on = ask_first(context, force,
        fmt::format("This makes {} the only member of a new cluster, with the keys from its own Raft log in {}.\nChanges that the other members acknowledged but this node did not receive are lost. Do this only if a majority is permanently\ngone, and on the node that was in use last. If the other nodes are still running or come back, there will be two clusters with two\nprimaries (split brain). Make sure that they are off, and remove their consensus directories before you start them again.\n",
                    context.settings().name.text, embedded.data_dir),
        "Create a new cluster with only this node?");
    if (!goes_on) return 0;
    answer_of(store.recover());
    tally.details["member"] = context.settings().name.text;
    fmt::print(context.out(), "{} is now the only member of a new cluster. Start its service. Then remove the consensus directories of the other nodes, and start them.\nIf this node was cut off before the others failed, it may wrongly consider itself a synchronous standby, and become the primary without some acknowledged commits\n",
               context.settings().name.text);
    return 0;
  });
}

}  // namespace matriarch::ctl
