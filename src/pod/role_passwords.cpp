#include "pod/role_passwords.hpp"

#include "model/text.hpp"
#include "node_files/passwords.hpp"
#include "postgres/logins/users.hpp"

namespace matriarch::pod {
namespace {

constexpr const char* kRevokedNote = "revoked-passwords";

// Every user of the database can read a comment. Without the CA's key, nobody can test a guess against this.
std::string password_fingerprint(Pod& pod, const std::string& key, const std::string& password) {
  const std::string secret = pod.noted("ca.key");
  if (secret.empty()) throw Failure(fmt::format("the Secret {}-authority has no ca.key yet", pod.release));
  return node_files::mark_of(fmt::format("{}\n{}\n{}", secret, key, password));
}

// Each Pod keeps a copy on its volume, so that the list outlasts the deletion of the Secret, as the CA does.
std::string revoked_fingerprints(Pod& pod) {
  const std::string noted = pod.noted(kRevokedNote), own = read_own(kRevokedNote);
  std::string all = noted;
  for (const std::string_view fingerprint : model::split(own, '\n')) {
    if (!all.contains(fingerprint)) all += fmt::format("{}\n", fingerprint);
  }
  if (all != noted) pod.note(kRevokedNote, all);
  if (all != own) write_own(kRevokedNote, all);
  return all;
}

}  // namespace

bool is_revoked(Pod& pod, const std::string& key, const std::string& password) {
  const std::string revoked = revoked_fingerprints(pod);
  return !revoked.empty() && !password.empty() && revoked.contains(password_fingerprint(pod, key, password));
}

bool apply_password(Pod& pod, operations::Session& session, const RolePassword& wanted, const std::string& options) {
  const auto& [role, key, mark] = wanted;
  const auto found = session.ask(fmt::format(
      "SELECT rolpassword, pg_catalog.shobj_description(oid, 'pg_authid') FROM pg_catalog.pg_authid WHERE rolname = {}",
      operations::sql_literal(role.username)));
  const std::string name = session.connection().identifier(role.username);
  const std::string fingerprint = password_fingerprint(pod, key, role.password);
  const std::string comment = fmt::format("{} (password {})", mark, fingerprint);
  const bool has_it = !found.empty() && node_files::verifies(found[0][0], role.username, role.password);
  const bool has_had_it = !found.empty() && found[0][1] == comment;

  if (is_revoked(pod, key, role.password)) {
    // a restore has brought the revoked password back
    if (has_it) session.ask(fmt::format("ALTER ROLE {} PASSWORD NULL", name));
    return false;
  }
  if (has_had_it && !has_it) {
    write_own(kRevokedNote, revoked_fingerprints(pod) + fingerprint + "\n");
    revoked_fingerprints(pod);
    say(fmt::format("the password of role {} was changed by ALTER ROLE, so its previous password is now revoked",
                    role.username));
    return false;
  }
  if (has_had_it) return true;
  const postgres::Deadline deadline = postgres::deadline_in(std::chrono::seconds(30));
  session.ask("BEGIN");
  if (found.empty()) session.await(postgres::make_role(session.connection(), role, options, deadline));
  if (!found.empty() && !has_it) session.await(postgres::set_password(session.connection(), role, deadline));
  session.ask(fmt::format("COMMENT ON ROLE {} IS {}; COMMIT", name, operations::sql_literal(comment)));
  if (!has_it) say(fmt::format("set the password of role {} from its Secret", role.username));
  return true;
}

}  // namespace matriarch::pod
