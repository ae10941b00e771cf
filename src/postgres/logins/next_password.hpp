// During a rotation a role has two passwords, and each server accepts the one that it has replayed. Our connections try
// both (Connection::open). Other programs get a password file, which holds only one, so the right one is determined
// here.
#pragma once

#include "postgres/formats/conninfo.hpp"
#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// The conninfo with the password that the server accepts, for a program that is about to run. Unchanged if there is
// only one password, or the server accepts neither.
asio::awaitable<Conninfo> with_accepted_password(LocalServer& local, Conninfo conninfo);

// As long as this standby has two passwords, they are tried at its upstream in the background. `rewrite` writes the
// password file again when the answer changes.
using RewriteFiles = asio::awaitable<Outcome> (*)(LocalServer&);
void watch_upstream_password(LocalServer& local, RewriteFiles rewrite);
// The conninfo with the password that the upstream last accepted. Never waits.
Conninfo for_wal_receiver(const LocalServer& local, const Conninfo& conninfo);

}  // namespace matriarch::postgres
