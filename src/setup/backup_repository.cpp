#include "setup/backup_repository.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "model/json_merge.hpp"
#include "model/json_text.hpp"
#include "model/quantity.hpp"
#include "settings/environment.hpp"
#include "setup/machine.hpp"
#include "setup/slips.hpp"
#include "system/file.hpp"

namespace matriarch::setup {
namespace {

namespace json = boost::json;

constexpr std::string_view kBackupFileMark =
    "# Written by `matriarch backup setup`. Without this line, Matriarch leaves the file alone.\n";

Result<std::string> lines_of_options(const json::object& options) {
  std::string text;
  for (const auto& entry : options) {
    const std::string name = entry.key(), value = model::text_at(options, name);
    if (!is_plain_name(name) || name.find("cmd") != std::string::npos ||
        value.find_first_of("\r\n") != std::string::npos)
      return tl::unexpected(
          fmt::format("the option {} cannot be set this way: write pgBackRest's configuration by hand", name));
    text += fmt::format("{}={}\n", name, value);
  }
  return text;
}

json::object s3_options(std::string_view place, const settings::Environment& environment) {
  const auto variable = [&](const char* name) { return settings::variable(environment, name); };
  const auto slash = place.find('/');
  const std::string region = variable("AWS_REGION").empty() ? "us-east-1" : variable("AWS_REGION");
  json::object options{{"repo1-type", "s3"},
                       {"repo1-s3-bucket", place.substr(0, slash)},
                       {"repo1-path", slash == std::string_view::npos ? "/" : place.substr(slash)},
                       {"repo1-s3-region", region},
                       {"repo1-s3-endpoint", "s3." + region + ".amazonaws.com"}};
  if (const std::string url = variable("AWS_ENDPOINT_URL"); !url.empty()) {
    options["repo1-s3-endpoint"] = url;
    options["repo1-s3-uri-style"] = "path";
  }
  for (const auto& [option, name] :
       {std::pair("repo1-s3-key", "AWS_ACCESS_KEY_ID"), {"repo1-s3-key-secret", "AWS_SECRET_ACCESS_KEY"}}) {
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

std::string archive_get(const std::string& stanza) {
  return fmt::format("pgbackrest --stanza={} archive-get %f \"%p\"", stanza);
}

}  // namespace

Result<json::object> repository_options(const std::string& repository, const std::vector<std::string>& more,
                                        const settings::Environment& environment) {
  const std::string place = repository.substr(0, repository.find_last_not_of('/') + 1);
  const bool is_s3 = place.starts_with("s3://"), is_host = place.starts_with("ssh://");
  if (!is_s3 && !is_host && !place.starts_with('/'))
    return tl::unexpected(
        fmt::format("'{}' is no repository: expected /PATH, s3://BUCKET/PATH, or ssh://USER@HOST/PATH", repository));
  json::object options =
      is_s3 ? s3_options(std::string_view(place).substr(5), environment) : json::object{{"repo1-path", place}};
  if (is_host) options = host_options(std::string_view(place).substr(6));
  options.insert({{"repo1-bundle", "y"}, {"compress-type", "lz4"}, {"start-fast", "y"}});
  if (const std::string passphrase = settings::variable(environment, "MATRIARCHCTL_BACKUP_PASSPHRASE");
      !passphrase.empty())
    options.insert({{"repo1-cipher-type", "aes-256-cbc"}, {"repo1-cipher-pass", passphrase}});
  for (const std::string& option : more) {
    const auto sign = option.find('=');
    if (sign == std::string::npos) return tl::unexpected(fmt::format("'{}' is not NAME=VALUE", option));
    options[option.substr(0, sign)] = option.substr(sign + 1);
  }
  if (is_host && options.contains("repo1-cipher-pass"))
    return tl::unexpected(
        std::string("a repository host encrypts by its own /etc/pgbackrest.conf: put the passphrase there"));
  if (is_host && !is_plain_name(model::text_at(options, "repo1-host")))
    return tl::unexpected(fmt::format("'{}' names no host; a port belongs into ssh's configuration", repository));
  if (is_s3 && !options.contains("repo1-s3-key-secret") && !options.contains("repo1-s3-key-type"))
    return tl::unexpected(std::string(
        "S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment, or the option repo1-s3-key-type"));
  return lines_of_options(options).map([&](const auto&) { return options; });
}

Result<BackupFile> read_backup_file(const settings::Environment& environment) {
  BackupFile file{.path = settings::variable(environment, "PGBACKREST_CONFIG")};
  if (file.path.empty())
    file.path =
        system::exists("/etc/pgbackrest/pgbackrest.conf") ? "/etc/pgbackrest/pgbackrest.conf" : "/etc/pgbackrest.conf";
  const auto text = system::read_file(file.path, 1U << 20U);
  if (!text)
    return tl::unexpected(text.error().message() + ": install pgbackrest, whose file must belong to PostgreSQL's user");
  file.is_ours = text->starts_with(kBackupFileMark);
  constexpr std::string_view kDataLine = "\npg1-path=";
  if (const auto at = text->find(kDataLine); at != std::string::npos)
    file.data_dir = text->substr(at + kDataLine.size(), text->find('\n', at + 1) - at - kDataLine.size());
  std::istringstream lines(*text);
  for (std::string written; !file.has_stanza && std::getline(lines, written);) {
    const std::string_view line = model::without_outer_blanks(written);
    file.has_stanza = line.starts_with('[') && !line.starts_with("[global");
    if (const auto sign = line.find('='); sign != std::string_view::npos && !line.starts_with('#'))
      file.options[line.substr(0, sign)] = line.substr(sign + 1);
  }
  // With more than the package's one option it is a site's own too, whose stanzas may stand in conf.d.
  file.has_stanza = file.has_stanza || file.options.size() > 1;
  return file;
}

// In place: the file is PostgreSQL's user's, its directory root's.
Result<void> write_backup_file(const settings::Environment& environment, const std::string& stanza,
                               const json::object& options, const json::object& server) {
  const auto file = read_backup_file(environment);
  if (!file) return tl::unexpected(file.error());
  if (file->has_stanza && !file->is_ours)
    return tl::unexpected(file->path +
                          " is the site's own, and stays: use `backup setup --stanza NAME` without a repository");
  if (file->data_dir != model::text_at(server, "pg1-path") && system::exists(file->data_dir + "/PG_VERSION"))
    return tl::unexpected(
        fmt::format("{} serves the data in {}: give this node a file of its own, by PGBACKREST_CONFIG in its service",
                    file->path, file->data_dir));
  if (!is_plain_name(stanza))
    return tl::unexpected(fmt::format("'{}' is no name for a stanza: letters, digits, '_', '.' and '-'", stanza));
  const auto global = lines_of_options(options), own = lines_of_options(server);
  if (!global || !own) return tl::unexpected((global ? own : global).error());
  std::error_code error;
  std::filesystem::permissions(file->path, std::filesystem::perms::others_all, std::filesystem::perm_options::remove,
                               error);
  if (error ||
      !(std::ofstream(file->path) << fmt::format("{}[global]\n{}\n[{}]\n{}", kBackupFileMark, *global, stanza, *own))
           .flush() ||
      !system::sync_path(file->path))
    return tl::unexpected(file->path + " cannot be written: it must belong to PostgreSQL's user");
  return {};
}

Result<std::string> version_in_repository(const std::string& stanza) {
  constexpr int kOtherError = 99;  // of `info`, which ends well all the same
  const auto said = output_of({"runuser", "-u", "postgres", "--", "pgbackrest", "--stanza=" + stanza,
                               "--log-level-console=off", "--output=json", "info"});
  const auto told = said ? model::read_json(*said) : std::nullopt;
  if (!told) return tl::unexpected("the repository cannot be read: " + (said ? *said : said.error()));
  const json::value& info = told->at(0);
  if (const auto& status = info.at("repo").at(0).at("status"); status.at("code") == kOtherError)
    return tl::unexpected("the repository cannot be read: " + model::text_at(status.as_object(), "message"));
  const json::array& backups = info.at("backup").as_array();
  for (const auto& system : info.at("db").as_array()) {
    if (!backups.empty() && system.at("id") == backups.back().at("database").at("id"))
      return model::text_at(system.as_object(), "version");
  }
  return std::string();
}

json::object with_backups(const json::object& dynamic, const std::string& stanza, bool has_schedule) {
  const json::object method{{"command", "matriarch standby-from-backup"}, {"stanza", stanza}, {"keep_data", true}};
  const json::object parameters{{"archive_timeout", 60},
                                {"archive_command", fmt::format("pgbackrest --stanza={} archive-push %p", stanza)}};
  json::object all{
      {"postgresql", json::object{{"parameters", parameters},
                                  {"recovery_conf", json::object{{"restore_command", archive_get(stanza)}}},
                                  {"create_replica_methods", json::array{"from_backup", "basebackup"}},
                                  {"from_backup", method}}}};
  if (has_schedule)
    all["matriarch"] = json::object{{"backup", json::object{{"every", "1d"}, {"full_every", "7d"}, {"keep", 2}}}};
  model::merge_patch(all, dynamic, model::NestedNulls::kKeep);
  model::merge_patch(all, {{"postgresql", json::object{{"parameters", json::object{{"archive_mode", "on"}}}}},
                           {"matriarch", json::object{{"backup", json::object{{"stanza", stanza}}}}}});
  return all;
}

void begin_from_backup(json::object& configuration, const std::string& stanza) {
  json::object& bootstrap = configuration.at("bootstrap").as_object();
  bootstrap.erase("initdb");
  bootstrap["method"] = "from_backup";
  bootstrap["from_backup"] = json::object{{"command", fmt::format("pgbackrest --stanza={} restore", stanza)},
                                          {"no_params", true},
                                          {"recovery_conf", json::object{{"restore_command", archive_get(stanza)},
                                                                         {"recovery_target_timeline", "latest"}}}};
}

}  // namespace matriarch::setup
