#include "node/stores/second_store.hpp"

#include <boost/asio/co_spawn.hpp>
#include <filesystem>

#include "agent/unexpected.hpp"
#include "system/file.hpp"

namespace matriarch::node {

namespace asio = boost::asio;
using ports::Level;

namespace {

std::string left_behind(const std::filesystem::path& path, const std::error_code& cause) {
  return fmt::format("store move: could not remove {}: {}. Remove it before the next move", path.string(),
                     cause.message());
}

}  // namespace

SecondStore::SecondStore(const Configuration& configuration, StorePlace place, agent::World world, agent::Agent& agent,
                         runtime::GuardedPostmaster& guardian, runtime::Journal& journal)
    : configuration_(configuration),
      place_(std::move(place)),
      world_(world),
      agent_(agent),
      guardian_(guardian),
      journal_(journal) {
  follow_configuration();
}

void SecondStore::follow_configuration() {
  const auto next = configuration_.next();
  if (mover_ && (!next || next->store != next_->store || next->dynamic.timing != next_->dynamic.timing))
    mover_->call_off();
  has_news_ = true;
  if (!std::exchange(is_running_, true)) asio::co_spawn(place_.records, run(), agent::EndsTheAgent{});
}

asio::awaitable<void> SecondStore::run() {
  while (std::exchange(has_news_, false)) {
    co_await run_or_end_embedded_store();
    if (configuration_.next()) co_await follow_move();
  }
  is_running_ = false;
}

asio::awaitable<void> SecondStore::run_or_end_embedded_store() {
  const bool has_two = !configuration_.other_store_section().empty();
  std::error_code failed;
  if (!has_two) std::filesystem::remove(moved_note(place_.run_directory), failed);
  if (failed) journal_.log(Level::kError, left_behind(moved_note(place_.run_directory), failed));
  const auto before = std::exchange(embedded_, configuration_.with_embedded_store());
  if (configuration_.settings()->uses_embedded_store() || !before == !embedded_) co_return;
  const auto told = co_await guardian_.want_store(embedded_ != nullptr);
  if (!told) journal_.log(Level::kError, "store move: " + told.error());
  if (!told || embedded_) co_return;
  // The members and the secret in this directory would obstruct a later move back to the embedded store.
  const std::string& directory = std::get<model::EmbeddedStoreSettings>(before->store).data_dir;
  const std::string aside =
      fmt::format("{}.unused-{}", directory, world_.clock.wall_now().time_since_epoch() / std::chrono::seconds(1));
  std::filesystem::rename(directory, aside, failed);
  if (failed) co_return journal_.log(Level::kError, left_behind(directory, failed));
  journal_.log(Level::kInfo, fmt::format("the embedded store has stopped: {} can be deleted", aside));
}

asio::awaitable<void> SecondStore::follow_move() {
  const auto before = std::exchange(next_, configuration_.next());
  const std::string section = configuration_.other_store_section();
  if (!before || before->store != next_->store) {
    auto opened = open_store(*next_, place_);
    if (!opened) {
      next_.reset();
      co_return journal_.log(Level::kError, "store move: " + opened.error());
    }
    opened_.push_back(std::move(*opened));
  }
  mover_.emplace(
      place_.records, world_, agent_, [this] { return configuration_.settings(); },
      agent::NextStore{opened_.back()->records(), opened_.back()->leases(), place_.leases, next_->dynamic.timing});
  std::function<std::string()> enter = [this, section] { return enter_next_store(section); };
  const bool keeper_has_left = co_await mover_->run(std::move(enter));
  mover_.reset();
  if (keeper_has_left) begin_anew("the old store was reopened");
}

std::string SecondStore::enter_next_store(const std::string& section) {
  const auto noted = system::write_atomically(moved_note(place_.run_directory), section);
  if (!noted) return "this member cannot switch to the new store: " + noted.error().message();
  journal_.event("store_moved", {{"to", section}});
  begin_anew("the cluster has moved to " + section);
}

// The guardian starts the next agent at once, whose rules remember no revision of another store. PostgreSQL keeps
// running.
void SecondStore::begin_anew(const std::string& why) {
  journal_.log(Level::kInfo, why + ": restarting the agent to use that store");
  journal_.finish(std::chrono::milliseconds(50));
  std::_Exit(0);
}

}  // namespace matriarch::node
