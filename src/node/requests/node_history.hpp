// What this node remembers across agents and reboots: events, versions of the configuration, and the plots
// (docs/event-log.md).
//
// The member that knows why the primary changed is often the one that is gone. So a member that records such an event
// notifies the others (the "bell"), and each fetches a copy from the address in its member key. Neither call needs or
// carries credentials.
#pragma once

#include <boost/asio/thread_pool.hpp>
#include <condition_variable>
#include <map>
#include <mutex>

#include "ports/board.hpp"
#include "rest/history.hpp"
#include "runtime/event_file.hpp"
#include "runtime/journal.hpp"
#include "runtime/lead_events.hpp"
#include "settings/local.hpp"

namespace matriarch::node {

class NodeHistory {
 public:
  // Construct this before the journal has its first event.
  NodeHistory(const settings::LocalSource& source, std::shared_ptr<const model::Settings> settings,
              runtime::Journal& journal);

  // Called with each snapshot, on the main thread.
  void follow(const ports::Snapshot& snapshot);
  rest::History for_api();
  // Called at shutdown, while the API still answers. Waits briefly for the other members and for the disk.
  void finish();

 private:
  runtime::EventFile::Place place_of(const char* file) const;
  void take(model::RecordedEvent event);
  void keep_record(model::RecordedEvent record);
  void note_members(const model::Cluster& cluster);
  void note_addresses(const model::Cluster& cluster);
  void ring_members();
  boost::asio::awaitable<boost::json::value> get(std::string api_url, std::string endpoint);
  boost::asio::awaitable<rest::Answer> fetch_news(std::string member);
  boost::asio::awaitable<rest::Answer> answer(rest::Target target, bool is_admin);

  runtime::Journal& journal_;
  const std::string name_;
  const std::vector<std::string> directories_;
  const std::uint64_t first_id_;

  std::mutex mutex_;  // guards this group; the journal is not called while it is held
  std::shared_ptr<const model::Settings> settings_;
  boost::json::object members_;  // name -> API URL; kept after the member keys are gone
  boost::json::array news_;      // the last events that the others are to copy
  std::uint64_t next_record_;
  int ringing_ = 0;
  std::condition_variable rung_;

  runtime::LeadEvents lead_events_;  // these three belong to the main thread
  std::optional<model::ConfigKey> config_;
  boost::json::object addresses_;

  std::map<std::string, boost::json::array> copied_;  // these two belong to the worker
  int fetching_ = 0;

  runtime::EventFile events_, records_, samples_;
  std::uint64_t next_sample_;           // belongs to the API's thread
  boost::asio::thread_pool worker_{1};  // so that health checks never wait for this work
};

}  // namespace matriarch::node
