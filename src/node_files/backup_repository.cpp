#include "node_files/backup_repository.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "host/addresses.hpp"
#include "host/users.hpp"
#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "model/quantity.hpp"
#include "settings/environment.hpp"
#include "system/file.hpp"

namespace matriarch::node_files {
namespace {

namespace json = boost::json;

constexpr std::string_view kBackupFileMark =
    "# Written by `matriarch backup setup`. Without this line, Matriarch leaves the file alone.\n";

constexpr std::string_view kRevisionMark = "# Revision ", kFormerMark = "# Former repository: ";

Result<std::string> lines_of_options(const json::object& options) {
  std::string text;
  for (const auto& entry : options) {
    const std::string name = entry.key(), value = model::text_at(options, name);
    if (!host::is_plain_name(name) || name.contains("cmd") || value.find_first_of("\r\n") != std::string::npos)
      return std::unexpected(
          fmt::format("option {} cannot be set with this command: edit pgBackRest's configuration manually", name));
    text += fmt::format("{}={}\n", name, value);
  }
  return text;
}

json::object s3_options(std::string_view place, const settings::Environment& environment) {
  const auto variable = [&](const char* name) { return settings::variable(environment, name); };
  const auto slash = place.find('/');
  std::string region = variable("AWS_REGION").empty() ? variable("AWS_DEFAULT_REGION") : variable("AWS_REGION");
  if (region.empty()) region = "us-east-1";
  json::object options{{"repo1-type", "s3"},
                       {"repo1-s3-bucket", place.substr(0, slash)},
                       {"repo1-path", slash == std::string_view::npos ? "/" : place.substr(slash)},
                       {"repo1-s3-region", region},
                       {"repo1-s3-endpoint", "s3." + region + ".amazonaws.com"}};
  if (const std::string url = variable("AWS_ENDPOINT_URL"); !url.empty()) {
    options["repo1-s3-endpoint"] = url;
    options["repo1-s3-uri-style"] = "path";
  }
  for (const auto& [option, name] : {std::pair("repo1-s3-key", "AWS_ACCESS_KEY_ID"),
                                     {"repo1-s3-key-secret", "AWS_SECRET_ACCESS_KEY"},
                                     {"repo1-s3-token", "AWS_SESSION_TOKEN"}}) {
    if (!variable(name).empty()) options[option] = variable(name);
  }
  return options;
}

json::object host_options(std::string_view place) {
  const auto slash = std::min(place.find('/'), place.size());
  const std::string_view login = place.substr(0, slash);
  const auto at = login.find('@');
  return {{"repo1-host", login.substr(at + 1)},
          {"repo1-host-user", at == std::string_view::npos ? "postgres" : login.substr(0, at)},
          {"repo1-path", slash == place.size() ? "/var/lib/pgbackrest" : place.substr(slash)}};
}

bool names_the_place(std::string_view option) {
  constexpr std::array kBeginnings{"repo1-type",   "repo1-path", "repo1-host",  "repo1-s3-",
                                   "repo1-azure-", "repo1-gcs-", "repo1-sftp-", "repo1-storage-"};
  return std::ranges::any_of(kBeginnings, [&](const char* beginning) { return option.starts_with(beginning); });
}

Result<void> check_options(const json::object& options, const std::string& place) {
  if (options.contains("repo1-host") && options.contains("repo1-cipher-pass"))
    return std::unexpected(
        std::string("a repository host takes its encryption settings from its own /etc/pgbackrest.conf: set the "
                    "passphrase there, and add the option repo1-cipher-type=none here"));
  if (options.contains("repo1-host") && !host::is_plain_name(model::text_at(options, "repo1-host")))
    return std::unexpected(
        fmt::format("'{}' has no valid host name; to use another port, set it in the SSH configuration", place));
  if (place.starts_with("s3://") && !options.contains("repo1-s3-key-secret") && !options.contains("repo1-s3-key-type"))
    return std::unexpected(std::string(
        "S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment, or the option repo1-s3-key-type"));
  return lines_of_options(options).transform([](const auto&) {});
}

}  // namespace

Result<json::object> repository_options(const Repository& repository, const settings::Environment& environment,
                                        const json::object& former) {
  const std::string place = repository.place.substr(0, repository.place.find_last_not_of('/') + 1);
  const bool is_s3 = place.starts_with("s3://"), is_host = place.starts_with("ssh://");
  if (!is_s3 && !is_host && !place.starts_with('/'))
    return std::unexpected(fmt::format(
        "'{}' is not a valid repository: expected /PATH, s3://BUCKET/PATH, or ssh://USER@HOST/PATH", repository.place));
  json::object options =
      is_s3 ? s3_options(std::string_view(place).substr(5), environment) : json::object{{"repo1-path", place}};
  if (is_host) options = host_options(std::string_view(place).substr(6));
  const auto is_same = [&](const char* name) { return model::text_at(former, name) == model::text_at(options, name); };
  const bool is_same_bucket = is_s3 && is_same("repo1-s3-bucket") && is_same("repo1-s3-endpoint");
  for (const auto& [name, value] : former) {
    if (!names_the_place(name)) options[name] = value;
    // Keep the bucket's other options, such as its server-side encryption key, but use the current credentials.
    else if (is_same_bucket && !name.starts_with("repo1-s3-key") && name != "repo1-s3-token")
      options.emplace(name, value);
  }
  options.insert({{"repo1-bundle", "y"}, {"compress-type", "lz4"}, {"start-fast", "y"}});
  if (const std::string passphrase = settings::variable(environment, "MATRIARCHCTL_BACKUP_PASSPHRASE");
      !passphrase.empty()) {
    options["repo1-cipher-type"] = "aes-256-cbc";
    options["repo1-cipher-pass"] = passphrase;
  }
  for (const std::string& option : repository.more) {
    const auto sign = option.find('=');
    if (sign == std::string::npos) return std::unexpected(fmt::format("'{}' is not NAME=VALUE", option));
    if (sign + 1 == option.size())
      options.erase(option.substr(0, sign));
    else
      options[option.substr(0, sign)] = option.substr(sign + 1);
  }
  if (model::text_at(options, "repo1-cipher-type") == "none") options.erase("repo1-cipher-pass");
  return check_options(options, place).transform([&] { return options; });
}

Result<BackupFile> read_backup_file(const settings::Environment& environment) {
  BackupFile file{.path = settings::variable(environment, "PGBACKREST_CONFIG")};
  if (file.path.empty())
    file.path =
        system::exists("/etc/pgbackrest/pgbackrest.conf") ? "/etc/pgbackrest/pgbackrest.conf" : "/etc/pgbackrest.conf";
  const auto text = system::read_file(file.path, 1U << 20U);
  if (!text)
    return std::unexpected(text.error().message() +
                           ": install pgbackrest, and make PostgreSQL's user the owner of its configuration file");
  file.is_ours = text->starts_with(kBackupFileMark);
  constexpr std::string_view kDataLine = "\npg1-path=";
  if (const auto at = text->find(kDataLine); at != std::string::npos)
    file.data_dir = text->substr(at + kDataLine.size(), text->find('\n', at + 1) - at - kDataLine.size());
  std::istringstream lines(*text);
  for (std::string written; !file.has_stanza && std::getline(lines, written);) {
    const std::string_view line = model::without_outer_blanks(written);
    if (line.starts_with(kRevisionMark))
      file.revision = model::parse_integer(line.substr(kRevisionMark.size())).value_or(0);
    if (line.starts_with(kFormerMark)) file.former_passphrases += written + "\n";
    file.has_stanza = line.starts_with('[') && !line.starts_with("[global");
    if (const auto sign = line.find('='); sign != std::string_view::npos && !line.starts_with('#'))
      file.options[line.substr(0, sign)] = line.substr(sign + 1);
  }
  // A file with more than the package's one option is also the user's own; its stanzas may be in conf.d.
  file.has_stanza = file.has_stanza || file.options.size() > 1;
  return file;
}

Result<std::string> text_of(const BackupConfiguration& configuration) {
  if (!host::is_plain_name(configuration.stanza))
    return std::unexpected(fmt::format("'{}' is not a valid stanza name: use only letters, digits, '_', '.' and '-'",
                                       configuration.stanza));
  const auto global = lines_of_options(configuration.options), own = lines_of_options(configuration.server);
  if (!global || !own) return std::unexpected((global ? own : global).error());
  return fmt::format("{}{}{}\n[global]\n{}\n[{}]\n{}", kBackupFileMark, kRevisionMark, configuration.revision, *global,
                     configuration.stanza, *own);
}

Result<void> check_backup_file(const settings::Environment& environment, const BackupConfiguration& configuration) {
  const auto file = read_backup_file(environment);
  if (!file) return std::unexpected(file.error());
  if (file->has_stanza && !file->is_ours)
    return std::unexpected(file->path +
                           " was not written by Matriarch and will not be overwritten. To use it, run `backup setup "
                           "--stanza NAME` without a repository");
  if (file->data_dir != model::text_at(configuration.server, "pg1-path") &&
      system::exists(file->data_dir + "/PG_VERSION"))
    return std::unexpected(
        fmt::format("{} is already used for the data directory {}: give this node its own file by setting "
                    "PGBACKREST_CONFIG in its service. If that data directory is no longer in use, rename it",
                    file->path, file->data_dir));
  if (::access(file->path.c_str(), W_OK) != 0)
    return std::unexpected(fmt::format("{0} must be owned by PostgreSQL's user. Run: chown postgres: {0}", file->path));
  return text_of(configuration).transform([](const auto&) {});
}

// Writes in place, because PostgreSQL's user owns the file but root owns its directory.
Result<void> write_backup_file(const settings::Environment& environment, const BackupConfiguration& configuration) {
  if (auto fit = check_backup_file(environment, configuration); !fit) return fit;
  const BackupFile file = read_backup_file(environment).value();
  std::string former = file.former_passphrases, text = text_of(configuration).value();
  if (const std::string passphrase = model::text_at(file.options, "repo1-cipher-pass");
      !passphrase.empty() && passphrase != model::text_at(configuration.options, "repo1-cipher-pass"))
    former +=
        fmt::format("{}{}{} had the passphrase {}\n", kFormerMark, model::text_at(file.options, "repo1-s3-bucket"),
                    model::text_at(file.options, "repo1-path"), passphrase);
  text.insert(kBackupFileMark.size(), former);
  if (auto given = ::geteuid() == 0 ? host::give_to_service(file.path) : Result<void>(); !given) return given;
  std::error_code error;
  if ((std::filesystem::status(file.path, error).permissions() & std::filesystem::perms::others_all) !=
      std::filesystem::perms::none)
    std::filesystem::permissions(file.path, std::filesystem::perms::others_all, std::filesystem::perm_options::remove,
                                 error);
  // Overwrite first and truncate afterwards, so that a full disk cannot leave an empty file and lose the passphrase.
  if (!error && (std::fstream(file.path, std::ios::in | std::ios::out) << text).flush()) {
    std::filesystem::resize_file(file.path, text.size(), error);
    if (!error && system::sync_path(file.path)) return {};
  }
  return std::unexpected(
      fmt::format("could not write {0}. It must be owned by PostgreSQL's user. Run: chown postgres: {0}", file.path));
}

namespace {

// Debian's stock file leaves `parameters:` empty. That is not a deliberate choice, and must not erase a default.
void erase_nulls_over(const json::object& defaults, json::object& chosen) {
  for (const auto& entry : defaults) {
    json::value* value = chosen.if_contains(entry.key());
    if (value != nullptr && value->is_null())
      chosen.erase(entry.key());
    else if (value != nullptr && value->is_object() && entry.value().is_object())
      erase_nulls_over(entry.value().get_object(), value->get_object());
  }
}

}  // namespace

json::object with_backups(const json::object& dynamic, const std::string& stanza, const json::object& schedule) {
  const json::object method{{"command", "matriarch standby-from-backup"}, {"stanza", stanza}, {"keep_data", true}};
  const json::object parameters{{"archive_timeout", 60},
                                {"archive_command", fmt::format("pgbackrest --stanza={} archive-push %p", stanza)}};
  const json::object recovery{{"restore_command", fmt::format("pgbackrest --stanza={} archive-get %f \"%p\"", stanza)}};
  json::object all{{"postgresql", json::object{{"parameters", parameters},
                                               {"recovery_conf", recovery},
                                               {"create_replica_methods", json::array{"from_backup", "basebackup"}},
                                               {"from_backup", method}}},
                   {"matriarch", json::object{{"backup", schedule}}}};
  json::object chosen = dynamic;
  erase_nulls_over(all, chosen);
  model::merge_patch(all, chosen, model::NestedNulls::kKeep);
  model::merge_patch(all, {{"postgresql", json::object{{"parameters", json::object{{"archive_mode", "on"}}}}},
                           {"matriarch", json::object{{"backup", json::object{{"stanza", stanza}}}}}});
  return all;
}

}  // namespace matriarch::node_files
