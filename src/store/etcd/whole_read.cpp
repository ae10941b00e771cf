#include "store/etcd/whole_read.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "model/json_text.hpp"
#include "store/layout/records.hpp"

namespace matriarch::store::etcd {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;

// More than any cluster's own records take. An answer of this size holds other programs' data, and repeating it would
// load the store.
constexpr std::size_t kLarge = 2u << 20;

std::size_t size_of(const std::vector<KeyValue>& records) {
  std::size_t bytes = 0;
  for (const auto& record : records) bytes += record.value.size();
  return bytes;
}

}  // namespace

asio::awaitable<Outcome<WholeRead::Records>> WholeRead::read(Deadline deadline) {
  Outcome<Records> records;
  if (own_alone_)
    records = co_await read_own(deadline);
  else
    records = co_await read_everything(deadline);
  // An answer that was too large cannot be told from an unreachable store, so the next attempt uses the other method.
  if (!records && (records.error().was_silent || records.error().kind == Failure::Kind::kAmbiguous))
    own_alone_ = !own_alone_;
  if (records && !own_alone_) own_alone_ = size_of(records->all) > kLarge;
  co_return records;
}

asio::awaitable<Outcome<WholeRead::Records>> WholeRead::read_everything(Deadline deadline) {
  Request request{.path = "/kv/range", .body = model::write_json(range_of_prefix(prefix_)), .repeatable = true};
  const auto answer = co_await client_->call(std::move(request), deadline);
  if (!answer) co_return std::unexpected(answer.error());
  co_return Records{.all = key_values_of(*answer), .revision = header_of(*answer).revision};
}

// Two requests: the names, then the records. Repeated until both were answered at the same revision.
asio::awaitable<Outcome<WholeRead::Records>> WholeRead::read_own(Deadline deadline) {
  while (true) {
    json::object names = range_of_prefix(prefix_);
    names["keys_only"] = true;
    Request ask_names{.path = "/kv/range", .body = model::write_json(names), .repeatable = true};
    const auto listed = co_await client_->call(std::move(ask_names), deadline);
    if (!listed) co_return std::unexpected(listed.error());
    Transaction transaction;
    std::vector<std::string> strangers;
    for (const auto& key : key_values_of(*listed)) {
      const std::string name = key.key.substr(std::min(prefix_.size(), key.key.size()));
      if (layout::is_record(name))
        transaction.success.emplace_back(op_range(range(key.key)));
      else if (name != layout::kInvitations)
        strangers.push_back(name);
    }
    const std::size_t count = transaction.success.size();
    if (count == 0) co_return Records{.revision = header_of(*listed).revision};
    Request ask_records{
        .path = "/kv/txn", .body = model::write_json(std::move(transaction).body()), .repeatable = true};
    const auto answer = co_await client_->call(std::move(ask_records), deadline);
    if (!answer) co_return std::unexpected(answer.error());
    if (header_of(*answer).revision != header_of(*listed).revision) continue;
    Records records{.revision = header_of(*answer).revision};
    for (std::size_t i = 0; i < count; ++i) {
      for (auto& record : key_values_of(response_in(*answer, i, "response_range")))
        records.all.push_back(std::move(record));
    }
    tell_of(strangers);
    co_return records;
  }
}

void WholeRead::tell_of(const std::vector<std::string>& strangers) {
  if (strangers.empty() || std::exchange(has_told_, true)) return;
  client_->report(
      fmt::format("could not read all keys below {} in time; {} keys that do not belong to this cluster are skipped "
                  "from now on (the first is {}). Remove them from the store if they are large",
                  prefix_, strangers.size(), strangers.front()));
}

}  // namespace matriarch::store::etcd
