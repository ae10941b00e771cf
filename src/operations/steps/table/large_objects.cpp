#include "operations/steps/table/large_objects.hpp"

#include <ranges>

#include "operations/steps/node.hpp"
#include "operations/steps/table/naming.hpp"
#include "operations/steps/table/rights.hpp"

namespace matriarch::operations::one_table {
namespace {

constexpr std::string_view kDigests = R"(
SELECT oid, (SELECT sum(hashtextextended(encode(sha256(data), 'hex'), pageno)) FROM pg_largeobject WHERE loid = m.oid) FROM pg_largeobject_metadata m WHERE {})";

void copy_content(Session& copy, Session& living, const std::string& object,
                  const std::function<void(std::size_t)>& passed) {
  constexpr std::uint64_t kPiece = 1U << 20U;
  for (std::uint64_t at = 0, size = kPiece; size == kPiece; at += kPiece) {
    const std::string hex = copy.ask_one(fmt::format("SELECT encode(lo_get({}, {}, {}), 'hex')", object, at, kPiece));
    size = hex.size() / 2;
    passed(size);
    living.run_with(fmt::format("SELECT lo_put({}, {}, decode($1, 'hex'))", object, at), hex, 10min);
  }
}

}  // namespace

// Each object is created as its owner, because changing the owner would hold one lock per object until the commit.
std::uint64_t bring_large_objects(Session& copy, Session& living, const std::string& named,
                                  const std::function<void(std::size_t)>& passed) {
  if (copy.ask("SELECT FROM pg_largeobject_metadata LIMIT 1").empty()) return 0;
  const Texts roles = roles_today(copy, living);
  std::uint64_t count = 0;
  living.ask(fmt::format("DECLARE missing CURSOR FOR ({}) EXCEPT SELECT oid FROM pg_largeobject_metadata", named));
  for (Words missing; !(missing = without(living.ask_column("FETCH 1000 FROM missing"), {""})).empty();) {
    for (const Words& row : copy.ask("SELECT oid, lomowner::regrole FROM pg_largeobject_metadata WHERE oid = ANY (" +
                                     oid_array(missing) + ")")) {
      living.ask(fmt::format("SET LOCAL ROLE {}; SELECT lo_create({}); SET LOCAL ROLE NONE",
                             roles.contains(row[1]) ? roles.at(row[1]) : "NONE", row[0]));
      copy_content(copy, living, row[0], passed);
      give_rights_on_large_object(copy, living, roles, oid_in(row[0]));
      ++count;
    }
  }
  living.ask("CLOSE missing");
  return count;
}

UnlikeObjects compare_large_objects(Session& copy, Session& living) {
  const auto digests = [](Session& session, const std::string& which) {
    std::map<Oid, std::string> by_object;
    for (const Words& row : session.ask(fmt::format(kDigests, which), kLongestStep)) by_object[oid_in(row[0])] = row[1];
    return by_object;
  };
  UnlikeObjects unlike;
  for (Oid last = 0;;) {
    const auto then = digests(copy, fmt::format("oid > '{}' ORDER BY oid LIMIT 1000", last));
    if (then.empty()) return unlike;
    tell_progress("the table is restored; comparing the database's large objects");
    const auto today = digests(living, fmt::format("oid = ANY ({})", oid_array(then | std::views::keys)));
    unlike.missing += then.size() - today.size();
    for (const auto& [object, digest] : today) unlike.changed += digest == then.at(object) ? 0 : 1;
    last = then.rbegin()->first;
  }
}

}  // namespace matriarch::operations::one_table
