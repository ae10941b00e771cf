// Reads every include below src/ and fails when an arrow between two rooms turns back (docs/reference/architecture.md).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace {

namespace fs = std::filesystem;
using Rooms = std::set<std::string>;

// Who may include whom. `runtime` sees of the guardian only what its side of the page and the socket needs.
const std::map<std::string, Rooms> kMayInclude{
    {"system", {}},
    {"model", {}},
    {"succession", {"model"}},
    {"rules", {"model", "succession"}},
    {"ports", {"model"}},
    {"agent", {"model", "succession", "rules", "ports"}},
    {"net", {"system"}},
    {"store", {"model", "ports", "net"}},
    {"consensus", {"model", "net", "system"}},
    {"postgres", {"model", "ports", "system"}},
    {"poolers", {"model", "ports", "postgres"}},
    {"peers", {"model", "ports", "net"}},
    {"guardian", {"system"}},
    {"runtime", {"model", "ports", "system", "guardian"}},
    {"rest", {"model", "succession", "ports", "net"}},
    {"settings", {"model"}},
    {"host", {"model", "settings", "system"}},
    {"node_files", {"model", "settings", "host", "net", "system"}},
    {"operations", {"model", "ports", "agent", "checks", "settings", "host", "node_files", "store", "net", "postgres", "system"}},
    {"checks", {"model", "succession", "rules", "settings"}},
    {"client", {"model", "ports", "checks", "operations", "store", "settings", "host", "node_files", "net", "system"}},
    {"routers", {"model", "ports", "client", "settings", "host", "node_files", "net", "system"}},
    {"setup", {"model", "checks", "client", "operations", "routers", "settings", "host", "node_files", "net", "system"}},
    {"ctl", {"model", "ports", "rules", "checks", "client", "operations", "routers", "setup", "store", "peers", "settings", "host", "node_files", "net", "system"}},
    {"tools", {"model", "net", "postgres", "system"}},
    {"node", {"model", "ports", "agent", "checks", "client", "operations", "setup", "store", "postgres", "rest", "runtime", "guardian", "settings", "host", "node_files", "net", "system"}},
    {"pod", {"model", "checks", "consensus", "node", "operations", "setup", "ports", "postgres", "settings", "store", "host", "node_files", "net", "system"}},
    {"main", {"pod", "node", "system", "model", "rules", "ports", "agent", "net", "store", "consensus", "postgres", "poolers", "peers", "guardian", "runtime", "rest", "settings", "host", "node_files", "checks", "client", "setup", "ctl", "operations", "tools"}},
};

struct Include {
  std::string room, file, path;  // who, where, what
};

std::vector<Include> all_includes() {
  const std::regex quoted(R"(^\s*#\s*include\s*["<]([^">]+)[">])");
  std::vector<Include> found;
  const fs::path root = MATRIARCH_SOURCE_DIR;
  for (const auto& entry : fs::recursive_directory_iterator(root)) {
    const auto extension = entry.path().extension();
    if (!entry.is_regular_file() || (extension != ".hpp" && extension != ".cpp" && extension != ".h" && extension != ".c")) continue;
    const auto relative = fs::relative(entry.path(), root);
    std::ifstream file(entry.path());
    std::smatch match;
    for (std::string line; std::getline(file, line);) {
      if (std::regex_search(line, match, quoted)) found.push_back({relative.begin()->string(), relative.string(), match[1]});
    }
  }
  return found;
}

std::string first_part(const std::string& path) { return path.substr(0, path.find('/')); }

TEST(Architecture, NoArrowTurnsBack) {
  const auto includes = all_includes();
  ASSERT_GT(includes.size(), 500u) << "the sources were not found";
  for (const auto& include : includes) {
    const std::string target = first_part(include.path);
    const bool is_of_libc = include.path.starts_with("net/") && include.path.ends_with(".h");
    if (is_of_libc || !kMayInclude.contains(target) || target == include.room) continue;
    ASSERT_TRUE(kMayInclude.contains(include.room)) << include.room << " is a room that nobody drew into the plan";
    EXPECT_TRUE(kMayInclude.at(include.room).contains(target)) << include.file << " includes " << include.path;
  }
}

TEST(Architecture, OnlyMainStandsOnTheCommandLine) {
  for (const auto& [room, included] : kMayInclude) EXPECT_EQ(included.contains("ctl"), room == "main") << room;
}

// Header and source of one name are one file here: "postgres/start".
std::string without_extension(const std::string& path) { return path.substr(0, path.rfind('.')); }

using FileGraph = std::map<std::string, std::set<std::string>>;

// One circle, as it is walked; empty when there is none.
std::vector<std::string> circle_in(const FileGraph& graph) {
  std::set<std::string> done;
  std::vector<std::string> way;
  const std::function<bool(const std::string&)> closes = [&](const std::string& file) {
    if (const auto met = std::find(way.begin(), way.end(), file); met != way.end()) {
      way.erase(way.begin(), met);
      way.push_back(file);
      return true;
    }
    if (!done.insert(file).second || !graph.contains(file)) return false;
    way.push_back(file);
    for (const auto& next : graph.at(file)) {
      if (closes(next)) return true;
    }
    way.pop_back();
    return false;
  };
  for (const auto& [file, _] : graph) {
    if (closes(file)) return way;
  }
  return {};
}

TEST(Architecture, NoFilesIncludeEachOtherInACircle) {
  EXPECT_EQ(circle_in({{"a", {"b"}}, {"b", {"c", "d"}}, {"d", {"b"}}}), (std::vector<std::string>{"b", "d", "b"}));
  FileGraph graph;
  for (const auto& include : all_includes()) {
    const std::string from = without_extension(include.file), to = without_extension(include.path);
    if (from != to) graph[from].insert(to);
  }
  EXPECT_THAT(circle_in(graph), testing::IsEmpty());
}

TEST(Architecture, TheFoldersOfTheRulesDependInOneDirection) {
  const std::vector<std::string> folders{"engine", "modes", "election", "sync", "takeover", "following", "leading", "lifecycle"};
  const auto rank = [&](const std::string& path) { return std::ranges::find(folders, first_part(path.substr(path.find('/') + 1))) - folders.begin(); };
  for (const auto& include : all_includes()) {
    if (include.room != "rules" || first_part(include.path) != "rules") continue;
    EXPECT_LE(rank(include.path), rank(include.file)) << include.file << " includes " << include.path;
  }
}

// What reads and writes PostgreSQL's formats is pure: it waits for nothing and knows no other floor.
TEST(Architecture, TheFormatsOfPostgresArePure) {
  std::size_t files = 0;
  for (const auto& include : all_includes()) {
    if (!include.file.starts_with("postgres/formats/")) continue;
    ++files;
    EXPECT_FALSE(include.path.starts_with("boost/asio")) << include.file;
    EXPECT_TRUE(!include.path.starts_with("postgres/") || include.path.starts_with("postgres/formats/")) << include.file << " includes " << include.path;
  }
  EXPECT_GT(files, 50u) << "the sources were not found";
}

TEST(Architecture, HeavyLibrariesStayInTheirRooms) {
  const std::map<std::string, Rooms> only_in{{"boost/beast", {"net"}}, {"yaml-cpp", {"settings"}}, {"spdlog", {"runtime"}}, {"libpq-fe.h", {"postgres"}}, {"raft", {"consensus"}}};
  for (const auto& include : all_includes()) {
    for (const auto& [library, rooms] : only_in) {
      if (include.path.rfind(library, 0) != 0 || include.path.rfind("raft/", 0) == 0) continue;
      EXPECT_TRUE(rooms.contains(include.room)) << include.file << " includes " << include.path;
    }
    if (include.room == "guardian" || include.room == "system") {
      EXPECT_NE(first_part(include.path), "boost") << include.file;
      EXPECT_NE(first_part(include.path), "fmt") << include.file;
    }
  }
}

TEST(Architecture, EveryModuleSaysHowItReportsErrors) {
  for (const auto& [module, _] : kMayInclude) {
    std::stringstream text;
    text << std::ifstream(fs::path(MATRIARCH_SOURCE_DIR) / module / "README.md").rdbuf();
    EXPECT_TRUE(text.view().contains("\n[Errors](")) << module;
  }
}

TEST(Architecture, EveryRoomSaysWhatItIs) {
  for (const auto& [room, _] : kMayInclude) EXPECT_TRUE(fs::exists(fs::path(MATRIARCH_SOURCE_DIR) / room / "README.md")) << room;
}

}  // namespace
