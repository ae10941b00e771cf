// Whether one pg_hba admits a client that another rejects. Pure.
//
// Groups, regular expressions and host names are not resolved: each may match anybody. So a difference may be reported
// that affects no real client, but no difference is missed.
#pragma once

#include "model/hba_rules.hpp"
#include "operations/model/vocabulary.hpp"

namespace matriarch::operations::importing {

using HbaRules = std::vector<model::HbaRule>;

struct Widening {
  std::string admitted_by;  // a line of `next`
  // A line of `present` that rejects the client or requires other credentials. Empty if no line matches.
  std::string rejected_by;
  bool is_explicit = false;  // that line's method is `reject`
  auto operator<=>(const Widening&) const = default;
};

// The connections that `next` admits and `present` does not, except those that match a line of `ignored`. Throws
// Failure if the rules are too complex.
std::vector<Widening> widenings(const HbaRules& present, const HbaRules& next, const HbaRules& ignored = {});

// Formats a rule whose fields were changed as a pg_hba line, without its comment.
std::string line_of(const model::HbaRule& rule);

}  // namespace matriarch::operations::importing
