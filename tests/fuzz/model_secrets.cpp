// Any text can be masked, and none before a password uncovers it.
#include "fuzz/fuzz.hpp"
#include "model/secrets.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace matriarch;
  const std::string text(fuzz::text_of(data, size));
  fuzz::expect(model::without_secrets(text).empty() == text.empty());
  fuzz::expect(model::without_secrets(text + " x password=Sesame").ends_with("***"));
  return 0;
}
