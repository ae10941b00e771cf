#include "pod/password_change.hpp"

namespace matriarch::pod {

PasswordChange next_phase(PasswordChange change, const Passwords& wanted, int others_reached, bool is_stored) {
  if (change.wanted.empty()) return {{}, wanted, PasswordChange::kDone};
  if (change.wanted != wanted) {
    if (change.phase != PasswordChange::kAccepts) change.former = change.wanted;
    return {change.former, wanted, PasswordChange::kAccepts};
  }
  if (change.phase == PasswordChange::kDone || others_reached < change.phase) return change;
  if (change.phase == PasswordChange::kAccepts) return {change.former, wanted, PasswordChange::kUses};
  return is_stored ? PasswordChange{{}, wanted, PasswordChange::kDone} : change;
}

boost::json::object sections_with(const PasswordChange& change, bool has_rewind_role) {
  using boost::json::object;
  const bool is_early = change.phase == PasswordChange::kAccepts;
  const Passwords &first = is_early ? change.former : change.wanted, &second = is_early ? change.wanted : change.former;
  const auto both = [&](const char* key, const char* first_name, const char* second_name) {
    object section{{first_name, first.at(key)}};
    if (second.contains(key) && second.at(key) != first.at(key)) section[second_name] = second.at(key);
    return section;
  };
  object api = both(kApiPassword, "password", "second_password");
  api["username"] = first.at(kApiUser);
  object roles{{"superuser", both(kSuperuserPassword, "password", "next_password")},
               {"replication", both(kReplicationPassword, "password", "next_password")}};
  if (has_rewind_role) {
    object rewind = both(kReplicationPassword, "password", "next_password");
    rewind["username"] = "rewinder";
    roles["rewind"] = std::move(rewind);
  }
  return {{"restapi", object{{"authentication", api}}},
          {"embedded", both(kStoreSecret, "secret", "second_secret")},
          {"postgresql", object{{"authentication", roles}}}};
}

}  // namespace matriarch::pod
