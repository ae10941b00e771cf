#include "setup/nodes/invite.hpp"

#include <fmt/format.h>

#include "model/json_fields.hpp"

namespace matriarch::setup {

model::Member inviting_member(Client& client) {
  const auto cluster = client.read(client.cluster_name(std::nullopt));
  const auto* leader = cluster->leader_member();
  if (leader == nullptr)
    throw Failure{"this cluster has no primary, so a new node has nothing to take a base backup from"};
  return *leader;
}

std::string strings_to_print_again(const Client& client, std::string_view member) {
  return fmt::format(
      "Connection strings that list only the existing members will find no primary while {} is the primary. Once it "
      "is a member, regenerate the strings that came from `{} dsn` with --all, --for or --via direct, and any files "
      "from `generate` that are not updated automatically. Strings for a router or a virtual IP remain valid",
      member, client.program());
}

Invited ask_for_token(Client& client) {
  const model::Member leader = inviting_member(client);
  const auto answer = client.call({.api_url = leader.api_url, .method = "POST", .endpoint = "matriarch/invitations"});
  const auto document = object_if_ok(answer);
  if (!document) throw Failure{fmt::format("{} did not issue a join token: {}", leader.name, describe(answer))};
  const auto& given = *document;
  const auto* port = given.if_contains("port");
  // An IPv6 address always gets its port, because its last group would be mistaken for one.
  const bool is_usual =
      port == nullptr || (*port == 8008 && model::text_at(given, "host").find(':') == std::string::npos);
  return {model::text_at(given, "host") + (is_usual ? "" : ":" + boost::json::serialize(*port)),
          model::text_at(given, "token")};
}

boost::json::array invite_others(Client& client, NewNode& node) {
  constexpr int kFirstTokens = 2;  // three nodes survive the loss of one
  boost::json::array commands;
  for (int i = 0; i < kFirstTokens; ++i)
    commands.emplace_back(ask_for_token(client).command() + (node.place().is_beside ? " --beside" : ""));
  client.tell("\nRun one of these on each other host within an hour (each works once):");
  for (const auto& command : commands) client.tell("  {}", command.get_string().c_str());
  client.tell(
      "\nFor more tokens, run: {0} invite. For a third host that only votes, add --witness.\nTo connect on this host: "
      "runuser -u postgres -- psql{1}",
      node.invocation(), node.place().port == 5432 ? "" : fmt::format(" -p {}", node.place().port));
  return commands;
}

}  // namespace matriarch::setup
