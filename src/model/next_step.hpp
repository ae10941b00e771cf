// A step of advice: where, what, and whether a script may run it. Its text is built last, and is never parsed.
#pragma once

#include <boost/describe.hpp>
#include <string>
#include <utility>

namespace matriarch::model {

// {matriarch}, {cluster}, {member} and {unit} are filled in by whoever shows it.
struct NextStep {
  // The names of these kinds are sent between members.
  enum class Kind {
    kProse,       // a person has to check, decide, or edit something
    kCommand,     // for a shell, as root
    kIncomplete,  // a command that opens an editor, or has a word in capitals to fill in
    kSql,         // for that member's server, as a superuser; a statement at a time
  };
  BOOST_DESCRIBE_NESTED_ENUM(Kind, kProse, kCommand, kIncomplete, kSql)
  static constexpr const char* kMember = "{member}";  // as `host`: the member that the finding is about

  std::string action = {};  // empty: there is no step
  std::string remark = {};
  std::string host = {};  // a member or a router's host; empty: any node, or the action says where
  Kind kind = Kind::kProse;

  static NextStep command(std::string text, std::string note = {}) {
    return {std::move(text), std::move(note), {}, Kind::kCommand};
  }
  static NextStep incomplete(std::string text, std::string note = {}) {
    return {std::move(text), std::move(note), {}, Kind::kIncomplete};
  }
  static NextStep sql(std::string text, std::string note = {}) {
    return {std::move(text), std::move(note), {}, Kind::kSql};
  }
  NextStep on(std::string name) const { return {action, remark, std::move(name), kind}; }
  NextStep on_member() const { return on(kMember); }
  NextStep without_remark() const { return {action, {}, host, kind}; }

  // "on HOST: ACTION        (REMARK)"
  std::string text() const {
    return (host.empty() ? "" : "on " + host + ": ") + action + (remark.empty() ? "" : "        (" + remark + ")");
  }
  bool operator==(const NextStep&) const = default;
};
BOOST_DESCRIBE_STRUCT(NextStep, (), (action, remark, host, kind))

}  // namespace matriarch::model
