#include "agent/writer.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include "agent/alarm.hpp"
#include "agent/keeper.hpp"
#include "agent/step_down.hpp"
#include "agent/unexpected.hpp"

namespace matriarch::agent {

namespace asio = boost::asio;
using model::WriteKind;

// A refused key that lives as long as its session is written again at the next look after this, or at once under a new session.
constexpr model::Milliseconds kAgainAfter{200};
// A lost race is tried again at once. What fails more often in a row is refused for a reason that does not pass so soon.
constexpr int kQuickAttempts = 5;
constexpr int kToldEvery = 50;

bool Writer::is_refused(std::int64_t session) const { return session == refused_session_ && world_.clock.now() < again_at_; }

void Writer::write(const model::CreateInitialize& action) {
  const auto session = world_.keeper.state().session;
  if (!is_refused(session.value)) spawn(WriteKind::kInitialize, "initialize", world_.store.create_initialize(action.text, session, timeout()));
}
void Writer::write(const model::SetInitialize& action) {
  spawn(WriteKind::kInitialize, "initialize", world_.store.set_initialize(action.system_id, timeout()));
}
void Writer::write(const model::CancelInitialize&) {
  spawn(WriteKind::kInitialize, "initialize", world_.store.cancel_initialize(timeout()));
}
void Writer::write(const model::WriteConfig& action) {
  spawn(WriteKind::kConfig, "config", world_.store.write_config(action.document, action.expected, timeout()));
}

// Whatever was written last: a request that was repeated may arrive once more after it.
void Writer::write(const model::PublishMember& action) {
  const auto session = world_.keeper.state().session;
  if (!session.valid() || is_refused(session.value)) return;
  spawn(WriteKind::kMember, "members/" + settings_->name.text,
        world_.store.publish_member(settings_->name, action.document, session, timeout()));
}

void Writer::write(const model::WriteStatus& action) {
  const auto view = world_.store.view();
  if (view && view->status == action.status) return;
  spawn(WriteKind::kStatus, "status", world_.store.write_status(action.status, settings_->name, timeout()));
}
void Writer::write(const model::WriteFailsafe& action) {
  const auto view = world_.store.view();
  if (view && view->failsafe == action.members) return;
  spawn(WriteKind::kFailsafe, "failsafe", world_.store.write_failsafe(action.members, settings_->name, timeout()));
}
void Writer::write(const model::WriteSync& action) {
  spawn(WriteKind::kSync, "sync", world_.store.write_sync(action, timeout()));
}
void Writer::write(const model::DeleteSync& action) {
  spawn(WriteKind::kSync, "sync", world_.store.delete_sync(action.expected, timeout()));
}
void Writer::write(const model::ClearFailover& action) {
  spawn(WriteKind::kFailover, "failover", world_.store.write_failover(boost::json::object{}, action.expected, timeout()));
}
void Writer::write(const model::NameCandidate& action) {
  boost::json::object request{{"leader", settings_->name.text}, {"member", action.candidate.text}};
  spawn(WriteKind::kFailover, "failover", world_.store.write_failover(std::move(request), action.expected, timeout()));
}
void Writer::write(const model::WriteHistory& action) {
  spawn(WriteKind::kHistory, "history", world_.store.write_history(action.lines, timeout()));
}

void Writer::release(const model::ReleaseLease& action) {
  if (!under_way_.insert(WriteKind::kReleaseLease).second) return;
  std::function<void()> done = [this] {
    asio::post(executor_, [this] {
      under_way_.erase(WriteKind::kReleaseLease);
      notify_("lease released");
    });
  };
  asio::co_spawn(executor_, step_down_.release(action.optime, std::move(done)), EndsTheAgent{});
}

void Writer::spawn(WriteKind kind, std::string what, Write write) {
  if (!under_way_.insert(kind).second) return;
  asio::co_spawn(executor_, carry_out(kind, std::move(what), std::move(write)), EndsTheAgent{});
}

asio::awaitable<void> Writer::carry_out(WriteKind kind, std::string what, Write write) {
  const auto began = world_.clock.now();
  const auto term = world_.keeper.state().term;
  auto written = co_await std::move(write);
  if (kind == WriteKind::kSync) sync_written_in_ = written ? std::optional(term) : std::nullopt;
  if (written) {
    failures_.erase(kind);
  } else {
    if (kind == WriteKind::kMember || kind == WriteKind::kInitialize) {
      refused_session_ = world_.keeper.state().session.value;
      again_at_ = world_.clock.now() + kAgainAfter;
    }
    const auto in_a_row = ++failures_[kind];
    const bool raced = written.error().failure == ports::StoreFailure::kConflict && in_a_row <= kQuickAttempts;
    if (in_a_row <= kQuickAttempts || in_a_row % kToldEvery == 0) {
      world_.journal.log(raced ? ports::Level::kInfo : ports::Level::kWarning, fmt::format("could not write /{}: {}", what, written.error().what));
    }
    if (in_a_row > kQuickAttempts && world_.clock.now() < began + kAgainAfter) {
      Alarm pause(executor_, world_.clock);
      co_await pause.sleep_until(began + kAgainAfter);
    }
  }
  under_way_.erase(kind);
  notify_("wrote /" + what);
}

}  // namespace matriarch::agent
