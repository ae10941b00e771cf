// The API runs `matriarch` itself: `status` and `what-if` for the dashboard and for /metrics, and the commands behind
// the dashboard's buttons. That way they behave exactly like the command line.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/json.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/cluster.hpp"
#include "model/names.hpp"
#include "rest/answer.hpp"
#include "rest/bodies.hpp"
#include "rest/cross_thread_bell.hpp"
#include "rest/metrics.hpp"
#include "rest/readings.hpp"

namespace matriarch::rest {

// Runs "matriarch WORDS..." and returns the document it prints; the error is for people.
using RunCommand = std::function<boost::asio::awaitable<model::Result<std::string>>(std::vector<std::string> words,
                                                                                    model::Milliseconds limit)>;
boost::asio::awaitable<Answer> answer_of(const RunCommand& run_command, std::vector<std::string> words,
                                         model::Milliseconds limit);

// Runs the commands that change nothing. One runs at a time, however many clients ask. On one executor.
class Looks {
 public:
  Looks(boost::asio::any_io_executor executor, RunCommand run_command, Clocks clocks)
      : run_command_(std::move(run_command)), clocks_(std::move(clocks)), free_(std::move(executor)) {}

  // `matriarch status`, at most a second old, and not from before the last event.
  boost::asio::awaitable<Answer> status();
  void note_event() { last_event_ = clocks_.now(); }
  // `matriarch what-if MEMBER=down`. The member is known.
  boost::asio::awaitable<Answer> without(std::string member);
  // `matriarch top`. Only an admin gets the texts of queries.
  boost::asio::awaitable<Answer> top(bool is_for_admin);

 private:
  boost::asio::awaitable<bool> take_turn(model::Instant deadline);
  boost::asio::awaitable<Answer> run(std::vector<std::string> words);

  RunCommand run_command_;
  Clocks clocks_;
  CrossThreadBell free_;
  bool is_busy_ = false;
  Answer status_;
  model::Instant status_at_{}, last_event_{};  // `status_at_`: when the status was requested
};

// Turns the body of POST /matriarch/commands, such as {"command": "switchover", "candidate": "n2", "dry_run": true},
// into the words of a command line. It accepts only the commands and options that the dashboard offers, and only known
// members.
Checked<std::vector<std::string>> command_words(const boost::json::object& body, const std::string& scope,
                                                const model::Cluster& cluster);

// The results of `matriarch status`, cached for /metrics. Nothing runs while nobody scrapes, and a scrape does not wait
// for an unresponsive cluster. On one executor.
class CheckResults : public std::enable_shared_from_this<CheckResults> {
 public:
  CheckResults(const boost::asio::any_io_executor& executor, RunCommand run_command, Clocks clocks)
      : executor_(executor), run_command_(std::move(run_command)), clocks_(std::move(clocks)), renewed_(executor) {}

  // Results older than 10 s are refreshed, and the refresh is awaited for half a second. After a failed run, all
  // results are unknown.
  boost::asio::awaitable<StatusResults> latest();

 private:
  static boost::asio::awaitable<void> renew(std::shared_ptr<CheckResults> self);

  boost::asio::any_io_executor executor_;
  RunCommand run_command_;
  Clocks clocks_;
  CrossThreadBell renewed_;
  StatusResults results_;
  std::optional<model::Instant> asked_at_;
};

}  // namespace matriarch::rest
