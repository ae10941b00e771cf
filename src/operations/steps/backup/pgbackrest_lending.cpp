#include "operations/steps/backup/pgbackrest_lending.hpp"

#include <fcntl.h>

#include <csignal>

#include "host/addresses.hpp"
#include "model/json_fields.hpp"
#include "node_files/backup_repository.hpp"
#include "postgres/formats/text.hpp"
#include "system/command.hpp"
#include "system/file.hpp"
#include "system/proc.hpp"
#include "system/process.hpp"

namespace matriarch::operations {
namespace {

constexpr const char* kLendingPort = "8434";  // pgBackRest's default is 8432, which the user may be using

const model::TlsFiles& member_tls(const Node& node) {
  const model::TlsFiles& tls = node.settings.restapi.tls;
  if (!tls.enabled() || tls.cafile.empty())
    throw Failure(
        "a backup from a standby needs restapi.certfile and restapi.cafile, with which the members authenticate each "
        "other");
  return tls;
}

}  // namespace

// Older pgBackRest versions do not match an address in a certificate's list of hosts, and a member's name need not
// resolve. So the server gets a certificate for this one backup, whose common name is the address.
json::object begin_lending(const Node& node, const PgBackRestProgram& program, const std::string& to) {
  end_lending(node);
  const std::string address = node.settings.restapi.connect_address.host, key = must(node_files::make_key());
  const node_files::Authority authority = must(node_files::make_authority());
  const node_files::Subject subject = host::is_ip_address(address)
                                          ? node_files::Subject{address, {}}
                                          : node_files::Subject{node.settings.name.text, {address}};
  const fs::path own = node.run_directory / "lending.pem", said = node.run_directory / "lending.log";
  must(system::write_atomically(own,
                                must(node_files::sign(must(node_files::make_request(key)), subject, authority)) + key));
  const system::Fd log(::open(said.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  const auto server =
      must(system::spawn({.argv = {"pgbackrest", "server", "--tls-server-address=" + address,
                                   fmt::format("--tls-server-port={}", kLendingPort),
                                   fmt::format("--tls-server-auth={}={}", to, program.stanza()),
                                   "--tls-server-ca-file=" + member_tls(node).cafile,
                                   "--tls-server-cert-file=" + own.string(), "--tls-server-key-file=" + own.string()},
                          .environment = system::environment_with(program.environment_for_server()),
                          .working_directory = "/",
                          .redirections = {{1, log.get()}, {2, log.get()}},
                          .new_session = true}));
  must(system::write_atomically(node.run_directory / "lending.pid", std::to_string(server.pid)));
  return {{"host", address},
          {"path", node.settings.postgresql.data_dir},
          {"port", std::to_string(node.settings.postgresql.port)},
          {"authority", authority.certificate}};
}

void end_lending(const Node& node) {
  const fs::path file = node.run_directory / "lending.pid";
  const int pid = postgres::to_number<int>(system::read_file(file, 64).value_or("")).value_or(0);
  const auto server = system::open_pidfd(pid);
  const auto words = system::process_arguments(pid);
  if (server && words && words->size() > 1 && (*words)[0] == "pgbackrest" && (*words)[1] == "server") {
    must(system::send_signal(*server, SIGTERM));
    must(system::wait_for_end(*server, std::chrono::seconds(5)));
  }
  fs::remove(file);
  fs::remove(node.run_directory / "lending.pem");
}

Words options_for_standby(const Node& node, const json::object& lent) {
  const model::TlsFiles& tls = member_tls(node);
  const fs::path authority = node.run_directory / "lender.crt";
  must(system::write_atomically(authority, text_at(lent, "authority")));
  Words words{"--backup-standby",
              "--pg2-host-type=tls",
              fmt::format("--pg2-host-port={}", kLendingPort),
              "--pg2-host-ca-file=" + authority.string(),
              "--pg2-host-cert-file=" + tls.certfile,
              "--pg2-host-key-file=" + (tls.keyfile.empty() ? tls.certfile : tls.keyfile)};
  add_options(words, "pg2-", lent, {"host", "path", "port"});
  return words;
}

// A restart of the standby's PostgreSQL also ends its TLS server, and the backup would then hang for half an hour.
std::function<void()> watch_over_lender(const std::string& lender) {
  return [lender, seconds = 0]() mutable {
    if (++seconds % 5 != 0) return;
    const std::string failure = failure_of([&] {
      run({"pgbackrest", "server-ping", "--io-timeout=15", fmt::format("--tls-server-port={}", kLendingPort), lender});
    });
    if (!failure.empty())
      throw Failure(
          fmt::format("pgBackRest's TLS server on the standby at {} has stopped responding: {}", lender, failure));
  };
}

}  // namespace matriarch::operations
