// `matriarch pod start|follow|depart`, which the Helm chart and the agent in its Pods run.
#include <csignal>

#include "main/programs.hpp"
#include "pod/pod.hpp"
#include "pod/programs.hpp"

namespace matriarch::main {

int run_in_pod(const std::string& part) {
  pod::Start start;
  const std::string failure = model::failure_of([&] {
    if (part == "follow") return pod::follow_values();
    if (part == "depart") return pod::depart();
    if (part != "start") throw model::Failure("expected start, follow or depart");
    // Process 1 receives only the signals for which it has a handler.
    (void)std::signal(SIGTERM, [](int) { std::_Exit(0); });
    start = pod::prepare_start();
  });
  if (!failure.empty()) return pod::say(failure), 1;
  return part == "start" ? run_service(start.configuration, start.forms_alone) : 0;
}

}  // namespace matriarch::main
