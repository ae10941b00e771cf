// edit-config --set and its diff: any text changes a document or says why not and leaves it alone; every document can be shown,
// and what is shown is the document.
#include "client/configuring/config_change.hpp"
#include "ctl/showing/unified_diff.hpp"
#include "fuzz/doubles.hpp"
#include "fuzz/fuzz.hpp"
#include "settings/dynamic.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace matriarch;
  using fuzz::expect;
  const boost::json::object before{{"ttl", 30}, {"postgresql", {{"parameters", {{"x", 1}}}}}};
  boost::json::object after = before;
  const auto changed = client::set_value(after, fuzz::text_of(data, size));
  if (!changed) {
    expect(!changed.error().empty() && after == before);
    return 0;
  }
  const std::string old_text = client::config_text(before), new_text = client::config_text(after);
  expect(ctl::unified_diff(old_text, new_text).empty() == (old_text == new_text));
  (void)ctl::coloured(ctl::unified_diff(old_text, new_text));
  if (!settings::can_be_stored(after)) return 0;
  if (fuzz::has_double(after, [](double number) { return number != number; })) return 0;  // equal to nothing, not to itself either
  expect(client::parse_mapping(new_text, "shown") == after);
  expect(client::in_old_order(after, before) == after);
  return 0;
}
