#include "settings/local.hpp"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <functional>

#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "settings/environment.hpp"
#include "settings/values.hpp"
#include "settings/store_section.hpp"
#include "settings/yaml.hpp"
#include "model/placeholders.hpp"

namespace matriarch::settings {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

constexpr std::uintmax_t kMostFileBytes = 1 << 20;

Complaint problem(const std::string& where, std::string wrong) { return {.wrong = std::move(wrong), .where = where}; }

// Reads at most one byte more than allowed, so that a device or a pipe cannot fill the memory.
std::expected<std::string, Complaint> read_file(const fs::path& path) {
  std::ifstream stream(path, std::ios::binary);
  if (!stream) return std::unexpected(problem(path.string(), "cannot be read: " + why_unreadable(path.string()).value_or("unknown error")));
  std::string text(kMostFileBytes + 1, '\0');
  stream.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (stream.bad()) return std::unexpected(problem(path.string(), "cannot be read"));
  text.resize(static_cast<std::size_t>(stream.gcount()));
  return text;
}

// Regular files of the directory named *.yml or *.yaml, in byte order.
std::expected<std::vector<fs::path>, Complaint> files_of(const fs::path& path) {
  std::error_code error;
  if (fs::is_regular_file(path, error)) return std::vector{path};
  if (!fs::is_directory(path, error)) {
    return std::unexpected(problem("", fmt::format("invalid config path: {} is neither directory nor file", path.string())));
  }
  std::vector<fs::path> files;
  fs::directory_iterator entry(path, error);
  if (error) return std::unexpected(problem(path.string(), fmt::format("cannot be listed: {}", error.message())));
  for (; entry != fs::directory_iterator(); entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    if ((name.ends_with(".yml") || name.ends_with(".yaml")) && entry->is_regular_file(error)) files.push_back(entry->path());
    if (error) return std::unexpected(problem(path.string(), fmt::format("cannot be listed: {}", error.message())));
  }
  std::sort(files.begin(), files.end());
  return files;
}

// A password, a token, a secret that stands in the tree as text; the first of its path.
std::optional<std::string> find_scalar(const json::value& value, const std::string& path, const std::function<bool(const std::string&, std::string_view)>& wanted) {
  if (value.is_string()) return wanted(path, value.get_string()) ? std::optional(path) : std::nullopt;
  if (!value.is_object()) return std::nullopt;
  for (const auto& [key, item] : value.get_object()) {
    const std::string below = path.empty() ? std::string(key) : fmt::format("{}.{}", path, std::string_view(key));
    if (auto found = find_scalar(item, below, wanted)) return found;
  }
  return std::nullopt;
}

bool is_password(const std::string& path, std::string_view text) {
  const std::string_view name = last_part(path);
  return !text.empty() && (name.ends_with("password") || name == "secret" || name == "token");
}

// What the samples have in place of secrets.
bool is_to_be_changed(const std::string&, std::string_view text) { return model::is_placeholder(text); }

class Loader {
 public:
  explicit Loader(const LocalSource& source) : source_(source) {}

  Loaded load() {
    std::error_code error;
    if (!source_.path.empty() && fs::exists(source_.path, error)) {
      load_files();
      merge_environment();
    } else {
      if (!source_.path.empty()) {
        result_.complaints.push_back({.severity = Severity::kWarning,
                                      .wrong = "does not exist; the configuration is taken from the environment",
                                      .where = source_.path});
      }
      load_without_files();
    }
    if (result_.usable() && result_.raw.empty()) result_.complaints.push_back({.wrong = "Config is empty.", .about = Complaint::About::kNothingGiven});
    if (!result_.usable()) result_.raw.clear();
    warn_of_sample_values();
    return std::move(result_);
  }

 private:
  void load_files() {
    result_.from_files = true;
    const auto files = files_of(source_.path);
    if (!files) {
      result_.complaints.push_back(files.error());
      return;
    }
    for (const fs::path& file : *files) load_file(file);
  }

  void load_file(const fs::path& file) {
    const auto text = read_file(file);
    if (!text) {
      result_.complaints.push_back(text.error());
      return;
    }
    if (auto document = parse(*text, file.string())) {
      warn_of_readers(file, document->value);
      model::merge_patch(result_.raw, document->value.get_object(), model::NestedNulls::kKeep);
      for (const auto& [path, line] : document->lines) result_.origins[path] = fmt::format("{}:{}", file.filename().string(), line);
    }
  }

  void warn_of_readers(const fs::path& file, const json::value& tree) {
    std::error_code error;
    const auto mode = fs::status(file, error).permissions();
    if (error || (mode & fs::perms::others_read) == fs::perms::none || !find_scalar(tree, {}, is_password)) return;
    result_.complaints.push_back({.severity = Severity::kWarning, .wrong = "contains passwords and is world-readable", .right = "restrict it with chmod o-r", .where = file.string()});
  }

  void warn_of_sample_values() {
    const auto path = find_scalar(result_.raw, {}, is_to_be_changed);
    if (!path) return;
    const auto origin = result_.origins.find(*path);
    result_.complaints.push_back({.severity = Severity::kWarning,
                                  .path = *path,
                                  .wrong = "still has the placeholder from the sample file",
                                  .right = "replace it, because the placeholder is public",
                                  .where = origin == result_.origins.end() ? std::string() : origin->second});
  }

  std::optional<YamlDocument> parse(const std::string& text, const std::string& name) {
    auto document = parse_yaml(text, name);
    if (!document) {
      result_.complaints.push_back(document.error());
      return std::nullopt;
    }
    result_.complaints.insert(result_.complaints.end(), document->warnings.begin(), document->warnings.end());
    if (!document->value.is_object()) {
      result_.complaints.push_back(problem("", fmt::format("invalid config file {}: it does not contain a mapping", name)));
      return std::nullopt;
    }
    return std::move(*document);
  }

  void merge_environment() {
    FromEnvironment environment = read_environment(source_.environment, result_.raw);
    model::merge_patch(result_.raw, environment.tree, model::NestedNulls::kKeep);
    for (auto& [path, variable] : environment.origins) result_.origins[path] = fmt::format("environment variable {}", variable);
    result_.complaints.insert(result_.complaints.end(), environment.complaints.begin(), environment.complaints.end());
    result_.variables = std::move(environment.origins);
    result_.consumed = std::move(environment.consumed);
  }

  // PATRONI_CONFIGURATION is the whole configuration if it is there, and no other variable counts.
  void load_without_files() {
    const auto whole = source_.environment.find("PATRONI_CONFIGURATION");
    if (whole != source_.environment.end() && !whole->second.empty()) {
      constexpr const char* kName = "environment variable PATRONI_CONFIGURATION";
      if (auto document = parse(whole->second, kName)) {
        result_.raw = std::move(document->value.get_object());
        for (const auto& [path, line] : document->lines) result_.origins[path] = fmt::format("PATRONI_CONFIGURATION:{}", line);
      }
      // The others are secrets all the same.
      result_.consumed = read_environment(source_.environment, result_.raw).consumed;
    } else {
      merge_environment();
    }
  }

  const LocalSource& source_;
  Loaded result_;
};

// Gives `raw` and `other` one store each, where next_store names one of two.
void part_stores(Loaded& loaded, std::string_view moved_to) {
  const std::string next = model::text_at(loaded.raw, kNextStore);
  auto present = sections_in(loaded.raw);
  if (next.empty() || present.size() > 2) return;
  if (std::erase(present, next) == 0) {
    loaded.complaints.push_back({.severity = Severity::kWarning, .path = std::string(kNextStore), .value = next, .wrong = "does not name a store section of this configuration"});
    return;
  }
  loaded.raw.erase(kNextStore);
  if (present.empty()) return;
  loaded.has_moved = moved_to == next;
  loaded.other = loaded.raw;
  loaded.raw.erase(next);
  loaded.other.erase(present.front());
  if (loaded.has_moved) std::swap(loaded.raw, loaded.other);
}

}  // namespace

std::optional<std::string> why_unreadable(const std::string& path) {
  if (::access(path.c_str(), R_OK) == 0) return std::nullopt;
  const int error = errno;
  const passwd* user = ::getpwuid(::geteuid());
  return fmt::format("{} (user {})", std::strerror(error), user != nullptr ? std::string(user->pw_name) : std::to_string(::geteuid()));
}

Loaded load(const LocalSource& source) {
  Loaded loaded = Loader(source).load();
  part_stores(loaded, source.moved_to);
  return loaded;
}

}  // namespace matriarch::settings
