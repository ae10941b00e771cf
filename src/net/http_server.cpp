#include "net/http_server.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstring>
#include <unordered_map>
#include <vector>

#include "net/http_session.hpp"
#include "net/listener.hpp"
#include "net/renewed_tls.hpp"
#include "system/socket_owner.hpp"

namespace matriarch::net {
namespace asio = boost::asio;
using asio::ip::tcp;
using asio::local::stream_protocol;
using boost::system::error_code;
namespace {

// When accepting fails, mostly for want of descriptors, trying again at once would only spin.
constexpr std::chrono::milliseconds kAcceptPause{100};

std::string readable(const asio::ip::address& address) {
  if (address.is_v6() && address.to_v6().is_v4_mapped()) {
    return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()).to_string();
  }
  return address.to_string();
}

PeerInfo peer_of(const tcp::socket& socket) {
  error_code code;
  const auto endpoint = socket.remote_endpoint(code);
  return {.address = code ? "" : readable(endpoint.address())};
}
PeerInfo peer_of(const stream_protocol::socket&) {
  return {.is_unix = true};
}

std::optional<unsigned> user_of(const tcp::socket& socket) {
  error_code code;
  const auto peer = socket.remote_endpoint(code);
  const auto own = code ? tcp::endpoint() : socket.local_endpoint(code);
  if (code) return std::nullopt;
  const auto from = readable(peer.address());
  const bool is_from_here = from == "::1" || from.starts_with("127.") || from == readable(own.address());
  if (!is_from_here) return std::nullopt;
  sockaddr_storage theirs{}, ours{};
  std::memcpy(&theirs, peer.data(), peer.size());
  std::memcpy(&ours, own.data(), own.size());
  return system::owner_of_connection(theirs, ours);
}
std::optional<unsigned> user_of(const stream_protocol::socket&) { return std::nullopt; }

void tune(tcp::socket& socket) {
  error_code ignored;  // slower, not wrong
  socket.set_option(tcp::no_delay(true), ignored);
}
void tune(stream_protocol::socket&) {}

// A file we made and still own, told apart from a successor's by its inode.
class SocketFile {
 public:
  explicit SocketFile(std::string path) : path_(std::move(path)) {
    struct stat info {};
    if (::lstat(path_.c_str(), &info) == 0) inode_ = info.st_ino;
  }
  void remove() const {
    struct stat info {};
    if (::lstat(path_.c_str(), &info) == 0 && info.st_ino == inode_) ::unlink(path_.c_str());
  }

 private:
  std::string path_;
  ino_t inode_ = 0;
};

}  // namespace

class HttpServer::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(asio::any_io_executor executor, HttpHandler handler, ServerLimits limits, Doorkeeper doorkeeper)
      : executor_(std::move(executor)), limits_(limits), handler_(std::move(handler)), doorkeeper_(std::move(doorkeeper)) {}

  NetResult<void> listen(ListenTcp listen, std::vector<system::Fd> inherited) {
    Entry entry{.finds_users = listen.finds_users};
    if (listen.tls) {
      auto tls = RenewedTls::open(*listen.tls);
      if (!tls) return std::unexpected(tls.error());
      entry.tls = std::move(*tls);
    }
    auto bound = bind_tcp(executor_, listen.address, listen.port, std::move(inherited));
    if (!bound) return std::unexpected(bound.error());
    if (port_ == 0) port_ = bound->front().local_endpoint().port();
    tls_.push_back(entry.tls);
    for (tcp::acceptor& acceptor : *bound) {
      tcp_.push_back(std::make_shared<tcp::acceptor>(std::move(acceptor)));
      accept(tcp_.back(), entry);
    }
    return {};
  }

  NetResult<void> listen(const ListenUnix& listen) {
    auto bound = bind_unix(executor_, listen);
    if (!bound) return std::unexpected(bound.error());
    files_.emplace_back(listen.path);
    unix_.push_back(std::make_shared<stream_protocol::acceptor>(std::move(*bound)));
    accept(unix_.back(), Entry());
    return {};
  }

  NetResult<void> reload_tls() {
    for (const auto& tls : tls_) {
      if (auto read = tls.refresh(); !read) return read;
    }
    return {};
  }

  std::uint16_t port() const { return port_; }

  std::vector<int> tcp_listeners() const {
    std::vector<int> sockets;
    for (const auto& acceptor : tcp_) {
      if (acceptor->is_open()) sockets.push_back(acceptor->native_handle());
    }
    return sockets;
  }

  void close() {
    closed_ = true;
    error_code ignored;
    for (const int socket : tcp_listeners()) stop_listening(socket);
    for (const auto& acceptor : tcp_) acceptor->close(ignored);
    for (const auto& acceptor : unix_) acceptor->close(ignored);
    for (const SocketFile& file : files_) file.remove();
    files_.clear();
    const auto sessions = std::move(sessions_);
    sessions_.clear();
    for (const auto& [key, session] : sessions) session->close();
  }

 private:
  // What a listener does with those who come.
  struct Entry {
    RenewedTls tls = nullptr;
    bool finds_users = false;
  };

  template <typename Acceptor>
  void accept(std::shared_ptr<Acceptor> acceptor, Entry entry) {
    acceptor->async_accept([self = shared_from_this(), acceptor, entry](error_code code, auto socket) {
      if (self->closed_) return;
      if (!code) self->admit(std::move(socket), entry);
      if (code && code != asio::error::connection_aborted) return self->accept_later(acceptor, entry);
      self->accept(acceptor, entry);
    });
  }

  template <typename Acceptor>
  void accept_later(std::shared_ptr<Acceptor> acceptor, Entry entry) {
    auto pause = std::make_shared<asio::steady_timer>(executor_, kAcceptPause);
    pause->async_wait([self = shared_from_this(), pause, acceptor, entry](error_code) {
      if (!self->closed_) self->accept(acceptor, entry);
    });
  }

  template <typename Socket>
  void admit(Socket socket, const Entry& entry) {
    PeerInfo peer = peer_of(socket);
    if (!make_room(peer.is_unix)) return;  // closes the new one
    if (entry.finds_users) peer.user = user_of(socket);
    tune(socket);
    auto session = std::make_shared<Session>(Stream::Socket(std::move(socket)), std::move(peer), entry.tls.context(), shared());
    sessions_.emplace(session.get(), session);
    session->start();
  }

  // True if one more connection of that kind may come, if need be in place of the one that has waited for longest.
  bool make_room(bool is_unix) {
    std::size_t count = 0;
    Session* oldest = nullptr;
    for (const auto& [key, session] : sessions_) {
      if (session->is_unix() != is_unix) continue;
      ++count;
      if (!session->waits_since()) continue;
      if (oldest == nullptr || *session->waits_since() < *oldest->waits_since()) oldest = key;
    }
    if (count < limits_.max_connections) return true;
    if (oldest == nullptr) return false;
    const auto taken_out = sessions_.extract(oldest);
    taken_out.mapped()->close();
    return true;
  }

  std::shared_ptr<const Session::Shared> shared() {
    if (shared_ == nullptr) {
      auto ended = [weak = weak_from_this()](Session* session) {
        if (const auto self = weak.lock()) self->sessions_.erase(session);
      };
      shared_ = std::make_shared<Session::Shared>(
          Session::Shared{.handler = std::move(handler_), .doorkeeper = std::move(doorkeeper_), .limits = limits_, .ended = std::move(ended)});
    }
    return shared_;
  }

  asio::any_io_executor executor_;
  ServerLimits limits_;
  HttpHandler handler_;
  Doorkeeper doorkeeper_;
  std::shared_ptr<const Session::Shared> shared_;
  std::vector<std::shared_ptr<tcp::acceptor>> tcp_;
  std::vector<std::shared_ptr<stream_protocol::acceptor>> unix_;
  std::vector<RenewedTls> tls_;
  std::vector<SocketFile> files_;
  std::unordered_map<Session*, std::shared_ptr<Session>> sessions_;
  std::uint16_t port_ = 0;
  bool closed_ = false;
};

HttpServer::HttpServer(asio::any_io_executor executor, HttpHandler handler, ServerLimits limits, Doorkeeper doorkeeper)
    : impl_(std::make_shared<Impl>(std::move(executor), std::move(handler), limits, std::move(doorkeeper))) {}
HttpServer::~HttpServer() {
  impl_->close();
}
NetResult<void> HttpServer::listen(ListenTcp listen, std::vector<system::Fd> inherited) {
  return impl_->listen(std::move(listen), std::move(inherited));
}
NetResult<void> HttpServer::listen(ListenUnix listen) {
  return impl_->listen(listen);
}
NetResult<void> HttpServer::reload_tls() {
  return impl_->reload_tls();
}
std::uint16_t HttpServer::port() const {
  return impl_->port();
}
std::vector<int> HttpServer::tcp_listeners() const {
  return impl_->tcp_listeners();
}
void HttpServer::close() {
  impl_->close();
}

}  // namespace matriarch::net
