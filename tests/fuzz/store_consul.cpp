// Answers of Consul: any bytes are keys, a refusal, or nothing.
#include "fuzz/fuzz.hpp"
#include "store/consul/service.hpp"
#include "store/consul/wire.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace matriarch::store::consul;
  using matriarch::fuzz::expect;
  const auto text = matriarch::fuzz::text_of(data, size);
  if (const auto keys = keys_in(text)) {
    for (const auto& key : *keys) expect(key.lease >= 0);
  }
  if (const auto done = committed(text)) {
    for (const auto& key : done->keys) expect(done->find(key.key) != nullptr);
  }
  expect(number_of_session(text) >= 0);
  const auto shortest = shortest_session_in(text);
  expect(!shortest || shortest->count() >= 0);
  const auto ttl = ttl_of_session_in(text);
  expect(!ttl || ttl->count() > 0);
  expect(number_of_session(session_of_key_in(text)) >= 0);
  expect(!error_of(500, text).what.empty());
  expect(service_name(text).size() <= 230);
  return 0;
}
