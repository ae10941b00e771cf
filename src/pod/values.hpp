// What the chart tells its Pods: values.json of the ConfigMap RELEASE-values (templates/values.yaml).
#pragma once

#include <boost/describe.hpp>
#include <boost/json.hpp>
#include <string>
#include <vector>

namespace matriarch::pod {

struct Repository {
  std::string repository, stanza;  // an empty repository means none
  std::string secret;              // with the variables that `backup setup` reads
  std::vector<std::string> options;
};
BOOST_DESCRIBE_STRUCT(Repository, (), (repository, stanza, secret, options))

struct RestoreSource : Repository {
  std::string time;  // empty: the end of the archive
  bool takes_over = false;
};
BOOST_DESCRIBE_STRUCT(RestoreSource, (Repository), (time, takes_over))

struct Application {
  std::string database, owner;  // an empty database means none
  std::string secret;           // the user's, with the password
};
BOOST_DESCRIBE_STRUCT(Application, (), (database, owner, secret))

struct Pooler {
  int replicas = 0;
  std::string pool;  // "session" or "transaction"
};
BOOST_DESCRIBE_STRUCT(Pooler, (), (replicas, pool))

struct Values {
  boost::json::object node, config;
  Application app;
  Pooler pooler;
  Repository backup;
  RestoreSource restore;
  std::string passwords_secret, certificate_secret;  // the user's; empty: none
  std::vector<std::string> extra_names;              // for the certificate
  std::string cluster_domain;
  bool api_has_tls = true;
  int most_pods = 0;  // the number of Pods that the Role names
};
BOOST_DESCRIBE_STRUCT(Values, (),
                      (node, config, app, pooler, backup, restore, passwords_secret, certificate_secret, extra_names,
                       cluster_domain, api_has_tls, most_pods))

// The directory of a Pod's own files, on its volume.
inline constexpr const char* kHome = "/var/lib/postgresql/pod";

}  // namespace matriarch::pod
