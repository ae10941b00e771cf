#include "postgres/logins/present_logins.hpp"

#include "postgres/connection/connection.hpp"
#include "postgres/formats/local_address.hpp"

namespace matriarch::postgres {
namespace {

// Group membership is resolved here, because pg_has_role counts a superuser as a member of every group, and pg_hba does
// not. A process without a client_port is the server's own.
constexpr const char* kPresentLogins = R"(
WITH RECURSIVE present AS (
  SELECT DISTINCT a.usesysid, a.datname, a.client_addr, s.ssl, s.client_dn IS NOT NULL AS has_certificate
  FROM pg_catalog.pg_stat_activity a LEFT JOIN pg_catalog.pg_stat_ssl s USING (pid)
  WHERE a.backend_type IN ('client backend', 'walsender') AND a.client_port IS NOT NULL
    AND a.application_name NOT LIKE 'Matriarch%'
  LIMIT 10000),
belongs(member, roleid) AS (
  SELECT usesysid, usesysid FROM present
  UNION SELECT b.member, m.roleid FROM belongs b JOIN pg_catalog.pg_auth_members m ON m.member = b.roleid),
groups AS (
  SELECT member, pg_catalog.json_agg(pg_catalog.pg_get_userbyid(roleid)) AS names FROM belongs GROUP BY member)
SELECT pg_catalog.json_build_object(
  'user', r.rolname, 'database', COALESCE(p.datname, ''), 'address', COALESCE(pg_catalog.host(p.client_addr), 'local'),
  'tls', p.ssl IS TRUE, 'has_certificate', p.has_certificate, 'has_md5_verifier', (r.rolpassword LIKE 'md5%') IS TRUE,
  'groups', g.names, 'standby', pg_catalog.pg_is_in_recovery())
FROM present p JOIN pg_catalog.pg_authid r ON r.oid = p.usesysid JOIN groups g ON g.member = p.usesysid)";

}  // namespace

asio::awaitable<model::Result<boost::json::array>> present_logins(std::shared_ptr<const model::Settings> settings,
                                                                  Deadline deadline) {
  const Conninfo conninfo = local_conninfo(*settings, {}, "logins");
  const auto connection = co_await Connection::open(conninfo, deadline);
  if (!connection) co_return std::unexpected(connection.error().what);
  const auto rows = co_await (*connection)->query(kPresentLogins, deadline);
  if (!rows) co_return std::unexpected(rows.error().what);
  boost::json::array logins;
  for (const Row& row : *rows) {
    boost::system::error_code unreadable;
    logins.push_back(boost::json::parse(row[0].value_or(""), unreadable));
    if (unreadable) co_return std::unexpected(std::string("the name of a role or database is not valid UTF-8"));
  }
  co_return logins;
}

}  // namespace matriarch::postgres
