#include "node_files/peers_file.hpp"

#include <algorithm>
#include <sstream>

#include "system/file.hpp"

namespace matriarch::node_files {
namespace {
constexpr std::size_t kLongest = 64 << 10;
}

std::vector<std::string> peers_in(const std::string& file) {
  std::vector<std::string> peers;
  const auto content = file.empty() ? system::SystemResult<std::string>() : system::read_file(file, kLongest);
  std::istringstream words(content ? *content : std::string());
  for (std::string word; words >> word;) peers.push_back(word);
  return peers;
}

model::Result<void> add_peer(const std::string& file, const std::string& address) {
  auto peers = peers_in(file);
  if (file.empty() || std::find(peers.begin(), peers.end(), address) != peers.end()) return {};
  peers.push_back(address);
  std::string content;
  for (const auto& peer : peers) content += peer + "\n";
  if (const auto written = system::write_atomically(file, content); !written)
    return std::unexpected(file + ": " + written.error().message());
  return {};
}

}  // namespace matriarch::node_files
