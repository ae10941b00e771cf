#include "ctl/asking/editor.hpp"

#include <fmt/format.h>
#include <unistd.h>
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <optional>
#include <sstream>
#include <unistd.h>
#include <vector>

#include "ctl/failure.hpp"
#include "ctl/asking/input.hpp"
#include "ctl/showing/visible_stream.hpp"
#include "system/command.hpp"
#include "system/find_program.hpp"

namespace matriarch::ctl {
namespace {

std::optional<std::string> find_program(const std::string& name, const settings::Environment& environment) {
  return system::find_program(name, settings::variable(environment, "PATH"));
}

std::vector<std::string> words_of(const std::string& text) {
  std::istringstream stream(text);
  std::vector<std::string> words;
  for (std::string word; stream >> word;) words.push_back(word);
  return words;
}

// While a program of the operator runs in front, Ctrl-C is its business.
class InterruptsIgnored {
 public:
  InterruptsIgnored() {
    struct sigaction ignore {};
    ignore.sa_handler = SIG_IGN;
    ::sigaction(SIGINT, &ignore, &before_);
  }
  ~InterruptsIgnored() { ::sigaction(SIGINT, &before_, nullptr); }
  InterruptsIgnored(const InterruptsIgnored&) = delete;
  InterruptsIgnored& operator=(const InterruptsIgnored&) = delete;

 private:
  struct sigaction before_ {};
};

int run_in_front(const std::vector<std::string>& words, const settings::Environment& environment) {
  system::Command command{
      .argv = words, .inherits_environment = false, .captures_output = false, .shares_terminal = true};
  for (const auto& [name, value] : environment) command.environment.push_back(name + "=" + value);
  const InterruptsIgnored ignored;
  const auto result = system::run(std::move(command), system::kNoLimit);
  if (!result) throw Failure{fmt::format("cannot run {}: {}", words[0], std::strerror(result.error().code))};
  return result->status.by_signal ? 128 + result->status.value : result->status.value;
}

class PrivateFile {
 public:
  PrivateFile(std::string name, const std::string& content) {
    std::replace(name.begin(), name.end(), '/', '_');
    path_ = (std::filesystem::temp_directory_path() / (name + "-config-XXXXXX.yaml")).string();
    const int fd = ::mkstemps(path_.data(), 5);
    if (fd < 0) throw Failure{fmt::format("cannot create {}: {}", path_, std::strerror(errno))};
    const auto written = ::write(fd, content.data(), content.size());
    ::close(fd);
    if (written != static_cast<ssize_t>(content.size())) {
      ::unlink(path_.c_str());
      throw Failure{fmt::format("cannot write {}", path_)};
    }
  }
  ~PrivateFile() { ::unlink(path_.c_str()); }
  PrivateFile(const PrivateFile&) = delete;
  PrivateFile& operator=(const PrivateFile&) = delete;
  const std::string& path() const { return path_; }
  std::string content() const { return read_input_file(path_, 16 * kLongestConfiguration); }  // one a little too long can be edited again

 private:
  std::string path_;
};

std::vector<std::string> editor_command(const settings::Environment& environment) {
  auto words = words_of(settings::variable(environment, "EDITOR"));
  if (!words.empty()) {
    if (const auto found = find_program(words[0], environment)) {
      words[0] = *found;
      return words;
    }
  }
  for (const char* usual : {"editor", "vi"}) {
    if (const auto found = find_program(usual, environment)) return {*found};
  }
  throw Failure{"EDITOR environment variable is not set. editor or vi are not available"};
}

std::string pager_command(const settings::Environment& environment) {
  for (const std::string& name : {settings::variable(environment, "PAGER"), std::string("less"), std::string("more")}) {
    if (name.empty()) continue;
    if (const auto found = find_program(std::filesystem::path(name).filename().string(), environment)) return *found;
  }
  throw Failure{"No pager could be found. Either set PAGER environment variable with your pager or install either \"less\" or \"more\" in the host."};
}

}  // namespace

std::string edit(const std::string& text, const std::string& name, const settings::Environment& environment) {
  auto words = editor_command(environment);
  const PrivateFile file(name, text);
  words.push_back(file.path());
  if (const int code = run_in_front(words, environment); code != 0) throw Failure{fmt::format("Editor exited with return code {}", code)};
  return file.content();
}

void page(const std::string& text, const Streams& streams, const settings::Environment& environment) {
  if (!streams.out_is_terminal || !streams.owns_process) {
    write_as_is(streams.out, text);  // with colours
    return;
  }
  const PrivateFile file("diff", text);
  streams.out.flush();
  const std::string pager = pager_command(environment);
  settings::Environment with_options = environment;
  if (pager.ends_with("/less")) with_options.emplace("LESS", "-FRSX");
  run_in_front({pager, file.path()}, with_options);
}

}  // namespace matriarch::ctl
