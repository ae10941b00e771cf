// What one agent leaves for the next, in a file of the run directory. It need not outlive a reboot.
#pragma once

#include <atomic>
#include <boost/json.hpp>
#include <future>
#include <optional>
#include <string>

#include "ports/journal.hpp"

namespace matriarch::runtime {

// For one thread.
class NoteFile {
 public:
  NoteFile(std::string path, ports::Journal& journal) : path_(std::move(path)), journal_(journal) {}

  // What the last agent left: null if it had withdrawn its note, and nothing if there is no readable note.
  std::optional<boost::json::value> read();
  // Returns at once, because the run directory may be on a disk that hangs. After a failed write, the next call tries
  // again.
  void keep(const boost::json::value& note);

 private:
  std::string path_;
  ports::Journal& journal_;
  boost::json::value kept_;
  std::atomic<bool> is_unwritten_ = false;
  bool has_warned_ = false;  // used only by the writes, which run one at a time
  std::future<void> written_;
};

}  // namespace matriarch::runtime
