#include "node/configuration/configuration.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "host/node_card.hpp"
#include "host/systemd.hpp"
#include "model/json_fields.hpp"
#include "settings/dynamic_cache.hpp"
#include "settings/environment.hpp"
#include "settings/path.hpp"
#include "settings/store_section.hpp"
#include "settings/support.hpp"
#include "settings/timing.hpp"
#include "node_files/noted_programs.hpp"
#include "system/file.hpp"

extern char** environ;  // POSIX: not declared by a header

namespace matriarch::node {
namespace {

std::string lines_of(const settings::Complaints& complaints) {
  std::string text;
  for (const auto& complaint : complaints) {
    if (!text.empty()) text += '\n';
    text += settings::to_text(complaint);
  }
  return text;
}

}  // namespace

settings::Environment process_environment() {
  settings::Environment result;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    const auto equals = text.find('=');
    if (equals != std::string_view::npos) result.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return result;
}

bool names_configuration(const settings::Environment& environment) {
  return !settings::variable(environment, "PATRONI_CONFIGURATION").empty() || !settings::read_environment(environment, {}).tree.empty();
}

std::optional<std::string> why_unusable(const std::string& path, const settings::Environment& environment) {
  const auto why = path.empty() ? std::nullopt : settings::why_unreadable(path);
  std::error_code error;
  if (!why || (!std::filesystem::exists(path, error) && names_configuration(environment))) return std::nullopt;
  return fmt::format("{}: {}", path, *why);
}

void Configuration::clear_environment() const {
  for (const auto& name : loaded_.consumed) ::unsetenv(name.c_str());
}

std::expected<Configuration, std::string> Configuration::read(const std::string& path, settings::Purpose purpose) {
  return read(settings::LocalSource{.path = path == kEnvironment ? "" : path, .environment = process_environment()}, purpose);
}

std::expected<Configuration, std::string> Configuration::read(settings::LocalSource source, settings::Purpose purpose) {
  Configuration configuration;
  configuration.source_ = std::move(source);
  if (const auto why = why_unusable(configuration.source_.path, configuration.source_.environment)) return std::unexpected(*why);
  configuration.circumstances_.purpose = purpose;
  std::vector<std::string> troubles;
  if (purpose == settings::Purpose::kNode) troubles = configuration.take_cached_document();
  auto made = configuration.make(std::nullopt, true);
  if (!made && configuration.dynamic_.cached) {  // without it the local files may do
    configuration.dynamic_.cached.reset();
    const std::string why = made.error();
    made = configuration.make(std::nullopt, true);
    if (made) troubles.push_back(why);
  }
  if (!made) return std::unexpected(made.error());
  for (const auto& directory : run_directories(**made)) {
    if (!configuration.next()) break;
    const auto moved_to = system::read_file(moved_note(directory), 64);
    if (!moved_to || *moved_to != configuration.other_store_section()) continue;
    configuration.source_.moved_to = *moved_to;
    return read(configuration.source_, purpose);
  }
  configuration.warnings_.insert(configuration.warnings_.end(), troubles.begin(), troubles.end());
  return configuration;
}

std::shared_ptr<const model::Settings> Configuration::with_embedded_store() const {
  if (settings_->uses_embedded_store()) return settings_;
  return other_ && other_->uses_embedded_store() ? other_ : nullptr;
}

std::string Configuration::other_store_section() const { return settings::store_section_of(loaded_.other); }

// What the last run accepted is in force until the store says otherwise; what a new cluster would begin with is read no more then.
std::vector<std::string> Configuration::take_cached_document() {
  const auto loaded = settings::load(source_);
  const auto data_dir =
      model::field_at<std::optional<std::string>>(model::object_at(loaded.raw, "postgresql"), "data_dir");
  if (!data_dir) return {};
  auto cached = settings::read_cache(settings::whole_path(*data_dir));
  if (!cached) return {settings::to_text(cached.error())};
  if (*cached) dynamic_.cached = **cached;
  return {};
}

std::expected<std::shared_ptr<const model::Settings>, std::string> Configuration::make(std::optional<boost::json::object> document, bool reread) {
  settings::Loaded loaded = loaded_;
  if (reread) {
    loaded = settings::load(source_);
    if (!loaded.usable()) return std::unexpected(lines_of(loaded.complaints));
    if (settings_) settings::keep_until_restart(loaded_.raw, loaded.raw, loaded.complaints);
  }
  settings::DynamicSources dynamic = dynamic_;
  if (document) dynamic.store = std::move(document);
  auto effective = settings::make_settings(loaded, dynamic, circumstances_);
  if (!effective.usable()) return std::unexpected(lines_of(effective.complaints));
  if (!effective.rejected.empty()) return std::unexpected(lines_of(effective.rejected));
  if (reread) noted_programs_ = node_files::noted_programs(effective.settings.postgresql.data_dir, loaded.raw);
  if (noted_programs_) effective.settings.postgresql.bin_dir = *noted_programs_;
  static const std::string unit = host::own_unit();
  effective.settings.unit = unit;
  if (effective.other) effective.other->unit = unit;
  loaded_ = std::move(loaded);
  dynamic_ = std::move(dynamic);
  if (reread) {
    warnings_.clear();
    for (const auto& complaint : loaded_.complaints) warnings_.push_back(settings::to_sentence(complaint));
    for (const auto& complaint : effective.complaints) warnings_.push_back(settings::to_sentence(complaint));
  }
  settings_ = std::make_shared<const model::Settings>(std::move(effective.settings));
  other_ = effective.other ? std::make_shared<const model::Settings>(std::move(*effective.other)) : nullptr;
  if (reread) take_new_adjustments();  // they are among the warnings
  return settings_;
}

std::vector<std::string> Configuration::take_new_adjustments() {
  const auto read = settings::read_timing(settings_->dynamic.document, settings::limits_of(settings_->store_kind(), circumstances_.neighbours));
  if (!read || read->warnings == adjustments_) return {};
  adjustments_ = read->warnings;
  const char* because = circumstances_.neighbours == model::Neighbours::kPatroni ? "while a member runs Patroni: " : "";
  std::vector<std::string> lines;
  for (const auto& adjustment : adjustments_) lines.push_back(because + settings::to_sentence(adjustment));
  return lines;
}

std::vector<std::string> run_directories(const model::Settings& settings) {
  if (!settings.run_dir.empty()) return {settings.run_dir};
  const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings.store);
  const std::string beside = settings.postgresql.data_dir.empty() && embedded ? embedded->data_dir : settings.postgresql.data_dir;
  return {host::usual_run_directory(settings), beside + ".run"};
}

std::expected<std::string, std::string> make_run_directory(const model::Settings& settings) {
  std::string why;
  for (const auto& directory : run_directories(settings)) {
    std::error_code error;
    std::filesystem::create_directories(directory, error);
    struct stat status {};
    if (error || ::stat(directory.c_str(), &status) != 0) {
      why += fmt::format("{}{}: {}", why.empty() ? "" : "; ", directory, error ? error.message() : std::strerror(errno));
      continue;
    }
    if (status.st_uid != ::geteuid() || ::chmod(directory.c_str(), 0700) != 0) {
      why += fmt::format("{}{}: owned by another user", why.empty() ? "" : "; ", directory);
      continue;
    }
    return directory;
  }
  return std::unexpected("no usable run directory (set run_dir): " + why);
}

std::string moved_note(const std::string& run_directory) { return run_directory + "/moved_to"; }

std::string store_socket(const std::string& run_directory) { return run_directory + "/store.sock"; }

}  // namespace matriarch::node
