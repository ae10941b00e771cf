// What a follower needs from the program that runs it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <ostream>

#include "model/time.hpp"
#include "net/http.hpp"
#include "ports/sql_session.hpp"
#include "system/wait.hpp"

namespace matriarch::routers {

// A GET of a member's REST API.
struct Question {
  std::string api_url, endpoint;
  model::Milliseconds timeout;
  std::string authority;  // a file, for a member of another cluster; empty: ours
};
using Answer = net::NetResult<net::HttpResponse>;

struct World {
  boost::asio::io_context& io;
  std::function<std::vector<Answer>(const std::vector<Question>&)> ask_members;  // all at once
  ports::OpenSession open_session;
  std::function<void(model::Milliseconds)> sleep;  // `io` runs meanwhile
  std::ostream &out, &err;

  system::Wait waiting(model::Milliseconds limit, model::Milliseconds pause) const { return {limit, pause, {}, sleep}; }
};

}  // namespace matriarch::routers
