// How a table is copied, and the statements for that.
#pragma once

#include <cstdint>

#include "operations/model/vocabulary.hpp"

namespace matriarch::operations::importing {

struct TableToCopy {
  std::string name;     // as SQL, and so are the
  std::string columns;  // which are not generated
  // At the source.
  std::uint64_t bytes = 0, index_bytes = 0;
  std::uint64_t heap_bytes = 0, block_size = 8192;  // without TOAST
  bool has_plain_types = false;                     // their binary form means the same in every cluster and version
  // In this cluster.
  bool is_referenced = false;  // by a foreign key, so it cannot be truncated
  bool has_computed_index = false;
  bool has_remains = false;  // of an earlier attempt
};

struct CopyPlan {
  // The transaction that empties the table and suspends its indexes. With one part it is that of the copy too.
  std::string preparation;
  Words readings;  // one for each part
  std::string writing;
};

// `source_version` is a server_version_num.
CopyPlan plan_copy(const TableToCopy& table, int jobs, int source_version);

}  // namespace matriarch::operations::importing
