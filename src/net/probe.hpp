// Checks whether a host is up by asking its kernel: TCP acknowledges a byte without involving any process or disk
// there.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <functional>
#include <memory>
#include <vector>

#include "net/endpoint.hpp"

namespace matriarch::net {

// Neither HTTP nor TLS begins with this byte, so probes need no port of their own (ServerLimits::takes_probes).
inline constexpr char kProbeByte = '\0';

enum class ProbeOutcome { kAcknowledged, kRefused, kUnanswered };

// Calls `tell` at each interval with whether anything was acknowledged since the last one, and at once for a refused
// connection. Probing ends when the returned handle is destroyed.
std::shared_ptr<void> start_probing(const boost::asio::any_io_executor& executor, TcpEndpoint endpoint,
                                    std::chrono::milliseconds interval, std::function<void(ProbeOutcome)> tell);

// For each endpoint, whether it accepts a TCP connection within that time. Nothing is sent. Blocks.
std::vector<bool> take_connections(const std::vector<TcpEndpoint>& endpoints, std::chrono::milliseconds time);

}  // namespace matriarch::net
