#include "tools/ec2.hpp"

#include <fmt/format.h>

#include <boost/asio/this_coro.hpp>
#include <boost/property_tree/ptree.hpp>
#include <boost/property_tree/xml_parser.hpp>
#include <chrono>
#include <cstdlib>
#include <optional>
#include <sstream>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "net/percent.hpp"
#include "net/printable.hpp"

namespace matriarch::tools {
namespace {

namespace asio = boost::asio;

constexpr std::chrono::milliseconds kMetadataLimit(2100), kCallLimit(30000);

std::string text_or(const char* text, const std::string& otherwise) { return text != nullptr && *text != '\0' ? text : otherwise; }

std::optional<boost::property_tree::ptree> read_xml(const std::string& text) {
  std::istringstream stream(text);
  boost::property_tree::ptree tree;
  try {
    boost::property_tree::read_xml(stream, tree);
  } catch (const boost::property_tree::xml_parser_error&) {
    return std::nullopt;
  }
  return tree;
}

// Of the instance's role.
Ec2Result<AwsCredentials> read_credentials(const std::string& document) {
  const auto read = model::read_json(document);
  if (!read || !read->is_object()) return std::unexpected(std::string("could not parse the credentials of the instance's IAM role"));
  const auto& fields = read->get_object();
  AwsCredentials credentials{.access_key_id = model::text_at(fields, "AccessKeyId"),
                             .secret_access_key = model::text_at(fields, "SecretAccessKey"),
                             .session_token = model::text_at(fields, "Token")};
  if (credentials.access_key_id.empty() || credentials.secret_access_key.empty()) return std::unexpected(std::string("the instance's IAM role has no credentials"));
  return credentials;
}

}  // namespace

// ---- the instance --------------------------------------------------------------------------------------------------

asio::awaitable<Ec2Result<InstanceMetadata>> InstanceMetadata::open() {
  const auto executor = co_await asio::this_coro::executor;
  auto service = WebService::open(executor, text_or(std::getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "http://169.254.169.254"), {});
  if (!service) co_return std::unexpected(service.error().what);
  net::HttpRequest request{.method = "PUT", .target = service->below("latest/api/token"), .headers = {{"X-aws-ec2-metadata-token-ttl-seconds", "21600"}}};
  const auto answer = co_await service->request(std::move(request), kMetadataLimit);
  if (!answer) co_return std::unexpected(answer.error().what);
  if (answer->status != 200) co_return std::unexpected(fmt::format("could not get a session token: status {}", answer->status));
  co_return InstanceMetadata(std::move(*service), answer->body);
}

asio::awaitable<Ec2Result<std::string>> InstanceMetadata::get(std::string path) {
  net::HttpRequest request{.target = service_.below(path), .headers = {{"X-aws-ec2-metadata-token", token_}}};
  const auto answer = co_await service_.request(std::move(request), kMetadataLimit);
  if (!answer) co_return std::unexpected(answer.error().what);
  if (answer->status != 200) co_return std::unexpected(fmt::format("{}: status {}", path, answer->status));
  co_return answer->body;
}

// ---- the API -------------------------------------------------------------------------------------------------------

asio::awaitable<Ec2Result<Ec2>> Ec2::open(std::string region, InstanceMetadata& metadata) {
  const auto executor = co_await asio::this_coro::executor;
  const std::string usual = fmt::format("https://ec2.{}.amazonaws.com{}", region, region.starts_with("cn-") ? ".cn" : "");
  const std::string url = text_or(std::getenv("AWS_ENDPOINT_URL_EC2"), text_or(std::getenv("AWS_ENDPOINT_URL"), usual));
  auto service = WebService::open(executor, url, {});
  if (!service) co_return std::unexpected(service.error().what);
  co_return Ec2(std::move(*service), std::move(region), metadata);
}

// Asked for anew for each call: those of a role expire.
asio::awaitable<Ec2Result<AwsCredentials>> Ec2::credentials() {
  AwsCredentials own{.access_key_id = text_or(std::getenv("AWS_ACCESS_KEY_ID"), ""),
                     .secret_access_key = text_or(std::getenv("AWS_SECRET_ACCESS_KEY"), ""),
                     .session_token = text_or(std::getenv("AWS_SESSION_TOKEN"), "")};
  if (!own.access_key_id.empty() && !own.secret_access_key.empty()) co_return own;
  const std::string roles = "latest/meta-data/iam/security-credentials/";
  const auto role = co_await metadata_->get(roles);
  if (!role) co_return std::unexpected("no credentials in the environment, and the instance has no IAM role: " + role.error());
  const std::string name = role->substr(0, role->find('\n'));
  const auto document = co_await metadata_->get(roles + name);
  if (!document) co_return std::unexpected(document.error());
  co_return read_credentials(*document);
}

asio::awaitable<Ec2Result<std::string>> Ec2::call(std::string action, Parameters parameters) {
  const auto who = co_await credentials();
  if (!who) co_return std::unexpected(who.error());
  net::HttpRequest request{.method = "POST",
                           .target = service_.below(""),
                           .headers = {{"Host", service_.host()}, {"Content-Type", "application/x-www-form-urlencoded; charset=utf-8"}},
                           .body = to_form(action, parameters)};
  const auto now = std::chrono::time_point_cast<std::chrono::microseconds>(std::chrono::system_clock::now());
  net::HttpRequest signed_request = sign(std::move(request), *who, {.region = region_, .service = "ec2"}, now);
  const auto answer = co_await service_.request(std::move(signed_request), kCallLimit);
  if (!answer) co_return std::unexpected(fmt::format("{}: {}", action, answer.error().what));
  if (answer->status != 200) co_return std::unexpected(fmt::format("{}: status {} {}", action, answer->status, error_in(answer->body)));
  co_return answer->body;
}

std::string to_form(const std::string& action, const Parameters& parameters) {
  std::string form = "Action=" + action + "&Version=2016-11-15";
  for (const auto& [name, value] : parameters) form += "&" + net::percent_encode(name) + "=" + net::percent_encode(value);
  return form;
}

Ec2Result<std::vector<std::string>> volumes_in(const std::string& xml) {
  const auto tree = read_xml(xml);
  const auto set = tree ? tree->get_child_optional("DescribeVolumesResponse.volumeSet") : boost::none;
  if (!set) return std::unexpected(std::string("DescribeVolumes: the response has no list of volumes"));
  std::vector<std::string> volumes;
  for (const auto& [name, volume] : *set) {
    if (name == "item") volumes.push_back(volume.get("volumeId", ""));
  }
  return volumes;
}

std::string error_in(const std::string& xml) {
  const auto tree = read_xml(xml);
  const auto error = tree ? tree->get_child_optional("Response.Errors.Error") : boost::none;
  return error ? net::printable(error->get("Code", "") + ": " + error->get("Message", "")) : "";
}

}  // namespace matriarch::tools
