#include "model/search.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>

namespace takeover_model {
namespace {

// Open addressing: std::unordered_set would allocate for each of millions of entries.
class Fingerprints {
 public:
  // Whether it is new.
  bool insert(std::uint64_t value) {
    if (std::exchange(slot_of(value), value) != 0) return false;
    if (++size_ * 2 > slots_.size()) grow();
    return true;
  }

 private:
  std::uint64_t& slot_of(std::uint64_t value) {
    const std::size_t mask = slots_.size() - 1;
    std::size_t at = value & mask;
    while (slots_[at] != 0 && slots_[at] != value) at = (at + 1) & mask;
    return slots_[at];
  }
  void grow() {
    for (const std::uint64_t value : std::exchange(slots_, std::vector<std::uint64_t>(slots_.size() * 2))) {
      if (value != 0) slot_of(value) = value;
    }
  }

  std::vector<std::uint64_t> slots_ = std::vector<std::uint64_t>(1024);
  std::size_t size_ = 0;
};

// How a state was first reached: from which state, by which of its steps.
struct Origin {
  std::uint32_t state = 0;
  std::uint32_t step = 0;
};

std::vector<Label> path_to_last(const Options& options, const std::deque<Origin>& origins) {
  std::deque<std::uint32_t> choices;
  for (std::size_t at = origins.size() - 1; at != 0; at = origins[at].state) choices.push_front(origins[at].step);
  std::vector<Label> path;
  std::vector<Successor> successors;
  State state = initial_state();
  for (const std::uint32_t choice : choices) {
    expand(options, state, successors);
    path.push_back(successors[choice].label);
    state = successors[choice].state;
  }
  return path;
}

bool is_taken_over(const State& state) {
  return std::ranges::any_of(state.nodes, [&](const Node& node) {
    return node.is_primary() && node.role.timeline < state.last_acknowledging;
  });
}

}  // namespace

Result search(const Options& options) {
  std::deque<State> open{initial_state()};
  std::deque<Origin> origins(1);
  Fingerprints seen;
  seen.insert(fingerprint(open.front(), options.nodes));
  std::vector<Successor> successors;
  std::size_t taken_over = 0;
  for (std::uint32_t at = 0; !open.empty(); ++at, open.pop_front()) {
    if (is_taken_over(open.front())) ++taken_over;
    expand(options, open.front(), successors);
    for (std::uint32_t step = 0; step < successors.size(); ++step) {
      const State& next = successors[step].state;
      if (next == open.front() || !seen.insert(fingerprint(next, options.nodes))) continue;
      origins.push_back({at, step});
      if (next.violation != Violation::kNone)
        return {origins.size(), taken_over, next.violation, path_to_last(options, origins)};
      open.push_back(next);
    }
  }
  return {origins.size(), taken_over};
}

}  // namespace takeover_model
