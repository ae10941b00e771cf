#include "setup/renewal.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <csignal>
#include <filesystem>
#include <map>
#include <set>
#include <sstream>

#include "host/addresses.hpp"
#include "host/files.hpp"
#include "node_files/certificates.hpp"
#include "node_files/node_certificates.hpp"
#include "node_files/node_file.hpp"
#include "node_files/tls_names.hpp"
#include "system/file.hpp"
#include "system/process.hpp"

namespace matriarch::setup {
namespace {

// Whoever reads a file follows it: the API and the store by themselves, PostgreSQL when it is told. By a signal, since
// no login may work with a certificate that has ended.
void tell_postgresql(const std::string& data_dir) {
  pid_t pid = 0;
  const auto file = system::read_file(data_dir + "/postmaster.pid", 8 << 10);
  if (!file && file.error().code != ENOENT)
    throw Failure{
        fmt::format("the certificates are renewed, but PostgreSQL was not told: {}. Run there: SELECT pg_reload_conf()",
                    file.error().message())};
  std::istringstream(file.value_or("")) >> pid;
  const auto postmaster = system::open_pidfd(pid);
  if (!postmaster) return;  // it reads the files at its start
  std::error_code hidden;
  if (!std::filesystem::equivalent(fmt::format("/proc/{}/cwd", pid), data_dir, hidden) && !hidden)
    return;  // another process has its number
  if (hidden || !system::send_signal(*postmaster, SIGHUP))
    throw Failure{
        "the certificates are renewed, but this user may not signal PostgreSQL. Run there: SELECT pg_reload_conf()"};
}

// A server whose certificate does not belong to its key does not start.
void require_that_nothing_else_needs(const std::string& keyfile, const model::Settings& settings,
                                     const node_files::Authority& authority) {
  if (const std::string name = node_files::altered_by_hand(settings); !name.empty())
    throw Failure{fmt::format(
        "ALTER SYSTEM has set {0}, so PostgreSQL may need the old key. First run there: ALTER SYSTEM RESET {0}", name)};
  for (const auto& one : node_files::certificates_in(settings)) {
    if (one.keyfile == keyfile && !must(node_files::is_ours(one, settings, authority)))
      throw Failure{fmt::format("your own certificate {} needs the key in {}: give it a copy of that file first",
                                one.certfile, keyfile)};
  }
}

// Warns of names that the renewed certificate lacks: a client that verifies such a name will fail.
void name_dropped_hosts(Client& client, const std::string& file, const std::string& renewed) {
  auto dropped = node_files::read_pem(file).transform(node_files::hosts_in).value_or(node_files::TlsNames());
  const auto kept = node_files::hosts_in(renewed);
  std::erase_if(dropped, [&](const std::string& host) { return std::ranges::contains(kept, host); });
  if (dropped.empty()) return;
  client.inform("Warning: the new {0} is not for {1}. If clients connect by that: tls renew --tls-name {1}", file,
                fmt::join(dropped, ","));
}

}  // namespace

void renew_certificates(Client& client, const Words& added, bool makes_new_key) {
  const auto& settings = client.settings();
  if (settings.postgresql.data_dir.empty())
    throw Failure{
        "a witness signs nothing: have `matriarch invite` on another node print a line, then here `matriarch leave`, "
        "and "
        "that line with --witness"};
  if (settings.authority_keyfile.empty())
    throw Failure{
        "this node has no authority of its own (matriarch.authority_keyfile): replace the files that `matriarch tls "
        "status` names. They are read by themselves"};
  const node_files::Authority authority = must(node_files::read_authority(settings));
  auto shared = must(node_files::read_tls_names(settings.authority_keyfile));
  shared.insert(shared.end(), added.begin(), added.end());
  shared = must(node_files::parse_tls_names(shared));
  node_files::TlsNames addresses{settings.restapi.connect_address.host, settings.postgresql.connect_address.host};
  if (const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings.store))
    addresses.push_back(embedded->advertise.host);
  const auto subject = node_files::subject_of(
      settings.name.text, {addresses, host::own_names(), shared, node_files::ways_to_primary(settings)});
  const std::string new_key = makes_new_key ? must(node_files::make_key()) : "";
  std::map<std::string, std::string> renewed;
  std::set<std::string> replaced_keys;
  for (const auto& one : node_files::certificates_in(settings)) {
    if (!must(node_files::is_ours(one, settings, authority))) {
      client.inform("{} keeps {}, which is a file of your own", one.what, one.certfile);
      continue;
    }
    if (makes_new_key) {
      require_that_nothing_else_needs(one.keyfile, settings, authority);
      replaced_keys.insert(one.keyfile);
    }
    const auto request = node_files::make_request(makes_new_key ? new_key : must(node_files::read_pem(one.keyfile)));
    if (!request) throw Failure{fmt::format("{}: {}. `tls renew --new-key` replaces it", one.keyfile, request.error())};
    renewed[one.certfile] = must(node_files::sign(*request, subject, authority));
  }
  for (const auto& [file, certificate] : renewed) name_dropped_hosts(client, file, certificate);
  if (client.is_dry_run()) {
    for (const auto& file : replaced_keys) client.inform("Would replace {} by a new key", file);
    for (const auto& [file, certificate] : renewed)
      client.inform("Would replace {} by a certificate for {}", file,
                    fmt::join(node_files::hosts_in(certificate), ", "));
    return;
  }
  must(node_files::write_tls_names(settings.authority_keyfile, shared));
  // The keys first: if this is interrupted, another renewal signs them.
  for (const auto& file : replaced_keys) must(host::write_for_service(file, new_key));
  for (const auto& [file, certificate] : renewed)
    must(host::write_for_service(file, certificate + authority.certificate));
  tell_postgresql(settings.postgresql.data_dir);
}

}  // namespace matriarch::setup
