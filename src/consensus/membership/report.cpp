#include "consensus/membership/report.hpp"

namespace matriarch::consensus::membership {

boost::asio::awaitable<std::optional<Reply>> send_report(raft::Calls& calls, std::string address, std::uint64_t id,
                                                         Report report, std::chrono::milliseconds timeout) {
  auto bytes = encode(Request(report));
  auto answered = co_await calls.call(address, id, std::move(bytes), timeout);
  if (!answered) co_return std::nullopt;
  auto reply = decode_reply(*answered);
  if (!reply || reply->condition) co_return reply;
  bytes = encode(Request(Inquire()));
  answered = co_await calls.call(std::move(address), id, std::move(bytes), timeout);
  co_return answered ? decode_reply(*answered) : std::nullopt;
}

}  // namespace matriarch::consensus::membership
