// Everything a command says goes through here: names, reasons and answers of others stay text on the terminal.
#pragma once

#include <ostream>
#include <streambuf>
#include <string>
#include <string_view>

namespace matriarch::ctl {

// Hands whole lines on, escape sequences and the like written out (model/visible_text.hpp).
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
