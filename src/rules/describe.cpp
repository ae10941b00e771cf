#include "rules/describe.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace matriarch::rules {
namespace {

std::size_t longest_name(const std::vector<Rule>& rules) {
  std::size_t longest = 0;
  for (const Rule& rule : rules) longest = std::max(longest, rule.name.size());
  return longest;
}

void print_rows(std::string& out, std::string_view heading, const std::vector<Rule>& rules) {
  if (rules.empty()) return;
  out += fmt::format("  {}\n", heading);
  for (const Rule& rule : rules) {
    const std::string next = rule.next.empty() ? "" : fmt::format(" -> {}", rule.next);
    out += fmt::format("    {:<{}}  {}{}\n", rule.name, longest_name(rules), rule.explains, next);
  }
}

void print_markdown(std::string& out, std::string_view heading, const std::vector<Rule>& rules) {
  if (rules.empty()) return;
  out += fmt::format("\n{}\n\n| rule | when it applies, and what it does |\n| --- | --- |\n", heading);
  for (const Rule& rule : rules) {
    const std::string next = rule.next.empty() ? "" : fmt::format(" → [{0}](#{0})", rule.next);
    out += fmt::format("| `{}` | {}{} |\n", rule.name, rule.explains, next);
  }
}

// Mermaid takes no hyphen in the name of a state.
std::string state_of(std::string_view table) {
  std::string name(table);
  std::replace(name.begin(), name.end(), '-', '_');
  return name;
}

// The rows that lead from one table to another, as one arrow.
std::string arrow(const Table& from, std::string_view to, const std::vector<std::string_view>& rows) {
  constexpr std::size_t kShown = 2;
  std::string label(rows.front());
  for (std::size_t i = 1; i < std::min(kShown, rows.size()); ++i) label += fmt::format(", {}", rows[i]);
  if (rows.size() > kShown) label += fmt::format(" and {} more", rows.size() - kShown);
  return fmt::format("  {} --> {}: {}\n", state_of(from.name), state_of(to), label);
}

std::string arrows_from(const Table& table) {
  std::vector<std::pair<std::string_view, std::vector<std::string_view>>> ways;  // in the order of the rows
  for (const auto* rows : {&table.duties, &table.verdicts}) {
    for (const Rule& rule : *rows) {
      if (rule.next.empty()) continue;
      auto way = std::find_if(ways.begin(), ways.end(), [&](const auto& known) { return known.first == rule.next; });
      if (way == ways.end()) way = ways.insert(ways.end(), {rule.next, {}});
      way->second.push_back(rule.name);
    }
  }
  std::string out;
  for (const auto& [next, rows] : ways) out += arrow(table, next, rows);
  return out;
}

std::string state_diagram(const House& house) {
  std::string out = "\n```mermaid\nstateDiagram-v2\n";
  for (const Table& table : house.tables) {
    if (state_of(table.name) != table.name) out += fmt::format("  state \"{}\" as {}\n", table.name, state_of(table.name));
  }
  out += "  [*] --> no_view: the store was never read\n  [*] --> prologue\n  prologue --> situation\n";
  for (const Table& table : house.tables) out += arrows_from(table);
  return out + "```\n";
}

}  // namespace

std::string as_text(const House& house) {
  std::string out;
  for (const Table& table : house.tables) {
    out += fmt::format("{}: {}\n", table.name, table.about);
    print_rows(out, "duties (every rule that applies is carried out)", table.duties);
    print_rows(out, "verdicts (the first rule that applies decides)", table.verdicts);
    out += '\n';
  }
  return out;
}

std::string as_markdown(const House& house) {
  std::string out =
      "# Decision rules\n\nThis page is generated from the agent's rule tables by `matriarch rules --markdown`.\n\nEach decision starts with the table `prologue`, continues with `situation` and the table for the current situation, and ends with `epilogue`.\nIn a table, every *duty* that applies is carried out, in order. Then the first *verdict* that applies makes the decision, or\npasses it to another table. `matriarch why` shows the rules that applied. Numbers such as S8 refer to [invariants](invariants.md).\n\nAn arrow marks a rule that passes the decision to another table. Every other rule decides in its own table.\n";
  out += state_diagram(house);
  for (const Table& table : house.tables) {
    out += fmt::format("\n## {}\n\n{}\n", table.name, table.about);
    print_markdown(out, "Duties:", table.duties);
    print_markdown(out, "Verdicts:", table.verdicts);
  }
  return out;
}

}  // namespace matriarch::rules
