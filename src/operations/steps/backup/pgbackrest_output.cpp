#include "operations/steps/backup/pgbackrest_output.hpp"

#include <algorithm>
#include <cerrno>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "postgres/formats/history_file.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/wal_file.hpp"

namespace matriarch::operations {
namespace {

void require_decrypted(std::string_view said) {
  if (mentions(said, "CryptoError") || mentions(said, "FormatError"))
    throw Failure(
        "could not decrypt the repository: its passphrase (MATRIARCHCTL_BACKUP_PASSPHRASE) is missing or wrong, or it "
        "is not encrypted");
}

// pgBackRest may print warnings about its configuration before the document, since its logging is not set up yet.
json::value document_in(std::string_view text) {
  while (text.starts_with("P00 ")) text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  boost::system::error_code error;
  json::parse_options options;
  options.allow_invalid_utf8 = true;  // in the names of the user's files
  json::value document = json::parse(text, error, {}, options);
  if (!error) return document;
  require_decrypted(text);  // pgBackRest quotes the wrongly decrypted bytes, which is invalid JSON
  throw Failure("pgBackRest's output is not valid JSON: " + error.message());
}

Backup read_backup(const json::object& entry) {
  const auto position = [&](const char* key) {
    return model::parse_lsn(text_at(entry.at("lsn").as_object(), key)).value_or(model::Lsn{});
  };
  const std::string first_file = text_at(entry.at("archive").as_object(), "start");
  Backup backup{
      .label = text_at(entry, "label"),
      .type = text_at(entry, "type"),
      .ended = model::WallTime(std::chrono::seconds(entry.at("timestamp").at("stop").to_number<std::uint32_t>()) +
                               std::chrono::seconds(1)),
      .timeline = {postgres::to_number<std::uint32_t>(first_file.substr(0, 8), 16).value_or(0)},
      .start = position("start"),
      .stop = position("stop"),
      .bytes = entry.at("info").at("size").to_number<std::uint64_t>(),
      .first_file = first_file,
      .has_damaged_pages = entry.contains("error") && entry.at("error") == true};
  if (const auto* needs = entry.if_contains("reference"); needs != nullptr && needs->is_array())
    backup.needs = json::value_to<Words>(*needs);
  if (entry.contains("annotation")) {
    backup.has_failed_trial = text_at(entry.at("annotation").as_object(), kTrialAnnotation) == "failed";
    const std::string members = text_at(entry.at("annotation").as_object(), kMembersAnnotation);
    for (const auto url : postgres::split(members, ' ')) {
      if (!url.empty()) backup.members.emplace_back(url);
    }
  }
  return backup;
}

void require_readable(const json::object& status) {
  constexpr int kOtherError = 99;  // `info` still exits successfully with this status
  if (status.at("code") != kOtherError) return;
  const std::string said = text_at(status, "message");
  require_decrypted(said);
  throw Failure("could not read the repository: " + postgres::one_line(said.substr(0, said.find("\nHINT"))));
}

}  // namespace

Stanza parse_info(std::string_view text) {
  const json::value info = document_in(text).at(0);
  require_readable(info.at("repo").at(0).at("status").as_object());
  Stanza stanza;
  std::map<std::string, std::string> ids;
  for (const json::value& one : info.at("db").as_array()) {
    const std::string number = json::serialize(one.at("id")), version = text_at(one.as_object(), "version");
    stanza.systems.push_back(
        {ids[number] = json::serialize(one.at("system-id")), version, fmt::format("{}-{}", version, number)});
  }
  for (const json::value& one : info.at("backup").as_array()) {
    // An offline backup has no LSN.
    if (one.as_object().contains("lsn"))
      stanza.backups.push_back(read_backup(one.as_object()));
    else
      stanza.backups.push_back({.label = text_at(one.as_object(), "label"), .type = text_at(one.as_object(), "type")});
    stanza.backups.back().system_id = ids[json::serialize(one.at("database").at("id"))];
  }
  return stanza;
}

std::vector<int> parse_idle_repositories(std::string_view text) {
  std::vector<int> idle;
  const json::value info = document_in(text).at(0);
  for (const json::value& one : info.at("repo").as_array()) {
    if (one.at("key") != 1 && one.at("status").at("code") != 0) idle.push_back(one.at("key").to_number<int>());
  }
  return idle;
}

Listing parse_listing(std::string_view text) {
  Listing listing;
  const json::value document = document_in(text);
  for (const auto& [name, entry] : document.as_object()) {
    const auto* size = entry.as_object().if_contains("size");
    listing[name] = size == nullptr ? std::nullopt : std::optional(size->to_number<std::uint64_t>());
  }
  return listing;
}

std::map<std::string, Fingerprint> parse_fingerprints(std::string_view text, const std::string& prefix) {
  std::map<std::string, Fingerprint> fingerprints;
  const json::value document = document_in(text);
  for (const auto& [name, entry] : document.as_object()) {
    if (!entry.as_object().contains("size")) continue;
    const std::string path = prefix + std::string(name);
    Fingerprint& fingerprint = fingerprints[path.substr(0, path.find('/'))];
    ++fingerprint.files;
    fingerprint.sum += std::hash<std::string>()(path + json::serialize(entry));
  }
  return fingerprints;
}

// "0000000100000000/000000010000000000000003-SHA1.lz4", "00000002.history"
void add_archive(const Listing& listing, const std::string& directory, Contents& contents) {
  for (const auto& [path, size] : listing) {
    if (!size || path.ends_with(".tmp")) continue;
    const auto name = postgres::split(postgres::split(path, '/').back(), '-').front();
    if (postgres::is_wal_file(name) && *size > 0) contents.wal_files.emplace(name);
    if (const auto timeline = postgres::timeline_of_history_file(name))
      contents.histories[*timeline] = *size > 0 ? fmt::format("{}/{}", directory, path) : "";
  }
}

bool is_cut_off(std::string_view manifest) {
  return manifest.rfind("\nbackrest-checksum=") == std::string_view::npos;
}

// Sections, with lines like: pg_data/base/1/112={"bni":1,"bno":2048,"repo-size":90,"size":8192}
std::optional<Manifest> parse_manifest(std::string_view text) {
  if (is_cut_off(text)) return std::nullopt;
  Manifest manifest;
  std::string_view section;
  for (const auto line : postgres::lines_of(text)) {
    if (line.starts_with('[')) section = line;
    const auto equals = line.find("={\"");
    if (equals == std::string_view::npos || (section != "[target:file]" && section != "[backup:target]")) continue;
    const auto read = model::read_json(line.substr(equals + 1));
    if (!read) continue;  // a name that is not UTF-8
    const json::object& entry = read->get_object();
    const auto number = [&](const char* key) { return model::field_at<std::uint64_t>(entry, key); };
    if (entry.contains("tablespace-id")) manifest.tablespaces.push_back(text_at(entry, "path"));
    if (entry.contains("reference") || number("size") == 0) continue;
    if (entry.contains("bni")) {
      std::uint64_t& end = manifest.files[fmt::format("bundle/{}", number("bni"))];
      end = std::max(end, number("bno") + model::field_at(entry, "repo-size", number("size")));
    } else {
      manifest.files.emplace(line.substr(0, equals), 1);
    }
  }
  return manifest;
}

std::string what_lacks(const Manifest& manifest, const Listing& listing) {
  for (const auto& file : manifest.files) {
    const auto is_there_with = [&](const char* ending) {
      const auto found = listing.find(file.first + ending);
      return found != listing.end() && found->second >= file.second;
    };
    if (std::ranges::any_of(std::array{"", ".gz", ".lz4", ".zst", ".bz2", ".pgbi"}, is_there_with)) continue;
    return file.first.starts_with("bundle/") ? "bundle " + file.first.substr(7) : "file " + file.first;
  }
  return {};
}

bool tells_of_bad_file(std::string_view failure) {
  return std::ranges::any_of(std::array{"[026]", "[029]", "[055]", "[095]"},
                             [&](const char* code) { return mentions(failure, code); });
}

bool tells_of_no_room(std::string_view failure) {
  return mentions(failure, fmt::format("[{}]", ENOSPC)) || mentions(failure, fmt::format(": [{}]", EDQUOT));
}

// "current: 10", or "current:" with lines like "  repo2: 3" below it.
std::map<int, std::string> parse_configured(std::string_view help) {
  std::map<int, std::string> values;
  bool is_below = false;
  for (const auto line : postgres::lines_of(help)) {
    const auto colon = line.find(':');
    const std::string value(colon == std::string_view::npos ? "" : postgres::trim(line.substr(colon + 1)));
    if (line.starts_with("current:") && !value.empty()) values[1] = value;
    if (is_below && line.starts_with("  repo") && !value.empty())
      values[postgres::to_number<int>(line.substr(6, colon - 6)).value_or(0)] = value;
    else
      is_below = line == "current:";
  }
  return values;
}

}  // namespace matriarch::operations
