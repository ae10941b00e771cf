#include "node/requests/first_login.hpp"

#include "net/basic_auth.hpp"
#include "node_files/passwords.hpp"
#include "node_files/yaml_edit.hpp"
#include "rest/access.hpp"

namespace matriarch::node {
namespace {

// Anyone who may request this can already change the dynamic configuration, and so run commands here. Existing
// credentials are never replaced.
std::string why_no_first_login(const model::Settings& settings, const model::Credentials& login) {
  if (settings.lock_commands) return "matriarch.lock_commands prevents the REST API from changing its files";
  if (settings.restapi.insecure)
    return "its configuration file sets matriarch.insecure_api, which keeps the REST API open";
  if (!settings.restapi.username.empty()) return "it already has other credentials: run this command on that member";
  if (!settings.ctl.username.empty())
    return "it connects to the other members with the credentials in ctl.authentication";
  if (settings.restapi.users.contains(login.username) || login.username.contains(':') ||
      !node_files::is_fit_password(login.username) || !node_files::is_fit_password(login.password))
    return "the user name and password must be 1 to 99 printable ASCII characters, and the name must not contain a "
           "colon";
  return {};
}

}  // namespace

bool has_api_login(const model::Settings& settings, const model::Credentials& login) {
  const auto is_it = [&](const auto& own) {
    return own.username == login.username && net::equals_in_constant_time(own.password, login.password);
  };
  return !login.username.empty() && is_it(settings.restapi) && is_it(settings.ctl);
}

model::Result<node_files::FileTexts> file_with_api_login(const settings::LocalSource& source,
                                                         const model::Settings& settings,
                                                         const model::Credentials& login) {
  if (std::string why = why_no_first_login(settings, login); !why.empty()) return std::unexpected(std::move(why));
  const std::string beside = "restapi.listen", path = node_files::home_of(source, settings::load(source), beside);
  const auto text = node_files::read_own_configuration(source, path);
  if (!text) return std::unexpected(text.error());
  const boost::json::object section{{"username", login.username}, {"password", login.password}};
  const auto changed = node_files::with_section_beside(*text, beside, "authentication", section);
  if (!changed) return std::unexpected("could not add to the restapi section of " + path);
  return node_files::FileTexts{{path, *changed}};
}

boost::json::object describe_api_login(const settings::LocalSource& source, const model::Settings& settings,
                                       const model::Credentials& login) {
  const bool has_it = has_api_login(settings, login);
  const auto file = has_it ? node_files::FileTexts() : file_with_api_login(source, settings, login);
  return {{"unguarded", rest::is_unguarded(settings.restapi) && !settings.restapi.insecure},
          {"has_it", has_it},
          {"demands_it", has_it && settings.restapi.demands_login()},
          {"obstacle", file ? "" : file.error()}};
}

}  // namespace matriarch::node
