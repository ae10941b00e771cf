// Members in one process, whose connections the test makes and breaks.
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <thread>

#include "consensus/raft/directory.hpp"
#include "consensus/raft/replica.hpp"

namespace matriarch::consensus::raft {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kMembers = 3;

class Election : public ::testing::Test {
 protected:
  Election() {
    ::signal(SIGPIPE, SIG_IGN);  // as the program does
    char pattern[] = "/tmp/matriarch-election-XXXXXX";
    directory_ = ::mkdtemp(pattern);
    std::vector<Member> members;
    members.reserve(kMembers);
    for (std::size_t i = 0; i < kMembers; ++i) {
      members.push_back({.id = i + 1, .address = "127.0.0.1:" + std::to_string(i + 1), .role = Role::kVoter});
    }
    for (std::size_t i = 0; i < kMembers; ++i) {
      settings_[i].directory = directory_ + "/" + std::to_string(i);
      settings_[i].id = members[i].id;
      settings_[i].address = members[i].address;
      std::filesystem::create_directory(settings_[i].directory);
      const auto done = write_first_configuration(settings_[i], members);
      if (!done) throw std::runtime_error(done.error());
    }
  }
  ~Election() override {
    for (auto& replica : replicas_) replica.reset();
    std::filesystem::remove_all(directory_);
  }

  void start(std::size_t which) {
    Replica::Hooks hooks{.log = [](LogLevel, const std::string&) {},
                         .connect =
                             [this, which](std::uint64_t token, std::uint64_t id, const std::string&) {
                               boost::asio::post(loop_, [this, which, token, id] { join(which, token, id - 1); });
                             }};
    auto opened = Replica::open(loop_.get_executor(), settings_.at(which), std::move(hooks));
    ASSERT_TRUE(opened) << opened.error();
    replicas_.at(which) = std::move(*opened);
  }
  void join(std::size_t from, std::uint64_t token, std::size_t to) {
    if (!replicas_[from]) return;
    std::array<int, 2> ends{-1, -1};
    const bool is_there = replicas_[to] && from != cut_off_ && to != cut_off_ &&
                          ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0;
    if (is_there) replicas_[to]->accepted(from + 1, settings_[from].address, ends[1]);
    replicas_[from]->connected(token, ends[0]);
  }
  bool run_until(const std::function<bool()>& reached, std::chrono::seconds limit = 10s) {
    const auto deadline = std::chrono::steady_clock::now() + limit;
    while (!reached() && std::chrono::steady_clock::now() < deadline) loop_.run_one_for(20ms);
    return reached();
  }
  Replica* leader() {
    for (auto& replica : replicas_) {
      if (replica && replica->leads()) return replica.get();
    }
    return nullptr;
  }
  bool put(const std::string& key) {
    bool done = false;
    leader()->submit(machine::put({.key = key, .value = "x"}), 0ns, [&](auto outcome) { done = outcome.has_value(); });
    return run_until([&] { return done; });
  }
  // What libraft keeps of its term and vote: format, version, term, vote.
  void set_term(std::size_t which, std::uint64_t term) {
    const std::array<std::uint64_t, 4> content{1, 1'001, term, 0};
    std::ofstream file(settings_.at(which).directory + "/metadata1", std::ios::binary);
    file.write(reinterpret_cast<const char*>(content.data()), sizeof content);
  }

  boost::asio::io_context loop_{1};
  std::string directory_;
  std::size_t cut_off_ = kMembers;  // gets no new connection
  std::array<ReplicaSettings, kMembers> settings_;
  std::array<std::unique_ptr<Replica>, kMembers> replicas_;
};

// As after elections that the one did not hear of, and that nobody's entries came from.
TEST_F(Election, TheLongestLogWinsThoughItsTermIsOld) {
  for (std::size_t i = 0; i < kMembers; ++i) start(i);
  ASSERT_TRUE(run_until([&] { return leader() != nullptr; }));
  ASSERT_TRUE(put("a"));
  std::size_t behind = replicas_[0]->leads() ? 1 : 0;
  replicas_.at(behind).reset();
  ASSERT_TRUE(put("b"));
  const auto term = leader()->status().term;
  for (auto& replica : replicas_) replica.reset();

  set_term(behind, term + 1'000);
  start(behind);
  start(2);
  ASSERT_TRUE(run_until([&] { return leader() != nullptr; }));
  EXPECT_EQ(leader(), replicas_[2].get());
  EXPECT_TRUE(put("c"));
}

// The first that it hears of the new leader is a heartbeat from before the entries that were lost.
TEST_F(Election, WhoAppliedWhatADirectoryFromThePastLostIsOverruled) {
  for (std::size_t i = 0; i < kMembers; ++i) start(i);
  const auto has = [&](std::size_t which, const char* key) {
    return replicas_.at(which)->machine().find(key) != nullptr;
  };
  ASSERT_TRUE(run_until([&] { return leader() != nullptr; }));
  ASSERT_TRUE(put("a"));
  ASSERT_TRUE(run_until([&] { return has(0, "a") && has(1, "a"); }));
  replicas_[0].reset();
  replicas_[1].reset();
  ASSERT_TRUE(run_until([&] { return leader() == nullptr; }));  // so that a whole term is lost
  const std::string copy = directory_ + "/copy";
  std::filesystem::copy(settings_[0].directory, copy);
  start(0);
  ASSERT_TRUE(run_until([&] { return leader() != nullptr && put("lost"); }, 30s));
  ASSERT_TRUE(run_until([&] { return has(2, "lost"); }));

  cut_off_ = 2;
  replicas_[0].reset();
  ASSERT_TRUE(run_until([&] { return leader() == nullptr; }));
  std::filesystem::remove_all(settings_[0].directory);
  std::filesystem::rename(copy, settings_[0].directory);
  start(0);
  start(1);
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(run_until([&] { return leader() != nullptr && put("new"); }, 30s));
  loop_.run_for(500ms);  // what waits for the connection is dropped by then
  cut_off_ = kMembers;
  EXPECT_TRUE(run_until([&] { return replicas_[2]->status().overruled_index != 0; }));
}

// As when the machine that they share is paused.
TEST_F(Election, NobodyIsDeposedForATimeInWhichNobodyRan) {
  for (std::size_t i = 0; i < kMembers; ++i) start(i);
  ASSERT_TRUE(run_until([&] { return leader() != nullptr; }));
  ASSERT_TRUE(put("a"));
  const auto term = leader()->status().term;
  for (int pause = 0; pause < 8; ++pause) {
    std::this_thread::sleep_for(3 * settings_[0].pace.election_timeout);
    loop_.run_for(pause * 13ms + 30ms);
  }
  ASSERT_TRUE(run_until([&] { return leader() != nullptr; }));
  EXPECT_EQ(leader()->status().term, term);
}

// The first tick after an entry is too early for a heartbeat of libraft's own, and the second misses the answer.
TEST_F(Election, AnEntryAfterTwoQuietTicksIsSentAtOnce) {
  constexpr auto kTick = 400ms;
  for (auto& settings : settings_) settings.pace = {.election_timeout = 3 * kTick, .heartbeat = kTick};
  for (std::size_t i = 0; i < kMembers; ++i) start(i);
  ASSERT_TRUE(run_until([&] { return leader() != nullptr; }, 30s));
  ASSERT_TRUE(put("a"));
  auto quickest = std::chrono::steady_clock::duration::max();
  for (int round = 0; round < 3; ++round) {
    loop_.run_for(2 * kTick + 10ms);
    const auto began = std::chrono::steady_clock::now();
    ASSERT_TRUE(put("b"));
    quickest = std::min(quickest, std::chrono::steady_clock::now() - began);
  }
  EXPECT_LT(quickest / 1ms, kTick / 2ms);
}

}  // namespace
}  // namespace matriarch::consensus::raft
