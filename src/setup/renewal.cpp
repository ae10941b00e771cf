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

// The API and the store notice changed files automatically, but PostgreSQL must be told. A signal is used because an
// expired certificate may prevent every connection.
void tell_postgresql(const std::string& data_dir) {
  pid_t pid = 0;
  const auto file = system::read_file(data_dir + "/postmaster.pid", 8 << 10);
  if (!file && file.error().code != ENOENT)
    throw Failure{
        fmt::format("the certificates were renewed, but PostgreSQL could not be told to reload them: {}. On that "
                    "server, run: SELECT pg_reload_conf()",
                    file.error().message())};
  std::istringstream(file.value_or("")) >> pid;
  const auto postmaster = system::open_pidfd(pid);
  if (!postmaster) return;  // PostgreSQL reads the files when it starts
  std::error_code hidden;
  if (!std::filesystem::equivalent(fmt::format("/proc/{}/cwd", pid), data_dir, hidden) && !hidden)
    return;  // the PID now belongs to another process
  if (hidden || !system::send_signal(*postmaster, SIGHUP))
    throw Failure{
        "the certificates were renewed, but this user has no permission to signal PostgreSQL. On that server, run: "
        "SELECT pg_reload_conf()"};
}

// A server does not start if its certificate does not match its key.
void require_that_nothing_else_needs(const std::string& keyfile, const model::Settings& settings,
                                     const node_files::Authority& authority) {
  if (const std::string name = node_files::altered_by_hand(settings); !name.empty())
    throw Failure{
        fmt::format("{0} was set with ALTER SYSTEM, so PostgreSQL may still need the old key. On that server, first "
                    "run: ALTER SYSTEM RESET {0}",
                    name)};
  for (const auto& one : node_files::certificates_in(settings)) {
    if (one.keyfile == keyfile && !must(node_files::is_ours(one, settings, authority)))
      throw Failure{
          fmt::format("your own certificate {} uses the key in {}: configure it with a copy of that key file first",
                      one.certfile, keyfile)};
  }
}

// Warns of names that the renewed certificate lacks: a client that verifies such a name will fail.
void name_dropped_hosts(Client& client, const std::string& file, const std::string& renewed) {
  auto dropped = node_files::read_pem(file).transform(node_files::hosts_in).value_or(node_files::TlsNames());
  const auto kept = node_files::hosts_in(renewed);
  std::erase_if(dropped, [&](const std::string& host) { return std::ranges::contains(kept, host); });
  if (dropped.empty()) return;
  client.inform(
      "Warning: the new {0} is not valid for {1}. If clients connect by such a name, run: tls renew --tls-name {1}",
      file, fmt::join(dropped, ","));
}

}  // namespace

void renew_certificates(Client& client, const Words& added, bool makes_new_key) {
  const auto& settings = client.settings();
  if (settings.postgresql.data_dir.empty())
    throw Failure{
        "a witness cannot sign certificates. To get a new one, run `matriarch invite` on another node; then run "
        "`matriarch leave` here, followed by the printed command with --witness"};
  if (settings.authority_keyfile.empty())
    throw Failure{
        "this node does not have the CA's key (matriarch.authority_keyfile): replace the files that `matriarch tls "
        "status` lists. They are reloaded automatically"};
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
      client.inform("{} keeps using {}, which is your own certificate", one.what, one.certfile);
      continue;
    }
    if (makes_new_key) {
      require_that_nothing_else_needs(one.keyfile, settings, authority);
      replaced_keys.insert(one.keyfile);
    }
    const auto request = node_files::make_request(makes_new_key ? new_key : must(node_files::read_pem(one.keyfile)));
    if (!request)
      throw Failure{fmt::format("{}: {}. Use `tls renew --new-key` to replace the key", one.keyfile, request.error())};
    renewed[one.certfile] = must(node_files::sign(*request, subject, authority));
  }
  for (const auto& [file, certificate] : renewed) name_dropped_hosts(client, file, certificate);
  if (client.is_dry_run()) {
    for (const auto& file : replaced_keys) client.inform("Would replace {} with a new key", file);
    for (const auto& [file, certificate] : renewed)
      client.inform("Would replace {} with a certificate for {}", file,
                    fmt::join(node_files::hosts_in(certificate), ", "));
    return;
  }
  must(node_files::write_tls_names(settings.authority_keyfile, shared));
  // Write the keys first: after an interruption, another renewal signs them.
  for (const auto& file : replaced_keys) must(host::write_for_service(file, new_key));
  for (const auto& [file, certificate] : renewed)
    must(host::write_for_service(file, certificate + authority.certificate));
  tell_postgresql(settings.postgresql.data_dir);
}

}  // namespace matriarch::setup
