#include "postgres/process/libpq_environment.hpp"

#include <libpq-fe.h>

#include <cstdlib>
#include <map>
#include <memory>

#include "system/command.hpp"

namespace matriarch::postgres {
namespace {

// By the name of the variable.
std::map<std::string, std::string> libpq_defaults() {
  const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> options(PQconndefaults(), PQconninfoFree);
  std::map<std::string, std::string> defaults;
  for (const PQconninfoOption* option = options.get(); option != nullptr && option->keyword != nullptr; ++option) {
    if (option->envvar != nullptr && option->val != nullptr) defaults[option->envvar] = option->val;
  }
  return defaults;
}

}  // namespace

// PGHOST, PGPORT and PGDATABASE are harmless, because every connection names its own. PGDATESTYLE is also a setting of
// the server.
std::vector<std::string> unwelcome_libpq_variables() {
  return {"PGHOSTADDR",
          "PGSERVICE",
          "PGTARGETSESSIONATTRS",
          "PGLOADBALANCEHOSTS",
          "PGCONNECT_TIMEOUT",
          "PGOPTIONS",
          "PGAPPNAME",
          "PGCLIENTENCODING",
          "PGTZ",
          "PGGEQO"};
}

void set_libpq_variables_aside() {
  std::map<std::string, std::string> with_service;
  if (std::getenv("PGSERVICE") != nullptr) with_service = libpq_defaults();
  for (const char* name : {"PGHOST", "PGPORT", "PGDATABASE"}) with_service.erase(name);
  for (const std::string& name : unwelcome_libpq_variables()) {
    with_service.erase(name);
    system::set_variable_aside(name);
  }
  if (with_service.empty()) return;
  auto without_service = libpq_defaults();
  for (const auto& [name, value] : with_service) {
    if (without_service[name] != value) ::setenv(name.c_str(), value.c_str(), 1);
  }
}

}  // namespace matriarch::postgres
