#include "postgres/files/temporary_file.hpp"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include <cstring>

#include "system/fd.hpp"

namespace matriarch::postgres {

namespace {

std::string& directory() {
  static std::string chosen = [] {
    const char* given = ::getenv("TMPDIR");
    return std::string(given != nullptr && *given != '\0' ? given : "/tmp");
  }();
  return chosen;
}

}  // namespace

void TemporaryFile::keep_in(std::string path) { directory() = std::move(path); }

model::Result<std::shared_ptr<TemporaryFile>, std::string> TemporaryFile::create(const std::string& content) {
  std::string path = directory() + "/matriarch.XXXXXX";
  const system::Fd fd(::mkostemp(path.data(), O_CLOEXEC));
  if (!fd) return std::unexpected("could not create " + path + ": " + std::strerror(errno));
  auto file = std::make_shared<TemporaryFile>(path);
  std::size_t done = 0;
  while (done < content.size()) {
    const ssize_t written = ::write(fd.get(), content.data() + done, content.size() - done);
    if (written < 0 && errno != EINTR) return std::unexpected("could not write " + path + ": " + std::strerror(errno));
    if (written > 0) done += static_cast<std::size_t>(written);
  }
  return file;
}

TemporaryFile::~TemporaryFile() {
  ::unlink(path_.c_str());
}

}  // namespace matriarch::postgres
