#include "operations/steps/node.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <mutex>

#include "postgres/files/data_directory.hpp"
#include "postgres/formats/local_address.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/lifecycle/postmaster.hpp"
#include "system/command.hpp"
#include "system/file.hpp"
#include "system/find_program.hpp"

namespace matriarch::operations {
namespace {

// A summary of a failed program's output. For pgBackRest's log, that is the error and its hints, followed by the
// warnings, which often have the cause.
std::string complaint_in(const std::string& said) {
  std::string errors, warnings;
  for (const auto written : postgres::lines_of(said)) {
    const auto line = postgres::trim(written);
    if (line.starts_with("ERROR: ") || (!errors.empty() && line.starts_with("HINT: "))) errors.append(line) += '\n';
    if (line.starts_with("WARN: ")) warnings.append(line) += '\n';
  }
  return last_lines(errors.empty() ? said : errors + last_lines(warnings, 3), 10);
}

std::string prefix_of_scratch(pid_t process) {
  return fmt::format("matriarch-step-{}-", process);
}

}  // namespace

std::string last_lines(std::string_view text, std::size_t count) {
  Words lines;
  for (const auto line : postgres::lines_of(text)) {
    if (!postgres::trim(line).empty()) lines.emplace_back(postgres::trim(line));
  }
  if (lines.size() > count) lines.erase(lines.begin(), lines.end() - static_cast<std::ptrdiff_t>(count));
  return joined(lines, "\n");
}

std::string waiting_for_survivors(const std::string& names) {
  return "waiting for processes that could not be killed: " + names;
}

std::string run(Words command, const Running& how) {
  const std::string name = fs::path(command.front()).filename();
  system::Command whole{.argv = std::move(command),
                        .environment = how.environment,
                        .working_directory = how.directory,
                        .output_file = how.output_file,
                        .on_error_line = how.on_error_line,
                        .kills_leftovers = true,
                        .on_survivors = [](const std::string& names) { tell_progress(waiting_for_survivors(names)); }};
  whole.environment.emplace_back("LC_ALL=C");
  auto outcome = system::run(std::move(whole), how.limit, how.watch);
  if (!outcome)
    throw Failure(fmt::format("could not run {}; is its package installed? {}", name, outcome.error().message()));
  if (outcome->timed_out) throw Failure(fmt::format("{} did not finish within {} s", name, how.limit.count() / 1000));
  if (outcome->success()) return std::move(outcome->output);
  throw Failure(fmt::format("{} {}: {}", name, system::describe(outcome->status),
                            complaint_in(outcome->errors.empty() ? outcome->output : outcome->errors)));
}

void run_into(const fs::path& file, Words command, Running how) {
  const system::Fd output(::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!output) throw Failure("could not write " + file.string());
  how.output_file = output.get();
  run(std::move(command), how);
}

Scratch::Scratch() {
  std::string name = fs::temp_directory_path() / (prefix_of_scratch(::getpid()) + "XXXXXX");
  if (::mkdtemp(name.data()) == nullptr) throw Failure("could not create " + name);
  path_ = name;
}

Scratch::~Scratch() {
  std::error_code left_to_the_system;
  fs::remove_all(path_, left_to_the_system);
}

void remove_scratch_of(pid_t process) {
  std::error_code left_to_the_system;
  for (fs::directory_iterator one(fs::temp_directory_path(left_to_the_system), left_to_the_system); one != end(one);
       one.increment(left_to_the_system)) {
    if (one->path().filename().native().starts_with(prefix_of_scratch(process)))
      fs::remove_all(one->path(), left_to_the_system);
  }
}

void tell_event(const std::string& kind, const json::object& details) {
  fmt::print(stderr, "{}{}\n", kMarkOfEvent, model::write_json(json::object{{"kind", kind}, {"details", details}}));
}

void tell_progress(const std::string& text) {
  static std::mutex mutex;
  static std::string told;
  const std::scoped_lock lock(mutex);
  if (std::exchange(told, text) != text) fmt::print(stderr, "{}\n", postgres::one_line(text));
}

json::value read_json_file(const fs::path& file, std::size_t longest) {
  return json::parse(must(system::read_file(file, longest)));
}

// Unlike fs::weakly_canonical, this follows a link also while its target is moved aside.
fs::path work_directory(const model::Settings& settings) {
  return real_path(settings.postgresql.data_dir) += ".operation";
}

// False if the directory cannot be accessed. Such data is not started either, and the agent reports why.
bool is_held(const model::Settings& settings) {
  bool is_marked = false;
  return failure_of([&] { is_marked = fs::exists(work_directory(settings) / "held"); }).empty() && is_marked;
}

bool was_promoted_by_hand(const model::Settings& settings) {
  const std::string& data = settings.postgresql.data_dir;
  const postgres::DirectoryLook look = postgres::look_at(data);
  return look.major_version != 0 && !look.has_recovery_signal && !look.has_backup_label &&
         system::exists(data + postgres::kControlFile) && system::exists(work_directory(settings) / kHeldAsStandby);
}

fs::path Node::bin_dir() const {
  if (!settings.postgresql.bin_dir.empty()) return settings.postgresql.bin_dir;
  const auto found = system::find_program("postgres");
  if (!found) throw Failure("postgres is not in the service's PATH: set postgresql.bin_dir");
  return fs::canonical(*found).parent_path();
}

postgres::ConfigPaths Node::config_paths() const {
  const model::PostgresSettings& own = settings.postgresql;
  return {own.data_dir, own.config_dir.empty() ? own.data_dir : own.config_dir, own.config_base_name, own.custom_conf};
}

Login Node::login(const std::string& database) const {
  postgres::PostmasterFile file = postgres::find_postmaster(data(), bin_dir() / "postgres").file;
  file.major_version = postgres::look_at(data()).major_version;  // some options of a session depend on it
  return postgres::unhurried_conninfo(settings, file, database);
}

Words Node::environment() const {
  const Texts variables{
      {"host", "PGHOST"},       {"port", "PGPORT"},       {"user", "PGUSER"},     {"password", "PGPASSWORD"},
      {"sslmode", "PGSSLMODE"}, {"sslcert", "PGSSLCERT"}, {"sslkey", "PGSSLKEY"}, {"sslrootcert", "PGSSLROOTCERT"},
      {"options", "PGOPTIONS"}};
  Words environment;
  for (const auto& [keyword, value] : login()) {
    if (variables.contains(keyword)) environment.push_back(variables.at(keyword) + "=" + value);
  }
  return environment;
}

Words Node::databases() const {
  return ask_column(login(), "SELECT datname FROM pg_database WHERE datallowconn");
}

system::Fd Node::lock(const std::string& name) const {
  system::Fd file(::open((run_directory / (name + ".lock")).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (::flock(file.get(), LOCK_EX | LOCK_NB) != 0) tell_progress("waiting for an earlier " + name + " to finish");
  if (::flock(file.get(), LOCK_EX) != 0) throw Failure("could not lock the run directory");
  return file;
}

model::ControlData control_of(const fs::path& bin_dir, const fs::path& data) {
  const auto control = postgres::parse_control_data(run({bin_dir / "pg_controldata", data}));
  if (!control) throw Failure("pg_controldata could not read " + data.string());
  return *control;
}

postgres::ControlFields control_lines(const fs::path& bin_dir, const fs::path& data) {
  return postgres::control_fields(run({bin_dir / "pg_controldata", data}));
}

std::string configured_value(const fs::path& bin_dir, const fs::path& data, const fs::path& file,
                             const std::string& parameter) {
  return std::string(postgres::trim(run({bin_dir / "postgres", "-C", parameter, "-D", data, "-c",
                                         "data_directory=" + data.string(), "-c", "config_file=" + file.string()},
                                        {.limit = std::chrono::minutes(1)})));
}

}  // namespace matriarch::operations
