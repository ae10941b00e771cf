#include "postgres/health/troubles.hpp"

#include <algorithm>

#include "model/fitness.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {

using model::Topic;

void note_troubles(LocalServer& local, Topic topic, model::Troubles found) {
  const auto before = local.board.node();
  model::Troubles troubles = before->troubles;
  replace_troubles(troubles, topic, std::move(found));
  if (troubles == before->troubles) return;
  local.board.change([&](model::PostgresNode& node) { node.troubles = troubles; });

  const auto was = handicaps_of(troubles_of(before->troubles, topic)), is = handicaps_of(troubles_of(troubles, topic));
  if (std::ranges::equal(was, is, {}, &model::Trouble::kind, &model::Trouble::kind)) return;
  const bool is_of_disks = topic == Topic::kDisks;
  if (is.empty()) {
    local.journal.event(is_of_disks ? "disk_sound" : "trouble_over",
                        {{"reason", is_of_disks ? "writes succeed, and there is free disk space" : to_text(was)}});
  } else {
    local.journal.event(is_of_disks ? "disk_trouble" : "trouble", {{"reason", to_text(is)}});
    local.warn((is_of_disks ? "disk fault: " : "") + to_text(is));
  }
  local.board.tell("its fitness changed");
}

void note_complaint(LocalServer& local, model::Trouble complaint) {
  note_troubles(local, Topic::kServer, {std::move(complaint)});
}

}  // namespace matriarch::postgres
