// What `drain` and `migrate` share. Each is run on every host, and the hosts take turns by a note in the dynamic
// configuration. That is written only over the version that was judged, so two hosts cannot both find it free.
#pragma once

#include <functional>
#include <string>

#include "ctl/reaching/facts.hpp"
#include "ctl/tally.hpp"

namespace matriarch::ctl {

class HostTurn {
 protected:
  // Does what can be done now, and names what it waits for. Empty: it is done.
  using Step = std::function<std::string(const Facts&)>;

  HostTurn(Context& context, Tally& tally, std::string cluster)
      : context_(context), tally_(tally), cluster_(std::move(cluster)), name_(context.settings().name.text) {}

  Facts look() { return gather(context_, cluster_, kProbe); }
  bool leads(const Facts& facts) const { return facts.cluster.is_led_by(model::MemberName(name_)); }
  void say(const std::string& text);
  // Returns what it still waited for at the end of `wait`.
  std::string await(system::Wait wait, const Step& step);
  // Returns why it could not be written.
  std::string write_note(const Facts& judged, const boost::json::object& document);
  // A switchover to whichever standby is best; returns what to wait for next. Throws Failure unless it is confirmed:
  // behind a slow stop it may still happen then. REQUIRES: somebody leads.
  std::string give_primary_away(const Facts& facts);

  Context& context_;
  Tally& tally_;
  std::string cluster_, name_;

 private:
  std::string said_;
};

}  // namespace matriarch::ctl
