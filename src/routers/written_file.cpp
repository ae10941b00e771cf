#include "routers/written_file.hpp"

#include <fcntl.h>
#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <filesystem>

#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::routers {
namespace {

constexpr std::size_t kLongestFile = 16u << 20;

system::SystemResult<void> copy_access(const std::string& from, const struct stat& status, const std::string& to) {
  constexpr const char* kAccessList = "system.posix_acl_access";
  const system::Fd file(::open(to.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (!file || ::fchown(file.get(), status.st_uid, status.st_gid) != 0)
    return system::failed("only root or the file's owner can preserve the owner and group of", from);
  std::string list(XATTR_SIZE_MAX, '\0');
  const auto size = ::getxattr(from.c_str(), kAccessList, list.data(), list.size());
  if (size > 0 && ::fsetxattr(file.get(), kAccessList, list.data(), static_cast<std::size_t>(size), 0) != 0)
    return system::failed("keep the access list of", from);
  if (::fchmod(file.get(), status.st_mode & ACCESSPERMS) != 0 || ::fsync(file.get()) != 0)
    return system::failed("keep the mode of", from);
  return {};
}

system::SystemResult<void> replace_content(const std::string& path, const std::string& text, mode_t mode) {
  std::error_code missing;
  const std::string target = std::filesystem::canonical(path, missing);
  struct stat status{};
  if (missing || ::stat(target.c_str(), &status) != 0) return system::write_atomically(path, text, mode);
  if ((mode & S_IROTH) == 0) status.st_mode &= ~mode_t{S_IRWXO};
  const std::string draft = target + ".tmp";
  auto done = system::write_atomically(draft, text);
  if (done) done = copy_access(target, status, draft);
  if (done) done = system::rename_durably(draft, target);
  if (!done) ::unlink(draft.c_str());
  return done;
}

}  // namespace

std::optional<std::string> text_of_file(const std::string& path) {
  auto text = system::read_file(path, kLongestFile);
  return text ? std::optional(std::move(*text)) : std::nullopt;
}

model::Result<void> replace_file(const std::string& path, const std::string& text, mode_t mode) {
  return replace_content(path, text, mode).transform_error(&system::SystemError::message);
}

KeptFile::KeptFile(std::string path, mode_t mode) : path_(std::move(path)), mode_(mode), text_(text_of_file(path_)) {}

model::Result<void> KeptFile::update(const std::string& text) {
  if (text_ == text) return {};
  auto written = replace_file(path_, text, mode_);
  if (written) text_ = text;
  return written;
}

}  // namespace matriarch::routers
