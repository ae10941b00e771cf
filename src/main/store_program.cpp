// The store's process: `matriarch store` beside an agent, and `matriarch witness` alone.
#include <fmt/format.h>
#include <signal.h>
#include <sys/stat.h>

#include <cstdio>
#include <filesystem>
#include <memory>

#include "consensus/client_urls.hpp"
#include "consensus/program.hpp"
#include "guardian/last_resort.hpp"
#include "main/last_words.hpp"
#include "main/member_settings.hpp"
#include "main/programs.hpp"
#include "node/configuration/configuration.hpp"
#include "node/configuration/reload.hpp"
#include "runtime/endings.hpp"
#include "runtime/journal.hpp"
#include "node_files/backup_repository.hpp"
#include "node_files/former_server.hpp"
#include "node_files/shared_secrets.hpp"
#include "system/removed.hpp"
#include "host/pod.hpp"
#include "pod/membership.hpp"

namespace matriarch::main {

using namespace node;

namespace {

static_assert(model::kExitRemoved == system::kRemoved);

constexpr int kStorePriority = 30;  // below keeper and guardian

ports::Level to_level(consensus::LogLevel level) {
  switch (level) {
    case consensus::LogLevel::kDebug: return ports::Level::kDebug;
    case consensus::LogLevel::kInfo: return ports::Level::kInfo;
    case consensus::LogLevel::kWarning: return ports::Level::kWarning;
    case consensus::LogLevel::kError: return ports::Level::kError;
  }
  return ports::Level::kInfo;
}

consensus::StoreProgramSettings store_settings(const model::Settings& settings, const model::EmbeddedStoreSettings& embedded, const std::string& socket) {
  consensus::StoreProgramSettings program;
  auto& member = program.member = member_settings(settings);
  if (embedded.client_listen.port != 0) {
    program.client_listen = to_address(embedded.client_listen);
    program.client_port_if_free = embedded.client_port_if_free;
    member.client_urls = consensus::client_urls(to_address(embedded.client_listen), to_address(embedded.advertise), embedded.tls.enabled());
  }
  if (embedded.tls.enabled()) {
    program.client_tls = net::TlsServerSettings{.certfile = embedded.tls.certfile, .keyfile = embedded.tls.keyfile, .keyfile_password = embedded.tls.keyfile_password,
                                                .cafile = embedded.tls.cafile, .verify_client = net::VerifyClient::kRequired,
                                                .trusted = net::Trusted::kUnretired};
  }
  if (!embedded.client_username.empty()) program.client_user = consensus::server::ClientUser{.name = embedded.client_username, .password = embedded.client_password};
  program.unix_socket = socket;
  program.realtime_priority = kStorePriority;
  return program;
}

void tell_of_shared_disk(const std::string& consensus, const std::string& data, runtime::Journal& journal) {
  struct stat ours {}, wal {};
  if (::stat(consensus.c_str(), &ours) != 0 || ::stat((data + "/pg_wal").c_str(), &wal) != 0 || ours.st_dev != wal.st_dev) return;
  journal.log(ports::Level::kInfo, fmt::format("store: {} is on the same device as pg_wal: heavy WAL writes can delay changes to the cluster's state, but not the renewal of the lease", consensus));
}

int run(const Configuration& configuration, const std::string& run_directory, bool is_witness, bool may_form_alone) {
  const auto settings = configuration.with_embedded_store();
  const auto* embedded = settings ? std::get_if<model::EmbeddedStoreSettings>(&settings->store) : nullptr;
  if (!embedded) {
    std::fprintf(stderr, "matriarch store: the section 'embedded' is missing\n");
    return kCannotWork;
  }
  runtime::Journal journal(settings->log, "matriarch-store.log");
  const LogReloader reloader(configuration, journal);
  if (!is_witness) tell_of_shared_disk(embedded->data_dir, settings->postgresql.data_dir, journal);
  auto program = store_settings(*settings, *embedded, store_socket(run_directory));
  program.member.reread_secrets = [source = configuration.source()](consensus::raft::PeerSecurity& security) {
    return node_files::store_secrets(source).transform([&](const node_files::SecretPair& secrets) {
      if (!secrets.first.empty()) security.secret = secrets.first;  // the section `raft` has it under another name
      security.second_secret = secrets.second;
    });
  };
  program.member.is_witness = is_witness;
  program.member.form_alone = may_form_alone;
  program.log = [&journal](consensus::LogLevel level, std::string text) { journal.log(to_level(level), "store: " + text); };
  program.ends = [&](const std::string& why) { why.empty() ? runtime::outdate_reason(run_directory, "store") : runtime::leave_reason(run_directory, "store", why); };
  const bool is_in_pod = host::is_pod_of_chart(configuration.source().environment);
  if (is_in_pod) program.member.objection_to_founding = pod::objection_to_founding;
  const int code = consensus::run_store(std::move(program));
  const std::string failure = is_in_pod && code == system::kRemoved ? model::failure_of(pod::note_removal) : "";
  if (!failure.empty()) journal.log(ports::Level::kError, "store: " + failure);
  return code;
}

// What `create --from-backup` has recovered has not been a member's data yet.
bool is_empty_directory(const std::string& path) {
  std::error_code failed;
  if (std::filesystem::exists(std::filesystem::path(path) / node_files::kRecoveredData, failed)) return true;
  return !std::filesystem::exists(path, failed) || std::filesystem::is_empty(path, failed);
}

// By `matriarch create --from` and `--from-backup`, which take it away once the cluster is there.
bool has_permit(const model::Settings& settings) {
  const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings.store);
  std::error_code failed;
  return embedded != nullptr && std::filesystem::exists(node_files::founding_permit(embedded->data_dir), failed);
}

}  // namespace

int run_store(const std::string& file, const std::string& run_directory, bool forms_alone) {
  LogReloader::reserve_signals();
  auto configuration = Configuration::read(file, settings::Purpose::kNode);
  if (!configuration) {
    std::fprintf(stderr, "%s\n", configuration.error().c_str());
    return kCannotWork;
  }
  const std::string data = configuration->settings()->postgresql.data_dir;
  auto last_resort = guardian::LastResort::watch(run_directory, data);
  if (!last_resort) {
    std::fprintf(stderr, "matriarch store: could not connect to the guardian: %s\n", last_resort.error().message().c_str());
    return kCannotWork;
  }
  watch_guardian(std::make_shared<const guardian::LastResort>(std::move(*last_resort)), store_socket(run_directory));
  const bool is_next_store = configuration->next() && configuration->next()->uses_embedded_store();
  const bool may_form_alone = forms_alone || is_next_store || has_permit(*configuration->settings()) || is_empty_directory(data);
  return run(*configuration, run_directory, false, may_form_alone);
}

int run_witness(const std::string& file) {
  LogReloader::reserve_signals();
  auto configuration = Configuration::read(file, settings::Purpose::kWitness);
  if (!configuration) {
    std::fprintf(stderr, "%s\n", configuration.error().c_str());
    return kCannotWork;
  }
  auto directory = make_run_directory(*configuration->settings());
  if (!directory) {
    std::fprintf(stderr, "matriarch witness: %s\n", directory.error().c_str());
    return kCannotWork;
  }
  ::signal(SIGCHLD, SIG_IGN);  // as process 1 of a container it inherits others' children, and it has none of its own
  return system::exit_code_of_service(run(*configuration, *directory, true, false));
}

}  // namespace matriarch::main
