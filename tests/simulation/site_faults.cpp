// What happens to all members of a site at once, and what operators ask of sites.
#include "simulation/faults.hpp"

namespace matriarch::simulation {
namespace {

const std::string& site_of(const Scene& scene, const SimNode& node) {
  return scene.modes.sites[static_cast<std::size_t>(node.id())];
}

void cut_site_off(Scene& scene, Random& dice) {
  const std::string& site = site_of(scene, scene.target(dice));
  scene.say(-1, "site " + site + " is cut off");
  for (const auto& from : scene.nodes) {
    for (const auto& to : scene.nodes) {
      if ((site_of(scene, *from) == site) != (site_of(scene, *to) == site)) scene.network.cut(from->id(), to->id());
    }
  }
  scene.after(dice.between(Milliseconds(100), Milliseconds(20'000)), [&scene] { scene.network.heal(); });
}

void cut_power_of_site(Scene& scene, Random& dice) {
  const std::string& site = site_of(scene, scene.target(dice));
  scene.say(-1, "site " + site + " has no power");
  for (const auto& node : scene.nodes) {
    if (site_of(scene, *node) != site) continue;
    node->power_cut();
    scene.after(dice.between(Milliseconds(100), Milliseconds(15'000)), [&node] { node->start_service(); });
  }
}

void switch_to_site(Scene& scene, Random& dice) {
  SimNode* leader = scene.leader();
  if (leader == nullptr || !leader->answers_peers()) return;
  const std::string& site = site_of(scene, scene.some_node(dice));
  scene.say(-1, "switchover to site " + site);
  leader->ask({.kind = ports::Request::Kind::kWriteFailover, .body = {{"leader", leader->name()}, {"site", site}}});
}

void change_cross_site(Scene& scene, Random& dice) {
  const std::vector<std::string> policies{"any",          "local_only",    "remote_only",
                                          "prefer_local", "prefer_remote", "balanced"};
  const std::string& policy = dice.one_of(policies);
  SimNode& asked = scene.some_node(dice);
  scene.say(-1, "synchronous_cross_site: " + policy);
  if (asked.answers_peers())
    asked.ask({.kind = ports::Request::Kind::kPatchConfig, .body = {{"synchronous_cross_site", policy}}});
}

}  // namespace

const std::vector<Fault>& site_faults() {
  static const std::vector<Fault> faults{{"site cut off", cut_site_off},
                                         {"site without power", cut_power_of_site},
                                         {"switchover to a site", switch_to_site},
                                         {"synchronous_cross_site changed", change_cross_site}};
  return faults;
}

}  // namespace matriarch::simulation
