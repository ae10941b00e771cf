// A member's part in replacing the cluster's CA (node_files/authorities.hpp).
//
// Nodes keep their keys, which no other host has seen. So each file can be replaced independently, and a node can start
// after a crash between any two replacements.
#include "operations/steps/authority_steps.hpp"

#include <set>

#include "model/routers.hpp"
#include "net/http_client.hpp"
#include "node_files/authorities.hpp"
#include "node_files/node_certificates.hpp"
#include "node_files/own_files.hpp"
#include "operations/steps/steps.hpp"
#include "postgres/connection/accepting.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// Holds a new CA until all members have it.
std::string offered_authority_file(const Node& node) {
  return node.settings.authority_keyfile + ".next";
}

std::vector<node_files::UsedCertificate> certificates_with_ctl(const model::Settings& settings) {
  auto used = node_files::certificates_in(settings);
  if (!settings.ctl.certfile.empty()) used.push_back({"ctl", settings.ctl.certfile, settings.ctl.keyfile});
  return used;
}

// The CA files other than restapi.cafile with which this node verifies its peers.
std::set<std::string> other_authority_files(const model::Settings& settings) {
  const model::PostgresSettings& server = settings.postgresql;
  std::set<std::string> files{settings.store_tls().cafile, settings.ctl.cacert, settings.pgbouncer.sslrootcert};
  for (const model::Credentials& user :
       {server.superuser, server.replication, server.rewind.value_or(server.superuser)}) {
    if (user.other.contains("sslrootcert")) files.insert(user.other.at("sslrootcert"));
  }
  if (server.parameters.contains("ssl_ca_file"))
    files.insert(fs::path(server.data_dir) / server.parameters.at("ssl_ca_file"));
  std::erase_if(files, [&](const std::string& file) {
    std::error_code missing;
    return file.empty() || fs::equivalent(file, settings.restapi.tls.cafile, missing) || missing;
  });
  return files;
}

void note_certificates(const model::Settings& settings, const node_files::Authority& authority, MemberSecrets& told) {
  std::set<std::string> written{settings.restapi.tls.cafile, settings.authority_keyfile};
  told.is_certified = true;
  for (const node_files::UsedCertificate& one : certificates_with_ctl(settings)) {
    const std::string certificate = must(node_files::read_pem(one.certfile));
    if (must(node_files::is_ours(one, settings, authority))) {
      written.insert(one.certfile);
      told.is_certified = told.is_certified && node_files::is_signed_by(certificate, authority);
      told.store_has_authority = told.store_has_authority || one.what == "store";
    } else if (node_files::is_signed_by_cluster(certificate, authority.certificate)) {
      told.obstacles.push_back(one.certfile + " also contains its private key: move the key to a separate file");
    } else {
      told.unrenewed.push_back("the key of your own certificate " + one.certfile);
    }
  }
  for (const std::string& file : written) {
    if (const auto own = node_files::read_own_file(file); !own) told.obstacles.push_back(own.error());
  }
}

// Each certificate keeps its names, so that no client notices.
void install_authority(const Node& node, const node_files::Authority& authority, node_files::FileTexts files) {
  const node_files::Authority before = must(node_files::read_authority(node.settings));
  for (const node_files::UsedCertificate& one : certificates_with_ctl(node.settings)) {
    if (!must(node_files::is_ours(one, node.settings, before))) continue;
    const node_files::Subject subject{node.settings.name.text,
                                      node_files::hosts_in(must(node_files::read_pem(one.certfile)))};
    const std::string request = must(node_files::make_request(must(node_files::read_pem(one.keyfile))));
    files[one.certfile] = must(node_files::sign(request, subject, authority)) + authority.certificate;
  }
  must(node_files::rewrite({{node.settings.restapi.tls.cafile, authority.certificate}}));
  must(node_files::rewrite(files));
}

FilesChanged after_change_of_authority(const Node& node) {
  if (node.settings.uses_embedded_store()) call_own_store(node, "/matriarch/store/reload");
  return {};
}

node_files::Authority authority_as_meant(const Node& node, const MeantAuthority& meant) {
  node_files::Authority authority = must(node_files::read_authority(node.settings));
  if (node_files::authority_mark(authority.certificate) != meant.mark)
    throw Failure("this member has a different CA than the others");
  return authority;
}

// Does nothing unless the offered CA is the one with that mark.
void install_offered_authority(const Node& node, const std::string& mark) {
  const std::string file = offered_authority_file(node);
  if (!fs::exists(file)) return;
  const auto offered = decode<NewAuthority>(read_json_file(file).as_object());
  if (node_files::authority_mark(offered.file) != mark) return;
  install_authority(node, {offered.file, offered.key}, {{node.settings.authority_keyfile, offered.key}});
  fs::remove(file);
}

// A crash in an earlier run may have left this member with that run's CA certificate, but not yet with its key.
NewAuthority make_next_authority(const Node& node) {
  install_offered_authority(node,
                            node_files::authority_mark(must(node_files::read_pem(node.settings.restapi.tls.cafile))));
  const node_files::Authority made =
      must(node_files::with_new_authority(must(node_files::read_authority(node.settings))));
  return {made.certificate, made.key};
}

void offer_next_authority(const Node& node, const NewAuthority& offered) {
  must(system::write_atomically(offered_authority_file(node), model::write_json(encode(offered))));
}

FilesChanged take_next_authority(const Node& node, const MeantAuthority& meant) {
  install_offered_authority(node, meant.mark);
  authority_as_meant(node, meant);
  return after_change_of_authority(node);
}

FilesChanged retire_former_authority(const Node& node, const MeantAuthority& meant) {
  const std::string retired = node_files::with_former_retired(authority_as_meant(node, meant).certificate);
  must(node_files::rewrite({{node.settings.restapi.tls.cafile, retired}}));
  return after_change_of_authority(node);
}

// The certificates are issued again, because their files also carry the old CA's signature.
FilesChanged drop_former_authority(const Node& node, const MeantAuthority& meant) {
  node_files::Authority authority = authority_as_meant(node, meant);
  authority.certificate = node_files::without_former_authority(authority.certificate);
  install_authority(node, authority, {});
  return after_change_of_authority(node);
}

bool shows_certificate_of(const model::HostPort& pooler, const fs::path& authority) {
  return postgres::answers_login({{"host", pooler.host},
                                  {"port", std::to_string(pooler.port)},
                                  {"sslmode", "verify-ca"},
                                  {"sslrootcert", authority},
                                  {"user", "matriarch_probe"},
                                  {"dbname", "pgbouncer"},
                                  {"connect_timeout", "3"}});
}

// Only `route` knows which CA it has told a router to trust. The certificate that a PgBouncer presents can be checked.
Named ask_routers(const Node& node) {
  const std::string file = must(node_files::read_pem(node.settings.restapi.tls.cafile));
  const Scratch scratch;
  const fs::path present = scratch.path() / "authority.crt";
  must(system::write_atomically(present, node_files::present_authority(file)));
  Named behind;
  for (const model::Router& router : model::routers_in(node.settings.dynamic.document)) {
    if (router.authority != node_files::authority_mark(file) ||
        (router.is_pooler() && router.has_tls && !shows_certificate_of(router.address, present)))
      behind.names.push_back(router.name);
  }
  return behind;
}

}  // namespace

void describe_authority(const Node& node, MemberSecrets& told) {
  const model::Settings& settings = node.settings;
  const auto authority =
      settings.authority_keyfile.empty() ? node_files::Authority() : must(node_files::read_authority(settings));
  if (node_files::kind_of_authority(authority.certificate) == node_files::AuthorityKind::kForeign) {
    for (const node_files::UsedCertificate& one : certificates_with_ctl(settings))
      told.unrenewed.push_back("the key of your own certificate " + one.certfile);
    if (!authority.key.empty())
      told.unrenewed.push_back(fmt::format(
          "the key of your own CA, {}, and join tokens until they expire after an hour", settings.authority_keyfile));
    return;
  }
  told.authority = node_files::authority_mark(authority.certificate);
  told.has_former_authority = node_files::has_former_authority(authority.certificate);
  note_certificates(settings, authority, told);
  if (const std::string name = node_files::altered_by_hand(settings); !name.empty())
    told.obstacles.push_back(
        fmt::format("{0} was set with ALTER SYSTEM. First run on that member: ALTER SYSTEM RESET {0}", name));
  for (const std::string& file : other_authority_files(settings)) {
    if (mentions(node_files::read_pem(file).value_or(""), node_files::present_authority(authority.certificate)))
      told.obstacles.push_back(
          fmt::format("{} is a copy of the CA certificate: change the configuration to use {} instead", file,
                      settings.restapi.tls.cafile));
  }
}

// The store may be starting just now.
json::object call_own_store(const Node& node, const std::string& path) {
  boost::asio::io_context io;
  net::HttpClient client(io.get_executor(), net::UnixEndpoint{node.store_socket});
  std::string failure;
  for (auto wait = waiting(15s, 200ms); wait.again();) {
    const auto answer = net::result_of(io, client.request({.method = "POST", .target = path, .body = "{}"}, 30s));
    if (answer && answer->status == 200) return model::read_json_object(answer->body);
    if (answer && answer->status == 404)
      throw Failure("the member's embedded store is still running an older version: restart the service");
    failure = answer ? text_at(model::read_json_object(answer->body), "message") : answer.error().what;
  }
  throw Failure("request to the member's embedded store failed: " + failure);
}

std::vector<StepWork> authority_steps() {
  return {{step::kMakeAuthority, make_next_authority},   {step::kOfferAuthority, offer_next_authority},
          {step::kTakeAuthority, take_next_authority},   {step::kRetireAuthority, retire_former_authority},
          {step::kDropAuthority, drop_former_authority}, {step::kAskRouters, ask_routers}};
}

}  // namespace matriarch::operations
