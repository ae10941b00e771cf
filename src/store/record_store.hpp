// The writes of ports::Store, once for all kinds of store: each becomes a Change of one key, with its conditions. An
// adapter only has to carry out a Change.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "store/adapter.hpp"
#include "store/layout/records.hpp"

namespace matriarch::store {

// One record to be set (value) or removed (no value).
struct Change {
  std::string name;  // below the cluster's prefix
  std::optional<std::string> value = {};
  std::int64_t session = 0;                       // the record vanishes with this session; 0: never
  std::optional<Revision> expected = {};          // its required version; 0: it must not exist
  std::optional<MemberName> led_by = {};          // the leader key must carry this name
  std::optional<std::string> legacy_optime = {};  // for "optime/leader", in the same write
};

class RecordStore : public ports::Store {
 public:
  using Written = AsyncResult<Revision>;

  RecordStore() = default;
  RecordStore(const RecordStore&) = delete;
  RecordStore& operator=(const RecordStore&) = delete;

  Written create_initialize(std::string text, SessionToken session, Milliseconds timeout) final;
  Written set_initialize(std::string system_id, Milliseconds timeout) final;
  Written cancel_initialize(Milliseconds timeout) final;
  Written write_config(boost::json::object document, std::optional<Revision> expected, Milliseconds timeout) final;
  Written publish_member(MemberName name, boost::json::object document, SessionToken session,
                         Milliseconds timeout) final;
  Written write_status(model::StatusKey status, MemberName leader, Milliseconds timeout) final;
  Written write_failsafe(std::map<MemberName, std::string> members, MemberName leader, Milliseconds timeout) final;
  Written write_sync(model::WriteSync write, Milliseconds timeout) final;
  Written delete_sync(Revision expected, Milliseconds timeout) final;
  Written write_failover(boost::json::object document, std::optional<Revision> expected, Milliseconds timeout) final;
  Written write_history(std::vector<model::HistoryLine> lines, Milliseconds timeout) final;
  Written claim_timeline(model::Timeline timeline, MemberName leader, Milliseconds timeout) final;
  Written write_roster(model::Roster roster, Milliseconds timeout) final;
  Written write_ledger(model::Ledger::Kind kind, model::Ledger ledger, Milliseconds timeout) final;
  Written begin_anew(std::string system_id, Milliseconds timeout) final;
  AsyncResult<void> copy_records(ClusterPtr from, Milliseconds timeout) final;
  Written replace_initialize(std::string text, Revision expected, Milliseconds timeout) final;

  // Sends a write of the kind that acquires the leader key, built so that it changes nothing. kRejected: the store
  // would refuse the real write, for lack of space or permissions.
  using Rehearsed = AsyncResult<void>;
  virtual Rehearsed rehearse_write(Milliseconds timeout) = 0;

 protected:
  // What the store held when a condition of a change did not hold.
  struct Found {
    std::optional<layout::Record> present = {};  // the record that was to be changed
    std::optional<layout::Record> leader = {};
    std::int64_t revision = 0;  // of the whole store
  };
  // Returns kConflict, with the reason. But if an earlier answer was lost (`may_be_ours`) and the record is as wanted,
  // that attempt has made the change, and its revision is returned.
  static StoreResult<Revision> not_made(const Change& change, const Found& found, bool may_be_ours);
  // The result of a removal, from the read that followed it. For stores whose answer to a removal has no revision.
  static StoreResult<Revision> after_removal(const Change& change, const StoreResult<ClusterPtr>& read);
  // The result of delete_cluster(), from the read that followed it to empty the view.
  static StoreResult<void> after_deletion(const StoreResult<ClusterPtr>& read);

 private:
  // Checks the conditions and writes, in one transaction where the store has them. After a conflict the view is up to
  // date.
  virtual Written make(Change change, Milliseconds timeout) = 0;
};

}  // namespace matriarch::store
