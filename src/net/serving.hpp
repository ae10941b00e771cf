// What a server listens on and serves: its limits, its clients, and its handlers.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "net/http.hpp"
#include "net/tls.hpp"

namespace matriarch::net {

struct ServerLimits {
  std::size_t max_header = 64u << 10;
  std::size_t max_body = 4u << 20;  // larger: 413
  // For all connections together; above it: 503. Bodies of a few kilobytes always pass, and Unix sockets have no such
  // limit.
  std::size_t max_bodies = 16u << 20;
  // Above this, the connection that has been waiting longest for a complete request is closed; if there is none, the
  // new one is refused. Unix sockets have their own limit, so that outside clients cannot lock out the processes of
  // this node.
  std::size_t max_connections = 512;
  // For the TLS handshake; for a request's head once its first byte came.
  std::chrono::milliseconds header_timeout{5'000};
  std::chrono::milliseconds read_timeout{10'000};  // to receive one whole request once its first byte came
  std::chrono::milliseconds idle_timeout{60'000};  // between two requests of a connection
  std::chrono::milliseconds write_timeout{10'000};
  std::chrono::milliseconds farewell{3'000};  // for the answer to a client that closed its own side after the request
  bool takes_probes = false;                  // probe.hpp
};

struct PeerInfo {
  std::string address;  // "127.0.0.1", or empty for a Unix socket
  // On TCP, if the server looks for it: the owner of a connection from this very machine.
  std::optional<unsigned> user = {};
  bool is_unix = false;
  bool has_client_certificate = false;  // presented and verified
  std::string certificate_subject;      // common name, when there is one
};

// A stream of chunks to one client. write() returns false once the client is gone.
class ChunkWriter {
 public:
  virtual ~ChunkWriter() = default;
  virtual boost::asio::awaitable<bool> start(HttpResponse head) = 0;  // sends the head with chunked encoding
  virtual boost::asio::awaitable<bool> write(std::string chunk) = 0;
};

// Answers a request. Either returns a response, or has called writer.start() and returns std::nullopt when the
// stream is over. When the client disconnects, the handler's coroutine is cancelled. An exception becomes a 500.
using HttpHandler = std::function<boost::asio::awaitable<std::optional<HttpResponse>>(
    HttpRequest request, PeerInfo peer, ChunkWriter& writer)>;

// Checks a request's head while its body has yet to arrive. Returning a response refuses the request, and the body is
// not read. A request that arrived complete goes straight to the handler, which makes its own check.
using Doorkeeper = std::function<std::optional<HttpResponse>(const HttpRequest& head, const PeerInfo& peer)>;

struct ListenTcp {
  std::string address;  // an address, "*" or "" for all; a name is resolved
  std::uint16_t port = 0;
  std::optional<TlsServerSettings> tls;  // read again when the files change
  bool finds_users = false;              // see PeerInfo::user
};
struct ListenUnix {
  std::string path;  // created 0600 by default, replaced if stale
  unsigned mode = 0600;
};

}  // namespace matriarch::net
