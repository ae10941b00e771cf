// checks: the table that `status` and `doctor` go through.
#include "checks/describe.hpp"
#include "checks/promise.hpp"
#include "checks/rows/rows.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "model/letter_case.hpp"

namespace matriarch::ctl {

int run_checks(Context& context, Words words) {
  Arguments arguments(context, "", "The checks that status and doctor make, as Markdown");
  bool of_promises = false;
  arguments.flag("--promises", of_promises, "The promises that rest on them, and what is never promised");
  arguments.parse(std::move(words));
  if (of_promises && context.answers_in_json())
    arguments.fail("--promises does not go with --json: each check names its promises");
  if (!context.answers_in_json()) {
    context.out() << (of_promises ? checks::promises_as_markdown() : checks::checks_as_markdown());
    return 0;
  }
  boost::json::array rows;
  for (const checks::Check& check : checks::all_checks()) {
    rows.push_back({{"name", check.name},
                    {"severity", model::lower(std::string(to_text(check.severity)))},
                    {"looks_at", check.looks_at},
                    {"says", check.says},
                    {"promises", boost::json::value_from(checks::promises_resting_on(check))},
                    {"command", check.depth == checks::Depth::kDoctor ? "doctor" : "status"}});
  }
  context.print_json(rows);
  return 0;
}

}  // namespace matriarch::ctl
