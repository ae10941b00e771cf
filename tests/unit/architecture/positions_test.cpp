// Who has more WAL is decided in succession/, and checked once more by rules/invariants.cpp.
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <regex>
#include <set>

namespace {

// Every mention of a position that is not known to be the node's own, or a record's. What cannot be read cannot be
// compared.
std::vector<std::string> foreign_positions_in(const std::string& line) {
  static const std::regex position(
      R"((\w+(\(s?\))?|[\])])(\.|->)(lsn|timeline|timeline_of_data|written|replay->position)\b(?!\())");
  static const std::set<std::string> known{"postgres", "node",         "node()",          "line", "history",
                                           "leader",   "reference(s)", "leader_member()", "told"};
  std::vector<std::string> found;
  for (std::sregex_iterator match(line.begin(), line.end(), position), end; match != end; ++match) {
    if (!known.contains((*match)[1])) found.push_back(match->str());
  }
  return found;
}

TEST(Architecture, APlantedComparisonOfPositionsIsFound) {
  for (const char* line :
       {"answer->lsn < s.seen.postgres.lsn", "reaches(mine, peer.second.lsn)", "s.seen.peers.at(name).timeline > mine",
        "const Lsn theirs = position_of(answer).lsn;", "other.at.lsn >= end"})
    EXPECT_EQ(foreign_positions_in(line).size(), 1U) << line;
}

TEST(Architecture, OnlySuccessionComparesThePositionOfAPeer) {
  // These pass a position on, or ask whether a standby has followed. history.cpp compares lines of the own history.
  const std::regex carries(
      R"(note_timeline\(|\.lsn = |json::value\(|reply\.lsn;|timeline\.value_or|is_on_timeline_of_primary\()");
  int files = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(MATRIARCH_SOURCE_DIR)) {
    const std::string name = entry.path().lexically_relative(MATRIARCH_SOURCE_DIR);
    if (!name.ends_with("pp") || name.starts_with("succession/") || name.starts_with("peers/") ||
        name == "rules/invariants.cpp" || name == "rules/leading/history.cpp")
      continue;
    std::stringstream text;
    text << std::ifstream(entry.path()).rdbuf();
    const bool sees_answers = text.view().contains("PeerStatus") || text.view().contains("seen.peers");
    if (!name.starts_with("rules/") && !name.starts_with("agent/") && !sees_answers) continue;
    ++files;
    for (std::string line; std::getline(text, line);) {
      if (std::regex_search(line, carries)) continue;
      EXPECT_THAT(foreign_positions_in(line), testing::IsEmpty()) << name << ": " << line;
    }
  }
  EXPECT_GT(files, 80) << "the sources were not found";
}

}  // namespace
