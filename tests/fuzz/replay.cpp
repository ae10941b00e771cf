// In place of libFuzzer's main(): gives a fuzzer each file of a directory once.
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <vector>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);
extern "C" [[gnu::weak]] int LLVMFuzzerInitialize(int* argc, char*** argv);

int main(int argc, char** argv) {
  if (argc != 2 || !std::filesystem::is_directory(argv[1]) || std::filesystem::is_empty(argv[1])) {
    std::cerr << "give a directory with inputs\n";
    return 2;
  }
  if (LLVMFuzzerInitialize != nullptr) LLVMFuzzerInitialize(&argc, &argv);
  for (const auto& file : std::filesystem::directory_iterator(argv[1])) {
    std::cerr << file.path().string() << '\n';
    std::ifstream in(file.path(), std::ios::binary);
    std::vector<std::uint8_t> bytes(std::istreambuf_iterator<char>(in), {});
    bytes.reserve(1);  // libFuzzer never passes a null pointer
    LLVMFuzzerTestOneInput(bytes.data(), bytes.size());
  }
}
