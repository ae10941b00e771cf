#include <algorithm>
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "ctl/commands/commands.hpp"
#include "ctl/commands/examples.hpp"
#include "ctl/ctl.hpp"
#include "ctl/failure.hpp"
#include "ctl/asking/interrupt.hpp"
#include "ctl/showing/visible_stream.hpp"
#include "model/json_text.hpp"
#include "model/timestamp.hpp"
#include "settings/support.hpp"

namespace matriarch::ctl {
namespace {

struct Split {
  client::GlobalOptions options;
  bool help = false;
  std::string command;
  Words rest;
  std::optional<std::string> wrong;  // what is wrong with the global options
};

// Options before the command's name are global; what follows the name is the command's own.
Split split(const Words& arguments) {
  Split result;
  std::size_t i = 0;
  const auto value_of = [&](std::string_view names) -> std::optional<std::string> {
    if (i + 1 < arguments.size()) return arguments[++i];
    result.wrong = fmt::format("Option '{}' requires an argument.", names);
    return std::nullopt;
  };
  for (; i < arguments.size() && !result.wrong; ++i) {
    const std::string& word = arguments[i];
    const auto given = [&](std::string_view short_name, std::initializer_list<std::string_view> long_names, std::optional<std::string>& value) {
      if (word == short_name) return value = value_of(short_name), true;
      for (const auto name : long_names) {
        if (word == name) return value = value_of(name), true;
        if (word.starts_with(std::string(name) + "=")) return value = word.substr(name.size() + 1), true;
      }
      if (!word.starts_with("--") && word.starts_with(short_name)) return value = word.substr(2), true;
      return false;
    };
    if (given("-c", {"--config-file"}, result.options.config_file) || given("-d", {"--dcs-url", "--dcs"}, result.options.dcs_url)) continue;
    if (word == "-k" || word == "--insecure") {
      result.options.insecure = true;
    } else if (word == "--help") {
      result.help = true;
    } else if (word.starts_with('-') && word.size() > 1 && word != "--") {
      result.wrong = fmt::format("No such option '{}'.", word.substr(0, word.find('=')));
    } else {
      if (word == "--") ++i;
      break;
    }
  }
  if (result.wrong || i >= arguments.size()) return result;
  result.command = arguments[i];
  result.rest.assign(arguments.begin() + static_cast<std::ptrdiff_t>(i) + 1, arguments.end());
  return result;
}

void print_usage(std::ostream& out, const std::string& program) {
  fmt::print(out, "Usage: {} [OPTIONS] COMMAND [ARGS]...\n\n  Manage a Matriarch or Patroni cluster.\n\n", program);
  print_help(out);
  fmt::print(out,
             "\nOptions:\n  -c, --config-file TEXT     Configuration file\n  -d, --dcs-url, --dcs TEXT  URL of the store (DCS), or of a member's REST API\n  -k, --insecure             Allow TLS connections to members whose certificates cannot be verified\n  --help                     Show this message and exit.\n");
}

[[noreturn]] void fail_globally(const std::string& program, const std::string& text) {
  throw UsageError{fmt::format("Usage: {} [OPTIONS] COMMAND [ARGS]...", program), program, text};
}

[[noreturn]] void explain_family(const std::string& program, const Command& family, const Words& words) {
  const std::string name = fmt::format("{} {}", program, family.name), usage = fmt::format("Usage: {} COMMAND [ARGS]...", name);
  if (words.empty()) throw UsageError{usage, name, "Missing command."};
  if (words.front() != "--help") throw UsageError{usage, name, fmt::format("No such command '{}'.", words.front())};
  std::string text = usage + "\n\nCommands:\n";
  for (const auto& command : all_commands()) {
    if (command.family() == family.name) text += fmt::format("  {:<18} {}\n", command.name.substr(family.name.size() + 1), command.summary);
  }
  throw HelpRequested{text + examples_in_help(family.name, program)};
}

int dispatch(const std::string& program, const Split& split, const World& world, const Streams& streams, const setup::LocalServers& local_servers) {
  if (split.help) {
    print_usage(streams.out, program);
    return 0;
  }
  if (split.wrong) fail_globally(program, *split.wrong);
  if (split.command.empty()) {
    print_usage(streams.out, program);
    return 2;
  }
  Words words = split.rest;
  words.insert(words.begin(), split.command);
  const auto* command = find_row(words);
  if (!command) fail_globally(program, fmt::format("No such command '{}'.", split.command));
  if (command->run == nullptr) explain_family(program, *command, split.rest);
  Context context(program, world, streams, split.options, local_servers);
  // Who asks for help may not have a configuration yet. Patroni's tool reads it first.
  const bool asks_for_help = (context.strict() || !command->family().empty()) && std::ranges::count(words, "--help") > 0;
  if (command->configuration == Loads::kFirst && !asks_for_help) context.load();
  return run_command(context, words);
}

}  // namespace

int run(const std::string& program, std::vector<std::string> arguments, const World& world, Streams terminal, const setup::LocalServers& local_servers) {
  if (terminal.owns_process) abort_on_interrupt();
  VisibleBuffer out_buffer(terminal.out), err_buffer(terminal.err);
  std::ostream out(&out_buffer), err(&err_buffer);
  const Streams streams{.in = terminal.in, .out = out, .err = err, .out_is_terminal = terminal.out_is_terminal, .owns_process = terminal.owns_process};
  const Split line = split(arguments);
  // A script that has asked for a document gets one, unless the command has printed its own.
  const auto fail = [&](const std::string& text, int code) {
    if (std::ranges::count(line.rest, "--json") == 0 || out_buffer.is_used()) return code;
    const boost::json::object document{{"schema", "matriarch.error/1"}, {"generated_at", model::format_timestamp(world.wall_now())},
                                       {"ok", code == 4 ? boost::json::value() : boost::json::value(false)}, {"error", text}, {"exit_code", code}};
    out << model::write_json(document, model::JsonSpacing::kSpaced) << std::endl;
    return code;
  };
  try {
    const int code = dispatch(program, line, world, streams, local_servers);
    streams.out.flush();
    return code;
  } catch (const UsageError& error) {
    fmt::print(streams.err, "{}\nTry '{} --help' for help.\n\nError: {}\n", error.usage, error.command, error.text);
    return fail(error.text, 2);
  } catch (const HelpRequested& help) {
    streams.out << help.text;
    return 0;
  } catch (const Failure& failure) {
    streams.out.flush();
    fmt::print(streams.err, "Error: {}\n", failure.what());
    return fail(failure.what(), failure.exit_code);
  } catch (const Aborted&) {
    streams.out.flush();
    fmt::print(streams.err, "\nAborted!\n");
    return fail("aborted", 1);
  } catch (const std::exception& error) {
    streams.out.flush();
    fmt::print(streams.err, "Error: {}\n", error.what());
    return fail(error.what(), 1);
  }
}

bool is_command(std::string_view name) { return find_row({std::string(name)}) != nullptr; }

bool is_store_command(std::string_view name) { return find_row({"store", std::string(name)})->run != nullptr; }

std::optional<std::string> nearest_command(std::string_view name) {
  std::vector<std::string> names;
  for (const auto& command : all_commands()) {
    if (command.family().empty()) names.emplace_back(command.name);
  }
  return settings::nearest(name, names);
}

std::string find_command(const std::vector<std::string>& arguments) { return split(arguments).command; }

void print_first_commands(std::ostream& out) {
  for (const char* name : {"create", "join", "status", "top", "doctor", "route", "backup", "edit-config", "switchover", "drain", "events"}) {
    fmt::print(out, "  {:<13} {}\n", name, find_row({name})->summary);
  }
}

void print_help(std::ostream& out) {
  fmt::print(out, "Commands:\n");
  std::string_view group;
  for (const auto& command : all_commands()) {
    if (!command.family().empty()) continue;
    if (command.group != group) fmt::print(out, "  {}\n", command.group);
    group = command.group;
    fmt::print(out, "    {:<16} {}\n", command.name, command.summary);
  }
}

}  // namespace matriarch::ctl
