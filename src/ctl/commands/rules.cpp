// rules: the tables, for people, documents and programs.

#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "rules/describe.hpp"
#include "rules/house.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;

json::array rules_json() {
  json::array tables;
  for (const auto& table : rules::the_house().tables) {
    const auto rows = [](std::span<const rules::Rule> from) {
      json::array list;
      for (const auto& rule : from) list.push_back(json::object{{"name", rule.name}, {"explains", rule.explains}});
      return list;
    };
    tables.push_back(json::object{{"name", table.name}, {"about", table.about}, {"duties", rows(table.duties)}, {"verdicts", rows(table.verdicts)}});
  }
  return tables;
}

}  // namespace

int run_rules(Context& context, Words words) {
  bool markdown = false;
  Arguments arguments(context, "", "List the rules by which agents make every decision, in order of evaluation");
  arguments.flag("--markdown", markdown, "Print as Markdown").parse(std::move(words));
  if (context.answers_in_json()) context.print_json(rules_json());
  else context.out() << (markdown ? rules::as_markdown(rules::the_house()) : rules::as_text(rules::the_house()));
  return 0;
}

}  // namespace matriarch::ctl
