#include "simulation/sim_process.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "settings/dynamic.hpp"
#include "simulation/sim_node.hpp"

namespace matriarch::simulation {
namespace {

constexpr Milliseconds kLongestTtl{3'600'000};

std::shared_ptr<const model::Settings> settings_for(const Stage& stage, NodeId id) {
  const Modes& modes = stage.modes;
  const std::string& name = stage.nodes[static_cast<std::size_t>(id)]->name_in_file();
  auto settings = std::make_shared<model::Settings>();
  settings->scope = "sim";
  settings->name = model::MemberName(name);
  settings->store = model::EmbeddedStoreSettings{};
  settings->restapi.connect_address = {.host = name, .port = 8008};
  settings->postgresql.connect_address = {.host = name, .port = static_cast<std::uint16_t>(5432 + id)};
  settings->postgresql.use_pg_rewind = modes.uses_pg_rewind;
  settings->postgresql.remove_data_directory_on_rewind_failure = true;
  settings->postgresql.remove_data_directory_on_diverged_timelines = true;
  settings->bootstrap = model::BootstrapSettings{.dcs = modes.dynamic};
  settings->watchdog = {.mode = modes.needs_watchdog   ? model::WatchdogMode::kRequired
                                : modes.has_watchdogs ? model::WatchdogMode::kAutomatic
                                                      : model::WatchdogMode::kOff,
                        .safety_margin = Milliseconds(-1)};
  if (!stage.modes.sites.empty()) settings->site = stage.modes.sites[static_cast<std::size_t>(id)];
  settings->tags.custom = stage.nodes[static_cast<std::size_t>(id)]->tags();
  const auto& cached = stage.nodes[static_cast<std::size_t>(id)]->cached_configuration();
  if (auto accepted = settings::accept_dynamic(cached.empty() ? modes.dynamic : cached, settings::TimingLimits::kEmbedded)) settings->dynamic = accepted->settings;
  return settings;
}

agent::MakeSettings settings_maker(SimNode& node, std::shared_ptr<const model::Settings> settings) {
  return [&node, in_force = std::move(settings)](std::optional<boost::json::object> document,
                                                 bool reread) mutable -> model::Result<std::shared_ptr<const model::Settings>, std::string> {
    auto made = std::make_shared<model::Settings>(*in_force);
    if (reread) made->tags.custom = node.tags();
    if (document) {
      auto accepted = settings::accept_dynamic(*document, settings::TimingLimits::kEmbedded);
      if (!accepted) return std::unexpected(settings::to_text(accepted.error().front()));
      made->dynamic = accepted->settings;
      node.cached_configuration() = std::move(*document);
      made->tags.custom = node.tags();
    }
    if (made->dynamic.maintenance.contains(made->name)) made->tags = settings::in_maintenance(made->tags);
    in_force = std::move(made);
    return in_force;
  };
}

// ---- decisions -----------------------------------------------------------------------------------------------------

bool starts_promotion(const model::Decision& decision) {
  return std::any_of(decision.actions.begin(), decision.actions.end(), [](const model::Action& action) {
    const auto* start = std::get_if<model::StartTask>(&action);
    return start && start->request.kind == model::TaskKind::kPromote;
  });
}

agent::Judge judge(Stage& stage, NodeId id) {
  const agent::Judge sound = agent::Judge::rules();
  return {.decide =
              [&stage, id, sound](const model::Memory& memory, const model::Observation& seen) {
                auto decision = stage.bugs.decide ? stage.bugs.decide(memory, seen) : sound.decide(memory, seen);
                spoil(stage, id, seen, decision);
                SimNode& node = *stage.nodes[static_cast<std::size_t>(id)];
                if (starts_promotion(decision) && !node.knows_enough_to_promote()) {
                  stage.violation(id, "S4 a promotion was decided on a view from before the guardian watched the lease");
                }
                for (const auto& action : decision.actions) {
                  const auto* extend = std::get_if<model::ExtendLease>(&action);
                  if (!extend) continue;
                  node.note_consent(extend->sent_at + seen.dynamic().timing.ttl);
                  const auto given = stage.last_consent.find(id);
                  if (given != stage.last_consent.end() && node.true_time_of(extend->sent_at) > given->second) {
                    stage.violation(id, "S14 the lease is counted from later than the members' consent");
                  }
                }
                stage.decided(id, seen, decision);
                return decision;
              },
          .violations =
              [&stage, id, sound](const model::Observation& seen, const model::Decision& decision) {
                // A deliberate bug is to be found by what it does, not by the check of each decision.
                if (stage.bugs.decides_badly()) return std::vector<std::string>{};
                auto texts = sound.violations(seen, decision);
                for (const auto& text : texts) stage.violation(id, fmt::format("decision {}: {}", decision.rule, text));
                return texts;
              }};
}

}  // namespace

AgentProcess::AgentProcess(Stage& stage, Machine machine, Owner owner_id)
    : owner(owner_id),
      settings(settings_for(stage, machine.id)),
      main(std::make_unique<Context>()),
      keeping(std::make_unique<Context>()),
      clock(stage.world, owner, main->get_executor(), machine.time),
      keeper_clock(stage.world, owner, keeping->get_executor(), machine.time),
      watchdog(keeper_clock, machine.watchdog, machine.watchdog_armed),
      store(StoreConnection(stage.raft, stage.network, clock, machine.id, stage.bugs.client)),
      lease_store(StoreConnection(stage.raft, stage.network, keeper_clock, machine.id, stage.bugs.client)),
      held_leases(StoreConnection(stage.raft, stage.network, clock, machine.id, stage.bugs.client)),
      postgres({.world = stage.world, .network = stage.network, .wal = stage.wal, .all = stage.instances, .names = names_of(stage), .node = machine.id,
                .server_version = stage.modes.server_version,
                .may_start = [guardian = machine.guardian] { return guardian() && guardian()->starts_postmasters(); },
                .bugs = stage.bugs.postgres,
                .slot_bugs = stage.bugs.slots,
                .violation = [&stage, id = machine.id](std::string what) { stage.violation(id, std::move(what)); }},
               clock),
      peers(stage, machine.id, clock),
      guardian(clock, machine.page, machine.guardian, kLongestTtl),
      keeper_guardian(keeper_clock, machine.page, machine.guardian, kLongestTtl),
      journal([&stage, id = machine.id](std::string text) { stage.trace(id, std::move(text)); }),
      keeper(keeping->get_executor(), {.store = lease_store, .clock = keeper_clock, .guardian = keeper_guardian, .watchdog = watchdog, .board = board},
             settings->name, settings->dynamic.timing),
      agent(main->get_executor(),
            {.store = store, .postgres = postgres, .peers = peers, .clock = clock, .guardian = guardian, .watchdog = watchdog, .journal = journal,
             .board = board, .inbox = inbox, .keeper = keeper},
            judge(stage, machine.id), settings, settings_maker(*stage.nodes[static_cast<std::size_t>(machine.id)], settings)) {
  board.on_lease = [this, &stage, id = machine.id](const model::LeaseState& lease) { check_lease(stage, id, lease); };
  stage.world.add(main.get());
  stage.world.add(keeping.get());
}

// With everybody's consent it may go on without the key, as long as nobody else has it (S14).
void AgentProcess::check_lease(Stage& stage, NodeId id, const model::LeaseState& lease) {
  if (lease.outcome != model::LeaseOutcome::kHeld || !lease.holds(keeper_clock.now())) return;
  const SimNode& node = *stage.nodes[static_cast<std::size_t>(id)];
  const auto leader = stage.raft.machine().find("leader");
  if (leader && leader->value == node.name()) return;
  if (stage.store_is_in_doubt() || stage.deposed.contains(node.name()) || (!leader && node.goes_on_by_consent())) return;
  stage.violation(id, "S2 counts on the lease while the leader key is '" + (leader ? leader->value : std::string()) + "'");
}

void AgentProcess::die(World& world) {
  if (dead) return;
  dead = true;
  world.forget(owner);
  world.remove(main.get());
  world.remove(keeping.get());
  main.reset();
  keeping.reset();
  postgres.detach();
}

}  // namespace matriarch::simulation
