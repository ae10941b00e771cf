#include "node/requests/own_commands.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <memory>
#include <optional>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "postgres/process/child.hpp"

namespace matriarch::node {
namespace {

// The program is run under its real name, because the commands that it suggests begin with that name. After an upgrade
// the file may be gone.
std::string own_program() {
  std::error_code failed;
  const auto file = std::filesystem::read_symlink("/proc/self/exe", failed);
  return !failed && std::filesystem::exists(file, failed) ? file.string() : "/proc/self/exe";
}

struct OwnProgram {
  std::string configuration;
  std::vector<std::string> environment;
};

// A thread costs memory, and most nodes never show a dashboard.
using Threads = std::shared_ptr<std::optional<postgres::FileThreads>>;

// True if the command ended before it had a result or had asked a member.
bool only_tells_of_error(const std::string& output) {
  const auto document = model::read_json(output);
  return !model::text_at(document, "error").empty() && model::array_at(document, "members").empty();
}

boost::asio::awaitable<model::Result<std::string>> run(Threads threads, OwnProgram program,
                                                       std::vector<std::string> words, model::Milliseconds limit) {
  if (!*threads) threads->emplace(1);
  // As in a shell, NAME=VALUE before the command is for its environment.
  if (const auto sign = words.front().find('='); sign != std::string::npos) {
    std::erase_if(program.environment, [&](const auto& set) { return set.starts_with(words[0].substr(0, sign + 1)); });
    program.environment.push_back(words.front());
    words.erase(words.begin());
  }
  system::Command request{.argv = {own_program()}, .environment = std::move(program.environment)};
  if (!program.configuration.empty()) request.argv.insert(request.argv.end(), {"-c", program.configuration});
  request.argv.insert(request.argv.end(), words.begin(), words.end());
  const auto outcome = co_await postgres::run_child(**threads, std::move(request), postgres::deadline_in(limit));
  if (!outcome)
    co_return std::unexpected(fmt::format("could not run 'matriarch {}': {}", words.front(), outcome.error()));
  // A failing exit code alone is not an error, since it also reports the cluster's health.
  if (outcome->output.empty() || (!outcome->success() && only_tells_of_error(outcome->output)))
    co_return std::unexpected(fmt::format("'matriarch {}' {}", words.front(), outcome->describe()));
  co_return outcome->output;
}

}  // namespace

rest::RunCommand own_commands(const settings::LocalSource& source) {
  OwnProgram program{.configuration = source.path, .environment = {}};
  for (const auto& [name, value] : source.environment) program.environment.push_back(fmt::format("{}={}", name, value));
  return [threads = std::make_shared<std::optional<postgres::FileThreads>>(), program = std::move(program)](
             std::vector<std::string> words, model::Milliseconds limit) {
    return run(threads, program, std::move(words), limit);
  };
}

}  // namespace matriarch::node
