#include "client/drain.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "checks/protection.hpp"
#include "client/configuring/config_write.hpp"
#include "client/member_steps.hpp"
#include "client/turn.hpp"
#include "model/json_fields.hpp"
#include "model/json_merge.hpp"

namespace matriarch::client {
namespace {

using namespace std::chrono_literals;

class Drain : HostTurn {
 public:
  Drain(Client& client, Requests& requests, std::string cluster, model::Milliseconds patience = {},
        model::Milliseconds warm_within = {})
      : HostTurn(client, requests, std::move(cluster)), deadline_(now() + patience), warm_within_(warm_within) {}

  void begin(const std::function<boost::json::object()>& note) {
    const Facts facts = look();
    if (!facts.store_answered()) throw Failure{"cannot read the cluster: " + facts.store_error};
    if (const std::string why = checks::why_indispensable(facts, name_); !why.empty())
      throw Failure{fmt::format("writes would stop without {}: {}", name_, why)};
    if (const MemberFacts* own = facts.find(name_); own != nullptr && own->live.state == "running") {
      if (const std::string why = checks::why_would_not_start(name_, own->live); !why.empty())
        throw Failure{why + ". Fix that first; `status` shows the next step"};
    }
    if (requests_.is_dry_run() && leads(facts)) tell_unlogged_tables(client_, facts.cluster);
    if (requests_.is_dry_run()) return say_what_would_be(facts);
    const boost::json::object had = own_note(facts.cluster);
    const bool is_operators = !had.empty() && !had.contains("booted_at");  // only an operator ends such a note
    if (!is_operators) take_turn(note);
    client_.tell_if_interrupted(
        "This member stays in maintenance until its host reboots, or until you run `drain --end`\n");
    try {
      await([this](const Facts& seen) { return hand_over(seen); });
    } catch (const Failure&) {
      if (had.empty()) say(failure_of([this] { end(); }));
      throw;
    }
    requests_.details["may_go_down"] = true;
    client_.tell("{} is drained, and its host can be shut down. Maintenance ends {}when you run `{} drain --end`.",
                 name_, facts.find(name_) != nullptr && !is_operators ? "when the host has rebooted, or " : "",
                 client_.invocation());
  }

  void end() {
    const auto view = client_.read(cluster_);
    if (own_note(*view).empty()) return say(name_ + " is not drained");
    if (requests_.only_says("PUT", "config")) return;
    write_configuration(client_, cluster_, *view, with_note(*view, std::nullopt));
    say(name_ + " is no longer drained");
  }

 private:
  using Moment = std::chrono::steady_clock::time_point;
  static Moment now() { return std::chrono::steady_clock::now(); }

  boost::json::object own_note(const model::Cluster& view) const {
    const auto document = view.configuration();
    return model::object_at(model::object_at(model::object_at(document, "matriarch"), "maintenance"), name_);
  }

  boost::json::object with_note(const model::Cluster& view, const std::optional<boost::json::object>& note) const {
    boost::json::object document = view.configuration();
    model::merge_patch(document, maintenance_patch(view, name_, note));
    return document;
  }

  void await(const Step& step) {
    const auto left = std::chrono::ceil<model::Milliseconds>(deadline_ - now());
    if (const std::string why = HostTurn::await(client_.waiting(left, 500ms), step); !why.empty())
      throw Failure{fmt::format("timed out waiting to drain {}: {}", name_, why), 4};
  }

  std::string obstacle(const Facts& facts) const {
    const checks::Judgement judgement = checks::judge(facts, client_.program_in_advice());
    std::string why = checks::why_not_whole(facts, judgement, name_);
    if (!why.empty() || !leads(facts)) return why;
    why = checks::why_no_standby_is_fit(facts.members, *facts.leader());
    return why.empty() ? checks::why_primary_must_stay(judgement) : why;
  }

  void say_what_would_be(const Facts& facts) {
    const std::string why = obstacle(facts);
    requests_.details["waits_for"] = why.empty() ? boost::json::value() : boost::json::value(why);
    if (!why.empty()) throw Failure{fmt::format("{} would have to wait: {}", name_, why), 4};
    client_.tell("{} would {}be ready for shutdown. Nothing was changed.", name_,
                 leads(facts) ? "switch over to a standby, and then " : "");
  }

  // A primary lets every waiting standby go first. That way the primary moves only once, to a host that is done.
  void take_turn(const std::function<boost::json::object()>& note) {
    constexpr auto kStandbysFirst = 3s;
    Moment hindered_at = now();
    await([&](const Facts& facts) -> std::string {
      if (std::string why = obstacle(facts); !why.empty()) return hindered_at = now(), why;
      if (leads(facts) && now() < std::min(hindered_at + kStandbysFirst, deadline_))
        return "standbys that are waiting to drain go first";
      return write_note(facts, with_note(facts.cluster, note()));
    });
  }

  std::string hand_over(const Facts& facts) {
    if (facts.store_answered() && own_note(facts.cluster).empty())
      throw Failure{"the maintenance of " + name_ + " was ended while the drain was in progress"};
    if (std::string why = obstacle(facts); !why.empty()) return why;
    if (leads(facts))
      return give_primary_away(facts,
                               std::min(warm_within_, std::chrono::ceil<model::Milliseconds>(deadline_ - now()) / 2));
    const auto& confirming = facts.cluster.sync.voters;
    if (confirming.contains(model::MemberName(name_))) return "this member is still a synchronous standby";
    const bool another_could = std::ranges::any_of(facts.members, [&](const MemberFacts& member) {
      return member.name != name_ && !facts.leads(member) && member.live.streams() && !member.stored.tags.nosync() &&
             !member.stored.tags.nofailover();
    });
    if (facts.cluster.sync.active() && confirming.empty() && another_could)
      return "no other standby is synchronous yet";
    return leads_store() ? "this member is still the store's leader" : "";
  }

  // The store's leadership follows the primary automatically. If it cannot, the store transfers it when it stops.
  bool leads_store() {
    constexpr auto kFollowsWithin = 5s;
    if (!client_.settings().uses_embedded_store()) return false;
    if (!store_is_awaited_since_) store_is_awaited_since_ = now();
    const auto members = client_.store_members();
    const checks::StoreMember* own = members ? members->find(name_) : nullptr;
    const bool leads = own != nullptr && own->leads;
    if (!leads || now() < *store_is_awaited_since_ + kFollowsWithin) return leads;
    say("This member is still the store's leader, and will transfer the leadership when its service stops.");
    return false;
  }

  Moment deadline_;
  model::Milliseconds warm_within_;
  std::optional<Moment> store_is_awaited_since_;
};

}  // namespace

boost::json::object maintenance_patch(const model::Cluster& cluster, const std::string& member,
                                      const std::optional<boost::json::object>& note) {
  if (note) return {{"matriarch", {{"maintenance", {{member, *note}}}}}};
  // Remove the sections that would be left empty.
  const boost::json::object& ours = cluster.config->document.at("matriarch").get_object();
  if (ours.at("maintenance").get_object().size() > 1) return {{"matriarch", {{"maintenance", {{member, nullptr}}}}}};
  if (ours.size() > 1) return {{"matriarch", {{"maintenance", nullptr}}}};
  return {{"matriarch", nullptr}};
}

void drain(Client& client, Requests& requests, const std::function<boost::json::object()>& note,
           model::Milliseconds patience, model::Milliseconds warm_within) {
  Drain(client, requests, requests.cluster(), patience, warm_within).begin(note);
}

void end_drain(Client& client, Requests& requests) {
  Drain(client, requests, requests.cluster()).end();
}

}  // namespace matriarch::client
