#include "consensus/raft/replica.hpp"

#include <fmt/format.h>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <map>
#include <memory>
#include <random>
#include <utility>

#include "consensus/complaints.hpp"
#include "consensus/raft/bridge.h"
#include "consensus/raft/directory.hpp"
#include "consensus/raft/disks.hpp"
#include "consensus/raft/driver.hpp"
#include "consensus/raft/entry.hpp"
#include "consensus/raft/pacer.hpp"
#include "consensus/raft/receipts.hpp"
#include "consensus/raft/segment_check.hpp"
#include "system/clock.hpp"

namespace matriarch::consensus::raft {
namespace {

namespace asio = boost::asio;
using machine::Applied;
using machine::Command;

constexpr std::size_t kMaxBatchCommands = 256;
constexpr std::size_t kMaxBatchBytes = 512u << 10;  // a single command may be longer
constexpr std::size_t kMaxWaiting = 4096;
// A snapshot is due not only after so many entries, but also when they are this long: the log is kept in memory.
constexpr std::size_t kMaxBytesBetweenSnapshots = 4u << 20;

std::uint64_t random_session() {
  std::random_device device;
  return (std::uint64_t{device()} << 32 | device()) | 1;
}

SubmitError submit_error(int result) {
  if (result == BRIDGE_NOT_LEADER) return SubmitError::kNotLeader;
  return result == BRIDGE_NO_SPACE ? SubmitError::kNoSpace : SubmitError::kLost;
}

ChangeError change_error(int result) {
  switch (result) {
    case BRIDGE_NOT_LEADER: return ChangeError::kNotLeader;
    case BRIDGE_LOST: return ChangeError::kLost;
    case BRIDGE_BUSY: return ChangeError::kBusy;
    case BRIDGE_NO_SPACE: return ChangeError::kNoSpace;
    default: return ChangeError::kRefused;
  }
}

}  // namespace

struct Replica::Impl {
  Impl(asio::any_io_executor its_executor, ReplicaSettings its_settings, Hooks its_hooks)
      : executor(its_executor),
        settings(std::move(its_settings)),
        hooks(std::move(its_hooks)),
        complaints(hooks.log ? hooks.log : [](LogLevel, const std::string&) {}),
        leases(now()),
        lease_timer(its_executor) {}
  ~Impl();

  struct Waiting {
    std::string command;  // encoded; empty for a read
    std::optional<machine::LeaseId> keep_alive = {};
    std::chrono::nanoseconds since = {};
    Submitted done = {};
    Reached reached = {};
  };
  struct Batch {
    Ticket ticket;
    std::vector<Waiting> parts;
  };

  // From libraft.
  void received(std::string_view bytes);
  int apply(std::uint64_t index, std::string_view bytes);
  int snapshot(void** data, std::size_t* size);
  int restore(std::string_view bytes);
  void ended(std::uint64_t token, int result);

  void enqueue(Waiting waiting);
  void flush();
  void fail_all(SubmitError error);
  void answer(Batch batch, std::vector<Applied> applied);
  void after_pass();
  void watch_status();
  void watch_disks(const ReplicaStatus& fresh);
  void watch_standstill();
  void tell_of_election(const ReplicaStatus& fresh);
  void judge_leases();
  void arm_lease_timer();
  void give_up(std::string why);
  using Begin = std::function<int(std::uint64_t)>;
  void begin_change(Changed done, Begin begin);
  void change_now(Changed done, const Begin& begin);
  void log_renewals(std::function<void(bool)> done);
  bool is_changing() const { return prepares_change || !changes.empty() || status().is_changing_members; }
  ReplicaStatus status() const;
  std::vector<Member> members() const;

  asio::any_io_executor executor;
  ReplicaSettings settings;
  Hooks hooks;
  Complaints complaints;
  bridge* raft = nullptr;
  std::unique_ptr<Driver> driver;
  machine::Machine machine;
  machine::LeaseClock leases;
  Receipts receipts;
  asio::steady_timer lease_timer;
  std::optional<Pacer> pacer;  // from the start of Raft on
  bool leases_changed = true;  // since the pacer looked
  // A timer that has run out cannot be called back: its handler may come after the end of this object.
  const std::shared_ptr<bool> life = std::make_shared<bool>(true);
  ReplicaStatus known;
  const std::uint64_t session = random_session();
  std::uint64_t next_number = 1;
  std::deque<Waiting> waiting;
  std::optional<Batch> under_way;
  // What libraft answered while one of its callbacks ran, to be handed on when it has returned.
  std::vector<std::function<void()>> later;
  std::map<std::uint64_t, Changed> changes;
  Disks disks;
  std::chrono::milliseconds stood_still{0};  // all together
  bool prepares_change = false;
  std::uint64_t transfer = 0;  // the number of the change that only moves leadership
  std::uint64_t transfer_term = 0;
  bool keys_changed = false;
  bool anything_applied = false;
  bool spread_wanted = false;
  bool given_up = false;
  std::size_t bytes_since_snapshot = 0;
};

Replica::Impl::~Impl() {
  driver.reset();
  lease_timer.cancel();
  pacer.reset();
  hooks = {};
  if (raft != nullptr) bridge_close(raft);
}

// --- what libraft calls -----------------------------------------------------------------------------------------

void Replica::Impl::received(std::string_view bytes) {
  if (const auto ticket = decode_ticket(bytes)) receipts.note(*ticket, now());
}

int Replica::Impl::apply(std::uint64_t, std::string_view bytes) {
  const auto entry = decode_entry(bytes);
  if (!entry) {
    give_up("the Raft log contains an entry that this version cannot read, because the cluster runs a newer version: upgrade Matriarch on this node");
    return 1;
  }
  const auto moment = receipts.take(entry->ticket).value_or(now());
  std::vector<Applied> all;
  for (const auto& encoded : entry->commands) {
    const auto command = machine::decode_command(encoded);
    if (!command) {
      give_up("the Raft log contains a command that this version does not know, because the cluster runs a newer version: upgrade Matriarch on this node");
      return 1;
    }
    auto applied = machine.apply(*command);
    leases.observe(machine, applied, moment);
    leases_changed = leases_changed || !std::holds_alternative<machine::KeepAlive>(command->body);
    const bool replaces_all = std::holds_alternative<machine::RestoreKeys>(command->body);
    if (replaces_all) leases.observe_all(machine, moment);
    // What a restore replaced is no list of events; who watches must learn of it all the same, and at once.
    keys_changed = keys_changed || replaces_all || !applied.events.empty();
    all.push_back(std::move(applied));
  }
  anything_applied = true;
  bytes_since_snapshot += bytes.size();
  if (bytes_since_snapshot > kMaxBytesBetweenSnapshots) {
    later.push_back([this] { bridge_set_snapshot_threshold(raft, 1); });
  }
  if (under_way && under_way->ticket == entry->ticket) {
    auto batch = std::move(*under_way);
    under_way.reset();
    answer(std::move(batch), std::move(all));
  }
  return 0;
}

void Replica::Impl::answer(Batch batch, std::vector<Applied> applied) {
  later.push_back([this, parts = std::move(batch.parts), answers = std::move(applied)]() mutable {
    std::size_t next = 0;
    for (auto& part : parts) {
      if (part.reached) part.reached({});
      else part.done(std::move(answers.at(next++).outcome));
    }
    flush();
  });
}

int Replica::Impl::snapshot(void** data, std::size_t* size) {
  const auto bytes = machine.snapshot();
  *data = std::malloc(bytes.size());
  if (*data == nullptr) return 1;
  std::memcpy(*data, bytes.data(), bytes.size());
  *size = bytes.size();
  bytes_since_snapshot = 0;
  later.push_back([this] { bridge_set_snapshot_threshold(raft, settings.snapshot_threshold); });
  return 0;
}

int Replica::Impl::restore(std::string_view bytes) {
  auto restored = machine::Machine::from_snapshot(bytes, machine.limits());
  if (!restored) {
    give_up(fmt::format("the snapshot in {} cannot be read: {}", settings.directory, restored.error()));
    return 1;
  }
  machine = std::move(*restored);
  leases.observe_all(machine, now());
  keys_changed = anything_applied = leases_changed = true;
  return 0;
}

void Replica::Impl::ended(std::uint64_t token, int result) {
  if (const auto change = changes.extract(token); !change.empty()) {
    later.push_back([done = std::move(change.mapped()), result] {
      if (result == BRIDGE_DONE) done({});
      else done(std::unexpected(change_error(result)));
    });
    return;
  }
  if (!under_way || under_way->ticket.number != token || result == BRIDGE_DONE) return;
  auto batch = std::move(*under_way);
  under_way.reset();
  later.push_back([this, parts = std::move(batch.parts), error = submit_error(result)] {
    for (const auto& part : parts) {
      if (part.reached) part.reached(std::unexpected(error));
      else part.done(std::unexpected(error));
    }
    flush();
  });
}

// --- submission -------------------------------------------------------------------------------------------------

void Replica::Impl::enqueue(Waiting one) {
  const auto refuse = [&](SubmitError error) {
    if (one.reached) one.reached(std::unexpected(error));
    else one.done(std::unexpected(error));
  };
  if (given_up || status().state != State::kLeader) return refuse(SubmitError::kNotLeader);
  if (waiting.size() >= kMaxWaiting) return refuse(SubmitError::kNoSpace);
  waiting.push_back(std::move(one));
  flush();
}

void Replica::Impl::flush() {
  if (under_way || given_up) return;
  if (waiting.empty() && !spread_wanted) return;
  Batch batch{.ticket = {.session = session, .number = next_number++}, .parts = {}};
  Entry entry{.ticket = batch.ticket};
  std::vector<Waiting> too_late;
  std::size_t bytes = 0;
  while (!waiting.empty() && entry.commands.size() < kMaxBatchCommands && bytes < kMaxBatchBytes) {
    auto one = std::move(waiting.front());
    waiting.pop_front();
    if (one.keep_alive && waited_too_long(machine, {.id = *one.keep_alive}, now() - one.since)) {
      too_late.push_back(std::move(one));
      continue;
    }
    if (!one.reached) {
      bytes += one.command.size();
      entry.commands.push_back(std::move(one.command));
    }
    batch.parts.push_back(std::move(one));
  }
  spread_wanted = false;
  const auto encoded = encode(entry);
  std::uint64_t index = 0;
  const int result = bridge_submit(raft, batch.ticket.number, encoded.data(), encoded.size(), &index);
  if (result == BRIDGE_DONE) {
    under_way = std::move(batch);
  } else {
    for (const auto& part : batch.parts) {
      if (part.reached) part.reached(std::unexpected(submit_error(result)));
      else part.done(std::unexpected(submit_error(result)));
    }
    fail_all(submit_error(result));
  }
  for (const auto& one : too_late) one.done(std::unexpected(SubmitError::kTooLate));
  driver->kick();
}

void Replica::Impl::fail_all(SubmitError error) {
  auto failed = std::move(waiting);
  waiting.clear();
  for (const auto& one : failed) {
    if (one.reached) one.reached(std::unexpected(error));
    else one.done(std::unexpected(error));
  }
}

// --- after each pass of the loop --------------------------------------------------------------------------------

void Replica::Impl::after_pass() {
  watch_status();
  while (!later.empty()) {  // handlers may submit, which may append here
    const auto due = std::move(later);
    later.clear();
    for (const auto& call : due) call();
  }
  if (!anything_applied) return;
  const bool changed = keys_changed;
  keys_changed = anything_applied = false;
  arm_lease_timer();
  if (std::exchange(leases_changed, false)) pacer->follow_leases(machine);
  if (hooks.applied) hooks.applied(changed);
  // Followers learn what is committed with the next entry or heartbeat. When a key changed and no entry follows by
  // itself, an empty one brings their watchers the news at once.
  if (changed && known.state == State::kLeader && bridge_members(raft, nullptr, 0) > 1) {
    spread_wanted = true;
    flush();
  }
}

void Replica::Impl::watch_status() {
  const auto fresh = status();
  const bool led = known.state == State::kLeader;
  const bool leads = fresh.state == State::kLeader;
  const bool differs = fresh.state != known.state || fresh.term != known.term || fresh.leader_id != known.leader_id || fresh.overruled_index != known.overruled_index;
  const bool new_leadership = leads && (!led || fresh.term != known.term);
  watch_disks(fresh);
  watch_standstill();
  tell_of_election(fresh);
  pacer->watch(known, fresh);
  known = fresh;
  if (fresh.state == State::kUnavailable) return give_up("Raft cannot continue: " + std::string(bridge_last_words()));
  if (led && !leads) {
    leases.follow();
    spread_wanted = false;
    fail_all(SubmitError::kNotLeader);
  }
  if (new_leadership) {
    leases.lead(fresh.term);
    enqueue({.reached = [this, term = fresh.term](auto reached) {
      if (!reached || known.term != term) return;
      leases.barrier_applied(term, machine.feature_level() >= machine::kRenewalsInMemoryFrom);
      judge_leases();
    }});
  }
  if (differs && hooks.status_changed) hooks.status_changed(fresh);
}

ReplicaStatus Replica::Impl::status() const {
  bridge_status seen{};
  bridge_get_status(raft, &seen);
  return {.state = static_cast<State>(seen.state),
          .term = seen.term,
          .leader_id = seen.leader_id,
          .last_index = seen.last_index,
          .last_term = seen.last_term,
          .stored_index = seen.stored_index,
          .commit_index = seen.commit_index,
          .applied_index = seen.applied_index,
          .snapshot_index = seen.snapshot_index,
          .overruled_index = seen.overruled_index,
          .is_changing_members = seen.is_changing_members != 0};
}

std::vector<Member> Replica::Impl::members() const {
  std::vector<bridge_server> servers(bridge_members(raft, nullptr, 0));
  bridge_members(raft, servers.data(), static_cast<unsigned>(servers.size()));
  std::vector<Member> members;
  for (const auto& server : servers) {
    members.push_back({.id = server.id, .address = server.address, .role = static_cast<Role>(server.role)});
  }
  return members;
}

void Replica::Impl::watch_disks(const ReplicaStatus& fresh) {
  constexpr std::chrono::milliseconds kSlow{500};
  const auto took = disks.watch_own(fresh.last_index, fresh.stored_index, now());
  if (fresh.state == State::kLeader) {
    for (const auto& member : members()) {
      if (member.id != settings.id) disks.watch_other(member.id, fresh.last_index, bridge_match_index(raft, member.id), now());
    }
  } else {
    disks.forget_others();
  }
  if (!took || *took < kSlow) return;
  complaints.say("disk", fmt::format("fsync in the consensus directory {} took {:.1f} s: its disk is busy. This delays changes to the cluster's state, but not lease renewals",
                                     settings.directory, std::chrono::duration<double>(*took).count()));
}

void Replica::Impl::watch_standstill() {
  const std::chrono::milliseconds all(bridge_stood_still_ms(raft));
  const auto fresh = all - std::exchange(stood_still, all);
  if (fresh < pacer->pace().election_timeout) return;
  complaints.say("standstill", fmt::format("the store process was stalled for {:.1f} s, and renewed no leases during that time: check for a paused virtual machine, or a shortage of CPU or memory",
                                           std::chrono::duration<double>(fresh).count()));
}

void Replica::Impl::tell_of_election(const ReplicaStatus& fresh) {
  if (fresh.leader_id == known.leader_id) return;
  const auto name_of = [&](std::uint64_t id) { return machine.nodes().contains(id) ? machine.nodes().at(id).name : fmt::format("member {:x}", id); };
  if (fresh.leader_id != 0) return complaints.say("leader", fmt::format("{} leads Raft in term {}", name_of(fresh.leader_id), fresh.term), LogLevel::kInfo);
  if (fresh.term != known.term || known.term == transfer_term) return;  // an election that another has begun
  const bool led = known.leader_id == settings.id;
  complaints.say("silence", led ? "this node is no longer the Raft leader, because it cannot reach a quorum" : fmt::format("the Raft leader {} is unreachable: starting an election", name_of(known.leader_id)));
}

void Replica::Impl::give_up(std::string why) {
  if (given_up) return;
  given_up = true;
  fail_all(SubmitError::kNotLeader);
  // Not from inside libraft: whoever hears it may end the process, or this object.
  asio::post(executor, [failed = hooks.failed, reason = std::move(why)] {
    if (failed) failed(reason);
  });
}

// --- leases -----------------------------------------------------------------------------------------------------

// An expiry that had no effect is proposed again after an election timeout: leadership may have been on the move.
void Replica::Impl::judge_leases() {
  for (const auto& expired : leases.due(now(), pacer->pace().election_timeout)) {
    enqueue({.command = machine::encode(Command{.body = expired}), .since = now(), .done = [](auto) {}});
  }
  arm_lease_timer();
}

void Replica::Impl::arm_lease_timer() {
  const auto look = leases.next_look();
  if (!look || given_up) {
    lease_timer.cancel();
    return;
  }
  lease_timer.expires_after(std::max(*look - now(), std::chrono::nanoseconds(0)));
  lease_timer.async_wait([this, alive = std::weak_ptr(life)](auto error) {
    if (!error && !alive.expired()) judge_leases();
  });
}

// --- membership -------------------------------------------------------------------------------------------------

void Replica::Impl::begin_change(Changed done, Begin begin) {
  if (given_up) return done(std::unexpected(ChangeError::kNotLeader));
  if (status().state != State::kLeader) return done(std::unexpected(ChangeError::kNotLeader));
  // libraft asserts that there is one change at a time.
  if (is_changing()) return done(std::unexpected(ChangeError::kBusy));
  if (machine.feature_level() < machine::kRenewalsInMemoryFrom || machine.leases().empty()) return change_now(std::move(done), begin);
  prepares_change = true;
  log_renewals([this, done = std::move(done), begin = std::move(begin)](bool is_logged) mutable {
    prepares_change = false;
    if (!is_logged) return done(std::unexpected(ChangeError::kLost));
    change_now(std::move(done), begin);
  });
}

// What a majority of the present members has noted, a majority of the next ones might not: so it stands in the log before they change, and
// until they have changed renewals are entries.
void Replica::Impl::log_renewals(std::function<void(bool)> done) {
  const auto left = std::make_shared<std::size_t>(machine.leases().size());
  const auto all_done = std::make_shared<bool>(true);
  std::vector<machine::LeaseId> ids;
  for (const auto& [id, lease] : machine.leases()) ids.push_back(id);
  for (const auto id : ids) {
    enqueue({.command = machine::encode(Command{.body = machine::KeepAlive{.id = id}}), .since = now(), .done = [=](auto submitted) {
      *all_done = *all_done && submitted.has_value();
      if (--*left == 0) done(*all_done);
    }});
  }
}

void Replica::Impl::change_now(Changed done, const Begin& begin) {
  const auto token = next_number++;
  const int result = begin(token);
  if (result != BRIDGE_DONE) return done(std::unexpected(change_error(result)));
  changes.emplace(token, std::move(done));
  driver->kick();
}

// --- the outside ------------------------------------------------------------------------------------------------

Replica::Replica(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Replica::~Replica() = default;

std::expected<std::unique_ptr<Replica>, std::string> Replica::open(asio::any_io_executor executor,
                                                                  ReplicaSettings settings, Hooks hooks) {
  if (auto sound = check_open_segments(settings.directory); !sound) {
    return std::unexpected(cannot_use(settings, sound.error()));
  }
  auto impl = std::make_unique<Impl>(std::move(executor), std::move(settings), std::move(hooks));
  const bridge_callbacks callbacks{
      .context = impl.get(),
      .received = [](void* context, const void* data, std::size_t size) {
        static_cast<Impl*>(context)->received({static_cast<const char*>(data), size});
      },
      .apply = [](void* context, std::uint64_t index, const void* data, std::size_t size) {
        return static_cast<Impl*>(context)->apply(index, {static_cast<const char*>(data), size});
      },
      .snapshot = [](void* context, void** data, std::size_t* size) {
        return static_cast<Impl*>(context)->snapshot(data, size);
      },
      .restore = [](void* context, const void* data, std::size_t size) {
        return static_cast<Impl*>(context)->restore({static_cast<const char*>(data), size});
      },
      .connect = [](void* context, std::uint64_t token, std::uint64_t id, const char* address) {
        auto& self = *static_cast<Impl*>(context);
        if (self.hooks.connect) self.hooks.connect(token, id, address);
      },
      .ended = [](void* context, std::uint64_t token, int result) {
        static_cast<Impl*>(context)->ended(token, result);
      }};
  char error[512] = {};
  const auto options = bridge_options_of(impl->settings);
  if (bridge_open(&impl->raft, &options, &callbacks, error, sizeof error) != 0 ||
      bridge_start(impl->raft, error, sizeof error) != 0) {
    return std::unexpected(cannot_use(impl->settings, error));
  }
  impl->pacer.emplace(impl->executor, impl->raft, impl->settings.id, impl->settings.pace);
  auto* self = impl.get();
  impl->driver = std::make_unique<Driver>(impl->executor, impl->raft, [self] { self->after_pass(); });
  return std::unique_ptr<Replica>(new Replica(std::move(impl)));
}

void Replica::submit(Command command, std::chrono::nanoseconds waited, Submitted done) {
  const auto* alive = std::get_if<machine::KeepAlive>(&command.body);
  impl_->enqueue({.command = machine::encode(command),
                  .keep_alive = alive != nullptr ? std::optional(alive->id) : std::nullopt,
                  .since = now() - waited,
                  .done = std::move(done)});
}

void Replica::read_barrier(Reached done) { impl_->enqueue({.reached = std::move(done)}); }

void Replica::add(std::uint64_t id, std::string address, Changed done) {
  impl_->begin_change(std::move(done), [raft = impl_->raft, id, address = std::move(address)](std::uint64_t token) {
    return bridge_add(raft, token, id, address.c_str());
  });
}
void Replica::assign(std::uint64_t id, Role role, Changed done) {
  impl_->begin_change(std::move(done), [raft = impl_->raft, id, role](std::uint64_t token) {
    return bridge_assign(raft, token, id, static_cast<int>(role));
  });
}
void Replica::remove(std::uint64_t id, Changed done) {
  impl_->begin_change(std::move(done), [raft = impl_->raft, id](std::uint64_t token) { return bridge_remove(raft, token, id); });
}
void Replica::transfer(std::uint64_t id, Changed done) {
  // No member comes or goes.
  auto& impl = *impl_;
  const bool leads = !impl.given_up && impl.status().state == State::kLeader;
  if (!leads) return done(std::unexpected(ChangeError::kNotLeader));
  if (impl.is_changing()) return done(std::unexpected(ChangeError::kBusy));
  impl.change_now(std::move(done), [&](std::uint64_t token) {
    impl.transfer = token;
    impl.transfer_term = impl.known.term;
    return bridge_transfer(impl.raft, token, id);
  });
}

void Replica::connected(std::uint64_t token, int fd) {
  bridge_connected(impl_->raft, token, fd);
  impl_->driver->kick();
}
void Replica::accepted(std::uint64_t id, const std::string& address, int fd) {
  bridge_accepted(impl_->raft, id, address.c_str(), fd);
  impl_->driver->kick();
}

void Replica::hung_up(std::uint64_t id) {
  if (impl_->given_up || impl_->known.state != State::kFollower || impl_->known.leader_id != id) return;
  impl_->pacer->suspect(id);
  impl_->driver->kick();
}

const machine::Machine& Replica::machine() const { return impl_->machine; }
const machine::LeaseClock& Replica::leases() const { return impl_->leases; }
machine::LeaseClock& Replica::leases() { return impl_->leases; }
bool Replica::may_renew_in_memory() const {
  const auto& impl = *impl_;
  const bool members_stay = !impl.prepares_change && !impl.status().is_changing_members && (impl.changes.empty() || impl.changes.contains(impl.transfer));
  return !impl.given_up && leads() && impl.leases.may_judge() && impl.machine.feature_level() >= machine::kRenewalsInMemoryFrom && members_stay;
}
DiskTimes::Summary Replica::disk_times() const { return impl_->disks.own().summary(); }
bool Replica::may_elect_quickly(std::uint64_t id) const {
  return impl_->disks.have_been_quick(id, pace().election_timeout / 2, now());
}
void Replica::judge_leases() { impl_->judge_leases(); }
ReplicaStatus Replica::status() const { return impl_->status(); }
Pace Replica::pace() const { return impl_->pacer->pace(); }
std::uint64_t Replica::match_index(std::uint64_t id) const { return bridge_match_index(impl_->raft, id); }
std::uint64_t Replica::term_of(std::uint64_t index) const { return bridge_term_of(impl_->raft, index); }
void Replica::bind(std::uint64_t term, std::uint64_t index) { bridge_bind(impl_->raft, term, index); }

std::vector<Member> Replica::members() const { return impl_->members(); }
std::chrono::nanoseconds Replica::now() { return system::read_clock(CLOCK_MONOTONIC); }

}  // namespace matriarch::consensus::raft
