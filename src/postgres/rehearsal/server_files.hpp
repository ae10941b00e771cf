// Files that people change by hand, and of which a running server says nothing: its certificate, its key, pg_hba.conf.
#pragma once

#include <chrono>
#include <string>

#include "postgres/formats/probe.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// As the server names them: a relative path begins in the data directory. Empty without TLS.
struct TlsInUse {
  std::string certificate, key;
  std::chrono::system_clock::time_point loaded_at;  // at its start or last reload
};

// The findings of `tls_file_unusable`, `certificate_not_loaded` and `hba_edited`.
asio::awaitable<Probed> look_at_server_files(Site& site, TlsInUse tls);

}  // namespace matriarch::postgres
