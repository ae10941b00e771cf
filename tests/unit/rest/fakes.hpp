// The world around the API, made of what a test says.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <string>
#include <vector>

#include "model/json_text.hpp"
#include "ports/board.hpp"
#include "ports/journal.hpp"
#include "ports/peers.hpp"

namespace matriarch::rest {

struct FakeBoard : ports::Board {
  std::shared_ptr<const ports::Snapshot> snapshot;
  model::LeaseState state;
  void publish(std::shared_ptr<const ports::Snapshot> published) override { snapshot = std::move(published); }
  std::shared_ptr<const ports::Snapshot> latest() const override { return snapshot; }
  void publish_lease(model::LeaseState lease) override { state = lease; }
  model::LeaseState lease() const override { return state; }
};

struct FakeJournal : ports::Journal {
  std::vector<std::string> lines, events;
  void log(ports::Level level, std::string text) override {
    if (level != ports::Level::kDebug) lines.push_back(std::move(text));
  }
  void event(std::string kind, boost::json::object details) override { events.push_back(kind + " " + model::write_json(details)); }
};

struct FakePeers : ports::Peers {
  model::PeerStatus answer{.reachable = true};
  std::vector<std::string> asked;
  std::shared_ptr<void> probe(ports::PeerAddress, model::Milliseconds, std::function<void(Probe)>) override { return nullptr; }
  boost::asio::awaitable<void> poll(std::vector<ports::PeerAddress> members, model::Milliseconds,
                                    std::function<void(model::MemberName, model::PeerStatus)> on_answer,
                                    std::function<void(model::MemberName)>) override {
    for (const auto& member : members) {
      asked.push_back(member.name.text);
      on_answer(member.name, answer);
    }
    co_return;
  }
  boost::asio::awaitable<model::FailsafeRound> ask_failsafe(std::vector<ports::PeerAddress>, std::string, model::Milliseconds) override {
    co_return model::FailsafeRound{};
  }
  boost::asio::awaitable<bool> loses_large_packets(ports::PeerAddress, model::Milliseconds) override { co_return false; }
  boost::asio::awaitable<bool> another_answers(ports::PeerAddress, model::Milliseconds) override { co_return false; }
};

}  // namespace matriarch::rest
