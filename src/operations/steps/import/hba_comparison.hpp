// Whether one pg_hba admits somebody whom another rejects. Pure.
//
// Groups, regular expressions and host names are not resolved: each may match anybody. So a difference can be reported
// that no real client would meet, but none is missed.
#pragma once

#include "model/hba_rules.hpp"
#include "operations/model/vocabulary.hpp"

namespace matriarch::operations::importing {

using HbaRules = std::vector<model::HbaRule>;

struct Widening {
  std::string admitted_by;   // a line of the next rules
  std::string rejected_by;   // one of the present, which may also ask for other credentials; empty: no line matches
  bool is_explicit = false;  // that line's method is `reject`
  auto operator<=>(const Widening&) const = default;
};

// The logins that `next` admits and `present` does not. Those that a line of `ignored` matches do not count. Throws
// Failure if the rules are too intricate.
std::vector<Widening> widenings(const HbaRules& present, const HbaRules& next, const HbaRules& ignored = {});

// The rule as a line, after its fields were changed. It loses its comment.
std::string line_of(const model::HbaRule& rule);

}  // namespace matriarch::operations::importing
