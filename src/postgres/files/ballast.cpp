#include "postgres/files/ballast.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "system/fd.hpp"

namespace matriarch::postgres {
namespace {

// pg_rewind copies all of pg_wal, except for what is named like a temporary file (filemap.c).
constexpr const char* kBallastName = "/pgsql_tmp.matriarch-ballast";

system::SystemResult<Ballast> make_ballast(const std::string& file, std::uint64_t size) {
  const system::Fd fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640));
  if (!fd) return system::failed("create", file);
  if (::fallocate(fd.get(), 0, 0, static_cast<off_t>(size)) == 0) return Ballast::kCarried;
  const int why = errno;
  ::unlink(file.c_str());
  return system::failed_with(why, "reserve room for " + file);
}

}  // namespace

// An empty file says that it was released, also to the next agent.
system::SystemResult<Ballast> trim_ballast(const std::string& wal_directory, std::uint64_t size, std::uint64_t free) {
  const std::string file = wal_directory + kBallastName;
  struct stat found {};
  const bool exists = ::stat(file.c_str(), &found) == 0;
  const auto carried = static_cast<std::uint64_t>(found.st_size);
  if (size == 0) {
    if (exists && ::unlink(file.c_str()) != 0) return system::failed("remove", file);
    return Ballast::kNone;
  }
  if (carried > 0 && free < kLeastFreeBytes) {
    if (::truncate(file.c_str(), 0) != 0) return system::failed("release", file);
    return Ballast::kReleased;
  }
  if (carried != size && free + carried >= kLeastFreeBytes + 2 * size) return make_ballast(file, size);
  if (!exists) return Ballast::kNone;
  return carried > 0 ? Ballast::kCarried : Ballast::kReleased;
}

}  // namespace matriarch::postgres
