#include "host/server_files.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <sstream>

namespace matriarch::host {

namespace fs = std::filesystem;

std::string setting_in(const fs::path& file, const std::string& wanted) {
  std::ifstream lines(file);
  std::string found;
  for (std::string line; std::getline(lines, line);) {
    line = line.substr(0, line.find('#'));
    std::replace_if(line.begin(), line.end(), [](char c) { return c == '=' || c == '\''; }, ' ');
    std::istringstream words(line);
    std::string name, value;
    if (words >> name >> value && name == wanted) found = value;
  }
  return found;
}

std::string version_of_data(const std::string& data_dir) {
  std::string version;
  std::ifstream(data_dir + "/PG_VERSION") >> version;
  return version;
}

Result<void> remove_standby_signal(const std::string& data_dir) {
  std::error_code error;
  fs::remove(data_dir + "/standby.signal", error);
  if (error) return std::unexpected(fmt::format("{}/standby.signal: {}", data_dir, error.message()));
  return {};
}

}  // namespace matriarch::host
