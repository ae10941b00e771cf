// -d/--dcs-url: any text is an address or an error that says why; an address can be written down and read again, and it replaces the
// store of a configuration and nothing else in it.
#include <fmt/format.h>

#include "client/dcs_url.hpp"
#include "fuzz/fuzz.hpp"
#include "settings/effective.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace matriarch;
  using fuzz::expect;
  const auto url = client::parse_dcs_url(fuzz::text_of(data, size));
  if (!url) {
    expect(!url.error().empty());
    return 0;
  }
  expect(!url->host.empty() && url->port != 0);
  expect(client::parse_dcs_url(fmt::format("{}://{}:{}{}", url->scheme, url->host, url->port, url->name_space)) == *url);

  boost::json::object configuration{{"scope", "orders"}, {"etcd", {{"username", "u"}, {"srv", "old"}}}, {"raft", {{"self_addr", "a:1"}}}};
  client::apply_dcs_url(*url, configuration);
  expect(configuration.contains(url->scheme) && !configuration.contains("raft") && configuration.at("scope") == "orders");
  if (url->scheme == "etcd") expect(configuration.at("etcd").at("username") == "u" && !configuration.at("etcd").as_object().contains("srv"));
  const auto effective = settings::make_settings(configuration, {}, {.purpose = settings::Purpose::kControl});
  for (const auto& complaint : effective.complaints) expect(!settings::to_text(complaint).empty());
  return 0;
}
