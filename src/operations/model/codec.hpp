// Records and steps as JSON, for the store and the API.
#pragma once

#include "model/json_codec.hpp"
#include "model/json_fields.hpp"
#include "operations/model/vocabulary.hpp"

namespace matriarch::operations {

using model::encode;
using model::name_of;

// As model::decode, but it throws Failed for a value of another type: no step may run on a guess.
template <typename T>
T decode(const json::object& object) {
  const json::value document = object;
  T value{};
  model::codec::Reader reader;
  reader.read(document, value);
  if (reader.misfit() != nullptr) {
    const std::string misfit = json::serialize(*reader.misfit());
    throw Failed("a document is not as this version writes it: " + misfit.substr(0, 40) + " does not fit its place");
  }
  return value;
}

}  // namespace matriarch::operations
