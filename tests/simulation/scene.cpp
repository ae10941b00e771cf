#include "simulation/scene.hpp"

#include <cstdio>
#include <fmt/format.h>

#include "settings/dynamic.hpp"

namespace matriarch::simulation {

Scene::Scene(const Options& given)
    : options(given),
      world(given.seed),
      modes(given.modes ? *given.modes : draw_modes(given.seed, given.without, given.takes_over || given.bugs.needs_takeover)),
      network(world),
      raft(world, network, modes.nodes, modes.nodes < 5 ? 3 : 5, options.bugs.store),
      wal(world),
      stage{.world = world, .network = network, .raft = raft, .wal = wal, .instances = instances, .nodes = nodes, .bugs = options.bugs, .modes = modes} {
  report.seed = options.seed;
  for (const auto& mode : modes.names) ++report.modes[mode];
  // A configuration that somebody overwrote leaves the default.
  if (modes.spares_wal) network.spare_wal();
  if (modes.takes_over) wal.compare_histories();
  longest_ttl = std::max<Milliseconds>(std::chrono::seconds(modes.dynamic.at("ttl").to_number<int>()), Milliseconds(2'000));
  stage.violation = [this](NodeId node, const std::string& what) { violation(fmt::format("n{}: {}", node + 1, what)); };
  stage.trace = [this](NodeId node, std::string text) { say(node, std::move(text)); };
  wal.on_violation([this](std::string what) { violation(std::move(what)); });
  for (NodeId id = 0; id <= modes.nodes; ++id) {
    instances.push_back(std::make_unique<SimInstance>(world, network, wal, instances, names_of(stage), id));
    if (modes.replays_slowly) instances.back()->replay_slowly();
    if (modes.sends_feedback) instances.back()->send_feedback();
    if (modes.protects_commits) instances.back()->answer_cancels(options.bugs.cancel_confirms ? OnCancel::kConfirms : OnCancel::kWaitsOn);
  }
  wal.ignore(modes.nodes);
  wal.leave_numbers_to_postgres(modes.patronis);
  wal.on_doubt([this](NodeId id) {
    const SimNode& node = *nodes[static_cast<std::size_t>(id)];
    return stage.store_is_in_doubt() || node.was_paused_just_now() || node.is_creating_the_cluster();
  });
  for (NodeId id = 0; id < modes.nodes; ++id) nodes.push_back(std::make_unique<SimNode>(stage, id));
}

// ---- telling -------------------------------------------------------------------------------------------------------

void Scene::violation(std::string what) {
  if (options.trace) std::printf("%12.3f  VIOLATION  %s\n", std::chrono::duration<double>(world.now().time_since_epoch()).count(), what.c_str());
  if (report.violations.size() < 20) report.violations.push_back(std::move(what));
}

void Scene::say(NodeId node, std::string text) {
  // FNV-1a over time, node and text.
  auto mix = [this](const void* data, std::size_t size) {
    for (std::size_t i = 0; i < size; ++i) report.fingerprint = (report.fingerprint ^ static_cast<const unsigned char*>(data)[i]) * 0x100000001b3ull;
  };
  const auto now = world.now().time_since_epoch().count();
  mix(&now, sizeof now);
  mix(&node, sizeof node);
  mix(text.data(), text.size());
  if (!options.trace) return;
  const std::string who = node < 0 ? "world" : fmt::format("n{}", node + 1);
  std::printf("%12.3f  %-5s %s\n", std::chrono::duration<double>(world.now().time_since_epoch()).count(), who.c_str(), text.c_str());
}

// ---- what is asked of it -------------------------------------------------------------------------------------------

SimNode* Scene::find(const std::string& name) const {
  for (const auto& node : nodes) {
    if (node->name() == name) return node.get();
  }
  return nullptr;
}

SimNode* Scene::leader() const {
  const auto key = raft.machine().find("leader");
  return key ? find(key->value) : nullptr;
}

const model::DynamicSettings& Scene::configuration() {
  const auto& config = raft.cluster()->config;
  if (config && config->valid && config->revision != configuration_read_) {
    configuration_read_ = config->revision;
    if (auto accepted = settings::accept_dynamic(config->document, settings::TimingLimits::kEmbedded)) configuration_ = accepted->settings;
  }
  return configuration_;
}

void Scene::write_by_hand(std::string key, std::optional<std::string> value) {
  namespace machine = consensus::machine;
  // Leadership and promises rest on these; of the others the leader has a copy.
  const bool is_vital = key == "leader" || key == "sync" || key == "initialize" || key == "failsafe";
  machine::Operation operation{.what = machine::DeleteRequest{.keys = {.key = key}}};
  if (value) operation.what = machine::PutRequest{.key = std::move(key), .value = *std::move(value)};
  commit_by_hand(machine::Transaction{.success = {std::move(operation)}}, is_vital);
}

void Scene::restore_store(const std::string& snapshot) { commit_by_hand(consensus::machine::RestoreKeys{.snapshot = snapshot}, true); }

void Scene::resume() {
  if (!configuration().pause) return;
  for (auto& node : nodes) {
    if (!node->takes_requests() || !raft.is_in_touch(node->id())) continue;
    node->ask({.kind = ports::Request::Kind::kPatchConfig, .body = {{"pause", nullptr}}});
    break;
  }
  after(Milliseconds(1'000), [this] { resume(); });
}

void Scene::restore_identity() {
  const auto key = raft.machine().find("initialize");
  const int root = wal.commits().empty() ? -1 : wal.root_of(wal.commits().back().position.branch);
  const auto is_of_the_cluster = [&](const auto& node) {
    const auto& disk = instance_of(*node).disk();
    return disk.initialized && (root < 0 || wal.root_of(disk.position.branch) == root);
  };
  const auto is_as_recorded = [&](const auto& node) { return key && instance_of(*node).disk().initialized && instance_of(*node).disk().system_id == key->value; };
  auto found = std::find_if(nodes.begin(), nodes.end(), is_of_the_cluster);
  // The last commit may have gone to a bootstrap that was given up since.
  if (found == nodes.end()) found = std::find_if(nodes.begin(), nodes.end(), is_as_recorded);
  if (found == nodes.end()) {
    if (key) write_by_hand("initialize", std::nullopt);
    return;
  }
  const std::string system_id = instance_of(**found).disk().system_id;
  if (!key || key->value != system_id) write_by_hand("initialize", system_id);
  // What a bootstrap left behind that somebody stopped: its node would refuse to run on it for ever.
  for (const auto& node : nodes) {
    auto& disk = instance_of(*node).disk();
    if (disk.initialized && disk.system_id != system_id) disk = {};
  }
}

void Scene::drop_eternal_leader() {
  const auto key = raft.machine().find("leader");
  if (key && key->lease == 0) write_by_hand("leader", std::nullopt);
}

// Through any node that reaches the store; again until it is done.
void Scene::commit_by_hand(consensus::machine::Body body, bool is_vital) {
  const auto done = std::make_shared<bool>(false);
  for (NodeId node = 0; node < modes.nodes; ++node) {
    if (!raft.is_in_touch(node)) continue;
    if (is_vital) {
      // Patroni looks at the key once a loop.
      const Milliseconds until_noticed(modes.patronis.empty() ? 3'000 : 15'000);
      stage.edited_until = world.now() + longest_ttl + until_noticed;
      stage.promises_are_in_doubt = true;
    }
    raft.propose(node, {.body = body}, [done](const consensus::machine::Applied&) { *done = true; });
    break;
  }
  // What was a fault is not done any more once everything is healed.
  after(Milliseconds(1'000), [this, done, is_vital, were_over = faults_are_over, body = std::move(body)] {
    if (!*done && were_over == faults_are_over) commit_by_hand(body, is_vital);
  });
}

}  // namespace matriarch::simulation
