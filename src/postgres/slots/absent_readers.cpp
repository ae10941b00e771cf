#include "postgres/slots/absent_readers.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "postgres/formats/local_address.hpp"
#include "postgres/formats/member_names.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {
namespace {

// No function clears a slot's xmin, and a new slot would lack the WAL. So this does what a standby does when its
// feedback is switched off: the manual, "Streaming Replication Protocol", "Hot standby feedback message".
asio::awaitable<QueryResult<void>> clear_xmin(LocalServer& local, std::string slot) {
  constexpr std::size_t kTimeAndTwoIdsWithEpochs = 24;
  const Deadline deadline = local.tool_deadline();
  const auto opened =
      co_await Connection::open(local_replication_conninfo(*local.settings, local.postmaster.file), deadline);
  if (!opened) co_return std::unexpected(opened.error());
  Connection& sender = **opened;
  const auto identity = co_await sender.query("IDENTIFY_SYSTEM", deadline);
  if (!identity) co_return std::unexpected(identity.error());
  const std::string end_of_wal = identity->at(0).at(2).value_or("");
  auto done = co_await sender.begin_copy(
      fmt::format("START_REPLICATION SLOT {} PHYSICAL {}", sender.identifier(slot), end_of_wal), deadline);
  if (done) done = co_await sender.write_copy('h' + std::string(kTimeAndTwoIdsWithEpochs, '\0'), deadline);
  if (done) done = co_await sender.write_copy("", deadline);
  // When the sender ends its own stream, it has read ours.
  while (done) {
    const auto more = co_await sender.read_copy(deadline);
    if (!more) co_return std::unexpected(more.error());
    if (more->empty()) break;
  }
  co_return done;
}

}  // namespace

asio::awaitable<void> AbsentReaders::free_vacuum(LocalServer& local) {
  const auto before = std::exchange(holds_back_since_, {});
  const auto settings = local.settings;
  for (const auto& [name, longest_report] : settings->dynamic.read_only) {
    const auto holds_back = [slot = model::slot_name_of(name)](const SlotRow& row) {
      return row.name == slot && !row.logical && !row.active && row.has_xmin;
    };
    if (!local.observed.status || std::ranges::none_of(local.observed.status->slots, holds_back)) continue;
    const model::Instant since = before.contains(name) ? before.at(name) : boot_now();
    if (boot_now() < since + longest_report) {
      holds_back_since_[name] = since;
      continue;
    }
    const auto cleared = co_await clear_xmin(local, model::slot_name_of(name));
    if (cleared)
      local.info(fmt::format("{} is not streaming, so vacuum no longer keeps rows for its reports", name));
    else
      local.warn(fmt::format("could not clear the xmin of the slot of {}, which still holds back vacuum: {}", name,
                             cleared.error().what));
  }
}

}  // namespace matriarch::postgres
