#include "rest/listeners.hpp"

#include <filesystem>
#include <fmt/format.h>

#include "net/renewed_tls.hpp"

namespace matriarch::rest {
namespace {

using ports::Level;
using namespace std::chrono_literals;

net::ServerLimits limits() {
  return {.max_header = 64u << 10, .max_body = 1u << 20, .max_connections = 512, .header_timeout = 5s, .read_timeout = 10s, .idle_timeout = 5s, .write_timeout = 10s,
          .takes_probes = true};
}

net::VerifyClient to_net(model::VerifyClient mode) {
  switch (mode) {
    case model::VerifyClient::kNone: return net::VerifyClient::kNone;
    case model::VerifyClient::kOptional: return net::VerifyClient::kOptional;
    case model::VerifyClient::kRequired: return net::VerifyClient::kRequired;
  }
  return net::VerifyClient::kNone;
}

net::ListenTcp to_listen(const model::RestSettings& settings) {
  net::ListenTcp listen{.address = settings.listen.host, .port = settings.listen.port};
  if (settings.tls.enabled()) {
    listen.tls = net::TlsServerSettings{.certfile = settings.tls.certfile, .keyfile = settings.tls.keyfile,
                                        .keyfile_password = settings.tls.keyfile_password, .cafile = settings.tls.cafile,
                                        .ciphers = settings.tls.ciphers, .verify_client = to_net(settings.verify_client)};
  }
  return listen;
}

bool same_listener(const model::RestSettings& a, const model::RestSettings& b) {
  return a.listen == b.listen && a.tls == b.tls && a.verify_client == b.verify_client;
}

// Size and time of change: a renewed certificate differs in one of them.
std::map<std::string, std::string> stamps_of(const model::TlsFiles& tls) {
  std::map<std::string, std::string> stamps;
  for (const auto& path : {tls.certfile, tls.keyfile, tls.cafile}) {
    if (path.empty()) continue;
    std::error_code error;
    const auto time = std::filesystem::last_write_time(path, error);
    const auto size = error ? 0 : std::filesystem::file_size(path, error);
    stamps[path] = error ? error.message() : fmt::format("{} {}", time.time_since_epoch().count(), size);
  }
  return stamps;
}

}  // namespace

Listeners::Listeners(boost::asio::any_io_executor executor, ports::Journal& journal) : executor_(std::move(executor)), journal_(journal) {}

net::NetResult<void> Listeners::listen(const model::RestSettings& settings) {
  auto server = std::make_unique<net::HttpServer>(executor_, handler_, limits(), doorkeeper_);
  auto listening = server->listen(to_listen(settings), std::exchange(handover_.inherited, {}));
  if (!listening) return listening;
  tcp_ = std::move(server);
  if (handover_.keep) handover_.keep(tcp_->tcp_listeners());
  return {};
}

net::NetResult<void> Listeners::open(net::HttpHandler handler, net::Doorkeeper doorkeeper, const model::RestSettings& settings, std::string socket_path,
                                     Handover handover) {
  handler_ = std::move(handler);
  doorkeeper_ = std::move(doorkeeper);
  settings_ = settings;
  handover_ = std::move(handover);
  if (auto made = listen(settings); !made) return made;
  remember_files();
  if (socket_path.empty()) return {};
  local_ = std::make_unique<net::HttpServer>(executor_, handler_, limits());
  net::ListenUnix where{.path = std::move(socket_path)};
  return local_->listen(std::move(where));
}

void Listeners::apply(const model::RestSettings& settings) {
  if (same_listener(settings, settings_)) return;
  // A port cannot be bound twice, neither at one address nor at all and at one: there the old listener goes first, and comes back
  // on failure.
  const bool same_port = settings.listen.port == port();
  if (same_port) tcp_->close();
  auto made = listen(settings);
  if (!made) {
    journal_.log(Level::kError, fmt::format("restapi: {}; the API keeps its previous settings", made.error().what));
    journal_.event("reload_incomplete", {{"reason", "the API keeps its previous listen settings: " + made.error().what}});
    if (!same_port) return;
    auto old = listen(settings_);
    if (!old) journal_.log(Level::kError, fmt::format("restapi: could not reopen the previous listener: {}", old.error().what));
    return;
  }
  settings_ = settings;
  remember_files();
}

void Listeners::reload_if_changed() {
  if (!tcp_ || !settings_.tls.enabled()) return;
  if (stamps_of(settings_.tls) == stamps_) return;
  if (auto reloaded = tcp_->reload_tls(); !reloaded) {
    journal_.log(Level::kError, fmt::format("restapi: {}; the old certificate stays in use", reloaded.error().what));
    return;  // tried again at the next look
  }
  remember_files();
  journal_.log(Level::kInfo, "restapi: certificates reloaded");
}

void Listeners::remember_files() {
  stamps_ = stamps_of(settings_.tls);
  const auto validity = settings_.tls.enabled() ? net::validity_of(settings_.tls.certfile) : std::nullopt;
  certificate_end_ = validity ? std::optional<model::WallTime>(validity->ends) : std::nullopt;
}

void Listeners::close() {
  if (tcp_) tcp_->close();
  if (local_) local_->close();
}

}  // namespace matriarch::rest
