#include "ctl/routing/lookout.hpp"

#include <algorithm>

namespace matriarch::ctl {
namespace {

using namespace std::chrono_literals;

constexpr auto kBetweenRefreshes = 2s;
// A host that is gone answers nothing, and the others' answers wait for it.
constexpr std::chrono::milliseconds kAnswerLimit{400};
// While its successor is due, a primary that has just missed that limit is hardly waited for.
constexpr std::chrono::milliseconds kLimitOfSilentPrimary{20};
constexpr auto kSuccessorIsDue = 2s;

}  // namespace

Lookout::Lookout(Context& context, RoutedCluster known, model::Milliseconds forget_after)
    : context_(context), known_(std::move(known)), forget_after_(forget_after) {
  const auto now = std::chrono::steady_clock::now();
  for (const auto& member : known_.members) last_seen_[member.name] = now;
}

bool Lookout::successor_is_due() const {
  return silent_since_ && std::chrono::steady_clock::now() < *silent_since_ + kSuccessorIsDue;
}

std::vector<CallResult> Lookout::ask_everybody(const std::string& endpoint) {
  std::vector<Call> calls;
  calls.reserve(known_.members.size());
  for (const auto& member : known_.members) {
    const bool is_given_up = member.postgres == primary_ && successor_is_due();
    calls.push_back({.api_url = member.api_url(),
                     .endpoint = endpoint,
                     .timeout = is_given_up ? kLimitOfSilentPrimary : kAnswerLimit});
  }
  auto answers = context_.call_all(std::move(calls));
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (known_.members[i].postgres != primary_) continue;
    if (answers[i])
      silent_since_.reset();
    else if (!silent_since_)
      silent_since_ = std::chrono::steady_clock::now();
  }
  return answers;
}

void Lookout::refresh() {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_refresh_) return;
  next_refresh_ = now + kBetweenRefreshes;
  for (const auto& answer : ask_everybody("cluster")) {
    if (!answer || answer->status != 200) continue;
    const auto found = read_members(answer->body, "GET /cluster");
    if (found && found->scope == known_.scope && !found->members.empty()) return take_over(*found);
  }
}

void Lookout::take_over(const RoutedCluster& found) {
  const auto now = std::chrono::steady_clock::now();
  RoutedCluster next = found;
  next.takeover_after = known_.takeover_after;  // GET /cluster does not tell
  for (const auto& member : found.members) last_seen_[member.name] = now;
  for (const auto& member : known_.members) {
    const bool is_there = std::any_of(found.members.begin(), found.members.end(),
                                      [&](const RoutedMember& other) { return other.name == member.name; });
    if (!is_there && now - last_seen_[member.name] < forget_after_) next.members.push_back(member);
  }
  std::sort(next.members.begin(), next.members.end(),
            [](const RoutedMember& a, const RoutedMember& b) { return a.name < b.name; });
  known_ = std::move(next);
}

std::optional<PgbouncerTargets> Lookout::targets(const std::optional<std::string>& lag) {
  const auto says_yes = [](const CallResult& answer) { return answer && answer->status == 200; };
  const auto writing = ask_everybody("primary");
  if (std::count_if(writing.begin(), writing.end(), says_yes) != 1) return std::nullopt;
  const auto reading = lag ? ask_everybody("replica?lag=" + *lag) : std::vector<CallResult>();
  PgbouncerTargets found;
  for (std::size_t i = 0; i < known_.members.size(); ++i) {
    if (says_yes(writing[i])) found.primary = known_.members[i].postgres;
    if (lag && says_yes(reading[i])) found.standbys.push_back(known_.members[i].postgres);
    // A host that refuses is there, and resets its connections itself.
    const bool is_silent = !writing[i] && writing[i].error().failure != net::NetFailure::kRefused;
    if (is_silent && known_.members[i].postgres == primary_) lost_primary_ = primary_;
  }
  if (primary_ != found.primary) silent_since_.reset();
  primary_ = found.primary;
  if (lost_primary_ == primary_) lost_primary_.reset();
  return found;
}

}  // namespace matriarch::ctl
