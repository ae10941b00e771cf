// Loads rows into a new table unchanged, and not as its constraints and expressions would check or compute them now.
//
// A CHECK may depend on the time or on other rows, the function of a generated column may have been replaced, and old
// rows need not satisfy a domain's NOT VALID constraint. No statement suspends these, so the catalogs are changed
// temporarily. No other session sees the table yet, and a failure rolls everything back.
#pragma once

#include "operations/steps/sandbox.hpp"
#include "operations/steps/table/original.hpp"

namespace matriarch::operations::one_table {

// While `work` runs, the table has no CHECK, generated column or partition bound, nor a domain with a NOT VALID
// constraint. REQUIRES: the session's open transaction has created the table.
void without_rules(Session& living, const std::string& table, const std::function<void()>& work);
// Throws Failure if a row lies outside the bound of its partition. `prelude` is run in the sandbox before the check.
void require_bounds(Session& living, Sandbox& sandbox, const Original& original, const std::string& prelude);
// Lets COPY read the stored generated columns of those tables, in a transaction that is never committed.
void open_generated_columns(Session& copy, const std::string& tables);

// COPY cannot run in the sandbox, so the rows first land in a table whose types run no user-defined code.
struct Landing {
  Words columns;  // with their types
  Words types;    // the OIDs of those types
  Words values;   // the expressions that are inserted into the real table
  Words oids;     // the columns that may refer to large objects
};
// REQUIRES: it is called within without_rules().
Landing landing_for(Session& living, const Part& part);

}  // namespace matriarch::operations::one_table
