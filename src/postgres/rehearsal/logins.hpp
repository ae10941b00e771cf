// The connections that this member would need to another server after a failover, each tested with the statements that
// it would run.
#pragma once

#include <array>

#include "postgres/local_server.hpp"
#include "postgres/rehearsal/trial.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

inline constexpr std::array kChecksOfLogins{"replication_login", "rewind_login"};
inline constexpr model::Milliseconds kRehearsalPatience{5'000};

struct LoginTarget {
  ports::Source source;
  std::string stamp;  // changes when connections there may fare differently
  bool needs_rewind = false;
  bool has_other_pg_hba = false;  // than it would have as the primary
};
// The members that run, and that this one may have to follow.
std::vector<LoginTarget> login_targets(const model::Settings& settings, const model::Cluster& cluster,
                                       bool can_be_rewound);

// `is_retry`: the last attempt asked for a retry. A single timeout is not a failure yet.
asio::awaitable<Probed> rehearse_logins(LocalServer& local, LoginTarget target, bool is_retry);

struct FailedLogin {
  std::string user, where;  // "n2", "its own server"
  std::string section;      // of postgresql.authentication
  QueryError error;
  bool is_retry = false;
  bool may_pass() const;
};
ProbeFinding finding_of(const FailedLogin& login);

}  // namespace matriarch::postgres
