// A TLS context that follows its files: each new connection uses their current contents. While the files cannot be
// used, as when only some of them are renewed, the previous context stays in force. Safe on any thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/http.hpp"
#include "net/tls.hpp"

namespace matriarch::net {

class RenewedTls {
 public:
  RenewedTls() = default;        // clear text
  RenewedTls(std::nullptr_t) {}  // NOLINT(google-explicit-constructor): the same
  RenewedTls(TlsContext fixed);  // NOLINT(google-explicit-constructor): a context that stays as it is
  static NetResult<RenewedTls> open(const TlsClientSettings& settings);
  static NetResult<RenewedTls> open(const TlsServerSettings& settings);

  explicit operator bool() const { return state_ != nullptr; }
  TlsContext context() const;
  // Reads the files whether they have changed or not; the error names the one that cannot be used.
  NetResult<void> refresh() const;
  // " (the local certificate FILE expired on ...)" if it has expired, to append to a connection error; otherwise empty.
  std::string trouble() const;

 private:
  struct State;
  template <typename Settings>
  static NetResult<RenewedTls> follow(const Settings& settings, NetResult<TlsContext> (*make)(const Settings&));
  std::shared_ptr<State> state_;
};

// A server that refuses our certificate says little about why. This adds to the error what is known on our side: that
// our certificate has expired, or that none is configured.
NetError explained(NetError error, const RenewedTls& ours);
bool has_certificate(const RenewedTls& ours);

struct Validity {
  std::chrono::sys_seconds begins, ends;
};
// The validity of each certificate in a PEM file, as far as the file can be read.
std::vector<Validity> validities_in(const std::string& path);
// The validity of the first certificate in a PEM file.
std::optional<Validity> validity_of(const std::string& path);

}  // namespace matriarch::net
