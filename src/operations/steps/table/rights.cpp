#include "operations/steps/table/rights.hpp"

#include <ranges>

#include "operations/steps/table/naming.hpp"

namespace matriarch::operations::one_table {
namespace {

// `lists` is a query for objects, columns and their ACLs. The grantor is not kept.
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

// The object is 0, so that the grants of two servers can be compared.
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

// What protects a table in addition to its grants. The temporary instance has the same OIDs as the live cluster.
constexpr std::string_view kGuards = R"(ROW(relnamespace, relrowsecurity, relforcerowsecurity, ARRAY(
  SELECT ROW(polcmd, polpermissive, polroles, polqual::text, polwithcheck::text)::text FROM pg_policy WHERE polrelid = c.oid ORDER BY polname)))";

// Omits the grants to dropped roles.
Grants as_named_today(const Grants& grants, const Texts& roles) {
  Grants named;
  for (Grant grant : grants) {
    if (!roles.contains(grant.grantee)) continue;
    grant.grantee = roles.at(grant.grantee);
    named.insert(std::move(grant));
  }
  return named;
}

// Removes the grants for which `goes` is true, except the owner's, and adds a warning with the reason.
void withhold(Rights& rights, std::string_view why, const std::function<bool(const Grant&)>& goes) {
  std::set<std::string> roles;
  std::erase_if(rights.grants, [&](const Grant& grant) {
    if (grant.grantee == rights.owners.at(grant.object) || !goes(grant)) return false;
    roles.insert(grant.grantee);
    return true;
  });
  if (!roles.empty())
    rights.warnings.push_back(fmt::format("grants to {} were not restored, because {}", joined(roles, ", "), why));
}

bool is_covered_by(const Grants& grants, const Grant& wanted) {
  const auto has_for = [&](const std::string& column) {
    return grants.contains({wanted.object, column, wanted.grantee, wanted.privilege, true}) ||
           grants.contains({wanted.object, column, wanted.grantee, wanted.privilege, wanted.with_option});
  };
  return has_for(wanted.column) || has_for("");
}

// The relation that now stands for each part: the part itself, or else one that has taken its name. In a recreated
// database, the same OIDs mean other objects.
std::map<Oid, Oid> successors_of(Session& copy, Session& living, const Original& original) {
  const std::string database = "SELECT oid FROM pg_database WHERE datname = current_database()";
  const bool is_same_database = copy.ask_one(database) == living.ask_one(database);
  std::map<Oid, Oid> successors;
  for (const auto& [oid, part] : original.parts) {
    if (part.kind == Part::Kind::kIndex) continue;
    const Words found =
        living.ask_column(fmt::format("SELECT oid FROM pg_class WHERE oid IN ({0}, to_regclass({1})) AND relkind IN "
                                      "('r', 'p', 'S') ORDER BY oid <> {0}",
                                      is_same_database ? oid : 0, sql_literal(part.there)));
    if (!found.empty()) successors[oid] = oid_in(found.front());
  }
  return successors;
}

// The owner of a table that only has the same name gets nothing: any role that may create tables could have created it.
void narrow_to_living_table(Session& copy, Session& living, const Original& original, Rights& rights) {
  const std::map<Oid, Oid> successors = successors_of(copy, living, original);
  const std::string relations = oid_array(successors | std::views::values);
  const Grants today = grants_on(living, relations);
  for (const auto& [oid, owner] : by_relation(living, "relowner::regrole", relations)) {
    if (successors.contains(oid) && successors.at(oid) == oid) rights.owners[oid] = owner;
  }
  withhold(rights, "the live table does not have them", [&](Grant grant) {
    if (!successors.contains(grant.object)) return false;
    grant.object = successors.at(grant.object);
    return !is_covered_by(today, grant);
  });
  const auto guards_then = by_relation(copy, kGuards, oid_array(successors | std::views::keys)),
             guards_today = by_relation(living, kGuards, relations);
  const auto is_as_then = [&](const auto& one) { return guards_then.at(one.first) == guards_today.at(one.second); };
  if (!std::ranges::all_of(successors, is_as_then))
    withhold(rights, "the live table has different row-level security, or is in a different schema",
             [](const Grant&) { return true; });
}

// A grant on a table was of no use to a role without USAGE on its schema.
void narrow_to_former_schema(Session& copy, Session& living, const std::string& schema, const Original& original,
                             const Texts& roles, Rights& rights) {
  const Grants then = as_named_today(grants_on_schema(copy, schema), roles);
  const auto is_new = [&](const Grant& grant) {
    return grant.privilege == "USAGE" && !is_covered_by(then, {0, "", grant.grantee, "USAGE"});
  };
  if (std::ranges::none_of(grants_on_schema(living, schema), is_new)) return;
  Words admitted;
  for (const std::string& role : copy.ask_column(fmt::format(R"(
SELECT oid::regrole::text FROM pg_roles WHERE has_schema_privilege(oid, {0}::regnamespace, 'USAGE')
UNION ALL SELECT 'PUBLIC' WHERE has_schema_privilege('public', {0}::regnamespace, 'USAGE'))",
                                                             sql_literal(schema)))) {
    if (roles.contains(role)) admitted.push_back(roles.at(role));
  }
  withhold(rights, fmt::format("more roles can use schema {} now than at the recovery target", schema),
           [&](const Grant& grant) {
             return original.parts.at(grant.object).schema == schema && !has(admitted, grant.grantee);
           });
}

// The statements that create the policies refer to roles only by name.
void narrow_to_roles_of_policies(Session& copy, const std::string& relations, const Texts& roles, Rights& rights) {
  for (const std::string& role : copy.ask_column(fmt::format(
           "SELECT role::regrole FROM pg_policy, unnest(polroles) role WHERE polrelid = ANY ({}) AND role <> 0",
           relations))) {
    if (!roles.contains(role) || roles.at(role) != role)
      withhold(rights, fmt::format("a policy refers to role {}, which has since been dropped or renamed", role),
               [](const Grant&) { return true; });
  }
}

// The owners and grants in the temporary instance, for the roles that still exist.
Rights former_rights(Session& copy, Session& living, const std::string& relations, const Texts& roles) {
  const Grants grants = grants_on(copy, relations);
  Rights rights{by_relation(copy, "relowner::regrole", relations), {}, as_named_today(grants, roles), {}};
  std::set<std::string> gone;
  for (const Grant& grant : grants) {
    if (!roles.contains(grant.grantee)) gone.insert(grant.grantee);
  }
  const std::string superuser = living.ask_one("SELECT oid::regrole FROM pg_roles WHERE rolname = session_user");
  for (auto& [oid, owner] : rights.owners) {
    rights.former_owners[oid] = roles.contains(owner) ? roles.at(owner) : "";
    if (!roles.contains(owner)) gone.insert(owner);
    owner = roles.contains(owner) ? roles.at(owner) : superuser;
  }
  if (!gone.empty())
    rights.warnings.push_back(
        fmt::format("these roles have since been dropped, and a new role of the same name gets no privileges: {}",
                    joined(gone, ", ")));
  return rights;
}

// A new owner gets what the former one had.
void hand_over(Session& copy, const std::string& relations, const Original& original, Rights& rights) {
  const auto owners = by_relation(copy, "relowner::regrole", relations);
  for (Grant grant : grants_on(copy, relations)) {
    if (grant.grantee != owners.at(grant.object)) continue;
    grant.grantee = rights.owners.at(grant.object);
    rights.grants.insert(std::move(grant));
  }
  if (const std::string& owner = rights.owners.at(original.root); owner != rights.former_owners.at(original.root))
    rights.warnings.push_back(fmt::format("the table's owner was {}, and is now {}", owners.at(original.root), owner));
}

// `objects` holds each object's name as GRANT needs it, such as "TABLE public.orders".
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

Texts roles_today(Session& copy, Session& living) {
  const std::string query = "SELECT oid, oid::regrole FROM pg_roles";
  Texts names, roles{{"PUBLIC", "PUBLIC"}};
  for (const Words& row : living.ask(query)) names[row[0]] = row[1];
  for (const Words& row : copy.ask(query)) {
    if (names.contains(row[0])) roles[row[1]] = names.at(row[0]);
  }
  return roles;
}

Rights rights_to_give(Session& copy, Session& living, const Original& original) {
  const std::string relations = oid_array(original.parts | std::views::keys);
  const Texts roles = roles_today(copy, living);
  Rights rights = former_rights(copy, living, relations, roles);
  narrow_to_living_table(copy, living, original, rights);
  hand_over(copy, relations, original, rights);
  for (const std::string& schema : original.schemas | std::views::values)
    narrow_to_former_schema(copy, living, schema, original, roles, rights);
  narrow_to_roles_of_policies(copy, relations, roles, rights);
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
    // A sequence changes its owner together with its table.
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
    throw Failure(
        "the restored table did not get exactly the privileges of the original. Check whether an event trigger changes "
        "them");
}

void give_rights_on_large_object(Session& copy, Session& living, const Texts& roles, Oid object) {
  const std::string list = fmt::format(
      "SELECT 0, NULL::name, coalesce(lomacl, acldefault('L', lomowner)) FROM pg_largeobject_metadata WHERE oid = {}",
      object);
  replace_grants(living, {{0, fmt::format("LARGE OBJECT {}", object)}}, grants_in(living, list),
                 as_named_today(grants_in(copy, list), roles));
}

void make_schema_again(Session& copy, Session& living, const std::string& schema) {
  const Texts roles = roles_today(copy, living);
  const std::string owner = copy.ask_one(
      fmt::format("SELECT nspowner::regrole FROM pg_namespace WHERE oid = {}::regnamespace", sql_literal(schema)));
  living.ask(fmt::format("CREATE SCHEMA {} AUTHORIZATION {}", schema,
                         roles.contains(owner) ? roles.at(owner) : "SESSION_USER"));
  replace_grants(living, {{0, "SCHEMA " + schema}}, grants_on_schema(living, schema),
                 as_named_today(grants_on_schema(copy, schema), roles));
}

}  // namespace matriarch::operations::one_table
