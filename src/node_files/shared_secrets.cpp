#include "node_files/shared_secrets.hpp"

#include <fmt/format.h>

#include "model/json_fields.hpp"
#include "node_files/yaml_edit.hpp"
#include "settings/reader.hpp"

namespace matriarch::node_files {
namespace {

constexpr SecretPlace kPasswordOfCtl{"ctl.authentication", "password", "second_password"};

Result<settings::Loaded> load_usable(const settings::LocalSource& source) {
  auto loaded = settings::load(source);
  if (!loaded.usable())
    return std::unexpected(source.path + " has an error: run `matriarch --validate-config` for details");
  return loaded;
}

Result<void> put_secrets(const settings::LocalSource& source, const settings::Loaded& loaded, const SecretPlace& place,
                         const SecretPair& wanted, FileTexts& files) {
  const std::string first = fmt::format("{}.{}", place.section, place.first), path = home_of(source, loaded, first);
  const auto text = files.contains(path) ? files.at(path) : read_own_configuration(source, path);
  if (!text) return std::unexpected(text.error());
  const SecretPair present = secrets_at(place, loaded.raw);
  std::optional<std::string> changed = *text;
  if (!present.second.empty()) changed = without_key(*text, fmt::format("{}.{}", place.section, place.second));
  if (changed && present.first != wanted.first) changed = with_value(*changed, first, boost::json::value(wanted.first));
  if (changed && !wanted.second.empty()) changed = with_key_beside(*changed, first, place.second, wanted.second);
  if (!changed)
    return std::unexpected(
        fmt::format("{} in {} is not a plain YAML value and cannot be changed automatically", first, path));
  files[path] = std::move(*changed);
  return {};
}

}  // namespace

SecretPair secrets_at(const SecretPlace& place, const boost::json::object& configuration) {
  settings::Complaints told_by_the_agent;
  settings::Reader section(model::find_by_path(configuration, place.section), place.section, told_by_the_agent);
  return {section.text(place.first), section.text(place.second)};
}

Result<SecretPair> store_secrets(const settings::LocalSource& source) {
  return load_usable(source).transform([](const settings::Loaded& loaded) {
    return secrets_at(kStoreSecret, loaded.raw.contains(kStoreSecret.section) ? loaded.raw : loaded.other);
  });
}

Result<FileTexts> files_with_secrets(const settings::LocalSource& source, const SecretPlace& place,
                                     const SecretPair& wanted) {
  const auto loaded = load_usable(source);
  if (!loaded) return std::unexpected(loaded.error());
  FileTexts files;
  auto done = put_secrets(source, *loaded, place, wanted, files);
  const bool is_of_api = std::string_view(place.section) == kApiPassword.section;
  if (done && is_of_api && secrets_at(kPasswordOfCtl, loaded->raw).first == secrets_at(place, loaded->raw).first)
    done = put_secrets(source, *loaded, kPasswordOfCtl, {wanted.first, ""}, files);
  return done.transform([&] { return std::move(files); });
}

}  // namespace matriarch::node_files
