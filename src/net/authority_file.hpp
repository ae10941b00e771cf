// A file of CA certificates during a rotation of the cluster's CA (docs/reference/secrets.md).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "net/http.hpp"

namespace matriarch::net {

// A marker line between two certificates. To every other program it is a comment.
inline constexpr std::string_view kRetiredFollow = "# Former authorities follow. The store does not trust them.\n";

// Which of the file's CAs are trusted.
enum class Trusted { kAll, kUnretired, kFirst };

// Each certificate in a PEM text, as PEM.
std::vector<std::string> pem_certificates(std::string_view text, Trusted which = Trusted::kAll);

// The error names the file.
NetResult<std::string> read_authority_file(const std::string& path);

}  // namespace matriarch::net
