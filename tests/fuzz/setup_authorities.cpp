// Whatever a file of authorities holds, dropping or retiring the former ones never changes the one that signs.
#include "fuzz/fuzz.hpp"
#include "node_files/authorities.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace matriarch;
  const std::string file(fuzz::text_of(data, size)), present = node_files::present_authority(file);
  fuzz::expect(node_files::present_authority(node_files::with_former_retired(file)) == present);
  fuzz::expect(node_files::present_authority(node_files::without_former_authority(file)) == present);
  return 0;
}
