// Schedule times: any text is a time, "now", or an error with a reason; what is accepted can be shown to the operator, and what
// is shown means the same moment when it is typed in, here or to the API.
#include "ctl/asking/schedule_time.hpp"
#include "fuzz/fuzz.hpp"

// A zone whose clocks are put forward and back.
extern "C" int LLVMFuzzerInitialize(int*, char***) {
  ::setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
  ::tzset();
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace matriarch;
  using fuzz::expect;
  const auto text = fuzz::text_of(data, size);
  const auto now = *model::parse_timestamp("2030-03-04T10:52:27.509785Z");
  const auto time = ctl::parse_schedule(text, now);
  if (!time) {
    expect(!time.error().empty());
    return 0;
  }
  if (!*time) {
    expect(text.empty() || text == "now");
    return 0;
  }
  const model::WrittenTime written = **time;
  expect(written.offset.has_value());
  if (text.starts_with('+')) expect(written.at >= now);
  const auto printed = model::format_timestamp(written.at, *written.offset);
  expect(model::parse_timestamp(printed) == written.at);
  expect(ctl::parse_schedule(printed, now) == written);
  expect(ctl::explain_schedule(written, now).starts_with(printed));
  return 0;
}
