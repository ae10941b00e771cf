// What `drain` and `migrate` share. Each is run on every host, and the hosts take turns by a note in the dynamic
// configuration. That is written only over the version that was judged, so two hosts cannot both find it free.
#pragma once

#include <functional>
#include <string>

#include "client/client.hpp"
#include "client/facts.hpp"
#include "client/requests.hpp"
#include "client/successor.hpp"

namespace matriarch::client {

class HostTurn {
 protected:
  // Does what can be done now, and names what it waits for. Empty: it is done.
  using Step = std::function<std::string(const Facts&)>;

  HostTurn(Client& client, Requests& requests, std::string cluster)
      : client_(client), requests_(requests), cluster_(std::move(cluster)), name_(client.settings().name.text) {}

  Facts look() { return gather(client_, cluster_, kProbe); }
  bool leads(const Facts& facts) const { return facts.cluster.is_led_by(model::MemberName(name_)); }
  void say(const std::string& text);
  // Returns what it still waited for at the end of `wait`.
  std::string await(system::Wait wait, const Step& step);
  // Returns why it could not be written.
  std::string write_note(const Facts& judged, const boost::json::object& document);
  // A switchover to whichever standby is best; returns what to wait for next. Throws Failure unless it is confirmed:
  // behind a slow stop it may still happen then. REQUIRES: somebody leads.
  std::string give_primary_away(const Facts& facts, model::Milliseconds warm_within = kWarmWithin);

  Client& client_;
  Requests& requests_;
  std::string cluster_, name_;

 private:
  std::string said_;
};

}  // namespace matriarch::client
