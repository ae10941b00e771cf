// maintenance: one member is left to the operator who works on it.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "client/drain.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/failure.hpp"
#include "ctl/asking/local_zone.hpp"
#include "ctl/asking/maintenance_note.hpp"
#include "client/roles.hpp"
#include "ctl/tally.hpp"
#include "settings/dynamic.hpp"

namespace matriarch::ctl {
namespace {

using namespace std::chrono_literals;
namespace json = boost::json;

std::map<model::MemberName, model::MaintenanceNote> notes_in(const model::Cluster& cluster) {
  if (!cluster.config) return {};
  const auto accepted = settings::accept_dynamic(cluster.config->document, settings::TimingLimits::kPatroni);
  return accepted ? accepted->settings.maintenance : std::map<model::MemberName, model::MaintenanceNote>{};
}

int show(Context& context, Tally& tally, const model::Cluster& cluster) {
  json::object members;
  for (const auto& [name, note] : notes_in(cluster)) {
    fmt::print(context.out(), "{}: in maintenance{}\n", name, to_text(note));
    members[name.text] = cluster.config->document.at("matriarch").at("maintenance").at(name.text);
  }
  if (members.empty()) context.out() << "No member is in maintenance\n";
  tally.details["members"] = std::move(members);
  return 0;
}

// A Patroni node would go on looking after its server.
void require_matriarch(Context& context, const model::Member& member) {
  const auto answer = context.call({.api_url = member.api_url, .endpoint = "patroni", .timeout = kProbe});
  if (!answer) throw Failure{fmt::format("cannot put {} in maintenance, because its agent does not respond ({})", member.name, answer.error().what)};
  if (!object_in(answer).contains("matriarch")) throw Failure{fmt::format("{} runs Patroni, which has no maintenance mode for a single member", member.name)};
}

int set_maintenance(Context& context, Tally& tally, const std::string& cluster_name, const std::string& name, const std::optional<json::object>& note) {
  const auto cluster = context.read(cluster_name);
  const bool is_on = notes_in(*cluster).contains(model::MemberName(name));
  if (!note && !is_on) throw Failure{fmt::format("{} is not in maintenance", name)};
  if (note) {
    const auto* member = cluster->find(model::MemberName(name));
    if (!member) throw Failure{fmt::format("there is no member {} in cluster {}", name, cluster_name)};
    if (cluster->is_led_by(member->name)) {
      throw Failure{fmt::format("{0} is the primary. Switch over first, with `{1} switchover {2} --leader {0}`", name, context.invocation(), cluster_name)};
    }
    require_matriarch(context, *member);
  }
  const std::string body = json::serialize(client::maintenance_patch(*cluster, name, note));
  for (const auto* member : client::leader_first(*cluster)) {
    const auto sent = tally.send(*member, {.method = "PATCH", .endpoint = "config", .body = body, .timeout = 15s});
    if (!sent) return 0;
    if (!*sent) {
      fmt::print(context.streams().err, "{} - WARNING - Member {} is not accessible: {}\n", stamp(context.wall_now()), member->name, sent->error().what);
      continue;
    }
    if ((*sent)->status != 200) {
      fmt::print(context.out(), "Failed: {}\n", describe(*sent));
      return 1;
    }
    if (note) fmt::print(context.out(), "Success: {} is in maintenance. It will not be promoted, commits do not wait for it, and PostgreSQL stays stopped if you stop it\n", name);
    else fmt::print(context.out(), "Success: {} is no longer in maintenance\n", name);
    return 0;
  }
  throw Failure{"Can not find accessible cluster member"};
}

}  // namespace

int run_maintenance(Context& context, Words words) {
  Words names;
  AnnouncedMaintenance announced;
  Tally tally(context);
  Arguments arguments(context, "[CLUSTER_NAME] [MEMBER_NAME {on|off}]",
                      "Put one member in maintenance: its PostgreSQL is not started or promoted automatically, and commits do not wait for it.\n  Without MEMBER_NAME, list the members in maintenance");
  arguments.rest(names);
  announced.add_to(arguments);
  arguments.parse(std::move(words));
  std::optional<std::string> member;
  std::optional<json::object> note;
  if (!names.empty() && (names.back() == "on" || names.back() == "off")) {
    const bool on = names.back() == "on";
    names.pop_back();
    if (names.empty()) arguments.fail("Missing argument 'MEMBER_NAME'.");
    member = names.back();
    names.pop_back();
    if (on) note = announced.note(context, arguments);
  }
  if (names.size() > 1) arguments.fail(fmt::format("'{}' is neither 'on' nor 'off'.", names.back()));
  const auto cluster_name = context.cluster_in(names);
  return tally.carry_out(cluster_name, [&] {
    return member ? set_maintenance(context, tally, cluster_name, *member, note) : show(context, tally, *context.read(cluster_name));
  });
}

}  // namespace matriarch::ctl
