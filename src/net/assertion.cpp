// What BOOST_ASSERT calls in this room, in release builds too: bytes from outside reach deep into Boost here, and what it holds for
// impossible must not go on.
#include <boost/assert.hpp>
#include <cstdio>
#include <cstdlib>
#include <string_view>

namespace boost {
namespace {

// Up to 1.85 the parser takes the end of an empty chunked message that arrives in pieces for impossible, while the code behind the
// assertion copes with it (boostorg/beast, pull request 2861).
bool is_mistaken(std::string_view expression, std::string_view file) {
  return expression == "n >= 5" && file.ends_with("beast/http/impl/basic_parser.ipp");
}

}  // namespace

void assertion_failed(char const* expression, char const* function, char const* file, long line) {
  if (is_mistaken(expression, file)) return;
  std::fprintf(stderr, "%s:%ld: %s: assertion failed: %s\n", file, line, function, expression);
  std::abort();
}

void assertion_failed_msg(char const* expression, char const* message, char const* function, char const* file, long line) {
  std::fprintf(stderr, "%s:%ld: %s: assertion failed: %s: %s\n", file, line, function, expression, message);
  std::abort();
}

}  // namespace boost
