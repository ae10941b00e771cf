#include "operations/steps/import/source_cluster.hpp"

#include "model/host_port.hpp"
#include "model/json_merge.hpp"
#include "model/member_view.hpp"
#include "model/routers.hpp"
#include "net/basic_auth.hpp"
#include "net/http_client.hpp"
#include "net/http_url.hpp"
#include "operations/steps/router_steps.hpp"
#include "system/file.hpp"

namespace matriarch::operations::importing {
namespace {

net::NetResult<net::HttpResponse> call_member(const std::string& api_url, const std::string& authority_file,
                                              net::HttpRequest request) {
  const auto url = net::parse_http_url(api_url, 8008);
  if (!url) throw Failure("the offer contains an invalid address: " + api_url);
  net::TcpEndpoint endpoint{.host = url->host, .port = url->port};
  if (url->is_tls) {
    const auto tls = net::make_client_context({.cafile = authority_file});
    if (!tls) return std::unexpected(tls.error());
    endpoint.tls = *tls;
  }
  boost::asio::io_context io;
  net::HttpClient client(io.get_executor(), endpoint);
  return net::result_of(io, client.request(std::move(request), 1500ms));
}

// The source's dynamic configuration after the patch, from the first member that accepts it. An empty patch changes
// nothing.
json::object patched_configuration(const SourceOffer& offer, const json::object& patch) {
  const Scratch scratch;
  const std::string authority = offer.cluster.authority.empty() ? "" : (scratch.path() / "authority.crt").string();
  if (!authority.empty()) must(system::write_atomically(authority, offer.cluster.authority));
  net::HttpRequest request{.method = patch.empty() ? "GET" : "PATCH", .target = "/config"};
  if (!patch.empty()) request.body = model::write_json(patch);
  if (!patch.empty() && !offer.api_user.empty())
    request.headers.push_back({"Authorization", net::make_basic_auth({offer.api_user, offer.api_password})});
  std::string failure;
  for (const model::ListedMember& member : offer.cluster.members) {
    const auto answer = call_member(member.api_url, authority, request);
    if (answer && answer->status == 200) return model::read_json_object(answer->body);
    failure = fmt::format("{}: {}", member.name,
                          answer ? fmt::format("{} {}", answer->status, answer->body) : answer.error().what);
  }
  throw Failure("could not use the source cluster's REST API. " + failure);
}

void configure(const Sides& sides, bool is_final) {
  model::ImportRoute route{sides.order.cluster, sides.order.open == Side::kTarget, is_final};
  if (const std::string& file = sides.node.settings.api_authority(); !file.empty())
    route.other.authority = must(system::read_file(file, 64U << 10U));
  const json::object before = patched_configuration(sides.offer(), {});
  json::object patch = slots_patch(sides.order, before, !is_final), after = before;
  patch["matriarch"] = {{"import", is_final && !route.is_closed ? json::value() : json::value(encode(route))}};
  model::merge_patch(after, patch);
  if (after != before) patched_configuration(sides.offer(), patch);
}

bool leads_to(Session& console, const model::ClusterAddress& cluster) {
  // SHOW DATABASES begins with name, host and port.
  return std::ranges::any_of(console.ask("SHOW DATABASES"), [&](const Words& row) {
    return std::ranges::any_of(cluster.members, [&](const model::ListedMember& member) {
      return row.at(1) == member.host && row.at(2) == std::to_string(member.port);
    });
  });
}

}  // namespace

std::string why_source_may_lose_commits(const Sides& sides) {
  if (!sides.order.is_cluster) return {};
  if (model::modes_of(patched_configuration(sides.offer(), {})).synchronous != model::SynchronousMode::kOff) return {};
  return "the source cluster has no synchronous mode, so a failover could admit applications to it again after the "
         "cutover. Set synchronous_mode=true in the source cluster";
}

void check_source_cluster(const Sides& sides, ImportFindings& found) {
  if (!sides.order.is_cluster) return;
  const SourceOffer offer = sides.offer();
  // This patch changes nothing, but proves that the credentials work.
  const json::object dynamic = patched_configuration(offer, {{"matriarch_import", nullptr}});
  if (model::modes_of(dynamic).paused) found.obstacles.emplace_back("the source cluster is paused. Resume it");
  if (const std::string why = why_source_may_lose_commits(sides); !why.empty()) found.obstacles.push_back(why);
  if (!sides.node.settings.pgbouncer.hosts.empty())
    found.obstacles.emplace_back(
        "this cluster has its own PgBouncer. Remove it until the cutover, because this cluster takes over the source's "
        "PgBouncers");
  for (const model::Router& router : model::routers_in(dynamic)) {
    if (router.kind == model::RouterKind::kDirect)
      found.notes.push_back(
          fmt::format("Applications on {} connect directly, and will need new addresses.", router.host_name()));
  }
  found.changes.emplace_back(
      "its dynamic configuration gets these slots, for which its standbys may restart, and the key matriarch.import "
      "for its routers");
  found.notes.emplace_back(
      "The source's PgBouncer and HAProxy routers will follow the cutover. A virtual IP will not.");
}

void tell_source_cluster(const Sides& sides) {
  if (sides.order.is_cluster) configure(sides, false);
}

void move_routers(const Sides& sides) {
  if (!sides.order.is_cluster) return;
  configure(sides, false);
  const model::PgBouncerSettings& poolers = sides.node.settings.pgbouncer;
  const model::ClusterAddress open = sides.order.open == Side::kTarget ? sides.order.cluster : sides.offer().cluster;
  for (const model::HostPort& address : poolers.hosts) {
    Session console(postgres::console_conninfo(poolers, address), poolers.pause_timeout);
    for (system::Wait wait(3s, 5ms); !leads_to(console, open);) {
      if (!wait.again())
        throw Failure(
            fmt::format("the PgBouncer at {} has not switched to the other cluster. Check that its router agent is "
                        "running, with this version of Matriarch",
                        model::host_and_port(address)));
    }
  }
}

void release_source_cluster(const Sides& sides) {
  if (sides.order.is_cluster && !sides.order.without_source) configure(sides, true);
}

void list_poolers_of_source(const Sides& sides, bool are_listed) {
  const SourceOffer offer = sides.offer();
  if (offer.poolers.empty()) return;
  write_pooler_section(sides.node, !are_listed ? json::object()
                                               : json::object{{"hosts", json::value_from(offer.poolers)},
                                                              {"username", offer.console_user},
                                                              {"password", offer.console_password}});
}

}  // namespace matriarch::operations::importing
