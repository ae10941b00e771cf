#include "client/actor.hpp"

#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <array>
#include <cstdlib>

#include "model/authorship.hpp"
#include "model/visible_text.hpp"

namespace matriarch::client {
namespace {

std::string typing_user(const std::function<std::string(const char*)>& variable) {
  for (const char* name : {"PATRONI_CTL_USERNAME", "SUDO_USER", "USER", "LOGNAME"}) {
    if (std::string user = variable(name); !user.empty()) return user;
  }
  const passwd* account = ::getpwuid(::getuid());
  return account != nullptr ? account->pw_name : fmt::format("uid {}", ::getuid());
}

}  // namespace

std::string actor_in(const std::function<std::string(const char*)>& variable) {
  std::string actor = variable(model::kActorVariable);
  if (actor.empty()) {
    actor = typing_user(variable);
    std::array<char, 256> host{};
    if (::gethostname(host.data(), host.size() - 1) == 0) actor += fmt::format("@{}", host.data());
  }
  return model::on_one_line(actor);
}

std::string own_actor() {
  return actor_in([](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value != nullptr ? value : "");
  });
}

}  // namespace matriarch::client
