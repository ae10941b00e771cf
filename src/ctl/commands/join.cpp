// invite, join and leave: adding and removing nodes.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "ctl/asking/node_arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/showing/output.hpp"
#include "model/other_site.hpp"
#include "setup/nodes/invite.hpp"
#include "setup/nodes/join.hpp"
#include "setup/nodes/leave.hpp"

namespace matriarch::ctl {
namespace {

node_files::Invitation read_token(const Arguments& arguments, const Context& context,
                                  std::optional<std::string> token) {
  const auto in_environment = context.environment().find("MATRIARCH_TOKEN");
  if (!token && in_environment != context.environment().end()) token = in_environment->second;
  if (!token)
    arguments.fail("Missing option '--token'. To get a token, run `matriarch invite` on a node of the cluster.");
  const auto invitation = node_files::parse_token(*token);
  if (!invitation)
    throw Failure{
        "the join token is not valid. A token printed by `matriarch invite` begins with M1 and has 74 characters"};
  return *invitation;
}

}  // namespace

int run_invite(Context& context, Words words) {
  bool is_second_site = false;
  Arguments arguments(context, "",
                      "Print the `join` command for a new node. Its token can be used once, within an hour");
  arguments.flag("--second-site", is_second_site,
                 "Invite the first host of a disaster recovery (DR) site, which replicates from this cluster");
  arguments.parse(std::move(words));
  if (is_second_site && model::other_site_in(context.read(context.cluster_name({}))->configuration()).exists())
    throw Failure{
        "this cluster already has a DR site. To add a member to that site, run `invite` there. If that site is gone or "
        "was never set up, run `site forget` first"};
  setup::Invited invited = context.is_dry_run() ? setup::Invited() : setup::ask_for_token(context);
  invited.is_second_site = is_second_site;
  // Printed first, and as a shell comment, so that a user who pastes the whole output can still append options.
  fmt::print(context.streams().err, "# {}\n", setup::strings_to_print_again(context, "the new member"));
  context.streams().err.flush();
  if (context.is_dry_run())
    fmt::print(context.out(), "A join token would be requested from {}\n", setup::inviting_member(context).name);
  else
    fmt::print(context.out(), "{}\n", invited.command());
  auto document = context.begin_document("invitation", context.cluster_name(std::nullopt));
  document.insert(
      {{"join", or_null(invited.command())}, {"address", or_null(invited.address)}, {"token", or_null(invited.token)}});
  if (context.answers_in_json()) context.print_json(document);
  return 0;
}

int run_join(Context& context, Words words) {
  std::vector<std::string> members;
  setup::NodeOptions options;
  std::optional<std::string> token;
  bool is_witness = false, replaces = false, is_second_site = false, is_read_only = false, accepts_differences = false;
  Arguments arguments(context, "ADDRESS [--replace [MEMBER]]",
                      "Add this host as a node to the cluster that issued the token");
  arguments.rest(members)
      .option("--token", token,
              "Join token, printed by `matriarch invite` (default: the environment variable MATRIARCH_TOKEN)")
      .flag("--replace", replaces, "Replace a lost member: MEMBER, or the member with the new node's name")
      .flag("--witness", is_witness, "Join as a witness: a voting member without PostgreSQL")
      .flag("--read-only", is_read_only,
            "Join as a read replica: it is never promoted or made synchronous, and WAL replay does not cancel its "
            "queries")
      .flag("--second-site", is_second_site,
            "Create a disaster recovery (DR) site: a standby cluster with its own store")
      .flag(
          "--accept-differences", accepts_differences,
          "Join even if this host lacks a shared library, a locale or pgBackRest, or has a different C library or ICU");
  add_node_options(arguments, options);
  arguments.parse(std::move(words));
  if (members.empty() || members.size() > (replaces ? 2 : 1))
    arguments.fail(members.empty() ? "Missing argument 'ADDRESS'."
                                   : fmt::format("Got unexpected extra argument ({})", members.back()));
  if (is_second_site && (is_witness || replaces))
    arguments.fail("--second-site cannot be used with --witness or --replace");
  if (is_read_only && (is_witness || is_second_site))
    arguments.fail("--read-only cannot be used with --witness or --second-site");
  if (is_witness && options.memory)
    arguments.fail("--witness cannot be used with --memory: a witness does not run PostgreSQL");
  const auto invitation = read_token(arguments, context, std::move(token));
  if (!context.is_dry_run()) context.require_root();

  const setup::JoinOptions asked{
      .member = members.front(),
      .invitation = invitation,
      .node = options,
      .place = place_of(options, arguments),
      .replaces = replaces ? std::optional(members.size() > 1 ? members[1] : "") : std::nullopt,
      .is_witness = is_witness,
      .is_second_site = is_second_site,
      .is_read_only = is_read_only,
      .accepts_differences = accepts_differences};
  const auto document = setup::join(context, asked);
  if (context.answers_in_json()) context.print_json(document);
  return 0;
}

int run_leave(Context& context, Words words) {
  bool force = false, skips_checks = false;
  Arguments arguments(context, "", "Remove this host's node from its cluster. The PostgreSQL data directory is kept");
  arguments
      .flag("--skip-cluster-checks", skips_checks,
            "Leave even if the cluster is unreachable, this node's vote cannot be removed, or it has the store's only "
            "vote")
      .flag("--force", force, "Do not ask for confirmation");
  arguments.parse(std::move(words));
  if (!context.is_dry_run()) context.require_root();
  const setup::Departure departure = setup::plan_departure(context, skips_checks);
  if (!force && !context.is_dry_run() && !context.prompt().confirm(departure.question)) throw Aborted{};
  const auto document = setup::leave(context, departure);
  if (context.answers_in_json()) context.print_json(document);
  return 0;
}

}  // namespace matriarch::ctl
