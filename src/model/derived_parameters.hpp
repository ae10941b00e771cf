// The settings of PostgreSQL that a member derives from its host (docs/reference/sizing.md).
//
// They stand first in postgresql.conf, so PostgreSQL itself lets every other file and ALTER SYSTEM win. None of them
// has to agree between members.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace matriarch::model {

struct HostSize {
  std::uint64_t memory = 0;   // bytes
  std::string memory_source;  // follows the amount: "of this host"
  int cores = 1;
  std::uint64_t wal_disk = 0, wal_disk_free = 0;  // bytes
  std::uint64_t wal_file = 16U << 20U;            // the size of one
};

// What the server is like, and what all members share.
struct ServerShape {
  std::int64_t max_connections = 100, max_worker_processes = 8;
  bool has_lz4 = false;
  std::uint64_t smallest_wal_disk = 0;  // of another member, in MB; 0: none is known
};

struct DerivedParameter {
  std::string name, value, reason;
  bool operator==(const DerivedParameter&) const = default;
};
using DerivedParameters = std::vector<DerivedParameter>;

DerivedParameters derive_parameters(const HostSize& host, const ServerShape& server);

// The only one that can keep a server from starting, and its value for a server that must.
inline constexpr const char *kSharedBuffers = "shared_buffers", *kSafeSharedBuffers = "128MB";
// The reason for that value begins so.
inline constexpr std::string_view kDidNotStart = "PostgreSQL did not start";

// Their lines in postgresql.conf, each below a comment with its reason, and back.
std::string derived_lines(const DerivedParameters& derived);
DerivedParameters derived_parameters_in(std::string_view conf);

// initdb writes three sizes into the site's file. Nobody chose them, yet they would win. So they are turned into
// comments while parameters are derived, and back afterwards.
std::string with_sizes_of_initdb(std::string_view base_conf, bool are_in_force);
// `create --from` and generated files copy them into the dynamic configuration. The names of those that it has.
std::vector<std::string> sizes_of_initdb_in(const boost::json::object& dynamic);

}  // namespace matriarch::model
