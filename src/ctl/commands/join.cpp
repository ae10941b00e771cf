// invite, join and leave: how nodes come and go.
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
  if (!token) arguments.fail("Missing option '--token'. A node of the cluster gives one: matriarch invite");
  const auto invitation = node_files::parse_token(*token);
  if (!invitation) throw Failure{"this is no token of `matriarch invite`: it begins with M1 and has 74 characters"};
  return *invitation;
}

}  // namespace

int run_invite(Context& context, Words words) {
  bool is_second_site = false;
  Arguments arguments(context, "", "Print the command that lets one more node into the cluster, once, within an hour");
  arguments.flag("--second-site", is_second_site, "For the first host of a second site, which follows this one");
  arguments.parse(std::move(words));
  if (is_second_site && model::other_site_in(context.read(context.cluster_name({}))->configuration()).exists())
    throw Failure{
        "this cluster has another site already. For one more member of that site, run `invite` there. If it is gone, "
        "or never began: site forget"};
  setup::Invited invited = context.is_dry_run() ? setup::Invited() : setup::ask_for_token(context);
  invited.is_second_site = is_second_site;
  // First, and as a comment: whoever pastes all that it prints may still add options.
  fmt::print(context.streams().err, "# {}\n", setup::strings_to_print_again(context, "the new one"));
  context.streams().err.flush();
  if (context.is_dry_run())
    fmt::print(context.out(), "{} would be asked for a token\n", setup::inviting_member(context).name);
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
                      "Make this host a node of the cluster that gave the token");
  arguments.rest(members)
      .option("--token", token, "Of `matriarch invite`; also MATRIARCH_TOKEN in the environment")
      .flag("--replace", replaces, "Take the place of a lost member: MEMBER, or the one of this name")
      .flag("--witness", is_witness, "Only vote: no PostgreSQL, no data")
      .flag("--read-only", is_read_only,
            "For reports: it never leads, confirms no commits, and replay cancels no query")
      .flag("--second-site", is_second_site, "Begin a second site, with a store of its own, that follows that cluster")
      .flag("--accept-differences", accepts_differences,
            "Also if this host lacks a library, a locale or pgBackRest, or has another C library or ICU");
  add_node_options(arguments, options);
  arguments.parse(std::move(words));
  if (members.empty() || members.size() > (replaces ? 2 : 1))
    arguments.fail(members.empty() ? "Missing argument 'ADDRESS'."
                                   : fmt::format("Got unexpected extra argument ({})", members.back()));
  if (is_second_site && (is_witness || replaces))
    arguments.fail("--second-site does not go with --witness and --replace");
  if (is_read_only && (is_witness || is_second_site))
    arguments.fail("--read-only does not go with --witness and --second-site");
  if (is_witness && options.memory) arguments.fail("--witness does not go with --memory: it runs no PostgreSQL");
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
  bool force = false;
  Arguments arguments(context, "", "Take this host's node out of its cluster. PostgreSQL's data stay");
  arguments.flag("--force", force, "Do not ask, and go on although the cluster does not answer");
  arguments.parse(std::move(words));
  if (!context.is_dry_run()) context.require_root();
  const setup::Departure departure = setup::plan_departure(context, force);
  if (!force && !context.is_dry_run() && !context.prompt().confirm(departure.question)) throw Aborted{};
  const auto document = setup::leave(context, departure);
  if (context.answers_in_json()) context.print_json(document);
  return 0;
}

}  // namespace matriarch::ctl
