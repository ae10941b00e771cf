#include "model/known_log_messages.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "model/text.hpp"

namespace matriarch::model {
namespace {

// In English. A message counts once its words up to the first placeholder match.
//   %f  figures: numbers, LSNs, WAL file names, times, punctuation, and the words of kWordsAmongFigures
//   %n  the name of a parameter, slot, standby, library or host
//   %d  a file of the data directory
//   %p  any path, in a message that no statement can cause
//   %m  an error text of the operating system
constexpr auto kKnownMessages = std::to_array<std::string_view>({
    "starting PostgreSQL %f",
    R"(listening on IPv4 address "%n", port %f)",
    R"(listening on IPv6 address "%n", port %f)",
    R"(listening on Unix socket "%p")",
    "redirecting log output to logging collector process",
    "ending log output to stderr",
    "database system is ready to accept connections",
    "database system is ready to accept read-only connections",
    "database system is ready to accept read only connections",
    "database system is shut down",
    "database system was shut down at %f",
    "database system was shut down in recovery at %f",
    "database system was interrupted; last known up at %f",
    "database system was interrupted while in recovery at log time %f",
    "database system shutdown was interrupted; last known up at %f",
    "database system was not properly shut down; automatic recovery in progress",
    "database system identifier differs between the primary and standby",
    "database files are incompatible with server",
    "abnormal database system shutdown",
    "the database system is starting up",
    "the database system is shutting down",
    "the database system is in recovery mode",
    "the database system is not yet accepting connections",
    "the database system is not accepting connections",
    "received SIGHUP, reloading configuration files",
    "received smart shutdown request",
    "received fast shutdown request",
    "received immediate shutdown request",
    "received promote request",
    "aborting any active transactions",
    "aborting startup due to startup process failure",
    "shutting down",
    "shutting down due to startup process failure",
    "terminating any other active server processes",
    "all server processes terminated; reinitializing",
    "issuing SIGKILL to recalcitrant children",
    "performing immediate shutdown because data directory lock file is invalid",
    "server process (PID %f",
    "client backend (PID %f",
    "startup process (PID %f",
    "checkpointer process (PID %f",
    "archiver process (PID %f",
    "WAL writer process (PID %f",
    "WAL receiver process (PID %f",
    R"(background worker "logical replication launcher" (PID %f)",
    "background worker ",
    "checkpoint starting: %f",
    "checkpoint complete: %f",
    "restartpoint starting: %f",
    "restartpoint complete: %f",
    "recovery restart point at %f",
    "Last completed transaction was at log time %f",
    "last completed transaction was at log time %f",
    "checkpoints are occurring too frequently (%f",
    "entering standby mode",
    "starting archive recovery",
    "starting point-in-time recovery to %f",
    "starting backup recovery with redo LSN %f",
    "completed backup recovery with redo LSN %f",
    "redo starts at %f",
    "redo done at %f",
    "redo is not required",
    "redo in progress, elapsed time: %f",
    "consistent recovery state reached at %f",
    "recovery has paused",
    "recovery stopping before commit of transaction %f",
    "recovery stopping after commit of transaction %f",
    "recovery ended before configured recovery target was reached",
    "recovery aborted because of insufficient parameter settings",
    "hot standby is not possible because of insufficient parameter settings",
    "archive recovery complete",
    "selected new timeline ID: %f",
    "new target timeline is %f",
    "new timeline %f forked off current database system timeline %f before current recovery point %f",
    R"(restored log file "%f" from archive)",
    "waiting for WAL to become available at %f",
    "fetching timeline history file for timeline %f from primary server",
    "started streaming WAL from primary at %f on timeline %f",
    "restarted WAL streaming at %f on timeline %f",
    "replication terminated by primary server",
    "End of WAL reached on timeline %f at %f",
    "primary server contains no more WAL on requested timeline %f",
    "highest timeline %f of the primary is behind recovery timeline %f",
    "requested timeline %f is not a child of this server's history",
    "requested WAL segment %f has already been removed",
    "requested starting point %f is ahead of the WAL flush position of this server %f",
    "invalid record length at %f",
    "invalid magic number %f",
    "invalid resource manager ID %f",
    "unexpected pageaddr %f",
    "record with incorrect prev-link %f",
    "incorrect resource manager data checksum in record at %f",
    "invalid primary checkpoint record",
    "invalid checkpoint record",
    "could not locate a valid checkpoint record",
    "could not locate required checkpoint record",
    "WAL contains references to invalid pages",
    "invalid page in block %f of relation %d",
    "page verification failed, calculated checksum %f but expected %f",
    "could not connect to the primary server: ",
    "could not receive data from WAL stream: ",
    "could not start WAL streaming: ",
    "could not send end-of-streaming message to primary: ",
    "terminating walreceiver due to timeout",
    "terminating walreceiver process due to administrator command",
    "terminating walsender process due to replication timeout",
    "unexpected EOF on standby connection",
    R"(standby "%n" is now a synchronous standby with priority %f)",
    R"(standby "%n" is now a candidate for quorum synchronous standby)",
    "number of requested standby connections exceeds ",
    R"(replication slot "%n" does not exist)",
    R"(replication slot "%n" already exists)",
    R"(replication slot "%n" is active for PID %f)",
    R"(invalidating obsolete replication slot "%n")",
    R"(invalidating slot "%n" because its restart_lsn %f exceeds max_slot_wal_keep_size)",
    R"(starting logical decoding for slot "%n")",
    "logical decoding found consistent point at %f",
    "archive command failed with exit code %f",
    "archive command was terminated by signal %f",
    R"(archiving write-ahead log file "%f" failed too many times, will try again later)",
    R"(parameter "%n" changed to )",
    R"(parameter "%n" removed from configuration file, reset to default)",
    R"(parameter "%n" cannot be changed without restarting the server)",
    R"(invalid value for parameter "%n": )",
    R"(unrecognized configuration parameter "%n")",
    R"(configuration file "%p" contains errors; unaffected changes were applied)",
    R"(configuration file "%p" contains errors; no changes were applied)",
    "could not load pg_hba.conf",
    R"(could not load server certificate file "%p": %m)",
    R"(could not load private key file "%p": %m)",
    "could not set the cipher list (no valid ciphers available)",
    R"(could not access file "%n": %m)",
    "could not load library ",
    R"(could not bind IPv4 address "%n": %m)",
    R"(could not bind IPv6 address "%n": %m)",
    "could not create any TCP/IP sockets",
    R"(could not create lock file "%p": %m)",
    R"(lock file "%p" already exists)",
    R"(data directory "%p" has invalid permissions)",
    "pre-existing shared memory block (key %f",
    "could not map anonymous shared memory: %m",
    "could not create shared memory segment: %m",
    R"(could not resize shared memory segment "%p" to %f bytes: %m)",
    "could not fork new process for connection: %m",
    R"(could not open file "%d": %m)",
    R"(could not extend file "%d": %m)",
    R"(could not write to file "%d": %m)",
    "could not write to log file %f: %m",
    R"(could not fsync file "%d": %m)",
    R"(could not fdatasync file "%f": %m)",
    R"(could not read block %f in file "%d": %m)",
    R"(could not read blocks %f in file "%d": %m)",
    R"(could not write block %f in file "%d": %m)",
    R"(could not write blocks %f in file "%d": %m)",
    "could not receive data from client: %m",
    "could not send data to client: %m",
    "could not accept SSL connection: %m",
    "connection to client lost",
    "unexpected EOF on client connection with an open transaction",
    "out of memory",
    "out of shared memory",
    "deadlock detected",
    "duplicate key ",
    "duration: %f",
    "canceling statement due to conflict with recovery",
    "canceling statement due to statement timeout",
    "canceling statement due to lock timeout",
    "canceling statement due to user request",
    "canceling autovacuum task",
    "canceling the wait for synchronous replication and terminating connection due to administrator command",
    "canceling wait for synchronous replication due to user request",
    "terminating connection due to administrator command",
    "terminating connection due to conflict with recovery",
    "terminating connection due to immediate shutdown command",
    "terminating connection due to unexpected postmaster exit",
    "terminating connection because of crash of another server process",
    "password authentication failed ",
    R"(no pg_hba.conf entry for host "%n")",
    R"(no pg_hba.conf entry for replication connection from host "%n")",
    R"(pg_hba.conf rejects connection for host "%n")",
    "sorry, too many clients already",
    "remaining connection slots are reserved ",
    "oldest xmin is far in the past",
    "database is not accepting commands ",
    "database ",
    "role ",
    "Check free disk space.",
    "this server is cut off from its cluster, and another may be the primary now",
    "this server has recovered from a crash, and is waiting for its synchronous standby",
});

constexpr std::string_view kWordsAmongFigures =
    "Aborted Bus CPU GMT Killed LSN SLRU Segmentation UTC WAL added apart at average buffers by checkpoint code "
    "current distance elapsed end error estimate exit exited expected fast fault file files flush force got history "
    "immediate in kB least length log longest lsn ms of offset on all recovery recycled redo removed s seconds "
    "segment shutdown signal sync system terminated time timeline total unlogged usage user wait wal wanted was with "
    "write wrote ID and";

constexpr std::string_view kDigits = "0123456789ABCDEF";
constexpr std::string_view kInName = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_.:$-";

std::string_view leading(std::string_view text, std::string_view characters) {
  return text.substr(0, text.find_first_not_of(characters));
}

// Longer numbers, such as those of accounts and cards, do not come from PostgreSQL.
bool is_figure(std::string_view word) {
  constexpr std::size_t kLongestNumber = 12, kLengthOfWalFileName = 24;
  if (leading(word, kDigits) == word) return word.size() <= kLongestNumber || word.size() == kLengthOfWalFileName;
  static const auto kWords = split(kWordsAmongFigures, ' ');
  return std::ranges::contains(kWords, word);
}

// `until`: the words that follow in the message; they may be among those of figures.
std::size_t length_of_figures(std::string_view text, std::string_view until) {
  constexpr std::string_view kPunctuation = " .,:;/()=%+-";
  constexpr std::string_view kInWord = kInName.substr(0, kInName.find('_'));
  std::string_view rest = text;
  while (!rest.empty() && (until.empty() || !rest.starts_with(until))) {
    const std::string_view word = leading(rest, kInWord);
    if (word.empty() ? !kPunctuation.contains(rest.front()) : !is_figure(word)) break;
    rest.remove_prefix(std::max<std::size_t>(word.size(), 1));
  }
  return text.size() - rest.size();
}

std::size_t length_of_path(std::string_view text) {
  return std::min(text.find_first_of("\" "), text.size());
}

std::size_t length_of_data_file(std::string_view text) {
  static const auto kDirectories =
      split("base/ global/ pg_wal/ pg_tblspc/ pg_xact/ pg_multixact/ pg_subtrans/ pg_logical/ pg_replslot/", ' ');
  const bool is_ours = std::ranges::any_of(kDirectories, [&](auto directory) { return text.starts_with(directory); });
  return is_ours ? length_of_path(text) : 0;
}

std::size_t length_of_system_error(std::string_view text) {
  for (int code = 1; code <= EHWPOISON; ++code) {
    if (const char* words = ::strerrordesc_np(code); words != nullptr && text == words) return text.size();
  }
  return 0;
}

std::size_t length_of_placeholder(char kind, std::string_view text, std::string_view until) {
  switch (kind) {
    case 'f':
      return length_of_figures(text, until);
    case 'n':
      return leading(text, kInName).size();
    case 'd':
      return length_of_data_file(text);
    case 'p':
      return length_of_path(text);
    default:
      return length_of_system_error(text);
  }
}

// How many characters of the text match the message.
std::size_t matched_length(std::string_view message, std::string_view text) {
  const auto words_of = [](std::string_view part) { return part.substr(0, part.find('%')); };
  std::string_view rest = text;
  while (rest.starts_with(words_of(message))) {
    rest.remove_prefix(words_of(message).size());
    message.remove_prefix(words_of(message).size());
    if (message.empty()) break;
    const char kind = message[1];
    message.remove_prefix(2);
    rest.remove_prefix(length_of_placeholder(kind, rest, words_of(message)));
  }
  return text.size() - rest.size();
}

}  // namespace

std::string_view known_beginning_of(std::string_view text) {
  std::size_t longest = 0;
  for (const std::string_view message : kKnownMessages) longest = std::max(longest, matched_length(message, text));
  return text.substr(0, longest);
}

}  // namespace matriarch::model
