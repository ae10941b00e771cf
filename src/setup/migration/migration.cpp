#include "setup/migration/migration.hpp"

#include <fmt/format.h>
#include <filesystem>

#include "client/turn.hpp"
#include "host/node_service.hpp"
#include "host/own_unit.hpp"
#include "host/systemd.hpp"
#include "model/json_fields.hpp"
#include "routers/quoting.hpp"
#include "setup/migration/first_login.hpp"
#include "setup/migration/review.hpp"

namespace matriarch::setup {
namespace {

using namespace std::chrono_literals;

using checks::Software;
using host::PatroniUnit;

class Migration : client::HostTurn {
 public:
  Migration(Client& client, client::Requests& requests, PatroniUnit unit, Software to, model::Milliseconds patience)
      : HostTurn(client, requests, client.cluster_name(std::nullopt)),
        unit_(std::move(unit)),
        to_(to),
        patience_(patience) {}

  void run() {
    const Facts facts = look();
    const bool is_done = unit_.runs == (to_ == Software::kMatriarch ? Runs::kMatriarch : Runs::kPatroni);
    const bool has_rest = checks::migrating_member(facts) == name_ || (to_ == Software::kPatroni && unit_.has_drop_in);
    if (const MemberFacts* own = facts.find(name_); own != nullptr && !is_done && to_ == Software::kMatriarch)
      unit_.says_master = is_before_patroni_4(*own);
    requests_.details["unit"] = unit_.name;
    requests_.details["changed"] = !requests_.is_dry_run() && (!is_done || has_rest);
    if (is_done && !has_rest) return say(fmt::format("{} already runs {}", name_, to_text(to_)));
    if (requests_.is_dry_run()) return say_what_would_be(facts, unit_.name);
    client_.tell_if_interrupted("Repeat this command to continue. Other hosts may be waiting for it to finish.\n");
    if (!is_done && unit_.runs != Runs::kNothing) make_ready();
    if (!is_done) switch_program();
    if (is_done && to_ == Software::kPatroni) must(host::remove_drop_in(unit_));
    await(fmt::format("{} is not working under {} yet. See `journalctl -u {}`, then repeat this command{}", name_,
                      to_text(to_), unit_.name, to_ == Software::kMatriarch ? ", or run `matriarch migrate back`" : ""),
          [this](const Facts& seen) { return why_not_arrived(seen); });
    end_turn();
    say_what_is_left(look());
  }

  // The unit has no name once it is retired, and runs nothing once the node's own unit has taken over.
  void finish() {
    const Facts facts = look();
    const bool has_rest = !unit_.name.empty() || checks::migrating_member(facts) == name_;
    const std::string service = host::service_of(cluster_);
    requests_.details["unit"] = service + ".service";
    requests_.details["changed"] = !requests_.is_dry_run() && has_rest;
    if (!has_rest) {
      say(fmt::format("{} already runs {}", name_, to_text(to_)));
      if (give_login()) end_turn();
      return;
    }
    if (requests_.is_dry_run()) return say_what_would_be(facts, service);
    client_.tell_if_interrupted("Repeat this command to continue. Other hosts may be waiting for it to finish.\n");
    if (unit_.runs == Runs::kMatriarch) {
      make_ready();
      say(fmt::format("{} is replacing {}", service, unit_.name));
      const auto switched = host::switch_to_own_unit(unit_, client_.settings(), file_without_patroni(unit_));
      if (!switched) give_up(switched.error(), Software::kMatriarch);
    }
    if (!unit_.name.empty()) must(host::retire(unit_, cluster_));
    await(fmt::format("{} is not working yet. See `journalctl -u {}`, then repeat this command", name_, service),
          [this](const Facts& seen) { return why_not_arrived(seen); });
    give_login();
    end_turn();
    client_.tell(
        "The node's configuration file is now {}, and its unit is {}. You can remove Patroni's package from this host.",
        host::Files(cluster_).configuration, service);
    say_what_is_left(look());
  }

 private:
  using Runs = PatroniUnit::Runs;

  void await(const std::string& or_else, const Step& step) {
    if (const std::string why = HostTurn::await(client_.waiting(patience_, 1s), step); !why.empty())
      throw Failure{fmt::format("{} ({})", or_else, why), 4};
  }

  // Takes or releases this host's turn. Returns the reason if the write failed.
  std::string write_turn(const Facts& facts, bool is_taken) {
    if (!facts.store_answered()) return "the store cannot be read: " + facts.store_error;
    if ((checks::migrating_member(facts) == name_) == is_taken) return {};
    boost::json::object document = facts.configuration(), ours = model::object_at(document, "matriarch");
    ours.erase("migration");
    if (is_taken) ours["migration"] = name_;
    document.erase("matriarch");
    if (!ours.empty()) document["matriarch"] = ours;
    return write_note(facts, document);
  }

  void end_turn() {
    await("could not release the migration lock (matriarch.migration): repeat this command",
          [this](const Facts& facts) { return write_turn(facts, false); });
  }

  // The last host to finish enables authentication. Returns whether this host took the turn for that, in which case it
  // still holds it.
  bool give_login() {
    FirstLogin login(client_, requests_, cluster_, patience_);
    if (!login.is_due()) return false;
    if (requests_.is_dry_run()) {
      say("Would enable authentication for the REST API. Nothing was changed.");
      return false;
    }
    await("authentication was not enabled for the REST API", [this](const Facts& facts) {
      const std::string other = checks::migrating_member(facts);
      return other.empty() || other == name_ ? write_turn(facts, true) : "waiting for the migration of " + other;
    });
    if (login.is_due()) login.give();  // unless the previous host has done it meanwhile
    return true;
  }

  // Afterwards it is this member's turn, and it is a standby or the cluster is paused.
  void make_ready() {
    const bool had_turn = checks::migrating_member(look()) == name_;
    try {
      await(name_ + " was not migrated", [this](const Facts& facts) -> std::string {
        if (std::string why = checks::why_must_wait(facts, name_, to_); !why.empty()) return why;
        if (std::string why = write_turn(facts, true); !why.empty()) return why;
        return leads(facts) && !checks::dynamic_of(facts).pause ? switch_over(facts) : "";
      });
    } catch (const Failure&) {
      if (const std::string why = had_turn ? "" : write_turn(look(), false); !why.empty()) say(why);
      throw;
    }
  }

  std::string switch_over(const Facts& facts) {
    if (std::exchange(has_switched_, true))
      throw Failure{name_ + " became the primary again after its switchover, and was not migrated"};
    return give_primary_away(facts);
  }

  // Returns the reason if the program did not start. systemd reports Patroni as started at once, so wait until Patroni
  // responds.
  std::string start(Software software) {
    constexpr auto kAnswersWithin = 90s;
    say(fmt::format("restarting {} with {}", unit_.name, to_text(software)));
    std::vector<std::string> command{std::filesystem::read_symlink("/proc/self/exe"), "run"};
    if (!unit_.source.path.empty()) command.push_back(unit_.source.path);
    const auto started = software == Software::kPatroni ? host::switch_to_patroni(unit_)
                                                        : host::switch_to_matriarch(unit_, routers::unit_line(command));
    if (!started || software == Software::kMatriarch) return started ? "" : started.error();
    for (auto wait = client_.waiting(kAnswersWithin, 1s); !answers_as(look(), software);) {
      if (host::has_ended(unit_)) return "it exited";
      if (!wait.again()) return "it is not responding";
    }
    must(host::remove_drop_in(unit_));
    return {};
  }

  // If the other program does not start, the former program is started again.
  void switch_program() {
    const Software wanted = to_;
    const std::string why = start(wanted);
    if (why.empty()) return;
    to_ = wanted == Software::kPatroni ? Software::kMatriarch : Software::kPatroni;
    const std::string failure =
        fmt::format("{} did not start ({}): see `journalctl -u {}`", to_text(wanted), why, unit_.name);
    if (!start(to_).empty()) throw Failure{fmt::format("{}. {} could not be restarted either", failure, to_text(to_))};
    give_up(fmt::format("{}. {} is running {} again", failure, name_, to_text(to_)), to_);
  }

  // The turn ends once the member works as before.
  [[noreturn]] void give_up(const std::string& failure, Software former) {
    to_ = former;
    await(failure, [this](const Facts& facts) { return why_not_arrived(facts); });
    end_turn();
    requests_.details["changed"] = false;
    throw Failure{failure};
  }

  bool answers_as(const Facts& facts, Software software) const {
    const MemberFacts* own = facts.find(name_);
    return own != nullptr && own->live.there && checks::runs(*own, software);
  }

  std::string why_not_arrived(const Facts& facts) const {
    const MemberFacts* own = facts.find(name_);
    if (!answers_as(facts, to_) || !own->stored.is_running()) {
      const std::string complaint = own != nullptr ? complaint_in(own->live) : "";
      return complaint.empty() ? name_ + " is still starting" : name_ + ": " + complaint;
    }
    return checks::why_not_settled(facts);
  }

  void say_what_would_be(const Facts& facts, const std::string& unit) {
    const std::string why = checks::why_must_wait(facts, name_, to_);
    requests_.details["waits_for"] = model::or_null(why);
    if (!why.empty()) say("The command would wait: " + why);
    say(fmt::format("{} would run {} in {}: {}. Nothing was changed.", name_,
                    to_text(to_ == Software::kPatroni ? to_ : Software::kMatriarch), unit,
                    what_happens_to(facts, name_)));
  }

  void say_what_is_left(const Facts& facts) {
    const std::vector<std::string> left = checks::left_to_move(facts, to_);
    requests_.details["left"] = boost::json::array(left.begin(), left.end());
    const char* then = checks::dynamic_of(facts).pause ? " To end the pause, run: matriarch resume"
                       : to_ == Software::kMatriarch
                           ? " To see which features you can enable now, run: matriarch doctor"
                           : "";
    client_.tell("{} runs {}. {}", name_, to_text(to_),
                 left.empty() ? fmt::format("So do all other members of {}.{}", cluster_, then)
                              : fmt::format("Still to migrate: {}", fmt::join(left, ", ")));
  }

  PatroniUnit unit_;
  Software to_;
  model::Milliseconds patience_;
  bool has_switched_ = false;
};

}  // namespace

std::string what_happens_to(const Facts& facts, const std::string& name) {
  if (checks::dynamic_of(facts).pause) return "PostgreSQL keeps running, because the cluster is paused";
  const MemberFacts* member = facts.find(name);
  return member != nullptr && facts.leads(*member) ? "a switchover, then its PostgreSQL restarts as a standby"
                                                   : "its PostgreSQL restarts";
}

void migrate(Client& client, client::Requests& requests, const host::PatroniUnit& unit, checks::Software to,
             model::Milliseconds patience) {
  Migration migration(client, requests, unit, to, patience);
  to == Software::kInOwnUnit ? migration.finish() : migration.run();
}

}  // namespace matriarch::setup
