// What the primary learns by querying one router.
#pragma once

#include <memory>

#include "model/cluster.hpp"
#include "model/routers.hpp"
#include "postgres/process/waiting.hpp"
#include "postgres/rehearsal/trial.hpp"

namespace matriarch::postgres {

inline constexpr model::Milliseconds kRouterPatience{3'000};

struct RouterLook {
  Probed probed;
  boost::json::array ports;  // for each: port, leads_to, clients, waiting
};

// A router without a name is the user's own, and may serve other clusters too.
asio::awaitable<RouterLook> look_at_pooler(std::shared_ptr<const model::Settings> settings,
                                           std::shared_ptr<const model::Cluster> cluster, model::Router router);
asio::awaitable<RouterLook> look_at_proxy(std::string primary, model::Router router);

}  // namespace matriarch::postgres
