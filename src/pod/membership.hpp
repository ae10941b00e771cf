// This Pod's membership in the embedded store, which ends when the StatefulSet no longer wants the Pod.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

bool is_member(const model::Settings& settings);
bool has_data(const model::Settings& settings);

// For the store's process: the reason why it must not found a cluster, or an empty string if it may.
std::string objection_to_founding();
void object_to_founding(const std::string& why);

// Records that this Pod was removed from the store. If the Pod starts again, it is wanted again, and joins as a new
// member.
void note_removal();
// `store recover` needs a stopped store, so the next start performs the recovery.
void request_recovery(bool risks_two_primaries);
bool is_recovery_requested();

// Whether another Pod has recovered the store that this one is a member of.
bool is_of_retired_store(Pod& pod, const model::Settings& settings);

// Runs before the node starts, and carries out a noted removal or a requested recovery. Returns whether the node must
// form a store alone.
bool settle_membership(Pod& pod, const model::Settings& settings);

}  // namespace matriarch::pod
