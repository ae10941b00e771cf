#include <boost/url/parse_query.hpp>
#include <boost/url/params_view.hpp>
#include <boost/url/params_encoded_view.hpp>
#include <fmt/format.h>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/postgres.hpp"
#include "store/layout/fields.hpp"
#include "store/layout/read.hpp"

namespace matriarch::store::layout {
namespace {

namespace json = boost::json;

// Governor's format, from before members were JSON: postgres://...?application_name=<api_url>.
json::object from_legacy_url(std::string_view text) {
  json::object document;
  const auto question = text.find('?');
  document["conn_url"] = text.substr(0, question);
  if (question == std::string_view::npos) return document;
  const auto query = boost::urls::parse_query(text.substr(question + 1));
  if (!query) return document;
  const boost::urls::params_view parameters(*query);
  for (const auto parameter : parameters) {
    if (parameter.key == "application_name" && parameter.has_value) document["api_url"] = parameter.value;
  }
  return document;
}

json::object read_document(std::string_view value) {
  return value.starts_with("postgres") ? from_legacy_url(value) : model::read_json_object(value);
}

std::string url_of(const json::object& conn_kwargs) {
  const std::string host = model::text_at(conn_kwargs, "host");
  if (host.empty()) return {};
  const std::uint64_t number = natural_or_text(model::value_at(conn_kwargs, "port")).value_or(5432);
  const std::string database = model::text_at(conn_kwargs, "dbname");
  return model::postgres_url(host, std::to_string(number), database.empty() ? "postgres" : database);
}

std::string conn_url_of(const json::object& document) {
  std::string url = model::text_at(document, "conn_url");
  return url.empty() ? url_of(model::object_at(document, "conn_kwargs")) : url;
}

std::string role_of(const json::object& document) {
  std::string role = model::text_at(document, "role");
  return role == "master" ? "primary" : role;
}

std::uint64_t number_field(const json::object& document, std::string_view name) {
  return natural_or_text(model::value_at(document, name)).value_or(0);
}

}  // namespace

model::Member read_member(const model::MemberName& name, const Record& record) {
  model::Member member{.name = name, .revision = {record.mod_revision}, .session = record.session};
  member.set_document(read_document(record.value));
  const json::object& document = member.data;
  member.conn_url = conn_url_of(document);
  member.api_url = model::text_at(document, "api_url");
  if (std::string state = model::text_at(document, "state"); !state.empty()) member.state = std::move(state);
  member.role = role_of(document);
  member.version = model::text_at(document, "version");
  // Null or an array here stops Patroni's loop on every node; to us such tags are no tags.
  member.tags.custom = model::object_at(document, "tags");
  member.lsn = model::Lsn{number_field(document, "xlog_location")};
  if (const std::uint64_t timeline = number_field(document, "timeline"); timeline <= UINT32_MAX) {
    member.timeline = model::Timeline{static_cast<std::uint32_t>(timeline)};
  }
  member.checkpoint_after_promote_done = model::flag_at(document, "checkpoint_after_promote", true);
  member.paused = model::flag_at(document, "pause");
  return member;
}

}  // namespace matriarch::store::layout
