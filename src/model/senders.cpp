#include "model/senders.hpp"

#include <algorithm>

#include "model/letter_case.hpp"

namespace matriarch::model {

SendersByName senders_named(const MemberName& name, const PostgresNode& node, const Cluster& cluster,
                            const DynamicSettings& dynamic) {
  const auto bears_name = [&](const WalSender& sender) {
    return equal_without_case(sender.application_name.text, name.text);
  };
  const std::string slot = slot_name_of(name);
  SendersByName senders;
  for (const WalSender& sender : node.wal_senders) {
    if (bears_name(sender) && (senders.own == nullptr || senders.own->slot != slot)) senders.own = &sender;
  }
  if (senders.own != nullptr && senders.own->slot != slot && dynamic.use_slots) {
    const Member* member = cluster.find(name);
    const bool is_away =
        member == nullptr || (member->data.contains("state") && member->replication_state != "streaming");
    const auto is_its_idle_slot = [&](const PhysicalOrLogicalSlot& one) { return one.name == slot && !one.active; };
    if (is_away && std::ranges::any_of(node.slots, is_its_idle_slot)) senders.own = nullptr;
  }
  for (const WalSender& sender : node.wal_senders) {
    if (&sender != senders.own && bears_name(sender)) senders.strangers.push_back(&sender);
  }
  return senders;
}

}  // namespace matriarch::model
