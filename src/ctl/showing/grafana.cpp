// A dashboard for Grafana 9 and later. Its variables choose the data source and the cluster.
#include <boost/json.hpp>

#include <array>

#include "ctl/showing/monitoring_files.hpp"
#include "model/json_text.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;

struct Panel {
  std::string_view title, kind, unit;
  int width, height;       // of 24 columns
  std::string_view query;  // of the chosen cluster: $scope
  std::string_view legend = "{{name}}";
};

constexpr std::array kPanels{
    Panel{"Primary", "stat", "none", 6, 4, R"(patroni_primary{scope="$scope"} == 1)"},
    Panel{"Streaming standbys", "stat", "none", 6, 4,
          R"(count(patroni_postgres_streaming{scope="$scope"} == 1) or vector(0))", ""},
    Panel{"Members connected to the store", "stat", "none", 6, 4, R"(sum(matriarch_store_reachable{scope="$scope"}))",
          ""},
    Panel{"Failover paused", "stat", "bool_yes_no", 6, 4, R"(max(patroni_is_paused{scope="$scope"}))", ""},
    Panel{"Roles", "state-timeline", "none", 24, 6,
          R"(2 * patroni_primary{scope="$scope"} + patroni_replica{scope="$scope"})"},
    Panel{
        "Replay lag", "timeseries", "bytes", 12, 8,
        R"(clamp_min(scalar(max(patroni_xlog_location{scope="$scope"})) - patroni_xlog_replayed_location{scope="$scope"}, 0) and patroni_replica{scope="$scope"} == 1)"},
    Panel{"WAL written", "timeseries", "Bps", 12, 8, R"(rate(patroni_xlog_location{scope="$scope"}[1m]))"},
    Panel{"Connections (% of max_connections)", "timeseries", "percentunit", 8, 8,
          R"(matriarch_connections{scope="$scope"} / matriarch_max_connections{scope="$scope"})"},
    Panel{"Oldest transaction", "timeseries", "s", 8, 8, R"(matriarch_oldest_transaction_seconds{scope="$scope"})"},
    Panel{"Free disk space", "timeseries", "bytes", 8, 8, R"(matriarch_disk_free_bytes{scope="$scope"})",
          "{{name}} {{path}}"},
    Panel{"Lease margin", "timeseries", "s", 12, 8,
          R"(matriarch_lease_margin_seconds{scope="$scope"} and matriarch_lease_held{scope="$scope"} == 1)"},
    Panel{"Longest lease renewal", "timeseries", "s", 12, 8,
          R"(matriarch_lease_longest_renewal_seconds{scope="$scope"})"},
    Panel{"Store disk write time, 99th percentile", "timeseries", "s", 12, 8,
          R"(matriarch_store_fsync_seconds{scope="$scope",quantile="0.99"})"},
    Panel{"REST API responses", "timeseries", "reqps", 12, 8,
          R"(sum by (name, code) (rate(matriarch_api_answers_total{scope="$scope"}[1m])))", "{{name}} {{code}}"},
    Panel{"Timeline ID", "timeseries", "none", 12, 6, R"(patroni_postgres_timeline{scope="$scope"})"},
    Panel{"REST API certificates expire in", "timeseries", "s", 12, 6,
          R"(matriarch_api_certificate_seconds_left{scope="$scope"})"},
    Panel{
        "Failover phases, mean duration", "timeseries", "s", 8, 6,
        R"(matriarch_failover_phase_seconds_sum{scope="$scope"} / (matriarch_failover_phase_seconds_count{scope="$scope"} > 0))",
        "{{name}} {{phase}}"},
    Panel{"Store round-trip time", "timeseries", "s", 8, 6, R"(matriarch_store_round_trip_seconds{scope="$scope"})"},
    Panel{"Store certificates expire in", "timeseries", "s", 8, 6,
          R"(matriarch_store_certificate_seconds_left{scope="$scope"})"},
};

json::object data_source() {
  return {{"type", "prometheus"}, {"uid", "${datasource}"}};
}

json::array role_names() {
  const json::object names{{"2", {{"text", "primary"}, {"color", "green"}, {"index", 0}}},
                           {"1", {{"text", "standby"}, {"color", "blue"}, {"index", 1}}},
                           {"0", {{"text", "neither"}, {"color", "red"}, {"index", 2}}}};
  return {json::object{{"type", "value"}, {"options", names}}};
}

json::object panel_json(const Panel& panel, int id, int x, int y) {
  json::object defaults{{"unit", panel.unit}};
  if (panel.kind == "state-timeline") defaults["mappings"] = role_names();
  json::object made{{"id", id},
                    {"type", panel.kind},
                    {"title", panel.title},
                    {"datasource", data_source()},
                    {"gridPos", {{"x", x}, {"y", y}, {"w", panel.width}, {"h", panel.height}}},
                    {"fieldConfig", {{"defaults", defaults}, {"overrides", json::array()}}}};
  made["targets"] = {json::object{
      {"refId", "A"}, {"datasource", data_source()}, {"expr", panel.query}, {"legendFormat", panel.legend}}};
  if (panel.title == "Primary") made["options"] = {{"textMode", "name"}, {"colorMode", "background"}};
  return made;
}

// From left to right, then the next row.
json::array panels() {
  json::array all;
  int x = 0, y = 0;
  for (const auto& panel : kPanels) {
    all.push_back(panel_json(panel, static_cast<int>(all.size()) + 1, x, y));
    x += panel.width;
    if (x < 24) continue;
    x = 0;
    y += panel.height;
  }
  return all;
}

json::array variables(const std::string& scope) {
  const json::object source{
      {"name", "datasource"}, {"label", "Data source"}, {"type", "datasource"}, {"query", "prometheus"}};
  const json::object cluster{{"name", "scope"},
                             {"label", "Cluster"},
                             {"type", "query"},
                             {"datasource", data_source()},
                             {"query", "label_values(patroni_version, scope)"},
                             {"refresh", 1},
                             {"current", {{"text", scope}, {"value", scope}}}};
  return {source, cluster};
}

}  // namespace

std::string grafana_dashboard(const std::string& scope) {
  const json::object dashboard{{"title", "PostgreSQL clusters (Matriarch)"},
                               {"uid", "matriarch"},
                               {"tags", {"postgresql", "matriarch"}},
                               {"schemaVersion", 37},
                               {"refresh", "10s"},
                               {"time", {{"from", "now-1h"}, {"to", "now"}}},
                               {"templating", {{"list", variables(scope)}}},
                               {"panels", panels()}};
  return model::write_json(dashboard, model::JsonSpacing::kSpaced) + "\n";
}

}  // namespace matriarch::ctl
