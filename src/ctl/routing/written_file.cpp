#include "ctl/routing/written_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <filesystem>

#include "ctl/failure.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::ctl {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kLongestFile = 16u << 20;
constexpr auto kBetweenTries = 5s;

system::SystemResult<void> copy_access(const std::string& from, const struct stat& status, const std::string& to) {
  constexpr const char* kAccessList = "system.posix_acl_access";
  const system::Fd file(::open(to.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (!file || ::fchown(file.get(), status.st_uid, status.st_gid) != 0)
    return system::failed("only root or its owner can keep owner and group of", from);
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
  struct stat status {};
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

WrittenFile::WrittenFile(std::string path, std::function<void()> reload, mode_t mode)
    : path_(std::move(path)), reload_(std::move(reload)), mode_(mode) {
  if (struct stat status{}; ::stat(path_.c_str(), &status) == 0 && !S_ISREG(status.st_mode))
    throw Failure{fmt::format("{} is no regular file: name one, or leave --output out to print the text", path_)};
  if (auto content = system::read_file(path_, kLongestFile)) content_ = std::move(*content);
}

bool WrittenFile::update(const std::string& text) {
  const bool is_new = content_ != text;
  if (is_new) {
    const auto written = replace_content(path_, text, mode_);
    if (!written) throw Failure{written.error().message()};
    content_ = text;
    is_told_ = !reload_;
    next_try_ = {};
  }
  if (!is_told_ && std::chrono::steady_clock::now() >= next_try_) tell();
  return is_new;
}

void WrittenFile::tell() {
  next_try_ = std::chrono::steady_clock::now() + kBetweenTries;
  try {
    reload_();
  } catch (const Failure& failure) {
    throw Failure{fmt::format("{} is written, but {}", path_, failure.text)};
  }
  is_told_ = true;
}

}  // namespace matriarch::ctl
