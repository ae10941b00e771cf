#include "consensus/renewals.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <memory>

namespace matriarch::consensus {

namespace asio = boost::asio;
using membership::Reply;
using membership::Request;
using Clock = std::chrono::steady_clock;
using namespace std::chrono_literals;

namespace {

// A member that has not answered by then is asked again.
constexpr auto kAnswerTime = 200ms;
constexpr auto kPause = 5ms;

struct Poll {
  Poll(const asio::any_io_executor& executor, std::size_t its_missing, std::size_t its_outstanding)
      : missing(its_missing), outstanding(its_outstanding), agreed(executor) {}
  std::size_t missing;      // answers still needed for a majority
  std::size_t outstanding;  // members that have not answered yet
  std::vector<machine::LeaseClock::Told> told = {};
  Pending<bool> agreed;
};

asio::awaitable<void> ask(std::shared_ptr<Poll> poll, raft::Calls* calls, raft::Member member, std::string request,
                          std::chrono::milliseconds timeout) {
  auto answered = co_await calls->call(std::move(member.address), member.id, std::move(request), timeout);
  const auto received = raft::Replica::now();
  --poll->outstanding;
  const auto reply = answered ? membership::decode_reply(*answered) : std::nullopt;
  if (reply && reply->verdict == Reply::Verdict::kDone && poll->missing > 0) {
    if (auto times = membership::decode_lease_times(reply->outcome)) {
      poll->told.push_back({.times = std::move(*times), .received = received});
    }
    --poll->missing;
  }
  if (poll->missing == 0 || poll->outstanding < poll->missing) poll->agreed.finish(poll->missing == 0);
}

}  // namespace

asio::awaitable<std::optional<Renewals::Told>> Renewals::ask_majority(Request request, Moment deadline) {
  std::vector<raft::Member> others;
  std::size_t voters = 0;
  for (auto& member : replica_.members()) {
    if (member.role != raft::Role::kVoter) continue;
    ++voters;
    if (member.id != own_id_) others.push_back(std::move(member));
  }
  const std::size_t mine = voters - others.size();
  const std::size_t missing = voters / 2 + 1 - mine;
  if (missing == 0) co_return Told();
  if (calls_ == nullptr || others.size() < missing) co_return std::nullopt;
  const auto poll = std::make_shared<Poll>(executor_, missing, others.size());
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - Clock::now());
  const auto bytes = membership::encode(request);
  for (auto& other : others) {
    asio::co_spawn(executor_, ask(poll, calls_, std::move(other), bytes, std::max(left, 1ms)), asio::detached);
  }
  const auto agreed = co_await poll->agreed.wait_until(deadline);
  if (!agreed.value_or(false)) co_return std::nullopt;
  co_return std::move(poll->told);
}

// The outcome is the state from before the majority is asked. If the majority is still in this leader's term, no other
// leader had committed anything by then.
asio::awaitable<std::optional<Renewals::Kept>> Renewals::keep_alive(machine::LeaseId id, Moment deadline) {
  const auto* lease = replica_.machine().find_lease(id);
  if (lease == nullptr || !replica_.may_renew_in_memory() || replica_.leases().is_being_expired(id))
    co_return std::nullopt;
  const machine::Outcome outcome{.revision = replica_.machine().revision(),
                                 .answer = replica_.machine().describe_kept(*lease)};
  const auto ttl = std::chrono::milliseconds(lease->ttl_ms);
  replica_.leases().renewed(id, ttl, raft::Replica::now());
  const membership::NoteRenewal note{
      .term = replica_.status().term, .lease = id, .ttl_ms = static_cast<std::uint64_t>(lease->ttl_ms)};
  Request request(note);
  const auto noted = co_await ask_majority(std::move(request), std::min(deadline, Clock::now() + ttl));
  if (!noted) co_return Kept(std::unexpected(raft::SubmitError::kLost));
  co_return Kept(outcome);
}

asio::awaitable<void> Renewals::ask_for_lease_times() {
  const auto term = replica_.status().term;
  // Below feature level 3 every keep-alive is an entry, and the barrier is enough.
  while (replica_.leads() && replica_.status().term == term && !replica_.leases().may_judge()) {
    Request request(membership::AskLeaseTimes{.term = term});
    auto told = co_await ask_majority(std::move(request), Clock::now() + kAnswerTime);
    if (told) {
      replica_.leases().majority_told(term, std::move(*told));
      replica_.judge_leases();
      co_return;
    }
    // The other members refuse until the leader's first message has told them of the new term.
    asio::steady_timer pause(executor_, kPause);
    co_await pause.async_wait(asio::use_awaitable);
  }
}

// A member that knows a later term may already have reported to that term's leader, so it must not record a renewal of
// an earlier term.
Reply Renewals::answer(const membership::NoteRenewal& note) {
  if (replica_.status().term != note.term)
    return {.verdict = Reply::Verdict::kNotLeader, .reason = "the request is not for the current Raft term"};
  replica_.leases().renewed(note.lease, std::chrono::milliseconds(note.ttl_ms), raft::Replica::now());
  return {};
}

Reply Renewals::answer(const membership::AskLeaseTimes& ask) const {
  if (replica_.status().term != ask.term)
    return {.verdict = Reply::Verdict::kTryLater, .reason = "the request is not for the current Raft term"};
  Reply reply;
  reply.outcome = membership::encode(std::as_const(replica_).leases().times(raft::Replica::now()));
  return reply;
}

}  // namespace matriarch::consensus
