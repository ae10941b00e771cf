// Pure functions that move all Pods from their current passwords to those in the Secret without any connection being
// refused. A Pod advances by one phase once all ready Pods have reached its current phase.
#pragma once

#include <boost/describe.hpp>
#include <boost/json.hpp>
#include <map>
#include <string>

namespace matriarch::pod {

// The keys of the Secret, which are the variables of a node.
inline constexpr const char *kApiUser = "PATRONI_RESTAPI_USERNAME", *kApiPassword = "PATRONI_RESTAPI_PASSWORD",
                            *kSuperuserPassword = "PATRONI_SUPERUSER_PASSWORD",
                            *kReplicationPassword = "PATRONI_REPLICATION_PASSWORD",
                            *kStoreSecret = "MATRIARCH_EMBEDDED_SECRET";
using Passwords = std::map<std::string, std::string>;

struct PasswordChange {
  static constexpr int kAccepts = 1;  // uses the former passwords, and accepts both
  static constexpr int kUses = 2;     // uses the wanted passwords, which the primary now stores
  static constexpr int kDone = 3;     // accepts only the wanted passwords

  Passwords former, wanted;
  int phase = kDone;
  bool operator==(const PasswordChange&) const = default;
};
BOOST_DESCRIBE_STRUCT(PasswordChange, (), (former, wanted, phase))

// `others_reached` is the lowest phase of the other Pods for `wanted`, or 0 if one of them has not seen these
// passwords. `is_stored` says that this Pod's server has the wanted passwords.
PasswordChange next_phase(PasswordChange change, const Passwords& wanted, int others_reached, bool is_stored);

// The part of a node's configuration that holds these passwords. The rewind role shares the replication password.
boost::json::object sections_with(const PasswordChange& change, bool has_rewind_role);

}  // namespace matriarch::pod
