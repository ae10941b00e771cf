#include "model/authorship.hpp"

#include <fmt/format.h>

#include <boost/crc.hpp>
#include <map>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"

namespace matriarch::model {

std::string author_of(const boost::json::object& request) {
  if (request.contains("actor")) return text_at(request, "actor");
  const std::string user = text_at(request, request.contains("user") ? "user" : "certificate");
  return fmt::format("{}@{}", user.empty() ? "anonymous" : user, text_at(request, "from"));
}

std::string checksum_of(const boost::json::object& configuration) {
  std::map<std::string, std::string> sorted;
  for (const auto& [key, value] : configuration)
    sorted[key] = value.is_object() ? checksum_of(value.get_object()) : write_json(value);
  boost::crc_32_type sum;
  for (const auto& [key, text] : sorted) {
    sum.process_bytes(key.c_str(), key.size() + 1);
    sum.process_bytes(text.c_str(), text.size() + 1);
  }
  return fmt::format("{:08x}", sum.checksum());
}

std::string mark_of(const boost::json::object& configuration) {
  return checksum_of(configuration).substr(0, 3);
}

}  // namespace matriarch::model
