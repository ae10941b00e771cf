// Whom a standby follows.
#pragma once

#include <optional>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// One that takes longer may be waiting for WAL: the rules look after it while it goes on starting.
inline constexpr model::Milliseconds kStandbyStartsWithin{10'000};

// Tagged nostream, or its data must not be mixed with anybody's.
bool streams_from_nobody(const Situation& s);
// The upstream this node should have now. Nothing: no streaming (nostream, nobody leads, or the leader has no address).
std::optional<model::Upstream> upstream_for(const Situation& s);
// Whom to copy: a running member that offers itself (clonefrom), spread over the copying nodes by their names; else the leader.
// Null: nobody.
const model::Member* clone_source(const Situation& s);
// How to reach a member. Nothing: it is this node, is fenced, or has no address.
std::optional<model::Upstream> connection_to(const Situation& s, const model::Member* member);
// The remote member of a standby cluster.
model::Upstream remote_member(const Situation& s);
// Compares what PostgreSQL is told, not what we call it.
bool same_connection(const model::Upstream& a, const model::Upstream& b);

struct Address { std::string host, port; };
// "postgres://host:port/db" -> host (IPv6 without brackets) and port (5432 if missing). Nothing: no host.
std::optional<Address> address_in(std::string_view conn_url);

// This node leads a standby cluster that has a server to copy.
bool copies_remote(const Situation& s);
// Replaces its data, while it keeps the lock. REQUIRES: copies_remote.
Plan copy_of_remote(const Situation& s, const std::string& name);

}  // namespace matriarch::rules
