#include "ctl/showing/visible_stream.hpp"

#include "model/visible_text.hpp"

namespace matriarch::ctl {

void VisibleBuffer::write_as_is(std::string_view text) {
  hand_on(pending_.size());
  target_ << text;
}

VisibleBuffer::int_type VisibleBuffer::overflow(int_type c) {
  if (traits_type::eq_int_type(c, traits_type::eof())) return traits_type::not_eof(c);
  const char letter = traits_type::to_char_type(c);
  return xsputn(&letter, 1) == 1 ? c : traits_type::eof();
}

std::streamsize VisibleBuffer::xsputn(const char* text, std::streamsize size) {
  is_used_ = true;
  pending_.append(text, static_cast<std::size_t>(size));
  if (const auto end = pending_.rfind('\n'); end != std::string::npos) hand_on(end + 1);
  return target_ ? size : 0;
}

int VisibleBuffer::sync() {
  hand_on(pending_.size());
  target_.flush();
  return target_ ? 0 : -1;
}

void VisibleBuffer::hand_on(std::size_t size) {
  if (size == 0) return;
  target_ << model::with_its_lines(std::string_view(pending_).substr(0, size));
  pending_.erase(0, size);
}

void write_as_is(std::ostream& out, std::string_view text) {
  if (auto* buffer = dynamic_cast<VisibleBuffer*>(out.rdbuf()))
    buffer->write_as_is(text);
  else
    out << text;
}

}  // namespace matriarch::ctl
