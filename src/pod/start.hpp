// The node's file, as each start writes it.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

json::object written_node_file();
// What a Pod that is no member was started with. It must start anew when this changes.
std::string conditions_of_founding(Pod& pod);
inline constexpr const char* kConditionsFile = "founding-conditions";

// On the primary: new volumes get a copy of this version.
void note_major_version(Pod& pod, const model::Settings& settings);
// On the primary: whether the shared configuration has a certificate of its own.
void note_certificate(Pod& pod, const model::Cluster& cluster);

}  // namespace matriarch::pod
