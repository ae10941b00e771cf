// An expected failure on its way out of a procedure (docs/reference/architecture.md, "Errors").
#pragma once

#include <expected>
#include <stdexcept>
#include <string>
#include <type_traits>

namespace matriarch::model {

// Its text is for the operator. A subtype tells more to code that handles the failure.
struct Failure : std::runtime_error {
  explicit Failure(const std::string& text, int code = 1) : std::runtime_error(text), exit_code(code) {}
  int exit_code;  // of the command that it ends
};

// Returns the value, or throws the error as a Failure.
template <typename T, typename Error>
T must(std::expected<T, Error> result) {
  if (!result) {
    if constexpr (std::is_same_v<Error, std::string>)
      throw Failure(result.error());
    else
      throw Failure(result.error().message());
  }
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

// Runs `work`, and returns why it failed, including a library's exception; empty if it succeeded.
template <typename Work>
std::string failure_of(const Work& work) {
  try {
    work();
    return {};
  } catch (const std::exception& failure) {
    return failure.what();
  }
}

}  // namespace matriarch::model
