#include "runtime/event_file.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <future>
#include <random>

#include "unit/system/a_directory.hpp"

namespace matriarch::runtime {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

class EventFileTest : public testing::Test {
 protected:
  static constexpr std::size_t kBudget = 4096;
  EventFile open(std::uint64_t first_id) const {
    return {[this] { return path_; }, kBudget, first_id, 1ms};
  }
  static std::vector<std::string> kinds(EventFile&& file) {
    EXPECT_TRUE(file.flush(30s)) << file.trouble();
    std::vector<std::string> found;
    for (const auto& event : file.after(0)) found.push_back(event.kind);
    return found;
  }
  void run_with(std::uint64_t id, const std::string& kind) const {
    auto file = open(id);
    file.add({id, {}, kind, {}});
    ASSERT_TRUE(file.flush(30s));
  }

  system::ADirectory directory_;
  std::string path_ = directory_ / "events.jsonl";
};

TEST_F(EventFileTest, ATornRecordCostsOnlyItself) {
  run_with(10, "before");
  std::ofstream(path_, std::ios::app) << R"({"id":11,"at":"20)" << std::string(40, '\0');
  run_with(20, "after");
  EXPECT_THAT(kinds(open(30)), ElementsAre("before", "after"));
}

TEST_F(EventFileTest, TheOrderSurvivesAClockThatWentBack) {
  run_with(500, "before");
  run_with(20, "after");
  EXPECT_THAT(kinds(open(20)), ElementsAre("before", "after"));
}

TEST_F(EventFileTest, AFloodDisplacesOnlyItself) {
  {
    auto file = open(1);
    for (std::uint64_t id = 1; id <= 1000; ++id) {
      file.add({id, {}, id <= 5 ? "promoted" : "api_request", {}});
      if (id % 50 != 0) continue;
      ASSERT_TRUE(file.flush(30s));
      ASSERT_LE(std::filesystem::file_size(path_), 2 * kBudget);
    }
    EXPECT_EQ(file.after(0, 2).at(0).id, 999U);
  }
  EXPECT_THAT(kinds(open(2000)), testing::Contains("promoted").Times(5));
}

TEST_F(EventFileTest, AHangingDiskHoldsUpNobody) {
  std::promise<void> disk;
  EventFile file(
      [&, back = disk.get_future().share()] {
        back.wait();
        return path_;
      },
      kBudget, 1);
  file.add({1, {}, "promoted", {}});
  EXPECT_EQ(file.after(0).size(), 1U);
  EXPECT_FALSE(file.flush(1ms));
  disk.set_value();
  EXPECT_TRUE(file.flush(30s));
}

TEST_F(EventFileTest, AFailureIsToldAndMadeGoodLater) {
  path_ = directory_ / "missing/events.jsonl";
  auto file = open(1);
  file.add({1, {}, "promoted", {}});
  EXPECT_FALSE(file.flush(30s));
  EXPECT_THAT(file.trouble(), testing::HasSubstr(path_));
  std::filesystem::create_directory(directory_ / "missing");
  for (const auto end = std::chrono::steady_clock::now() + 30s; !file.flush(1s); std::this_thread::yield())
    ASSERT_LT(std::chrono::steady_clock::now(), end);
  EXPECT_EQ(file.trouble(), "");
  EXPECT_THAT(kinds(open(2)), ElementsAre("promoted"));
}

TEST_F(EventFileTest, APlaceOnceChosenIsKept) {
  std::ofstream(directory_ / "blocked") << "a file";
  const std::vector<std::string> places{directory_ / "blocked/first", directory_ / "second"};
  EXPECT_EQ(lasting_directory(places, directory_ / "data").value(), places[1]);
  std::filesystem::remove(directory_ / "blocked");
  EXPECT_EQ(lasting_directory(places, directory_ / "data").value(), places[1]);
}

TEST(EventLines, ADamagedByteCostsAtMostTwoRecords) {
  model::EventBook book(4096);
  for (std::uint64_t id = 1; id <= 10; ++id) book.add({id, {}, "kind", {{"reason", "two\nlines \xff"}}});
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    std::string text = book.lines_after(0);
    const std::size_t at = random() % text.size();
    text[at] = static_cast<char>(random());
    EXPECT_GE(model::read_event_lines(text).size(), 8U) << seed;
  }
}

}  // namespace
}  // namespace matriarch::runtime
