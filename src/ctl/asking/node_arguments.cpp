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
  arguments.option("--name", options.name, "Name of the new member [default: that of this host]")
      .option("--site", options.site, "The data centre or zone of this host")
      .option("--address", options.address,
              "Where the other hosts reach this one [default: of the interface that leads out]")
      .option("--port", options.port, "Port of PostgreSQL [default: 5432, or that of the node that is joined]",
              "INTEGER")
      .option("--data-dir", options.data_dir, "Where PostgreSQL keeps its data", "DIRECTORY")
      .option("--bin-dir", options.bin_dir, "PostgreSQL's programs [default: the newest that are installed]",
              "DIRECTORY")
      .option("--memory", options.memory, "On a shared host: how much the derived settings go by [default: all]",
              "SIZE")
      .option("--tls-name", options.tls_names,
              "Another name or address for certificates, such as a router's; may be repeated")
      .flag("--beside", options.is_beside,
            "Although this host has a node of another cluster, as for an import from that")
      .flag("--no-start", options.no_start, "Write the files and start nothing");
}

node_files::Place place_of(const setup::NodeOptions& options, const Arguments& arguments) {
  if (options.site && (options.site->empty() || *options.site != model::on_one_line(*options.site)))
    arguments.fail("--site wants a name on one line.");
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
    arguments.fail(fmt::format("--memory {} is more than the {} of this host", options.memory.value_or(""),
                               checks::bytes_text(host->memory)));
  if (!host::is_plain_name(chosen.name))
    throw Failure{fmt::format(
        "'{}' is no name for a member: letters, digits, '.', '-' and '_', at most 63. Choose one with --name",
        chosen.name)};
  chosen.address = must(node_files::address_of_this_host(options.address));
  return chosen;
}

}  // namespace matriarch::ctl
