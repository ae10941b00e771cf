#include "postgres/formats/standstill.hpp"

#include <utility>

namespace matriarch::postgres {

void Standstill::begin_anew(const model::PostgresNode& node) {
  replayed_ = node.replayed;
  received_ = node.received;
  worked_at_ = node.observed_at;
}

bool Standstill::look(const model::PostgresNode& node) {
  const bool has_work = node.received > node.replayed || node.role == model::PostgresRole::kPromoted;
  if (node.is_primary || !has_work || node.replayed != replayed_ || node.replay_hold != model::ReplayHold::kNothing) {
    begin_anew(node);
    return false;
  }
  return node.observed_at >= counted_at_ + model::Milliseconds(500);  // health checks ask far more often
}

void Standstill::note_work(const model::PostgresNode& node, std::uint64_t work) {
  counted_at_ = node.observed_at;
  if (std::exchange(work_, work) != work) begin_anew(node);
}

bool Standstill::stands(const model::PostgresNode& node) const {
  return counted_at_ >= worked_at_ + kToldAfter && node.received > received_;
}

}  // namespace matriarch::postgres
