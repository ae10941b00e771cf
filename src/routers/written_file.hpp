// Files that another program reads. They are replaced as a whole.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

#include "model/names.hpp"

namespace matriarch::routers {

// Returns nullopt if the file cannot be read.
std::optional<std::string> text_of_file(const std::string& path);

// `mode` applies to a new file. An existing file, also behind a link, keeps its owner and permissions. But if `mode`
// denies access to others, they lose their access to the existing file too.
model::Result<void> replace_file(const std::string& path, const std::string& text, mode_t mode);

// A file that a router agent keeps for its next start. It is written only when its text has changed.
class KeptFile {
 public:
  explicit KeptFile(std::string path, mode_t mode = 0644);
  model::Result<void> update(const std::string& text);
  std::string text() const { return text_.value_or(""); }

 private:
  std::string path_;
  mode_t mode_;
  std::optional<std::string> text_;
};

}  // namespace matriarch::routers
