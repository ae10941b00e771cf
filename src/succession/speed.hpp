// Which standby would accept writes first. No proof rests on these estimates: they only choose among safe candidates.
#pragma once

#include <optional>

#include "succession/electorate.hpp"

namespace matriarch::succession {

// The most that a second election costs.
inline constexpr model::Milliseconds kYieldingTakes{1'000};

// Whether any other standby could be ready clearly sooner than one that needs `replay_takes` to replay its WAL.
bool is_worth_yielding(model::Milliseconds replay_takes);

// How long `member` needs to fetch and replay all WAL of `winner`. Nothing unless `member` is ready clearly sooner than
// `winner`, and is as good a primary by its tags, its site and its logical slots.
std::optional<model::Milliseconds> ready_sooner(const Candidate& member, const Candidate& winner,
                                                const Electorate& all);

// What `member` has received may be written, but not flushed yet. What it has replayed is flushed.
bool has_replayed_all_of(const Candidate& winner, const Candidate& member);

// Judged on a primary: that standby has so much more to replay than another that it should not be the next primary.
bool is_clearly_slower(const model::MemberName& standby, const model::PostgresNode& primary,
                       const model::Cluster& cluster);

}  // namespace matriarch::succession
