#include "consensus/membership/readmission.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

namespace matriarch::consensus::membership {

namespace asio = boost::asio;
using Clock = std::chrono::steady_clock;
using namespace std::chrono_literals;

namespace {

constexpr auto kTestimonyTime = 1s;
constexpr auto kPatienceWithTheRest = 200ms;  // once a majority has answered; an election waits meanwhile
constexpr auto kLeaveTime = 10s;              // a membership change, which may wait for another one
constexpr auto kCatchUpTime = 5s;
constexpr auto kBetweenRounds = 100ms;
constexpr auto kBetweenLaterRounds = 1s;

std::string told(const LogEnd& own, const LogEnd& known) {
  if (known == kReplaced) return "this node has since rejoined as another member";
  return fmt::format("its log ends at entry {} of term {}, but this node had acknowledged up to entry {} of term {}",
                     own.index, own.term, known.index, known.term);
}

LogEnd farthest(const std::vector<Testimony>& said) {
  LogEnd known;
  for (const auto& one : said) known = std::max(known, one.known);
  return known;
}

bool is_led(const std::vector<Testimony>& said) {
  return std::ranges::any_of(said, &Testimony::leads);
}

bool is_voter(const std::vector<raft::Member>& members, std::uint64_t id) {
  return std::ranges::any_of(members,
                             [&](const raft::Member& one) { return one.id == id && one.role == raft::Role::kVoter; });
}

// Whether those who answered could elect a leader together with this member.
bool are_a_majority(const std::vector<raft::Member>& members, std::uint64_t own_id,
                    const std::vector<Testimony>& said) {
  std::size_t voters = 0, present = 0;
  for (const auto& member : members) {
    if (member.role != raft::Role::kVoter) continue;
    ++voters;
    const bool answered = std::ranges::any_of(said, [&](const Testimony& one) { return one.raft_id == member.id; });
    if (answered || member.id == own_id) ++present;
  }
  return present * 2 > voters;
}

}  // namespace

Admission judge_return(const std::vector<raft::Member>& members, std::uint64_t own_id, const LogEnd& own_log,
                       const std::vector<Testimony>& said, bool all_asked) {
  const bool somebody_sees_a_leader = std::ranges::any_of(said, [&](const Testimony& one) {
    return !one.leader_address.empty() && (members.empty() || is_voter(members, one.raft_id));
  });
  const bool is_complete = all_asked || is_led(said);  // the leader knows best
  if (farthest(said) > own_log) return is_complete ? Admission::kGoneBack : Admission::kNotYet;
  if (is_led(said)) return Admission::kGranted;
  // A leader that we cannot reach may count on entries that were lost here, so we wait: it can do without this member.
  // Only voters' reports of a leader are believed. Voters soon notice when a leader is gone, while a non-voter keeps
  // naming it until another leader is elected.
  if (somebody_sees_a_leader && (!all_asked || !members.empty())) return Admission::kNotYet;
  // A member whose log names no members yet has just been added, perhaps by a node that is not among its peers.
  const bool has_heard_enough = members.empty() ? all_asked : are_a_majority(members, own_id, said);
  return has_heard_enough ? Admission::kGranted : Admission::kNotYet;
}

Readmission::Readmission(asio::any_io_executor executor, const MemberSettings& settings, std::uint64_t own_id,
                         raft::Replica& replica, raft::Calls* calls, std::function<void()> take_part, Log log)
    : executor_(executor),
      settings_(settings),
      own_id_(own_id),
      replica_(replica),
      calls_(calls),
      take_part_(std::move(take_part)),
      log_(log),
      complaints_(std::move(log)),
      heard_(std::move(executor)) {}

LogEnd Readmission::own_log() const {
  const auto status = replica_.status();
  return {.term = status.last_term, .index = status.last_index};
}

void Readmission::note_that_it_went_back(const LogEnd& known) {
  promise_ = known;
  obstacle_ = fmt::format(
      "the consensus directory {} is outdated ({}), and may have been restored from a copy or snapshot. This node will "
      "rejoin as a new member",
      settings_.data_dir, told(own_log(), known));
  log_(LogLevel::kError, obstacle_);
}

asio::awaitable<Readmission::Outcome> Readmission::pass() {
  bool takes_part = false;
  for (;;) {
    auto round = std::make_shared<Round>();
    auto admission = Admission::kGranted;
    if (calls_ != nullptr) admission = co_await hold_round(round);
    const bool has_others = round->asked.size() > 1;
    if (!has_gone_back() && (admission == Admission::kGranted || !has_others)) {
      take_part_();
      if (!has_others || is_led(round->said)) co_return Outcome::kMember;
      co_return co_await hear_a_leader();
    }
    if (admission == Admission::kGoneBack && !has_gone_back()) note_that_it_went_back(farthest(round->said));
    if (has_gone_back() && is_led(round->said)) {
      const bool left = co_await leave(round->said);
      if (left) co_return Outcome::kNewMember;
      // The leader relies on this member's old acknowledgements, and does not send it the entries that it lacks. Only a
      // new election corrects that.
      if (takes_part) co_return Outcome::kStartAgain;
    } else if (has_gone_back() && promise_ != kReplaced && are_a_majority(replica_.members(), own_id_, round->said)) {
      takes_part = true;
      const bool is_whole = co_await catch_up();
      if (is_whole) co_return Outcome::kMember;
    }
    co_await heard_.wait_until(Clock::now() + kBetweenRounds);
  }
}

// This member was admitted by nodes that saw no leader. But a leader may have been cut off only for a moment, and
// continue in the same term. So the member keeps asking until a leader answers.
asio::awaitable<Readmission::Outcome> Readmission::hear_a_leader() {
  while (!replica_.leads()) {
    const auto next = Clock::now() + kBetweenLaterRounds;
    while (Clock::now() < next) co_await heard_.wait_until(next);
    auto round = std::make_shared<Round>();
    const auto admission = co_await hold_round(round);
    if (!is_led(round->said)) continue;
    if (admission != Admission::kGoneBack) break;
    log_(LogLevel::kWarning, "the Raft leader reports that this node's consensus directory is outdated: " +
                                 told(own_log(), farthest(round->said)));
    co_return Outcome::kStartAgain;
  }
  co_return Outcome::kMember;
}

// There is no leader, because this member's vote is missing. A new leader finds out how far each log goes, and so sends
// this member the entries that it lacks.
asio::awaitable<bool> Readmission::catch_up() {
  complaints_.say("catching up",
                  "there is no Raft leader that could remove this node's outdated membership: this node will vote only "
                  "for a member that has all the entries it had acknowledged, and then catch up");
  replica_.bind(promise_.term, promise_.index);
  take_part_();
  const auto deadline = Clock::now() + kCatchUpTime;
  while (own_log() < promise_ && Clock::now() < deadline) co_await heard_.wait_until(Clock::now() + kBetweenRounds);
  if (own_log() < promise_) co_return false;
  obstacle_.clear();
  log_(LogLevel::kInfo, "the consensus directory has caught up, and this node is a full member again");
  co_return true;
}

// Asks all nodes concurrently, and stops waiting as soon as the outcome is decided.
asio::awaitable<Admission> Readmission::hold_round(std::shared_ptr<Round> round) {
  round->asked.insert(settings_.raft_advertise);
  const auto begin = [&](const std::string& address, std::uint64_t id, std::set<std::string>& asked) {
    if (address.empty() || !asked.insert(address).second) return;
    round->asked.insert(address);
    ++round->open;
    asio::co_spawn(executor_, ask(round, address, id), asio::detached);
  };
  const auto members = replica_.members();
  for (const auto& member : members) begin(member.address, member.id, round->asked);
  for (const auto& peer : settings_.peers) begin(peer, 0, round->asked);
  // A leader is asked whatever its id: it may have replaced the member that is known here at its address.
  std::set<std::string> leaders{settings_.raft_advertise};
  const auto heard_out = Clock::now() + kPatienceWithTheRest;
  for (;;) {
    const auto said = round->said;
    for (const auto& one : said) begin(one.leader_address, 0, leaders);
    const bool all_asked = round->open == 0;
    const auto admission = judge_return(members, own_id_, own_log(), said, all_asked);
    // The first to answer may have been restored from a copy too, so the others get a moment more.
    const bool is_hasty = admission == Admission::kGranted && !is_led(said) && Clock::now() < heard_out;
    if ((admission != Admission::kNotYet && !is_hasty) || all_asked) co_return admission;
    co_await heard_.wait_until(is_hasty ? heard_out : Clock::now() + kTestimonyTime);
  }
}

asio::awaitable<void> Readmission::ask(std::shared_ptr<Round> round, std::string address, std::uint64_t id) {
  Report report;
  report.log = own_log();
  const auto reply = co_await send_report(*calls_, address, id, report, kTestimonyTime);
  --round->open;
  if (reply && reply->condition) {
    const Condition& condition = *reply->condition;
    round->said.push_back(
        {.raft_id = condition.raft_id,
         .address = std::move(address),
         .known = decode_log_end(reply->outcome).value_or(LogEnd()),
         .leads = condition.standing == Standing::kMember && condition.leader_address == condition.address,
         .knows_asker = condition.knows_asker,
         .leader_address = condition.leader_address});
  }
  heard_.ring();
}

// Asks the leader to remove this member before its node joins again, so that no majority counts on what this directory
// had acknowledged.
asio::awaitable<bool> Readmission::leave(std::vector<Testimony> said) {
  const auto leader = std::ranges::find_if(said, &Testimony::leads);
  if (!leader->knows_asker) co_return true;
  AskRemove remove;
  remove.raft_id = own_id_;
  auto bytes = encode(Request(remove));
  auto answered = co_await calls_->call(leader->address, leader->raft_id, std::move(bytes), kLeaveTime);
  const auto reply = answered ? decode_reply(*answered) : std::nullopt;
  if (reply && reply->verdict == Reply::Verdict::kDone) co_return true;
  complaints_.say("leaving", fmt::format("this node's outdated membership cannot be removed from the cluster yet: {}",
                                         reply ? reply->reason : "no response"));
  co_return false;
}

boost::asio::awaitable<std::optional<Reply>> send_report(raft::Calls& calls, std::string address, std::uint64_t id,
                                                         Report report, std::chrono::milliseconds timeout) {
  auto bytes = encode(Request(report));
  const auto answered = co_await calls.call(std::move(address), id, std::move(bytes), timeout);
  co_return answered ? decode_reply(*answered) : std::nullopt;
}

}  // namespace matriarch::consensus::membership
