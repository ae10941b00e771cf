#include "rest/router_agents.hpp"

#include <fmt/format.h>

#include "model/routers.hpp"

namespace matriarch::rest {

void RouterAgents::follow_list(const model::DynamicSettings& dynamic, model::Instant now) {
  auto before = std::exchange(last_words_, {});
  for (const model::Router& router : model::routers_in(dynamic.document))
    last_words_[router.name] = before.try_emplace(router.name, LastWord{now}).first->second;
}

void RouterAgents::heard(std::string_view router, std::string_view users, const model::DynamicSettings& dynamic,
                         model::Instant now) {
  follow_list(dynamic, now);
  if (const auto listed = last_words_.find(router); listed != last_words_.end())
    listed->second = {now, std::string(users.substr(0, 16))};
}

boost::json::array RouterAgents::probe(const model::DynamicSettings& dynamic, model::Instant now) {
  constexpr std::chrono::seconds kLongestSilence{15};
  follow_list(dynamic, now);
  boost::json::array findings;
  for (const model::Router& listed : model::routers_in(dynamic.document)) {
    const std::string& router = listed.name;
    const LastWord& word = last_words_.at(router);
    if (now >= word.at + kLongestSilence) {
      findings.push_back(boost::json::object{
          {"says",
           fmt::format("has not heard from the router agent of {}, so that router may miss the next change of primary",
                       router)}});
    } else if (word.state == "stale") {
      findings.push_back(boost::json::object{
          {"says",
           fmt::format(
               "reports that {} cannot read or apply the users and pg_hba, so that router misses changes to them",
               router)},
          {"next", listed.route_again().text() + "; if that does not help: journalctl -u 'matriarch-*'"}});
    } else if (word.state == "misinforms") {
      findings.push_back(boost::json::object{
          {"says", fmt::format("reports that {} gives new clients outdated server settings", router)},
          {"next", "on the router's host: journalctl -u 'matriarch-*'        (the log names the settings)"}});
    } else if (word.state == "unverified" && listed.is_pooler()) {
      findings.push_back(
          boost::json::object{{"says", fmt::format("has no report yet of a successful connection through {}", router)},
                              {"unknown", true},
                              {"excused", true}});
    } else if (word.state == "closed") {
      findings.push_back(boost::json::object{
          {"says",
           fmt::format("reports that {} cannot resolve a host name in pg_hba, and applies that line to all other hosts",
                       router)},
          {"next",
           "on the router's host: journalctl -u 'matriarch-*'        (the log names the host: use its IP address "
           "instead)"}});
    }
  }
  return findings;
}

}  // namespace matriarch::rest
