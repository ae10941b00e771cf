// migrate check, move, back and finish: switch this host between Patroni and Matriarch.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>

#include "checks/migration.hpp"
#include "ctl/asking/durations.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/tally.hpp"
#include "setup/migration/migration.hpp"
#include "setup/migration/preparation.hpp"

namespace matriarch::ctl {
namespace {

using namespace std::chrono_literals;
using checks::Software;
using host::PatroniUnit;
using setup::Remark;
using setup::Remarks;

void print_remarks(Context& context, const Remarks& remarks, Remark::Weight least) {
  for (const auto& [topic, weight, text] : remarks) {
    const char* mark = weight == Remark::Weight::kObstacle ? "STOP" : weight == Remark::Weight::kNote ? "note" : "ok";
    if (weight >= least) fmt::print(context.progress(), "  {:<4}  {:<9}  {}\n", mark, topic, text);
  }
}

int migrate_to(Software to, Context& context, Words words) {
  std::optional<std::string> wanted, timeout;
  Arguments arguments(context);
  arguments.option("--unit", wanted, "Patroni's systemd unit, if this host has several", "NAME")
      .option("--timeout", timeout,
              "How long to wait for other hosts to finish, and then for the cluster to become healthy (default: 15min)",
              "DURATION");
  arguments.parse(std::move(words));
  const model::Milliseconds patience = duration_of(arguments, "--timeout", timeout, 15min);
  context.require_root();
  const auto [unit, remarks] = setup::prepare_migration(context, context.local_servers(), to, wanted);
  print_remarks(context, remarks, to == Software::kMatriarch ? Remark::Weight::kObstacle : Remark::Weight::kNote);
  if (const auto first = std::ranges::find(remarks, Remark::Weight::kObstacle, &Remark::weight); first != remarks.end())
    throw Failure{"nothing was changed: " + first->text};
  Tally tally(context);
  return tally.carry_out(context.cluster_name(std::nullopt), [&] {
    setup::migrate(context, tally, unit, to, patience);
    return 0;
  });
}

boost::json::object check_json(Context& context, const PatroniUnit& unit, const Remarks& remarks,
                               const std::vector<std::string>& plan) {
  boost::json::object document = context.begin_document("migration", context.settings().scope);
  document.insert({{"ok", !setup::has_obstacle(remarks)}, {"unit", unit.name}, {"file", or_null(unit.source.path)}});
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
                      "Check whether this host's running Patroni can be migrated, and print the plan.\n  Exit code: 0 "
                      "ready, 1 not ready");
  arguments.option("--unit", wanted, "Patroni's systemd unit, if this host has several", "NAME");
  arguments.parse(std::move(words));
  context.require_root();
  const PatroniUnit unit = setup::enter_unit(wanted);
  auto [remarks, facts] = setup::review_for_matriarch(context, context.local_servers(), unit);
  if (std::string why = facts && facts->store_answered() ? checks::why_not_settled(*facts) : ""; !why.empty())
    remarks.push_back({"cluster", Remark::Weight::kObstacle, std::move(why)});
  const auto plan =
      setup::has_obstacle(remarks) ? std::vector<std::string>() : checks::left_to_move(*facts, Software::kMatriarch);
  if (context.answers_in_json())
    context.print_json(check_json(context, unit, remarks, plan));
  else
    print_remarks(context, remarks, Remark::Weight::kFact);
  if (setup::has_obstacle(remarks)) {
    fmt::print(context.out(), "\nFix the problems marked STOP, and run the check again.\n");
    return 1;
  }
  fmt::print(context.out(), "\n{}\n",
             plan.empty()
                 ? "Every member runs Matriarch. To see which features you can now enable, run: matriarch doctor"
                 : "Plan: run `matriarch migrate move` on each of these hosts, in this order. `matriarch migrate back` "
                   "undoes it.");
  int number = 0;
  for (const std::string& name : plan)
    fmt::print(context.out(), "  {}. {}: {}\n", ++number, name, setup::what_happens_to(*facts, name));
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
