// The node's file, as each start writes it.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

json::object written_node_file();
// The conditions with which a Pod that is not a member was started. The Pod must restart when they change.
std::string conditions_of_founding(Pod& pod);
inline constexpr const char* kConditionsFile = "founding-conditions";

// Runs on the primary, and records the major version that new volumes need for their base backup.
void note_major_version(Pod& pod, const model::Settings& settings);
// Runs on the primary, and records whether the dynamic configuration names its own certificate.
void note_certificate(Pod& pod, const model::Cluster& cluster);

}  // namespace matriarch::pod
