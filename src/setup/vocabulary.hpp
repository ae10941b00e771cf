// The names that the whole module uses.
#pragma once

#include "checks/facts.hpp"
#include "client/client.hpp"

namespace matriarch::setup {

using checks::Facts;
using checks::MemberFacts;
using client::Call;
using client::CallResult;
using client::Client;
using client::describe;
using client::kProbe;
using client::object_if_ok;
using client::object_in;
using client::Words;
using model::Failure;
using model::failure_of;
using model::must;

}  // namespace matriarch::setup
