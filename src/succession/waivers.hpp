// Every wait for a proof that ends without it. docs/reference/faults.md is printed from this table.
#pragma once

#include <array>
#include <string_view>

#include "model/time.hpp"

namespace matriarch::succession {

struct Waiver {
  int milliseconds, ttls;
  std::string_view awaited, may_be_lost;
  constexpr model::Milliseconds after(model::Milliseconds ttl = {}) const {
    return model::Milliseconds(milliseconds) + ttls * ttl;
  }
};

inline constexpr Waiver kSilentMember{300, 0, "an answer of the former leader; in a synchronous mode, of any member",
                                      "no confirmed commit in a synchronous mode"};
inline constexpr Waiver kSilentStandby{1'000, 0, "an answer of a standby, without a synchronous mode",
                                       "commits that only this standby has"};
inline constexpr Waiver kWithoutStore{0, 1,
                                      "a better standby that does not reach the store, without a synchronous mode",
                                      "commits that only this standby has"};
inline constexpr Waiver kBetterCandidate{0, 1, "a standby with more WAL or a higher priority, in quorum mode",
                                         "no confirmed commit"};
inline constexpr Waiver kSameSite{0, 1, "a standby with the same WAL in the former primary's site", "nothing"};
inline constexpr Waiver kEveryMember{
    15'000, 0, "an answer of every member, when too few servers are complete",
    "if those that answer were restored: the commits since positions were last published"};
inline constexpr Waiver kFurthest{30'000, 1, "the member with the most WAL, when too few servers are complete",
                                  "the same"};
inline constexpr Waiver kRequestedCandidate{0, 1, "the candidate of a switchover or failover",
                                            "the same as in an automatic failover"};
inline constexpr Waiver kWithSlots{500, 0, "a standby with the same WAL and all permanent logical slots",
                                   "changes for the consumers of the missing slots"};
inline constexpr Waiver kFitterStandby{0, 1, "a fit standby with as much WAL, while this one is not fit", "nothing"};
inline constexpr Waiver kOwnWalInQuorum{1'000, 0,
                                        "the standbys' receipt of a former primary's last WAL, in quorum mode",
                                        "nothing: they cease to be synchronous"};
inline constexpr Waiver kOwnWalInStrictMode{15'000, 0, "the same in strict mode",
                                            "at the next failover, commits that were visible but never confirmed"};
inline constexpr Waiver kCut{0, 1, "the end of a standby's stream, in a failover after a take-over",
                             "nothing, once the fenced primary's lease has stopped it"};

inline constexpr std::array kWaivers{
    kSilentMember,       kSilentStandby, kWithoutStore,  kBetterCandidate, kSameSite,           kEveryMember, kFurthest,
    kRequestedCandidate, kWithSlots,     kFitterStandby, kOwnWalInQuorum,  kOwnWalInStrictMode, kCut};

}  // namespace matriarch::succession
