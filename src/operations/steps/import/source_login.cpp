#include "operations/steps/import/source_login.hpp"

#include "postgres/formats/conninfo.hpp"

namespace matriarch::operations {

std::expected<std::string, std::string> source_from_option(const std::string& text) {
  using Refusal = std::unexpected<std::string>;
  auto login = postgres::parse_conninfo(text);
  if (!login || !login->contains("host") || !login->contains("user"))
    return Refusal(
        "--from requires a connection string with a host and a user, such as 'host=old.example.com user=mover'");
  if (login->contains("password") || login->contains("sslpassword"))
    return Refusal(
        "--from must not contain a password, because every user of this host could read it. Use --password-file "
        "instead");
  login->try_emplace("dbname", "postgres");
  login->try_emplace("port", "5432");
  login->erase("connect_timeout");  // we set our own timeouts
  const auto kept = postgres::parse_conninfo(postgres::render(*login, 170000)).value_or(postgres::Conninfo());
  for (const auto& entry : *login) {
    if (!kept.contains(entry.first) || entry.first == "options" || entry.first == "passfile")
      return Refusal(fmt::format("--from does not support the connection parameter {}", entry.first));
  }
  return postgres::render(*login, 170000);
}

std::optional<std::string> source_from_offer(const SourceOffer& offer) {
  auto login = postgres::parse_conninfo(offer.cluster.hosts());
  if (offer.cluster.members.empty() || !login) return std::nullopt;
  login->insert({{"user", offer.superuser}, {"dbname", offer.database}});
  // No member of this cluster has a file with the source's CA certificate. SCRAM with channel binding authenticates the
  // server instead.
  if (offer.has_tls) login->insert({{"sslmode", "require"}, {"channel_binding", "require"}});
  return postgres::render(*login, 170000);
}

}  // namespace matriarch::operations
