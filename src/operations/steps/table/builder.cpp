#include "operations/steps/table/builder.hpp"

#include <ranges>

namespace matriarch::operations::one_table {
namespace {

// The functions, operators and types that the parts {0} use, and whether building the table may call them. Building
// evaluates no default or policy. It evaluates a CHECK only to attach a table to its parent, or if the CHECK is one of
// {1}, which are added after the rows. But a type may check even a literal.
constexpr std::string_view kCode = R"(
WITH users (classid, objid, runs) AS (SELECT tableoid, oid, true FROM pg_class WHERE oid = ANY ({0})
  UNION ALL SELECT d.tableoid, d.oid, attgenerated <> '' FROM pg_attrdef d JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum
    WHERE adrelid = ANY ({0})
  UNION ALL SELECT tableoid, oid, contype <> 'c' OR convalidated AND oid = ANY ({1})
      OR conrelid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = ANY ({0})) FROM pg_constraint WHERE conrelid = ANY ({0})
  UNION ALL SELECT tableoid, oid, false FROM pg_policy WHERE polrelid = ANY ({0}))
SELECT catalog, CASE catalog WHEN 'pg_proc' THEN refobjid::regprocedure::text WHEN 'pg_operator' THEN refobjid::regoperator::text
  ELSE refobjid::regtype::text END, bool_or(runs OR catalog = 'pg_type')
FROM users JOIN pg_depend USING (classid, objid), LATERAL (SELECT refclassid::regclass::text) c (catalog)
WHERE catalog IN ('pg_proc', 'pg_operator', 'pg_type') GROUP BY 1, 2)";

std::string query_for_author(const std::string& catalog, const std::string& name) {
  if (catalog == "pg_proc") return "SELECT proowner::regrole FROM pg_proc WHERE oid = to_regprocedure(" + name + ")";
  if (catalog == "pg_operator")
    return "SELECT oprowner::regrole FROM pg_operator WHERE oid = to_regoperator(" + name + ")";
  return "SELECT typowner::regrole FROM pg_type WHERE oid = to_regtype(" + name +
         ") AND typtype <> 'e' AND typelem NOT IN (SELECT oid FROM pg_type WHERE typtype = 'e')";
}

std::vector<Words> code_of(Session& copy, const Original& original) {
  return copy.ask(
      fmt::format(kCode, oid_array(original.parts | std::views::keys), oid_array(original.late_constraints)));
}

Words superusers_of(Session& session) {
  return session.ask_column("SELECT oid::regrole FROM pg_roles WHERE rolsuper");
}

// Each role that can change some of that code now, or could at the recovery target, with one example of its code.
// REASSIGN OWNED can give code to a role that has never read it.
Texts authors_of_code(Session& copy, Session& living, const Original& original, bool only_if_it_runs) {
  const Texts roles = roles_today(copy, living);
  const Words former_superusers = superusers_of(copy);
  Texts authors;
  for (const Words& row : code_of(copy, original)) {
    if (only_if_it_runs && row[2] != "t") continue;
    const std::string query = query_for_author(row[0], sql_literal(row[1]));
    for (const std::string& author : living.ask_column(query)) authors.emplace(author, row[1]);
    for (const std::string& author : without(copy.ask_column(query), former_superusers))
      authors.emplace(roles.contains(author) ? roles.at(author) : "the dropped role " + author, row[1]);
  }
  return authors;
}

// The statements refer to code only by name, and any role with CREATE on its schema may have taken that name since.
void refuse_namesakes(Session& copy, Session& living, const Original& original, const Words& trusted) {
  const Texts roles = roles_today(copy, living);
  for (const Words& row : code_of(copy, original)) {
    const std::string query = query_for_author(row[0], sql_literal(row[1]));
    for (const std::string& author : without(living.ask_column(query), trusted)) {
      const auto is_same = [&](const std::string& then) { return roles.contains(then) && roles.at(then) == author; };
      if (std::ranges::any_of(copy.ask_column(query), is_same)) continue;
      throw Failure(fmt::format(
          "the table uses {}, which now belongs to {}, but did not at the recovery target. Drop the objects that use "
          "it in the temporary instance, or review it and make a superuser its owner. Then repeat the command",
          row[1], author));
    }
  }
}

}  // namespace

std::string choose_builder(Session& copy, Session& living, const Original& original, const Rights& rights) {
  const Words superusers = superusers_of(living);
  const std::string &owner = rights.owners.at(original.root), &former = rights.former_owners.at(original.root);
  // A superuser's partition has no row that the owner could not read through the parent.
  const auto is_owners = [&](const auto& part) {
    return part.second == owner || (part.first != original.root && has(superusers, part.second) &&
                                    original.parts.at(original.root).kind == Part::Kind::kPartitioned);
  };
  const bool has_one_owner = std::ranges::all_of(rights.owners, is_owners);
  if (has_one_owner && std::ranges::all_of(rights.former_owners, is_owners)) {
    Words trusted = superusers;
    trusted.push_back(owner);
    refuse_namesakes(copy, living, original, trusted);
    return owner;
  }
  const Words ordinary = without(without({owner, former}, superusers), {""});
  for (const auto& [author, code] : authors_of_code(copy, living, original, !ordinary.empty())) {
    if (has(superusers, author) || (has_one_owner && author == owner)) continue;
    throw Failure(
        fmt::format("the table has had several owners, and uses {} (owner: {}), which could access the other owners' "
                    "rows and privileges. Restore each partition by its own name, or drop the objects that use this "
                    "code in the temporary instance, and repeat the command. If you have reviewed the code and trust "
                    "it, make a superuser its owner instead, in the temporary instance too",
                    code, author));
  }
  return ordinary.empty() ? owner : ordinary.front();
}

}  // namespace matriarch::operations::one_table
