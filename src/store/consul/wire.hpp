// Consul's messages: transactions, and keys as it lists them. Pure; reading is tolerant, so that any answer yields a
// value.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/adapter.hpp"
#include "store/key_value.hpp"

namespace matriarch::store::consul {

inline constexpr std::size_t kLargestAnswer = 64u << 20;  // others may keep data below the same prefix

// The number by which other modules know a session: the first 63 bits of its UUID. 0 for no session.
std::int64_t number_of_session(std::string_view uuid);

// The operations of PUT /v1/txn, which happen together or not at all.
boost::json::object check_absent(std::string_view key);
boost::json::object check_version(std::string_view key, std::int64_t version);
// check_absent() for version 0, else check_version().
boost::json::object check_key(std::string_view key, std::int64_t version);
// Keeps the session that the key has.
boost::json::object set_key(std::string_view key, std::string_view value);
// The key vanishes with the session. Fails while another session has it.
boost::json::object lock_key(std::string_view key, std::string_view value, std::string_view session);
boost::json::object remove_key(std::string_view key);

struct Committed {
  std::vector<KeyValue> keys;  // as each operation left or found its key, without values
  std::string error;           // the condition that failed, so that nothing was done; empty: all was done
  // An earlier answer was lost. The transaction may have been done then, which may be why a condition fails now.
  bool was_repeated = false;

  // The key after the transaction. Null if it was removed, or if nothing was done.
  const KeyValue* find(std::string_view key) const;
};
// A session that is gone, or a permission that is missing, is an error.
StoreResult<Committed> committed(std::string_view body);

// "Invalid Session TTL '5000000000', must be between [10s=24h0m0s]" -> 10 s; nothing for another text.
std::optional<Milliseconds> shortest_session_in(std::string_view refusal);

// From the answer to PUT /v1/session/renew/...
std::optional<Milliseconds> ttl_of_session_in(std::string_view body);
// The UUID in the answer to GET /v1/kv/KEY; empty: it has none.
std::string session_of_key_in(std::string_view body);

// The answer to GET /v1/kv/...; nothing when it is no list.
std::optional<std::vector<KeyValue>> keys_in(std::string_view body);

// The error that an unexpected HTTP status stands for.
StoreError error_of(unsigned status, std::string_view body);

}  // namespace matriarch::store::consul
