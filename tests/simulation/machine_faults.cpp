// Power, processes, clocks.
#include <fmt/format.h>

#include "simulation/faults.hpp"

namespace matriarch::simulation {
namespace {

void power_cut(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  scene.say(-1, node.name() + ": power cut");
  node.power_cut();
  scene.after(dice.between(Milliseconds(100), Milliseconds(15'000)), [&node] { node.start_service(); });
}
void kill_agent(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  scene.say(-1, node.name() + ": agent killed");
  node.kill_agent();
}
void kill_guardian(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  scene.say(-1, node.name() + ": guardian killed");
  node.kill_guardian(false);
}
void kill_guardian_and_agent(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  scene.say(-1, node.name() + ": guardian and agent killed");
  node.kill_guardian(true);
}
void kill_store(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  scene.say(-1, node.name() + ": store process killed");
  node.kill_store();
  if (!dice.chance(0.2)) return;
  scene.say(-1, "... and those of all others: nobody remembers a keep-alive");
  for (auto& other : scene.nodes) {
    if (other.get() != &node) other->kill_store();
  }
}
void kill_postmaster(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  scene.say(-1, node.name() + ": postmaster killed");
  node.kill_postmaster();
}
void suspend(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  scene.say(-1, node.name() + ": suspended");
  node.freeze();
  scene.after(dice.between(Milliseconds(50), Milliseconds(10'000)), [&scene, &node] {
    scene.say(-1, node.name() + ": woken");
    node.thaw();
  });
}

// S25: an agent that hangs cannot keep leadership for ever.
void check_hang(Scene& scene, const SimNode& node, Instant since) {
  if (node.hangs_since() != since || scene.leader() != &node || !node.counts_on_lease_until()) return;
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(scene.world.now() - since).count();
  scene.violation(fmt::format("S25 {} hangs for {} s and still leads", node.name(), seconds));
}
void hang_agent(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  scene.say(-1, node.name() + ": the agent's main thread hangs");
  node.hang_agent(true);
  if (const auto since = node.hangs_since()) {
    // The longest permit, the longest lease, and the store's judgement of it after an election.
    const Milliseconds longest = 4 * scene.longest_ttl + Milliseconds(2'000);
    scene.world.at(*since + longest, kNobody, [&scene, &node, since = *since] { check_hang(scene, node, since); });
  }
  scene.after(dice.between(Milliseconds(100), 5 * scene.longest_ttl + Milliseconds(5'000)), [&node] { node.hang_agent(false); });
}

// A second machine gets the first one's file, addresses and all. It must not get in while the first one answers; if that goes away, so does
// the second: who replaces a machine does the same, and nothing tells the two apart.
bool shows_itself(Scene& scene, const SimNode& node) {
  const auto cluster = scene.raft.cluster();
  const model::Member* key = cluster->find(model::MemberName(node.name()));
  return node.takes_requests() && !node.is_frozen() && scene.network.is_calm() && key != nullptr && !key->api_url.empty();
}
void watch_namesake(Scene& scene, SimNode& copy, SimNode& original, Instant until) {
  constexpr Milliseconds kGlance{10};
  if (copy.name_in_file() == copy.name()) return;  // healed
  const bool is_in = copy.snapshot() != nullptr;
  const bool is_answered = shows_itself(scene, original) && scene.network.lateness(copy.id()) == Milliseconds(0);
  if (is_answered && is_in) scene.violation(fmt::format("{} runs under the name of {}, beside it", copy.name(), original.name()));
  if (is_answered && !is_in && scene.world.now() < until) {
    return scene.after(kGlance, [&scene, &copy, &original, until] { watch_namesake(scene, copy, original, until); });
  }
  copy.power_cut();
  copy.name_in_file() = copy.name();
  copy.start_service();
}
void copy_configuration(Scene& scene, Random& dice) {
  SimNode& original = scene.target(dice);
  SimNode& copy = scene.some_node(dice);
  const Milliseconds time = dice.between(Milliseconds(6'000), Milliseconds(15'000));
  if (&copy == &original || !scene.modes.patronis.empty() || !shows_itself(scene, original) || !copy.takes_requests()) return;
  if (copy.name_in_file() != copy.name() || original.name_in_file() != original.name()) return;
  scene.say(-1, fmt::format("{} is started with the configuration file of {}", copy.name(), original.name()));
  copy.power_cut();
  copy.name_in_file() = original.name();
  copy.start_service();
  watch_namesake(scene, copy, original, scene.world.now() + time);
}

void stop_service(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  scene.say(-1, node.name() + ": service stopped");
  node.stop_service();
  scene.after(dice.between(Milliseconds(500), Milliseconds(15'000)), [&node] { node.start_service(); });
}

}  // namespace

const std::vector<Fault>& machine_faults() {
  static const std::vector<Fault> faults{
      {"power cut", power_cut},
      {"agent killed", kill_agent},
      {"guardian killed", kill_guardian},
      {"guardian and agent killed", kill_guardian_and_agent},
      {"store process killed", kill_store},
      {"postmaster killed", kill_postmaster},
      {"node suspended", suspend},
      {"agent hangs", hang_agent},
      {"service stopped", stop_service},
      {"configuration file copied", copy_configuration},
  };
  return faults;
}

}  // namespace matriarch::simulation
