#include "model/placeholders.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace matriarch::model {

bool is_placeholder(std::string_view text) {
  return text.contains("CHANGE-ME") || text.contains("#FIXME");
}

std::string keys_with_placeholders(const Settings& settings) {
  std::vector<std::string_view> keys;
  const auto look_at = [&](std::string_view key, const std::string& secret) {
    if (is_placeholder(secret)) keys.push_back(key);
  };
  const PostgresSettings& postgresql = settings.postgresql;
  look_at("postgresql.authentication.superuser.password", postgresql.superuser.password);
  look_at("postgresql.authentication.replication.password", postgresql.replication.password);
  if (postgresql.rewind) look_at("postgresql.authentication.rewind.password", postgresql.rewind->password);
  look_at("restapi.authentication.password", settings.restapi.password);
  if (const auto* embedded = std::get_if<EmbeddedStoreSettings>(&settings.store))
    look_at("embedded.secret", embedded->secret);
  return fmt::format("{}", fmt::join(keys, ", "));
}

}  // namespace matriarch::model
