#include <boost/asio/io_context.hpp>

#include "client/member_calls.hpp"
#include "main/programs.hpp"
#include "model/json_fields.hpp"
#include "net/blocking.hpp"
#include "node/configuration/configuration.hpp"
#include "node/requests/logins.hpp"
#include "operations/steps/steps.hpp"
#include "postgres/process/libpq_environment.hpp"
#include "system/file.hpp"

namespace matriarch::main {
namespace {

using model::must;
using node::Configuration;
using node::process_environment;
using node::why_files_are_closed;

// The primary's address comes from the operation's record in the store, not from the request, because the call carries
// this node's credentials.
std::string catalogs_of_primary(boost::asio::io_context& io, client::MemberCalls& calls,
                                const boost::json::object& operation, std::uint64_t offset) {
  const client::Call call{
      .api_url = model::text_at(operation.at("members").as_object(), model::text_at(operation, "primary")),
      .method = "POST",
      .endpoint = "matriarch/steps/catalogs",
      .body = fmt::format(R"({{"offset":"{}"}})", offset),
      .timeout = std::chrono::seconds(30)};
  auto answer = net::result_of(io, calls.call(call));
  if (!answer || answer->status != 200)
    throw model::Failure("could not fetch the catalogs from the primary: " +
                         (answer ? answer->body : answer.error().what));
  return std::move(answer->body);
}

std::map<std::string, std::string> options_in(const std::vector<std::string>& words) {
  std::map<std::string, std::string> options;
  for (const std::string& word : words) options[word.substr(0, word.find('='))] = word.substr(word.find('=') + 1);
  return options;
}

// Builds the part of a node that the options describe, for a program that has no configuration file.
operations::Node node_of(std::map<std::string, std::string>& options) {
  operations::Node node;
  node.settings.postgresql.data_dir = options["--datadir"];
  node.settings.postgresql.bin_dir = options["--bindir"];
  node.settings.postgresql.superuser.username = options["--superuser"];
  node.settings.dynamic.backup.stanza = options["--stanza"];
  node.source.environment = process_environment();
  node.run_directory = options["--rundir"];
  return node;
}

}  // namespace

int run_step_program(const std::string& file, const std::string& run_directory, const std::string& request_file) {
  boost::json::object news;
  const std::string failure = model::failure_of([&] {
    const auto request = boost::json::parse(must(system::read_file(request_file, 8U << 20U))).as_object();
    std::filesystem::remove(request_file);
    Configuration configuration = must(Configuration::read(file, settings::Purpose::kNode));
    if (configuration.settings()->postgresql.data_dir != model::text_at(request, "data_dir"))
      throw model::Failure(
          "postgresql.data_dir has changed in its configuration file: revert the change, or restart the service");
    configuration.clear_environment();
    postgres::set_libpq_variables_aside();
    operations::Node node{
        *must(configuration.make(request.at("dynamic").as_object(), false)), configuration.source(), run_directory, {}};
    node.store_socket = node::store_socket(run_directory);
    node.dynamic = request.at("dynamic").as_object();
    node.why_files_are_closed = why_files_are_closed(node.settings);
    node.store = operations::decode<operations::StoreSeen>(request.at("store").as_object());
    boost::asio::io_context io;
    const auto calls = client::make_member_calls(io.get_executor(), node.settings, node.settings.ctl.insecure);
    node.read_catalogs = [&](std::uint64_t offset) {
      return catalogs_of_primary(io, *calls, request.at("operation").as_object(), offset);
    };
    const operations::StepWork* step = operations::find_step(model::text_at(request, "step"));
    if (step == nullptr) throw model::Failure("unknown step");
    if (request.contains("was_ended")) return step->stop_daemons(node, request.at("arguments").as_object());
    news.emplace("result", operations::run_step(*step, node, request.at("arguments").as_object()));
    news["is_held"] = operations::is_held(node.settings);
  });
  if (!failure.empty()) news["failure"] = failure;
  fmt::print("{}\n", model::write_json(news));
  return failure.empty() ? 0 : 1;
}

int run_standby_from_backup(const std::vector<std::string>& words) {
  auto options = options_in(words);
  const std::string failure = model::failure_of([&] {
    if (options["--datadir"].empty() || options["--connstring"].empty())
      throw model::Failure(
          "this command is a replica creation method that only the agent runs: see "
          "/usr/share/doc/matriarch/backups.md");
    operations::restore_standby_of(node_of(options), options["--connstring"]);
  });
  if (!failure.empty()) fmt::print(stderr, "could not create a standby from the backup: {}\n", failure);
  return failure.empty() ? 0 : 1;
}

int run_first_node_step(const std::vector<std::string>& words) {
  auto options = options_in(words);
  postgres::set_libpq_variables_aside();
  boost::json::object news;
  const std::string failure = model::failure_of([&] {
    const boost::json::value arguments =
        boost::json::parse(options.contains("--arguments") ? options["--arguments"] : "{}");
    news.emplace("result",
                 operations::run_step_of_first_node(options["--step"], node_of(options), arguments.as_object()));
  });
  if (!failure.empty()) news["failure"] = failure;
  fmt::print("{}\n", model::write_json(news));
  return failure.empty() ? 0 : 1;
}

}  // namespace matriarch::main
