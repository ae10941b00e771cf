// How a table is copied, and the statements for that.
#pragma once

#include <cstdint>

#include "operations/model/vocabulary.hpp"

namespace matriarch::operations::importing {

struct TableToCopy {
  std::string name;     // quoted for SQL
  std::string columns;  // quoted for SQL, without generated columns
  // At the source.
  std::uint64_t bytes = 0, index_bytes = 0;
  std::uint64_t heap_bytes = 0, block_size = 8192;  // without TOAST
  // the binary format of all its types is the same in every cluster and version
  bool has_plain_types = false;
  // In this cluster.
  bool is_referenced = false;  // by a foreign key, so it cannot be truncated
  bool has_computed_index = false;
  bool has_remains = false;  // rows left by an earlier attempt
};

struct CopyPlan {
  // The transaction that empties the table and suspends its indexes. If there is only one part, the copy runs in the
  // same transaction.
  std::string preparation;
  Words readings;  // one for each part
  std::string writing;
};

// `source_version` is a server_version_num.
CopyPlan plan_copy(const TableToCopy& table, int jobs, int source_version);

}  // namespace matriarch::operations::importing
