// Why OpenSSL has refused a certificate, as its words stand in the text of a failed call.
#pragma once

#include <string_view>

namespace matriarch::model {

inline bool tells_of_expired_certificate(std::string_view error) {
  return error.find("certificate has expired") != std::string_view::npos;
}
inline bool tells_of_unknown_authority(std::string_view error) {
  return error.find("self-signed certificate") != std::string_view::npos;
}

}  // namespace matriarch::model
