// What one run explores: its bounds, its faults, and at most one deliberate bug.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace takeover_model {

enum class Bug {
  kNone,
  kOneCutTooFew,
  kQuorumFromSettings,
  kVoteOfAnEarlierSeal,
  kOldPrimaryVotes,
  kRestartedVoterVotes,
  kCandidateBehind,
  kCutWithoutProof,
  kPositionBeforeCut,
  kCutForgottenAtRestart,
  kReloadReconnects,
  kFenceEndsWithTheTerm,
  kFenceLiftedEarly,
  kRaceDropsTheFence,
  kLaterRaceWithoutCuts,
  kRaceBesidePausedPrimary,
  kRaceOnASealInPause,
  kCommitWithoutVersion,
  kKeyBeforeSync,
  kWinnerIgnoresVersion,
  kNoReadAfterTheKey,
  kDeposedReclaimsSync,
  kNamesBeforeRecord,
  kNamesDuringUnknownWrite,
  kRestartWithoutNames,
  kYieldBeforeFetch,
  kPromoteAfterYield,
};

struct Options {
  std::uint8_t nodes = 0;
  bool quorum_mode = false;
  bool kubernetes = false;  // /sync may change between its check and the write of the key
  int commits = 0;          // besides the first of each promoted primary
  int promotions = 0;
  bool older_copies = false;
  bool late_acknowledgements = false;
  bool late_sync = false;
  bool pause = false;
  bool cascade = false;
  bool later_key = false;
  bool yield = false;
  Bug bug = Bug::kNone;
};

// Throws std::invalid_argument for a word that is unknown, missing or out of range.
Options parse_options(std::span<const std::string_view> words);
std::string usage();

}  // namespace takeover_model
