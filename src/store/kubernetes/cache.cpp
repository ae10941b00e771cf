#include "store/kubernetes/cache.hpp"

#include <algorithm>
#include <utility>

#include "store/layout/read.hpp"

namespace matriarch::store::kubernetes {

void Cache::load(Kind kind, const List& list, std::int64_t known_when_sent) {
  Part& known = part(kind);
  const bool went_back = list.version < known_when_sent;
  if (known.loaded && !went_back && list.version < known.complete_to) return;  // the watch was faster than the answer
  const auto before = std::exchange(known.entries, {});
  for (const Object& object : list.items) {
    const auto old = went_back ? before.end() : before.find(object.name);
    known.entries.emplace(object.name, entry_of(kind, object, old == before.end() ? nullptr : &old->second));
  }
  // What we wrote after the list was made.
  for (const auto& [name, entry] : before) {
    if (!went_back && entry.object.version > list.version) known.entries.insert_or_assign(name, entry);
  }
  const auto is_same = [&](const auto& old, const auto& now) {
    return old.first == now.first && !is_news(kind, old.second, now.second);
  };
  if (!known.loaded || went_back || !std::ranges::equal(before, known.entries, is_same)) changed();
  known.complete_to = list.version;
  known.loaded = true;
  is_outdated_ = true;
  went_back_ = went_back_ || went_back;
  if (const auto* leader = find(Kind::kObjects, names_.leader)) node_->lock.saw(lock_in(*leader));
}

void Cache::apply(Kind kind, const WatchEvent& event) {
  Part& known = part(kind);
  if (event.object.version <= known.complete_to) return;
  known.complete_to = event.object.version;
  if (event.kind == WatchEvent::Kind::kChanged) return put(kind, event.object);
  const auto found = known.entries.find(event.object.name);
  if (event.kind != WatchEvent::Kind::kDeleted || found == known.entries.end()) return;
  if (found->second.object.version > event.object.version) return;  // we have recreated it since
  known.entries.erase(found);
  changed();
}

void Cache::saw(Kind kind, const Object& object) {
  if (part(kind).loaded && object.version > complete_to(kind)) put(kind, object);
}

void Cache::saw_absent(Kind kind, const std::string& name) {
  if (part(kind).entries.erase(name) > 0) changed();
}

void Cache::put(Kind kind, const Object& object) {
  Part& known = part(kind);
  const auto found = known.entries.find(object.name);
  if (found != known.entries.end() && found->second.object.version >= object.version) return;
  auto entry = entry_of(kind, object, found == known.entries.end() ? nullptr : &found->second);
  if (kind == Kind::kObjects && object.name == names_.leader) node_->lock.saw(lock_in(object));
  if (found == known.entries.end() || is_news(kind, found->second, entry)) changed();
  known.entries.insert_or_assign(object.name, std::move(entry));
}

// A renewal changes no record, so no subscriber has to be told.
bool Cache::is_news(Kind kind, const Entry& before, const Entry& now) {
  if (before.records != now.records) return true;
  return kind == Kind::kPods &&
         (before.object.annotations != now.object.annotations || before.object.labels != now.object.labels);
}

void Cache::changed() {
  is_outdated_ = true;
  ++changes_;
}

Cache::Entry Cache::entry_of(Kind kind, const Object& object, const Entry* before) const {
  Entry entry{.object = object, .records = kind == Kind::kPods ? member_in(object) : records_in(object, names_)};
  if (before == nullptr) return entry;
  for (auto& [name, record] : entry.records) {
    if (name == layout::kSync || name == layout::kFailover) continue;
    const auto old = before->records.find(name);
    const bool is_same =
        old != before->records.end() && old->second.value == record.value && old->second.session == record.session;
    if (is_same) record.mod_revision = old->second.mod_revision;
  }
  return entry;
}

const Object* Cache::find(Kind kind, std::string_view name) const {
  const auto found = part(kind).entries.find(name);
  return found == part(kind).entries.end() ? nullptr : &found->second.object;
}

bool Cache::is_abandoned(const Bootstrap& begun) const {
  const auto* pod = find(Kind::kPods, begun.pod);
  const auto* session = pod ? pod->annotation(kSession) : nullptr;
  return session == nullptr || number_in(*session) != begun.session;
}

layout::Records Cache::records() const {
  layout::Records all;
  for (const Part& known : parts_) {
    for (const auto& [name, entry] : known.entries) all.insert(entry.records.begin(), entry.records.end());
  }
  if (lock_has_run_out_) all.erase(std::string(layout::kLeader));
  const auto* config = find(Kind::kObjects, names_.config);
  const auto begun = config ? bootstrap_in(*config) : std::nullopt;
  if (begun && is_abandoned(*begun)) all.erase(std::string(layout::kInitialize));
  return all;
}

std::optional<layout::Record> Cache::record(std::string_view name) const {
  const auto all = records();
  const auto found = all.find(name);
  return found == all.end() ? std::nullopt : std::optional(found->second);
}

std::optional<Clock::time_point> Cache::judge_lock() {
  const auto* leader = find(Kind::kObjects, names_.leader);
  const Lock lock = leader ? lock_in(*leader) : Lock{};
  const auto end = lock.leader.empty() ? std::nullopt : node_->lock.end_of(lock);
  const bool has_run_out = end && Clock::now() >= *end;
  if (std::exchange(lock_has_run_out_, has_run_out) != has_run_out) changed();
  return has_run_out ? std::nullopt : end;
}

std::int64_t Cache::newest() const {
  std::int64_t version = 0;
  for (const Part& known : parts_) {
    version = std::max(version, known.complete_to);
    for (const auto& [name, entry] : known.entries) version = std::max(version, entry.object.version);
  }
  return version;
}

ClusterPtr Cache::snapshot() {
  if (!is_loaded()) return nullptr;
  if (std::exchange(is_outdated_, false)) {
    const auto* before = std::exchange(went_back_, false) ? nullptr : snapshot_.get();
    snapshot_ = std::make_shared<const model::Cluster>(layout::read_cluster(records(), Revision{newest()}, before));
  }
  return snapshot_;
}

}  // namespace matriarch::store::kubernetes
