#include "postgres/formats/tool_options.hpp"

#include <algorithm>
#include <array>

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>

#include "postgres/formats/text.hpp"

namespace matriarch::postgres {
namespace {

constexpr std::string_view kMappingOption = "--tablespace-mapping=";

std::string_view name_of(std::string_view option) {
  while (option.starts_with('-')) option.remove_prefix(1);
  return option.substr(0, option.find('='));
}

std::string human_size(double kilobytes) {
  constexpr std::array kUnits = {"kB", "MB", "GB", "TB"};
  std::size_t unit = 0;
  while (kilobytes >= 1024 && unit + 1 < kUnits.size()) {
    kilobytes /= 1024;
    ++unit;
  }
  return fmt::format("{:.{}f} {}", kilobytes, kilobytes < 10 && unit > 0 ? 1 : 0, kUnits[unit]);
}

}  // namespace

bool has_option(const std::vector<std::string>& options, std::string_view name) {
  return std::any_of(options.begin(), options.end(), [&](const std::string& option) { return name_of(option) == name; });
}

std::vector<std::string> command_with_parameters(std::vector<std::string> words, const std::vector<std::pair<std::string, std::string>>& parameters) {
  for (const auto& [key, value] : parameters) words.push_back(fmt::format("--{}={}", key, value));
  return words;
}

std::vector<std::string> basebackup_command(const std::string& program, const BaseBackup& copy) {
  std::vector<std::string> words{program, "--pgdata=" + copy.target, "-X", "stream", "--progress", "--no-password", "--dbname=" + copy.source};
  const auto is_given = [&](std::string_view name) { return has_option(copy.options, name); };
  if (!is_given("checkpoint") && !is_given("c")) words.emplace_back("--checkpoint=fast");
  // Nobody reads the manifest, and the source writes it under its temp_file_limit, which only a superuser can lift.
  if (copy.knows_manifest && !is_given("manifest-checksums") && !is_given("manifest-force-encode")) words.emplace_back("--no-manifest");
  // The first mapping of a location counts.
  const auto escaped = [](const std::string& path) { return boost::replace_all_copy(path, "=", "\\="); };
  for (const auto& [from, to] : copy.tablespaces) words.push_back(fmt::format("{}{}={}", kMappingOption, escaped(from), escaped(to)));
  if (!copy.wal_directory.empty() && !is_given("waldir")) words.push_back("--waldir=" + copy.wal_directory);
  words.insert(words.end(), copy.options.begin(), copy.options.end());
  return words;
}

std::optional<std::pair<std::string, std::string>> parse_tablespace_mapping(std::string_view option) {
  if (!option.starts_with(kMappingOption)) return std::nullopt;
  const auto path = [](std::string_view text) {
    while (text.size() > 1 && text.ends_with('/')) text.remove_suffix(1);
    return boost::replace_all_copy(std::string(text), "\\=", "=");
  };
  option.remove_prefix(kMappingOption.size());
  for (std::size_t at = 1; at < option.size(); ++at) {
    if (option[at] == '=' && option[at - 1] != '\\') return std::pair(path(option.substr(0, at)), path(option.substr(at + 1)));
  }
  return std::nullopt;
}

std::optional<CopyProgress> parse_copy_progress(std::string_view line) {
  line = trim(line);
  const auto slash = line.find('/');
  const auto unit = line.find(" kB (");
  if (slash == std::string_view::npos || unit == std::string_view::npos || unit < slash) return std::nullopt;
  const auto done = to_number<std::uint64_t>(line.substr(0, slash));
  const auto total = to_number<std::uint64_t>(line.substr(slash + 1, unit - slash - 1));
  if (!done || !total) return std::nullopt;
  return CopyProgress{.done_kilobytes = *done, .total_kilobytes = *total};
}

std::string describe(const CopyProgress& progress, double seconds) {
  const auto done = static_cast<double>(progress.done_kilobytes), total = static_cast<double>(std::max(progress.total_kilobytes, progress.done_kilobytes));
  std::string text = fmt::format("{} of {}", human_size(done), human_size(total));
  if (seconds < 0.1 || done <= 0) return text;
  const double rate = done / seconds;
  return text + fmt::format(", {}/s, {:.0f} s left", human_size(rate), (total - done) / rate);
}

}  // namespace matriarch::postgres
