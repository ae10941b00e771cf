// The record of a long operation: any document is read or refused, and what is read can be shown and written again.
#include "checks/operation.hpp"
#include "fuzz/fuzz.hpp"
#include "model/json_text.hpp"
#include "operations/driver/record.hpp"

namespace operations = matriarch::operations;
using matriarch::fuzz::expect;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto document = matriarch::model::read_json(matriarch::fuzz::text_of(data, size));
  if (!document || !document->is_object()) return 0;
  const auto note = matriarch::checks::read_operation(document->get_object());
  expect(!matriarch::checks::decisions_in(note, {}).empty() && matriarch::checks::to_json(note).contains("state"));
  std::optional<operations::Operation> operation;
  try {
    operation = operations::read_record(document->get_object());
  } catch (const operations::Failure&) {
    return 0;
  }
  if (!operation) return 0;
  const auto written = operations::write_record(*operation);
  const auto again = operations::read_record(written);
  expect(again && again->way == operation->way && again->phase == operation->phase && again->state == operation->state);
  return 0;
}
