// rotate-password: new passwords for the cluster's own database users.
#include "ctl/asking/durations.hpp"
#include "ctl/asking/input.hpp"
#include "ctl/console.hpp"
#include "host/pod.hpp"
#include "node_files/passwords.hpp"

namespace matriarch::ctl {
namespace {

// For a dry run. The request bodies that are shown contain only the step, because the other fields are passwords.
void say_requests(Tally& tally, const model::Cluster& cluster, const operations::Rotation& rotation) {
  const auto would_send = [&](const std::string& member, const char* step) {
    tally.send({.name = model::MemberName(member)},
               {.method = "POST", .endpoint = "matriarch/passwords", .body = fmt::format(R"({{"step":"{}"}})", step)});
  };
  const std::string leader = cluster.leader.value_or(model::LeaderKey()).name.text;
  would_send(leader, "offer");
  for (const std::string& member : operations::without(rotation.taking_part, {leader})) would_send(member, "offer");
  would_send(leader, "store");
  for (const std::string& member : rotation.taking_part) would_send(member, "adopt");
}

int rotate_passwords(Context& context, Tally& tally, const std::string& cluster, Operation operation, bool force) {
  Console console(context, cluster);
  console.require_free_lane();
  operation = console.check(std::move(operation));
  const operations::Rotation checked = std::get<operations::Rotation>(operation.kind);
  boost::json::array steps;
  for (const std::string& step : checked.by_hand) steps.emplace_back(console.in_words(step));
  tally.details = {{"users", boost::json::value_from(checked.fresh)},
                   {"obstacles", boost::json::value_from(checked.obstacles)},
                   {"steps", steps}};
  if (operation.state != operations::State::kRunning) return console.exit_code(operation);
  if (tally.is_dry_run()) return say_requests(tally, *context.read(cluster), checked), 0;
  if (!force && !context.prompt().confirm("Change these passwords?")) throw Failure{"nothing was changed"};
  operation = console.submit(std::move(operation));
  note_answers(tally, operation);
  return console.exit_code(operation);
}

std::string read_new_password(Context& context, const std::string& path) {
  std::string password = read_password(path, context.streams().in);
  if (!node_files::is_fit_password(password))
    throw Failure{path + ": the password must be one line of 1 to 99 printable ASCII characters"};
  return password;
}

}  // namespace

int run_rotate_password(Context& context, Words words) {
  operations::Rotation rotation;
  bool force = false, attached = false;
  std::optional<std::string> cluster, password_file, timeout;
  Tally tally(context);
  Arguments arguments(context, "[superuser|replication|rewind|USER_NAME]...",
                      "Set new random passwords for the cluster's own database users (default: all), in PostgreSQL and "
                      "on all members.\n  If the command is interrupted, run it again");
  arguments
      .option("--password-file", password_file, "File with the new password for one user; - reads standard input",
              "FILENAME")
      .option("--without", rotation.without,
              "Proceed without this member, which will then be locked out; can be repeated", "MEMBER")
      .option("--timeout", timeout, "How long to wait for standbys to replay the change (default: 60s)")
      .flag("--allow-plain-http", rotation.allow_plain_http, "Allow sending passwords to REST APIs without TLS")
      .option("--cluster", cluster, "Cluster name (default: the configured cluster)")
      .flag("--force", force, "Do not ask for confirmation")
      .rest(rotation.users);
  add_attached(arguments, attached);
  arguments.parse(std::move(words));
  if (host::is_pod_of_chart(context.environment()))
    throw Failure{
        fmt::format("the Pods take their passwords from a Kubernetes Secret. If the chart's values set the password in "
                    "`secrets` or `existingSecret`, change it there. Otherwise run: kubectl edit secret {}-passwords",
                    context.settings().scope)};
  const auto cluster_name = context.cluster_name(cluster);
  rotation.timeout_ms = duration_of(arguments, "--timeout", timeout, model::Milliseconds{60'000}).count();
  if (password_file && rotation.users.size() != 1) arguments.fail("--password-file requires exactly one user name.");
  if (password_file == "-" && !force && !tally.is_dry_run())
    arguments.fail("Cannot ask for confirmation while reading the password from standard input. Add --force.");
  rotation.has_chosen_password = password_file.has_value();
  Operation operation(rotation);
  operation.is_attached = attached;
  if (password_file) operation.unwritten.secret = read_new_password(context, *password_file);
  return tally.carry_out(cluster_name,
                         [&] { return rotate_passwords(context, tally, cluster_name, operation, force); });
}

}  // namespace matriarch::ctl
