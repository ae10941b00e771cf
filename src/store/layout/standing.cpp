#include "store/layout/standing.hpp"

#include "model/json_fields.hpp"

namespace matriarch::store::layout {
namespace {

namespace json = boost::json;

json::object with_standing(json::object document, const json::object& from) {
  for (const char* key : {"matriarch_version", "knows_fence", "own_wal", "copies_slots", "lacks_slots"}) {
    if (const auto& value = model::value_at(from, key); !value.is_null()) document[key] = value;
  }
  return document;
}

}  // namespace

json::object standing_document(const model::Cluster& cluster) {
  json::object members;
  for (const auto& [name, member] : cluster.members) members[name.text] = with_standing({}, member.data);
  json::array fenced;
  for (const auto& name : cluster.sync.fenced) fenced.emplace_back(name.text);
  const bool offers = cluster.sync.offer != 0 && cluster.leader && cluster.leader->session == cluster.sync.offer;
  return {{"members", members}, {"quorum", cluster.sync.quorum}, {"offers_takeover", offers}, {"fenced", fenced}};
}

void add_standing(model::Cluster& cluster, const json::value& document) {
  for (auto& [name, member] : cluster.members)
    member.set_document(with_standing(member.data, model::object_at(model::object_at(document, "members"), name.text)));
  for (const auto& name : model::field_at<std::vector<std::string>>(document, "fenced"))
    cluster.sync.fenced.emplace(name);
  if (const auto quorum = model::field_at<std::optional<std::uint16_t>>(document, "quorum"))
    cluster.sync.quorum = *quorum;
  constexpr std::int64_t kSomeSession = 1;
  if (cluster.leader && model::flag_at(document, "offers_takeover"))
    cluster.leader->session = cluster.sync.offer = kSomeSession;
}

}  // namespace matriarch::store::layout
