// An expected failure on its way out of a procedure (docs/reference/architecture.md, "Errors").
#pragma once

#include <expected>
#include <stdexcept>
#include <string>
#include <type_traits>

namespace matriarch::model {

// Its text is for the operator. A subtype says more to those who decide by it.
struct Failure : std::runtime_error {
  explicit Failure(const std::string& text, int code = 1) : std::runtime_error(text), exit_code(code) {}
  int exit_code;  // of a command that ends with it
};

// The value. An error is thrown as a Failure.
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

// Why `work` has failed, also by an exception of a library; empty if it has not.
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
