// The steps of `rotate-secrets`.
#pragma once

#include "operations/model/step.hpp"

namespace matriarch::operations {

inline constexpr const char* kRenewal = "rotate-secrets";

// The marks (node_files::mark_of) of the secret with which a member authenticates, and of a second one that it accepts.
struct SecretMarks {
  std::string first, second;
};
BOOST_DESCRIBE_STRUCT(SecretMarks, (), (first, second))

struct MemberSecrets {
  Words obstacles;
  Words unrenewed;  // secrets on its host that the cluster cannot change
  SecretMarks api, store;
  std::string authority;  // node_files::authority_mark; empty if the member does not use the cluster's own CA
  bool has_former_authority = false;
  bool is_certified = false;  // the current CA has signed all of the member's cluster-issued certificates
  bool store_has_authority = false;
  Words poolers;  // the addresses in matriarch.pgbouncer.hosts
};
BOOST_DESCRIBE_STRUCT(MemberSecrets, (),
                      (obstacles, unrenewed, api, store, authority, has_former_authority, is_certified,
                       store_has_authority, poolers))

BOOST_DEFINE_ENUM_CLASS(SharedSecret, kApi, kStore)

struct SecretChange {
  SharedSecret which = SharedSecret::kApi;
  std::string first;  // the mark of one of the member's two, which becomes the first
  std::string offer;  // becomes the second; empty: the other of the two does
  bool drops_second = false;
};
BOOST_DESCRIBE_STRUCT(SecretChange, (), (which, first, offer, drops_second))

struct NewAuthority {
  std::string file, key;  // the text of authority.crt, and of authority.key
};
BOOST_DESCRIBE_STRUCT(NewAuthority, (), (file, key))

struct MeantAuthority {
  std::string mark;
};
BOOST_DESCRIBE_STRUCT(MeantAuthority, (), (mark))

struct OwnSessions {
  Words users;
  Words hosts;  // of the members, whose replication and agent connections are kept
};
BOOST_DESCRIBE_STRUCT(OwnSessions, (), (users, hosts))

struct NewPassword {
  std::string password;
};
BOOST_DESCRIBE_STRUCT(NewPassword, (), (password))

struct Named {
  Words names;
};
BOOST_DESCRIBE_STRUCT(Named, (), (names))

// The step has changed files, and counts as done once its agent has reloaded them.
struct FilesChanged {
  bool agent_reloads = true;
};
BOOST_DESCRIBE_STRUCT(FilesChanged, (), (agent_reloads))

namespace step {

inline constexpr Step<Nothing, MemberSecrets> kDescribeSecrets{"describe-secrets", Guard::kOnFiles};
inline constexpr Step<SecretChange, FilesChanged> kChangeSecret{"change-secret", Guard::kOfOperation};
// Returns "USER from ADDRESS" for the sessions that it has terminated.
inline constexpr Step<OwnSessions, Named> kEndOwnSessions{"end-own-sessions", Guard::kOfOperation};
inline constexpr Step<NewPassword, FilesChanged> kChangeConsole{"change-console-password", Guard::kOfOperation};
inline constexpr Step<Nothing> kTellConsole{"tell-console-password", Guard::kOfOperation};

inline constexpr Step<Nothing, NewAuthority> kMakeAuthority{"make-authority", Guard::kOfOperation};
inline constexpr Step<NewAuthority> kOfferAuthority{"offer-authority", Guard::kOfOperation};
inline constexpr Step<MeantAuthority, FilesChanged> kTakeAuthority{"take-authority", Guard::kOfOperation};
inline constexpr Step<MeantAuthority, FilesChanged> kRetireAuthority{"retire-former-authority", Guard::kOfOperation};
inline constexpr Step<MeantAuthority, FilesChanged> kDropAuthority{"drop-former-authority", Guard::kOfOperation};

// Each returns the names of those that do not present the newest secret or CA.
inline constexpr Step<Nothing, Named> kAskStores{"ask-stores", Guard::kOnFiles};
inline constexpr Step<Nothing, Named> kAskRouters{"ask-routers", Guard::kOnFiles};

}  // namespace step
}  // namespace matriarch::operations
