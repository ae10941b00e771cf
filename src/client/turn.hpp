// What `drain` and `migrate` share. Each runs on every host, and the hosts take turns through a note in the dynamic
// configuration. The note is written only over the version that was checked, so two hosts cannot both find the turn
// free.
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
  // Does what can be done now, and returns what it is waiting for; empty when it is done.
  using Step = std::function<std::string(const Facts&)>;

  HostTurn(Client& client, Requests& requests, std::string cluster)
      : client_(client), requests_(requests), cluster_(std::move(cluster)), name_(client.settings().name.text) {}

  Facts look() { return gather(client_, cluster_, kProbe); }
  bool leads(const Facts& facts) const { return facts.cluster.is_led_by(model::MemberName(name_)); }
  void say(const std::string& text);
  // Returns what the step was still waiting for when `wait` ran out.
  std::string await(system::Wait wait, const Step& step);
  // Returns why the note could not be written; empty on success.
  std::string write_note(const Facts& judged, const boost::json::object& document);
  // Switches over to the best standby, and returns what to wait for next. Throws Failure unless the switchover is
  // confirmed, although it may still happen after a slow shutdown. REQUIRES: the cluster has a leader.
  std::string give_primary_away(const Facts& facts, model::Milliseconds warm_within = kWarmWithin);

  Client& client_;
  Requests& requests_;
  std::string cluster_, name_;

 private:
  std::string said_;
};

}  // namespace matriarch::client
