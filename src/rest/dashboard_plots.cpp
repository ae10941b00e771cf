#include "rest/dashboard_plots.hpp"

#include "model/json_text.hpp"

namespace matriarch::rest {
namespace {

constexpr model::Milliseconds kSeriesComesWithin{1500}, kSeriesLasts{2000};

std::vector<ports::PeerAddress> other_members_of(const Reading& reading) {
  std::vector<ports::PeerAddress> others;
  const auto* cluster = reading.last_known_cluster();
  if (!cluster) return others;
  for (const auto& [name, member] : cluster->members) {
    if (name != reading.settings->name) others.push_back({name, member.api_url});
  }
  return others;
}

}  // namespace

boost::asio::awaitable<Answer> Plots::of_all(Reading reading) {
  boost::json::object all;
  all[reading.settings->name.text] = series_.document(reading);
  if (read_peers_ && reading.now >= ask_again_at_) {
    ask_again_at_ = reading.now + kSeriesLasts;
    auto asking = read_peers_(other_members_of(reading), std::string(kOwn), kSeriesComesWithin);
    of_others_ = co_await std::move(asking);
    answered_for_ = reading.now;
  }
  for (const auto& [name, body] : of_others_) {
    // Patroni answers a path that it does not know with its status.
    auto series = model::read_json(body);
    if (!series || !series->is_object() || !series->get_object().contains("samples")) continue;
    series->get_object()["age"] = std::chrono::duration<double>(reading.now - answered_for_).count();
    all[name.text] = std::move(*series);
  }
  co_return document(200, all);
}

}  // namespace matriarch::rest
