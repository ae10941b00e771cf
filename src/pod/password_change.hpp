// How all Pods get from the passwords that they have to those of the Secret, with no login refused on the way. Pure.
// Each Pod goes one phase further once all that are ready have reached its own.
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
  static constexpr int kAccepts = 1;  // it proves itself with the former ones, and accepts both
  static constexpr int kUses = 2;     // with the wanted ones, which the primary now stores
  static constexpr int kDone = 3;     // it accepts no other

  Passwords former, wanted;
  int phase = kDone;
  bool operator==(const PasswordChange&) const = default;
};
BOOST_DESCRIBE_STRUCT(PasswordChange, (), (former, wanted, phase))

// `others_reached`: the lowest phase of the other Pods for `wanted`, 0 if one has not heard of these. `is_stored`: this
// Pod's server has the wanted passwords.
PasswordChange next_phase(PasswordChange change, const Passwords& wanted, int others_reached, bool is_stored);

// The part of a node's configuration with these passwords. The role for rewinds shares that of replication.
boost::json::object sections_with(const PasswordChange& change, bool has_rewind_role);

}  // namespace matriarch::pod
