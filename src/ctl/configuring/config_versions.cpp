#include "ctl/configuring/config_versions.hpp"

#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>

#include "ctl/failure.hpp"
#include "ctl/showing/output.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/timestamp.hpp"
#include "settings/history.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;

std::vector<ConfigVersion> read_versions(const json::array& rows, const std::string& member) {
  std::vector<ConfigVersion> versions;
  for (const auto& value : rows) {
    if (!value.is_object()) continue;
    const auto& row = value.get_object();
    const auto at = model::parse_timestamp(model::text_at(row, "at"));
    const auto document = model::read_json(model::text_at(row, "document"));
    if (!at || !document || !document->is_object()) continue;
    versions.push_back({cell_at(row, "version"), *at, model::text_at(row, "by"), document->get_object(), {}, {member}});
    for (const auto& key : model::array_at(row, "secrets_changed"))
      versions.back().secrets_changed.insert(cell_text(key));
  }
  return versions;
}

std::vector<ConfigVersion> versions_told(const CallResult& answer, const std::string& member) {
  const auto rows =
      answer && answer->status == 200 ? model::read_json(answer->body, answer->body.size()) : std::nullopt;
  return read_versions(rows && rows->is_array() ? rows->get_array() : json::array(), member);
}

std::vector<ConfigVersion> versions_on_disk(Context& context, const HistorySources& sources,
                                            settings::Secrets secrets) {
  return read_versions(settings::versions_in(sources.read(settings::kConfigHistoryFile), secrets),
                       context.settings().name.text);
}

// A member that was away sees a version late. It may see it under another number too: a write that changes nothing
// moves the revision, and in Kubernetes so does each failover.
std::vector<ConfigVersion> merge_versions(std::vector<ConfigVersion> seen) {
  std::ranges::stable_sort(seen, {}, &ConfigVersion::at);
  std::vector<ConfigVersion> merged;
  for (auto& version : seen) {
    const auto same = std::ranges::find_if(merged, [&](const ConfigVersion& known) {
      if (known.number == version.number) return known.document == version.document;
      return &known == &merged.back() && known.document == version.document && version.secrets_changed.empty();
    });
    if (same == merged.end()) {
      merged.push_back(std::move(version));
      continue;
    }
    if (same->by.empty()) same->by = version.by;
    same->members.merge(version.members);
  }
  return merged;
}

}  // namespace

std::vector<ConfigVersion> fetch_versions(Context& context, const HistorySources& sources) {
  std::vector<Call> calls;
  calls.reserve(sources.cluster.members.size());
  for (const auto& [name, member] : sources.cluster.members)
    calls.push_back({.api_url = member.api_url, .endpoint = "matriarch/history/config"});
  const auto answers = context.call_all(std::move(calls));
  auto seen = versions_on_disk(context, sources, settings::Secrets::kMasked);
  auto answer = answers.begin();
  for (const auto& [name, member] : sources.cluster.members) {
    if (!*answer) fmt::print(context.streams().err, "Warning: {} does not answer: {}\n", name, describe(*answer));
    std::ranges::move(versions_told(*answer++, name.text), std::back_inserter(seen));
  }
  if (seen.empty())
    throw Failure{
        "no member tells a history of the configuration. Patroni and earlier versions of Matriarch keep none"};
  return merge_versions(std::move(seen));
}

json::object whole_document(Context& context, const HistorySources& sources, const ConfigVersion& version) {
  const auto find_in = [&](const std::vector<ConfigVersion>& versions) {
    std::optional<json::object> found;
    for (const auto& one : versions) {
      if (one.number == version.number && settings::without_secret_values(one.document) == version.document)
        found = one.document;
    }
    return found;
  };
  if (auto found = find_in(versions_on_disk(context, sources, settings::Secrets::kShown))) return std::move(*found);
  std::string why = "no member has it any more";
  for (const auto& [name, member] : sources.cluster.members) {
    if (!version.members.contains(name.text)) continue;
    const auto answer =
        context.call({.api_url = member.api_url, .method = "POST", .endpoint = "matriarch/history/unmasked"});
    if (auto found = find_in(versions_told(answer, name.text))) return std::move(*found);
    if (!answer || answer->status != 200) why = fmt::format("{}: {}", name, describe(answer));
  }
  throw Failure{fmt::format("cannot get version {}: {}", version.number, why)};
}

}  // namespace matriarch::ctl
