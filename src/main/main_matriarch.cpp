// Which program this is: the service, one of its parts, or the operator's tool; also under Patroni's names for them.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "main/command_line.hpp"
#include "main/operator.hpp"
#include "main/programs.hpp"
#include "model/version.hpp"
#include "node/configuration/configuration.hpp"
#include "tools/tools.hpp"

namespace {

using namespace matriarch::main;
using namespace matriarch::node;
using Words = std::vector<std::string>;

void print_service_help(std::FILE* stream, const std::string& name) {
  const std::string text = fmt::format(
      "Service:\n"
      "  {0} [FILE]               run a node; FILE is a YAML file or a directory of YAML files. Without FILE, the\n"
      "                                 configuration comes from the PATRONI_* environment variables\n"
      "    --form-new-cluster           form a single-node cluster although PGDATA is not empty (without embedded.peers)\n"
      "  {0} --validate-config [-i] [-p] [FILE]\n"
      "                                 validate a configuration and report all problems; exit with 1 if it has errors\n"
      "    -i, --ignore-listen-port     do not check that the ports are free; use this while the service is running\n"
      "    -p, --print                  print the configuration as it was read, including passwords\n"
      "  {0} --generate-sample-config [FILE]\n"
      "                                 write a sample configuration to FILE (default: standard output)\n"
      "  {0} --generate-config [--dsn DSN] [FILE]\n"
      "                                 write a configuration for the PostgreSQL server that is running on this host\n",
      name);
  std::fputs(text.c_str(), stream);
}

void print_service_examples(std::FILE* stream, const std::string& name) {
  fmt::print(stream,
             "\nExamples:\n"
             "  {0} --validate-config -i /etc/matriarch/orders.yml\n"
             "  {0} /etc/matriarch/orders.yml\n",
             name);
}

int usage(std::FILE* stream, int code) {
  std::fprintf(stream, "Matriarch %s: high availability for PostgreSQL\n\n", std::string(matriarch::model::kVersion).c_str());
  print_operator_help(stream);
  std::fputs("\n  Usage: matriarch [-c FILE | -d URL] COMMAND [ARGUMENTS]. See `matriarch COMMAND --help` for details.\n"
             "  The cluster's name is optional, and defaults to the one in the configuration.\n\n", stream);
  print_service_help(stream, "matriarch");
  std::fprintf(stream,
               "  matriarch run [FILE]           same as matriarch FILE\n"
               "  matriarch witness [FILE]       run a voting member of the embedded store without PostgreSQL\n");
  std::fprintf(stream, "\n  matriarch --version\n  matriarch --help\n");
  print_service_examples(stream, "matriarch");
  return code;
}

int first_screen() {
  fmt::print(stderr, "Matriarch {}: high availability for PostgreSQL\n\n", matriarch::model::kVersion);
  print_first_commands(stderr);
  std::fputs("\nSee `matriarch COMMAND --help` for details. `matriarch --help` lists all commands and the options of the service.\n"
             "To migrate from Patroni, start with `matriarch migrate check`.\n", stderr);
  return 2;
}

int help(const std::string& name) {
  if (name == "matriarch") return usage(stdout, 0);
  fmt::print("Matriarch {}, invoked as {}\n\n", matriarch::model::kVersion, name);
  print_service_help(stdout, name);
  print_service_examples(stdout, name);
  return 0;
}

// Who asks Patroni for its version wants to know what it can do.
int print_version(const std::string& name) {
  if (name == "matriarch") fmt::print("matriarch {}\n", matriarch::model::kVersion);
  else fmt::print("{} {} (Matriarch {})\n", name, matriarch::model::kPatroniVersion, matriarch::model::kVersion);
  return 0;
}

int not_understood(const std::string& name, const std::string& why) {
  std::fprintf(stderr, "%s: %s; see %s --help\n", name.c_str(), why.c_str(), name.c_str());
  return 2;
}

// Whoever saves the output in a file must learn that the file lacks it. The reader of a pipe may leave when it has enough.
int unless_output_is_lost(int code) {
  std::error_code unknown;
  const auto kind = std::filesystem::status("/dev/stdout", unknown).type();
  const bool is_written = std::fflush(stdout) == 0 && std::ferror(stdout) == 0;
  if (is_written || kind == std::filesystem::file_type::fifo || kind == std::filesystem::file_type::socket) return code;
  std::fputs("Error: could not write the output; the disk may be full. Any changes made by the command remain in effect\n", stderr);
  return code == 0 ? 1 : code;
}

int serve(const std::string& name, const Words& words) {
  const auto request = parse_service(words);
  if (!request) return not_understood(name, request.error());
  switch (request->mode) {
    case ServiceRequest::Mode::kRun: return run_service(request->file, request->forms_alone);
    case ServiceRequest::Mode::kValidate: return unless_output_is_lost(validate_configuration(request->file, request->ignores_listen_port, request->prints));
    case ServiceRequest::Mode::kGenerateSample: return generate_sample(request->file);
    case ServiceRequest::Mode::kGenerate: return generate_configuration(request->dsn, request->file);
    case ServiceRequest::Mode::kVersion: return unless_output_is_lost(print_version(name));
    case ServiceRequest::Mode::kHelp: return unless_output_is_lost(help(name));
  }
  return 2;
}

int bear_witness(const std::string& name, const Words& words) {
  const auto request = parse_service(words);
  if (!request) return not_understood(name, request.error());
  if (request->mode == ServiceRequest::Mode::kVersion) return unless_output_is_lost(print_version(name));
  if (request->mode == ServiceRequest::Mode::kHelp) return unless_output_is_lost(usage(stdout, 0));
  if (request->mode != ServiceRequest::Mode::kRun || request->forms_alone) return not_understood(name, "a witness accepts only a configuration file, and no options");
  return run_witness(request->file);
}

// What stands where a command would, if it is neither one nor a configuration file. What looks like a path and no command is taken
// for a file: the service says what is wrong with it.
std::optional<std::string> what_is_no_command(const Words& words) {
  const std::string command = wanted_command(words);
  std::error_code error;
  const bool leads = command == words[0];
  if (command.empty() || (leads && std::filesystem::exists(command, error))) return std::nullopt;
  const std::string wrong = "'" + command + "' is neither a command nor a configuration file";
  if (const auto near = nearest_command(command)) return wrong + "; did you mean '" + *near + "'?";
  const bool has_companion = !leads || (words.size() > 1 && !words[1].starts_with('-'));
  const bool looks_like_path = command.find_first_of("./") != std::string::npos;
  return has_companion || !looks_like_path ? std::optional(wrong) : std::nullopt;
}

int run_matriarch(int argc, char** argv, Words words) {
  if (words.empty() && !names_configuration(process_environment())) return first_screen();
  if (words.empty()) return serve("matriarch", words);
  const std::string first = words[0];
  if (first == "help") return unless_output_is_lost(usage(stdout, 0));
  // Started by the guardian.
  if (first == "agent" && words.size() == 3) return run_agent(words[1], words[2]);
  if (first == "store" && words.size() >= 3 && !is_store_command(words[1])) {
    const bool forms_alone = std::erase(words, "--form-new-cluster") > 0;
    return words.size() == 3 ? run_store(words[1], words[2], forms_alone) : usage(stderr, 2);
  }
  // Started by the agent.
  if (first == "step" && words.size() == 4) return run_step_program(words[1], words[2], words[3]);
  if (first == "standby-from-backup") return run_standby_from_backup(words);
  if (first == "first-node") return run_first_node_step(words);
  if (first == "pod" && words.size() == 2) return run_in_pod(words[1]);
  if (first == "may-replace" && words.size() == 3) return run_replacement_check(words[1], words[2]);
  if (first == "witness") return bear_witness("matriarch", {words.begin() + 1, words.end()});
  if (first == "run") return serve("matriarch", {words.begin() + 1, words.end()});
  if (is_operator_command(words)) return unless_output_is_lost(run_operator(argc, argv));
  if (const auto wrong = what_is_no_command(words)) return not_understood("matriarch", *wrong);
  return serve("matriarch", words);
}

}  // namespace

int main(int argc, char** argv) {
  const std::string name = std::filesystem::path(argv[0]).filename().string();
  const Words words(argv + 1, argv + argc);
  // Under a name of Patroni's it is that program, whatever the arguments.
  if (name == "patronictl") return unless_output_is_lost(run_operator(argc, argv));
  if (name == "patroni") return serve(name, words);
  if (name == "patroni_raft_controller") return bear_witness(name, words);
  if (name == "patroni_barman") return matriarch::tools::barman(words);
  if (name == "patroni_wale_restore") return matriarch::tools::wale_restore(words);
  if (name == "patroni_aws") return matriarch::tools::aws(words);
  return run_matriarch(argc, argv, words);
}
