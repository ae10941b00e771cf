#include "postgres/files/site_files.hpp"

#include "postgres/files/server_state.hpp"

namespace matriarch::postgres {

bool is_file_of_site(std::string_view name) {
  constexpr std::array kConfiguration{"postgresql.conf", "postgresql.base.conf", "postgresql.auto.conf", "pg_hba.conf",
                                      "pg_ident.conf",   "pg_hosts.conf",        "recovery.conf"};
  constexpr std::array kOfOthers{
      "patroni.dynamic.json", "lost+found", ".clone",        ".pg_wal",       ".recovered", ".restoring",
      ".restoring-links",     "cstore_fdw", "orioledb_data", "orioledb_undo", "pg_tde"};
  const std::string_view original = name.ends_with(".backup") ? name.substr(0, name.rfind('.')) : name;
  return !is_server_state(name) && std::ranges::count(kConfiguration, original) == 0 &&
         std::ranges::count(kOfOthers, name) == 0 && !name.starts_with("pgsql_tmp") && !name.starts_with(".s.PGSQL.");
}

}  // namespace matriarch::postgres
