#include "operations/steps/upgrade/extension_updates.hpp"

#include <set>

namespace matriarch::operations {
namespace {

// For each object of an extension: a row without a privilege, and a row for each privilege that a role other than the
// owner has, or had when the extension's script had run.
constexpr const char* kRightsOnMembers = R"(
SELECT object, what, whom, is_grantable, is_initial FROM pg_depend d JOIN pg_extension e ON e.oid = refobjid, LATERAL (
    SELECT 'TABLE ' || oid::regclass, relacl, acldefault('r', relowner), relowner FROM pg_class
    WHERE d.classid = 'pg_class'::regclass AND oid = objid AND relkind IN ('r', 'v', 'm', 'p', 'f', 'S')
    UNION ALL SELECT 'ROUTINE ' || oid::regprocedure, proacl, acldefault('f', proowner), proowner FROM pg_proc
    WHERE d.classid = 'pg_proc'::regclass AND oid = objid
    UNION ALL SELECT 'SCHEMA ' || oid::regnamespace, nspacl, acldefault('n', nspowner), nspowner FROM pg_namespace
    WHERE d.classid = 'pg_namespace'::regclass AND oid = objid) member (object, present, usual, owner)
  LEFT JOIN LATERAL (
    SELECT privilege_type, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, is_grantable, is_initial
    FROM (VALUES (present, false), ((SELECT initprivs FROM pg_init_privs
        WHERE (classoid, objoid, objsubid) = (d.classid, d.objid, 0)), true)) lists (list, is_initial),
      aclexplode(coalesce(list, usual))
    WHERE grantee <> owner) rights (what, whom, is_grantable, is_initial) ON true
WHERE refclassid = 'pg_extension'::regclass AND deptype = 'e' AND extname = {})";

struct Rights {
  using Right = std::pair<std::string, std::string>;  // what, and whom
  std::set<Right> present, initial, grantable;
};
using RightsByObject = std::map<std::string, Rights>;

RightsByObject rights_on(Session& session, const std::string& extension) {
  RightsByObject all;
  for (const Words& row : session.ask(fmt::format(fmt::runtime(kRightsOnMembers), sql_literal(extension)))) {
    Rights& rights = all[row[0]];
    if (row[1].empty()) continue;
    (row[4] == "t" ? rights.initial : rights.present).emplace(row[1], row[2]);
    if (row[3] == "t" && row[4] != "t") rights.grantable.emplace(row[1], row[2]);
  }
  return all;
}

// A function whose arguments have changed is matched with the vanished one of the same name. Null: the object is new.
const Rights* rights_of_predecessor(const std::string& object, const RightsByObject& before,
                                    const RightsByObject& after) {
  if (before.contains(object)) return &before.at(object);
  const auto name_of = [](const std::string& text) { return text.substr(0, text.find('(')); };
  for (const auto& [former, rights] : before) {
    if (!after.contains(former) && name_of(former) == name_of(object)) return &rights;
  }
  return nullptr;
}

bool was_taken_from_everybody(const RightsByObject::value_type& object) {
  return std::ranges::any_of(object.second.initial, [&](const Rights::Right& right) {
    return right.second == "PUBLIC" && !object.second.present.contains(right);
  });
}

// The user's grants are kept, and what the update has revoked stays revoked.
Words statements_that_restore(const RightsByObject& before, const RightsByObject& after) {
  const bool is_restricted = std::ranges::any_of(before, was_taken_from_everybody);
  Words statements;
  for (const auto& [object, now] : after) {
    const Rights* then = rights_of_predecessor(object, before, after);
    for (const Rights::Right& right : now.present) {
      if (then != nullptr ? !then->present.contains(right) : is_restricted && right.second == "PUBLIC")
        statements.push_back(fmt::format("REVOKE {} ON {} FROM {}", right.first, object, right.second));
    }
    if (then == nullptr) continue;
    for (const Rights::Right& right : then->present) {
      if (!then->initial.contains(right) && !now.present.contains(right))
        statements.push_back(fmt::format("GRANT {} ON {} TO {}{}", right.first, object, right.second,
                                         then->grantable.contains(right) ? " WITH GRANT OPTION" : ""));
    }
  }
  return statements;
}

// In one transaction, so that the wider privileges are never visible.
void update_extension(const Login& login, const std::string& extension) {
  Session session(login);
  session.ask("BEGIN");
  const RightsByObject before = rights_on(session, extension);
  session.ask(fmt::format("ALTER EXTENSION {} UPDATE", session.connection().identifier(extension)));
  for (const std::string& statement : statements_that_restore(before, rights_on(session, extension)))
    session.ask(statement);
  session.ask("COMMIT");
}

}  // namespace

Aftercare update_extensions(const Node& node) {
  Aftercare found;
  for (const std::string& database : node.databases()) {
    const Login login = node.login(database);
    for (const std::string& extension :
         ask_column(login, "SELECT name FROM pg_available_extensions WHERE installed_version <> default_version")) {
      if (const std::string failure = failure_of([&] { update_extension(login, extension); }); !failure.empty())
        found.failures.push_back(fmt::format("ALTER EXTENSION {} UPDATE in {}: {}", extension, database, failure));
    }
  }
  return found;
}

}  // namespace matriarch::operations
