// Every wait for a proof that ends on a timeout. The table in docs/reference/faults.md is generated from this list.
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

inline constexpr Waiver kSilentMember{300, 0, "a reply from the former leader; in a synchronous mode, from any member",
                                      "in a synchronous mode, no acknowledged commit"};
inline constexpr Waiver kSilentStandby{1'000, 0, "a reply from a standby, in asynchronous mode",
                                       "commits that only this standby has"};
inline constexpr Waiver kWithoutStore{0, 1, "a better standby that cannot reach the store, in asynchronous mode",
                                      "commits that only this standby has"};
inline constexpr Waiver kBetterCandidate{0, 1, "a standby with more WAL or a higher priority, in quorum mode",
                                         "no acknowledged commit"};
inline constexpr Waiver kSameSite{0, 1, "a standby with the same WAL position in the former primary's site", "nothing"};
inline constexpr Waiver kEveryMember{
    15'000, 0, "a reply from every member, when too few servers are complete",
    "if the members that reply were restored from older copies: the commits since positions were last published"};
inline constexpr Waiver kFurthest{30'000, 1, "the member with the most WAL, when too few servers are complete",
                                  "the same as in the previous row"};
inline constexpr Waiver kRequestedCandidate{0, 1, "the candidate of a switchover or failover",
                                            "the same as in an automatic failover"};
inline constexpr Waiver kWithSlots{500, 0, "a standby with the same WAL position and all permanent logical slots",
                                   "changes for the consumers of the missing slots"};
inline constexpr Waiver kFitterStandby{0, 1, "a fit standby with as much WAL, while this standby is unfit", "nothing"};
inline constexpr Waiver kOwnWalInQuorum{1'000, 0, "the standbys to receive a former primary's last WAL, in quorum mode",
                                        "nothing: those standbys stop being synchronous"};
inline constexpr Waiver kOwnWalInStrictMode{15'000, 0,
                                            "the standbys to receive a former primary's last WAL, in strict mode",
                                            "at the next failover, commits that were visible but never acknowledged"};
inline constexpr Waiver kCut{0, 1,
                             "a standby to disconnect from the old primary, in a failover that follows a fast failover",
                             "nothing, once the fenced primary has stopped because its lease expired"};

inline constexpr std::array kWaivers{
    kSilentMember,       kSilentStandby, kWithoutStore,  kBetterCandidate, kSameSite,           kEveryMember, kFurthest,
    kRequestedCandidate, kWithSlots,     kFitterStandby, kOwnWalInQuorum,  kOwnWalInStrictMode, kCut};

}  // namespace matriarch::succession
