// This Pod's place in the embedded store, which lasts no longer than the Pod is wanted.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

bool is_member(const model::Settings& settings);
bool has_data(const model::Settings& settings);

// For the store's process: why it must found no cluster; empty: it may.
std::string objection_to_founding();
void object_to_founding(const std::string& why);

// This Pod has been taken out of the store. If it is started again, it is wanted again, and joins as a new member.
void note_removal();
// `store recover` needs the store stopped, so the next start does it.
void request_recovery(bool risks_two_primaries);
bool is_recovery_requested();

// Whether another Pod has recovered the store that this one is a member of.
bool is_of_retired_store(Pod& pod, const model::Settings& settings);

// Before the node starts: does what was noted and requested. Returns whether it is to form a store alone.
bool settle_membership(Pod& pod, const model::Settings& settings);

}  // namespace matriarch::pod
