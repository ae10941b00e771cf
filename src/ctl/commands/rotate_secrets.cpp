// rotate-secrets: replaces every secret that a removed host knows.
#include <algorithm>

#include "ctl/asking/durations.hpp"
#include "ctl/console.hpp"
#include "host/pod.hpp"
#include "operations/machines/next.hpp"
#include "routers/setup/router_setup.hpp"

namespace matriarch::ctl {
namespace {

// The primary logs in to each listed PgBouncer, and would send the console's new password to a removed host. A router
// that is locked out also loses its database role, with which it reads the users' password hashes.
// REQUIRES: every member is present, which the operation's check ensures.
void forget_lost_routers(Context& context, const operations::Renewal& renewal) {
  const auto view = context.read(context.cluster_name({}));
  client::Changes changes(context, false);
  for (const model::Router& router : model::routers_in(view->configuration())) {
    const bool is_cut_off = renewal.only_finishes && std::ranges::contains(renewal.without, router.name);
    const bool is_orphan =
        !renewal.only_finishes && !router.beside.empty() && view->find(model::MemberName(router.beside)) == nullptr;
    if (!is_cut_off && !is_orphan) continue;
    context.progress() << (is_cut_off ? fmt::format("{} is being locked out:\n", router.title())
                                      : fmt::format("{} ran on the host of {}, which is no longer a member:\n",
                                                    router.title(), router.beside));
    routers::RouteOptions removal{
        .words = {std::string(to_text(router.kind))}, .name = router.host_name(), .removes = true};
    if (router.is_pooler()) removal.pool = to_text(router.pool);
    routers::route_by_service(context, removal, changes);
  }
}

int renew_secrets(Context& context, Console& console, const operations::Renewal& renewal, bool force) {
  const auto found = console.find(operations::kRenewal);
  if (found && found->state != operations::State::kEnded) {
    if (std::get<operations::Renewal>(found->kind).only_finishes != renewal.only_finishes)
      throw Failure{fmt::format("`{}` has not finished. To continue it, run: {} operation resume",
                                operations::command_of(*found), context.invocation())};
    return console.go_on(*found, {});
  }
  Operation operation = console.check(Operation(renewal));
  if (operation.state != operations::State::kRunning) return console.exit_code(operation);
  for (const std::string& line : operations::plan_in_words(operation)) console.say(line);
  if (context.is_dry_run()) return 0;
  const char* question = renewal.only_finishes ? "Lock out everything that has only the old CA certificate or secret?"
                                               : "Rotate all secrets?";
  if (!force && !context.prompt().confirm(question)) throw Aborted{};
  forget_lost_routers(context, renewal);
  return console.exit_code(console.submit(std::move(operation)));
}

}  // namespace

int run_rotate_secrets(Context& context, Words words) {
  operations::Renewal renewal;
  bool force = false;
  std::optional<std::string> timeout;
  Arguments arguments(context, "",
                      "Replace every secret that a removed host knows, without downtime: the passwords of the REST "
                      "API, the cluster's database users\n  and PgBouncer's console, the store's secret, and the CA. "
                      "Run this on a member's host. If it fails, run it again");
  arguments
      .flag("--finish", renewal.only_finishes,
            "Stop trusting the old CA, or list who still needs the new CA certificate")
      .option("--without", renewal.without,
              "Lock out this replication client or, with --finish, this router; can be repeated", "NAME")
      .option("--timeout", timeout, "How long to wait for standbys to replay the new passwords (default: 60s)")
      .flag("--allow-plain-http", renewal.allow_plain_http, "Allow sending secrets to REST APIs without TLS")
      .flag("--force", force, "Do not ask for confirmation");
  arguments.parse(std::move(words));
  if (host::is_pod_of_chart(context.environment()))
    throw Failure{
        fmt::format("the Pods take their passwords from a Kubernetes Secret. If the chart's values set the password in "
                    "`secrets` or `existingSecret`, change it there. Otherwise run: kubectl edit secret {}-passwords",
                    context.settings().scope)};
  renewal.timeout_ms = duration_of(arguments, "--timeout", timeout, model::Milliseconds{60'000}).count();
  Console console(context, context.cluster_name({}));
  return console.carry_out([&] { return renew_secrets(context, console, renewal, force); });
}

}  // namespace matriarch::ctl
