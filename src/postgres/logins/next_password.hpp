// During a rotation a user has two passwords, and each server takes the one that it has replayed. Our connections try
// both (Connection::open). Other programs get a password file, which holds one: it is found out for them here.
#pragma once

#include "postgres/formats/conninfo.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// For a program that is about to run. Unchanged where there is one password, or the server takes neither.
asio::awaitable<Conninfo> with_accepted_password(Site& site, Conninfo conninfo);

// For as long as this standby has two, they are tried in the background, and the password file is written again when
// the answer changes.
using RewriteFiles = asio::awaitable<Outcome> (*)(Site&);
void watch_upstream_password(Site& site, RewriteFiles rewrite);
// With the password that the upstream took last. Never waits.
Conninfo for_wal_receiver(const Site& site, const Conninfo& conninfo);

}  // namespace matriarch::postgres
