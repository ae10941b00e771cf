// Any file of events can be read, and no damage hides the record behind it.
#include "fuzz/fuzz.hpp"
#include "model/event_book.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace matriarch;
  const std::string last = R"({"id":7,"at":"2030-01-01T00:00:00Z","kind":"last","details":{}})";
  model::EventBook book(300);
  book.add_earlier(model::read_event_lines(std::string(fuzz::text_of(data, size)) + "\n" + last + "\n"), 100);
  const auto kept = model::read_event_lines(book.lines_after(0));
  fuzz::expect(!kept.empty() && kept.back().kind == "last");
  return 0;
}
