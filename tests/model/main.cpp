// Exit status: 0 the invariants hold, 1 they break, 2 wrong arguments, 3 no take-over was reached.
#include <iostream>
#include <stdexcept>

#include "model/search.hpp"

namespace takeover_model {
namespace {

std::string describe(NodeSet set) {
  std::string text;
  for (NodeId id = 0; id < kMostNodes; ++id) {
    if (set.contains(id)) text.append(text.empty() ? "" : ",").append(std::to_string(id));
  }
  return "{" + text + "}";
}

std::string describe(const Label& label) {
  std::string text = label.text;
  if (const auto at = text.find('#'); at != std::string::npos) text.replace(at, 1, std::to_string(label.number));
  if (const auto at = text.find('$'); at != std::string::npos) text.replace(at, 1, describe(label.set));
  return label.actor == kNobody ? text : std::to_string(label.actor) + " " + text;
}

int report(const Result& result) {
  if (result.violation == Violation::kNone) {
    std::cout << "holds in " << result.states << " states, " << result.taken_over
              << " with an old primary beside an acknowledging new one\n";
    return result.taken_over > 0 ? 0 : 3;
  }
  std::cout << "broken in " << result.counterexample.size() << " steps: "
            << (result.violation == Violation::kPromotedWithoutCommit
                    ? "a new primary lacks an acknowledged commit\n"
                    : "a primary acknowledged a commit that its successor lacks\n");
  for (const Label& label : result.counterexample) std::cout << "  " << describe(label) << '\n';
  return 1;
}

}  // namespace
}  // namespace takeover_model

int main(int argc, char** argv) {
  using namespace takeover_model;
  try {
    return report(search(parse_options(std::vector<std::string_view>(argv + 1, argv + argc))));
  } catch (const std::invalid_argument& error) {
    std::cerr << error.what() << '\n' << usage() << '\n';
    return 2;
  }
}
