// A cluster's keys as one read of etcd's API 2 shows them. Pure.
//
// That API has a ttl for each key, and no sessions. So each of our keys has a companion note, `matriarch/owners/NAME`,
// that names its session. The note counts only for the key that it was written for.
#pragma once

#include <boost/json.hpp>
#include <map>
#include <optional>
#include <vector>

#include "store/key_value.hpp"

namespace matriarch::store::etcd2 {

// Stands for the session of a key that has a ttl and no note, as Patroni's keys do.
inline constexpr std::int64_t kForeignSession = 1;

std::string owner_key(std::string_view name);
std::string owner_note(const KeyValue& key, std::int64_t session);

class Tree {
 public:
  // From any answer that has a "node": that of a read, or of a write.
  Tree(const boost::json::object& answer, std::string_view prefix);

  std::int64_t index() const { return index_; }
  // As it is stored, by its name below the prefix. An absent one has the version 0.
  KeyValue stored(std::string_view name) const;
  // Like stored(), with the session from its note. The leader key gets the version of its acquisition, because each
  // renewal changes the stored version.
  KeyValue record(std::string_view name) const;
  std::vector<KeyValue> records() const;

 private:
  std::int64_t index_;
  std::map<std::string, KeyValue, std::less<>> keys_;
};

}  // namespace matriarch::store::etcd2
