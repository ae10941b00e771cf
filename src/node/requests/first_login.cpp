#include "node/requests/first_login.hpp"

#include "net/basic_auth.hpp"
#include "node_files/passwords.hpp"
#include "node_files/yaml_edit.hpp"
#include "rest/access.hpp"

namespace matriarch::node {
namespace {

// Whoever may ask for this can change the dynamic configuration, and so run commands here. It replaces no login.
std::string why_no_first_login(const model::Settings& settings, const model::Credentials& login) {
  if (settings.lock_commands) return "matriarch.lock_commands keeps the API away from its files";
  if (settings.restapi.insecure) return "its file asks for an open API, with matriarch.insecure_api";
  if (!settings.restapi.username.empty()) return "it has another login already: run this command there";
  if (!settings.ctl.username.empty()) return "it calls the others with the login of ctl.authentication";
  if (settings.restapi.users.contains(login.username) || login.username.contains(':') ||
      !node_files::is_fit_password(login.username) || !node_files::is_fit_password(login.password))
    return "name and password are 1 to 99 printable ASCII characters, and the name has no colon";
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
  if (!changed) return std::unexpected("nothing can be added to the section restapi of " + path);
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
