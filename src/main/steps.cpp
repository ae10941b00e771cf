#include "main/steps.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <fstream>

#include "checks/backups.hpp"
#include "main/logins.hpp"
#include "main/own_commands.hpp"
#include "main/programs.hpp"
#include "model/quantity.hpp"
#include "operations/steps/steps.hpp"
#include "postgres/files/temporary_file.hpp"
#include "postgres/process/child.hpp"
#include "rest/bodies.hpp"
#include "rest/target.hpp"
#include "settings/reader.hpp"

namespace matriarch::main {

namespace asio = boost::asio;
namespace json = boost::json;
using model::text_at;

namespace {

// A step does not take these from the request: the leader's address gets this node's login.
json::object as_steps_see(const model::Cluster& cluster) {
  const model::Member* leader = cluster.leader_member();
  return {{"has_leader", !cluster.is_unlocked()},
          {"leader_url", leader != nullptr ? leader->conn_url : ""},
          {"system_id", cluster.initialize.value_or("")},
          {"timeline", cluster.timeline().value}};
}

}  // namespace

Steps::Steps(asio::any_io_executor executor, const Configuration& configuration, std::string run_directory,
             ports::Store& store, ports::Journal& journal)
    : executor_(std::move(executor)),
      configuration_(configuration),
      run_directory_(std::move(run_directory)),
      store_(store),
      journal_(journal),
      is_held_(operations::is_held(*configuration.settings())) {}

void Steps::may_start(ports::Postgres& postgres, ports::Guardian& guardian) {
  postgres_ = &postgres;
  guardian_ = &guardian;
}

postgres::FileThreads& Steps::files() {
  return files_ ? *files_ : files_.emplace(1);
}

asio::awaitable<rest::Answer> Steps::answer(net::HttpRequest request) {
  auto body = rest::required_object(request);
  if (!body) co_return body.error();
  const std::string path = rest::parse_target(request.target).path;
  std::string id = text_at(*body, "id");
  if (path.ends_with("/progress")) co_return co_await tell_progress(std::move(id));
  const std::int64_t offset = model::parse_integer(text_at(*body, "offset")).value_or(0);
  if (path.ends_with("/catalogs")) co_return co_await read_catalogs(offset);
  co_return co_await begin(std::move(*body));
}

asio::awaitable<rest::Answer> Steps::begin(json::object body) {
  using Kind = operations::Step::Kind;
  constexpr std::size_t kMostRuns = 16;
  const operations::Step* step = operations::find_step(text_at(body, "step"));
  const std::string id = text_at(body, "id");
  if (step == nullptr || id.empty() || !body["arguments"].is_object())
    co_return rest::text(400, R"(expected a known "step", an "id" and "arguments")");
  if (auto why = why_files_are_closed(*configuration_.settings()); !why.empty() && step->kind >= Kind::kOnFiles)
    co_return rest::text(409, std::move(why));
  const auto view = co_await store_.read(model::Milliseconds(3'000));
  if (!view) co_return rest::no_store();
  const json::object& operation = (*view)->operation.document;
  if (step->kind >= Kind::kOfOperation &&
      (text_at(operation, "runner").empty() || text_at(operation, "runner") != text_at(body, "runner")))
    co_return rest::text(409, "another command has taken this operation over");
  if (step->kind == Kind::kOnData && !is_held_)
    co_return rest::text(409, "this member is not held: its data stays as it is");
  if (runs_.size() >= kMostRuns) std::erase_if(runs_, [](const auto& one) { return one.second->ended.count() > 0; });
  if (runs_.size() >= kMostRuns) co_return rest::text(503, "too many steps are under way");
  body["dynamic"] = (*view)->config.value_or(model::ConfigKey()).document;
  body["operation"] = operation;
  body["arguments"].as_object()["store"] = as_steps_see(**view);
  if (const auto [at, is_new] = runs_.emplace(id, std::make_shared<Run>()); is_new)
    asio::co_spawn(executor_, run(at->second, std::move(body)), asio::detached);
  // The audit keeps what is said in words.
  co_return step->kind == Kind::kRoutine ? rest::status_only(202) : rest::text(202, std::string(step->name));
}

asio::awaitable<void> Steps::run(std::shared_ptr<Run> state, json::object body) {
  auto write = [text = json::serialize(body)] { return postgres::TemporaryFile::create(text); };
  const auto file = co_await postgres::on_file_thread(files(), std::move(write));
  model::Result<postgres::ChildOutcome, std::string> outcome = tl::unexpected(file ? std::string() : file.error());
  if (file) {
    const std::string source = configuration_.path().empty() ? std::string(kEnvironment) : configuration_.path();
    postgres::ChildRequest request{.argv = {"/proc/self/exe", "step", source, run_directory_, (*file)->path()}};
    for (const auto& [name, value] : configuration_.source().environment)
      request.environment.push_back(fmt::format("{}={}", name, value));
    request.on_error_line = [state](std::string_view line) { state->news["progress"] = line; };
    outcome =
        co_await postgres::run_child(files(), std::move(request), postgres::deadline_in(operations::kLongestStep));
  }
  const auto told = outcome ? model::read_json(outcome->output) : std::nullopt;
  json::object news;
  if (told && told->is_object())
    news = told->get_object();
  else
    news["failure"] = outcome ? "the step " + outcome->describe() : outcome.error();
  if (json::object how = settings::mapping_at(settings::mapping_at(news, "result"), "agent_starts"); !how.empty()) {
    const std::string failure = co_await start_primary(std::move(how), body.at("dynamic").as_object());
    if (!failure.empty()) news = json::object({{"failure", failure}});
  }
  state->news = std::move(news);
  if (state->news.contains("failure"))
    journal_.log(ports::Level::kWarning,
                 fmt::format("step {}: {}", text_at(body, "step"), text_at(state->news, "failure")));
  // The caller then finds the step unknown, and asks the next agent, whose answer proves the change.
  if (state->news.contains("is_held") && state->news.at("is_held") != is_held_) std::_Exit(0);
  state->ended.notify_all();
}

// The node's file may name other programs by now. The next agent finds the server running, and takes the lock for it.
asio::awaitable<std::string> Steps::start_primary(json::object how, json::object dynamic) {
  if (postgres_ == nullptr) co_return "this member is not held: its agent starts the server by the rules";
  Configuration configuration = configuration_;
  const auto made = configuration.make(std::move(dynamic), false);
  if (!made) co_return made.error();
  const auto settings = std::make_shared<model::Settings>(**made);
  settings->postgresql.bin_dir = text_at(how, "bin_dir");
  postgres_->apply_settings(settings);
  guardian_->publish_pause(true);
  guardian_->publish_writable(true);
  ports::PostgresResult<void> done;
  if (std::string names = text_at(how, "sync_names"); !names.empty())
    done = co_await postgres_->set_sync_names(std::move(names));
  if (done) done = co_await postgres_->start(model::PostgresRole::kPrimary, std::nullopt, std::nullopt);
  if (!postgres_->node()->is_running) guardian_->publish_writable(false);
  co_return done ? std::string() : done.error().what;
}

asio::awaitable<rest::Answer> Steps::tell_progress(std::string id) {
  if (!runs_.contains(id)) co_return rest::text(404, "this agent runs no such step");
  const auto state = runs_.at(id);
  const bool has_ended = co_await state->ended.wait_beyond(0, postgres::deadline_in(model::Milliseconds(1'000)));
  if (has_ended) runs_.erase(id);
  co_return rest::document(200, state->news);
}

asio::awaitable<rest::Answer> Steps::read_catalogs(std::int64_t offset) {
  if (!is_held_) co_return rest::text(409, "this member is not being upgraded");
  auto read = [settings = configuration_.settings(), offset] {
    std::ifstream file(operations::work_directory(*settings) / "catalogs", std::ios::binary);
    if (!file.seekg(offset)) return rest::text(404, "this member has no new catalogs");
    rest::Answer part{.content_type = "application/octet-stream", .body = std::string(1U << 20U, '\0')};
    part.body.resize(static_cast<std::size_t>(file.read(part.body.data(), std::ssize(part.body)).gcount()));
    return part;
  };
  co_return co_await postgres::on_file_thread(files(), std::move(read));
}

bool Steps::is_idle() const {
  return schedule_rests_until_ != postgres::kNever &&
         std::ranges::all_of(runs_, [](const auto& one) { return one.second->ended.count() > 0; });
}

void Steps::follow(const ports::Snapshot& snapshot) {
  const model::Observation& seen = snapshot.seen;
  if (!seen.is_leader() || !seen.postgres.is_primary || !seen.store.cluster ||
      std::chrono::steady_clock::now() < schedule_rests_until_)
    return;
  if (!checks::backups_need_a_look(*seen.store.cluster, seen.dynamic().backup, seen.wall_now)) return;
  schedule_rests_until_ = postgres::kNever;
  asio::co_spawn(executor_, keep_schedule(), asio::detached);
}

asio::awaitable<void> Steps::keep_schedule() {
  std::vector<std::string> words{"backup", "due"};
  const auto command = own_commands(configuration_.source());
  const auto said = co_await command(std::move(words), operations::kLongestStep);
  if (!said) journal_.log(ports::Level::kWarning, said.error());
  schedule_rests_until_ = postgres::deadline_in(std::chrono::seconds(said ? 2 : 60));
}

}  // namespace matriarch::main
