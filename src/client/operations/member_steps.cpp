#include "client/operations/member_steps.hpp"

#include <boost/asio/detached.hpp>

#include "client/operations/command_services.hpp"
#include "operations/driver/assignment.hpp"
#include "operations/machines/members.hpp"

namespace matriarch::client {

MemberSteps MemberSteps::running(Client& client, const std::string& cluster) {
  const auto view = client.read(cluster);
  const model::Member* primary = operations::serving_primary(*view);
  if (primary == nullptr) throw Failure{"this command needs a running primary: see `status`"};
  MemberSteps members{client, cluster, primary->name.text};
  for (const auto& [name, member] : view->members) {
    if (member.is_running() && !view->sync.has_deposed(name) && member.runs_matriarch())
      members.api_urls[name.text] = member.api_url;
  }
  return members;
}

boost::json::object MemberSteps::run_on(const std::string& name, const std::string& step,
                                        const boost::json::object& arguments) const {
  if (!api_urls.contains(name)) throw Failure{name + " runs Patroni, but this command needs Matriarch on that member"};
  auto result = run_where_known(name, step, arguments);
  if (!result) throw Failure{fmt::format("{}: {}", name, operations::kLacksStep)};
  return std::move(*result);
}

std::optional<boost::json::object> MemberSteps::run_where_known(const std::string& name, const std::string& step,
                                                                const boost::json::object& arguments) const {
  using Outcome = operations::Report::Outcome;
  if (!api_urls.contains(name)) return std::nullopt;
  const auto services = std::make_shared<CommandServices>(client, cluster);
  const auto assignment =
      std::make_shared<operations::Assignment>(operations::Assignment{.api_url = api_urls.at(name)});
  boost::asio::co_spawn(client.io(),
                        operations::ask_for_step(services, assignment, {{name}, step, arguments}, random_id()),
                        boost::asio::detached);
  for (auto wait = client.waiting(system::kNoLimit, model::Milliseconds(10));
       wait.again() && assignment->report.outcome == Outcome::kUnderWay;) {
    const model::Instant now = services->clock().now();
    assignment->is_dropped = now > assignment->unheard_since.value_or(now) + std::chrono::seconds(20);
    if (assignment->is_dropped) throw Failure{fmt::format("{} is unreachable: {}", name, assignment->report.text)};
    if (on_progress && !assignment->report.text.empty()) on_progress(assignment->report.text);
  }
  if (assignment->report.text == operations::kLacksStep) return std::nullopt;
  if (assignment->report.outcome == Outcome::kFailed)
    throw Failure{fmt::format("{}: {}", name, assignment->report.text)};
  return assignment->report.result;
}

}  // namespace matriarch::client
