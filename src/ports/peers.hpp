#pragma once
#include <boost/asio/awaitable.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "model/peer.hpp"

namespace matriarch::ports {

struct PeerAddress {
  model::MemberName name;
  std::string api_url;  // exactly as published
};

class Peers {
 public:
  virtual ~Peers() = default;
  // Asks all at once. `on_answer` is called with each answer (unreachable ones too) as it arrives; returns when all
  // answered or `deadline` passed, every one of them reported. `on_contact`, if given, is called with those whose machine took a
  // connection and whose answer is still to come.
  virtual boost::asio::awaitable<void> poll(std::vector<PeerAddress> members, model::Milliseconds deadline,
                                            std::function<void(model::MemberName, model::PeerStatus)> on_answer,
                                            std::function<void(model::MemberName)> on_contact) = 0;
  // Asks the kernel of that member's host for a sign of life at each interval, for as long as the result is kept.
  enum class Probe { kTaken, kRefused, kUnanswered };
  virtual std::shared_ptr<void> probe(PeerAddress member, model::Milliseconds interval, std::function<void(Probe)> on_probe) = 0;
  // True if a question that fills a packet gets no answer within `deadline`, and then a small one does.
  virtual boost::asio::awaitable<bool> loses_large_packets(PeerAddress member, model::Milliseconds deadline) = 0;
  // POST /failsafe to all; accepted only if every one accepted.
  virtual boost::asio::awaitable<model::FailsafeRound> ask_failsafe(std::vector<PeerAddress> members, std::string document,
                                                                    model::Milliseconds deadline) = 0;
  // Whether another process than this one answers there under that name. An address does not tell: two machines may have one file.
  virtual boost::asio::awaitable<bool> another_answers(PeerAddress member, model::Milliseconds deadline) = 0;
};

}  // namespace matriarch::ports
