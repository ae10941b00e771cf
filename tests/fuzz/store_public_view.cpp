// A member's answer to GET /matriarch/cluster: any bytes are a cluster or nothing, and a cluster can be told again.
#include "fuzz/fuzz.hpp"
#include "model/json_text.hpp"
#include "store/layout/public_view.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace matriarch;
  const auto document = model::read_json(fuzz::text_of(data, size));
  if (!document || !document->is_object()) return 0;
  const auto cluster = store::layout::read_public_view(document->get_object());
  if (!cluster) return 0;
  const auto again = store::layout::read_public_view(store::layout::public_view(*cluster));
  fuzz::expect(again && again->members.size() == cluster->members.size());
  return 0;
}
