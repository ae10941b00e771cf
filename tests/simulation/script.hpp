// Runs that follow a script instead of chance: something particular happens, and what must hold is looked at. Chance only moves the
// moments, so that each is played with several seeds. Whatever must always hold is checked all the time, as in every run.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/performance.hpp"

namespace matriarch::simulation {

// What a script can do and see. A failed expectation ends it.
class Act {
 public:
  explicit Act(Performance& performance) : performance_(performance), scene(performance.scene), dice(performance.scene.options.seed) {}

 private:
  Performance& performance_;

 public:
  Scene& scene;
  Random dice;

  SimNode& primary();                           // of a healthy cluster
  SimNode& standby(bool synchronous = false);   // one that streams from it
  void pass(Milliseconds time);
  // Time goes by until it is so; returns how long that took.
  Milliseconds until(const std::string& what, Milliseconds limit, const std::function<bool()>& holds);
  Milliseconds until_healed(Milliseconds limit);
  Milliseconds until_another_writes(const SimNode& than, Milliseconds limit);
  void expect(bool holds, const std::string& what);
  // The longest time without an acknowledged commit since mark().
  void mark() { marked_ = scene.world.now(); }
  Milliseconds silence() const;
  // A number for the report: how long something took.
  void measure(Milliseconds time) { measured.push_back(time); }
  std::vector<Milliseconds> measured;

 private:
  Instant marked_{};
};

struct Script {
  std::string_view name;
  std::string_view holds;          // in one sentence
  void (*set_up)(Modes& modes);    // null: three nodes and a short lease
  void (*play)(Act& act);
  std::string_view broken_by = {};  // a deliberate bug with which it must fail for some seed
};

// What hurt others (tests/simulation/SCARS.md), by name.
const std::vector<Script>& scars();
// How long each thing may take (docs/reference/invariants.md, "Liveness").
const std::vector<Script>& bounds();

struct Outcome {
  std::vector<std::string> violations;  // empty: it held
  std::vector<Milliseconds> measured;
};
Outcome play(const Script& script, std::uint64_t seed, const Bugs& bugs = {}, bool trace = false);

}  // namespace matriarch::simulation
