#include "net/authority_file.hpp"

#include "system/file.hpp"

namespace matriarch::net {

std::vector<std::string> pem_certificates(std::string_view text, Trusted which) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----", kEnd = "-----END CERTIFICATE-----";
  if (which == Trusted::kUnretired) text = text.substr(0, text.find(kRetiredFollow));
  std::vector<std::string> found;
  for (std::size_t at = text.find(kBegin); at != std::string_view::npos; at = text.find(kBegin, at)) {
    const std::size_t end = text.find(kEnd, at);
    if (end == std::string_view::npos) break;
    found.push_back(std::string(text.substr(at, end + kEnd.size() - at)) + "\n");
    if (which == Trusted::kFirst) break;
    at = end;
  }
  return found;
}

NetResult<std::string> read_authority_file(const std::string& path) {
  constexpr std::size_t kLongestFile = 4U << 20U;
  auto text = system::read_file(path, kLongestFile);
  if (text) return std::move(*text);
  return std::unexpected(
      NetError{.failure = NetFailure::kTls, .what = "CA file " + path + ": " + text.error().message()});
}

}  // namespace matriarch::net
