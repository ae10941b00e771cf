#include "settings/complaint.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "model/json_merge.hpp"
#include "model/masks.hpp"
#include "model/visible_text.hpp"
#include "settings/saved_text.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;

constexpr std::size_t kLongest = 120;

// One line, and not a long one.
std::string on_one_line(std::string text) {
  if (text.size() > kLongest) {
    text.resize(kLongest);
    while (!text.empty() && (static_cast<unsigned char>(text.back()) & 0xC0) == 0x80) text.pop_back();  // a cut character
    if (!text.empty() && static_cast<unsigned char>(text.back()) >= 0xC0) text.pop_back();
    text += "...";
  }
  // In "scope is no known key" the blank behind the name would not be seen.
  for (auto odd = find_odd_blank(text); odd; odd = find_odd_blank(text)) text.replace(odd->at, odd->size, odd->escape);
  return model::on_one_line(text);
}

std::string joined(std::initializer_list<std::string_view> parts) {
  std::string text;
  for (const std::string_view part : parts) {
    if (part.empty()) continue;
    if (!text.empty()) text += ' ';
    text += part;
  }
  return text;
}

}  // namespace

std::string_view last_part(std::string_view path) { return path.substr(path.rfind('.') + 1); }

bool has_errors(const Complaints& complaints) {
  return std::any_of(complaints.begin(), complaints.end(), [](const Complaint& c) { return c.severity == Severity::kError; });
}

std::string to_text(const Complaint& complaint) {
  return (complaint.severity == Severity::kError ? "error: " : "warning: ") + to_sentence(complaint);
}

std::string to_sentence(const Complaint& complaint) {
  std::string text;
  if (!complaint.where.empty()) text += on_one_line(complaint.where) + ": ";
  text += joined({on_one_line(complaint.path), complaint.value, complaint.wrong});
  if (!complaint.right.empty()) text += "; " + complaint.right;
  return text;
}

std::string to_validation_line(const Complaint& complaint) {
  if (complaint.path.empty() && !complaint.where.empty()) return fmt::format("{}: {}", on_one_line(complaint.where), complaint.wrong);
  return fmt::format("{} {} {}", on_one_line(complaint.path), complaint.value, complaint.wrong);
}

std::string shown_value(std::string_view path, const json::value& value) {
  return on_one_line(model::comparison_text(model::with_masks(path, value)));
}

}  // namespace matriarch::settings
