#include "operations/steps/import/source_login.hpp"

#include "postgres/formats/conninfo.hpp"

namespace matriarch::operations {

std::expected<std::string, std::string> source_from_option(const std::string& text) {
  using Refusal = std::unexpected<std::string>;
  auto login = postgres::parse_conninfo(text);
  if (!login || !login->contains("host") || !login->contains("user"))
    return Refusal("--from wants a connection string with a host and a user: 'host=old.example.com user=mover'");
  if (login->contains("password") || login->contains("sslpassword"))
    return Refusal("every user of this host can read a password in --from. Leave it out, and use --password-file");
  login->try_emplace("dbname", "postgres");
  login->try_emplace("port", "5432");
  login->erase("connect_timeout");  // we have limits of our own
  const auto kept = postgres::parse_conninfo(postgres::render(*login, 170000)).value_or(postgres::Conninfo());
  for (const auto& entry : *login) {
    if (!kept.contains(entry.first) || entry.first == "options" || entry.first == "passfile")
      return Refusal(fmt::format("--from cannot have the keyword {}", entry.first));
  }
  return postgres::render(*login, 170000);
}

std::optional<std::string> source_from_offer(const SourceOffer& offer) {
  auto login = postgres::parse_conninfo(offer.cluster.hosts());
  if (offer.cluster.members.empty() || !login) return std::nullopt;
  login->insert({{"user", offer.superuser}, {"dbname", offer.database}});
  // No member here has a file with that authority. SCRAM, bound to the channel, proves the server instead.
  if (offer.has_tls) login->insert({{"sslmode", "require"}, {"channel_binding", "require"}});
  return postgres::render(*login, 170000);
}

}  // namespace matriarch::operations
