#include "routers/open_side.hpp"

#include "model/json_text.hpp"

namespace matriarch::routers {

OpenSide::OpenSide(Client& client, ClusterMonitor& own, const std::string& path)
    : client_(client),
      own_(own),
      authority_path_(path + ".import.crt"),
      memory_(path + ".import"),
      authority_(authority_path_) {
  // both files are up to date, so no write can fail
  (void)take(model::decode<model::ImportRoute>(model::read_json_object(memory_.text())));
}

model::Result<void> OpenSide::take(const model::ImportRoute& route) {
  if (model::encode(route) == model::encode(route_)) return {};
  const model::ClusterAddress& other = route.other;
  auto kept = other.authority.empty() ? model::Result<void>() : authority_.update(other.authority);
  if (kept) kept = memory_.update(model::write_json(model::encode(route)));
  if (!kept) return kept;
  if (model::encode(other) != model::encode(route_.other)) {
    other_.reset();
    const auto known = read_members(model::write_json(model::encode(other)), "matriarch.import");
    if (known && !known->members.empty())
      other_.emplace(client_, *known, own_.forget_after(), "", other.authority.empty() ? "" : authority_path_);
  }
  route_ = route;
  return {};
}

// During an import, clients wait for this answer. So it is requested on every call, and from the primary, which is
// never out of date.
model::Result<void> OpenSide::refresh(const std::string& users) {
  model::Result<void> taken;
  if (!route_.is_final) {
    own_.refresh(users);
    if (other_ || !own_.import_route().other.members.empty()) {
      if (const auto dynamic = own_.configuration_of_primary()) taken = take(model::import_route_in(*dynamic));
    }
  }
  if (&monitor() != &own_) monitor().refresh();
  return taken;
}

}  // namespace matriarch::routers
