// What client/ and setup/ need from libpq, which they do not include: a persistent connection, and access to the
// unmanaged servers of this host, which `--generate-config` queries and `create --from` prepares.
#pragma once

#include "client/statements.hpp"
#include "postgres/connection/server_description.hpp"
#include "setup/local_servers.hpp"

namespace matriarch::node {

std::unique_ptr<client::SqlSession> open_sql_session(std::map<std::string, std::string> conninfo);

// Blocks. The error is a sentence.
model::Result<postgres::ServerDescription> ask_server(postgres::Conninfo conninfo, postgres::AccessFiles files);

setup::LocalServers local_servers();

}  // namespace matriarch::node
