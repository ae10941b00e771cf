// The three roles that the agents of a cluster use.
#pragma once

#include "postgres/connection/connection.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Creates or alters the role. The password reaches the server as a verifier and no log at all.
asio::awaitable<Outcome> make_role(Connection& connection, model::Credentials credentials, std::string options, Deadline deadline);
// The same for the password alone, of a role that exists.
asio::awaitable<Outcome> set_password(Connection& connection, model::Credentials credentials, Deadline deadline);
// What pg_rewind may do without being a superuser.
asio::awaitable<Outcome> grant_rewind(Connection& connection, std::string role, Deadline deadline);
// Nothing of what follows on this connection is logged by the server, its extensions or the site's triggers.
asio::awaitable<Outcome> silence_logging(Connection& connection, Deadline deadline);


// That of the agents, if it has a password; logs nothing from here on.
asio::awaitable<Outcome> make_superuser(Connection& connection, const model::PostgresSettings& settings, Deadline deadline);
// For replication and for pg_rewind.
asio::awaitable<Outcome> make_other_users(Connection& connection, const model::PostgresSettings& settings, Deadline deadline);

}  // namespace matriarch::postgres
