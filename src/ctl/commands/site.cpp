// site move, follow and forget: a cluster and its other site.
#include "client/configuring/config_write.hpp"
#include "client/operations/site_guard.hpp"
#include "ctl/asking/interrupt.hpp"
#include "ctl/console.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "operations/machines/site_pair.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

// The operation runs at the site that has the primary. From the other site, it is requested through the primary site's
// REST API.
class RemoteMove {
 public:
  RemoteMove(Context& context, Console& console, model::OtherSite other)
      : context_(context), console_(console), other_(std::move(other)) {}

  int run(bool is_dry_run, bool accepts_loss) {
    const json::object body{{"kind", operations::kSiteMove}, {"dry_run", is_dry_run}, {"accept_loss", accepts_loss}};
    json::object told = post("matriarch/operation", body);
    const std::string id = model::text_at(told, "id");
    while (model::text_at(told, "state") == "running" && model::object_at(told, "offers").empty()) {
      told = post("matriarch/operation/follow", {{"from_line", model::value_at(told, "next_line")}});
      if (model::text_at(told, "id") != id)
        throw Failure{"another operation has started at the other site. See `status`", 4};
      for (const std::string& line : model::field_at<Words>(told, "lines")) console_.say(line);
    }
    console_.details()["operation"] = told;
    if (const std::string failure = model::text_at(told, "failure"); !failure.empty()) throw Failure{failure};
    if (model::text_at(told, "state") != "ended" || model::flag_at(told, "goes_back"))
      throw Failure{"the primary was not moved. Run `status` at the other site", 4};
    return 0;
  }

 private:
  // The member that responds stays at the front, so that it is tried first next time.
  json::object post(const std::string& endpoint, const json::object& body) {
    std::string silence;
    for (std::size_t tried = 0; tried < other_.members.size(); ++tried) {
      const model::ListedMember& member = other_.members.front();
      const auto answer = context_.call({.api_url = member.api_url,
                                         .method = "POST",
                                         .endpoint = endpoint,
                                         .body = model::write_json(body),
                                         .timeout = 15s});
      if (answer && answer->status < 300) return model::read_json_object(answer->body);
      if (answer && answer->status != 503)
        throw Failure{fmt::format("{} refused the request: {}", member.name, answer->body)};
      silence += fmt::format("\n  {}: {}", member.name, describe(answer));
      std::ranges::rotate(other_.members, other_.members.begin() + 1);
    }
    throw Failure{
        "the other site does not respond:" + silence + "\n`status` shows which site has the primary, and your options",
        4};
  }

  Context& context_;
  Console& console_;
  model::OtherSite other_;
};

int check_and_submit(Context& context, Console& console, Operation operation, bool force, const char* question) {
  operation.is_dry_run = context.is_dry_run();
  operation = console.check(std::move(operation));
  if (operation.state != operations::State::kRunning) return console.exit_code(operation);
  if (!force && !context.prompt().confirm(question)) throw Aborted{};
  return console.exit_code(console.submit(std::move(operation)));
}

int move_primary(Context& context, Console& console, const OperationOptions& options, bool accepts_loss) {
  const auto found = console.find(operations::kSiteMove);
  if (found && found->state != operations::State::kEnded) return console.go_on(*found, options);
  if (options.rollback) throw Failure{"no site move is in progress at this site"};
  const json::object dynamic = context.read(context.cluster_name({}))->configuration();
  const model::OtherSite other = model::other_site_in(dynamic);
  if (!other.exists() || model::site_leads(dynamic)) {
    return check_and_submit(context, console, Operation(operations::SiteMove{.may_lose_slots = accepts_loss}),
                            options.force, "Move the primary to the other site?");
  }
  RemoteMove remote(context, console, other);
  if (context.is_dry_run() || !options.force) remote.run(true, accepts_loss);
  if (context.is_dry_run()) return 0;
  if (!options.force && !context.prompt().confirm("Move the primary to this site?")) throw Aborted{};
  say_on_interrupt("The move continues in the background. `status` shows its progress.\n");
  return remote.run(false, accepts_loss);
}

}  // namespace

int run_site_move(Context& context, Words words) {
  OperationOptions options;
  bool accepts_loss = false;
  Arguments arguments(context, "",
                      "Switch the primary over to the other site, without losing commits. Run this at either site");
  arguments
      .flag("--rollback", options.rollback, "Cancel a move that is waiting; run this at the site that had the primary")
      .flag("--accept-loss", accepts_loss, "Proceed even though the other site lacks some logical replication slots")
      .flag("--force", options.force, "Do not ask for confirmation");
  arguments.parse(std::move(words));
  Console console(context, context.cluster_name({}));
  return console.carry_out([&] { return move_primary(context, console, options, accepts_loss); });
}

int run_site_follow(Context& context, Words words) {
  OperationOptions options;
  std::optional<std::string> bin_dir;
  Arguments arguments(
      context, "",
      "Make this site a standby cluster of the other site again. Commits that exist only here are reported, and then "
      "discarded.\n  After a major upgrade of the other site, every member is reinitialized");
  arguments.option("--bin-dir", bin_dir, "After a major upgrade: directory of the new PostgreSQL binaries", "DIRECTORY")
      .option("--without", options.without,
              "Proceed without this member, and give up any commits that only it has; can be repeated", "NAME")
      .flag("--force", options.force, "Do not ask for confirmation");
  arguments.parse(std::move(words));
  if (bin_dir && !bin_dir->starts_with('/')) arguments.fail("--bin-dir must be an absolute path");
  Console console(context, context.cluster_name({}));
  return console.carry_out([&] {
    const auto found = console.find(operations::kSiteFollow);
    if (found && found->state != operations::State::kEnded) return console.go_on(*found, options);
    operations::SiteFollow follow;
    follow.bin_dir = bin_dir.value_or("");
    follow.without = options.without;
    return check_and_submit(context, console, Operation(follow), options.force,
                            "Discard the commits that the other site lacks, and replicate from it?");
  });
}

int run_site_forget(Context& context, Words words) {
  bool force = false;
  Arguments arguments(context, "",
                      "Stop monitoring the other site and retaining WAL for it. Nothing is changed at that site");
  arguments.flag("--force", force, "Do not ask for confirmation");
  arguments.parse(std::move(words));
  const std::string name = context.cluster_name({});
  Console console(context, name);
  return console.carry_out([&] {
    console.require_free_lane();
    const auto cluster = context.read(name);
    const model::OtherSite other = model::other_site_in(cluster->configuration());
    if (!other.exists()) return console.say("This cluster has no other site."), 0;
    if (other.closed != model::Closed::kNo)
      throw Failure{
          "this site is blocking writes, and would accept them again if it forgot the other site. Run `site follow` or "
          "`promote-cluster` first"};
    if (!model::site_leads(cluster->configuration()) && !client::is_forgotten_by(context, other))
      throw Failure{
          "the other site would not notice if this site were promoted later. Run `site forget` there first or, if that "
          "site is lost, run `promote-cluster` here"};
    console.say(
        "This site will no longer notice if the other site is promoted. Stop the services there, or run `leave` on its "
        "hosts.");
    if (context.is_dry_run()) return 0;
    if (!force && !context.prompt().confirm("Forget the other site?")) throw Aborted{};
    client::write_configuration(context, name, *cluster, operations::without_other_site(cluster->configuration()));
    console.say(
        "The other site has been forgotten. Its hosts still have this cluster's secrets; to replace them, run "
        "`{matriarch} rotate-secrets`.");
    return 0;
  });
}

}  // namespace matriarch::ctl
