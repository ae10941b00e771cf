// What the server itself says about its faults: the tail of its log, and the error in it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/trouble.hpp"
#include "system/fd.hpp"
#include "system/log_spool.hpp"
#include "system/process.hpp"

namespace matriarch::postgres {

// The server's last message that explains why it cannot start or continue, with its DETAIL and HINT, on one line. Empty
// if there is none. Messages that only follow from that error, or that concern a client, do not count.
std::string complaint_in(std::string_view log);
// The same for a standby that runs, but receives no WAL.
std::string complaint_about_streaming_in(std::string_view log);
// The kind of fault that the text of either complaint indicates, or `otherwise`.
model::TroubleKind kind_of_complaint(std::string_view complaint, model::TroubleKind otherwise);
// Whether the server asks for a timeline that its upstream is not on, or for the rest of a record that the upstream
// never had.
bool tells_of_other_timeline(std::string_view complaint);
// Whether the upstream lacks the WAL that this server needs next, and will never have it.
bool tells_of_missing_wal(std::string_view complaint);

// Reads files and starts programs: for the file threads.
class ServerLog {
 public:
  // `copier`: the program that forwards a log (system/log_copy.hpp), with its first arguments. `file`: where it keeps
  // the tail. Without them the server writes to our stderr, and only what its logging collector writes can be read.
  ServerLog() = default;
  ServerLog(std::vector<std::string> copier, std::vector<std::string> environment, std::string file)
      : copier_(std::move(copier)), environment_(std::move(environment)), file_(std::move(file)) {}

  struct Opened {
    system::Fd stderr_of_server;  // none: the server uses our stderr
    system::Child copier;
    std::string trouble;  // why there is no copier, although one is wanted
  };
  // With a `place`, the log goes into files there instead of to our stderr.
  Opened open(const std::optional<system::LogPlace>& place) const;
  // Starts a new copier if no process reads that server's stderr any more. Otherwise returns none.
  system::SystemResult<system::Child> resume(pid_t postmaster, const std::optional<system::LogPlace>& place) const;
  // Nothing: the most recently started server does not log to our files.
  std::optional<system::LogTally> tally() const;
  // The tail of the most recently started server's log, from its start on.
  std::string end(const std::string& data_directory) const;

 private:
  system::SystemResult<system::Child> copy_from(const system::Fd& pipe,
                                                const std::optional<system::LogPlace>& place) const;

  std::vector<std::string> copier_, environment_;
  std::string file_;
};

}  // namespace matriarch::postgres
