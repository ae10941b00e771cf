// Puts rows into a new table as they were, and not as its rules would judge or compute them today.
//
// A CHECK may look at the clock or at other rows, the function of a generated column may have been replaced, and old
// rows need not meet a domain's NOT VALID constraint. No statement sets these aside, so the catalogs do for a moment.
// Nobody else sees the table yet, and a failure takes it all back.
#pragma once

#include "operations/steps/sandbox.hpp"
#include "operations/steps/table/original.hpp"

namespace matriarch::operations::one_table {

// Meanwhile that table has no CHECK, generated column or partition bound, nor a domain with a NOT VALID constraint.
// REQUIRES: the session's open transaction has made it.
void without_rules(Session& living, const std::string& table, const std::function<void()>& work);
// Throws Failure if a row lies outside the bound of its partition. `prelude` is run before it in the sandbox.
void require_bounds(Session& living, Sandbox& sandbox, const Original& original, const std::string& prelude);
// Lets COPY read the stored generated columns of those tables, in a transaction that is never committed.
void open_generated_columns(Session& copy, const std::string& tables);

// COPY cannot run in the sandbox, so the rows first land in a table whose types run nobody's code.
struct Landing {
  Words columns;  // with their types
  Words types;    // the OIDs of those
  Words values;   // what is inserted from there
  Words oids;     // the columns that may name large objects
};
// REQUIRES: it is called within without_rules().
Landing landing_for(Session& living, const Part& part);

}  // namespace matriarch::operations::one_table
