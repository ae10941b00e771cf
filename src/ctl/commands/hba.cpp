// hba list, add and remove: in the shared configuration, the nodes' files or pg_hba.conf, wherever the lines are.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>

#include "ctl/commands/commands.hpp"
#include "ctl/config_write.hpp"
#include "ctl/hba_warning.hpp"
#include "ctl/member_logins.hpp"
#include "ctl/output.hpp"
#include "ctl/tally.hpp"
#include "model/json_text.hpp"
#include "model/secrets.hpp"
#include "settings/yaml.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;

struct HbaOrder {
  std::string step, line;
  std::optional<std::string> before;
  bool first = false, force = false, allow_lock_out = false;
  bool adds() const { return step == "add"; }
};

struct HbaChange {
  HbaList list;  // as it is
  std::size_t at = 0;
};

bool is_line_number(const std::string& word) {
  return !word.empty() && word.find_first_not_of("0123456789") == std::string::npos;
}

int list_hba(Context& context, const std::string& cluster_name, bool as_json) {
  std::map<std::string, std::string> silent;
  const auto lists = hba_lists(gather_hba(context, *context.read(cluster_name), silent));
  json::array rows;
  std::string text;
  for (const auto& list : lists) {
    const bool overrides = !list.owner.empty() && lists.front().owner.empty();
    text += fmt::format("{}# {}", text.empty() ? "" : "\n", list.place());
    if (overrides) text += ": overrides the shared lines";
    if (list.owner.empty() && !list.used_by.empty()) text += fmt::format(": used by {}", fmt::join(list.used_by, ", "));
    text += list.used_by.empty() && silent.empty() ? ": used by no member\n" : "\n";
    json::array lines;
    for (const auto& rule : parse_hba(list.lines)) {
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
  if (as_json)
    context.print_json(document);
  else
    context.out() << text;
  return lists.empty() ? 1 : 0;
}

// Blanks and comments do not count. Members mask the secrets in their own lines.
std::optional<std::size_t> find_hba_line(const HbaList& list, const std::string& line) {
  const auto wanted = parse_hba({list.owner.empty() ? line : model::without_secrets(line)});
  for (const auto& rule : parse_hba(list.lines)) {
    if (wanted.size() == 1 && rule.fields == wanted.front().fields) return rule.at;
  }
  return std::nullopt;
}

// By its text, or its number in `hba list`, which must mean the same line in all lists that are in use.
std::string hba_line_meant(const std::vector<HbaList>& lists, const std::string& word) {
  if (!is_line_number(word)) return word;
  const bool some_are_used = std::ranges::any_of(lists, [](const auto& list) { return !list.used_by.empty(); });
  const std::size_t number = word.size() < 9 ? std::stoul(word) : 0;
  HbaRule meant;
  for (const auto& list : lists) {
    if (some_are_used && list.used_by.empty()) continue;
    const auto rules = parse_hba(list.lines);
    if (number == 0 || number > rules.size()) throw Failure{fmt::format("{} has no line {}", list.place(), word)};
    if (!meant.fields.empty() && meant.fields != rules[number - 1].fields)
      throw Failure{fmt::format("line {} is not the same everywhere: give its text, from `hba list`", word)};
    meant = rules[number - 1];
  }
  return meant.text;
}

std::size_t place_of_new_line(const HbaList& list, const HbaOrder& order) {
  if (!order.before) return order.first ? 0 : list.lines.size();
  const auto at = find_hba_line(list, *order.before);
  if (!at && !list.used_by.empty()) throw Failure{fmt::format("{} has no line '{}'", list.place(), *order.before)};
  return at.value_or(list.lines.size());
}

void warn_if_shadowed(Context& context, const HbaChange& change, const std::string& line) {
  const HbaRule added = parse_hba({line}).front();
  for (const auto& rule : parse_hba(change.list.lines)) {
    if (rule.at >= change.at || !shadows(rule, added)) continue;
    fmt::print(context.streams().err,
               "Warning: there it has no effect (see --before and --first): '{}' matches first\n",
               model::without_secrets(rule.text));
    return;
  }
}

// Says what changes, and changes `hba`.
std::vector<HbaChange> plan_hba_changes(Context& context, ClusterHba& hba, HbaOrder order) {
  const auto lists = hba_lists(hba);
  if (lists.empty()) throw Failure{"there are no shared lines, and no member tells where its own are"};
  order.line = hba_line_meant(lists, order.line);
  if (order.before) order.before = hba_line_meant(lists, *order.before);
  std::vector<HbaChange> changes;
  for (HbaList list : lists) {
    const auto found = find_hba_line(list, order.line);
    if (found.has_value() == order.adds()) continue;
    if (order.adds() && list.owner.empty() && model::without_secrets(order.line) != order.line)
      fmt::print(context.streams().err,
                 "Warning: this line has a secret, and GET /config shows the shared lines to everybody\n");
    const HbaChange change{.list = list, .at = found ? *found : place_of_new_line(list, order)};
    const auto place = list.lines.begin() + static_cast<std::ptrdiff_t>(change.at);
    const bool overrides = !list.owner.empty() && lists.front().owner.empty();
    fmt::print(context.out(), "# {}{}\n{} {}\n", list.place(), overrides ? ": overrides the shared lines" : "",
               order.adds() ? '+' : '-', model::without_secrets(order.line));
    context.out().flush();
    if (order.adds()) {
      warn_if_shadowed(context, change, order.line);
      list.lines.insert(place, order.line);
    } else {
      if (list.lines.size() == 1) throw Failure{"that is the last line of " + list.place()};
      if (place->ends_with('\\') || parse_hba({*place}).size() != 1)
        throw Failure{"that line is written together with others: edit " + list.place()};
      list.lines.erase(place);
      if (find_hba_line(list, order.line))
        fmt::print(context.streams().err, "Warning: the line stands there again further down, and that one stays\n");
    }
    replace_list(hba, list);
    changes.push_back(change);
  }
  return changes;
}

void refuse_foreign_files(Context& context, const std::vector<HbaChange>& changes) {
  std::string obstacles;
  for (const auto& [list, at] : changes) {
    if (!list.obstacle.empty()) obstacles += fmt::format("\n  {}: {}", list.owner, list.obstacle);
  }
  if (obstacles.empty()) return;
  throw Failure{
      fmt::format("nothing was changed, because not all files are Matriarch's to write:{0}\nMake the change in them "
                  "yourself, run `{1} reload`, and then this command again for the rest",
                  obstacles, context.invocation())};
}

void write_shared_hba(Context& context, Tally& tally, const std::string& cluster_name, const model::Cluster& cluster,
                      const json::object& wanted) {
  if (!cluster.config || cluster.config->document == wanted || tally.only_says("PUT", "config")) return;
  write_configuration(context, cluster_name, cluster, wanted);
}

void write_own_hba(Tally& tally, const model::Cluster& cluster, const HbaChange& change, const HbaOrder& order) {
  json::object body{{"list", change.list.key}, {"before", json::value_from(change.list.lines)}, {"at", change.at}};
  if (order.adds()) body["line"] = order.line;
  const model::Member& member = *cluster.find(model::MemberName(change.list.owner));
  const auto sent = tally.send(member, {.method = "POST",
                                        .endpoint = "matriarch/hba",
                                        .body = tally.is_dry_run() ? "" : model::write_json(body),
                                        .timeout = kForLogins});
  if (sent && (!*sent || (*sent)->status != 200))
    throw Failure{
        fmt::format("{}: {}\nThe lists before it are changed. The same command, with the line's text, does the rest",
                    change.list.place(), describe(*sent))};
}

int change_hba(Context& context, Tally& tally, const std::string& cluster_name, const HbaOrder& order) {
  const auto cluster = context.read(cluster_name);
  std::map<std::string, std::string> silent;
  const ClusterHba before = gather_hba(context, *cluster, silent);
  ClusterHba after = before;
  const auto changes = plan_hba_changes(context, after, order);
  const auto found = lock_outs(before, after);
  json::array places;
  for (const auto& change : changes) places.emplace_back(change.list.place());
  tally.details = {{"step", order.step},
                   {"changed", false},
                   {"lists", places},
                   {"locks_out", tell_lock_outs(context, found)},
                   {"unknown", json::value_from(silent)}};
  if (changes.empty() && !order.adds())
    throw Failure{fmt::format("there is no such line: see `{} hba list`", context.invocation())};
  if (!order.allow_lock_out && std::ranges::any_of(found, &LockOut::is_certain)) {
    fmt::print(context.streams().err,
               "Error: nothing was changed. First add a line that lets them in, or insist with --allow-lock-out\n");
    return 1;
  }
  refuse_foreign_files(context, changes);
  if (!changes.empty() && !order.force && !tally.is_dry_run() && !context.prompt().confirm("Apply these changes?"))
    throw Failure{"nothing was changed"};
  tally.details["changed"] = !changes.empty();
  write_shared_hba(context, tally, cluster_name, *cluster, after.shared);
  for (const auto& change : changes) {
    if (!change.list.owner.empty()) write_own_hba(tally, *cluster, change, order);
  }
  if (changes.empty())
    context.out() << "Not changed: the line is there already\n";
  else if (!tally.is_dry_run())
    context.out() << "pg_hba changed; the members reload it now\n";
  if (silent.empty() || hba_lists(before).back().owner.empty()) return 0;
  fmt::print(context.streams().err,
             "Error: members have lines of their own, and not all were reached: run this again when they answer\n");
  return 1;
}

void check_new_hba_line(const Arguments& arguments, const std::string& line) {
  if (const auto why = settings::why_not_text(line)) arguments.fail("Invalid value for 'LINE': it " + *why);
  const auto rules = parse_hba({line});
  if (rules.size() != 1 || line.find_first_of("\r\n") != std::string::npos || line.ends_with('\\'))
    arguments.fail("Invalid value for 'LINE': give one line of pg_hba.conf");
  if (!rules.front().mistake.empty()) arguments.fail("Invalid value for 'LINE': " + rules.front().mistake);
}

}  // namespace

int run_hba(Context& context, Words words) {
  HbaOrder order;
  Words rest;
  std::optional<std::string> cluster;
  Tally tally(context, "hba");
  Arguments arguments(context.command("hba"), "{list | add LINE | remove LINE|NUMBER}",
                      "List or change the lines of pg_hba on all members. A LINE is as in pg_hba.conf: hostssl shop "
                      "shop 10.0.0.0/24 scram-sha-256");
  arguments.option("--before", order.before, "Add it before this line, not at the end", "LINE|NUMBER")
      .flag("--first", order.first, "Add it before all others")
      .flag("--allow-lock-out", order.allow_lock_out, "Go on although it locks out the agent, replication or rewind")
      .option("--cluster", cluster, "Another cluster than that of the configuration")
      .flag("--force", order.force, "Do not ask for confirmation at any point")
      .rest(rest);
  tally.add_to(arguments);
  arguments.parse(std::move(words));
  if (rest.empty()) rest.emplace_back("list");
  order.step = rest.front();
  if (order.step != "list" && order.step != "add" && order.step != "remove")
    arguments.fail_choice("'{list|add|remove}'", order.step, "'list', 'add', 'remove'");
  const auto cluster_name = context.cluster_name(cluster);
  // Where other commands take it.
  if (rest.size() > 1 && rest[1] == cluster_name && !is_line_number(rest[1]) && rest[1] != "local" && rest[1] != "host")
    rest.erase(rest.begin() + 1);
  order.line = fmt::format("{}", fmt::join(rest.begin() + 1, rest.end(), " "));
  if ((order.first && order.before) || ((order.first || order.before) && !order.adds()))
    arguments.fail("Only `add` takes a place: either --first or --before.");
  if (order.step == "list") return list_hba(context, order.line.empty() ? cluster_name : order.line, tally.as_json());
  if (order.line.empty()) arguments.fail("Missing argument 'LINE'.");
  if (order.adds()) check_new_hba_line(arguments, order.line);
  return tally.carry_out(arguments, cluster_name, [&] { return change_hba(context, tally, cluster_name, order); });
}

}  // namespace matriarch::ctl
