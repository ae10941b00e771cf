#include "operations/steps/table/sandbox.hpp"

#include "operations/steps/node.hpp"

namespace matriarch::operations::one_table {

Sandbox::Sandbox(Session& session, const std::string& role) : session_(session) {
  session_.ask(fmt::format(R"(CREATE SCHEMA matriarch_restore;
CREATE FUNCTION matriarch_restore.run() RETURNS boolean LANGUAGE plpgsql
  AS $$BEGIN EXECUTE pg_catalog.current_setting('matriarch_restore.statements'); RETURN true; END$$;
GRANT EXECUTE ON FUNCTION matriarch_restore.run() TO {0};
CREATE MATERIALIZED VIEW matriarch_restore.sandbox AS SELECT matriarch_restore.run() WITH NO DATA;
ALTER MATERIALIZED VIEW matriarch_restore.sandbox OWNER TO {0})",
                           role));
}

void Sandbox::run(const std::string& statements) {
  session_.run_with("SELECT set_config('matriarch_restore.statements', $1, true) IS NULL", statements, 10min);
  session_.ask("REFRESH MATERIALIZED VIEW matriarch_restore.sandbox", kLongestStep);
}

void Sandbox::close() {
  session_.ask(R"(DROP MATERIALIZED VIEW matriarch_restore.sandbox; DROP FUNCTION matriarch_restore.run();
DROP SCHEMA matriarch_restore)");
}

}  // namespace matriarch::operations::one_table
