// How the cluster of a seed is set up: drawn before anything runs.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace matriarch::simulation {

struct Modes {
  int nodes = 3;
  boost::json::object dynamic;              // the configuration that the cluster is created with
  std::vector<boost::json::object> tags;    // of each node
  std::vector<std::string> sites;           // the same; empty: they name none
  int server_version = 150000;
  bool replays_slowly = false;              // promotions may take up to a minute
  bool uses_pg_rewind = true;               // otherwise diverged data is replaced by a copy
  bool sends_feedback = false;              // hot_standby_feedback: slots have an xmin
  bool has_subscriber = false;              // a logical one, through a permanent slot
  bool protects_commits = false;            // every server has preload/matriarch_commits
  bool has_publisher = false;               // the cluster subscribes to a server outside
  bool has_watchdogs = false;               // each machine has a device
  bool needs_watchdog = false;              // and nobody leads without one
  bool has_second_site = false;             // a cluster outside, which this one follows or is followed by
  bool begins_in_trouble = false;           // faults do not wait until the cluster is there
  bool takes_over = false;                  // standbys fence a silent primary
  bool spares_wal = false;                  // no fault of the network touches replication
  std::set<int> patronis;                   // nodes that behave as Patroni's do
  std::vector<std::string> names;           // of the modes that were drawn
};

// Three nodes with a short lease, and nothing special.
Modes plain_modes();

// Each mode has a stream of chance of its own, so that leaving one out (`without`) leaves the others as they were.
Modes draw_modes(std::uint64_t seed, const std::set<std::string>& without, bool takes_over = false);

}  // namespace matriarch::simulation
