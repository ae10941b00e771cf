// `matriarch pod start`, `follow` and `depart` (README.md). Each throws Failure.
#pragma once

#include <string>

namespace matriarch::pod {

struct Start {
  std::string configuration;  // its directory
  bool forms_alone = false;
};
// Waits until the node has its files.
Start prepare_start();

// Ends only when the node is to be started anew.
void follow_values();
// Why this Pod's follower could not make the cluster as the values say; empty: it could.
std::string trouble_with_values();

void depart();

}  // namespace matriarch::pod
