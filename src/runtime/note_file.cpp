#include "runtime/note_file.hpp"

#include <utility>

#include "system/file.hpp"

namespace matriarch::runtime {

std::optional<boost::json::value> NoteFile::read() {
  if (!system::exists(path_)) return std::nullopt;
  boost::system::error_code damaged;
  auto written = boost::json::parse(system::read_file(path_, 1 << 16).value_or(""), damaged);
  if (damaged) {
    journal_.log(ports::Level::kWarning,
                 path_ + " cannot be read: the state that the previous agent saved there is lost");
    return std::nullopt;
  }
  kept_ = written;
  return written;
}

void NoteFile::keep(const boost::json::value& note) {
  if (!is_unwritten_.exchange(false) && note == kept_) return;
  kept_ = note;
  std::string text = boost::json::serialize(note);
  auto write = [this, text = std::move(text), earlier = std::exchange(written_, {})]() mutable {
    if (earlier.valid()) earlier.get();
    const auto written = system::write_atomically(path_, text);
    is_unwritten_ = !written;
    if (!std::exchange(has_warned_, !written) && !written)
      journal_.log(ports::Level::kWarning, "could not save state for the next agent: " + written.error().message());
  };
  written_ = std::async(std::launch::async, std::move(write));
}

}  // namespace matriarch::runtime
