#include "operations/driver/held_key.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "model/held.hpp"
#include "model/version.hpp"
#include "operations/driver/services.hpp"

namespace matriarch::operations {
namespace {

constexpr model::Milliseconds kHeldKeyLasts{10'000}, kBetweenRenewals{2'000};

// Patroni has no concept of a held member. The tags keep Patroni from choosing this member for any role.
json::object held_document(const model::Settings& settings, bool is_promoted) {
  return {{"api_url", settings.restapi.api_url()},
          {"state", model::kHeld},
          {"promoted_by_hand", is_promoted},
          {"role", "uninitialized"},
          {"version", model::kPatroniVersion},
          {"matriarch_version", model::kVersion},
          {"tags", json::object{{"nofailover", true}, {"nosync", true}, {"nostream", true}, {"noloadbalance", true}}}};
}

}  // namespace

boost::asio::awaitable<void> keep_held_key(HeldMember member) {
  const model::MemberName me = member.settings->name;
  for (model::SessionToken session;;) {
    const bool is_new = !session.valid();
    auto request = is_new ? member.leases.open_session(kHeldKeyLasts, kForStore)
                          : member.leases.renew(session, me, false, kForStore);
    const auto grant = co_await boost::asio::co_spawn(member.of_leases, std::move(request), boost::asio::use_awaitable);
    if (grant || grant.error().failure == ports::StoreFailure::kLost)
      session = grant ? grant->session : model::SessionToken();
    bool is_promoted = false;
    if (member.runs_as_primary) is_promoted = co_await member.runs_as_primary();
    const View view = member.records.view();
    const model::Member* key = view ? view->find(me) : nullptr;
    bool is_there = grant.has_value();
    if (grant && (is_new || key == nullptr || !model::is_held(*key) || key->notes.promoted_by_hand != is_promoted)) {
      const auto published =
          co_await member.records.publish_member(me, held_document(*member.settings, is_promoted), session, kForStore);
      is_there = published.has_value();
    }
    co_await member.clock.sleep_until(member.clock.now() + (is_there ? kBetweenRenewals : kBetweenRenewals / 4));
  }
}

}  // namespace matriarch::operations
