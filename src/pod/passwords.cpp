#include "pod/passwords.hpp"

#include <boost/algorithm/string/trim.hpp>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/placeholders.hpp"
#include "node_files/node_file.hpp"
#include "node_files/passwords.hpp"
#include "operations/steps/session.hpp"
#include "pod/node_file.hpp"
#include "pod/role_passwords.hpp"
#include "postgres/logins/users.hpp"
#include "settings/yaml.hpp"

namespace matriarch::pod {
namespace {

constexpr const char* kChangeFile = "passwords.json";
constexpr const char* kPhaseAnnotation = "matriarch/passwords";  // the Secret's version, and the Pod's phase for it
constexpr std::array kPasswordKeys{kApiUser, kApiPassword, kSuperuserPassword, kReplicationPassword, kStoreSecret};

Secret passwords_of_user(Pod& pod) {
  const std::string name = pod.values().passwords_secret;
  return name.empty() ? Secret() : pod.api.secret(name);
}

// A missing password is taken from this Pod's volume, so deleting the Secret changes nothing. A revoked password counts
// as missing, so a new one is generated and rotated in.
Secret wanted_passwords(Pod& pod, const Passwords& own) {
  const Secret given = passwords_of_user(pod);
  return pod.api.fill(pod.release + "-passwords", [&](const Secret& present) {
    Texts wanted;
    for (const std::string key : kPasswordKeys) {
      std::string& value = wanted[key];
      for (std::string candidate : {given[key], present[key], own.contains(key) ? own.at(key) : ""}) {
        if (key == kSuperuserPassword || key == kReplicationPassword) candidate = without_line_end(candidate);
        if (value.empty() && !is_revoked(pod, key, candidate)) value = candidate;
      }
      if (value.empty()) value = key == kApiUser ? "operator" : must(node_files::make_password());
      if (own.contains(key) && own.at(key) != value &&
          (model::is_placeholder(value) || !node_files::is_fit_password(value)))
        throw Failure(
            fmt::format("the new {} was rejected: a password must have 1 to 99 printable ASCII characters, and must "
                        "not be a placeholder",
                        key));
    }
    return wanted;
  });
}

std::string phase_text(const Secret& secret, int phase) {
  return fmt::format("{} {}", secret.version, phase);
}

int phase_of_others(Pod& pod, const Secret& secret) {
  int lowest = PasswordChange::kDone;
  for (const json::object& sibling : pod.ready_siblings()) {
    const std::string told = model::text_by_path(sibling, fmt::format("metadata.annotations.{}", kPhaseAnnotation));
    int phase = PasswordChange::kDone;
    while (phase > 0 && told != phase_text(secret, phase)) --phase;
    lowest = std::min(lowest, phase);
  }
  return lowest;
}

bool has_password(operations::Session& session, const model::Credentials& role) {
  const Words found = session.ask_column("SELECT rolpassword FROM pg_catalog.pg_authid WHERE rolname = " +
                                         operations::sql_literal(role.username));
  return !found.empty() && node_files::verifies(found.front(), role.username, role.password);
}

bool has_passwords(operations::Session& session, const model::PostgresSettings& own) {
  return has_password(session, own.superuser) && has_password(session, own.replication) &&
         (!own.rewind || has_password(session, *own.rewind));
}

// A pg_hba from the values or from a backup may lock the superuser out. That pg_hba may outlast its source, so the role
// is kept.
bool has_rewind_role(Pod& pod) {
  constexpr const char* kNote = "rewind-role";
  if (names_pg_hba(pod.values()) || !pod.values().restore.repository.empty()) pod.note(kNote, "yes");
  return !pod.noted(kNote).empty();
}

// Returns false if the server does not respond, because it may lack the passwords.
bool server_has_passwords() {
  bool has_them = false;
  failure_of([&] {
    const model::Settings settings = own_settings();
    operations::Session session(own_login(settings));
    has_them = has_passwords(session, settings.postgresql);
  });
  return has_them;
}

}  // namespace

std::string without_line_end(const std::string& password) {
  return boost::trim_right_copy_if(password, [](char one) { return one == '\r' || one == '\n'; });
}

PasswordChange own_passwords() {
  return model::decode<PasswordChange>(model::read_json(read_own(kChangeFile)));
}

bool follow_passwords(Pod& pod, bool server_runs, const std::function<void()>& reload) {
  const PasswordChange before = own_passwords();
  const Secret secret = wanted_passwords(pod, before.wanted);
  Passwords wanted;
  for (const char* key : kPasswordKeys) wanted[key] = secret[key];
  const bool is_under_way = before.phase != PasswordChange::kDone;
  const PasswordChange change = next_phase(before, wanted, is_under_way ? phase_of_others(pod, secret) : 0,
                                           is_under_way && server_runs && server_has_passwords());
  write_own(kChangeFile, json::serialize(model::encode(change)));
  const bool is_new = write_own(kPasswordsFile, settings::to_yaml(sections_with(change, has_rewind_role(pod))));
  if (is_new) reload();
  if (is_under_way && change.phase == PasswordChange::kDone) say("the passwords from the Secret are now in effect");
  pod.api.annotate(pod.name, kPhaseAnnotation, phase_text(secret, change.phase));
  return change != before;
}

void store_passwords(Pod& pod) {
  if (own_passwords().phase == PasswordChange::kAccepts) return;
  const model::Settings settings = own_settings();
  const model::PostgresSettings& own = settings.postgresql;
  const postgres::Deadline deadline = postgres::deadline_in(std::chrono::seconds(30));
  operations::Session session(own_login(settings));
  session.await(postgres::silence_logging(session.connection(), deadline));
  // A password that turns out to be revoked is replaced by the next call of follow_passwords().
  const auto apply = [&](const model::Credentials& role, const char* key, const char* options) {
    return apply_password(pod, session, {role, key, "matriarch: a role of the cluster"}, options);
  };
  apply(own.superuser, kSuperuserPassword, "SUPERUSER");
  apply(own.replication, kReplicationPassword, "REPLICATION");
  if (own.rewind) {
    const bool may_be_new = !has_password(session, *own.rewind);
    if (apply(*own.rewind, kReplicationPassword, "") && may_be_new)
      session.await(postgres::grant_rewind(session.connection(), own.rewind->username, deadline));
  }
  const Secret given = passwords_of_user(pod);
  for (const char* key : {kSuperuserPassword, kReplicationPassword}) {
    if (!is_revoked(pod, key, without_line_end(given[key]))) continue;
    throw Failure(
        fmt::format("{} in Secret {} was revoked by ALTER ROLE. Until you change it in that Secret, the cluster uses a "
                    "generated password, which is in Secret {}-passwords",
                    key, given.name, pod.release));
  }
}

}  // namespace matriarch::pod
