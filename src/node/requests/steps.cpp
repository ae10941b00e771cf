#include "node/requests/steps.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <fstream>

#include "agent/unexpected.hpp"
#include "checks/backups.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/quantity.hpp"
#include "node/requests/logins.hpp"
#include "node/requests/own_commands.hpp"
#include "operations/driver/desk.hpp"
#include "operations/model/backup_steps.hpp"
#include "operations/steps/steps.hpp"
#include "postgres/files/temporary_file.hpp"
#include "postgres/process/child.hpp"
#include "rest/target.hpp"
#include "system/file.hpp"

namespace matriarch::node {

namespace asio = boost::asio;
namespace json = boost::json;
using model::text_at;

namespace {

rest::Answer for_api(operations::Answer answer) {
  if (answer.body.empty()) return rest::status_only(answer.status);
  rest::Answer made = rest::text(answer.status, std::move(answer.body));
  if (made.status < 300 && made.body.starts_with('{')) made.content_type = "application/json";
  return made;
}

asio::awaitable<bool> at_once(bool answer) {
  co_return answer;
}

}  // namespace

Steps::Steps(StepsPlace place)
    : place_(std::move(place)),
      is_held_(operations::is_held(*place_.configuration.settings())),
      services_(agent_services(place_)),
      gate_(place_.executor, place_.clock, place_.store, place_.journal, *this),
      of_cluster_(services_, operations::Lane::kCluster, place_.journal),
      of_backups_(services_, operations::Lane::kBackups, place_.journal) {
  asio::co_spawn(place_.executor, of_cluster_.run(), agent::EndsTheAgent{});
  asio::co_spawn(place_.executor, of_backups_.run(), agent::EndsTheAgent{});
}

void Steps::note_change_of_store() {
  of_cluster_.wake();
  of_backups_.wake();
  if (liaison_) liaison_->note_change_of_store();
}

void Steps::begin_liaison(std::function<void()> on_asked) {
  asio::co_spawn(place_.executor, liaison_.emplace(services_, place_.journal, std::move(on_asked)).run(),
                 agent::EndsTheAgent{});
}

void Steps::may_start(ports::Postgres& postgres, ports::Guardian& guardian) {
  postgres_ = &postgres;
  guardian_ = &guardian;
}

postgres::FileThreads& Steps::files() {
  return files_ ? *files_ : files_.emplace(1);
}

asio::awaitable<rest::Answer> Steps::answer(net::HttpRequest request, std::string actor) {
  const std::string path = rest::parse_target(request.target).path, last = path.substr(path.rfind('/') + 1);
  if (request.body.empty()) request.body = "{}";
  auto read = model::read_json(request.body);
  if (!read || !read->is_object()) co_return rest::text(400, "expected a JSON object");
  json::object body = std::move(read->get_object());
  std::string id = text_at(body, "id");
  const std::int64_t offset = model::parse_integer(text_at(body, "offset")).value_or(0);
  if (last == "catalogs") co_return co_await read_catalogs(offset);
  if (last == "progress") co_return for_api(co_await gate_.tell_progress(std::move(id)));
  if (last == "steps") co_return for_api(co_await gate_.begin(std::move(body)));
  operations::DeskRequest asked{last == "operation" ? "submit" : last, std::move(body), std::move(actor),
                                why_files_are_closed()};
  co_return for_api(co_await operations::answer_at_desk(services_, std::move(asked)));
}

std::optional<operations::Guard> Steps::guard_of(std::string_view step) const {
  const operations::StepWork* found = operations::find_step(step);
  return found != nullptr ? std::optional(found->guard) : std::nullopt;
}

std::string Steps::why_files_are_closed() const {
  return node::why_files_are_closed(*place_.configuration.settings());
}

asio::awaitable<std::optional<json::object>> Steps::run_process(json::object request, Watch watch) {
  request["data_dir"] = place_.configuration.settings()->postgresql.data_dir;
  auto write = [text = json::serialize(request)] { return postgres::TemporaryFile::create(text); };
  const auto file = co_await postgres::on_file_thread(files(), std::move(write));
  model::Result<system::CommandResult> outcome = std::unexpected(file ? std::string() : file.error());
  const auto process = std::make_shared<pid_t>(0);
  if (file) {
    const std::string source =
        place_.configuration.path().empty() ? std::string(kEnvironment) : place_.configuration.path();
    system::Command child{.argv = {"/proc/self/exe", "step", source, place_.run_directory, (*file)->path()}};
    for (const auto& [name, value] : place_.configuration.source().environment)
      child.environment.push_back(fmt::format("{}={}", name, value));
    child.on_error_line = [watch](std::string_view line) { watch.on_progress(std::string(line)); };
    child.on_survivors = [watch](const std::string& names) {
      watch.on_progress(operations::waiting_for_survivors(names));
    };
    postgres::MayGoOn may_go_on;
    if (watch.goes_on) {
      may_go_on = [watch, process](pid_t pid) {
        *process = pid;
        return at_once(watch.goes_on());
      };
    }
    outcome = co_await postgres::run_child(files(), std::move(child), postgres::deadline_in(operations::kLongestStep),
                                           std::move(may_go_on));
  }
  if (outcome && outcome->timed_out) {
    auto tidy = [process] {
      operations::remove_scratch_of(*process);
      return postgres::Done{};
    };
    co_await postgres::on_file_thread(files(), std::move(tidy));
    co_return std::nullopt;
  }
  const auto told = outcome ? model::read_json(outcome->output) : std::nullopt;
  if (told && told->is_object()) co_return told->get_object();
  json::object news;
  news["failure"] = outcome ? "the step " + outcome->describe() : outcome.error();
  co_return news;
}

asio::awaitable<json::object> Steps::run(json::object request, Watch watch) {
  const auto told = co_await run_process(request, watch);
  json::object news = told.value_or(json::object());
  if (!told) {
    request["was_ended"] = true;
    watch.goes_on = nullptr;
    const auto tidied = co_await run_process(request, watch);
    const std::string left = text_at(tidied.value_or(json::object()), "failure");
    news["failure"] = "the step was interrupted" + (left.empty() ? "" : ", but " + left);
  }
  if (json::object how = model::object_at(model::object_at(news, "result"), "agent_starts"); !how.empty()) {
    auto start = operations::decode<operations::ServerStart>(how);
    const std::string failure = co_await start_primary(std::move(start), request.at("dynamic").as_object());
    if (!failure.empty()) news = json::object({{"failure", failure}});
  }
  if (model::flag_at(model::object_at(news, "result"), "agent_reloads")) {
    const std::string failure = co_await place_.reload();
    if (!failure.empty()) news = json::object({{"failure", failure}});
  }
  if (news.contains("is_held") && news.at("is_held") != is_held_) std::_Exit(0);
  co_return news;
}

// The node's file may name other binaries by now. The next agent finds the server running, and acquires the lock for
// it.
asio::awaitable<std::string> Steps::start_primary(operations::ServerStart how, json::object dynamic) {
  if (postgres_ == nullptr) co_return "this member is not held by an operation: its agent starts the server normally";
  Configuration configuration = place_.configuration;
  const auto made = configuration.make(std::move(dynamic), false);
  if (!made) co_return made.error();
  const auto settings = std::make_shared<model::Settings>(**made);
  settings->postgresql.bin_dir = how.bin_dir;
  postgres_->apply_settings(settings);
  guardian_->publish_pause(true);
  guardian_->publish_writable(true);
  ports::PostgresResult<void> done;
  if (!how.sync_names.empty()) done = co_await postgres_->set_sync_names(how.sync_names);
  if (done) done = co_await postgres_->start(model::PostgresRole::kPrimary, std::nullopt, std::nullopt);
  if (!postgres_->node()->is_running) guardian_->publish_writable(false);
  co_return done ? std::string() : done.error().what;
}

asio::awaitable<rest::Answer> Steps::read_catalogs(std::int64_t offset) {
  if (!is_held_) co_return rest::text(409, "this member is not being upgraded");
  auto read = [settings = place_.configuration.settings(), offset] {
    std::ifstream file(operations::work_directory(*settings) / "catalogs", std::ios::binary);
    if (!file.seekg(offset)) return rest::text(404, "this member has no new catalogs");
    rest::Answer part{.content_type = "application/octet-stream", .body = std::string(1U << 20U, '\0')};
    part.body.resize(static_cast<std::size_t>(file.read(part.body.data(), std::ssize(part.body)).gcount()));
    return part;
  };
  co_return co_await postgres::on_file_thread(files(), std::move(read));
}

// Not checked while a step runs, since the step may be moving the server's files.
asio::awaitable<bool> Steps::runs_promoted_by_hand() {
  auto look = [settings = place_.configuration.settings()] {
    return system::exists(settings->postgresql.data_dir + "/postmaster.pid") &&
           operations::was_promoted_by_hand(*settings);
  };
  if (!gate_.is_idle()) co_return false;
  co_return co_await postgres::on_file_thread(files(), std::move(look));
}

bool Steps::is_idle() const {
  return schedule_rests_until_ != postgres::kNever && gate_.is_idle();
}

void Steps::follow(const ports::Snapshot& snapshot) {
  const model::Observation& seen = snapshot.seen;
  if (!seen.is_leader() || !seen.postgres.is_primary || !seen.store.cluster || seen.dynamic().backup.stanza.empty())
    return;
  const model::Cluster& cluster = *seen.store.cluster;
  const auto now = std::chrono::steady_clock::now();
  // The stamp changes at each reload, and therefore with pg_hba.conf. The ledger's revision changes with the
  // repository.
  std::string state = fmt::format("{} {} {}", cluster.config ? cluster.config->revision.value : 0,
                                  seen.postgres.access_stamp, text_at(cluster.backups.document, "revision"));
  if (state != saved_state_ && now >= saving_rests_until_) {
    saving_rests_until_ = postgres::kNever;
    asio::co_spawn(place_.executor, save_configuration(std::move(state), cluster.configuration()), asio::detached);
  }
  if (now < schedule_rests_until_ ||
      !checks::backups_need_a_look(cluster, seen.dynamic().backup, !seen.postgres.archive.trouble.empty(),
                                   seen.wall_now))
    return;
  schedule_rests_until_ = postgres::kNever;
  asio::co_spawn(place_.executor, keep_schedule(), asio::detached);
}

asio::awaitable<void> Steps::save_configuration(std::string state, json::object dynamic) {
  json::object request;
  request["step"] = operations::step::kSaveConfiguration.name;
  request["arguments"].emplace_object();
  request["store"].emplace_object();
  request["dynamic"] = std::move(dynamic);
  Watch watch;
  watch.on_progress = [](const std::string&) {};
  const json::object news = co_await run(std::move(request), std::move(watch));
  const std::string failure = text_at(news, "failure");
  if (failure.empty()) saved_state_ = std::move(state);
  if (std::exchange(failure_to_save_, failure).empty() && !failure.empty())
    place_.journal.log(ports::Level::kWarning,
                       "could not yet save the configuration to the backup repository: " + failure);
  saving_rests_until_ = postgres::deadline_in(std::chrono::seconds(failure.empty() ? 0 : 10));
}

asio::awaitable<void> Steps::keep_schedule() {
  std::vector<std::string> words{"backup", "due"};
  const auto command = own_commands(place_.configuration.source());
  const auto said = co_await command(std::move(words), operations::kLongestStep);
  if (!said) place_.journal.log(ports::Level::kWarning, said.error());
  schedule_rests_until_ = postgres::deadline_in(std::chrono::seconds(said ? 2 : 60));
}

}  // namespace matriarch::node
