// Lets root do something as another user would: with that user's rights to files, and under that name at a Unix socket.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

namespace matriarch::system {

// For all threads, until it is destroyed. Does nothing if this is not root, or there is no such user.
class ActingUser {
 public:
  explicit ActingUser(const std::string& name);
  ActingUser(const ActingUser&) = delete;
  ActingUser& operator=(const ActingUser&) = delete;
  ~ActingUser();

 private:
  bool is_acting_ = false;
  uid_t real_user_ = 0;
  gid_t real_group_ = 0, group_ = 0;
  std::vector<gid_t> groups_;
};

}  // namespace matriarch::system
