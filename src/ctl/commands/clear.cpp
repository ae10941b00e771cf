// clear: acknowledges persistent alerts.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "ctl/commands/commands.hpp"
#include "ctl/failure.hpp"
#include "ctl/tally.hpp"
#include "model/harms.hpp"
#include "store/layout/records.hpp"

namespace matriarch::ctl {
namespace {

void list_harms(Context& context, Tally& tally, const std::string& cluster_name) {
  boost::json::array keys;
  for (const model::Harm& harm : model::harms_in(context.read(cluster_name)->harms.document)) {
    fmt::print(context.out(), "{}\n", harm.key());
    keys.emplace_back(harm.key());
  }
  if (keys.empty()) fmt::print(context.out(), "There are no persistent alerts.\n");
  tally.details["on_record"] = std::move(keys);
}

void clear_harms(Context& context, Tally& tally, const std::string& cluster_name, const Words& keys) {
  constexpr int kMostWrites = 5;
  for (int attempt = 1;; ++attempt) {
    model::Ledger record = context.read(cluster_name)->harms;
    for (const std::string& key : keys) {
      // On a retry the alert may already be gone, if the earlier write succeeded and only its response was lost.
      if (!model::clear_harm(record.document, key) && attempt == 1)
        throw Failure{fmt::format("there is no persistent alert {}. To list the alerts, run `{} clear`", key,
                                  context.invocation())};
    }
    if (tally.only_says("PUT", std::string(store::layout::kHarms))) return;
    const auto written = context.wait(
        context.store(cluster_name).write_ledger(model::Ledger::Kind::kHarms, record, context.store_timeout()));
    if (written) break;
    if (written.error().failure == ports::StoreFailure::kRejected || attempt == kMostWrites)
      throw Failure{fmt::format("could not update the persistent alerts in the store: {}", written.error().what)};
  }
  tally.details["cleared"] = boost::json::value_from(keys);
  fmt::print(context.out(), "Cleared: {}.\n", fmt::join(keys, ", "));
}

}  // namespace

int run_clear(Context& context, Words words) {
  Words keys;
  std::optional<std::string> cluster_option;
  Tally tally(context);
  Arguments arguments(
      context, "[FINDING]...",
      "Acknowledge persistent alerts, by the names that `status` shows. Without an argument, list them");
  arguments.option("--cluster", cluster_option, "Cluster name (default: the configured cluster)").rest(keys);
  arguments.parse(std::move(words));
  const std::string cluster_name = context.cluster_name(cluster_option);
  if (!keys.empty()) context.store(cluster_name);  // needs the store itself, not a member's API
  return tally.carry_out(cluster_name, [&] {
    if (keys.empty())
      list_harms(context, tally, cluster_name);
    else
      clear_harms(context, tally, cluster_name, keys);
    return 0;
  });
}

}  // namespace matriarch::ctl
