#include "conformance/kubernetes.hpp"

#include <fmt/format.h>

#include <array>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>
#include <filesystem>
#include <fstream>
#include <memory>

#include "unit/net/certificates.hpp"

namespace matriarch::conformance {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

std::vector<std::string> kube_apiserver_command(const std::string& directory, std::uint16_t port,
                                                const std::vector<std::uint16_t>& etcd_ports) {
  std::filesystem::create_directories(directory);
  net::AnAuthority authority(directory, "conformance");
  const auto server = authority.issue("kube-apiserver", "IP:127.0.0.1");
  const auto accounts = authority.issue("accounts", "DNS:accounts");
  std::ofstream(directory + "/tokens.csv") << kAdminToken << ",admin,1,\"system:masters\"\n";
  std::string etcd;
  for (const auto one : etcd_ports) etcd += fmt::format("{}http://127.0.0.1:{}", etcd.empty() ? "" : ",", one);
  // No controller runs.
  return {KUBE_APISERVER,
          "--bind-address=127.0.0.1",
          "--advertise-address=192.0.2.1",
          "--endpoint-reconciler-type=none",
          fmt::format("--secure-port={}", port),
          "--etcd-servers=" + etcd,
          "--tls-cert-file=" + server.certfile,
          "--tls-private-key-file=" + server.keyfile,
          "--token-auth-file=" + directory + "/tokens.csv",
          "--authorization-mode=AlwaysAllow",
          "--service-account-issuer=https://kubernetes.default.svc",
          "--service-account-signing-key-file=" + accounts.keyfile,
          "--service-account-key-file=" + accounts.certfile,
          "--service-cluster-ip-range=10.96.0.0/16",
          "--disable-admission-plugins=ServiceAccount,NamespaceLifecycle"};
}

struct TlsWay::Connection : std::enable_shared_from_this<TlsWay::Connection> {
  Connection(TlsWay& way, tcp::socket accepted) : client(std::move(accepted)), server(way.context_, way.tls_) {}

  void start(std::uint16_t upstream) {
    server.next_layer().async_connect({asio::ip::address_v4::loopback(), upstream},
                                      [self = shared_from_this()](error_code failed) {
                                        if (failed) return self->close();
                                        self->shake_hands();
                                      });
  }

  void shake_hands() {
    server.async_handshake(asio::ssl::stream_base::client, [self = shared_from_this()](error_code failed) {
      if (failed) return self->close();
      pass(self, self->client, self->server, self->request);
      pass(self, self->server, self->client, self->answer);
    });
  }

  template <typename From, typename To>
  static void pass(std::shared_ptr<Connection> self, From& from, To& to, std::array<char, 65536>& buffer) {
    from.async_read_some(asio::buffer(buffer), [self, &from, &to, &buffer](error_code failed, std::size_t size) {
      if (failed) return self->close();
      asio::async_write(to, asio::buffer(buffer.data(), size), [self, &from, &to, &buffer](error_code broken, auto) {
        broken ? self->close() : pass(self, from, to, buffer);
      });
    });
  }

  void close() {
    error_code ignored;
    client.close(ignored);
    server.next_layer().close(ignored);
  }

  tcp::socket client;
  asio::ssl::stream<tcp::socket> server;
  std::array<char, 65536> request{}, answer{};
};

TlsWay::TlsWay(std::uint16_t upstream)
    : acceptor_(context_, {asio::ip::address_v4::loopback(), 0}),
      port_(acceptor_.local_endpoint().port()),
      upstream_(upstream) {
  accept();
  thread_ = std::thread([this] { context_.run(); });
}

TlsWay::~TlsWay() {
  context_.stop();
  thread_.join();
}

void TlsWay::accept() {
  acceptor_.async_accept([this](error_code failed, tcp::socket socket) {
    if (failed) return;
    std::make_shared<Connection>(*this, std::move(socket))->start(upstream_);
    accept();
  });
}

}  // namespace matriarch::conformance
