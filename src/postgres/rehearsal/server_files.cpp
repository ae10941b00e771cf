#include "postgres/rehearsal/server_files.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "postgres/files/config_files.hpp"

namespace matriarch::postgres {
namespace {

// As PostgreSQL judges a key (be-secure-common.c, check_ssl_key_file_permissions).
std::string fault_of_key(const struct stat& key) {
  const bool is_roots = key.st_uid == 0;
  if (!is_roots && key.st_uid != ::geteuid()) return "belongs neither to PostgreSQL's user nor to root";
  const mode_t forbidden = is_roots ? S_IWGRP | S_IXGRP | S_IRWXO : S_IRWXG | S_IRWXO;
  if ((key.st_mode & forbidden) == 0) return {};
  return fmt::format("is open to others, and needs mode {}", is_roots ? "640" : "600");
}

void look_at_tls(const TlsInUse& tls, const std::filesystem::path& data, Probed& probed) {
  ProbeFindings& unusable = probed.findings["tls_file_unusable"];
  ProbeFindings& not_loaded = probed.findings["certificate_not_loaded"];
  if (tls.certificate.empty()) return;
  const auto stat_of = [&](const std::string& name) -> std::optional<struct stat> {
    const std::string path = data / name;
    struct stat file {};
    if (::stat(path.c_str(), &file) == 0 && ::access(path.c_str(), R_OK) == 0) return file;
    unusable.push_back({.says = fmt::format("has a server that would not start again: it cannot read {}", path)});
    return std::nullopt;
  };
  const auto key = stat_of(tls.key), certificate = stat_of(tls.certificate);
  if (const std::string fault = key ? fault_of_key(*key) : ""; !fault.empty())
    unusable.push_back({.says = fmt::format("has a server that would not start again: its key {} {}", tls.key, fault)});
  if (!certificate) return;
  const auto changed_at = std::chrono::system_clock::from_time_t(certificate->st_mtim.tv_sec) +
                          std::chrono::nanoseconds(certificate->st_mtim.tv_nsec);
  // A time in the future comes from another host's clock, and no reload would end the warning.
  if (changed_at > tls.loaded_at && changed_at <= std::chrono::system_clock::now())
    not_loaded.push_back({.says = fmt::format("has a server that has not read the new {}", tls.certificate)});
}

}  // namespace

asio::awaitable<Probed> look_at_server_files(Site& site, TlsInUse tls) {
  const bool writes_hba = !site.postgresql().pg_hba.empty();
  auto look = [tls = std::move(tls), paths = site.paths(), writes_hba] {
    Probed probed;
    look_at_tls(tls, paths.data_directory, probed);
    ProbeFindings& edited = probed.findings["hba_edited"];
    if (writes_hba && was_edited(read_config(paths.hba())))
      edited.push_back({.says = "has a pg_hba.conf that was edited by hand, so `hba list` does not show its rules"});
    return probed;
  };
  co_return co_await on_file_thread(site.files, std::move(look));
}

}  // namespace matriarch::postgres
