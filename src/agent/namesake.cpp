#include "agent/namesake.hpp"

#include "agent/keeper.hpp"

namespace matriarch::agent {

namespace asio = boost::asio;
using model::Milliseconds;

namespace {
constexpr Milliseconds kLastProcessEndsWithin{5000}, kAskAgainAfter{250}, kPatience{3000};
}  // namespace

// The member key with our name, unless it has our own session: such a key was written by this node's previous agent.
const model::Member* Namesake::key_of_another(const model::MemberName& me) const {
  const auto view = world_.store.view();
  const model::Member* key = view ? view->find(me) : nullptr;
  if (!key || key->api_url.empty()) return nullptr;
  return key->session != 0 && key->session == world_.board.lease().session.value ? nullptr : key;
}

asio::awaitable<bool> Namesake::answers(model::MemberName me, std::string api_url) const {
  ports::PeerAddress address{.name = std::move(me), .api_url = std::move(api_url)};
  co_return co_await world_.peers.another_answers(std::move(address), kPatience);
}

// A leader key with our name and no member key is also a sign. We then look for its holder at our own API address,
// which a copied file contains too.
std::string Namesake::address_of_another(const model::Settings& settings) const {
  if (const model::Member* key = key_of_another(settings.name)) return key->api_url;
  const auto view = world_.store.view();
  return view && view->is_led_by(settings.name) && !view->find(settings.name) ? settings.restapi.api_url() : "";
}

// The address is polled until it stops answering, whatever happens to the keys meanwhile.
asio::awaitable<bool> Namesake::runs_already(std::shared_ptr<const model::Settings> settings) const {
  const auto patience = world_.clock.now() + kLastProcessEndsWithin;
  const std::string api_url = address_of_another(*settings);
  if (api_url.empty()) co_return false;
  for (;;) {
    const bool is_there = co_await answers(settings->name, api_url);
    if (!is_there || world_.clock.now() >= patience) co_return is_there;
    co_await world_.clock.sleep_until(world_.clock.now() + kAskAgainAfter);
  }
}

bool Namesake::may_be_there(const model::Settings& settings) const {
  const auto lease = world_.board.lease();
  return lease.session.valid() && !lease.holds(world_.clock.now()) && key_of_another(settings.name) != nullptr;
}

asio::awaitable<bool> Namesake::goes_first(std::shared_ptr<const model::Settings> settings) const {
  const model::Member* key = key_of_another(settings->name);
  if (!key) co_return false;
  const std::string api_url = key->api_url;
  const bool is_there = co_await answers(settings->name, api_url);
  const auto view = world_.store.view();
  const bool leads = view && view->is_led_by(settings->name);
  co_return is_there && !world_.board.lease().holds(world_.clock.now()) &&
      (leads || api_url <= settings->restapi.api_url());
}

}  // namespace matriarch::agent
