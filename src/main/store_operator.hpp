// The embedded store's administration for the command line.
#pragma once

#include "client/store_operations.hpp"

namespace matriarch::main {

client::StoreOperations store_operations(const model::Settings& settings);

}  // namespace matriarch::main
