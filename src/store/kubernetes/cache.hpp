// The cluster as lists and watches deliver it, overlaid with the answers to our own requests, so that a writer never
// sees an older view than its own write. No I/O; the clock is used only for the lock.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "model/cluster.hpp"
#include "store/kubernetes/node.hpp"
#include "store/kubernetes/records.hpp"

namespace matriarch::store::kubernetes {

class Cache {
 public:
  Cache(Names names, std::shared_ptr<Node> node) : names_(std::move(names)), node_(std::move(node)) {}

  bool is_loaded() const { return part(Kind::kPods).loaded && part(Kind::kObjects).loaded; }
  // Everything up to this version was delivered; a watch continues from here.
  std::int64_t complete_to(Kind kind) const { return part(kind).complete_to; }

  // Loads all objects from a list that was requested when complete_to() was `known_when_sent`. A version below that can
  // only mean that the store was restored or recreated, and then everything is replaced.
  void load(Kind kind, const List& list, std::int64_t known_when_sent);
  void apply(Kind kind, const WatchEvent& event);
  // From answers to requests of our own, which may lie ahead of the watch.
  void saw(Kind kind, const Object& object);
  void saw_absent(Kind kind, const std::string& name);

  const Object* find(Kind kind, std::string_view name) const;
  // The record as the snapshot has it. Several records share an object, so a record's version is the object's version
  // when this cache saw the record change last. Only /sync and /failover always have their objects' versions, because
  // an acquisition of the lease checks those.
  std::optional<layout::Record> record(std::string_view name) const;

  // Kubernetes sends no event when a lock expires. This hides the leader's record if the lock has expired; otherwise it
  // returns when the lock will expire.
  std::optional<Clock::time_point> judge_lock();
  // Null until both kinds were read. Parsed at most once for each change.
  ClusterPtr snapshot();
  // Counts the changes that matter to the cluster. The store's own version also grows with others' writes.
  std::uint64_t changes() const { return changes_; }

 private:
  struct Entry {
    Object object;
    layout::Records records;
  };
  struct Part {
    std::map<std::string, Entry, std::less<>> entries;
    std::int64_t complete_to = 0;
    bool loaded = false;
  };
  const Part& part(Kind kind) const { return parts_[static_cast<std::size_t>(kind)]; }
  Part& part(Kind kind) { return parts_[static_cast<std::size_t>(kind)]; }
  Entry entry_of(Kind kind, const Object& object, const Entry* before) const;
  static bool is_news(Kind kind, const Entry& before, const Entry& now);
  void changed();
  void put(Kind kind, const Object& object);
  bool is_abandoned(const Bootstrap& begun) const;
  layout::Records records() const;
  std::int64_t newest() const;

  Names names_;
  std::shared_ptr<Node> node_;
  std::array<Part, 2> parts_;
  bool lock_has_run_out_ = false;
  std::uint64_t changes_ = 0;
  bool is_outdated_ = true, went_back_ = false;
  ClusterPtr snapshot_;
};

}  // namespace matriarch::store::kubernetes
