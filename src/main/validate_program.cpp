// `matriarch --validate-config`: every complaint at once.
#include <cstdio>

#include "host/this_machine.hpp"
#include "main/programs.hpp"
#include "model/json_fields.hpp"
#include "node/configuration/configuration.hpp"
#include "settings/local.hpp"
#include "settings/validate.hpp"
#include "settings/yaml.hpp"

namespace matriarch::main {

using namespace node;

namespace {

// As it was read, with the one key that Patroni adds.
void print_configuration(boost::json::object tree) {
  if (auto* postgresql = model::section_at(tree, "postgresql")) postgresql->insert(std::pair("bin_dir", ""));
  std::fputs(settings::to_yaml(tree).c_str(), stdout);
}

}  // namespace

int validate_configuration(const std::string& file, bool ignore_listen_port, bool prints) {
  const auto environment = process_environment();
  if (const auto why = why_unusable(file, environment)) {
    std::fprintf(stderr, "%s\n", why->c_str());
    return 1;
  }
  const auto loaded = settings::load({.path = file, .environment = environment});
  settings::Complaints complaints = loaded.complaints;
  if (loaded.usable()) {
    const settings::Probes probes{.accepts_connections = host::accepts_connections, .postgres_major_version = host::postgres_major_version};
    for (auto& complaint : settings::validate(loaded.raw, probes, {.ignore_listen_port = ignore_listen_port})) complaints.push_back(std::move(complaint));
    if (!loaded.other.empty() && !settings::has_errors(complaints)) complaints = settings::validate(loaded.other, probes, {.ignore_listen_port = ignore_listen_port});
  }
  if (loaded.usable() && settings::is_witness(loaded.raw)) std::printf("there is no postgresql section: validated as the configuration of a witness (matriarch witness FILE)\n");
  for (const auto& complaint : complaints) {
    std::string line = settings::to_validation_line(complaint);
    if (!complaint.right.empty() && line.ends_with('.')) line.pop_back();  // the sentence goes on
    std::fprintf(stderr, "%s%s%s\n", line.c_str(), complaint.right.empty() ? "" : "; ", complaint.right.c_str());
  }
  if (settings::has_errors(complaints)) return 1;
  if (prints) print_configuration(loaded.raw);
  return 0;
}

}  // namespace matriarch::main
