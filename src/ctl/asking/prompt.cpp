#include "ctl/asking/prompt.hpp"

#include <unistd.h>

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "model/letter_case.hpp"
#include "system/terminal.hpp"

namespace matriarch::ctl {

void Prompt::ask(const std::string& question) const {
  if (refusal_) throw *refusal_;
  fmt::print(streams_.out, "{}: ", question);
}

std::string Prompt::line() const {
  streams_.out.flush();
  std::string text;
  constexpr std::size_t kLongestAnswer = 64 << 10;
  for (char c = 0; streams_.in.get(c) && c != '\n'; text += c) {
    if (text.size() == kLongestAnswer) throw Failure{"a line of standard input exceeds 64 KiB. Check that it is the right file"};
  }
  if (!streams_.in && text.empty()) throw Aborted{};
  if (text.ends_with('\r')) text.pop_back();
  return text;
}

std::string Prompt::text(const std::string& question, const std::optional<std::string>& preset) const {
  while (true) {
    ask(preset ? fmt::format("{} [{}]", question, *preset) : question);
    std::string given = line();
    if (!given.empty()) return given;
    if (preset) return *preset;
  }
}

std::string Prompt::secret(const std::string& question) const {
  ask(question);
  streams_.out.flush();
  std::string given;
  {
    std::optional<system::SilentTerminal> silent;
    if (streams_.owns_process) silent.emplace(STDIN_FILENO);
    given = line();
  }
  fmt::print(streams_.out, "\n");
  return given;
}

bool Prompt::confirm(const std::string& question) const {
  while (true) {
    ask(question + " [y/N]");
    const std::string given = model::lower(line());
    if (given == "y" || given == "yes") return true;
    if (given.empty() || given == "n" || given == "no") return false;
    fmt::print(streams_.out, "Error: invalid input\n");
  }
}

}  // namespace matriarch::ctl
