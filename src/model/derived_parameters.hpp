// The settings of PostgreSQL that a member derives from its host (docs/reference/sizing.md).
//
// They come first in postgresql.conf, so PostgreSQL itself lets every other file and ALTER SYSTEM override them. None
// of them has to match between members.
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
  std::uint64_t wal_file = 16U << 20U;            // the size of a WAL segment
};

// The server's properties, and the settings that all members share.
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

// The only derived parameter that can prevent a server from starting, and the value to fall back to.
inline constexpr const char *kSharedBuffers = "shared_buffers", *kSafeSharedBuffers = "128MB";
// The reason for that fallback begins with this text.
inline constexpr std::string_view kDidNotStart = "PostgreSQL did not start";

// Write and parse the lines in postgresql.conf. Each parameter is below a comment with its reason.
std::string derived_lines(const DerivedParameters& derived);
DerivedParameters derived_parameters_in(std::string_view conf);

// initdb writes three sizes into the user's file. Nobody chose them, yet they would override the derived values. So
// they are commented out while parameters are derived, and restored afterwards.
std::string with_sizes_of_initdb(std::string_view base_conf, bool are_in_force);
// `create --from` and generated files copy those sizes into the dynamic configuration. Returns the names of the ones
// that `dynamic` has.
std::vector<std::string> sizes_of_initdb_in(const boost::json::object& dynamic);

}  // namespace matriarch::model
