// What a port offers, what a rule may decide and what a task may be has a user: nothing finished lies unused.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace {

namespace fs = std::filesystem;
using Names = std::set<std::string>;

std::string text_of(const fs::path& path) {
  std::stringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

// Sources of these rooms, one after another.
std::string sources_of(const std::vector<std::string>& rooms) {
  std::string text;
  for (const auto& room : rooms) {
    for (const auto& entry : fs::recursive_directory_iterator(fs::path(MATRIARCH_SOURCE_DIR) / room)) {
      if (entry.path().extension() == ".cpp" || entry.path().extension() == ".hpp")
        text += text_of(entry.path()) + "\n";
    }
  }
  return text;
}

Names found_in(const std::string& text, const char* pattern) {
  Names names;
  const std::regex expression(pattern);
  for (std::sregex_iterator match(text.begin(), text.end(), expression), end; match != end; ++match)
    names.insert((*match)[1]);
  return names;
}

Names unused(const Names& offered, const std::string& sources, const std::string& before, const std::string& after) {
  Names result;
  for (const auto& name : offered) {
    std::string pattern = before;
    pattern.append(name).append(after);
    if (!std::regex_search(sources, std::regex(pattern))) result.insert(name);
  }
  return result;
}

constexpr const char* kVirtual = R"(virtual [^;=]*?\b(\w+)\([^;]*\) (?:const )?(?:noexcept )?= 0;)";

Names unused_methods(const std::string& ports, const std::string& users) {
  return unused(found_in(ports, kVirtual), users, R"((?:\.|->))", R"(\()");
}

TEST(Users, EveryMethodOfAPortIsCalled) {
  const std::string ports = sources_of({"ports"});
  EXPECT_GT(found_in(ports, kVirtual).size(), 50u) << "the ports were not understood";
  // Whoever implements a port calls no other, so a call within these rooms is one of a user.
  EXPECT_THAT(unused_methods(ports, sources_of({"agent", "rest", "client", "ctl", "operations", "node", "main"})),
              testing::IsEmpty());
  EXPECT_THAT(unused_methods("virtual int used() = 0;\nvirtual void planted(int x) = 0;", "port.used()"),
              testing::ElementsAre("planted"));
}

// What stands between a head and the next semicolon, without comments.
std::string body_of(std::string text, const std::string& head) {
  text = std::regex_replace(text, std::regex("//[^\n]*"), "");
  const auto begin = text.find(head);
  return begin == std::string::npos ? std::string()
                                    : text.substr(begin + head.size(), text.find(';', begin) - begin - head.size());
}

TEST(Users, EveryActionIsDecidedAndCarriedOut) {
  const Names actions = found_in(body_of(sources_of({"model"}), "using Action = std::variant<"), R"((\w+))");
  EXPECT_GT(actions.size(), 15u);
  EXPECT_THAT(unused(actions, sources_of({"rules"}), R"(\b)", R"(\b)"), testing::IsEmpty());
  EXPECT_THAT(unused(actions, sources_of({"agent"}), R"(\b)", R"(\b)"), testing::IsEmpty());
}

TEST(Users, EveryTaskIsBegun) {
  const Names tasks = found_in(body_of(sources_of({"model"}), "enum class TaskKind {"), R"(\b(k\w+))");
  EXPECT_GT(tasks.size(), 8u);
  EXPECT_THAT(unused(tasks, sources_of({"rules"}), "TaskKind::", R"(\b)"), testing::IsEmpty());
}

TEST(Users, EveryRequestIsMade) {
  const Names requests =
      found_in(body_of(sources_of({"ports"}), "struct Request {\n  enum class Kind {"), R"(\b(k\w+))");
  EXPECT_GT(requests.size(), 6u);
  EXPECT_THAT(unused(requests, sources_of({"rest", "runtime", "node", "main"}), "Kind::", R"(\b)"), testing::IsEmpty());
}

}  // namespace
