#include "ctl/showing/top_report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>

#include "checks/words.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/showing/text_width.hpp"
#include "ctl/showing/ways_in.hpp"
#include "model/duration_text.hpp"
#include "model/host_port.hpp"
#include "model/json_fields.hpp"
#include "model/shell_word.hpp"
#include "model/visible_text.hpp"

namespace matriarch::ctl {
namespace {

using client::MemberActivity;
using model::SessionActivity;
using CellsOfRow = std::vector<std::string>;

std::string for_seconds(std::int64_t seconds) {
  return model::duration_text(std::chrono::seconds(seconds));
}

std::optional<std::uint64_t> replay_lag_of(const checks::Facts& facts, const checks::MemberFacts& member) {
  if (!member.live.has_positions || !member.live.in_recovery || !facts.leader_position().known()) return std::nullopt;
  return model::bytes_behind(member.live.replayed, facts.leader_position());
}

std::string role_in_top(const checks::Facts& facts, const checks::MemberFacts& member) {
  return facts.leads(member) && !member.live.in_recovery ? "primary" : "standby";
}

// ---- cells ----------------------------------------------------------------------------------------------------------

std::string replay_cell(const checks::Facts& facts, const checks::MemberFacts& member) {
  if (!member.live.in_recovery) return "-";
  const auto lag = replay_lag_of(facts, member);
  return (lag ? checks::bytes_text(*lag) + " behind" : "?") + (member.live.replay_paused ? ", paused" : "");
}

std::string disks_cell(const std::vector<model::DiskRoom>& disks) {
  std::vector<std::string> each;
  each.reserve(disks.size());
  for (const model::DiskRoom& disk : disks) {
    each.push_back(fmt::format("{} ({} %){}", checks::bytes_text(disk.free_bytes),
                               100 * disk.free_bytes / std::max(disk.size_bytes, 1UL),
                               disks.size() > 1 ? " in " + disk.path : ""));
  }
  return fmt::format("{}", fmt::join(each, ", "));
}

std::string state_cell(const SessionActivity& session) {
  if (session.awaits_standby()) return "waits: sync standby";
  if (!session.lock) return session.state;
  const auto& [type, mode, seconds] = *session.lock;
  if (type == "transactionid" || type == "tuple") return "waits: row lock";
  if (type == "virtualxid") return "waits: transaction end";
  return type == "relation" ? "waits: " + mode.substr(0, mode.rfind("Lock")) : "waits: " + type;
}

std::string who_cell(const SessionActivity& session) {
  if (session.kind == SessionActivity::Kind::kServer) return session.name;
  if (session.user.empty()) return {};
  std::string who = session.user + '@' + session.database;
  for (const std::string& more : {session.application, session.client.value_or("")}) {
    if (!more.empty()) who += ' ' + more;
  }
  return who;
}

std::string query_cell(const SessionActivity& session) {
  if (session.kind == SessionActivity::Kind::kPrepared && !session.user.empty())
    return fmt::format("PREPARE TRANSACTION '{}'", session.name);
  std::istringstream words(session.query.value_or(""));
  std::string text;
  for (std::string word; words >> word;) text += (text.empty() ? "" : " ") + word;
  return text;
}

// ---- the page -------------------------------------------------------------------------------------------------------

// All untrusted text goes through `line`.
class TopPage {
 public:
  explicit TopPage(const Screen& screen) : screen_(screen) {}

  void line(const std::string& text) { copyable(fitted(model::on_one_line(text), screen_.width)); }
  // The text is not truncated, and takes as many rows as it needs.
  void copyable(const std::string& text) {
    const std::string visible = model::on_one_line(text);
    rows_ += screen_.width == 0 || visible.empty() ? 1 : (text_width(visible) - 1) / screen_.width + 1;
    if (screen_.height == 0 || rows_ < screen_.height) text_ += visible + '\n';
  }
  void heading(const std::string& text) {
    line("");
    line(text);
  }

  // The last cell of a row widens no column.
  void table(std::vector<CellsOfRow> rows) {
    std::vector<std::size_t> widths(rows.front().size());
    for (CellsOfRow& row : rows) {
      for (std::size_t i = 0; i + 1 < row.size(); ++i) {
        row[i] = fitted(model::on_one_line(row[i]), screen_.width / 3);
        widths[i] = std::max(widths[i], text_width(row[i]));
      }
    }
    for (const CellsOfRow& row : rows) {
      std::string text;
      for (std::size_t i = 0; i < row.size(); ++i) text += "  " + pad(row[i], widths[i]);
      line(text.substr(0, text.find_last_not_of(' ') + 1));
    }
  }

  bool is_narrow() const { return screen_.width > 0 && screen_.width < 120; }
  const std::string& text() const { return text_; }

 private:
  // The `~` distinguishes 10.0.0.1 from a truncated 10.0.0.12.
  static std::string fitted(const std::string& text, std::size_t width) {
    return width == 0 || text_width(text) <= width ? text : std::string(cut(text, width - 1)) + '~';
  }

  const Screen& screen_;
  std::string text_;
  std::size_t rows_ = 0;
};

void show_members(const checks::Facts& facts, std::span<const MemberActivity> members, TopPage& page) {
  std::vector<CellsOfRow> rows{
      {"MEMBER", "ROLE", "CONNECTIONS", "ACTIVE", "IDLE TX", "BLOCKED", "REPLAY", "DISK FREE"}};
  for (const auto& [member, activity] : members) {
    if (!activity) {
      rows.push_back({member->name, activity.error()});
      continue;
    }
    const model::ConnectionUse& use = activity->connections;
    rows.push_back({member->name, role_in_top(facts, *member),
                    fmt::format("{} of {}{}", use.used, use.limit, use.used >= use.limit - use.reserved ? " FULL" : ""),
                    std::to_string(use.active), std::to_string(use.idle_in_transaction), std::to_string(use.waiting),
                    replay_cell(facts, *member), disks_cell(activity->disks)});
  }
  for (const checks::LostMember& lost : facts.lost) rows.push_back({lost.name, "is down or unreachable"});
  for (const std::string& name : facts.held) rows.push_back({name, "is held by an operation"});
  page.table(std::move(rows));
  for (const auto& [member, activity] : members) {
    if (!member->live.replay_blockers.empty())
      page.line(fmt::format("  Replay on {} is blocked by: {}", member->name, member->live.replay_blockers));
  }
}

void show_routers(const checks::Facts& facts, TopPage& page) {
  for (const boost::json::value& value : ways_in_json(facts)) {
    const boost::json::object& way = value.get_object();
    const std::string program = cell_at(way, "program"), waiting = cell_at(way, "waiting");
    if (program == "direct" || program == "vip") continue;
    page.line(fmt::format("  {} at {}:{}: {}", program, model::bracketed(cell_at(way, "host")), cell_at(way, "port"),
                          waiting.empty() ? "has not reported its clients to the primary"
                                          : fmt::format("{} of {} clients waiting", waiting, cell_at(way, "clients"))));
  }
}

// On a narrow screen a query does not fit next to the other cells. A query that `matters` then gets its own line.
void add_session(const SessionActivity& session, int depth, bool matters, const TopPage& page,
                 std::vector<CellsOfRow>& rows) {
  const std::string indent(2 * static_cast<std::size_t>(std::clamp(depth, 0, 25)), ' ');
  const std::string branch = indent.empty() ? "" : indent.substr(2) + "`- ";
  const std::int64_t seconds =
      session.lock ? session.lock->seconds : session.transaction_seconds.value_or(session.state_seconds);
  const std::string query = query_cell(session);
  const bool has_own_line = matters && page.is_narrow() && !query.empty();
  rows.push_back({branch + (session.pid == 0 ? "-" : std::to_string(session.pid)), for_seconds(seconds),
                  state_cell(session), who_cell(session), has_own_line ? "" : query});
  if (has_own_line) rows.push_back({indent + "  " + query});
}

CellsOfRow head_of_sessions(const model::Activity& activity) {
  return {"PID", "TIME", "STATE", activity.shows_queries ? "CLIENT" : "", activity.shows_queries ? "QUERY" : ""};
}

void show_queue(const MemberActivity& one, const model::LockQueue& queue, const std::string& command, TopPage& page) {
  page.heading(fmt::format("Locks on {}: {} {} for up to {}", one.member->name, queue.waiting,
                           queue.waiting == 1 ? "session has waited" : "sessions have waited",
                           for_seconds(queue.longest_wait_seconds)));
  std::vector<CellsOfRow> rows{head_of_sessions(*one.activity)};
  for (auto session = queue.sessions.begin(); session != queue.sessions.end(); ++session) {
    const bool holds_up_others = session + 1 != queue.sessions.end() && session[1].depth > session->depth;
    add_session(*session, session->depth, session->depth == 0 || holds_up_others, page, rows);
  }
  const std::int64_t unlisted = queue.roots + queue.waiting - std::ssize(queue.sessions);
  if (unlisted > 0) rows.push_back({fmt::format("and {} more", unlisted)});
  page.table(std::move(rows));
  std::string ending = command;
  for (const std::string& id : queue.to_end) ending += " --end " + model::shell_word(id);
  page.copyable(fmt::format("  {}  {}", kLabelOfSteps, queue.to_end.empty() ? queue.next.text() : ending));
}

void show_transactions(const MemberActivity& one, TopPage& page) {
  if (one.activity->transactions.empty()) return;
  page.heading("Oldest transactions on " + one.member->name);
  std::vector<CellsOfRow> rows{head_of_sessions(*one.activity)};
  for (const SessionActivity& session : one.activity->transactions) add_session(session, 0, true, page, rows);
  page.table(std::move(rows));
}

void show_clients(const MemberActivity& one, TopPage& page) {
  if (one.activity->clients.empty()) return;
  page.heading("Most connections on " + one.member->name);
  std::vector<CellsOfRow> rows;
  for (const auto& [user, database, application, connections] : one.activity->clients)
    rows.push_back(
        {std::to_string(connections), who_cell({.user = user, .database = database, .application = application})});
  page.table(std::move(rows));
}

}  // namespace

std::string top_text(const checks::Facts& facts, std::span<const MemberActivity> members, const std::string& command,
                     const Screen& screen) {
  TopPage page(screen);
  page.line(fmt::format("{}  {}", facts.cluster_name, checks::time_text(facts.at)));
  if (!facts.store_answered()) page.line("  The store is unreachable, so this list may be incomplete");
  show_members(facts, members, page);
  show_routers(facts, page);
  std::vector<MemberActivity> told;
  std::ranges::copy_if(members, std::back_inserter(told), [](const auto& one) { return one.activity.has_value(); });
  if (std::ranges::any_of(told, [](const auto& one) { return !one.activity->shows_queries; }))
    page.line("  Users, applications, queries and recent transactions are shown only with admin credentials");
  // What does not fit on the screen is cut off at its end.
  for (const MemberActivity& one : told) {
    for (const model::LockQueue& queue : one.activity->lock_queues) show_queue(one, queue, command, page);
  }
  for (const MemberActivity& one : told) show_transactions(one, page);
  for (const MemberActivity& one : told) show_clients(one, page);
  return page.text();
}

void add_top(const checks::Facts& facts, std::span<const MemberActivity> members, boost::json::object& document) {
  boost::json::array rows;
  for (const auto& [member, activity] : members) {
    const auto lag = replay_lag_of(facts, *member);
    rows.push_back({{"name", member->name},
                    {"role", or_null(member->live.has_positions ? role_in_top(facts, *member) : "")},
                    {"replay_lag_bytes", lag ? boost::json::value(*lag) : nullptr},
                    {"replay_waits_for", or_null(member->live.replay_blockers)},
                    {"error", or_null(activity ? "" : model::on_one_line(activity.error()))},
                    {"activity", activity ? boost::json::value(model::encode(*activity)) : nullptr}});
  }
  document["members"] = std::move(rows);
  document["ways_in"] = ways_in_json(facts);
}

}  // namespace matriarch::ctl
