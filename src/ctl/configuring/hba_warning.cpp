#include "ctl/configuring/hba_warning.hpp"

#include <fmt/format.h>
#include <fmt/ostream.h>

#include "ctl/configuring/member_logins.hpp"

namespace matriarch::ctl {
namespace {

std::map<std::string, model::HbaLines> shared_hba_lines(const boost::json::object& document) {
  std::map<std::string, model::HbaLines> lines;
  for (const auto& list : hba_lists({.shared = document})) lines[list.key] = list.lines;
  return lines;
}

}  // namespace

ClusterHba gather_hba(Context& context, const model::Cluster& cluster, std::map<std::string, std::string>& silent,
                      const model::HbaLines& sought) {
  auto logins = ask_about_logins(context, cluster, "hba", sought);
  silent = std::move(logins.silent);
  for (const auto& [name, why] : silent)
    fmt::print(context.streams().err,
               "Warning: not known of {}: whether it has a pg_hba of its own, and whether its agent, replication and "
               "rewind get in ({})\n",
               name, why);
  return {.shared = cluster.config ? cluster.config->document : boost::json::object(),
          .members = std::move(logins.told),
          .sought = sought};
}

boost::json::array tell_lock_outs(Context& context, const std::vector<LockOut>& found) {
  boost::json::array rows;
  context.out().flush();
  for (const auto& one : found) {
    fmt::print(context.streams().err, "Warning: {}\n", one.text);
    rows.push_back({{"certain", one.is_certain}, {"text", one.text}});
  }
  return rows;
}

boost::json::array warn_of_lock_out(Context& context, const model::Cluster& cluster,
                                    const boost::json::object& wanted) {
  if (shared_hba_lines(wanted) == shared_hba_lines(cluster.config ? cluster.config->document : boost::json::object()))
    return {};
  std::map<std::string, std::string> silent;
  const ClusterHba before = gather_hba(context, cluster, silent), after{.shared = wanted, .members = before.members};
  for (const auto& list : hba_lists(after)) {
    if (!list.owner.empty())
      fmt::print(context.streams().err, "Warning: {} overrides the shared lines; `{} hba` changes it too\n",
                 list.place(), context.invocation());
  }
  return tell_lock_outs(context, lock_outs(before, after));
}

}  // namespace matriarch::ctl
