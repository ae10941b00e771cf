// Frames of ZooKeeper: any bytes are an answer, or nothing.
#include "fuzz/fuzz.hpp"
#include "store/zookeeper/exhibitor.hpp"
#include "store/zookeeper/wire.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace matriarch::store::zookeeper;
  using matriarch::fuzz::expect;
  const auto text = matriarch::fuzz::text_of(data, size);
  if (const auto theirs = greeting_in(text)) expect(theirs->password.size() <= text.size());
  if (const auto frame = frame_in(text)) expect(frame->answer.record.size() + 16 == text.size());
  if (const auto servers = servers_in(text)) expect(!servers->empty());
  expect(event_in(text).size() <= text.size());
  if (const auto token = sasl_token_in(text)) expect(token->size() + 4 <= text.size());
  if (const auto node = node_in(text)) expect(node->value.size() < text.size());
  if (const auto names = children_in(text)) expect(names->size() * 4 <= text.size());
  if (const auto outcome = outcome_in(text)) {
    expect(outcome->created.size() <= text.size());
    expect(!error_of(outcome->code, "x").what.empty());
  }
  if (const auto number = number_of(text)) expect(*number >= 0 && number_of(numbered("/turn-", *number)) == number);
  return 0;
}
