// `matriarch FILE`: judges the settings while a person is looking, then becomes the guardian.
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "guardian/job.hpp"
#include "host/this_machine.hpp"
#include "main/programs.hpp"
#include "node/configuration/configuration.hpp"
#include "node/examination/preflight.hpp"
#include "system/memory.hpp"

namespace matriarch::main {

using namespace node;

namespace {

int complain(const std::string& text) {
  std::fprintf(stderr, "matriarch: %s\n", text.c_str());
  return 1;
}

}  // namespace

int run_service(const std::string& file, bool forms_alone) {
  auto configuration = Configuration::read(file, settings::Purpose::kNode);
  if (!configuration) {
    std::fprintf(stderr, "%s\n", configuration.error().c_str());
    return 1;
  }
  const auto& settings = *configuration->settings();
  if (::geteuid() == 0) return complain("PostgreSQL cannot run as root; start Matriarch as the user that owns the data directory");
  if (auto missing = missing_programs(settings)) return complain(*missing);
  if (auto missing = missing_disk(settings.postgresql.data_dir)) return complain(*missing);
  auto directory = make_run_directory(settings);
  if (!directory) return complain(directory.error());
  if (auto running = already_running(settings, *directory)) return complain(*running);
  if (auto taken = ports_in_use(settings, *directory)) return complain(*taken);
  const auto unusable = vip_is_unusable(settings.vip);
  if (unusable && !postgres_lives_on(settings, *directory)) return complain(*unusable);
  if (unusable) complain(*unusable + ". Because PostgreSQL is running and must be supervised, this node starts without the virtual IP");
  const model::VipSettings vip = unusable ? model::VipSettings() : settings.vip;
  std::error_code failed;
  const auto self = std::filesystem::read_symlink("/proc/self/exe", failed);
  const std::string guardian = host::guardian_program();
  if (guardian.empty()) return complain("matriarch-guardian was not found in the same directory as " + self.string());

  const bool reads_file = !file.empty() && std::filesystem::exists(file, failed);
  const std::string path = reads_file ? std::filesystem::absolute(file, failed).string() : kEnvironment;
  guardian::Job job{.run_directory = *directory, .data_directory = settings.postgresql.data_dir, .program = guardian,
                    .vip_address = vip.address, .vip_interface = vip.interface};
  job.agent = {self.string(), "agent", path, *directory};
  if (configuration->with_embedded_store()) job.store = {self.string(), "store", path, *directory};
  else if (forms_alone) return complain("--form-new-cluster requires the embedded store, but this configuration uses another store");
  if (forms_alone) job.store.push_back("--form-new-cluster");
  auto text = system::make_sealed_memfd("job", guardian::serialize(job), true);
  if (!text) return complain(text.error().message());
  const std::string fd = std::to_string(text->get());
  std::string program = guardian, option = "--job", number = fd;
  char* const arguments[] = {program.data(), option.data(), number.data(), nullptr};
  ::execv(guardian.c_str(), arguments);
  return complain(fmt::format("{}: {}", guardian, std::generic_category().message(errno)));
}

}  // namespace matriarch::main
