// `matriarch pod start`, `follow` and `depart` (README.md). Each throws Failure.
#pragma once

#include <string>

namespace matriarch::pod {

struct Start {
  std::string configuration;  // a directory of configuration files
  bool forms_alone = false;
};
// Waits until the node has its files.
Start prepare_start();

// Returns only when the node must be restarted.
void follow_values();
// The reason why this Pod's reconciler could not apply the values, or an empty string if it could.
std::string trouble_with_values();

void depart();

}  // namespace matriarch::pod
