// patroni_barman [GLOBAL] {recover|config-switch} [OPTIONS]: lets pg-backup-api do it, and waits for the end.
#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <boost/json.hpp>
#include <optional>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "net/percent.hpp"
#include "net/printable.hpp"
#include "tools/arguments.hpp"
#include "tools/log.hpp"
#include "tools/switch_when.hpp"
#include "tools/tools.hpp"
#include "tools/web_service.hpp"

namespace matriarch::tools {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;
using std::chrono::seconds;

constexpr int kNoCommand = 255, kApiNotOk = 254;
constexpr seconds kRequestLimit(30);

struct BarmanOptions {
  std::string api_url, cert_file, key_file, log_file;
  int retry_wait = 2, max_retries = 5;
  std::string server;
  // of recover; times are seconds
  std::string backup_id = "latest", ssh_command, data_directory;
  int loop_wait = 10, recover_timeout = 7 * 24 * 3600;
  // of config-switch
  std::string model, switch_when, action, role, cluster;
  bool resets = false;
  int switch_timeout = 3600;
};

// What Barman is asked to do, and what it is called in the log.
struct Operation {
  std::string name;  // "recovery"
  json::object request;
  seconds between_looks, limit;
};
enum class Ending { kDone, kFailed, kUnknown };

// The text under the field, or the whole document without one.
std::optional<std::string> field_of(const std::string& body, const std::string& field) {
  const auto document = model::read_json(body);
  if (!document) return std::nullopt;
  const json::value* value = field.empty() ? &*document : model::find_by_path(document, field);
  if (value == nullptr) return std::nullopt;
  return value->is_string() ? std::string(value->get_string()) : model::write_json(*value);
}

std::string capitalized(std::string text) {
  text.front() = static_cast<char>(text.front() - 'a' + 'A');
  return text;
}

class BackupApi {
 public:
  BackupApi(WebService service, const BarmanOptions& options, Log& log) : service_(std::move(service)), options_(options), log_(log) {}

  // Empty when it works, else why not.
  asio::awaitable<std::string> why_not_ok() {
    net::HttpRequest request{.target = service_.below("status")};
    const auto status = co_await ask(std::move(request), "");
    if (!status) co_return "no response";
    co_return *status == "OK" ? "" : *status;
  }

  asio::awaitable<Ending> carry_out(Operation operation) {
    const std::string operations = service_.below("servers/" + net::percent_encode(options_.server) + "/operations");
    net::HttpRequest create{.method = "POST", .target = operations, .headers = {{"Content-Type", "application/json"}}, .body = model::write_json(operation.request)};
    const auto id = co_await ask(std::move(create), "operation_id");
    if (!id) {
      log_.error(fmt::format("An issue was faced while trying to create a {} operation", operation.name));
      co_return Ending::kUnknown;
    }
    log_.info(fmt::format("Created the {} operation with ID {}", operation.name, net::printable(*id)));
    const std::string title = capitalized(operation.name) + " operation";
    const auto deadline = std::chrono::steady_clock::now() + operation.limit;
    while (std::chrono::steady_clock::now() < deadline) {
      net::HttpRequest look{.target = operations + "/" + net::percent_encode(*id)};
      const auto status = co_await ask(std::move(look), "status");
      if (!status) co_return Ending::kUnknown;
      if (*status == "DONE") {
        log_.info(title + " finished successfully.");
        co_return Ending::kDone;
      }
      if (*status == "FAILED") {
        log_.error(title + " failed.");
        co_return Ending::kFailed;
      }
      log_.info(fmt::format("{} {} is still in progress", title, net::printable(*id)));
      co_await pause(operation.between_looks);
    }
    log_.error(fmt::format("{} did not finish within {} s; Barman may still be running it", title, operation.limit.count()));
    co_return Ending::kUnknown;
  }

 private:
  // Asks again while nobody answers or the field is missing, but never for a second operation where a first may have begun.
  asio::awaitable<std::optional<std::string>> ask(net::HttpRequest request, std::string field) {
    const int tries = std::max(1, options_.max_retries);
    for (int attempt = 1; attempt <= tries; ++attempt) {
      const auto answer = co_await service_.request(request, kRequestLimit);
      if (answer) {
        if (auto found = field_of(answer->body, field)) co_return found;
      }
      const std::string why = answer ? fmt::format("status {}, and no {} in the response: {}", answer->status, field.empty() ? "JSON" : field, net::printable(answer->body))
                                     : answer.error().what;
      log_.warning(fmt::format("Attempt {} of {} on {} {} failed: {}", attempt, tries, request.method, request.target, why));
      if (!answer && request.method == "POST" && answer.error().may_have_been_processed) break;
      if (attempt < tries) co_await pause(seconds(options_.retry_wait));
    }
    co_return std::nullopt;
  }

  WebService service_;
  const BarmanOptions& options_;
  Log& log_;
};

// The exit codes of the two commands for each ending.
struct ExitCodes {
  int failed, unknown;
};

asio::awaitable<int> operate(const BarmanOptions& options, Operation operation, ExitCodes codes, Log& log) {
  const auto executor = co_await asio::this_coro::executor;
  auto service = WebService::open(executor, options.api_url, {.certfile = options.cert_file, .keyfile = options.key_file});
  if (!service) {
    log.error("pg-backup-api is not working: " + service.error().what);
    co_return kApiNotOk;
  }
  BackupApi api(std::move(*service), options, log);
  const std::string objection = co_await api.why_not_ok();
  if (!objection.empty()) {
    log.error(fmt::format("pg-backup-api is currently not up and running at {}: {}", options.api_url, net::printable(objection)));
    co_return kApiNotOk;
  }
  const Ending ending = co_await api.carry_out(std::move(operation));
  co_return ending == Ending::kDone ? 0 : ending == Ending::kFailed ? codes.failed : codes.unknown;
}

int recover(const BarmanOptions& options, Log& log) {
  Operation operation{.name = "recovery",
                      .request = {{"type", "recovery"},
                                  {"backup_id", options.backup_id},
                                  {"remote_ssh_command", options.ssh_command},
                                  {"destination_directory", options.data_directory}},
                      .between_looks = seconds(options.loop_wait),
                      .limit = seconds(options.recover_timeout)};
  return wait_for(operate(options, std::move(operation), {.failed = 1, .unknown = 2}, log));
}

int switch_config(const BarmanOptions& options, Log& log) {
  if (!is_reason_to_switch(options.role, options.switch_when)) {
    log.info(fmt::format("Config switch operation was skipped (role={}, switch_when={}).", options.role, options.switch_when));
    return 1;
  }
  if (options.model.empty() && !options.resets) {
    log.error("--barman-model must not be empty");
    return 4;
  }
  Operation operation{.name = "config switch", .request = {{"type", "config_switch"}}, .between_looks = seconds(5), .limit = seconds(options.switch_timeout)};
  if (options.resets) operation.request["reset"] = true;
  else operation.request["model_name"] = options.model;
  return wait_for(operate(options, std::move(operation), {.failed = 2, .unknown = 3}, log));
}

// What the agent adds for its own methods is passed over: --scope, --role and the like.
CLI::App* add_recover(CLI::App& app, BarmanOptions& options) {
  auto* command = app.add_subcommand("recover", "Restore a Barman backup of a given Barman server")->allow_extras();
  command->add_option("--barman-server", options.server, "Name of the Barman server whose backup is restored")->required();
  command->add_option("--backup-id", options.backup_id, fmt::format("ID of the backup to restore, as accepted by 'barman recover' (default: {})", options.backup_id));
  command->add_option("--ssh-command", options.ssh_command, "Command that Barman uses to reach this host, such as 'ssh postgres@HOST'")->required();
  command->add_option("--data-directory,--datadir", options.data_directory, "Directory to restore the backup into")->required();
  command->add_option("--loop-wait", options.loop_wait, fmt::format("Seconds between checks of the operation's status (default: {})", options.loop_wait))->check(CLI::PositiveNumber);
  command->add_option("--timeout", options.recover_timeout, fmt::format("Seconds to wait for the operation to finish (default: {})", options.recover_timeout))->check(CLI::PositiveNumber);
  return command;
}

CLI::App* add_config_switch(CLI::App& app, BarmanOptions& options) {
  auto* command = app.add_subcommand("config-switch", "Switch the configuration of a given Barman server; use it as an 'on_role_change' callback")->allow_extras();
  command->add_option("--barman-server", options.server, "Name of the Barman server whose configuration is switched")->required();
  auto* model = command->add_option("--barman-model", options.model, "Name of the configuration model to apply");
  command->add_flag("--reset", options.resets, "Remove the currently applied model")->excludes(model);
  command->add_option("--switch-when", options.switch_when, "Role changes on which to switch the configuration")->required()->check(CLI::IsMember({"promoted", "demoted", "always"}));
  command->add_option("--timeout", options.switch_timeout, fmt::format("Seconds to wait for the operation to finish (default: {})", options.switch_timeout))->check(CLI::PositiveNumber);
  command->add_option("action", options.action, "Passed by the agent")->required()->check(CLI::IsMember({"on_role_change"}));
  command->add_option("role", options.role, "Passed by the agent")->required()->check(CLI::IsMember({"primary", "promoted", "standby_leader", "replica", "demoted"}));
  command->add_option("cluster", options.cluster, "Passed by the agent")->required();
  command->final_callback([model, &options] {
    if (model->count() == 0 && !options.resets) throw CLI::RequiredError("One of --barman-model and --reset");
  });
  return command;
}

}  // namespace

int barman(const std::vector<std::string>& words) {
  BarmanOptions options;
  CLI::App app("Run Barman operations through pg-backup-api.", "patroni_barman");
  app.footer("Examples:\n"
             "  patroni_barman --api-url http://barman:7480 recover --barman-server orders --ssh-command 'ssh postgres@db2' --datadir /var/lib/postgresql/17/orders\n"
             "  patroni_barman --api-url http://barman:7480 config-switch --barman-server orders --barman-model db2 --switch-when promoted on_role_change primary orders");
  app.allow_extras();
  app.add_option("--api-url", options.api_url, "URL of pg-backup-api, such as http://localhost:7480")->required();
  app.add_option("--cert-file", options.cert_file, "Client certificate");
  app.add_option("--key-file", options.key_file, "Private key of the client certificate");
  app.add_option("--retry-wait", options.retry_wait, fmt::format("Seconds to wait before retrying a failed request (default: {})", options.retry_wait))->check(CLI::NonNegativeNumber);
  app.add_option("--max-retries", options.max_retries, fmt::format("Maximum number of attempts for each request (default: {})", options.max_retries))->check(CLI::NonNegativeNumber);
  app.add_option("--log-file", options.log_file, "File to write the log to (default: stderr)");
  const auto* recovers = add_recover(app, options);
  const auto* switches = add_config_switch(app, options);
  try {
    parse(app, words);
  } catch (const CLI::ParseError& error) {
    return explain(app, error);
  }
  Log log(options.log_file);
  if (recovers->parsed()) return recover(options, log);
  if (switches->parsed()) return switch_config(options, log);
  std::fputs(app.help().c_str(), stdout);
  return kNoCommand;
}

}  // namespace matriarch::tools
