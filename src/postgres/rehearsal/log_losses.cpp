#include "postgres/rehearsal/log_losses.hpp"

#include <fmt/format.h>

#include <system_error>

#include "postgres/health/complaint.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {
namespace {

constexpr std::chrono::minutes kLossIsNamedFor{15};  // longer than its alert waits
constexpr std::chrono::seconds kLongestLogWrite{10};

ProbeFindings losses_in(const system::LogTally& tally) {
  if (!tally.has_writer())
    return {{.says = "is losing its log output: the process that writes the log has exited",
             .next = model::NextStep::command("{matriarch} restart {cluster} {member}")}};
  const std::string_view directory = tally.directory.data();
  const std::string count = fmt::format("{} lines dropped so far", tally.dropped);
  if (const auto busy = tally.busy_for(); busy >= kLongestLogWrite)
    return {
        {.says = fmt::format("has been waiting for {} s to write its log in {}; {}", busy.count(), directory, count)}};
  if (tally.error != 0)
    return {{.says = fmt::format("cannot write its log in {}: {}; {}", directory,
                                 std::generic_category().message(tally.error), count)}};
  if (tally.since_last_drop() >= kLossIsNamedFor) return {};
  return {{.says = "is writing its log again; " + count,
           .next = {"find out why the log's disk fell behind",
                    "this warning clears 15 minutes after the last dropped line"}}};
}

}  // namespace

asio::awaitable<ProbeFindings> look_for_log_losses(LocalServer& local) {
  if (co_await resume_server_log(local)) co_return ProbeFindings();  // the tally is still the previous copier's
  auto look = [log = local.server_log.log] { return log.tally().transform(losses_in).value_or(ProbeFindings()); };
  co_return co_await on_file_thread(local.files, std::move(look));
}

}  // namespace matriarch::postgres
