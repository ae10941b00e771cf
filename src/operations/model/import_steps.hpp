// The steps of an import. Each runs on the current primary, and works on both sides.
#pragma once

#include "model/import_route.hpp"
#include "model/json_fields.hpp"
#include "operations/model/step.hpp"

namespace matriarch::operations {

// The target is this cluster.
BOOST_DEFINE_ENUM_CLASS(Side, kSource, kTarget)

inline Side other(Side side) {
  return side == Side::kSource ? Side::kTarget : Side::kSource;
}
inline const char* title_of(Side side) {
  return side == Side::kSource ? "the source" : "this cluster";
}

// What the operator has requested, completed by the check.
struct ImportPlan {
  std::string source;  // its connection string, without the password
  Words databases;
  Words left_out;   // roles of the source that are created by name only, without LOGIN or privileges
  Words own_roles;  // of this cluster: they are neither copied nor compared
  bool allows_full_identity = false;
  int source_version = 0;
  bool is_superuser = false;  // at the source
  bool has_way_back = false;
  bool is_cluster = false;  // the source is a Matriarch cluster, which has made a SourceOffer
  bool takes_all = false;   // the operator has named no databases
  Words may_stay;           // the roles in `left_out` that the operator named; their sessions do not block a cutover
  Texts settings;           // of the source's server, which this cluster adopts
  // Encrypts the SourceOffer. The offer is in the cluster's data and this key is in the store, so neither a backup nor
  // the store reveals the password. If empty, the offer is not encrypted.
  std::string key;
  int jobs = 4;                      // how many tables are read, or indexes built, at a time
  Words trusted_roles = {};          // their functions may run as a superuser
  bool keeps_hba = false;            // the operator wants pg_hba neither copied nor compared
  bool reads_hba = false;            // the source lets us read its pg_hba
  bool has_unlimited_slots = false;  // the source has no max_slot_wal_keep_size

  bool compares_hba() const { return reads_hba && !keeps_hba; }
};
BOOST_DESCRIBE_STRUCT(ImportPlan, (),
                      (source, databases, left_out, own_roles, allows_full_identity, source_version, is_superuser,
                       has_way_back, is_cluster, takes_all, may_stay, settings, key, jobs, trusted_roles, keeps_hba,
                       reads_hba, has_unlimited_slots))

// The slot of the database with that index has this name on both sides.
inline std::string import_slot(std::size_t index) {
  return fmt::format("matriarch_import_{}", index + 1);
}

// A patch for a cluster's dynamic configuration that makes the import's slots permanent, or removes them.
inline json::object slots_patch(const ImportPlan& plan, const json::object& dynamic, bool are_wanted) {
  json::object slots;
  for (const std::string& database : plan.databases) {
    json::value& slot = slots[import_slot(slots.size())];
    if (are_wanted) slot = {{"type", "logical"}, {"database", database}, {"plugin", "pgoutput"}};
  }
  const auto is_ours = [&](const json::key_value_pair& slot) { return slots.contains(slot.key()); };
  if (!are_wanted && std::ranges::all_of(model::object_at(dynamic, "slots"), is_ours)) return {{"slots", nullptr}};
  return {{"slots", slots}};
}

// The credentials for the source, which are never in the record. Only the password is set unless the source is a
// Matriarch cluster.
struct SourceOffer {
  std::string password;
  model::ClusterAddress cluster = {};
  std::string superuser = {}, database = {}, api_user = {}, api_password = {};
  bool has_tls = false;
  Words poolers = {};  // HOST:PORT
  std::string console_user = {}, console_password = {};
};
BOOST_DESCRIBE_STRUCT(SourceOffer, (),
                      (password, cluster, superuser, database, api_user, api_password, has_tls, poolers, console_user,
                       console_password))

struct ImportOrder : ImportPlan {
  std::string id;
  // Increases from row to row. Each side keeps the highest epoch that it has seen, and rejects a step with a lower one,
  // because a step may still be running on a member that has been replaced.
  std::int64_t epoch = 0;
  Side open = Side::kSource;
  model::ClusterAddress cluster;  // this cluster
  std::string offer;              // a SourceOffer as JSON; only until this cluster has saved it
  std::string proof;              // see Comparison
  std::string move_clients;       // the user's command
  bool without_source = false;
  Words without_standbys = {};  // of the writable side, by name or address; the cutover does not wait for them
  Words copy_anew = {};         // as DATABASE.SCHEMA.TABLE
};
BOOST_DESCRIBE_STRUCT(ImportOrder, (ImportPlan),
                      (id, epoch, open, cluster, offer, proof, move_clients, without_source, without_standbys,
                       copy_anew))

struct ImportFindings {
  ImportPlan plan;
  Words obstacles, losses;
  Words changes;  // all that will be done to the source
  Words notes;
};
BOOST_DESCRIBE_STRUCT(ImportFindings, (), (plan, obstacles, losses, changes, notes))

struct Comparison {
  Words differences;
  // If there are no differences: a fingerprint of both servers and their definitions. The comparison is valid while the
  // fingerprint is unchanged.
  std::string proof;
  std::string summary;
};
BOOST_DESCRIBE_STRUCT(Comparison, (), (differences, proof, summary))

struct ProofState {
  bool is_void = false;
};
BOOST_DESCRIBE_STRUCT(ProofState, (), (is_void))

struct Replication {
  std::uint64_t behind = 0;      // bytes of WAL that the inactive side has not acknowledged
  std::uint64_t kept_wal = 0;    // on the source, for our slots
  std::uint64_t new_tables = 0;  // of the writable side, which are not published
  std::string trouble;
  Words strayed;  // databases that were written to on the inactive side
};
BOOST_DESCRIBE_STRUCT(Replication, (), (behind, kept_wal, new_tables, trouble, strayed))

struct Remarks {
  Words lines;
};
BOOST_DESCRIBE_STRUCT(Remarks, (), (lines))

// Lines that may have secrets, and so never go into the record.
struct AccessFiles {
  Words pg_hba = {}, pg_hba_replica = {}, pg_ident = {};
};
BOOST_DESCRIBE_STRUCT(AccessFiles, (), (pg_hba, pg_hba_replica, pg_ident))

namespace step {

inline constexpr Step<ImportOrder, ImportFindings> kCheckImport{"check-import", Guard::kOnFiles};
inline constexpr Step<ImportOrder, Remarks> kCheckMemberForImport{"check-member-for-import", Guard::kOnFiles};
inline constexpr Step<ImportOrder> kKeepSourcePassword{"keep-source-password", Guard::kOfOperation};
inline constexpr Step<ImportOrder> kCopyDefinitions{"copy-definitions", Guard::kOfOperation};
inline constexpr Step<ImportOrder, AccessFiles> kReadSourceHba{"read-source-hba", Guard::kOfOperation};
inline constexpr Step<ImportOrder, Remarks> kCompareHba{"compare-hba", Guard::kOfOperation};
inline constexpr Step<ImportOrder, Remarks> kPublish{"publish", Guard::kOfOperation};
inline constexpr Step<ImportOrder> kCopyRows{"copy-rows", Guard::kOfOperation};
inline constexpr Step<ImportOrder> kAnalyzeImport{"analyze-import", Guard::kOfOperation};
inline constexpr Step<ImportOrder, Remarks> kMakeImportSlots{"make-import-slots", Guard::kOfOperation};
inline constexpr Step<ImportOrder> kTryWayBack{"try-way-back", Guard::kOfOperation};
inline constexpr Step<ImportOrder, Replication> kWatchImport{"watch-import", Guard::kOfOperation};
inline constexpr Step<ImportOrder> kListPoolers{"list-poolers-of-source", Guard::kOfOperation};
inline constexpr Step<ImportOrder> kUnlistPoolers{"unlist-poolers-of-source", Guard::kOfOperation};
inline constexpr Step<ImportOrder, Comparison> kCompareSides{"compare-sides", Guard::kOfOperation};
inline constexpr Step<ImportOrder, ProofState> kCatchUp{"catch-up", Guard::kOfOperation};
inline constexpr Step<ImportOrder, ProofState> kCloseSide{"close-side", Guard::kOfOperation};
inline constexpr Step<ImportOrder> kMoveClients{"move-clients", Guard::kOfOperation};
inline constexpr Step<ImportOrder> kOpenSide{"open-side", Guard::kOfOperation};
inline constexpr Step<ImportOrder> kTurnReplication{"turn-replication", Guard::kOfOperation};
inline constexpr Step<ImportOrder> kFollowOnceMore{"follow-once-more", Guard::kOfOperation};
inline constexpr Step<ImportOrder> kUnsubscribe{"unsubscribe", Guard::kOfOperation};
inline constexpr Step<ImportOrder, Remarks> kLeaveSides{"leave-sides", Guard::kOfOperation};
inline constexpr Step<ImportOrder> kDiscardCopy{"discard-copy", Guard::kOfOperation};
inline constexpr Step<ImportOrder> kForgetImport{"forget-import", Guard::kOfOperation};

}  // namespace step
}  // namespace matriarch::operations
