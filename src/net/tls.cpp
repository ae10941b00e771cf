#include "net/tls.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "net/failure.hpp"

namespace matriarch::net {
namespace asio = boost::asio;
namespace ssl = boost::asio::ssl;
namespace {

std::unexpected<NetError> tls_failure(std::string what) {
  return std::unexpected(NetError{.failure = NetFailure::kTls, .what = std::move(what)});
}

// "certificate file /etc/x.pem: No such file or directory": OpenSSL's own words for this are of little help.
NetResult<void> check_readable(const std::string& kind, const std::string& path) {
  if (::access(path.c_str(), R_OK) != 0) return tls_failure(kind + " " + path + ": " + std::strerror(errno));
  return {};
}

TlsContext new_context(ssl::context::method method) {
  auto context = std::make_shared<ssl::context>(method);
  ::SSL_CTX_set_min_proto_version(context->native_handle(), TLS1_2_VERSION);
  return context;
}

struct KeyPair {
  const std::string& certfile;
  const std::string& keyfile;
  const std::string& password;
};

NetResult<void> use_key_pair(ssl::context& context, const KeyPair& pair) {
  const std::string& keyfile = pair.keyfile.empty() ? pair.certfile : pair.keyfile;
  if (auto readable = check_readable("certificate file", pair.certfile); !readable) return readable;
  if (auto readable = check_readable("key file", keyfile); !readable) return readable;

  boost::system::error_code code;
  // Set always: without it OpenSSL would ask on the terminal for the password of an encrypted key.
  context.set_password_callback(
      [password = pair.password](std::size_t, ssl::context::password_purpose) { return password; }, code);
  context.use_certificate_chain_file(pair.certfile, code);
  if (code) return tls_failure("certificate file " + pair.certfile + ": " + code.message());
  context.use_private_key_file(keyfile, ssl::context::pem, code);
  if (code)
    return tls_failure("key file " + keyfile + ": " + code.message() +
                       " (wrong password, or not the certificate's key?)");
  if (::SSL_CTX_check_private_key(context.native_handle()) != 1) {
    return tls_failure("key file " + keyfile + " does not belong to certificate file " + pair.certfile + ": " +
                       take_openssl_error());
  }
  return {};
}

NetResult<void> trust(ssl::context& context, const std::string& cafile, Trusted which) {
  if (auto readable = check_readable("CA file", cafile); !readable) return readable;
  const auto text = which == Trusted::kAll ? std::string() : read_authority_file(cafile);
  if (!text) return std::unexpected(text.error());
  boost::system::error_code code;
  if (which == Trusted::kFirst || text->find(kRetiredFollow) != std::string::npos) {
    // A new authority may stand there with the signature of its predecessor, and must count without that one.
    ::X509_STORE_set_flags(::SSL_CTX_get_cert_store(context.native_handle()), X509_V_FLAG_PARTIAL_CHAIN);
    for (const std::string& one : pem_certificates(*text, which)) {
      if (!code) context.add_certificate_authority(asio::buffer(one), code);
    }
  } else {
    context.load_verify_file(cafile, code);
  }
  if (code) return tls_failure("CA file " + cafile + ": " + code.message());
  return {};
}

void demand_client_certificates(ssl::context& context, const TlsServerSettings& settings) {
  // The names of the acceptable issuers, so that a client with several certificates can choose. Without a cafile none is accepted.
  if (!settings.cafile.empty()) ::SSL_CTX_set_client_CA_list(context.native_handle(), ::SSL_load_client_CA_file(settings.cafile.c_str()));
  ::ERR_clear_error();
  auto mode = ssl::verify_peer;
  if (settings.verify_client == VerifyClient::kRequired) mode |= ssl::verify_fail_if_no_peer_cert;
  context.set_verify_mode(mode);
}

// OpenSSL knows the host only of a connection, so that the context has to remember what will be asked of it.
int any_host_slot() {
  static const int slot = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return slot;
}

bool has_sha256(X509* certificate, const std::string& wanted) {
  unsigned char digest[EVP_MAX_MD_SIZE] = {};
  unsigned int size = 0;
  return certificate != nullptr && ::X509_digest(certificate, ::EVP_sha256(), digest, &size) == 1 && wanted == std::string_view(reinterpret_cast<const char*>(digest), size);
}

// The authority need not be the chain's root: a new one comes with the signature of its predecessor. Whatever else is
// wrong with the chain stays wrong, so its signatures are still checked.
void trust_only(ssl::context& context, const std::string& sha256) {
  context.set_verify_callback([sha256](bool is_good, ssl::verify_context& seen) {
    X509_STORE_CTX* state = seen.native_handle();
    if (is_good || ::X509_STORE_CTX_get_error(state) != X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN) return is_good;
    const STACK_OF(X509)* chain = ::X509_STORE_CTX_get0_chain(state);
    bool has_authority = false;
    for (int i = 1; i < sk_X509_num(chain); ++i) has_authority |= has_sha256(sk_X509_value(chain, i), sha256);
    if (!has_authority) return false;
    ::X509_STORE_CTX_set_error(state, X509_V_OK);
    return true;
  });
}

// By tickets, whose key goes with the context: after a reload clients see the new certificate. Not where clients have
// certificates, which are to be checked at every connection.
void set_resumption(SSL_CTX* context, bool is_allowed) {
  ::SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  if (!is_allowed) ::SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
  ::SSL_CTX_set_num_tickets(context, is_allowed ? 1 : 0);
}

}  // namespace

NetResult<TlsContext> make_server_context(const TlsServerSettings& settings) {
  auto context = new_context(ssl::context::tls_server);
  ::SSL_CTX_set_options(context->native_handle(), SSL_OP_NO_RENEGOTIATION);
  set_resumption(context->native_handle(), settings.verify_client == VerifyClient::kNone);
  if (settings.certfile.empty()) return tls_failure("TLS requires a certfile");
  const KeyPair pair{settings.certfile, settings.keyfile, settings.keyfile_password};
  if (auto used = use_key_pair(*context, pair); !used) return std::unexpected(used.error());
  if (!settings.cafile.empty()) {
    if (auto trusted = trust(*context, settings.cafile, settings.trusted); !trusted) return std::unexpected(trusted.error());
  }
  if (!settings.ciphers.empty() && ::SSL_CTX_set_cipher_list(context->native_handle(), settings.ciphers.c_str()) != 1) {
    return tls_failure("ciphers '" + settings.ciphers + "': " + take_openssl_error());
  }
  if (settings.verify_client != VerifyClient::kNone) demand_client_certificates(*context, settings);
  return context;
}

NetResult<TlsContext> make_client_context(const TlsClientSettings& settings) {
  auto context = new_context(ssl::context::tls_client);
  context->set_verify_mode(settings.verify ? ssl::verify_peer : ssl::verify_none);
  if (!settings.verify_host) {
    static char any_host;
    ::SSL_CTX_set_ex_data(context->native_handle(), any_host_slot(), &any_host);
  }
  if (!settings.authority_sha256.empty()) {
    trust_only(*context, settings.authority_sha256);
  } else if (!settings.cafile.empty()) {
    if (auto trusted = trust(*context, settings.cafile, settings.trusted); !trusted) return std::unexpected(trusted.error());
  } else if (settings.verify) {
    boost::system::error_code code;
    context->set_default_verify_paths(code);
    if (code) return tls_failure("the system's certificate store: " + code.message());
  }
  if (!settings.certfile.empty()) {
    const KeyPair pair{settings.certfile, settings.keyfile, settings.keyfile_password};
    if (auto used = use_key_pair(*context, pair); !used) return std::unexpected(used.error());
  } else if (!settings.keyfile.empty()) {
    return tls_failure("key file " + settings.keyfile + " is given without a certificate file");
  }
  return context;
}

bool verifies_host(ssl::context& context) {
  return ::SSL_CTX_get_ex_data(context.native_handle(), any_host_slot()) == nullptr;
}

}  // namespace matriarch::net
