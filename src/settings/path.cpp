#include "settings/path.hpp"

#include <pwd.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>

namespace matriarch::settings {
namespace {

namespace fs = std::filesystem;

// Expands "~/pg" and "~postgres/pg". The text is returned unchanged if the user is unknown.
std::string with_home(std::string_view written) {
  if (!written.starts_with('~')) return std::string(written);
  const auto slash = written.find('/');
  const std::string user(written.substr(1, slash == std::string_view::npos ? slash : slash - 1));
  const passwd* entry = user.empty() ? nullptr : ::getpwnam(user.c_str());
  if (!user.empty() && entry == nullptr) return std::string(written);
  const std::string home = user.empty() ? home_directory() : entry->pw_dir;
  return home + std::string(slash == std::string_view::npos ? std::string_view() : written.substr(slash));
}

}  // namespace

std::string home_directory() {
  if (const char* home = std::getenv("HOME"); home != nullptr && *home != '\0') return home;
  const passwd* user = ::getpwuid(::geteuid());
  return user != nullptr ? user->pw_dir : "";
}

std::string whole_path(std::string_view written) {
  if (written.empty()) return {};
  std::error_code error;
  const fs::path absolute = fs::absolute(with_home(written), error);
  if (error) return std::string(written);
  fs::path result;
  for (const fs::path& part : absolute) {
    if (!part.empty() && part != ".") result /= part;
  }
  return result.string();
}

}  // namespace matriarch::settings
