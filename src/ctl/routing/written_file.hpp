// A file that another program reads: replaced as a whole when its text has changed, and then that program is told.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <functional>
#include <optional>
#include <string>

namespace matriarch::ctl {

class WrittenFile {
 public:
  // `reload` tells the program, or throws Failure.
  // `mode`: of a new file. One that exists, also behind a link, keeps its owner and who may read it; but a text that
  // `mode` hides from others stays hidden from them.
  WrittenFile(std::string path, std::function<void()> reload, mode_t mode);

  // True: the file was replaced. Throws Failure when it could not be written, or when the reload failed: then that
  // is tried again by a later call, not more often than every five seconds.
  bool update(const std::string& text);
  bool has(const std::string& text) const { return content_ == text; }
  std::string text() const { return content_.value_or(""); }

 private:
  void tell();

  std::string path_;
  std::function<void()> reload_;
  mode_t mode_;
  std::optional<std::string> content_;
  bool is_told_ = true;
  std::chrono::steady_clock::time_point next_try_{};
};

}  // namespace matriarch::ctl
