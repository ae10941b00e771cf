#include "postgres/process/server_log.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "postgres/formats/log_formats.hpp"
#include "postgres/formats/login_error.hpp"
#include "postgres/formats/text.hpp"
#include "system/file.hpp"
#include "system/log_copy.hpp"

namespace matriarch::postgres {
namespace {

constexpr std::size_t kMostOfAFile = 65'536;

bool contains_any(std::string_view text, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts, [&](std::string_view part) { return text.contains(part); });
}

// Messages about clients that connect too early or are rejected, and processes that exit because another one did.
bool is_consequence(std::string_view message) {
  return contains_any(message, {"the database system is", "terminating ", "authentication failed", "for database",
                                "sorry, too many clients", "does not exist"});
}

// The last message for which `is_wanted` holds, with its DETAIL and HINT. Empty if one for which `is_over` holds
// follows it.
template <typename Wanted, typename Over>
std::string last_message(std::string_view log, Wanted is_wanted, Over is_over) {
  std::string found;
  bool is_open = false;
  const std::string plain = plain_from_stderr(log);
  for (const std::string_view message : lines_of(plain)) {
    if (message.starts_with("DETAIL:") || message.starts_with("HINT:")) {
      if (is_open) found.append(" ").append(message);
      continue;
    }
    is_open = is_wanted(message);
    if (is_open)
      found = message;
    else if (is_over(message))
      found.clear();
  }
  return found;
}

std::string read_end(const std::string& file) {
  const system::Fd fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  const off_t size = fd ? ::lseek(fd.get(), 0, SEEK_END) : 0;
  if (size <= 0) return {};
  std::string text(std::min<std::size_t>(kMostOfAFile, static_cast<std::size_t>(size)), '\0');
  const ssize_t done = ::pread(fd.get(), text.data(), text.size(), size - static_cast<off_t>(text.size()));
  text.resize(done > 0 ? static_cast<std::size_t>(done) : 0);
  return text;
}

// The logging collector lists its files: "stderr log/postgresql.log", then csvlog, then jsonlog. The last has the most
// detail.
std::string collected_log(const std::string& data_directory) {
  const std::string names = system::read_file(data_directory + "/current_logfiles", 4096).value_or("");
  const auto lines = lines_of(trim(names));
  if (lines.empty()) return {};
  const std::string_view line = lines.back();
  const std::string name(line.substr(line.find(' ') + 1));
  const std::string text = read_end(name.starts_with('/') ? name : fmt::format("{}/{}", data_directory, name));
  if (line.starts_with("csvlog ")) return plain_from_csvlog(text);
  return line.starts_with("jsonlog ") ? plain_from_jsonlog(text) : plain_from_stderr(text);
}

}  // namespace

std::string complaint_in(std::string_view log) {
  const auto is_wanted = [](std::string_view message) {
    return (message.starts_with("FATAL:") || message.starts_with("PANIC:")) && !is_consequence(message);
  };
  const auto never = [](std::string_view) { return false; };
  std::string fatal = last_message(log, is_wanted, never);
  if (!contains_any(fatal, {"contains errors", "could not load "})) return fatal;
  // An earlier message names the line of the file that is wrong.
  const auto is_mistake = [](std::string_view message) {
    return message.starts_with("LOG:") &&
           contains_any(message, {"invalid ", "unrecognized ", "syntax error", "end-of-line "});
  };
  const std::string mistake = last_message(log, is_mistake, never);
  return mistake.empty() ? fatal : fmt::format("{} {}", fatal, mistake);
}

std::string complaint_about_streaming_in(std::string_view log) {
  const auto is_wanted = [](std::string_view message) {
    return message.starts_with("FATAL:  could not connect to the primary server") ||
           message.starts_with("FATAL:  streaming replication receiver ") ||  // the same from version 18 on
           message.starts_with("FATAL:  could not receive ") ||
           message.starts_with("FATAL:  could not start WAL streaming") || message.starts_with("LOG:  new timeline ");
  };
  const auto streams = [](std::string_view message) {
    return message.starts_with("LOG:  started streaming WAL") || message.starts_with("LOG:  restarted WAL streaming");
  };
  return last_message(log, is_wanted, streams);
}

model::TroubleKind kind_of_complaint(std::string_view complaint, model::TroubleKind otherwise) {
  if (contains_any(complaint,
                   {" forked off current database system timeline ", " is not a child of this server's history"}))
    return model::TroubleKind::kForked;
  if (contains_any(complaint, {"no pg_hba.conf entry for replication"})) return model::TroubleKind::kUpstreamRejects;
  const bool is_of_streaming = otherwise == model::TroubleKind::kReceivesNothing;
  return is_of_streaming && tells_of_no_server(complaint) ? model::TroubleKind::kUpstreamSilent : otherwise;
}

bool tells_of_other_timeline(std::string_view complaint) {
  return contains_any(complaint,
                      {" is not a child of database system timeline ", " is ahead of the WAL flush position ",
                       " is not in this server's history", " of the primary is behind recovery timeline "});
}

bool tells_of_missing_wal(std::string_view complaint) {
  return complaint.starts_with("FATAL:  could not receive data from WAL stream: ERROR:  requested WAL segment ") ||
         complaint.starts_with("FATAL:  could not start WAL streaming: ERROR:  requested starting point ");
}

system::SystemResult<system::Child> ServerLog::copy_from(const system::Fd& pipe,
                                                         const std::optional<system::LogPlace>& place) const {
  std::vector<std::string> command = copier_;
  command.push_back(file_);
  if (place) command.insert(command.end(), {place->directory, std::to_string(place->most_bytes)});
  return system::spawn({.argv = std::move(command),
                        .environment = environment_,
                        .redirections = {{0, pipe.get()}},
                        .new_session = true});
}

ServerLog::Opened ServerLog::open(const std::optional<system::LogPlace>& place) const {
  std::array<int, 2> ends{};
  if (copier_.empty()) return {};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return {.trouble = std::generic_category().message(errno)};
  const system::Fd read_end(ends[0]);
  system::Fd write_end(ends[1]);
  auto child = copy_from(read_end, place);
  if (!child) return {.trouble = child.error().message()};
  return {.stderr_of_server = std::move(write_end), .copier = std::move(*child)};
}

// Either end of a pipe can be reopened through /proc. The writing end polls as an error while there is no reader.
system::SystemResult<system::Child> ServerLog::resume(pid_t postmaster,
                                                      const std::optional<system::LogPlace>& place) const {
  const std::string path = fmt::format("/proc/{}/fd/2", postmaster);
  std::error_code has_ended;
  if (copier_.empty() || !std::filesystem::is_fifo(path, has_ended)) return {};
  const system::Fd write_end(::open(path.c_str(), O_WRONLY | O_CLOEXEC | O_NONBLOCK));
  pollfd state{.fd = write_end.get(), .events = 0, .revents = 0};
  if (::poll(&state, 1, 0) != 1) return {};
  const system::Fd read_end(::open(fmt::format("/proc/self/fd/{}", write_end.get()).c_str(), O_RDONLY | O_CLOEXEC));
  return copy_from(read_end, place);
}

std::optional<system::LogTally> ServerLog::tally() const {
  return file_.empty() ? std::nullopt : system::read_log_tally(file_);
}

std::string ServerLog::end(const std::string& data_directory) const {
  std::string text = file_.empty() ? std::string() : system::read_end_of_log(file_).value_or("");
  const std::string collected = collected_log(data_directory);
  const auto start = collected.rfind(", compiled by ");  // part of "starting PostgreSQL", and never translated
  return text.append("\n").append(collected, start == std::string::npos ? 0 : start);
}

}  // namespace matriarch::postgres
