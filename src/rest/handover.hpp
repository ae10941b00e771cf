// Switchover and failover as seen from the API: may it begin, and how did it end.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "model/cluster.hpp"
#include "model/peer.hpp"
#include "model/recorded_event.hpp"
#include "model/settings.hpp"
#include "ports/peers.hpp"
#include "rest/answer.hpp"
#include "rest/bodies.hpp"

namespace matriarch::rest {

// What stands against it in the store; else the members of whom at least one must answer as a good candidate.
std::expected<std::vector<ports::PeerAddress>, Answer> candidates_to_ask(const HandoverOrder& order, const model::Cluster& cluster,
                                                                        const model::DynamicSettings& dynamic);
// The refusal when nobody who was asked is fit.
std::optional<Answer> refuse_without_candidate(const HandoverOrder& order, const std::map<model::MemberName, model::PeerStatus>& answers);

// How long the result is waited for.
model::Milliseconds patience(const model::DynamicSettings& dynamic);

// The end, as far as it can be seen in `now`. `before` is the cluster in which the request was written; `now` must already
// show the written request or what became of it. `events` are this node's since then: a leader that drops the request records why.
std::optional<Answer> outcome(const HandoverOrder& order, const model::Cluster& before, const model::Cluster& now,
                              const std::vector<model::RecordedEvent>& events);
Answer outcome_unknown(const HandoverOrder& order, model::Milliseconds waited);

// Whether it is refused only because the candidates lack copies of slots, which may be there in a moment.
bool awaits_slots(const HandoverOrder& order, const model::Cluster& cluster, const model::DynamicSettings& dynamic);
// A store without a leader may be only one half of the cluster, and its lost members the other.
std::vector<ports::PeerAddress> lost_members_to_ask(const HandoverOrder& order, const model::Cluster& cluster);
std::optional<Answer> refuse_second_primary(const std::map<model::MemberName, model::PeerStatus>& of_the_lost);

}  // namespace matriarch::rest
