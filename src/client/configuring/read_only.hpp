// The read-only members (docs/read-replicas.md).
#pragma once

#include <map>
#include <optional>
#include <string>

#include "client/requests.hpp"

namespace matriarch::client {

// Each member with the longest report query that it allows.
std::map<model::MemberName, model::Milliseconds> read_only_members(const model::Cluster& cluster);

// Whether the member itself has published that it is read-only.
bool has_taken_read_only(const model::Member& member);

// Makes `name` read-only or, without `longest_report`, an ordinary member again. Throws Failure.
void write_read_only(Client& client, const std::string& cluster_name, const model::Cluster& cluster,
                     const model::MemberName& name, std::optional<model::Milliseconds> longest_report);

}  // namespace matriarch::client
