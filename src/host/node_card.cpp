#include "host/node_card.hpp"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>
#include <vector>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "system/file.hpp"

namespace matriarch::host {
namespace {

namespace fs = std::filesystem;

constexpr int kForEverybody = 0644;
constexpr std::size_t kLongestFile = 1 << 20;

// Copies only the certificates, because the file may also hold private keys.
std::string certificates_in(std::string_view pem) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----", kEnd = "-----END CERTIFICATE-----";
  std::string found;
  for (std::size_t at = pem.find(kBegin); at != std::string_view::npos; at = pem.find(kBegin, at + 1)) {
    const auto end = pem.find(kEnd, at);
    if (end != std::string_view::npos) found.append(pem.substr(at, end + kEnd.size() - at)).append("\n");
  }
  return found;
}

}  // namespace

std::string usual_run_directory(const model::Settings& settings) {
  return fmt::format("/run/matriarch/{}-{}", settings.scope, settings.name);
}

void remove_card(const std::string& run_directory) {
  std::error_code error;
  for (const char* ending : {".json", ".crt"}) fs::remove(run_directory + ending, error);
}

Result<void> write_card(const std::string& run_directory, const model::Settings& settings) {
  boost::json::object card{{"scope", settings.scope}, {"api_url", settings.restapi.api_url()}};
  const std::string& authority = settings.api_authority();
  if (!authority.empty()) {
    const auto content = system::read_file(authority, kLongestFile);
    if (!content) return std::unexpected(authority + ": " + content.error().message());
    const std::string copy = run_directory + ".crt";
    if (auto written = system::write_atomically(copy, certificates_in(*content), kForEverybody); !written)
      return std::unexpected(written.error().message());
    card["authority_file"] = copy;
  }
  const auto written = system::write_atomically(run_directory + ".json", model::write_json(card), kForEverybody);
  return written ? Result<void>() : std::unexpected(written.error().message());
}

std::optional<NodeCard> find_card(const std::string& directory) {
  std::vector<std::string> files;
  std::error_code error;
  for (fs::directory_iterator entry(directory, error), end; !error && entry != end; entry.increment(error)) {
    if (entry->path().extension() == ".json") files.push_back(entry->path());
  }
  if (files.size() != 1) return std::nullopt;
  const auto content = system::read_file(files.front(), kLongestFile);
  const auto document = content ? model::read_json(*content) : std::nullopt;
  if (!document || !document->is_object()) return std::nullopt;
  const auto& card = document->get_object();
  return NodeCard{.scope = model::text_at(card, "scope"),
                  .api_url = model::text_at(card, "api_url"),
                  .authority_file = model::text_at(card, "authority_file")};
}

}  // namespace matriarch::host
