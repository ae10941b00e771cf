// Whatever a file of authorities holds, dropping or retiring the former ones never changes the one that signs.
#include "fuzz/fuzz.hpp"
#include "setup/authorities.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace matriarch;
  const std::string file(fuzz::text_of(data, size)), present = setup::present_authority(file);
  fuzz::expect(setup::present_authority(setup::with_former_retired(file)) == present);
  fuzz::expect(setup::present_authority(setup::without_former_authority(file)) == present);
  return 0;
}
