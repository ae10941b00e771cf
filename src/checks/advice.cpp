#include "checks/advice.hpp"

#include <fmt/format.h>

#include <boost/algorithm/string/replace.hpp>

#include "model/shell_word.hpp"

namespace matriarch::checks {
namespace {

// Advice that differs where members and poolers are Pods.
struct Wording {
  const char *placeholder, *on_hosts, *in_pods;
};
constexpr Wording kWordings[] = {
    {"{ask routers}", "on the router's host: systemctl status 'matriarch-*'",
     "kubectl logs --prefix --all-containers -l application=matriarch-pooler,cluster-name={cluster}"},
    {"{install}", "install the package", "set `image` to an image"},
    {"{reload each}", "reload the service on each node with systemctl",
     "kubectl rollout restart statefulset {cluster}"},
};

// A step that names a unit is about the member's service, which Kubernetes keeps running if it can.
Step for_kubectl(const Step& step) {
  if (step.host.empty() || step.kind != Step::Kind::kCommand) return step;
  if (step.action.contains("{unit}"))
    return Step::command("kubectl describe pod " + step.host, "and: kubectl logs " + step.host);
  if (!step.action.starts_with("{matriarch}")) return step;
  return Step::command(fmt::format("kubectl exec -it {} -- {}", step.host, step.action), step.remark);
}

}  // namespace

Advice advice_from(const Step& step, const Program& program, std::string_view cluster, std::string_view member,
                   std::string_view unit) {
  const auto fill_in = [&](std::string& text, bool is_for_shell) {
    for (const Wording& wording : kWordings)
      boost::replace_all(text, wording.placeholder, program.is_in_pod ? wording.in_pods : wording.on_hosts);
    boost::replace_all(text, "{matriarch}", step.host == Step::kMember ? program.on_member : program.here);
    boost::replace_all(text, "{unit}", unit.empty() ? "matriarch@{cluster}" : model::shell_word(unit));
    boost::replace_all(text, "{cluster}", is_for_shell ? model::shell_word(cluster) : std::string(cluster));
    boost::replace_all(text, "{member}", is_for_shell ? model::shell_word(member) : std::string(member));
  };
  Advice advice = program.is_in_pod ? for_kubectl(step) : step;
  fill_in(advice.host, false);
  fill_in(advice.action, step.kind == Step::Kind::kCommand || step.kind == Step::Kind::kIncomplete);
  fill_in(advice.remark, false);
  return advice;
}

}  // namespace matriarch::checks
