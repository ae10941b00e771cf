// rotate-secrets: new secrets in place of all that a removed host knows.
#include <algorithm>

#include "ctl/asking/durations.hpp"
#include "ctl/console.hpp"
#include "host/pod.hpp"
#include "operations/machines/next.hpp"
#include "routers/setup/router_setup.hpp"

namespace matriarch::ctl {
namespace {

// The primary logs in at each PgBouncer that it lists, and would bring the console's new password to a removed host.
// One that is cut off loses its role too, by which it reads the users' hashes.
// REQUIRES: every member is there, as the operation's check demands.
void forget_lost_routers(Context& context, const operations::Renewal& renewal) {
  const auto view = context.read(context.cluster_name({}));
  client::Changes changes(context, false);
  for (const model::Router& router : model::routers_in(view->configuration())) {
    const bool is_cut_off = renewal.only_finishes && std::ranges::contains(renewal.without, router.name);
    const bool is_orphan =
        !renewal.only_finishes && !router.beside.empty() && view->find(model::MemberName(router.beside)) == nullptr;
    if (!is_cut_off && !is_orphan) continue;
    context.progress() << (is_cut_off ? fmt::format("{} is cut off:\n", router.title())
                                      : fmt::format("{} ran beside {}, which is no member any more:\n", router.title(),
                                                    router.beside));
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
      throw Failure{fmt::format("`{}` has not ended. See it go on: {} operation resume", operations::command_of(*found),
                                context.invocation())};
    return console.go_on(*found, {});
  }
  Operation operation = console.check(Operation(renewal));
  if (operation.state != operations::State::kRunning) return console.exit_code(operation);
  for (const std::string& line : operations::plan_in_words(operation)) console.say(line);
  if (context.is_dry_run()) return 0;
  const char* question = renewal.only_finishes ? "Lock out all that have only the former one?" : "Renew all secrets?";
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
                      "Renew all that a removed host knows, while the cluster serves: the passwords of the API, of the "
                      "cluster's database users and of PgBouncer's console, the store's secret, and the authority. "
                      "Run it on a member's host. If it fails, run it again");
  arguments
      .flag("--finish", renewal.only_finishes,
            "Stop trusting the former authority, or list who still needs the new one")
      .option("--without", renewal.without,
              "Lock out this stream of a replication client, or with --finish this router; may be repeated", "NAME")
      .option("--timeout", timeout, "How long to wait for standbys to replay new passwords (default 60s)")
      .flag("--allow-plain-http", renewal.allow_plain_http, "Send secrets to APIs without TLS")
      .flag("--force", force, "Do not ask");
  arguments.parse(std::move(words));
  if (host::is_pod_of_chart(context.environment()))
    throw Failure{
        fmt::format("the Pods follow their Secret. Change a password in `secrets` or `existingSecret` of the values if "
                    "it stands there, and else by: kubectl edit secret {}-passwords",
                    context.settings().scope)};
  renewal.timeout_ms = duration_of(arguments, "--timeout", timeout, model::Milliseconds{60'000}).count();
  Console console(context, context.cluster_name({}));
  return console.carry_out([&] { return renew_secrets(context, console, renewal, force); });
}

}  // namespace matriarch::ctl
