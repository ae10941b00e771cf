#include "ctl/asking/node_arguments.hpp"

#include <fmt/format.h>
#include <utility>

#include "checks/words.hpp"
#include "host/addresses.hpp"
#include "model/visible_text.hpp"
#include "node_files/node_options.hpp"
#include "node_files/tls_names.hpp"
#include "settings/values.hpp"
#include "system/capacity.hpp"

namespace matriarch::ctl {

void add_node_options(Arguments& arguments, setup::NodeOptions& options) {
  arguments.option("--name", options.name, "Name of the new member (default: the host name)")
      .option("--site", options.site, "Data centre or zone of this host")
      .option("--address", options.address,
              "Address at which other hosts reach this one (default: the address of the outgoing interface)")
      .option("--port", options.port, "PostgreSQL port (default: 5432, or the port of the node being joined)",
              "INTEGER")
      .option("--data-dir", options.data_dir, "PostgreSQL data directory", "DIRECTORY")
      .option("--bin-dir", options.bin_dir,
              "Directory of the PostgreSQL binaries (default: the newest installed version)", "DIRECTORY")
      .option("--memory", options.memory,
              "Memory to size PostgreSQL for, on a shared host (default: all of the host's memory)", "SIZE")
      .option("--tls-name", options.tls_names,
              "Additional host name or address for the certificates, such as a router's; can be repeated")
      .flag("--beside", options.is_beside,
            "Allow this node on a host that already has a node of another cluster, such as the source of an import")
      .flag("--no-start", options.no_start, "Write the files, but do not start the service");
}

node_files::Place place_of(const setup::NodeOptions& options, const Arguments& arguments) {
  if (options.site && (options.site->empty() || *options.site != model::on_one_line(*options.site)))
    arguments.fail("--site must be a non-empty name on one line.");
  const auto valid = [&](const char* option, auto result) {
    if (!result) arguments.fail(fmt::format("Invalid value for '{}': {}", option, result.error()));
    return std::move(*result);
  };
  node_files::Place chosen{.name = options.name ? std::string(settings::trimmed(*options.name)) : host::host_name(),
                           .data_dir = valid("--data-dir", node_files::read_directory(options.data_dir.value_or(""))),
                           .bin_dir = valid("--bin-dir", node_files::read_directory(options.bin_dir.value_or(""))),
                           .tls_names = valid("--tls-name", node_files::parse_tls_names(options.tls_names)),
                           .is_beside = options.is_beside};
  if (options.port) chosen.port = valid("--port", node_files::read_port(*options.port));
  if (options.memory) chosen.memory = valid("--memory", node_files::read_memory(*options.memory));
  if (const auto host = system::measure_capacity(); host && std::cmp_greater(chosen.memory, host->memory))
    arguments.fail(fmt::format("--memory {} exceeds this host's {} of memory", options.memory.value_or(""),
                               checks::bytes_text(host->memory)));
  if (!host::is_plain_name(chosen.name))
    throw Failure{fmt::format(
        "'{}' is not a valid member name: use at most 63 letters, digits, '.', '-' and '_'. Set the name with --name",
        chosen.name)};
  chosen.address = must(node_files::address_of_this_host(options.address));
  return chosen;
}

}  // namespace matriarch::ctl
