// Which configuration values anybody may see. This is an allow list: a name does not tell whether its value is a
// secret, so a setting that is not listed is treated as one.
#pragma once

#include <string_view>

namespace matriarch::model {

// `path` is dotted, in any case, and names a scalar or a list of scalars in a node's file or in the dynamic
// configuration: "ttl", "postgresql.parameters.work_mem", "postgresql.pg_hba", "postgresql.pg_hba.0".
bool is_harmless_setting(std::string_view path);

}  // namespace matriarch::model
