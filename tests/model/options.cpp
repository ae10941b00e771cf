#include "model/options.hpp"

#include <stdexcept>
#include <utility>

#include "model/state.hpp"

namespace takeover_model {
namespace {

constexpr std::pair<std::string_view, bool Options::*> kFaults[] = {
    {"+older-copies", &Options::older_copies},
    {"+late-acks", &Options::late_acknowledgements},
    {"+late-sync", &Options::late_sync},
    {"+pause", &Options::pause},
    {"+cascade", &Options::cascade},
    {"+later-key", &Options::later_key},
    {"+yield", &Options::yield},
};

constexpr std::pair<std::string_view, Bug> kBugs[] = {
    {"one-cut-too-few", Bug::kOneCutTooFew},
    {"quorum-from-settings", Bug::kQuorumFromSettings},
    {"vote-of-an-earlier-seal", Bug::kVoteOfAnEarlierSeal},
    {"old-primary-votes", Bug::kOldPrimaryVotes},
    {"restarted-voter-votes", Bug::kRestartedVoterVotes},
    {"candidate-behind", Bug::kCandidateBehind},
    {"cut-without-proof", Bug::kCutWithoutProof},
    {"position-before-cut", Bug::kPositionBeforeCut},
    {"cut-forgotten-at-restart", Bug::kCutForgottenAtRestart},
    {"reload-reconnects", Bug::kReloadReconnects},
    {"fence-ends-with-the-term", Bug::kFenceEndsWithTheTerm},
    {"fence-lifted-early", Bug::kFenceLiftedEarly},
    {"race-drops-the-fence", Bug::kRaceDropsTheFence},
    {"later-race-without-cuts", Bug::kLaterRaceWithoutCuts},
    {"race-beside-paused-primary", Bug::kRaceBesidePausedPrimary},
    {"race-on-a-seal-in-pause", Bug::kRaceOnASealInPause},
    {"commit-without-version", Bug::kCommitWithoutVersion},
    {"key-before-sync", Bug::kKeyBeforeSync},
    {"winner-ignores-version", Bug::kWinnerIgnoresVersion},
    {"no-read-after-the-key", Bug::kNoReadAfterTheKey},
    {"deposed-reclaims-sync", Bug::kDeposedReclaimsSync},
    {"names-before-record", Bug::kNamesBeforeRecord},
    {"names-during-unknown-write", Bug::kNamesDuringUnknownWrite},
    {"restart-without-names", Bug::kRestartWithoutNames},
    {"yield-before-fetch", Bug::kYieldBeforeFetch},
    {"promote-after-yield", Bug::kPromoteAfterYield},
};

[[noreturn]] void refuse(std::string_view word, const std::string& expected) {
  throw std::invalid_argument("expected " + expected + ", got '" + std::string(word) + "'");
}

std::uint8_t digit(std::string_view word, int least, int most) {
  const int value = word.size() == 1 ? word[0] - '0' : -1;
  if (value < least || value > most) refuse(word, std::to_string(least) + " to " + std::to_string(most));
  return static_cast<std::uint8_t>(value);
}

bool is_second(std::string_view word, const std::string& first, const std::string& second) {
  if (word != first && word != second) refuse(word, first + " or " + second);
  return word == second;
}

void add_fault_or_bug(Options& options, std::string_view word) {
  for (const auto& [name, fault] : kFaults) {
    if (name != word) continue;
    options.*fault = true;
    return;
  }
  for (const auto& [name, bug] : kBugs) {
    if (name != word || options.bug != Bug::kNone) continue;
    options.bug = bug;
    return;
  }
  refuse(word, "a fault or a single bug");
}

}  // namespace

Options parse_options(std::span<const std::string_view> words) {
  if (words.size() < 5) throw std::invalid_argument("too few arguments");
  Options options{.nodes = digit(words[0], 2, kMostNodes),
                  .quorum_mode = is_second(words[1], "priority", "quorum"),
                  .kubernetes = is_second(words[2], "guarded", "kubernetes"),
                  .commits = digit(words[3], 0, kMostCommits),
                  .promotions = digit(words[4], 1, kLastTimeline - 1)};
  for (const std::string_view word : words.subspan(5)) add_fault_or_bug(options, word);
  return options;
}

std::string usage() {
  std::string text =
      "usage: takeover-model NODES priority|quorum guarded|kubernetes COMMITS PROMOTIONS [+FAULT]... [BUG]\nfaults:";
  for (const auto& fault : kFaults) text.append(" ").append(fault.first);
  text += "\nbugs:";
  for (const auto& bug : kBugs) text.append("\n  ").append(bug.first);
  return text;
}

}  // namespace takeover_model
