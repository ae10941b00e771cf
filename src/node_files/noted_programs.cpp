#include "node_files/noted_programs.hpp"

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "system/file.hpp"

namespace matriarch::node_files {
namespace {

std::string configured_programs(const boost::json::object& local) {
  return model::text_at(model::object_at(local, "postgresql"), "bin_dir");
}

}  // namespace

std::string note_of_programs(const std::string& data_dir) {
  return data_dir.substr(0, data_dir.find_last_not_of('/') + 1) + ".programs";
}

Result<void> note_programs(const std::string& data_dir, const boost::json::object& local, const std::string& bin_dir) {
  const boost::json::object note{{"bin_dir", bin_dir}, {"in_place_of", configured_programs(local)}};
  const auto written = system::write_atomically(note_of_programs(data_dir), model::write_json(note) + "\n");
  if (!written) return std::unexpected(written.error().message());
  return {};
}

std::optional<std::string> noted_programs(const std::string& data_dir, const boost::json::object& local) {
  if (data_dir.empty()) return std::nullopt;
  const auto note = model::read_json(system::read_file(note_of_programs(data_dir), 16U << 10U).value_or(""));
  if (!note || !note->is_object() || model::text_at(note->get_object(), "in_place_of") != configured_programs(local))
    return std::nullopt;
  return model::text_at(note->get_object(), "bin_dir");
}

}  // namespace matriarch::node_files
