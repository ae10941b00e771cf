#include "main/member_settings.hpp"

#include "node_files/peers_file.hpp"

namespace matriarch::main {

consensus::MemberSettings member_settings(const model::Settings& settings) {
  const auto& embedded = std::get<model::EmbeddedStoreSettings>(settings.store);
  consensus::MemberSettings member;
  member.data_dir = embedded.data_dir;
  member.name = settings.name.text;
  member.scope = settings.scope;
  member.site = settings.site;
  member.raft_listen = to_address(embedded.listen);
  member.raft_advertise = consensus::to_string(to_address(embedded.advertise));
  for (const auto& peer : embedded.peers) member.peers.push_back(consensus::to_string(to_address(peer)));
  for (const auto& peer : node_files::peers_in(embedded.peers_file)) member.peers.push_back(peer);
  member.security = {.secret = embedded.secret,
                     .certfile = embedded.tls.certfile,
                     .keyfile = embedded.tls.keyfile,
                     .keyfile_password = embedded.tls.keyfile_password,
                     .cafile = embedded.tls.cafile};
  member.allow_two_voters = embedded.two_voters_without_witness;
  member.leader_key = settings.key_prefix() + "leader";
  member.election_timeout = embedded.election_timeout;
  member.heartbeat = embedded.heartbeat;
  return member;
}

}  // namespace matriarch::main
