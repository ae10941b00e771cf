// import: migrates from any PostgreSQL into this cluster by logical replication, with a short cutover and a rollback.
#include <unistd.h>

#include "ctl/asking/input.hpp"
#include "ctl/console.hpp"
#include "model/host_port.hpp"
#include "model/json_text.hpp"
#include "model/quantity.hpp"
#include "operations/steps/import/source_login.hpp"

namespace matriarch::ctl {
namespace {

using operations::Import;
using operations::Side;
using operations::Word;

constexpr std::int64_t kMostJobs = 64;

struct SourceOptions {
  std::optional<std::string> from, password_file, offer_file;
  Import import;
  std::optional<operations::SourceOffer> offer;

  bool is_given() const { return from || offer_file; }
};

void declare_trust(Arguments& arguments, Words& trusted_roles, bool& keeps_hba) {
  arguments
      .option("--trust-functions-of", trusted_roles,
              "Allow this role's functions to run as a superuser where PostgreSQL cannot avoid it; can be repeated",
              "ROLE")
      .flag("--keep-hba", keeps_hba,
            "Do not copy or compare pg_hba, even though one side may then admit clients that the other rejects");
}

void declare_source(Arguments& arguments, SourceOptions& options) {
  arguments
      .option("--from", options.from,
              "Connection string of the source, without a password, such as 'host=old.example.com user=mover'",
              "STRING")
      .option("--password-file", options.password_file,
              "File with the source's password; - reads standard input (default: PGPASSWORD, or prompt)", "FILENAME")
      .option("--offer", options.offer_file,
              "Instead of --from: file with the output of `import offer` in another Matriarch cluster; - reads "
              "standard input",
              "FILENAME")
      .option("--database", options.import.databases, "Import only this database; can be repeated (default: all)",
              "NAME")
      .option("--leave-out", options.import.left_out,
              "Create this role as a name only, without LOGIN or its privileges; can be repeated", "ROLE")
      .flag("--full-identity", options.import.allows_full_identity,
            "Set REPLICA IDENTITY FULL on small tables without a primary key, until the import ends");
  declare_trust(arguments, options.import.trusted_roles, options.import.keeps_hba);
}

std::string source_in(const Arguments& arguments, const SourceOptions& options) {
  if (!options.from) arguments.fail("Missing option '--from'.");
  const auto source = operations::source_from_option(*options.from);
  if (!source) arguments.fail(source.error());
  return *source;
}

// Fills in `import.source` from --from or --offer.
void read_source(Context& context, const Arguments& arguments, SourceOptions& options) {
  if (!options.offer_file) return void(options.import.source = source_in(arguments, options));
  if (options.from || options.password_file) arguments.fail("--offer cannot be used with --from or --password-file");
  const auto& offer = options.offer.emplace(model::decode<operations::SourceOffer>(
      model::read_json_object(read_input(*options.offer_file, context.streams().in, kLongestConfiguration))));
  const auto source = operations::source_from_offer(offer);
  if (!source) throw Failure{*options.offer_file + " does not contain the output of `import offer`"};
  options.import.source = *source;
  options.import.is_cluster = true;
}

std::string password_of_source(Context& context, const SourceOptions& options) {
  if (options.password_file) return read_password(*options.password_file, context.streams().in);
  if (const auto given = context.environment().find("PGPASSWORD"); given != context.environment().end())
    return given->second;
  const bool is_typed = context.streams().owns_process && ::isatty(STDIN_FILENO) != 0;
  return is_typed ? context.prompt().secret("Password for the source") : "";
}

std::string secret_of_source(Context& context, const SourceOptions& options) {
  return model::write_json(
      model::encode(options.offer ? *options.offer : operations::SourceOffer{password_of_source(context, options)}));
}

Operation checked_import(Context& context, Console& console, const SourceOptions& options, bool is_dry_run) {
  Import import = options.import;
  std::ranges::sort(import.databases);
  import.databases.erase(std::ranges::unique(import.databases).begin(), import.databases.end());
  Operation operation(import);
  operation.is_dry_run = is_dry_run;
  operation.unwritten.secret = secret_of_source(context, options);
  return console.check(std::move(operation));
}

// Prints the state in which the import is waiting, and the commands that can follow.
int report_import(Console& console, const Operation& operation) {
  const int code = console.exit_code(operation);
  if (operation.offers.empty()) return code;
  const auto& import = std::get<Import>(operation.kind);
  console.say(fmt::format("Current state: {}.", operation.doing));
  for (const std::string& trouble : {import.stalled, import.strays}) {
    if (!trouble.empty()) console.say("Warning: " + trouble);
  }
  for (auto offer = operation.offers.rbegin(); offer != operation.offers.rend(); ++offer)  // lists the rollback last
    console.say(fmt::format("  {{matriarch}} {}    ({})", offer->first, offer->second));
  return code;
}

// Fails if the import was abandoned, so that a script does not proceed to the cutover.
int report_start(Console& console, const Operation& operation) {
  const int code = report_import(console, operation);
  if (operation.goes_back()) throw Failure{"the import has been abandoned in the meantime"};
  return code;
}

// A warning for the prompts that precede making this cluster writable. Empty if the import compares the pg_hba rules,
// or the operator has passed --keep-hba.
std::string unknown_hba(const Import& import) {
  if (import.reads_hba || import.keeps_hba) return {};
  return "The source's pg_hba cannot be read, so this cluster may admit clients that the source rejects. ";
}

std::string question_at_start(const Import& import) {
  return fmt::format(
      "{}{}Start the import?",
      import.has_unlimited_slots
          ? "max_slot_wal_keep_size is not set on the source, so the import's replication slots can fill its disk. "
          : "",
      unknown_hba(import));
}

int start_import(Context& context, Console& console, const SourceOptions& options, bool force) {
  if (const auto found = console.find("import"); found && found->state != operations::State::kEnded) {
    const std::string& source = std::get<Import>(found->kind).source;
    if (options.import.source != source && options.is_given())
      throw Failure{"an import from " + source + " is already in progress"};
    if (found->goes_back())
      throw Failure{console.in_words("the import is being abandoned. To complete that, run: {matriarch} import back")};
    if (context.is_dry_run()) return console.plan(*found, {});
    operations::Unwritten unwritten;
    if (operations::needs_command(*found)) {
      if (!options.is_given())
        throw Failure{
            "this cluster does not have the source's password yet. Repeat the original command, with all its options"};
      unwritten.secret = secret_of_source(context, options);
    } else if (options.is_given() || options.import.jobs != Import().jobs) {
      console.say(
          "The import continues with the password and options that it was started with. Only --trust-functions-of can "
          "be added.");
    }
    return report_start(console, console.pass_on({.trusted_roles = options.import.trusted_roles}, unwritten));
  }
  if (!options.is_given()) throw Failure{"no import is in progress. To start one, specify the source with --from"};
  Operation operation = checked_import(context, console, options, context.is_dry_run());
  if (operation.state != operations::State::kRunning) return console.exit_code(operation);
  if (!force && !context.prompt().confirm(question_at_start(std::get<Import>(operation.kind)))) throw Aborted{};
  return report_start(console, console.submit(std::move(operation)));
}

std::string question_for(const Import& import, const Word& word) {
  if (word.finishes) {
    return fmt::format(
        "Finish the import? Replication to {} will stop, and you will no longer be able to switch to it.",
        title_of(other(import.open)));
  }
  if (word.what == Word::What::kRollback && !import.was_cut)
    return word.without_source ? "Abandon the import?" : "Abandon the import, and drop the copy in this cluster?";
  const bool is_final = !import.has_way_back || word.without_way_back;
  const std::string replacing = word.copy_anew.empty()
                                    ? ""
                                    : fmt::format("All rows of {} on {} will be replaced. ",
                                                  fmt::join(word.copy_anew, ", "), title_of(other(import.open)));
  return fmt::format("{0}{1}Compare both sides, and then cut over from {2} to {3}?{4}",
                     word.keeps_hba ? "" : unknown_hba(import), replacing, title_of(import.open),
                     title_of(other(import.open)), is_final ? " A rollback will not be possible." : "");
}

// `wanted` is the side that should be writable afterwards.
int pass_on_to_import(Context& context, const Word& word, std::optional<Side> wanted, bool force) {
  Console console(context, context.cluster_name(std::nullopt));
  return console.carry_out([&] {
    const auto found = console.find("import");
    if (!found || found->state == operations::State::kEnded) throw Failure{"no import is in progress"};
    if (context.is_dry_run()) return console.plan(*found, word);
    const auto& before = std::get<Import>(found->kind);
    const bool does_nothing = before.was_cut ? wanted == before.open : word.finishes.has_value();
    if (!force && !does_nothing && !context.prompt().confirm(question_for(before, word))) throw Aborted{};
    const Operation operation = console.pass_on(word);
    const auto& import = std::get<Import>(operation.kind);
    const int code = report_import(console, operation);
    if (wanted && wanted != import.open)
      throw Failure{"the cutover did not take place:\n" + console.in_words(import.no_cut)};
    return code;
  });
}

void declare_cut(Arguments& arguments, Word& word) {
  arguments
      .option("--copy-anew", word.copy_anew,
              "Truncate this table on the inactive side, and copy it again before the comparison; can be repeated",
              "DATABASE.SCHEMA.TABLE")
      .option("--without-standby", word.without_standbys,
              "Do not wait for this standby of the writable side during the cutover, for example a delayed one. Give "
              "its application_name, address or slot; can be repeated",
              "NAME");
  arguments.option("--move-clients", word.move_clients,
                   "Shell command that redirects the applications. The primary runs it while both sides are blocked, "
                   "with MATRIARCH_CLIENTS_TO set to target or source. It is saved for later cutovers; '' removes it",
                   "COMMAND");
  declare_trust(arguments, word.trusted_roles, word.keeps_hba);
}

}  // namespace

int run_import_offer(Context& context, Words words) {
  Arguments(context).parse(std::move(words));
  const std::string cluster = context.cluster_name(std::nullopt);
  const model::Settings& settings = context.settings();
  if (settings.postgresql.superuser.password.empty())
    throw Failure{
        "this command needs the superuser's password from a node's configuration file. Run it as root on a member that "
        "runs PostgreSQL"};
  operations::SourceOffer offer{.password = settings.postgresql.superuser.password,
                                .cluster = model::address_of(*context.read(cluster), cluster),
                                .superuser = settings.postgresql.superuser.username,
                                .database = settings.postgresql.database,
                                .api_user = settings.restapi.username,
                                .api_password = settings.restapi.password,
                                .has_tls = settings.postgresql.parameters.contains("ssl_cert_file"),
                                .console_user = settings.pgbouncer.username,
                                .console_password = settings.pgbouncer.password};
  if (const std::string& file = settings.api_authority(); !file.empty())
    offer.cluster.authority = read_input_file(file, kLongestConfiguration);
  std::ranges::transform(settings.pgbouncer.hosts, std::back_inserter(offer.poolers), model::host_and_port);
  if (context.answers_in_json())
    context.print_json(model::encode(offer));
  else
    context.out() << model::write_json(model::encode(offer)) << '\n';
  return 0;
}

int run_import_check(Context& context, Words words) {
  SourceOptions options;
  Arguments arguments(context);
  declare_source(arguments, options);
  arguments.parse(std::move(words));
  read_source(context, arguments, options);
  Console console(context, context.cluster_name(std::nullopt));
  return console.carry_out([&] {
    console.require_free_lane();
    const Operation operation = checked_import(context, console, options, false);
    if (operation.state != operations::State::kRunning) return console.exit_code(operation);
    return console.say("No blocking problems found."), 0;
  });
}

int run_import_start(Context& context, Words words) {
  SourceOptions options;
  bool force = false;
  Arguments arguments(context);
  declare_source(arguments, options);
  std::optional<std::string> jobs;
  arguments.option("--jobs", jobs, "Number of tables to copy, or indexes to build, in parallel (default: 4)", "INTEGER")
      .flag("--force", force, "Do not ask for confirmation")
      .parse(std::move(words));
  const std::int64_t number = jobs ? model::parse_integer(*jobs).value_or(0) : options.import.jobs;
  if (number < 1 || number > kMostJobs) arguments.fail(fmt::format("--jobs must be a number from 1 to {}.", kMostJobs));
  options.import.jobs = static_cast<int>(number);
  if ((options.password_file == "-" || options.offer_file == "-") && !force && !context.is_dry_run())
    arguments.fail("Cannot ask for confirmation while reading from standard input. Add --force.");
  if (options.is_given()) read_source(context, arguments, options);
  Console console(context, context.cluster_name(std::nullopt));
  return console.carry_out([&] { return start_import(context, console, options, force); });
}

int run_import_cut(Context& context, Words words) {
  Word word{.what = Word::What::kCut};
  bool force = false;
  Arguments arguments(context);
  declare_cut(arguments, word);
  arguments
      .flag("--without-way-back", word.without_way_back,
            "Do not replicate back to the source after the cutover, which rules out a rollback")
      .flag("--force", force, "Do not ask for confirmation")
      .parse(std::move(words));
  return pass_on_to_import(context, word, Side::kTarget, force);
}

int run_import_back(Context& context, Words words) {
  Word word{.what = Word::What::kRollback};
  bool force = false;
  Arguments arguments(context);
  declare_cut(arguments, word);
  arguments
      .flag("--without-source", word.without_source,
            "Before the first cutover: abandon the import without contacting the source, which is gone, and keep the "
            "copy")
      .flag("--force", force, "Do not ask for confirmation")
      .parse(std::move(words));
  return pass_on_to_import(context, word, Side::kSource, force);
}

int run_import_finish(Context& context, Words words) {
  Word word{.finishes = true};
  bool force = false;
  Arguments arguments(context);
  arguments
      .flag("--without-source", word.without_source, "Finish without contacting the source, which is permanently gone")
      .flag("--force", force, "Do not ask for confirmation")
      .parse(std::move(words));
  return pass_on_to_import(context, word, std::nullopt, force);
}

}  // namespace matriarch::ctl
