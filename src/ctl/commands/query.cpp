// query: one statement on one member.
#include <unistd.h>
#include <iterator>

#include <fmt/format.h>
#include <fmt/ostream.h>

#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/failure.hpp"
#include "ctl/asking/input.hpp"
#include "ctl/asking/local_zone.hpp"
#include "ctl/showing/output.hpp"
#include "client/roles.hpp"
#include "client/statements.hpp"
#include "ctl/showing/watch.hpp"
#include "model/member_view.hpp"

namespace matriarch::ctl {
namespace {

using At = client::StatementFailure::At;

struct Question {
  std::string sql;
  std::optional<std::string> role, member;
  client::RoleFilter filter = client::RoleFilter::kLeader;
  std::map<std::string, std::string> conninfo;  // without the member's address
  std::optional<Format> format;                 // nothing: a name that nobody knows, which prints nothing
  std::string delimiter = "\t";

  // What a server must be to count as one of that role.
  std::optional<bool> in_recovery() const {
    if (!role || member || *role == "any" || *role == "leader") return std::nullopt;
    return *role != "primary";
  }
  std::string nobody() const {
    if (member) return fmt::format("No connection to member {} is available", *member);
    return role ? fmt::format("No connection to role '{}' is available", *role) : "No connection is available";
  }
};

std::string text_of(Context& context, const std::string& file) {
  if (file != "-" && ::access(file.c_str(), R_OK) != 0) throw Failure{fmt::format("Invalid value for '--file' / '-f': '{}': No such file or directory", file), 2};
  return read_input(file, context.streams().in, kLongestStatements);
}

// A member that answers; of a role the first one does, unless the tool speaks for Patroni's, which tries one alone.
std::expected<client::StatementAnswer, client::StatementFailure> ask(Context& context, const std::string& cluster_name, const Question& question) {
  const auto cluster = context.read(cluster_name);
  const auto views = model::describe_members(*cluster);
  const auto chosen = client::members_with(*cluster, question.filter);
  client::StatementFailure failure{.what = question.nobody()};
  for (const auto& view : views) {
    const bool fits = question.member ? view.member->name.text == *question.member : std::find(chosen.begin(), chosen.end(), view.member) != chosen.end();
    if (!fits || !view.address) continue;
    auto conninfo = question.conninfo;
    conninfo["host"] = view.address->host;
    conninfo["port"] = std::to_string(view.address->port);
    auto answer = context.run_statement(conninfo, question.sql, question.in_recovery());
    if (!answer && answer.error().at == At::kConnection && context.strict() && !conninfo.contains("user")) {
      // Whoever may read the node's configuration may connect as the nodes do.
      const auto& superuser = context.settings().postgresql.superuser;
      conninfo.insert(superuser.other.begin(), superuser.other.end());
      conninfo.insert({{"user", superuser.username}, {"password", superuser.password}});
      if (!superuser.password.empty()) answer = context.run_statement(conninfo, question.sql, question.in_recovery());
    }
    if (answer || answer.error().at == At::kStatement) return answer;
    if (!context.strict()) return answer.error().at == At::kChoice ? std::unexpected(failure) : answer;
    failure.what = fmt::format("{}: {}", view.member->name.text, answer.error().what);
  }
  return std::unexpected(failure);
}

// Patroni prints a failure as a row, and goes on as if nothing had happened.
Records as_row(const Context& context, const client::StatementFailure& failure, bool is_table) {
  const std::string word = failure.sqlstate.empty() ? failure.what + " " : failure.sqlstate;  // a blank for libpq's last line end
  const std::string what = failure.at == At::kChoice ? failure.what : "ERROR, SQLSTATE: " + word;
  Records records;
  if (is_table) records.columns = {{"Field 1", {}, false, true}, {"Field 2", {}, false, true}};
  records.rows = {{boost::json::value(stamp(context.wall_now())), boost::json::value(what)}};
  return records;
}

int show_failure(Context& context, const Question& question, const client::StatementFailure& failure) {
  if (context.strict() || context.answers_in_json()) {
    throw Failure{failure.sqlstate.empty() ? failure.what : fmt::format("{} (SQLSTATE {})", failure.what, failure.sqlstate)};
  }
  const Format format = question.format.value_or(Format::kTsv);
  const auto row = as_row(context, failure, format == Format::kPretty);
  if (!question.format) return 0;
  if (format == Format::kJson) context.out() << "[{}]\n";
  else if (format == Format::kYaml) context.out() << "- {}\n\n";
  else if (format == Format::kTsv) fmt::print(context.out(), "{}{}{}\n", cell_text(row.rows[0][0]), question.delimiter, cell_text(row.rows[0][1]));
  else context.out() << render(row, format, {});
  return 0;
}

int show(Context& context, const std::string& cluster_name, const Question& question) {
  const auto answer = ask(context, cluster_name, question);
  if (!answer) return show_failure(context, question, answer.error());
  if (answer->columns.empty() && context.answers_in_json()) {
    context.result() << "[]\n";
    return 0;
  }
  if (answer->columns.empty() && !context.strict()) {
    return show_failure(context, question, {.at = At::kStatement, .sqlstate = "no results to fetch", .what = {}});
  }
  if (answer->columns.empty()) {
    fmt::print(context.out(), "{}\n", answer->tag);
    return 0;
  }
  Records records{.columns = {}, .rows = answer->rows};
  for (const auto& column : answer->columns) records.columns.push_back({column, {}, false, true});
  if (question.format) context.result() << render(records, *question.format, {.delimiter = question.delimiter});
  return 0;
}

}  // namespace

int run_query(Context& context, Words words) {
  std::optional<std::string> command, file, user, database, format, delimiter;
  bool asks_password = false;
  Words names;
  Question question;
  Watch watch;
  Arguments arguments(context, "[CLUSTER_NAME]", "Run an SQL query on a member");
  arguments.option("-r,--role", question.role, "Query any member with this role").option("-m,--member", question.member, "Query this member")
      .option("-c,--command", command, "SQL to execute").option("-f,--file", file, "Read the SQL from this file", "FILENAME")
      .option("-U,--username", user, "Database user").flag("--password", asks_password, "Prompt for the password")
      .option("-d,--dbname", database, "Database").option("--format", format, "Output format: pretty, tsv, json, yaml, yml")
      .option("--delimiter", delimiter, "Column delimiter");
  watch.add_to(arguments);
  arguments.rest(names).parse(std::move(words));
  watch.check(arguments);
  arguments.allow_at_most(1, names);
  if (question.role && question.member) throw Failure{"--role and --member are mutually exclusive options"};
  if (command && file) throw Failure{"--file and --command are mutually exclusive options"};
  if (!command && !file) throw Failure{"You need to specify either --command or --file"};
  const auto filter = client::parse_role(question.role.value_or("leader"));
  if (!filter) arguments.fail_choice("'--role' / '-r'", *question.role, client::kRoleChoices);
  question.filter = *filter;
  question.format = context.answers_in_json() ? Format::kJson : format ? parse_format(*format) : Format::kTsv;
  if (context.answers_in_json() && asks_password) arguments.fail("--json disables the password prompt: use PGPASSWORD or a password file");
  if (!question.format && context.strict()) arguments.fail_choice("'--format'", *format, kFormatChoices);
  question.delimiter = delimiter.value_or("\t");
  question.sql = command ? *command : text_of(context, *file);
  if (user) question.conninfo["user"] = *user;
  if (database) question.conninfo["dbname"] = *database;
  if (asks_password) question.conninfo["password"] = context.prompt().secret("Password");
  const std::string cluster_name = context.cluster_in(names);
  watch.repeat(context, false, [&] { show(context, cluster_name, question); });
  return 0;
}

}  // namespace matriarch::ctl
