// Admits new nodes to the cluster: issues and redeems join tokens, and hands out certificate and configuration. Runs on
// the API's thread.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/json.hpp>
#include <functional>
#include <memory>
#include <string>

#include "model/observation.hpp"
#include "node/requests/own_commands.hpp"
#include "node_files/invitation.hpp"
#include "node_files/node_file.hpp"
#include "ports/board.hpp"
#include "ports/journal.hpp"
#include "rest/api.hpp"
#include "settings/local.hpp"
#include "store/etcd/client.hpp"

namespace matriarch::node {

class Admission {
 public:
  struct Services {
    boost::asio::any_io_executor executor;
    const ports::Board& board;
    ports::Journal& journal;
    std::function<model::WallTime()> wall_now;
    settings::LocalSource source;  // this node's configuration, from which the new node's is derived
    std::string run_directory;
    std::function<boost::asio::awaitable<boost::json::object>()> rehearsed;  // a model::Rehearsal
  };
  explicit Admission(Services services) : services_(std::move(services)) {}

  boost::asio::awaitable<rest::Answer> invite();
  boost::asio::awaitable<rest::Answer> admit(boost::json::object guest);

 private:
  using Change = std::function<model::Result<boost::json::object>(boost::json::object kept)>;
  // Applies `change` to the invitations in the store. Returns the refusal, or nothing if the change was made.
  boost::asio::awaitable<std::optional<rest::Answer>> change_invitations(const model::Settings& settings,
                                                                         Change change);
  model::Result<std::shared_ptr<store::etcd::Client>> client(const model::Settings& settings);
  // The member that the joining node replaces, or empty if it does not ask to replace one.
  boost::asio::awaitable<model::Result<std::string>> find_replaced(const boost::json::object& guest,
                                                                   const model::Cluster* cluster);
  boost::asio::awaitable<model::Result<std::string>> remove_member(std::string name, bool is_dry_run);
  // Without `longest_report`, removes the read-only role from that member.
  boost::asio::awaitable<model::Result<std::string>> note_read_only(std::string name,
                                                                    std::optional<model::Milliseconds> longest_report);
  boost::asio::awaitable<model::Result<boost::json::object>> note_second_site(
      model::Cluster cluster, node_files::Place place, std::shared_ptr<const model::Settings> settings,
      bool is_dry_run);

  Services services_;
  rest::RunCommand run_command_ = own_commands(services_.source);
  std::shared_ptr<store::etcd::Client> client_;
  decltype(model::Settings::store) client_made_for_;
  // Used if the store does not keep the invitations. Only this agent then accepts its tokens.
  boost::json::object own_invitations_;
};

}  // namespace matriarch::node
