// A command's connections and streams, as the routers' code takes them.
#pragma once

#include "ctl/context.hpp"
#include "routers/world.hpp"

namespace matriarch::ctl {

inline routers::World world_for_routers(Context& context) {
  const auto ask_members = [&context](const std::vector<routers::Question>& questions) {
    std::vector<Call> calls;
    calls.reserve(questions.size());
    for (const auto& [api_url, endpoint, timeout, authority] : questions)
      calls.push_back({.api_url = api_url, .endpoint = endpoint, .timeout = timeout, .authority = authority});
    return context.call_all(std::move(calls));
  };
  return {.io = context.io(),
          .ask_members = ask_members,
          .open_session = [&context](auto conninfo) { return context.open_session(std::move(conninfo)); },
          .sleep = [&context](model::Milliseconds duration) { context.sleep_for(duration); },
          .out = context.out(),
          .err = context.streams().err};
}

}  // namespace matriarch::ctl
