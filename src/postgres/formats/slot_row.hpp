// A replication slot as pg_get_replication_slots() shows it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "model/postgres.hpp"

namespace matriarch::postgres {

struct SlotRow : model::PhysicalOrLogicalSlot {
  std::optional<std::uint32_t> catalog_xmin;
  std::string wal_status;  // "reserved", "lost", ...; empty before version 13
  bool synced = false;
  int active_pid = 0;
  model::Lsn requested;  // where its WAL sender was asked to go on; 0: it has none, or was left to choose
  bool has_new_consumer = false;  // it was left to choose, as by a subscription that has applied nothing yet
  bool operator==(const SlotRow&) const = default;
};

}  // namespace matriarch::postgres
