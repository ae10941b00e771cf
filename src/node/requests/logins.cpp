#include "node/requests/logins.hpp"

#include "host/users.hpp"
#include "model/json_fields.hpp"
#include "model/secrets.hpp"
#include "node/requests/first_login.hpp"
#include "node_files/own_hba.hpp"
#include "node_files/passwords.hpp"
#include "postgres/formats/local_address.hpp"
#include "postgres/logins/hba_in_force.hpp"
#include "postgres/logins/needed_logins.hpp"
#include "postgres/logins/present_logins.hpp"
#include "rest/access.hpp"
#include "rest/bodies.hpp"
#include "rest/target.hpp"

namespace matriarch::node {

namespace asio = boost::asio;
namespace json = boost::json;
using rest::Answer;

namespace {

using PasswordsByUser = std::map<std::string, std::string>;

postgres::Deadline login_deadline() {
  return postgres::deadline_in(model::Milliseconds(4'000));
}

model::Credentials login_in(const json::object& body) {
  return {.username = model::text_at(body, "username"), .password = model::text_at(body, "password"), .other = {}};
}

bool server_has_next(const postgres::StoredPasswords& stored, const std::string& name,
                     const node_files::OwnUser& user) {
  return !user.next_password.empty() && stored.verifiers.contains(name) &&
         node_files::verifies(stored.verifiers.at(name), name, user.next_password);
}

// Both edits are tried now, so that a rotation that starts can also finish.
std::string obstacle_to_rotation(const settings::LocalSource& source, const model::Settings& settings,
                                 const std::string& name, const node_files::OwnUser& user) {
  const auto& replication = settings.postgresql.replication;
  if (name == replication.username && settings::variable(source.environment, "PGPASSWORD") == replication.password)
    return "PostgreSQL would keep streaming with the service's PGPASSWORD: restart the service without that variable";
  node_files::FileTexts files;
  auto tried = node_files::edit_password(source, user, node_files::PasswordEdit::kOffer, "a trial", files);
  if (tried) tried = node_files::edit_password(source, user, node_files::PasswordEdit::kAdopt, "a trial", files);
  return tried ? "" : tried.error();
}

json::object describe_passwords(const settings::LocalSource& source, const model::Settings& settings,
                                const postgres::StoredPasswords& stored) {
  json::object users;
  for (const auto& [name, user] : node_files::own_users(settings.postgresql)) {
    json::object& about = users[name].emplace_object();
    about["sections"] = json::value_from(user.sections);
    about["obstacle"] = why_files_are_closed(settings);
    if (about["obstacle"] != "") continue;
    about["obstacle"] = obstacle_to_rotation(source, settings, name, user);
    about["next"] = node_files::mark_of(user.next_password);
    about["stored"] = stored.verifiers.contains(name) ? node_files::mark_of(stored.verifiers.at(name)) : "";
    about["server_has_next"] = server_has_next(stored, name, user);
    json::array& streams = about["streams"].emplace_array();
    for (const auto& [by, application] : stored.streams) {
      if (by == name) streams.emplace_back(application);
    }
  }
  return users;
}

// The passwords that the step concerns. No step drops the password that the server currently has.
model::Result<PasswordsByUser> judge_step(const std::string& step, const json::object& asked,
                                          const model::Settings& settings, const postgres::StoredPasswords& stored) {
  const auto users = node_files::own_users(settings.postgresql);
  PasswordsByUser passwords;
  for (const auto& entry : asked) {
    const std::string name = entry.key();
    if (!users.contains(name) || !entry.value().is_object())
      return std::unexpected(std::string("this node's configuration has no such user with a password"));
    const node_files::OwnUser& user = users.at(name);
    const bool is_stored = server_has_next(stored, name, user);
    if (model::text_at(entry.value().get_object(), "next") != node_files::mark_of(user.next_password) ||
        (step == "offer" && is_stored))
      return std::unexpected("another rotation is in progress for " + name);
    if (step == "adopt" && !is_stored) return std::unexpected("this server does not have the new password of " + name);
    passwords[name] = step == "offer" ? model::text_at(entry.value().get_object(), "password") : user.next_password;
    if (step != "adopt" && !node_files::is_fit_password(passwords[name]))
      return std::unexpected(std::string("a password must be 1 to 99 printable ASCII characters"));
  }
  return passwords;
}

model::Result<node_files::FileTexts> files_with_passwords(const settings::LocalSource& source,
                                                          const model::Settings& settings,
                                                          node_files::PasswordEdit edit,
                                                          const PasswordsByUser& passwords) {
  node_files::FileTexts files;
  for (const auto& [name, password] : passwords) {
    const auto edited =
        node_files::edit_password(source, node_files::own_users(settings.postgresql).at(name), edit, password, files);
    if (!edited) return std::unexpected(edited.error());
  }
  return files;
}

asio::awaitable<Answer> look_at_sessions(std::shared_ptr<const model::Settings> settings) {
  const auto present = co_await postgres::present_logins(std::move(settings), login_deadline());
  if (!present) co_return rest::text(503, present.error());
  json::object found;
  found["sessions"] = *present;
  co_return rest::document(200, found);
}

}  // namespace

// Anyone who can set the superuser's password or pg_hba can run programs on this host.
std::string why_files_are_closed(const model::Settings& settings) {
  if (settings.lock_commands) return "matriarch.lock_commands prevents the REST API from changing this node's files";
  return rest::is_unguarded(settings.restapi) ? "its REST API requires no authentication, and therefore does not "
                                                "change files: set restapi.authentication"
                                              : "";
}

postgres::FileThreads& Logins::files() {
  return files_ ? *files_ : files_.emplace(1);
}

asio::awaitable<Answer> Logins::answer(net::HttpRequest request) {
  const auto body = rest::required_object(request);
  if (!body) co_return body.error();
  if (!board_.latest()) co_return rest::text(503, "this node is still starting");
  const auto turn = co_await turn_.take(login_deadline());
  if (!turn) co_return rest::text(503, "this node is busy with another change to pg_hba or its credentials");
  const std::string path = rest::parse_target(request.target).path, about = model::text_at(*body, "about");
  if (path == "/matriarch/logins") {
    if (about == "hba") co_return co_await look_at_hba(*body);
    if (about == "passwords") co_return co_await look_at_passwords();
    if (about == "sessions") co_return co_await look_at_sessions(configuration_.settings());
    if (about == "api") co_return co_await look_at_api_login(*body);
    co_return rest::text(400, R"("about" is "hba", "passwords", "sessions" or "api")");
  }
  if (path == "/matriarch/api-login") co_return co_await take_api_login(*body);
  const auto settings = configuration_.settings();
  if (auto why = why_files_are_closed(*settings); !why.empty()) co_return rest::text(409, std::move(why));
  if (path == "/matriarch/passwords") co_return co_await change_passwords(*body);
  std::function edit = [source = configuration_.source(), settings, change = *body] {
    return node_files::edit_hba(source, settings->postgresql, change);
  };
  std::string done =
      body->contains("line") ? "added: " + model::without_secrets(model::text_at(*body, "line")) : "removed a line";
  co_return co_await change_files(std::move(edit), std::move(done));
}

asio::awaitable<Answer> Logins::look_at_hba(json::object asked) {
  const auto settings = configuration_.settings();
  const auto snapshot = board_.latest();
  if (!snapshot->seen.store.cluster) co_return rest::no_store();
  const auto lines = json::try_value_to<std::vector<std::string>>(asked["lines"]);
  auto read = [source = configuration_.source(), settings, sought = lines ? *lines : std::vector<std::string>()] {
    return std::pair(node_files::own_hba_lists(source, settings->postgresql, sought), host::own_user_name());
  };
  const auto own = co_await postgres::on_file_thread(files(), std::move(read));
  if (!own.first) co_return rest::text(503, own.first.error());
  const auto logins = co_await postgres::needed_logins(settings, snapshot->seen.store.cluster, login_deadline());
  // An agent that cannot log in to its server must still answer: the change may be the one that fixes that.
  const auto stored = co_await postgres::stored_passwords(settings, login_deadline());
  json::object found;
  if (stored) {
    const auto server = co_await postgres::read_server_hba(postgres::local_conninfo(*settings, {}, "pg_hba"), files(),
                                                           login_deadline());
    if (server && server->doubt.empty()) found["in_force"] = json::value_from(server->lines);
    if (server && !server->doubt.empty()) found["doubt"] = server->doubt;
  }
  found["lists"] = *own.first;
  found["obstacle"] = why_files_are_closed(*settings);
  found["has_hba_file"] = node_files::has_hba_file_elsewhere(settings->postgresql);
  found["system_user"] = own.second;
  found["logins"] = logins;
  found["version"] = snapshot->seen.postgres.server_version;
  if (stored) {
    found["takes_tls"] = stored->takes_tls;
    json::array& refused = found["refused"].emplace_array();
    for (const auto& why : stored->refused_hba) refused.emplace_back(model::without_secrets(why));
    json::array& md5_users = found["md5_users"].emplace_array();
    for (const auto& [name, verifier] : stored->verifiers) {
      if (verifier.starts_with("md5")) md5_users.emplace_back(name);
    }
  }
  co_return rest::document(200, found);
}

asio::awaitable<Answer> Logins::look_at_passwords() {
  const auto settings = configuration_.settings();
  const auto stored = co_await postgres::stored_passwords(settings, login_deadline());
  if (!stored) co_return rest::text(503, stored.error());
  auto describe = [source = configuration_.source(), settings, stored] {
    return describe_passwords(source, *settings, *stored);
  };
  const auto users = co_await postgres::on_file_thread(files(), std::move(describe));
  co_return rest::document(200, users);
}

asio::awaitable<Answer> Logins::change_passwords(json::object body) {
  const std::string step = model::text_at(body, "step");
  if ((step != "offer" && step != "store" && step != "adopt") || !body["users"].is_object())
    co_return rest::text(400, R"("step" is "offer", "store" or "adopt", and "users" an object)");
  const auto settings = configuration_.settings();
  const auto stored = co_await postgres::stored_passwords(settings, login_deadline());
  if (!stored) co_return rest::text(503, stored.error());
  auto judge = [step, users = body["users"].get_object(), settings, stored] {
    return judge_step(step, users, *settings, *stored);
  };
  const auto passwords = co_await postgres::on_file_thread(files(), std::move(judge));
  if (!passwords) co_return rest::text(409, passwords.error());
  std::string done = "done: " + step + " for";
  for (const auto& entry : *passwords) done += " " + entry.first;
  if (step == "store") {
    const auto changed = co_await postgres::store_passwords(settings, *passwords, *stored, login_deadline());
    if (!changed) co_return rest::text(503, changed.error());
    co_return rest::text(200, done);
  }
  const auto kind = step == "offer" ? node_files::PasswordEdit::kOffer : node_files::PasswordEdit::kAdopt;
  std::function edit = [source = configuration_.source(), settings, kind, passwords] {
    return files_with_passwords(source, *settings, kind, *passwords);
  };
  co_return co_await change_files(std::move(edit), std::move(done));
}

asio::awaitable<Answer> Logins::look_at_api_login(json::object body) {
  auto describe = [source = configuration_.source(), settings = configuration_.settings(), login = login_in(body)] {
    return describe_api_login(source, *settings, login);
  };
  const auto told = co_await postgres::on_file_thread(files(), std::move(describe));
  co_return rest::document(200, told);
}

// Unlike other changes to files, this one is meant for an API without authentication.
asio::awaitable<Answer> Logins::take_api_login(json::object body) {
  const auto settings = configuration_.settings();
  const model::Credentials login = login_in(body);
  if (!has_api_login(*settings, login)) {
    if (!settings->restapi.login_optional)
      co_return rest::text(409, "it accepts new credentials only while it sees matriarch.api_login_optional turned on");
    std::function edit = [source = configuration_.source(), settings, login] {
      return file_with_api_login(source, *settings, login);
    };
    Answer changed = co_await change_files(std::move(edit), "");
    if (changed.status != 200) co_return changed;
  }
  co_return co_await look_at_api_login(std::move(body));
}

asio::awaitable<Answer> Logins::change_files(std::function<model::Result<node_files::FileTexts>()> edit,
                                             std::string done) {
  auto write = [edit] { return edit().and_then(node_files::rewrite); };
  const auto before = co_await postgres::on_file_thread(files(), std::move(write));
  if (!before) co_return rest::text(409, before.error());
  const auto in_force = configuration_.settings();
  reload_();
  if (configuration_.settings() != in_force) co_return rest::text(200, std::move(done));
  auto undo = [before] { return node_files::rewrite(*before); };
  const auto undone = co_await postgres::on_file_thread(files(), std::move(undo));
  co_return rest::text(409, "its configuration has an error and was not reloaded (see its log); " +
                                (undone ? "nothing was changed" : undone.error()));
}

}  // namespace matriarch::node
