// migrate check, move, back and finish: this host changes between Patroni and Matriarch
// (docs/migrating-from-patroni.md).
//
// A host takes its turn by writing its name over a configuration that has nobody's, so two never go together. The turn
// does not expire: Patroni forgets a member that stays away, and the next host would find the cluster whole without it.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>
#include <filesystem>

#include "checks/migration.hpp"
#include "ctl/asking/durations.hpp"
#include "ctl/asking/interrupt.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/migration/first_login.hpp"
#include "ctl/migration/review.hpp"
#include "ctl/nodes/new_node.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/turn.hpp"
#include "host/own_unit.hpp"
#include "host/patroni_unit.hpp"
#include "host/systemd.hpp"
#include "model/json_fields.hpp"
#include "routers/quoting.hpp"

namespace matriarch::ctl {
namespace {

using namespace std::chrono_literals;
using checks::Software;
using host::PatroniUnit;

// Finds Patroni's unit and enters its working directory, so that relative paths mean what they mean to the service.
PatroniUnit enter_unit(Context& context, const std::optional<std::string>& wanted) {
  require_root(context.command());
  std::vector<PatroniUnit> units = must(host::patroni_units());
  std::vector<std::string> names;
  std::ranges::transform(units, std::back_inserter(names), &PatroniUnit::name);
  if (wanted)
    std::erase_if(units, [&](const auto& unit) { return unit.name != *wanted && unit.name != *wanted + ".service"; });
  if (const auto file = names.empty() ? host::existing_node() : std::nullopt)
    throw Failure{
        fmt::format("this host's node runs in Matriarch's own unit, with {}. The way back to Patroni is in "
                    "/usr/share/doc/matriarch/migrating-from-patroni.md",
                    *file)};
  if (names.empty())
    throw Failure{
        "no unit of systemd runs Patroni on this host. Start it, or see "
        "/usr/share/doc/matriarch/reference/migrating-by-hand.md"};
  if (units.size() != 1) throw Failure{fmt::format("say with --unit which one is meant: {}", fmt::join(names, ", "))};
  const PatroniUnit& unit = units.front();
  if (unit.runs == PatroniUnit::Runs::kMatriarch && !unit.has_drop_in)
    throw Failure{unit.name +
                  " runs Matriarch, but `migrate move` has not set that up: see "
                  "/usr/share/doc/matriarch/reference/migrating-by-hand.md"};
  if (!unit.directory.empty()) std::filesystem::current_path(unit.directory);
  return unit;
}

bool has_obstacle(const Remarks& remarks) {
  return std::ranges::count(remarks, Remark::Weight::kObstacle, &Remark::weight) > 0;
}

void print_remarks(Context& context, const Remarks& remarks, Remark::Weight least) {
  for (const auto& [topic, weight, text] : remarks) {
    const char* mark = weight == Remark::Weight::kObstacle ? "STOP" : weight == Remark::Weight::kNote ? "note" : "ok";
    if (weight >= least) fmt::print(context.progress(), "  {:<4}  {:<9}  {}\n", mark, topic, text);
  }
}

// The facts are there unless the unit's own obstacles hide the cluster.
std::pair<Remarks, std::optional<Facts>> review_for_matriarch(Context& context, const PatroniUnit& unit) {
  Remarks remarks = review_unit(unit);
  if (has_obstacle(remarks)) return {remarks, std::nullopt};
  context.load(unit.source);
  Facts facts = gather(context, context.cluster_name(std::nullopt), kProbe);
  std::ranges::move(review_move(context, unit, facts), std::back_inserter(remarks));
  const bool is_left = !has_obstacle(remarks) && unit.runs == PatroniUnit::Runs::kPatroni;
  if (std::string why = is_left ? checks::why_cannot_move(facts, context.settings().name.text) : ""; !why.empty())
    remarks.push_back({"cluster", Remark::Weight::kObstacle, std::move(why)});
  return {remarks, facts};
}

std::string what_happens_to(const Facts& facts, const std::string& name) {
  if (checks::dynamic_of(facts).pause) return "PostgreSQL goes on, since the cluster is paused";
  const MemberFacts* member = facts.find(name);
  return member != nullptr && facts.leads(*member) ? "a switchover, then its PostgreSQL restarts as a standby"
                                                   : "its PostgreSQL restarts";
}

class Migration : HostTurn {
 public:
  Migration(Context& context, Tally& tally, PatroniUnit unit, Software to, model::Milliseconds patience)
      : HostTurn(context, tally, context.cluster_name(std::nullopt)),
        unit_(std::move(unit)),
        to_(to),
        patience_(patience) {}

  void run() {
    const Facts facts = look();
    const bool is_done = unit_.runs == (to_ == Software::kMatriarch ? Runs::kMatriarch : Runs::kPatroni);
    const bool has_rest = checks::migrating_member(facts) == name_ || (to_ == Software::kPatroni && unit_.has_drop_in);
    if (const MemberFacts* own = facts.find(name_); own != nullptr && !is_done && to_ == Software::kMatriarch)
      unit_.says_master = is_before_patroni_4(*own);
    tally_.details["unit"] = unit_.name;
    tally_.details["changed"] = !tally_.is_dry_run() && (!is_done || has_rest);
    if (is_done && !has_rest) return say(fmt::format("{} runs {} already", name_, to_text(to_)));
    if (tally_.is_dry_run()) return say_what_would_be(facts, unit_.name);
    say_on_interrupt("Repeat this command to go on: other hosts may be waiting for it.\n");
    if (!is_done && unit_.runs != Runs::kNothing) make_ready();
    if (!is_done) switch_program();
    if (is_done && to_ == Software::kPatroni) must(host::remove_drop_in(unit_));
    await(fmt::format("{} does not work under {} yet. See `journalctl -u {}`; then repeat this command{}", name_,
                      to_text(to_), unit_.name, to_ == Software::kMatriarch ? ", or run `matriarch migrate back`" : ""),
          [this](const Facts& seen) { return why_not_arrived(seen); });
    end_turn();
    say_what_is_left(look());
  }

  // The unit has no name once it is retired. It runs nothing once the node's own has taken over.
  void finish() {
    const Facts facts = look();
    const bool has_rest = !unit_.name.empty() || checks::migrating_member(facts) == name_;
    const std::string service = host::service_of(cluster_);
    tally_.details["unit"] = service + ".service";
    tally_.details["changed"] = !tally_.is_dry_run() && has_rest;
    if (!has_rest) {
      say(fmt::format("{} runs {} already", name_, to_text(to_)));
      if (give_login()) end_turn();
      return;
    }
    if (tally_.is_dry_run()) return say_what_would_be(facts, service);
    say_on_interrupt("Repeat this command to go on: other hosts may be waiting for it.\n");
    if (unit_.runs == Runs::kMatriarch) {
      make_ready();
      say(fmt::format("{} takes the place of {}", service, unit_.name));
      const auto switched = host::switch_to_own_unit(unit_, context_.settings(), file_without_patroni(unit_));
      if (!switched) give_up(switched.error(), Software::kMatriarch);
    }
    if (!unit_.name.empty()) must(host::retire(unit_, cluster_));
    await(fmt::format("{} does not work yet. See `journalctl -u {}`; then repeat this command", name_, service),
          [this](const Facts& seen) { return why_not_arrived(seen); });
    give_login();
    end_turn();
    fmt::print(context_.out(), "Its file is {}, and its unit {}. Patroni's package can be removed from this host.\n",
               host::Files(cluster_).configuration, service);
    say_what_is_left(look());
  }

 private:
  using Runs = PatroniUnit::Runs;

  void await(const std::string& or_else, const Step& step) {
    if (const std::string why = HostTurn::await(context_.waiting(patience_, 1s), step); !why.empty())
      throw Failure{fmt::format("{} ({})", or_else, why), 4};
  }

  // Returns why it could not be written.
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
    await("the turn was not ended: repeat this command",
          [this](const Facts& facts) { return write_turn(facts, false); });
  }

  // The last host to finish does that. Returns whether it has, and then it is this host's turn.
  bool give_login() {
    FirstLogin login(context_, tally_, cluster_, patience_);
    if (!login.is_due()) return false;
    if (tally_.is_dry_run()) {
      say("The API would get a login. Nothing was changed.");
      return false;
    }
    await("the API has got no login", [this](const Facts& facts) {
      const std::string other = checks::migrating_member(facts);
      return other.empty() || other == name_ ? write_turn(facts, true) : "it is the turn of " + other;
    });
    if (login.is_due()) login.give();  // or the host whose turn it was has given one
    return true;
  }

  // Afterwards it is this member's turn, and it is a standby or the cluster is paused.
  void make_ready() {
    const bool had_turn = checks::migrating_member(look()) == name_;
    try {
      await(name_ + " was not moved", [this](const Facts& facts) -> std::string {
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
      throw Failure{name_ + " leads again after its switchover, and was not moved"};
    return give_primary_away(facts);
  }

  // Returns why it has not started. Systemd calls Patroni started at once, so that has to answer first.
  std::string start(Software software) {
    constexpr auto kAnswersWithin = 90s;
    say(fmt::format("restarting {} with {}", unit_.name, to_text(software)));
    std::vector<std::string> command{std::filesystem::read_symlink("/proc/self/exe"), "run"};
    if (!unit_.source.path.empty()) command.push_back(unit_.source.path);
    const auto started = software == Software::kPatroni ? host::switch_to_patroni(unit_)
                                                        : host::switch_to_matriarch(unit_, routers::unit_line(command));
    if (!started || software == Software::kMatriarch) return started ? "" : started.error();
    for (auto wait = context_.waiting(kAnswersWithin, 1s); !answers_as(look(), software);) {
      if (host::has_ended(unit_)) return "it has ended";
      if (!wait.again()) return "it does not answer";
    }
    must(host::remove_drop_in(unit_));
    return {};
  }

  // If the other program does not start, the former one runs again.
  void switch_program() {
    const Software wanted = to_;
    const std::string why = start(wanted);
    if (why.empty()) return;
    to_ = wanted == Software::kPatroni ? Software::kMatriarch : Software::kPatroni;
    const std::string failure =
        fmt::format("{} did not start ({}): see `journalctl -u {}`", to_text(wanted), why, unit_.name);
    if (!start(to_).empty()) throw Failure{fmt::format("{}. Neither does {}", failure, to_text(to_))};
    give_up(fmt::format("{}. {} runs {} again", failure, name_, to_text(to_)), to_);
  }

  // The turn ends once the member works as before.
  [[noreturn]] void give_up(const std::string& failure, Software former) {
    to_ = former;
    await(failure, [this](const Facts& facts) { return why_not_arrived(facts); });
    end_turn();
    tally_.details["changed"] = false;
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
      return complaint.empty() ? name_ + " starts" : name_ + ": " + complaint;
    }
    return checks::why_not_settled(facts);
  }

  void say_what_would_be(const Facts& facts, const std::string& unit) {
    const std::string why = checks::why_must_wait(facts, name_, to_);
    tally_.details["waits_for"] = or_null(why);
    if (!why.empty()) say("It would wait: " + why);
    say(fmt::format("{} would run {} in {}: {}. Nothing was changed.", name_,
                    to_text(to_ == Software::kPatroni ? to_ : Software::kMatriarch), unit,
                    what_happens_to(facts, name_)));
  }

  void say_what_is_left(const Facts& facts) {
    const std::vector<std::string> left = checks::left_to_move(facts, to_);
    tally_.details["left"] = boost::json::array(left.begin(), left.end());
    const char* then = checks::dynamic_of(facts).pause ? " End the pause: matriarch resume"
                       : to_ == Software::kMatriarch   ? " See what it can have now: matriarch doctor"
                                                       : "";
    fmt::print(context_.out(), "{} runs {}. {}\n", name_, to_text(to_),
               left.empty() ? fmt::format("So does all of {}.{}", cluster_, then)
                            : fmt::format("Still to do: {}", fmt::join(left, ", ")));
  }

  PatroniUnit unit_;
  Software to_;
  model::Milliseconds patience_;
  bool has_switched_ = false;
};

Remarks review_for_patroni(Context& context, const PatroniUnit& unit) {
  context.load(unit.source);
  if (unit.runs == PatroniUnit::Runs::kPatroni) return {};
  const Facts facts = gather(context, context.cluster_name(std::nullopt), kProbe);
  Remarks remarks = review_way_back(unit, facts);
  const bool serves = unit.runs == PatroniUnit::Runs::kMatriarch && facts.store_answered();
  if (std::string why = serves ? checks::why_cannot_move(facts, context.settings().name.text) : ""; !why.empty())
    remarks.push_back({"cluster", Remark::Weight::kObstacle, std::move(why)});
  return remarks;
}

// Patroni's unit, if it still has a part in this host's node. Loads the node's configuration.
std::pair<PatroniUnit, Remarks> review_for_own_unit(Context& context, const std::optional<std::string>& wanted) {
  require_root(context.command());
  const auto file = host::existing_node();
  const bool is_retired = file && host::migrated_units().empty();
  const PatroniUnit unit = is_retired ? PatroniUnit() : enter_unit(context, wanted);
  if (file && unit.runs == PatroniUnit::Runs::kNothing) {
    context.load(*file);
    if (host::is_active(host::service_of(context.settings().scope))) return {unit, {}};
    throw Failure{fmt::format("this host has {}, and its node does not run: systemctl start {}", *file,
                              host::service_of(context.settings().scope))};
  }
  context.load(unit.source);
  return {unit, review_finish(context, unit, gather(context, context.cluster_name(std::nullopt), kProbe))};
}

int migrate_to(Software to, Context& context, Words words) {
  std::optional<std::string> wanted, timeout;
  Arguments arguments(context);
  arguments.option("--unit", wanted, "Which of several units of Patroni on this host", "NAME")
      .option("--timeout", timeout, "How long to wait for the turn, and again for the cluster (default 15min)",
              "DURATION");
  arguments.parse(std::move(words));
  const model::Milliseconds patience = duration_of(arguments, "--timeout", timeout, 15min);
  PatroniUnit unit = to == Software::kInOwnUnit ? PatroniUnit() : enter_unit(context, wanted);
  Remarks remarks;
  if (to == Software::kInOwnUnit)
    std::tie(unit, remarks) = review_for_own_unit(context, wanted);
  else if (to == Software::kPatroni)
    remarks = review_for_patroni(context, unit);
  else if (unit.runs == PatroniUnit::Runs::kMatriarch)
    context.load(unit.source);
  else
    remarks = review_for_matriarch(context, unit).first;
  print_remarks(context, remarks, to == Software::kMatriarch ? Remark::Weight::kObstacle : Remark::Weight::kNote);
  if (const auto first = std::ranges::find(remarks, Remark::Weight::kObstacle, &Remark::weight); first != remarks.end())
    throw Failure{"nothing was changed: " + first->text};
  Tally tally(context);
  return tally.carry_out(context.cluster_name(std::nullopt), [&] {
    Migration migration(context, tally, unit, to, patience);
    to == Software::kInOwnUnit ? migration.finish() : migration.run();
    return 0;
  });
}

boost::json::object check_json(Context& context, const PatroniUnit& unit, const Remarks& remarks,
                               const std::vector<std::string>& plan) {
  boost::json::object document = context.begin_document("migration", context.settings().scope);
  document.insert({{"ok", !has_obstacle(remarks)}, {"unit", unit.name}, {"file", or_null(unit.source.path)}});
  auto& listed = document["remarks"].emplace_array();
  for (const auto& [topic, weight, text] : remarks) {
    const char* kind = weight == Remark::Weight::kObstacle ? "obstacle"
                       : weight == Remark::Weight::kNote   ? "note"
                                                           : "fact";
    listed.push_back({{"topic", topic}, {"kind", kind}, {"text", text}});
  }
  document["plan"] = boost::json::array(plan.begin(), plan.end());
  return document;
}

}  // namespace

int run_migrate_check(Context& context, Words words) {
  std::optional<std::string> wanted;
  Arguments arguments(context, "",
                      "Check this host's running Patroni, and print the plan. Exit code: 0 it can move, 1 not");
  arguments.option("--unit", wanted, "Which of several units of Patroni on this host", "NAME");
  arguments.parse(std::move(words));
  const PatroniUnit unit = enter_unit(context, wanted);
  auto [remarks, facts] = review_for_matriarch(context, unit);
  if (std::string why = facts && facts->store_answered() ? checks::why_not_settled(*facts) : ""; !why.empty())
    remarks.push_back({"cluster", Remark::Weight::kObstacle, std::move(why)});
  const auto plan =
      has_obstacle(remarks) ? std::vector<std::string>() : checks::left_to_move(*facts, Software::kMatriarch);
  if (context.answers_in_json())
    context.print_json(check_json(context, unit, remarks, plan));
  else
    print_remarks(context, remarks, Remark::Weight::kFact);
  if (has_obstacle(remarks)) {
    fmt::print(context.out(), "\nMend what is marked STOP, and check again.\n");
    return 1;
  }
  fmt::print(context.out(), "\n{}\n",
             plan.empty()
                 ? "Every member runs Matriarch. See what the cluster can have now: matriarch doctor"
                 : "The plan: `matriarch migrate move` on each of these hosts. `matriarch migrate back` undoes it.");
  int number = 0;
  for (const std::string& name : plan)
    fmt::print(context.out(), "  {}. {}: {}\n", ++number, name, what_happens_to(*facts, name));
  return 0;
}

int run_migrate_move(Context& context, Words words) {
  return migrate_to(Software::kMatriarch, context, std::move(words));
}

int run_migrate_finish(Context& context, Words words) {
  return migrate_to(Software::kInOwnUnit, context, std::move(words));
}

int run_migrate_back(Context& context, Words words) {
  return migrate_to(Software::kPatroni, context, std::move(words));
}

}  // namespace matriarch::ctl
