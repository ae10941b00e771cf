// Persistent alerts, from the store's record of them. Each still needs the operator's action.
#include "model/harms.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "checks/consumers.hpp"
#include "checks/rows/rows.hpp"
#include "model/shell_word.hpp"

namespace matriarch::checks {
namespace {

std::vector<model::Harm> harms_of_kind(const Look& look, std::string_view check) {
  auto harms = model::harms_in(look.facts.cluster.harms.document);
  std::erase_if(harms, [&](const model::Harm& harm) { return harm.check != check; });
  return harms;
}

Step step_to_clear(const model::Harm& harm, std::string remark) {
  return Step::command("{matriarch} clear " + model::shell_word(harm.key()), std::move(remark));
}

constexpr const char* kHowToSynchronise =
    "/usr/share/doc/matriarch/logical-replication.md, \"Resynchronize a consumer\"";

// An invalidated slot that the primary still has is left to the probe, whose finding has the statement that drops it.
Findings slots_lost(const Look& look) {
  Findings findings = by_probe(model::kSlotLost)(look);
  const MemberFacts* leader = look.facts.leader();
  for (const model::Harm& harm : harms_of_kind(look, model::kSlotLost)) {
    if (leader != nullptr && leader->live.logical_slots &&
        std::ranges::count(*leader->live.logical_slots, harm.subject, &model::PhysicalOrLogicalSlot::name) > 0)
      continue;
    findings.push_back({.text = fmt::format("slot {} was lost at {} ({}): its consumer cannot continue, and the slot "
                                            "is not recreated until you clear this alert",
                                            harm.subject, harm.at, harm.reason),
                        .next = Steps{{"stop the consumer of " + harm.subject, "it must be resynchronized"},
                                      step_to_clear(harm, "a permanent slot is then recreated")}});
  }
  return findings;
}

Findings slots_dropped(const Look& look) {
  Findings findings;
  for (const model::Harm& harm : harms_of_kind(look, model::kSlotDropped)) {
    findings.push_back(
        {.text = fmt::format("slot {} was dropped at {} ({}): its consumer cannot continue", harm.subject, harm.at,
                             harm.reason),
         .next =
             Steps{{fmt::format("stop the consumer of {}, then resynchronize it with a permanent slot", harm.subject),
                    kHowToSynchronise},
                   step_to_clear(harm, "after resynchronizing, or if the consumer no longer exists")}});
  }
  return findings;
}

const Step kSynchroniseAnew{"stop that consumer, then resynchronize it", kHowToSynchronise};

// The store may not have the record yet, so the members' answers are read too.
Findings consumers_ahead(const Look& look) {
  const auto text = [](const std::string& slot, const std::string& position) {
    return fmt::format(
        "the consumer of slot {} reconnected at {}, a position from which the primary cannot continue: it has missed "
        "acknowledged changes, and may hold changes that the cluster lost",
        slot, position);
  };
  Findings findings;
  for (const model::Harm& harm : harms_of_kind(look, model::kConsumerAhead)) {
    findings.push_back({.text = text(harm.subject, harm.came_from),
                        .next = Steps{kSynchroniseAnew, step_to_clear(harm, "if the alert remains afterwards")}});
  }
  for (const Consumer& consumer : consumers_of(look.facts)) {
    const model::PhysicalOrLogicalSlot& slot = consumer.slot;
    if (slot.resumed_from.known() &&
        !model::has_harm(look.facts.cluster.harms.document, {model::kConsumerAhead, slot.name}))
      findings.push_back({.text = text(slot.name, model::format_lsn(slot.resumed_from))});
  }
  return findings;
}

Findings hba_overwritten(const Look& look) {
  Findings findings;
  for (const model::Harm& harm : harms_of_kind(look, model::kHbaOverwritten)) {
    findings.push_back(
        {.member = harm.subject,
         .text =
             fmt::format("had manually added rules in pg_hba.conf, which were overwritten at {}; the old file is {}",
                         harm.at, harm.copy),
         .next = Steps{Step::incomplete("{matriarch} hba add RULE", "for each rule that is still needed"),
                       step_to_clear(harm, "")}});
  }
  return findings;
}

}  // namespace

std::vector<Check> harm_rows() {
  return {
      {model::kConsumerAhead, Verdict::kRisk, "the positions at which logical consumers resume",
       "A logical consumer reconnected at a position that the primary never had, or that precedes its slot.",
       kSynchroniseAnew, with_store(consumers_ahead)},
      {model::kSlotLost,
       Verdict::kWarn,
       "each server's slots, and the persistent alerts",
       "A replication slot was invalidated, or the new primary had no copy of it.",
       {"stop the slot's consumer, drop the slot, and resynchronize the consumer"},
       slots_lost},
      {model::kSlotDropped, Verdict::kWarn, "the persistent alerts",
       "A logical slot that was not permanent has been dropped.",
       Step::incomplete("{matriarch} clear slot_dropped:SLOT", "after resynchronizing its consumer"),
       with_store(slots_dropped)},
      {model::kHbaOverwritten, Verdict::kWarn, "the persistent alerts",
       "Rules that were added manually to pg_hba.conf have been overwritten.",
       Step::command("{matriarch} clear hba_overwritten:{member}",
                     "after adding the rules that you need with `hba add`"),
       with_store(hba_overwritten)},
  };
}

}  // namespace matriarch::checks
