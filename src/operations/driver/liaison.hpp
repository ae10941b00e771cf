// A member's contact with the other site, by which it brings the configuration up to date (tables/site_pair.hpp).
// The leader asks every second. The others ask too, though seldom, since the leader alone may be cut off.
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
  // `on_asked` is called once the other site has answered, and what follows from that is in the store; or once it has
  // been silent for some seconds; or at once if there is none.
  Liaison(std::shared_ptr<ServicesWithStore> services, ports::Journal& journal, std::function<void()> on_asked);

  // Never ends.
  boost::asio::awaitable<void> run();
  void note_change_of_store();
  // Nothing: it has not asked yet, or there is no other site.
  std::optional<model::OtherSiteSeen> seen() const;

 private:
  boost::asio::awaitable<void> look(View own);
  // Null: nobody has answered.
  boost::asio::awaitable<View> ask_other_site(model::OtherSite other, std::optional<Forgotten>& forgotten);
  // Returns whether `own` is out of date by that, or must not be acted on.
  boost::asio::awaitable<bool> configure(View own, json::object wanted);
  boost::asio::awaitable<std::optional<model::Lsn>> position_of_leader(View site);
  boost::asio::awaitable<void> measure(View own, View theirs);
  void note_asked();

  std::shared_ptr<ServicesWithStore> services_;
  ports::Journal& journal_;
  std::function<void()> on_asked_;  // empty once it has been called
  agent::Alarm alarm_;
  model::Revision configuration_;  // at the last look
  std::optional<model::Instant> first_asked_at_, heard_at_;
  std::string via_;  // who has answered last
  std::optional<model::OtherSiteSeen> seen_;
  // When the site that leads was where, as far as the other one has not come there.
  std::deque<std::pair<model::Instant, model::Lsn>> missing_;
};

}  // namespace matriarch::operations
