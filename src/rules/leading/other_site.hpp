// The rules for a cluster that is paired with another site: when it must have no primary.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// The other site has been promoted.
bool is_superseded(const Situation& s);

// For the lock holder.
Rule close_site_verdict();
Rule stay_down_for_other_site_verdict();
Rule stay_standby_for_other_site_verdict();
Rule lacks_wal_of_other_site_verdict();
Rule end_consent_duty();
Rule forget_sync_of_site_duty();

}  // namespace matriarch::rules
