// Polls the other site, and updates this site's configuration accordingly (machines/site_pair.hpp). The leader polls
// every second. The other members poll too, less often, since the leader alone may be cut off.
#pragma once

#include <deque>

#include "agent/alarm.hpp"
#include "model/other_site.hpp"
#include "operations/driver/services.hpp"
#include "operations/machines/site_pair.hpp"
#include "ports/journal.hpp"

namespace matriarch::operations {

class Liaison {
 public:
  // `on_asked` is called once the other site has replied and the resulting changes are in the store; or once it has
  // been unreachable for some seconds; or at once if there is no other site.
  Liaison(std::shared_ptr<ServicesWithStore> services, ports::Journal& journal, std::function<void()> on_asked);

  // Never ends.
  boost::asio::awaitable<void> run();
  void note_change_of_store();
  // Returns nothing before the first poll, or if there is no other site.
  std::optional<model::OtherSiteSeen> seen() const;

 private:
  boost::asio::awaitable<void> look(View own);
  // Returns null if no member has replied.
  boost::asio::awaitable<View> ask_other_site(model::OtherSite other, std::optional<Forgotten>& forgotten);
  // Returns whether the change has made `own` out of date, or `own` must not be acted on.
  boost::asio::awaitable<bool> configure(View own, json::object wanted);
  boost::asio::awaitable<std::optional<model::Lsn>> position_of_leader(View site);
  boost::asio::awaitable<void> measure(View own, View theirs);
  void note_asked();

  std::shared_ptr<ServicesWithStore> services_;
  ports::Journal& journal_;
  std::function<void()> on_asked_;  // empty once it has been called
  agent::Alarm alarm_;
  model::Revision configuration_;  // at the last poll
  std::optional<model::Instant> first_asked_at_, heard_at_;
  std::string via_;  // the member that replied last
  std::optional<model::OtherSiteSeen> seen_;
  // The primary site's WAL positions that the standby site has not reached yet, each with the time it was seen.
  std::deque<std::pair<model::Instant, model::Lsn>> missing_;
};

}  // namespace matriarch::operations
