// The routers that `matriarch route` has set up, as the dynamic configuration lists them in `matriarch.routers`.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "model/next_step.hpp"
#include "model/settings.hpp"

namespace matriarch::model {

// kDirect has no port. It is only a router agent, on an application's host.
enum class RouterKind { kPgbouncer, kHaproxy, kDirect };
std::string_view to_text(RouterKind kind);  // as `route` takes it
std::optional<RouterKind> parse_router_kind(std::string_view text);

// How long a client of PgBouncer keeps a server connection to itself.
enum class PoolMode { kSession, kTransaction };
std::string_view to_text(PoolMode pool);  // as `--pool` and PgBouncer take it
std::optional<PoolMode> parse_pool_mode(std::string_view text);

// The edition of a router's files and units, and of PgBouncer's function in the server. Release 0.3.0 stored the first,
// without a number, 0.4.0 the second, and 0.5.0 the third.
inline constexpr int kRouterEdition = 4, kEditionWithHba = 3;
// The role of which each PgBouncer's own role is a member, and the database in which PgBouncers look up the users.
inline constexpr const char* kPoolers = "matriarch_pgbouncer";

// PostgreSQL's GSSENCRequest. It answers with one byte before any login, and logs nothing when the client then leaves.
inline constexpr std::string_view kHarmlessRequest{"\0\0\0\x08\x04\xd2\x16\x30", 8};

bool is_loopback(std::string_view address);

struct Router {
  std::string name;  // HOST-WAY
  RouterKind kind = RouterKind::kHaproxy;
  HostPort address = {};  // where the members reach it
  int edition = 1;
  std::map<std::string, std::string> sources = {};  // by member: the router's address as that member's server sees it
  std::string beside = {};                          // the member on whose host it runs
  std::vector<std::string> trusted_lines = {};      // of pg_hba, that an operator has accepted
  std::string lag = {};                             // the lag limit of HAProxy's read port; empty: the default
  bool has_tls = false;                             // PgBouncer requires TLS of its clients
  PoolMode pool = PoolMode::kSession;
  bool may_be_unguarded = false;           // an operator has accepted a transaction pool without the guard
  std::string listen = {};                 // the one address for its clients; empty: all
  std::vector<std::string> clients = {};   // networks that it admits in addition to those of pg_hba
  std::vector<std::string> bypasses = {};  // of pg_hba, that an operator has accepted
  std::string authority = {};              // the mark of the CA that it trusts
  std::string package = {};                // the version of PgBouncer's package, such as "1.18.0-1+deb12u2"
  std::vector<std::string> fixes = {};     // the CVEs that this package has backported

  bool is_pooler() const { return kind == RouterKind::kPgbouncer; }
  bool pools_transactions() const { return is_pooler() && pool == PoolMode::kTransaction; }
  // Earlier editions admit every address.
  bool follows_hba() const { return edition >= kEditionWithHba; }
  // The fourth edition changed only PgBouncer.
  bool is_outdated() const { return is_pooler() ? edition < kRouterEdition : !follows_hba(); }
  bool is_only_for_its_host() const { return is_loopback(listen); }
  HostPort address_for_clients() const { return {listen.empty() ? address.host : listen, address.port}; }
  // Its kind; for a further PgBouncer of one host, "pgbouncer_" and its pool.
  std::string way() const { return name.substr(name.rfind('-') + 1); }
  std::string role() const;  // of a PgBouncer, in the server
  // The arguments of `route` that set this router up again.
  std::string route_words() const;
  NextStep route_again() const;
  std::string host_name() const { return name.substr(0, name.rfind('-')); }
  std::string title() const;  // "HAProxy at 10.0.0.4:5000"
  bool operator==(const Router&) const = default;
};

// Without entries that cannot be read.
std::vector<Router> routers_in(const boost::json::object& dynamic);
// Replaces the entry of this name with `entry`; null removes it.
void enter_router(boost::json::object& dynamic, const std::string& name, boost::json::value entry);
boost::json::object entry_of(const Router& router);

}  // namespace matriarch::model
