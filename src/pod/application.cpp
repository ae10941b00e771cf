#include "pod/application.hpp"

#include "model/placeholders.hpp"
#include "net/percent.hpp"
#include "node_files/node_file.hpp"
#include "node_files/passwords.hpp"
#include "operations/steps/session.hpp"
#include "pod/certificates.hpp"
#include "pod/passwords.hpp"
#include "pod/role_passwords.hpp"
#include "postgres/logins/users.hpp"

namespace matriarch::pod {
namespace {

using operations::sql_literal;

constexpr const char* kOwnersPasswordFile = "app-password";
constexpr const char* kMarkOfOwner = "matriarch: app.owner of the values";

std::string password_of_owner(Pod& pod, const Application& app) {
  const auto make = [](const Secret& present) {
    if (!present["password"].empty()) return Texts();
    const std::string kept = read_own(kOwnersPasswordFile);
    return Texts{{"password", kept.empty() ? must(node_files::make_password()) : kept}};
  };
  const Secret secret = app.secret.empty() ? pod.api.fill(pod.release + "-app", make) : pod.api.secret(app.secret);
  std::string password = without_line_end(secret["password"]);
  if (password.empty() || model::is_placeholder(password))
    throw Failure(fmt::format("the key `password` of Secret {} is missing or holds a placeholder", secret.name));
  return password;
}

// Returns false if the owner's password is revoked.
bool make_owner(Pod& pod, operations::Session& session, const model::Credentials& owner) {
  const auto found = session.ask(fmt::format(
      "SELECT rolpassword, pg_catalog.shobj_description(oid, 'pg_authid') FROM pg_catalog.pg_authid WHERE rolname = {}",
      sql_literal(owner.username)));
  if (found.empty() || found[0][1].starts_with(kMarkOfOwner))
    return apply_password(pod, session, {owner, "password", kMarkOfOwner}, "");
  if (node_files::verifies(found[0][0], owner.username, owner.password)) return true;
  throw Failure(
      fmt::format("role {} already exists with another password. Choose another app.owner, or let Matriarch manage the "
                  "role by running: COMMENT ON ROLE {} IS {}",
                  owner.username, session.connection().identifier(owner.username), sql_literal(kMarkOfOwner)));
}

void make_database(operations::Session& session, const Application& app) {
  const Words owner =
      session.ask_column("SELECT pg_catalog.pg_get_userbyid(datdba) FROM pg_catalog.pg_database WHERE datname = " +
                         sql_literal(app.database));
  const postgres::Connection& connection = session.connection();
  const std::string database = connection.identifier(app.database), role = connection.identifier(app.owner);
  if (owner.empty()) session.ask(fmt::format("CREATE DATABASE {} OWNER {}", database, role));
  if (!owner.empty() && owner.front() != app.owner)
    throw Failure(
        fmt::format("database {} is owned by {}. Set app.owner to that role, or run: ALTER DATABASE {} OWNER TO {}",
                    app.database, owner.front(), database, role));
}

}  // namespace

void keep_owners_password(Pod& pod) {
  if (pod.values().app.database.empty()) return;
  const std::string password = pod.api.secret(pod.release + "-app")["password"];
  if (!password.empty()) write_own(kOwnersPasswordFile, password);
}

void follow_application(Pod& pod, const model::Settings& settings) {
  const Values values = pod.values();
  const Application& app = values.app;
  if (app.database.empty()) return;
  const model::Credentials owner{app.owner, password_of_owner(pod, app), {}};
  operations::Session session(own_login(settings));
  session.await(postgres::silence_logging(session.connection(), postgres::deadline_in(std::chrono::seconds(30))));
  const bool has_password = make_owner(pod, session, owner);
  make_database(session, app);
  const std::string host = fmt::format("{}.{}.svc", pod.release, pod.name_space);
  const auto url_of = [&](const std::string& service) {
    return fmt::format("postgresql://{}:{}@{}.{}.svc:5432/{}?sslmode=verify-full", net::percent_encode(app.owner),
                       net::percent_encode(owner.password), service, pod.name_space, net::percent_encode(app.database));
  };
  const Texts told{{"url", url_of(pod.release)},
                   {"pooler-url", values.pooler.replicas > 0 ? url_of(pod.release + "-pooler") : ""},
                   {"host", host},
                   {"port", "5432"},
                   {"dbname", app.database},
                   {"username", app.owner},
                   {"ca.crt", authority_for_clients(pod)}};
  pod.api.fill(pod.release + "-app", [&](const Secret&) {
    Texts wanted = told;
    if (!app.secret.empty()) wanted["password"] = owner.password;
    return wanted;
  });
  if (!has_password) {
    throw Failure(
        fmt::format("the password in Secret {} was revoked by ALTER ROLE {} and will not be set again: put a new "
                    "password in the Secret",
                    app.secret.empty() ? pod.release + "-app" : app.secret, app.owner));
  }
}

}  // namespace matriarch::pod
