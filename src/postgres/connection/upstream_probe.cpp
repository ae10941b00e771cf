#include "postgres/connection/upstream_probe.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "postgres/formats/divergence.hpp"
#include "postgres/formats/history_file.hpp"
#include "postgres/formats/text.hpp"

namespace matriarch::postgres {
namespace {

using TimelineEnds = std::vector<model::HistoryLine>;

// The end of each timeline in the upstream's history, and last the current timeline with the end of its WAL.
asio::awaitable<model::Result<TimelineEnds>> ask_for_timelines(Connection& upstream, Deadline deadline) {
  const auto identity = co_await upstream.query("IDENTIFY_SYSTEM", deadline);
  if (!identity) co_return std::unexpected(identity.error().what);
  Row row = identity->empty() ? Row() : identity->front();
  row.resize(3);
  const auto timeline = to_number<std::uint32_t>(row[1].value_or(""));
  const auto end = model::parse_lsn(row[2].value_or(""));
  if (!timeline || !end) co_return std::unexpected(std::string("the upstream did not report its WAL position"));
  const model::HistoryLine present{.timeline = {*timeline}, .lsn = *end};
  TimelineEnds ends;
  if (present.timeline.value > 1) {
    const auto history = co_await upstream.query(fmt::format("TIMELINE_HISTORY {}", present.timeline.value), deadline);
    if (!history) co_return std::unexpected(history.error().what);
    if (!history->empty() && history->front().size() > 1) ends = parse_history_file(history->front()[1].value_or(""));
  }
  ends.push_back(present);
  co_return ends;
}

}  // namespace

asio::awaitable<UpstreamAnswer> probe_upstream(Conninfo conninfo, model::Timeline timeline, model::Lsn position,
                                               Deadline deadline) {
  using Kind = UpstreamAnswer::Kind;
  conninfo["replication"] = "1";
  conninfo["dbname"] = "replication";                // what a password file is searched for
  conninfo["application_name"] = "Matriarch probe";  // no commit waits for this name
  const auto upstream = co_await Connection::open(std::move(conninfo), deadline);
  if (!upstream) {
    co_return UpstreamAnswer{is_unreached(upstream.error()) ? Kind::kSilent : Kind::kUnknown,
                             "could not connect to its upstream: " + upstream.error().what};
  }
  const auto ends = co_await ask_for_timelines(**upstream, deadline);
  if (!ends) co_return UpstreamAnswer{Kind::kUnknown, "could not query its upstream: " + ends.error()};
  if (switch_point(*ends, timeline).value_or(model::Lsn{}) < position) {
    co_return UpstreamAnswer{
        Kind::kOtherHistory,
        fmt::format("its WAL ends at {} on timeline {}, which is not in its upstream's timeline history", position,
                    timeline)};
  }
  const auto next = std::ranges::find_if(*ends, [&](const auto& end) { return position < end.lsn; });
  if (next == ends->end()) co_return UpstreamAnswer{.kind = Kind::kServes};
  std::string start =
      fmt::format("START_REPLICATION {} TIMELINE {}", model::format_lsn(position), next->timeline.value);
  const auto sent = co_await (*upstream)->await_first_wal(std::move(start), deadline);
  if (sent) co_return UpstreamAnswer{.kind = Kind::kServes};
  const bool is_removed = sent.error().sqlstate == "58P01";  // undefined_file
  co_return UpstreamAnswer{is_removed ? Kind::kLacksWal : Kind::kUnknown,
                           "its upstream sends no WAL: " + sent.error().what};
}

}  // namespace matriarch::postgres
