// The names that the whole module uses.
#pragma once

#include "client/client.hpp"

namespace matriarch::routers {

using client::Call;
using client::CallResult;
using client::Client;
using client::describe;
using client::object_if_ok;
using client::object_in;
using client::Words;
using model::Failure;
using model::failure_of;
using model::must;

}  // namespace matriarch::routers
