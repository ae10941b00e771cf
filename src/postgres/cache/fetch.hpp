// How a standby gets the working set from the primary with this API, as a text of at most so many bytes.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <string>

#include "model/names.hpp"

namespace matriarch::postgres {

using FetchWorkingSet =
    std::function<boost::asio::awaitable<model::Result<std::string>>(std::string api_url, std::size_t longest)>;

}  // namespace matriarch::postgres
