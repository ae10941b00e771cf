// Keeps node().complaint: why the server does not run, receives no WAL, or would not start again, in its own words.
#pragma once

#include <memory>

#include "postgres/site.hpp"

namespace matriarch::postgres {

// For the stdout and stderr of a server that is about to be started; -1 in it: ours.
asio::awaitable<std::shared_ptr<system::Fd>> open_server_log(std::shared_ptr<Site> site);

// It did not start, or ended by itself.
asio::awaitable<void> learn_why_it_ended(std::shared_ptr<Site> site);
// A standby that runs without a source of WAL.
asio::awaitable<void> learn_why_it_receives_nothing(std::shared_ptr<Site> site);
// After a reload: a running server passes over a wrong line of its files, and does not start with it.
asio::awaitable<void> learn_what_it_refuses(Site& site, Deadline deadline);
// The error of one of the agent's own questions.
void note_if_not_let_in(Site& site, std::string_view error);
// It serves, or receives WAL. What it refuses of its files stays.
void forget_complaint(Site& site);

}  // namespace matriarch::postgres
