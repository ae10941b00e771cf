// The series of all members. The node gathers them, because a browser may reach only this one.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "ports/peers.hpp"
#include "rest/answer.hpp"
#include "rest/dashboard_series.hpp"

namespace matriarch::rest {

// GETs a path of all at once; the bodies of those that answered 200 in time.
using ReadPeers = std::function<boost::asio::awaitable<std::map<model::MemberName, std::string>>(
    std::vector<ports::PeerAddress>, std::string path, model::Milliseconds limit)>;

class Plots {
 public:
  static constexpr std::string_view kOfAll = "/dashboard/series", kOwn = "/dashboard/own-series";

  explicit Plots(ReadPeers read_peers) : read_peers_(std::move(read_peers)) {}

  void note(const Reading& reading, std::optional<std::uint64_t> transactions) { series_.note(reading, transactions); }
  Answer own(const Reading& reading) const { return document(200, series_.document(reading)); }
  // {MEMBER: series}. However many pages are open, the others are asked once in two seconds at most:
  // their series have an "age" in seconds, to be added to that of each sample.
  boost::asio::awaitable<Answer> of_all(Reading reading);

 private:
  ReadPeers read_peers_;
  Series series_;
  std::map<model::MemberName, std::string> of_others_;
  model::Instant ask_again_at_{}, answered_for_{};
};

}  // namespace matriarch::rest
