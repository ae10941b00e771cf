// A cluster on stage: clients write to it, and every step is checked.
#pragma once

#include "simulation/monitors.hpp"
#include "simulation/publisher.hpp"
#include "simulation/scene.hpp"
#include "simulation/subscriber.hpp"

namespace matriarch::simulation {

class Performance {
 public:
  explicit Performance(const Options& options);

  Scene scene;
  Monitors monitors;
  Subscriber subscriber;
  Publisher publisher;

  // Machines are switched on, and clients begin.
  void begin();
  // The next event, with the checks after it. False: none is left before `end`.
  bool step(Instant end);
  // What the run was like so far.
  Report report();

 private:
  void schedule_clients();
  Instant began_{};
};

}  // namespace matriarch::simulation
