#include "system/acting_user.hpp"

#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

namespace matriarch::system {

// access() goes by the real ids, a socket's peer by the effective ones. The saved ones lead back.
ActingUser::ActingUser(const std::string& name) : real_user_(::getuid()), real_group_(::getgid()), group_(::getegid()) {
  const passwd* user = ::getpwnam(name.c_str());
  if (::geteuid() != 0 || user == nullptr) return;
  const uid_t uid = user->pw_uid;
  const gid_t gid = user->pw_gid;
  groups_.resize(static_cast<std::size_t>(std::max(0, ::getgroups(0, nullptr))));
  if (::getgroups(static_cast<int>(groups_.size()), groups_.data()) < 0 || ::initgroups(name.c_str(), gid) != 0) return;
  is_acting_ = true;
  if (::setresgid(gid, gid, group_) != 0 || ::setresuid(uid, uid, 0) != 0) std::abort();
}

ActingUser::~ActingUser() {
  if (!is_acting_) return;
  if (::setresuid(real_user_, 0, 0) != 0 || ::setresgid(real_group_, group_, group_) != 0 ||
      ::setgroups(groups_.size(), groups_.data()) != 0)
    std::abort();
}

}  // namespace matriarch::system
