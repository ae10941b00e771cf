#include "checks/describe.hpp"

#include <fmt/format.h>

#include "checks/judgement.hpp"

namespace matriarch::checks {
namespace {

// Advice names a page by its place on the user's host. Within the manual that is a link.
std::string with_link(std::string advice) {
  constexpr std::string_view kManual = "/usr/share/doc/matriarch/";
  const auto begin = advice.find(kManual);
  if (begin == std::string::npos) return advice;
  const auto end = advice.find(".md", begin) + 3;
  const std::string page = advice.substr(begin + kManual.size(), end - begin - kManual.size());
  return advice.replace(begin, end - begin, fmt::format("[{0}](../{0})", page));
}

std::string table_of(Depth depth) {
  std::string text = "| check | severity | looks at | when it fails | next step |\n| --- | --- | --- | --- | --- |\n";
  for (const Check& check : all_checks()) {
    if (check.depth != depth) continue;
    std::string next =
        check.next.action.starts_with("{matriarch}") ? fmt::format("`{}`", check.next.action) : check.next.action;
    if (!check.next.remark.empty()) next += fmt::format(" ({})", check.next.remark);
    text += fmt::format("| `{}` | {} | {} | {} | {} |\n", check.name, to_text(check.severity), check.looks_at,
                        check.says, with_link(step_text({next}, "matriarch", "CLUSTER", "MEMBER")));
  }
  return text;
}

}  // namespace

std::string checks_as_markdown() {
  return fmt::format(R"(# Checks

Printed by `matriarch checks`. The verdict of `status` and `doctor` is the severity of the worst check that fails.

| verdict | exit code | meaning |
| --- | --- | --- |
| OK | 0 | No check fails. |
| WARN | 1 | Something needs attention, or a check could not be made. |
| RISK | 1 | The next fault may stop writes or lose data. |
| DOWN | 2 | No member takes writes. |
| SPLIT | 2 | Two members run as primaries. |
| UNKNOWN | 3 | Neither the store nor a member answers. |

A check that could not be made is shown as unknown. Members that run Patroni cannot make some checks.
That is shown too, but leaves the verdict as it is, so that scripts keep working during a migration.

A finding that only follows from another stands below it, after "so", and only the steps for the cause are given. In JSON it names
its cause in `follows`.

## Checks of `status`

The dashboard, the metric `matriarch_check` and the generated alert rules use these.

{}
## Further checks of `doctor`

{})",
                     table_of(Depth::kStatus), table_of(Depth::kDoctor));
}

}  // namespace matriarch::checks
