// patroni_aws ACTION ROLE CLUSTER: a callback that tags the EC2 instance and its volumes, so that people and scripts find the primary.
#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <cstdio>
#include <functional>
#include <random>

#include "model/backoff.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "tools/arguments.hpp"
#include "tools/ec2.hpp"
#include "tools/log.hpp"
#include "tools/tools.hpp"

namespace matriarch::tools {
namespace {

namespace asio = boost::asio;
using std::chrono::milliseconds;
using Tags = std::vector<std::pair<std::string, std::string>>;

constexpr std::chrono::seconds kInsistence(300);

asio::awaitable<Ec2Result<void>> tag(Ec2& api, std::vector<std::string> resources, Tags tags) {
  Parameters parameters;
  for (std::size_t i = 0; i < resources.size(); ++i) parameters.emplace_back(fmt::format("ResourceId.{}", i + 1), resources[i]);
  for (std::size_t i = 0; i < tags.size(); ++i) {
    parameters.emplace_back(fmt::format("Tag.{}.Key", i + 1), tags[i].first);
    parameters.emplace_back(fmt::format("Tag.{}.Value", i + 1), tags[i].second);
  }
  const auto answer = co_await api.call("CreateTags", std::move(parameters));
  if (!answer) co_return std::unexpected(answer.error());
  co_return Ec2Result<void>();
}

asio::awaitable<Ec2Result<void>> tag_volumes(Ec2& api, std::string instance, Tags tags) {
  Parameters of_instance;
  of_instance.emplace_back("Filter.1.Name", "attachment.instance-id");
  of_instance.emplace_back("Filter.1.Value.1", instance);
  const auto answer = co_await api.call("DescribeVolumes", std::move(of_instance));
  if (!answer) co_return std::unexpected(answer.error());
  auto volumes = volumes_in(*answer);
  if (!volumes) co_return std::unexpected(volumes.error());
  if (volumes->empty()) co_return Ec2Result<void>();
  co_return co_await tag(api, std::move(*volumes), std::move(tags));
}

// Again and again, ever more slowly: the API refuses calls when there are many, and a tag that is missing misleads.
asio::awaitable<void> insist(std::function<asio::awaitable<Ec2Result<void>>()> work, std::string what, Log& log) {
  const auto deadline = std::chrono::steady_clock::now() + kInsistence;
  std::minstd_rand random(std::random_device{}());
  for (model::Backoff backoff(milliseconds(100), milliseconds(30000));;) {
    const auto done = co_await work();
    if (done) co_return;
    log.warning(fmt::format("could not tag {}: {}", what, done.error()));
    const milliseconds longer = backoff.after_failure() + milliseconds(random() % 100);
    if (std::chrono::steady_clock::now() + longer > deadline) break;
    co_await pause(longer);
  }
  log.error(fmt::format("giving up on tagging {}", what));
}

asio::awaitable<int> tag_all(std::string role, std::string volume_name, Log& log) {
  auto metadata = co_await InstanceMetadata::open();
  if (!metadata) {
    log.error("cannot query AWS meta-data: " + metadata.error());
    co_return 0;
  }
  const auto document = co_await metadata->get("latest/dynamic/instance-identity/document");
  if (!document) {
    log.error("cannot query AWS meta-data: " + document.error());
    co_return 0;
  }
  const auto identity = model::read_json(*document);
  const std::string instance = model::text_at(identity, "instanceId"), region = model::text_at(identity, "region");
  if (instance.empty() || region.empty()) {
    log.error("unable to fetch instance id and region from AWS meta-data");
    co_return 0;
  }
  auto api = co_await Ec2::open(region, *metadata);
  if (!api) {
    log.error(api.error());
    co_return 0;
  }
  const std::vector<std::string> instances(1, instance);
  const Tags own{{"Role", role}}, of_volumes{{"Name", volume_name}, {"Role", role}, {"Instance", instance}};
  std::function<asio::awaitable<Ec2Result<void>>()> work = [&] { return tag(*api, instances, own); };
  co_await insist(work, "instance " + instance, log);
  work = [&] { return tag_volumes(*api, instance, of_volumes); };
  co_await insist(work, "the volumes of " + instance, log);
  co_return 0;
}

}  // namespace

// Tags are a convenience: that they could not be written is no failure of the callback.
int aws(const std::vector<std::string>& words) {
  std::string prefix = "spilo_", action, role, cluster;
  CLI::App app;
  app.set_help_flag();
  app.add_option("--name-prefix", prefix);  // ours
  app.add_option("action", action)->required()->check(CLI::IsMember({"on_start", "on_stop", "on_role_change"}));
  app.add_option("role", role)->required();
  app.add_option("name", cluster)->required();
  try {
    parse(app, words);
  } catch (const CLI::ParseError&) {
    std::fputs("Usage: patroni_aws action role name\n", stderr);
    if (words.size() == 1 && words[0] == "--help") std::fputs("\nExamples:\n  patroni_aws on_role_change primary orders\n", stderr);
    return 1;
  }
  Log log;
  return wait_for(tag_all(role, prefix + cluster, log));
}

}  // namespace matriarch::tools
