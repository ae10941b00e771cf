// Answers to requests that change nothing.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <set>

#include "ports/journal.hpp"
#include "rest/answer.hpp"
#include "rest/health.hpp"
#include "rest/metrics.hpp"
#include "rest/readings.hpp"
#include "rest/routes.hpp"
#include "rest/target.hpp"

namespace matriarch::rest {

// Only an admin with a login gets the secrets.
Answer configuration_for(bool is_admin, const boost::json::object& configuration);
Answer get_config(const Reading& reading, bool is_admin);

class Reads {
 public:
  Reads(Readings& readings, ports::Journal& journal, model::Instant started_at) : readings_(readings), journal_(journal), started_at_(started_at) {}
  // `route` is one of those that answer GET; `counters` are for /metrics, `store` is for /readiness, the rest for /matriarch/status.
  boost::asio::awaitable<Answer> answer(Route route, Target target, const ApiCounters& counters, OwnStore store, std::string write_refusal,
                                        std::string store_ended = {}, boost::json::object rehearsed = {}, bool is_admin = false);

 private:
  boost::asio::awaitable<Reading> reading_for(Route route, const Target& target);
  void warn_of_unreadable_limit(const Target& target);

  Readings& readings_;
  ports::Journal& journal_;
  model::Instant started_at_;
  std::set<std::string> unreadable_limits_;  // those already reported; bounded
};

}  // namespace matriarch::rest
