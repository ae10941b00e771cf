#include "client/turn.hpp"

#include "client/client.hpp"
#include "client/configuring/config_write.hpp"
#include "client/member_steps.hpp"
#include "model/json_text.hpp"

namespace matriarch::client {

void HostTurn::say(const std::string& text) {
  if (!text.empty() && std::exchange(said_, text) != text) client_.inform("{}", text);
}

std::string HostTurn::await(system::Wait wait, const Step& step) {
  std::string why;
  while (wait.again() && !(why = step(look())).empty()) {
    if (!wait.is_over()) say("waiting: " + why);
  }
  return why;
}

std::string HostTurn::write_note(const Facts& judged, const boost::json::object& document) {
  try {
    write_configuration(client_, cluster_, judged.cluster, document);
    return {};
  } catch (const ConcurrentChange&) {
    return "another host may have just taken its turn";
  } catch (const Failure& failure) {
    return failure.what();
  }
}

std::string HostTurn::give_primary_away(const Facts& facts, model::Milliseconds warm_within) {
  tell_unlogged_tables(client_, facts.cluster);
  warm_successor(client_, facts.cluster, {}, warm_within);
  say("switching over to a standby");
  const checks::MemberFacts& leader = *facts.leader();
  const std::string body = model::write_json(boost::json::object{{"leader", leader.name}});
  const auto answer = requests_.send(
      leader.stored, {.method = "POST", .endpoint = "switchover", .body = body, .timeout = std::chrono::seconds(120)});
  if (answer && (!*answer || (*answer)->status != 200))
    throw Failure{"the switchover failed, or has not finished yet: " + describe(*answer) +
                  ". Run `status` to see which member is the primary, then repeat this command"};
  return "the other members are connecting to the new primary";
}

}  // namespace matriarch::client
