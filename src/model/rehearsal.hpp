// The results of a member's readiness checks. They are part of GET /matriarch/status, which anybody may read, so they
// contain no secrets.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "model/json_codec.hpp"
#include "model/next_step.hpp"
#include "model/other_site.hpp"
#include "model/server_load.hpp"

namespace matriarch::model {

// A finding's text and step with the details of sessions in them. The API empties it for everybody but an admin.
struct AdminText {
  std::string says = {};
  NextStep step = {};
  bool operator==(const AdminText&) const = default;
};
BOOST_DESCRIBE_STRUCT(AdminText, (), (says, step))

struct ProbeResult {
  static constexpr bool kOmitsDefaults = true;
  std::string says;       // follows the member's name
  std::string next = {};  // the text of `step`. Version 0.4.0 sends and reads only this field
  bool unknown = false;
  bool excused = false;               // an unknown that does not affect the verdict
  std::string if_serving = {};        // it counts only while this other member serves
  bool unreached = false;             // no server has answered the connection attempt
  std::optional<NextStep> step = {};  // without this and `next`: the step of the check
  std::optional<AdminText> for_admin = {};
};
BOOST_DESCRIBE_STRUCT(ProbeResult, (), (says, next, unknown, excused, if_serving, unreached, step, for_admin))

struct Archiver {
  bool on = false;
  bool fails = false;                                // its last attempt failed
  std::optional<std::string> last_archived_at = {};  // ISO 8601; nothing: no file since its statistics were reset
};
BOOST_DESCRIBE_STRUCT(Archiver, (), (on, fails, last_archived_at))

// Things that are only listed and not judged, because the user may have chosen them.
struct Census {
  using Names = std::vector<std::string>;
  Names unsafe_settings = {};  // that are off, such as fsync
  Names weak_commits = {};     // roles and databases whose commits wait for no standby
  Names subscriptions = {}, disabled_subscriptions = {};
  Names receivers = {};  // WAL receivers that are neither members nor logical consumers
  Names ways_in = {};
  std::optional<ServerLoad> load = {};
  std::optional<Archiver> archiver = {};
};
BOOST_DESCRIBE_STRUCT(Census, (),
                      (unsafe_settings, weak_commits, subscriptions, disabled_subscriptions, receivers, ways_in, load,
                       archiver))

struct ComparedSetting {
  static constexpr bool kOmitsDefaults = true;
  std::string value;     // empty: the default
  bool altered = false;  // by ALTER SYSTEM
  bool local = false;    // it may be specific to a host or role
};
BOOST_DESCRIBE_STRUCT(ComparedSetting, (), (value, altered, local))
using ComparedSettings = std::map<std::string, ComparedSetting>;

// The primary's pg_hba as far as a proxy, which sees only addresses, can enforce it.
struct ProxyHba {
  std::string access_stamp;  // of the server when it was read
  std::vector<std::string> lines;
};
BOOST_DESCRIBE_STRUCT(ProxyHba, (), (access_stamp, lines))

// What is compared between members. A part is missing while the member has not seen it.
struct Inventory {
  using Versions = std::map<std::string, std::string>;  // by name
  std::optional<std::string> virtual_ip = {};           // empty: it has none
  std::optional<Census> census = {};
  std::optional<ComparedSettings> settings = {};
  std::optional<std::string> build = {};  // of the server. A library has no version, only a size in that build
  std::optional<Versions> collations = {}, libraries = {}, extensions = {};
  std::optional<std::vector<boost::json::object>> ways_in = {};  // the routers' ports, as `matriarch route` lists them
  std::optional<ProxyHba> proxy_hba = {};
  std::optional<bool> commit_seen = {};  // postgres/rehearsal/commits.hpp
  std::optional<OtherSiteSeen> other_site = {};
  std::optional<Versions> locales = {};  // of the C library, that the server needs. No version: nothing is sorted by it
};
BOOST_DESCRIBE_STRUCT(Inventory, (),
                      (virtual_ip, census, settings, build, collations, libraries, extensions, ways_in, proxy_hba,
                       commit_seen, other_site, locales))

struct Rehearsal {
  std::map<std::string, std::vector<ProbeResult>> probes = {};  // by the name of the check. Empty: all is well
  Inventory inventory = {};
};
BOOST_DESCRIBE_STRUCT(Rehearsal, (), (probes, inventory))

struct CertificateStatus {
  std::string use;  // "api" or "store"
  std::string file, ends;
  double seconds_left = 0;
  bool due = false;
};
BOOST_DESCRIBE_STRUCT(CertificateStatus, (), (use, file, ends, seconds_left, due))

}  // namespace matriarch::model
