#include "net/renewed_tls.hpp"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <sys/stat.h>

#include <atomic>
#include <ctime>
#include <functional>
#include <mutex>
#include <vector>

namespace matriarch::net {
namespace {

// What tells a renewed file from the old one, also where a link leads to another file.
struct Stamp {
  ino_t file = 0;
  off_t size = 0;
  timespec changed{};
  bool operator==(const Stamp& other) const {
    return file == other.file && size == other.size && changed.tv_sec == other.changed.tv_sec &&
           changed.tv_nsec == other.changed.tv_nsec;
  }
};

std::vector<Stamp> stamps_of(const std::vector<std::string>& files) {
  std::vector<Stamp> stamps;
  for (const auto& file : files) {
    struct stat info{};
    if (!file.empty() && ::stat(file.c_str(), &info) == 0)
      stamps.push_back({.file = info.st_ino, .size = info.st_size, .changed = info.st_mtim});
    else
      stamps.emplace_back();
  }
  return stamps;
}

}  // namespace

struct RenewedTls::State {
  std::function<NetResult<TlsContext>()> make;  // null: the context is fixed
  std::vector<std::string> files;
  std::atomic<TlsContext> current;
  std::atomic<std::chrono::sys_seconds> ends{std::chrono::sys_seconds::max()};  // certificate expiry
  std::mutex reading;
  std::vector<Stamp> stamps;  // of the files that `current` was made from

  NetResult<void> read() {
    const auto seen = stamps_of(files);  // first, so that a change during the read is found at the next check
    auto made = make();
    if (!made) return std::unexpected(made.error());
    current.store(std::move(*made));
    stamps = seen;
    if (const auto validity = files.front().empty() ? std::nullopt : validity_of(files.front())) ends = validity->ends;
    return {};
  }
};

RenewedTls::RenewedTls(TlsContext fixed) {
  if (fixed == nullptr) return;
  state_ = std::make_shared<State>();
  state_->current.store(std::move(fixed));
}

template <typename Settings>
NetResult<RenewedTls> RenewedTls::follow(const Settings& settings, NetResult<TlsContext> (*make)(const Settings&)) {
  RenewedTls tls;
  tls.state_ = std::make_shared<State>();
  tls.state_->files = {settings.certfile, settings.keyfile, settings.cafile};
  tls.state_->make = [settings, make] { return make(settings); };
  if (auto read = tls.state_->read(); !read) return std::unexpected(read.error());
  return tls;
}

NetResult<RenewedTls> RenewedTls::open(const TlsClientSettings& settings) {
  return follow(settings, make_client_context);
}
NetResult<RenewedTls> RenewedTls::open(const TlsServerSettings& settings) {
  return follow(settings, make_server_context);
}

TlsContext RenewedTls::context() const {
  if (state_ == nullptr) return nullptr;
  // If another thread is reading the files, continue with the current context.
  const std::unique_lock reading(state_->reading, std::try_to_lock);
  if (reading && state_->make && stamps_of(state_->files) != state_->stamps)
    (void)state_->read();  // tried again with the next connection
  return state_->current.load();
}

NetResult<void> RenewedTls::refresh() const {
  if (state_ == nullptr || !state_->make) return {};
  const std::lock_guard reading(state_->reading);
  return state_->read();
}

std::string RenewedTls::trouble() const {
  if (state_ == nullptr || state_->files.empty() || state_->files.front().empty()) return {};
  const auto& file = state_->files.front();
  const auto ends = state_->ends.load();
  if (std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now()) < ends) return {};
  const std::time_t end = std::chrono::system_clock::to_time_t(ends);
  std::tm date{};
  char text[32] = {};
  if (::gmtime_r(&end, &date) != nullptr) std::strftime(text, sizeof text, "%Y-%m-%d %H:%M UTC", &date);
  return " (the local certificate " + file + " expired on " + text + ")";
}

std::vector<Validity> validities_in(const std::string& path) {
  std::vector<Validity> found;
  const std::unique_ptr<BIO, decltype(&::BIO_free)> file(::BIO_new_file(path.c_str(), "r"), ::BIO_free);
  const auto moment = [](std::tm& time) { return std::chrono::sys_seconds{std::chrono::seconds{::timegm(&time)}}; };
  while (file) {
    const std::unique_ptr<X509, decltype(&::X509_free)> certificate(
        ::PEM_read_bio_X509(file.get(), nullptr, nullptr, nullptr), ::X509_free);
    std::tm begin{}, end{};
    if (!certificate || ::ASN1_TIME_to_tm(::X509_get0_notBefore(certificate.get()), &begin) != 1 ||
        ::ASN1_TIME_to_tm(::X509_get0_notAfter(certificate.get()), &end) != 1) {
      break;
    }
    found.push_back({.begins = moment(begin), .ends = moment(end)});
  }
  ::ERR_clear_error();  // the end of the file is an error, which this thread's next connection would see
  return found;
}

std::optional<Validity> validity_of(const std::string& path) {
  const auto found = validities_in(path);
  return found.empty() ? std::nullopt : std::optional(found.front());
}

NetError explained(NetError error, const RenewedTls& ours) {
  const auto is_alert = [&](const std::string& name) { return error.what.contains("alert " + name); };
  // TLS 1.3 has a specific alert for a missing certificate; Go, Java and TLS 1.2 use the other two.
  const bool is_wanted =
      is_alert("certificate required") || is_alert("bad certificate") || is_alert("handshake failure");
  error.what += is_wanted && !has_certificate(ours) ? " (no client certificate is configured)" : ours.trouble();
  return error;
}

bool has_certificate(const RenewedTls& ours) {
  return ours && ::SSL_CTX_get0_certificate(ours.context()->native_handle()) != nullptr;
}

}  // namespace matriarch::net
