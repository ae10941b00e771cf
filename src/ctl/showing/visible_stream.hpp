// All output of a command goes through here, so that untrusted names, reasons and answers cannot control the terminal.
#pragma once

#include <ostream>
#include <streambuf>
#include <string>
#include <string_view>

namespace matriarch::ctl {

// Passes on whole lines, with escape sequences and the like made visible (model/visible_text.hpp).
class VisibleBuffer : public std::streambuf {
 public:
  explicit VisibleBuffer(std::ostream& target) : target_(target) {}
  ~VisibleBuffer() override { VisibleBuffer::sync(); }
  VisibleBuffer(const VisibleBuffer&) = delete;
  VisibleBuffer& operator=(const VisibleBuffer&) = delete;

  void write_as_is(std::string_view text);
  bool is_used() const { return is_used_; }

 protected:
  int_type overflow(int_type c) override;
  std::streamsize xsputn(const char* text, std::streamsize size) override;
  int sync() override;

 private:
  void hand_on(std::size_t size);

  std::ostream& target_;
  std::string pending_;
  bool is_used_ = false;
};

// For colours and cursor movements of our own.
void write_as_is(std::ostream& out, std::string_view text);

}  // namespace matriarch::ctl
