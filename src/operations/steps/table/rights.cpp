#include "operations/steps/table/rights.hpp"

#include <ranges>

#include "operations/steps/table/naming.hpp"

namespace matriarch::operations::one_table {
namespace {

// `lists` is a query for objects, columns and their ACLs. Who has granted a privilege is not kept.
Grants grants_in(Session& session, const std::string& lists) {
  Grants grants;
  for (const Words& row : session.ask(fmt::format(R"(
SELECT object, quote_ident(attribute), CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, privilege_type, bool_or(is_grantable)
FROM ({}) lists (object, attribute, acl), aclexplode(acl) GROUP BY 1, 2, 3, 4)",
                                                  lists)))
    grants.insert({oid_in(row[0]), row[1], row[2], row[3], row[4] == "t"});
  return grants;
}

Grants grants_on(Session& session, const std::string& relations) {
  return grants_in(session, fmt::format(R"(
SELECT oid, NULL::name, coalesce(relacl, acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner))
FROM pg_class WHERE oid = ANY ({0}) AND relkind IN ('r', 'p', 'S')
UNION ALL SELECT attrelid, attname, attacl FROM pg_attribute WHERE attrelid = ANY ({0}) AND NOT attisdropped)",
                                        relations));
}

// The object is 0, so that those of two servers can be compared.
Grants grants_on_schema(Session& session, const std::string& schema) {
  return grants_in(session, fmt::format("SELECT 0, NULL::name, coalesce(nspacl, acldefault('n', nspowner)) "
                                        "FROM pg_namespace WHERE oid = to_regnamespace({})",
                                        sql_literal(schema)));
}

std::map<Oid, std::string> by_relation(Session& session, std::string_view value, const std::string& relations) {
  std::map<Oid, std::string> values;
  for (const Words& row : session.ask(fmt::format(
           "SELECT oid, {} FROM pg_class c WHERE oid = ANY ({}) AND relkind IN ('r', 'p', 'S')", value, relations)))
    values[oid_in(row[0])] = row[1];
  return values;
}

// What guards a table beside its grants. A copy has the same OIDs as the living cluster.
constexpr std::string_view kGuards = R"(ROW(relnamespace, relrowsecurity, relforcerowsecurity, ARRAY(
  SELECT ROW(polcmd, polpermissive, polroles, polqual::text, polwithcheck::text)::text FROM pg_policy WHERE polrelid = c.oid ORDER BY polname)))";

Words roles_of(Session& session) {
  return session.ask_column("SELECT oid::regrole::text FROM pg_roles UNION ALL SELECT 'PUBLIC'");
}

// Takes away the grants that `go`, but not an owner's, and says why.
void withhold(Rights& rights, std::string_view why, const std::function<bool(const Grant&)>& goes) {
  std::set<std::string> roles;
  std::erase_if(rights.grants, [&](const Grant& grant) {
    if (grant.grantee == rights.owners.at(grant.object) || !goes(grant)) return false;
    roles.insert(grant.grantee);
    return true;
  });
  if (!roles.empty()) rights.warnings.push_back(fmt::format("grants to {} are left out: {}", joined(roles, ", "), why));
}

bool is_covered_by(const Grants& grants, const Grant& wanted) {
  const auto has_for = [&](const std::string& column) {
    return grants.contains({wanted.object, column, wanted.grantee, wanted.privilege, true}) ||
           grants.contains({wanted.object, column, wanted.grantee, wanted.privilege, wanted.with_option});
  };
  return has_for(wanted.column) || has_for("");
}

void narrow_to_living_table(Session& copy, Session& living, const std::string& relations, Rights& rights) {
  const auto owners = by_relation(living, "relowner::regrole", relations);
  const Grants today = grants_on(living, relations);
  for (const auto& [oid, owner] : owners) rights.owners[oid] = owner;
  std::ranges::copy_if(today, std::inserter(rights.grants, rights.grants.end()), [&](const Grant& grant) {
    return grant.column.empty() && grant.grantee == rights.owners.at(grant.object);
  });
  withhold(rights, "the living table does not have them any more",
           [&](const Grant& grant) { return owners.contains(grant.object) && !is_covered_by(today, grant); });
  const auto guards_then = by_relation(copy, kGuards, relations);
  const auto is_as_then = [&](const auto& one) { return guards_then.at(one.first) == one.second; };
  if (!std::ranges::all_of(by_relation(living, kGuards, relations), is_as_then))
    withhold(rights, "the living table's row security or schema has changed since", [](const Grant&) { return true; });
}

// A grant on a table was of no use to a role that could not enter its schema.
void narrow_to_former_schema(Session& copy, Session& living, const std::string& schema, const Original& original,
                             Rights& rights) {
  const Grants then = grants_on_schema(copy, schema);
  const auto is_new = [&](const Grant& grant) {
    return grant.privilege == "USAGE" && !is_covered_by(then, {0, "", grant.grantee, "USAGE"});
  };
  if (std::ranges::none_of(grants_on_schema(living, schema), is_new)) return;
  const Words admitted = copy.ask_column(fmt::format(R"(
SELECT oid::regrole::text FROM pg_roles WHERE has_schema_privilege(oid, {0}::regnamespace, 'USAGE')
UNION ALL SELECT 'PUBLIC' WHERE has_schema_privilege('public', {0}::regnamespace, 'USAGE'))",
                                                     sql_literal(schema)));
  withhold(rights, fmt::format("the schema {} admits more roles than it did", schema), [&](const Grant& grant) {
    return original.parts.at(grant.object).schema == schema && !has(admitted, grant.grantee);
  });
}

// `objects` has the words by which GRANT knows each, as in "TABLE public.orders".
void replace_grants(Session& living, const std::map<Oid, std::string>& objects, const Grants& present,
                    const Grants& wanted) {
  if (present == wanted) return;
  std::set<std::string> revocations;
  for (const Grant& grant : present)
    revocations.insert(fmt::format("REVOKE ALL ON {} FROM {} CASCADE", objects.at(grant.object), grant.grantee));
  Words statements(std::from_range, revocations);
  for (const Grant& grant : wanted)
    statements.push_back(fmt::format("GRANT {} {} ON {} TO {}{}", grant.privilege,
                                     grant.column.empty() ? "" : "(" + grant.column + ")", objects.at(grant.object),
                                     grant.grantee, grant.with_option ? " WITH GRANT OPTION" : ""));
  living.ask(joined(statements, ";"));
}

}  // namespace

Rights rights_to_give(Session& copy, Session& living, const Original& original) {
  const std::string relations = oid_array(original.parts | std::views::keys);
  Rights rights{by_relation(copy, "relowner::regrole", relations), grants_on(copy, relations), {}};
  // In a database that was made anew, the same OIDs mean other things.
  const std::string database = "SELECT oid FROM pg_database WHERE datname = current_database()";
  if (copy.ask_one(database) == living.ask_one(database)) narrow_to_living_table(copy, living, relations, rights);
  for (const std::string& schema : original.schemas | std::views::values)
    narrow_to_former_schema(copy, living, schema, original, rights);
  const Words roles = roles_of(living);
  for (const std::string& owner : rights.owners | std::views::values) {
    if (!has(roles, owner)) throw Failure(fmt::format("its owner is gone: CREATE ROLE {}, and repeat this", owner));
  }
  withhold(rights, "there are no such roles any more", [&](const Grant& grant) { return !has(roles, grant.grantee); });
  return rights;
}

void give_rights(Session& living, const Rights& rights, const std::map<Oid, Oid>& made) {
  const std::string relations = oid_array(made | std::views::values);
  const auto objects =
      by_relation(living, "CASE relkind WHEN 'S' THEN 'SEQUENCE ' ELSE 'TABLE ' END || oid::regclass", relations);
  const auto tables = by_relation(living, "CASE WHEN relkind <> 'S' THEN oid::regclass END", relations);
  std::map<Oid, std::string> owners;
  for (const auto& [former, owner] : rights.owners) {
    owners[made.at(former)] = owner;
    // A sequence goes with its table.
    if (const std::string& table = tables.at(made.at(former)); !table.empty())
      living.ask(fmt::format("ALTER TABLE {} OWNER TO {}", table, owner));
  }
  Grants wanted;
  for (Grant grant : rights.grants) {
    grant.object = made.at(grant.object);
    wanted.insert(std::move(grant));
  }
  replace_grants(living, objects, grants_on(living, relations), wanted);
  const Grants given = grants_on(living, relations);
  if (by_relation(living, "relowner::regrole", relations) != owners ||
      !std::ranges::all_of(given, std::bind_front(is_covered_by, std::cref(wanted))) ||
      !std::ranges::all_of(wanted, std::bind_front(is_covered_by, std::cref(given))))
    throw Failure("it has not got exactly the rights of the original: does an event trigger change them?");
}

void make_schema_again(Session& copy, Session& living, const std::string& schema) {
  const Words roles = roles_of(living);
  const std::string owner = copy.ask_one(
      fmt::format("SELECT nspowner::regrole FROM pg_namespace WHERE oid = {}::regnamespace", sql_literal(schema)));
  living.ask(fmt::format("CREATE SCHEMA {} AUTHORIZATION {}", schema, owner));
  Grants wanted = grants_on_schema(copy, schema);
  std::erase_if(wanted, [&](const Grant& grant) { return !has(roles, grant.grantee); });
  replace_grants(living, {{0, "SCHEMA " + schema}}, grants_on_schema(living, schema), wanted);
}

}  // namespace matriarch::operations::one_table
