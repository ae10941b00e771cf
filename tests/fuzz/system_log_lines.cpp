// Whatever a server writes becomes lines that have a time or continue one, and can be merged and redacted.
#include "client/member_logs.hpp"
#include "fuzz/fuzz.hpp"
#include "model/log_redaction.hpp"
#include "model/text.hpp"
#include "system/log_lines.hpp"

using matriarch::fuzz::expect;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace model = matriarch::model;
  namespace os = matriarch::system;
  const std::string_view text = matriarch::fuzz::text_of(data, size);
  const std::string stamp = os::log_stamp({});
  os::LogStamper stamper;
  std::string lines = stamper.take(text, stamp);
  lines += stamper.finish(stamp);
  for (const std::string_view line : model::split(lines, '\n'))
    expect(line.empty() || line.starts_with('\t') || os::stamp_of_line(line) == stamp);
  for (const auto& entry : matriarch::client::entries_in(text, stamp)) expect(entry.stamp.size() == stamp.size());
  for (const auto redact :
       {model::stderr_without_statements, model::csvlog_without_statements, model::jsonlog_without_statements}) {
    const std::string kept = redact(text);
    expect(kept.empty() || kept.ends_with('\n'));
  }
  return 0;
}
