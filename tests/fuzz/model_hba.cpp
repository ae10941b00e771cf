// pg_hba.conf: any text gives rules, a sound rule shadows itself, and whoever is not let in is told why.
#include "fuzz/fuzz.hpp"
#include "model/admission.hpp"
#include "model/router_access.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace matriarch;
  const auto rules = model::parse_hba({std::string(fuzz::text_of(data, size))});
  for (const auto& rule : rules)
    fuzz::expect(!rule.mistake.empty() || rule.method.empty() || model::shadows(rule, rule));
  for (const char* address : {"local", "10.0.0.5", "::1"}) {
    const auto verdict =
        model::judge_login(rules, {.user = "u", .database = size % 2 == 0 ? "" : "d", .address = address});
    fuzz::expect(verdict.why.empty() == (verdict.kind == model::HbaVerdict::kAdmitted));
  }
  // Each network that a router is told is read back as it is.
  for (const auto& line : model::admission_by(rules, {}).rules)
    fuzz::expect(model::parse_network(model::network_text(line.network)) == line.network);
  const model::Router proxy{.name = "app-haproxy", .address = {"10.0.0.4", 5000}, .edition = model::kRouterEdition};
  fuzz::expect(model::RouterAccess(proxy, "db1", true).bypasses(rules).empty() || !rules.empty());
  (void)model::parse_network(std::string(fuzz::text_of(data, size)));
  return 0;
}
