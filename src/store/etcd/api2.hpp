// How the client speaks version 2 of etcd's API: forms instead of JSON, and credentials with every request. Pure.
#pragma once

#include "store/etcd/failure.hpp"

namespace matriarch::store::etcd {

inline constexpr int kKeyNotFound = 100, kCompareFailed = 101, kKeyExists = 105, kHistoryCleared = 401;

std::string api2_path(std::string_view key);
net::HttpRequest api2_request(const std::string& method, const std::string& path, const std::string& form,
                              const std::string& username, const std::string& password);
// The answer's body, with a "header" added as version 3 has it. The four codes above count as answers, not failures:
// they are in "errorCode".
Outcome<boost::json::object> api2_answer(const net::HttpResponse& response, const std::string& server,
                                         std::size_t largest);

}  // namespace matriarch::store::etcd
