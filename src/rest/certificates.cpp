#include "rest/certificates.hpp"

#include <algorithm>

#include "net/renewed_tls.hpp"

namespace matriarch::rest {

bool Certificate::is_due(model::WallTime now) const {
  const model::WallTime::duration tenth = (ends - begins) / 10;
  return now > ends - std::min<model::WallTime::duration>(tenth, std::chrono::days(7));
}

std::vector<Certificate> certificates_of(const model::Settings& settings) {
  std::vector<Certificate> certificates;
  // A chain is valid until its first certificate expires. A file of CA certificates is valid until its last one
  // expires, because the expiry of an old CA does not matter.
  const auto add = [&](const char* use, const std::string& file, bool is_chain) {
    const auto found = net::validities_in(file);
    if (found.empty()) return;
    const auto [first, last] = std::ranges::minmax(found, {}, &net::Validity::ends);
    const auto& validity = is_chain ? first : last;
    certificates.push_back({.use = use, .file = file, .begins = validity.begins, .ends = validity.ends});
  };
  add("api", settings.restapi.tls.certfile, true);
  add("api", settings.restapi.tls.cafile, false);
  if (settings.ctl.certfile != settings.restapi.tls.certfile) add("api", settings.ctl.certfile, true);
  add("store", settings.store_tls().certfile, true);
  add("store", settings.store_tls().cafile, false);
  return certificates;
}

}  // namespace matriarch::rest
