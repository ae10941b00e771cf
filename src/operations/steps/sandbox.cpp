#include "operations/steps/sandbox.hpp"

#include "operations/steps/node.hpp"

namespace matriarch::operations {

Sandbox::Sandbox(Session& session, const std::string& role) : session_(session) {
  session_.ask(fmt::format(R"(CREATE SCHEMA matriarch_sandbox;
CREATE FUNCTION matriarch_sandbox.run() RETURNS boolean LANGUAGE plpgsql
  AS $$BEGIN EXECUTE pg_catalog.current_setting('matriarch_sandbox.statements'); RETURN true; END$$;
GRANT EXECUTE ON FUNCTION matriarch_sandbox.run() TO {0};
CREATE MATERIALIZED VIEW matriarch_sandbox.sandbox AS SELECT matriarch_sandbox.run() WITH NO DATA;
ALTER MATERIALIZED VIEW matriarch_sandbox.sandbox OWNER TO {0})",
                           role));
}

void Sandbox::run(const std::string& statements) {
  session_.run_with("SELECT set_config('matriarch_sandbox.statements', $1, true) IS NULL", statements, 10min);
  session_.ask("REFRESH MATERIALIZED VIEW matriarch_sandbox.sandbox", kLongestStep);
}

void Sandbox::close() {
  session_.ask(R"(DROP MATERIALIZED VIEW matriarch_sandbox.sandbox; DROP FUNCTION matriarch_sandbox.run();
DROP SCHEMA matriarch_sandbox)");
}

}  // namespace matriarch::operations
