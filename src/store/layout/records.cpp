#include "store/layout/records.hpp"

#include <algorithm>

namespace matriarch::store::layout {

std::string_view record_of(model::Ledger::Kind kind) {
  switch (kind) {
    case model::Ledger::Kind::kOperation: return kOperation;
    case model::Ledger::Kind::kBackups: return kBackups;
    case model::Ledger::Kind::kHarms: break;
  }
  return kHarms;
}

bool is_record(std::string_view name) {
  return std::find(kSingleRecords.begin(), kSingleRecords.end(), name) != kSingleRecords.end() || member_of(name);
}

std::optional<model::MemberName> member_of(std::string_view record) {
  if (!record.starts_with(kMembers)) return std::nullopt;
  record.remove_prefix(kMembers.size());
  if (record.empty() || record.find('/') != std::string_view::npos) return std::nullopt;
  return model::MemberName(std::string(record));
}

}  // namespace matriarch::store::layout
