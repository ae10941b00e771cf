#include "ctl/console.hpp"

#include "checks/advice.hpp"
#include "checks/operation.hpp"
#include "client/actor.hpp"
#include "ctl/asking/interrupt.hpp"
#include "operations/driver/desk.hpp"

namespace matriarch::ctl {
namespace {

using operations::State;

constexpr std::chrono::seconds kPatienceWithMember{15};

void say_what_interrupt_means(const Operation& operation) {
  say_on_interrupt(operations::needs_command(operation)
                       ? "The operation is suspended. `status` shows the command that continues it.\n"
                       : "The operation continues in the background. Use `operation follow` to watch it, or `operation "
                         "stop` to stop it.\n");
}

}  // namespace

void add_attached(Arguments& arguments, bool& attached) {
  arguments.flag(
      "--attached", attached,
      "Coordinate the operation from this command instead of an agent; it is suspended if the command exits");
}

Console::Console(Context& context, const std::string& cluster, operations::Lane lane)
    : context_(context),
      cluster_(cluster),
      services_(std::make_shared<client::CommandServices>(context, cluster)),
      requester_(services_, lane, [this](const std::string& line) { say(line); }) {
  context.read(cluster);  // fails at once if there is no such cluster
}

int Console::carry_out(const std::function<int()>& work) {
  tally_.details = {{"operation", nullptr}, {"lines", boost::json::array()}};
  int code = 0;  // returned unchanged, even under the name patronictl
  tally_.carry_out(cluster_, [&] { return code = work(); });
  return code;
}

void Console::say(const std::string& text) {
  if (auto* lines = tally_.details.if_contains("lines")) lines->as_array().emplace_back(in_words(text));
  (context_.progress() << in_words(text) << '\n').flush();
}

std::optional<Operation> Console::find() {
  return services_->run(requester_.find());
}

std::optional<Operation> Console::find(const std::string& name) {
  context_.store(cluster_);  // fails at once if this user cannot write to the store
  auto found = find();
  if (found && found->name() == name && !found->ending.was_seen && !found->is_dry_run) return found;
  require_free_lane();
  return std::nullopt;
}

void Console::require_free_lane() {
  try {
    operations::require_free_lane(*context_.read(cluster_), context_.wall_now());
  } catch (const Failure& failure) {
    throw Failure{in_words(failure.what()), failure.exit_code};
  }
}

Operation Console::check(Operation operation) {
  operation.actor = client::own_actor();
  Operation checked = services_->run(requester_.drive_here(
      std::move(operation), [](const Operation& now) { return !now.only_checks() && !now.is_dry_run; }));
  checked.lines.clear();
  return checked;
}

Operation Console::run_here(Operation operation) {
  return services_->run(requester_.drive_here(std::move(operation), [](const Operation&) { return false; }));
}

Operation Console::submit(Operation operation) {
  if (context_.asks_member()) return run_here(std::move(operation));
  services_->run(requester_.submit(std::move(operation)));
  return follow(false);
}

Operation Console::pass_on(const operations::Word& word, const operations::Unwritten& unwritten) {
  wants_way_back_ = word.what == operations::Word::What::kRollback;
  services_->run(requester_.pass_on(word, unwritten));
  return follow(false);
}

Operation Console::follow(bool is_patient) {
  requester_.goes_on = [this, is_patient](const Operation& now) {
    say_what_interrupt_means(now);
    return now.offers.empty() && (has_patience(now) || is_patient) &&
           (!wants_way_back_ || now.rollback.refusal.empty());
  };
  Operation followed = services_->run(requester_.follow());
  say_on_interrupt(nullptr);
  return followed;
}

bool Console::has_patience(const Operation& operation) {
  const auto now = std::chrono::steady_clock::now();
  if (operation.stopped.empty()) {
    stuck_since_.reset();
  } else if (!stuck_since_) {
    stuck_since_ = now;
    say("    waiting: " + operation.stopped);
  }
  // Only an operation that needs every member waits without a limit. The others time out.
  return now < stuck_since_.value_or(now) + kPatienceWithMember || !operations::machine_of(operation).needs_everybody();
}

int Console::plan(const Operation& found, const operations::Word& word) {
  try {
    Operation planned = operations::after(word, found, operations::reports_of(*services_, context_.read(cluster_)));
    planned.is_dry_run = true;
    planned.lease.runner.clear();
    return exit_code(check(std::move(planned)));
  } catch (const Failure& failure) {
    throw Failure{in_words(failure.what()), failure.exit_code};
  }
}

int Console::go_on(const Operation& found, const OperationOptions& options, const operations::Unwritten& unwritten) {
  using What = operations::Word::What;
  operations::Word word{options.rollback ? What::kRollback : What::kGoOn, options.finish, options.accepts_loss,
                        options.attached, options.without};
  if (context_.is_dry_run() && found.state != State::kEnded) return plan(found, word);
  if (found.state == State::kEnded) say("The operation ended while no command was following it:");
  requester_.notes_end = !context_.is_dry_run();
  Operation operation = pass_on(word, unwritten);
  if (options.rollback && operation.rollback.needs_consent) {
    if (options.force || context_.answers_in_json())
      throw Failure{in_words(operation.rollback.refusal) +
                    "\nThe rollback was not started. To roll back and lose these commits, add --accept-loss"};
    say(operation.rollback.refusal);
    if (!context_.prompt().confirm("Roll back, and lose these commits?")) throw Aborted{};
    word.accepts_loss = true;
    word.without.clear();
    operation = pass_on(word, unwritten);
  }
  if (options.rollback && !operation.rollback.refusal.empty()) throw Failure{in_words(operation.rollback.refusal)};
  const int code = exit_code(operation);
  if (options.rollback && !operation.goes_back()) throw Failure{"the operation ended before it could be rolled back"};
  return operation.goes_back() && !options.rollback ? 1 : code;
}

int Console::exit_code(const Operation& operation) {
  tally_.details["operation"] = operations::operation_document(operation, operation.said);
  if (operation.state == State::kEnded && !operation.trouble.failure.empty())
    throw Failure{in_words(operation.trouble.failure), operation.ending.exit_code};
  if (operation.state == State::kEnded || operation.state == State::kWaits || !operation.offers.empty())
    return operation.ending.exit_code;
  std::string text = operation.trouble.cause.empty() ? "" : operation.trouble.cause + "\n";
  text += operation.trouble.failure.empty() ? operation.stopped : operation.trouble.failure;
  if (operation.state == State::kStopped) {
    const bool is_elsewhere =
        cluster_ != context_.settings().scope && std::holds_alternative<operations::RollingRestart>(operation.kind);
    text += fmt::format("\nTo continue, run: {{matriarch}} {}{}", operations::command_of(operation),
                        is_elsewhere ? " " + cluster_ : "");
    for (const std::string& name : operation.missing)
      text += fmt::format("\nIf {0} has lost its data, add: --without {0}", name);
  } else {
    text += "\nThe operation is waiting. Your options:";
    const checks::OperationNote note = checks::read_operation(operations::write_record(operation));
    for (const checks::Step& step : checks::decisions_in(note, note.beat_at.value_or(context_.wall_now())))
      text += "\n  " + checks::advice_from(step, context_.invocation(), cluster_, "").text();
  }
  throw Failure{in_words(text)};
}

bool OperationOptions::is_repetition_of(const Operation& found, const std::vector<Repeated>& given) const {
  for (const Repeated& option : given) {
    if (rollback || !option.now || *option.now == option.before) continue;
    if (found.state == State::kEnded) return false;
    throw Failure{
        fmt::format("this {0} was started {1}, which cannot be changed now. Repeat the original command, or run `{0} "
                    "--rollback` and start again",
                    found.name(),
                    option.before.empty() ? fmt::format("without {}", option.name)
                                          : fmt::format("with {} {}", option.name, option.before))};
  }
  return true;
}

void note_answers(Tally& tally, const Operation& operation) {
  for (const auto& [name, answer] : operation.news.answers) {
    tally.note(name, answer.status == 0 ? CallResult(std::unexpected(net::NetError{.what = answer.text}))
                                        : CallResult(net::HttpResponse{.status = answer.status, .body = answer.text}));
  }
}

bool set_up_backups(Context& context, Console& console, const std::string& stanza, const std::string& repository,
                    const Words& options, bool may_restart, bool allow_plain_http) {
  operations::BackupRun setup;
  setup.purpose = operations::BackupPurpose::kSetUp;
  setup.stanza = stanza;
  setup.place = repository;
  setup.allow_plain_http = allow_plain_http;
  const auto configuration = [&] { return context.read(context.cluster_name({}))->configuration(); };
  const boost::json::object before = configuration();
  Operation operation(setup);
  operation.is_dry_run = context.is_dry_run();
  operation = console.check(std::move(operation));
  if (operation.state == State::kRunning) {
    if (std::get<operations::BackupRun>(operation.kind).needs_restart && !may_restart &&
        !context.prompt().confirm(
            "Enabling WAL archiving requires a restart of every member, with one switchover. Continue?"))
      throw Aborted{};
    operation.unwritten.repository_options = options;
    operation.unwritten.environment = context.environment();
    operation = console.submit(std::move(operation));
  }
  console.exit_code(operation);
  const auto& done = std::get<operations::BackupRun>(operation.kind);
  return !context.is_dry_run() && (done.has_new_file || done.takes || done.needs_restart || configuration() != before);
}

}  // namespace matriarch::ctl
