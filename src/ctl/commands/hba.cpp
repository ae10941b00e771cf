// hba list, add and remove: in the shared configuration, the nodes' files or pg_hba.conf, wherever the lines are.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>

#include "client/configuring/config_write.hpp"
#include "client/configuring/hba_sessions.hpp"
#include "client/configuring/hba_trial.hpp"
#include "client/configuring/hba_warning.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/tally.hpp"
#include "model/json_text.hpp"
#include "model/secrets.hpp"
#include "settings/yaml.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;

struct HbaRequest {
  std::string step, line;
  std::optional<std::string> before;
  bool first = false, force = false, allow_lock_out = false;
  bool adds() const { return step == "add"; }
};

struct HbaChange {
  client::HbaList list;  // before the change
  std::size_t at = 0;
};

bool is_line_number(const std::string& word) {
  return !word.empty() && word.find_first_not_of("0123456789") == std::string::npos;
}

int list_hba(Context& context, const std::string& cluster_name) {
  std::map<std::string, std::string> silent;
  const auto lists = client::hba_lists(client::gather_hba(context, *context.read(cluster_name), silent));
  json::array rows;
  std::string text;
  for (const auto& list : lists) {
    const bool overrides = !list.owner.empty() && lists.front().owner.empty();
    text += fmt::format("{}# {}", text.empty() ? "" : "\n", list.place());
    if (overrides) text += ": overrides the shared lines";
    if (list.owner.empty() && !list.used_by.empty()) text += fmt::format(": used by {}", fmt::join(list.used_by, ", "));
    text += list.used_by.empty() && silent.empty() ? ": used by no member\n" : "\n";
    json::array lines;
    for (const auto& rule : model::parse_hba(list.lines)) {
      lines.emplace_back(model::without_secrets(rule.text));
      text += fmt::format("{:3}  {}\n", lines.size(), model::without_secrets(rule.text));
    }
    rows.push_back({{"member", or_null(list.owner)},
                    {"key", list.key},
                    {"file", or_null(list.file)},
                    {"overrides", overrides},
                    {"used_by", json::value_from(list.used_by)},
                    {"lines", lines}});
  }
  json::object document = context.begin_document("hba", cluster_name);
  document["lists"] = rows;
  document["unknown"] = json::value_from(silent);
  if (context.answers_in_json())
    context.print_json(document);
  else
    context.out() << text;
  return lists.empty() ? 1 : 0;
}

bool has_secret(const std::string& line) {
  return model::without_secrets(line) != line;
}
// The line has *** where a secret belongs, as `hba list` prints it.
bool is_masked(const std::string& line) {
  return !has_secret(line) && has_secret(boost::replace_all_copy(line, "***", "x"));
}

std::vector<model::HbaField> fields_of(const std::string& line, bool masks) {
  const auto rules = model::parse_hba({masks ? model::without_secrets(line) : line});
  return rules.size() == 1 ? rules.front().fields : std::vector<model::HbaField>();
}

// The positions of this line in the list, ignoring white space and comments. A member masks the secrets in its own
// lists, so for a line with a secret, the member's own search (`found`) decides.
std::vector<std::size_t> find_hba_lines(const client::HbaList& list, const std::string& line) {
  const bool compares_masked = !list.owner.empty() || is_masked(line);
  const auto wanted = fields_of(line, compares_masked);
  std::vector<std::size_t> places;
  for (const auto& rule : model::parse_hba(list.lines)) {
    if (!wanted.empty() && fields_of(rule.text, compares_masked) == wanted) places.push_back(rule.at);
  }
  if (places.size() > 1 && is_masked(line))
    throw Failure{fmt::format(
        "{} has several matching lines. Specify the line number from `hba list`, or the line including its secret",
        list.place())};
  if (places.empty() || list.owner.empty() || !has_secret(line)) return places;
  if (!list.found.contains(line))
    throw Failure{
        fmt::format("{} has a similar line, but that member's version of Matriarch is too old to compare secrets. Edit "
                    "the file manually",
                    list.place())};
  return list.found.at(line);
}

// A line that the operator has named by its text, or by its number in `hba list`. A number must mean the same line in
// all lists that are in use.
struct HbaLineMeant {
  std::string text;
  std::map<std::string, std::size_t> numbered = {};  // keyed by HbaList::place()
  std::vector<std::size_t> in(const client::HbaList& list) const {
    return numbered.contains(list.place()) ? std::vector{numbered.at(list.place())} : find_hba_lines(list, text);
  }
};

HbaLineMeant hba_line_meant(const std::vector<client::HbaList>& lists, const std::string& word) {
  if (!is_line_number(word)) return {word};
  const bool some_are_used = std::ranges::any_of(lists, [](const auto& list) { return !list.used_by.empty(); });
  const std::size_t number = word.size() < 9 ? std::stoul(word) : 0;
  HbaLineMeant meant;
  for (const auto& list : lists) {
    if (some_are_used && list.used_by.empty()) continue;
    const auto rules = model::parse_hba(list.lines);
    if (number == 0 || number > rules.size()) throw Failure{fmt::format("{} has no line {}", list.place(), word)};
    const model::HbaRule& rule = rules[number - 1];
    if (!meant.text.empty() && fields_of(meant.text, true) != fields_of(rule.text, true))
      throw Failure{fmt::format(
          "line {} differs between members. Specify the line's text instead, as shown by `hba list`", word)};
    if (meant.text.empty()) meant.text = rule.text;
    meant.numbered[list.place()] = rule.at;
  }
  return meant;
}

std::size_t place_of_new_line(const client::HbaList& list, const HbaRequest& request,
                              const std::optional<HbaLineMeant>& before) {
  if (!before) return request.first ? 0 : list.lines.size();
  const auto places = before->in(list);
  if (places.empty() && !list.used_by.empty())
    throw Failure{fmt::format("{} has no line '{}'", list.place(), model::without_secrets(before->text))};
  return places.empty() ? list.lines.size() : places.front();
}

void warn_if_shadowed(Context& context, const HbaChange& change, const std::string& line) {
  const model::HbaRule added = model::parse_hba({line}).front();
  model::HbaRule with_tls = added;  // most clients connect with TLS
  if (added.type == "host" && added.method == "reject") with_tls.type = "hostssl";
  for (const auto& rule : model::parse_hba(change.list.lines)) {
    if (rule.at >= change.at || !model::shadows(rule, with_tls)) continue;
    fmt::print(context.streams().err,
               "Warning: the new line has no effect{} at this position, because '{}' matches first. See --before and "
               "--first\n",
               model::shadows(rule, added) ? "" : " on TLS connections", model::without_secrets(rule.text));
    return;
  }
}

// An operator may have accepted that this line trusts a router. That consent is removed with the line, so that the risk
// is reported again if the line is ever added back.
void withdraw_trust(client::ClusterHba& hba, const std::string& removed) {
  for (model::Router router : model::routers_in(hba.shared)) {
    const auto is_it = [&](const std::string& line) { return fields_of(line, false) == fields_of(removed, false); };
    if (std::erase_if(router.trusted_lines, is_it) > 0)
      model::enter_router(hba.shared, router.name, model::entry_of(router));
  }
}

// Prints the change to each list, and applies it to `hba`. Nothing is written yet.
std::vector<HbaChange> plan_hba_changes(Context& context, client::ClusterHba& hba, HbaRequest request) {
  const auto lists = client::hba_lists(hba);
  if (lists.empty()) throw Failure{"the dynamic configuration has no pg_hba lines, and no member reported its own"};
  const HbaLineMeant meant = hba_line_meant(lists, request.line);
  const auto before = request.before ? std::optional(hba_line_meant(lists, *request.before)) : std::nullopt;
  request.line = meant.text;
  std::vector<HbaChange> changes;
  for (client::HbaList list : lists) {
    const auto found = meant.in(list);
    if (found.empty() != request.adds()) continue;
    const HbaChange change{.list = list,
                           .at = found.empty() ? place_of_new_line(list, request, before) : found.front()};
    const auto place = list.lines.begin() + static_cast<std::ptrdiff_t>(change.at);
    const bool overrides = !list.owner.empty() && lists.front().owner.empty();
    fmt::print(context.out(), "# {}{}\n{} {}\n", list.place(), overrides ? ": overrides the shared lines" : "",
               request.adds() ? '+' : '-', model::without_secrets(request.line));
    context.out().flush();
    if (request.adds()) {
      warn_if_shadowed(context, change, request.line);
      list.lines.insert(place, request.line);
    } else {
      if (list.lines.size() == 1) throw Failure{"cannot remove the only remaining line of " + list.place()};
      if (place->ends_with('\\') || model::parse_hba({*place}).size() != 1)
        throw Failure{"that line is part of a multi-line entry, and must be removed manually from " + list.place()};
      list.lines.erase(place);
      if (found.size() > 1)
        fmt::print(context.streams().err, "Warning: the same line appears again further down, and that copy is kept\n");
    }
    client::replace_list(hba, list);
    changes.push_back(change);
  }
  if (!request.adds() && !changes.empty()) withdraw_trust(hba, request.line);
  return changes;
}

void refuse_foreign_files(Context& context, const std::vector<HbaChange>& changes) {
  std::string obstacles;
  for (const auto& [list, at] : changes) {
    if (!list.obstacle.empty()) obstacles += fmt::format("\n  {}: {}", list.owner, list.obstacle);
  }
  if (obstacles.empty()) return;
  throw Failure{
      fmt::format("nothing was changed, because Matriarch cannot edit some of the files:{0}\nEdit these files "
                  "manually, run `{1} reload`, and then repeat this command to change the rest",
                  obstacles, context.invocation())};
}

void write_shared_hba(Context& context, Tally& tally, const std::string& cluster_name, const model::Cluster& cluster,
                      const json::object& wanted) {
  if (!cluster.config || cluster.config->document == wanted || tally.only_says("PUT", "config")) return;
  client::write_configuration(context, cluster_name, cluster, wanted);
}

void write_own_hba(Tally& tally, const model::Cluster& cluster, const HbaChange& change, const HbaRequest& request) {
  json::object body{{"list", change.list.key}, {"before", json::value_from(change.list.lines)}, {"at", change.at}};
  if (request.adds()) body["line"] = request.line;
  const model::Member& member = *cluster.find(model::MemberName(change.list.owner));
  const auto sent = tally.send(member, {.method = "POST",
                                        .endpoint = "matriarch/hba",
                                        .body = tally.is_dry_run() ? "" : model::write_json(body),
                                        .timeout = client::kForLogins});
  if (sent && (!*sent || (*sent)->status != 200))
    throw Failure{
        fmt::format("{}: {}\nThe lists shown above this one were changed. To change the rest, repeat the command with "
                    "the line's text",
                    change.list.place(), describe(*sent))};
}

void take_hba_back(Context& context, Tally& tally, const std::string& cluster_name, const model::Cluster& cluster,
                   const json::object& written, const std::vector<HbaChange>& changes, const std::string& line) {
  client::take_configuration_back(context, cluster_name, cluster, written);
  for (HbaChange change : changes) {
    if (change.list.owner.empty()) continue;
    change.list.lines.insert(change.list.lines.begin() + static_cast<std::ptrdiff_t>(change.at),
                             model::without_secrets(line));
    write_own_hba(tally, cluster, change, {.step = "remove"});
  }
  tally.details["changed"] = false;
}

int change_hba(Context& context, Tally& tally, const std::string& cluster_name, const HbaRequest& request) {
  context.ask_for_secrets();
  const auto cluster = context.read(cluster_name);
  std::map<std::string, std::string> silent;
  model::HbaLines sought;
  for (const std::string& line : {request.line, request.before.value_or("")}) {
    if (has_secret(line)) sought.push_back(line);
  }
  const client::ClusterHba before = client::gather_hba(context, *cluster, silent, sought);
  client::ClusterHba after = before;
  const auto changes = plan_hba_changes(context, after, request);
  const auto found = client::all_lock_outs(context, *cluster, before, after, request.adds() ? request.line : "");
  json::array places;
  for (const auto& change : changes) places.emplace_back(change.list.place());
  tally.details = {{"step", request.step},
                   {"changed", false},
                   {"lists", places},
                   {"locks_out", client::tell_lock_outs(context, found)},
                   {"unknown", json::value_from(silent)}};
  if (changes.empty() && !request.adds())
    throw Failure{fmt::format("there is no such line. See `{} hba list`", context.invocation())};
  if (!request.allow_lock_out && std::ranges::any_of(found, &client::LockOut::is_certain)) {
    fmt::print(context.streams().err,
               "Error: nothing was changed. First add a line that admits these connections, or override this check "
               "with --allow-lock-out\n");
    return 1;
  }
  refuse_foreign_files(context, changes);
  if (!changes.empty() && !request.force && !tally.is_dry_run() && !context.prompt().confirm("Apply these changes?"))
    throw Failure{"nothing was changed"};
  tally.details["changed"] = !changes.empty();
  const client::HbaTrial trial(
      context, *cluster,
      request.adds() && !changes.empty() && !tally.is_dry_run() ? model::HbaLines{request.line} : model::HbaLines());
  write_shared_hba(context, tally, cluster_name, *cluster, after.shared);
  for (const auto& change : changes) {
    if (!change.list.owner.empty()) write_own_hba(tally, *cluster, change, request);
  }
  if (const std::string refusals = trial.refusals(cluster_name); !refusals.empty()) {
    fmt::print(context.streams().err, "{}\n", refusals);
    take_hba_back(context, tally, cluster_name, *cluster, after.shared, changes, request.line);
    throw Failure{"the new line was removed again"};
  }
  if (changes.empty())
    context.out() << "Not changed: the line already exists\n";
  else if (!tally.is_dry_run())
    context.out() << "pg_hba changed. The members are reloading it\n";
  if (silent.empty() || client::hba_lists(before).back().owner.empty()) return 0;
  fmt::print(context.streams().err,
             "Error: some members could not be reached, and may have pg_hba lines of their own. Repeat this command "
             "when they are back\n");
  return 1;
}

void check_new_hba_line(const Arguments& arguments, const std::string& line) {
  if (const auto why = settings::why_not_text(line)) arguments.fail("Invalid value for 'LINE': it " + *why);
  if (is_masked(line)) arguments.fail("Invalid value for 'LINE': *** is a placeholder. Specify the actual secret");
  const auto rules = model::parse_hba({line});
  if (rules.size() != 1 || line.find_first_of("\r\n") != std::string::npos || line.ends_with('\\'))
    arguments.fail("Invalid value for 'LINE': it must be exactly one line of pg_hba.conf");
  if (!rules.front().mistake.empty()) arguments.fail("Invalid value for 'LINE': " + rules.front().mistake);
}

}  // namespace

int run_hba(Context& context, Words words) {
  HbaRequest request;
  Words rest;
  std::optional<std::string> cluster;
  Tally tally(context);
  Arguments arguments(context, "{list | add LINE | remove LINE|NUMBER}",
                      "List, add or remove pg_hba rules on all members. LINE uses the syntax of pg_hba.conf");
  arguments
      .option("--before", request.before, "Insert the new line before this one (default: at the end)", "LINE|NUMBER")
      .flag("--first", request.first, "Insert the new line before all others")
      .flag("--allow-lock-out", request.allow_lock_out,
            "Proceed even though the change locks out the agent, replication, pg_rewind or a router")
      .option("--cluster", cluster, "Cluster name (default: the configured cluster)")
      .flag("--force", request.force, "Do not ask for confirmation")
      .rest(rest);
  arguments.parse(std::move(words));
  if (rest.empty()) rest.emplace_back("list");
  request.step = rest.front();
  if (request.step != "list" && request.step != "add" && request.step != "remove")
    arguments.fail_choice("'{list|add|remove}'", request.step, "'list', 'add', 'remove'");
  const auto cluster_name = context.cluster_name(cluster);
  // As with other commands, the cluster's name may precede the line, unless the name could be a line number or the
  // first word of a line.
  if (rest.size() > 1 && rest[1] == cluster_name && !is_line_number(rest[1]) && rest[1] != "local" && rest[1] != "host")
    rest.erase(rest.begin() + 1);
  request.line = fmt::format("{}", fmt::join(rest.begin() + 1, rest.end(), " "));
  if ((request.first && request.before) || ((request.first || request.before) && !request.adds()))
    arguments.fail("--first and --before apply only to `add`, and cannot be used together.");
  if (request.step == "list") return list_hba(context, request.line.empty() ? cluster_name : request.line);
  if (request.line.empty()) arguments.fail("Missing argument 'LINE'.");
  if (request.adds()) check_new_hba_line(arguments, request.line);
  return tally.carry_out(cluster_name, [&] { return change_hba(context, tally, cluster_name, request); });
}

}  // namespace matriarch::ctl
