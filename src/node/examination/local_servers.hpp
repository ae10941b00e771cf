// What client/ and setup/ need of libpq, which they do not include: a lasting connection, and the servers of this host
// that nobody manages yet, which `--generate-config` asks and `create --from` prepares.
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
