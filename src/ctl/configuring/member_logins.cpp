#include "ctl/configuring/member_logins.hpp"

#include "checks/lost_members.hpp"
#include "model/json_text.hpp"

namespace matriarch::ctl {

MemberLogins ask_about_logins(Context& context, const model::Cluster& cluster, std::string_view about,
                              const std::vector<std::string>& lines) {
  boost::json::object asked{{"about", about}};
  if (!lines.empty()) asked["lines"] = boost::json::value_from(lines);
  const std::string body = model::write_json(asked);
  std::vector<Call> calls;
  calls.reserve(cluster.members.size());
  for (const auto& [name, member] : cluster.members)
    calls.push_back({.api_url = member.api_url,
                     .method = "POST",
                     .endpoint = "matriarch/logins",
                     .body = body,
                     .timeout = kForLogins});
  const auto answers = context.call_all(std::move(calls));
  MemberLogins logins;
  auto next = answers.begin();
  for (const auto& [name, member] : cluster.members) {
    const CallResult& answer = *next++;
    const auto document = object_if_ok(answer);
    const bool is_other = answer && answer->status == 501;
    logins.has_other_programs |= is_other;
    if (document)
      logins.told[name.text] = *document;
    else
      logins.silent[name.text] = is_other ? "it runs Patroni or an earlier Matriarch" : describe(answer);
  }
  for (const auto& name : checks::members_away(cluster)) logins.silent[name] = "it is away";
  return logins;
}

}  // namespace matriarch::ctl
