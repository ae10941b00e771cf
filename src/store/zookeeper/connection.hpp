// A connection to one server: it sends and receives frames, and matches each answer to its request. Once closed, it is
// never reopened.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "net/stream.hpp"
#include "store/zookeeper/wire.hpp"

namespace matriarch::store::zookeeper {

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  // Null: the connection ended first, and whether the request was carried out is not known.
  using OnAnswer = std::function<void(const Answer* answer)>;
  struct Listener {
    std::function<void(const std::string& path)> on_event;
    std::function<void(const std::string& why)> on_end;
  };

  // `server` is its name in error messages.
  Connection(std::unique_ptr<net::Stream> stream, std::string server);

  // The first exchange. close() ends the wait for it.
  boost::asio::awaitable<net::NetResult<Greeting>> greet(Greeting mine);
  // Between greet() and listen(): sends one request, and returns its answer. Nothing: the connection is unusable.
  boost::asio::awaitable<std::optional<Answer>> exchange(Request request);
  void listen(Listener listener);

  // Requests are carried out and answered in the order of these calls. `on_answer` is called later, exactly once.
  void send(const Request& request, OnAnswer on_answer);
  void close(std::string why);
  // Asks the server to end the session, and closes the connection without waiting for the answer.
  void say_goodbye();

  bool is_open() const { return is_open_; }
  Deadline last_heard() const { return last_heard_; }

 private:
  boost::asio::awaitable<void> read_frames();
  boost::asio::awaitable<boost::system::error_code> read_frame(std::string& frame);
  boost::asio::awaitable<void> write_frames();
  void take(std::string_view frame);
  void finish();
  void fail(const std::string& doing, const boost::system::error_code& code);

  std::unique_ptr<net::Stream> stream_;
  std::string server_, why_;
  Listener listener_;
  bool is_open_ = true, is_writing_ = false, is_leaving_ = false;
  std::string outgoing_;
  std::int32_t last_number_ = 0;
  std::multimap<std::int32_t, OnAnswer> unanswered_;  // pings and logins share a number
  Deadline last_heard_ = Clock::now();
};

}  // namespace matriarch::store::zookeeper
