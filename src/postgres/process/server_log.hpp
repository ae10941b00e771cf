// What the server itself says about its troubles: the end of its log, and the complaint in it.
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

// The last message of the server that tells why it cannot start or go on, with its DETAIL and HINT, on one line; empty
// when there is none. What only follows from it, and what was a client's, does not count.
std::string complaint_in(std::string_view log);
// The same for a standby that runs, but receives no WAL.
std::string complaint_about_streaming_in(std::string_view log);
// Of either: what its words tell, or `otherwise`.
model::TroubleKind kind_of_complaint(std::string_view complaint, model::TroubleKind otherwise);
// That the server asks for a timeline which its upstream is not on, or for the rest of a record that it never had.
bool tells_of_other_timeline(std::string_view complaint);
// That the upstream does not have what comes next here, and never will.
bool tells_of_missing_wal(std::string_view complaint);

// Reads and starts programs: for the file threads.
class ServerLog {
 public:
  // `copier`: the program that copies a log on (system/log_copy.hpp), with its first arguments; `file`: where it keeps
  // the end. Without them the server writes where we do, and only what it collects in files of its own is known.
  ServerLog() = default;
  ServerLog(std::vector<std::string> copier, std::vector<std::string> environment, std::string file)
      : copier_(std::move(copier)), environment_(std::move(environment)), file_(std::move(file)) {}

  struct Opened {
    system::Fd stderr_of_server;  // none: ours
    system::Child copier;
    std::string trouble;  // why there is none, though one is wanted
  };
  // With a place the log goes into files there, and not where ours goes.
  Opened open(const std::optional<system::LogPlace>& place) const;
  // A new copier, if nobody reads that server's stderr any more. Else none.
  system::SystemResult<system::Child> resume(pid_t postmaster, const std::optional<system::LogPlace>& place) const;
  // Nothing: the log of the server that was started last goes to no files of ours.
  std::optional<system::LogTally> tally() const;
  // Of the server that was started last, from its start on.
  std::string end(const std::string& data_directory) const;

 private:
  system::SystemResult<system::Child> copy_from(const system::Fd& pipe,
                                                const std::optional<system::LogPlace>& place) const;

  std::vector<std::string> copier_, environment_;
  std::string file_;
};

}  // namespace matriarch::postgres
