#include "pod/passwords.hpp"

#include <boost/algorithm/string/trim.hpp>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/placeholders.hpp"
#include "node_files/node_file.hpp"
#include "node_files/passwords.hpp"
#include "operations/steps/session.hpp"
#include "pod/node_file.hpp"
#include "postgres/logins/users.hpp"
#include "settings/yaml.hpp"

namespace matriarch::pod {
namespace {

constexpr const char* kChangeFile = "passwords.json";
constexpr const char* kPhaseAnnotation = "matriarch/passwords";  // the Secret's version, and the Pod's phase for it
constexpr std::array kPasswordKeys{kApiUser, kApiPassword, kSuperuserPassword, kReplicationPassword, kStoreSecret};

// What is missing is taken from this Pod's volume, so that a Secret which was deleted changes nothing.
Secret wanted_passwords(Pod& pod, const Passwords& own) {
  const std::string of_user = pod.values().passwords_secret;
  const Secret given = of_user.empty() ? Secret() : pod.api.secret(of_user);
  return pod.api.fill(pod.release + "-passwords", [&](const Secret& present) {
    Texts wanted;
    for (const std::string key : kPasswordKeys) {
      std::string& value = wanted[key] = given[key].empty() ? present[key] : given[key];
      if (key == kSuperuserPassword || key == kReplicationPassword) value = without_line_end(value);
      if (value.empty() && own.contains(key)) value = own.at(key);
      if (value.empty()) value = key == kApiUser ? "operator" : must(node_files::make_password());
      if (own.contains(key) && own.at(key) != value &&
          (model::is_placeholder(value) || !node_files::is_fit_password(value)))
        throw Failure(fmt::format(
            "the new {} is not taken: a password is 1 to 99 printable ASCII characters, and no placeholder", key));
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

// A pg_hba of the values, or of a backup, may shut the superuser out. It may outlast both, so the role stays.
bool has_rewind_role(Pod& pod) {
  constexpr const char* kNote = "rewind-role";
  if (names_pg_hba(pod.values()) || !pod.values().restore.repository.empty()) pod.note(kNote, "yes");
  return !pod.noted(kNote).empty();
}

// A server that does not answer may lack them.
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
  if (is_under_way && change.phase == PasswordChange::kDone) say("the passwords are those of the Secret now");
  pod.api.annotate(pod.name, kPhaseAnnotation, phase_text(secret, change.phase));
  return change != before;
}

void store_passwords() {
  if (own_passwords().phase == PasswordChange::kAccepts) return;
  const model::Settings settings = own_settings();
  operations::Session session(own_login(settings));
  if (has_passwords(session, settings.postgresql)) return;
  const postgres::Deadline deadline = postgres::deadline_in(std::chrono::seconds(30));
  session.await(postgres::make_superuser(session.connection(), settings.postgresql, deadline));
  session.await(postgres::make_other_users(session.connection(), settings.postgresql, deadline));
  say("the cluster's own roles have got the passwords of the Secret");
}

}  // namespace matriarch::pod
