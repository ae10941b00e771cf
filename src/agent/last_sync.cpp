#include "agent/last_sync.hpp"

#include <fmt/format.h>

#include "model/json_fields.hpp"

namespace matriarch::agent {
namespace {

bool is_another_cluster(const model::Cluster& now, const model::Cluster& before) {
  return now.initialize && before.initialize && now.initialize != before.initialize;
}

std::string warning_of_vanished(const model::SyncKey& sync) {
  std::string names = sync.leader.text;
  for (const auto& voter : sync.voters) names += ", " + voter.text;
  return fmt::format(
      "/sync has disappeared from the store. It listed {}: any other member may lack acknowledged commits, and is "
      "promoted only by a manual failover that names it",
      names);
}

}  // namespace

std::optional<std::string> LastSync::fill_in(model::Observation& seen) {
  const auto view = seen.store.cluster;
  if (!view) return std::nullopt;
  const bool is_void = !seen.dynamic().synchronous() || (with_record_ && is_another_cluster(*view, *with_record_));
  if (is_void || view->sync.active()) {
    *this = {};
    if (!is_void) with_record_ = view;
    return std::nullopt;
  }
  // A primary must see that the record is missing, so that it writes a new one.
  if (!with_record_ || (seen.postgres.is_running && seen.postgres.is_primary)) return std::nullopt;

  const bool is_news = !filled_;
  if (view != lacking_) {
    auto filled = std::make_shared<model::Cluster>(*view);
    filled->sync = with_record_->sync;
    filled->sync.revision = view->sync.revision;
    filled_ = std::move(filled);
    lacking_ = view;
  }
  seen.store.cluster = filled_;
  seen.store.sync_is_in_doubt = true;  // the winner of the election writes the record, even if it is unchanged
  return is_news ? std::optional(warning_of_vanished(filled_->sync)) : std::nullopt;
}

boost::json::value LastSync::note_of(const model::Observation& seen) {
  const auto& view = seen.store.cluster;
  if (!view || !view->sync.active() || view->sync.is_leader_or_voter(seen.settings->name)) return nullptr;
  boost::json::array voters;
  for (const auto& voter : view->sync.voters) voters.emplace_back(voter.text);
  return boost::json::object{
      {"initialize", view->initialize.value_or("")}, {"leader", view->sync.leader.text}, {"voters", voters}};
}

void LastSync::inherit(const boost::json::value& note) {
  if (!model::value_at(note, "voters").is_array()) return;
  auto before = std::make_shared<model::Cluster>();
  if (auto id = model::text_at(note, "initialize"); !id.empty()) before->initialize = std::move(id);
  before->sync.leader = model::MemberName(model::text_at(note, "leader"));
  for (const auto& voter : model::field_at<std::vector<std::string>>(note, "voters"))
    before->sync.voters.emplace(voter);
  if (before->sync.active()) with_record_ = std::move(before);
}

}  // namespace matriarch::agent
