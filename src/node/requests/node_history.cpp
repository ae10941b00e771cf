#include "node/requests/node_history.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "client/member_calls.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/member_view.hpp"
#include "model/version.hpp"
#include "net/percent.hpp"
#include "settings/history.hpp"
#include "system/clock.hpp"

namespace matriarch::node {
namespace {

constexpr std::size_t kHistoryBudget = 512U << 10, kLongestDetail = 4096, kMostNews = 8, kLongestNews = 64U << 10;
constexpr std::size_t kPlotsBudget = 64U << 10;  // more than an hour
constexpr std::chrono::minutes kBetweenWritesOfPlots{1};
constexpr int kMostFetches = 8;
constexpr std::chrono::milliseconds kLastNews{300};

bool is_news(std::string_view kind) {
  constexpr std::array<std::string_view, 5> kKinds{"promoted", "leading", "stepping_down", "handover_requested",
                                                   "config_edited"};
  return std::ranges::contains(kKinds, kind);
}

std::chrono::microseconds since_epoch() {
  return std::chrono::duration_cast<std::chrono::microseconds>(system::realtime());
}

}  // namespace

// Ids start at the current time, so that they increase from run to run without reading the disk.
NodeHistory::NodeHistory(const settings::LocalSource& source, std::shared_ptr<const model::Settings> settings,
                         runtime::Journal& journal)
    : journal_(journal),
      name_(settings->name.text),
      directories_(settings::history_directories(settings::load(source).raw, *settings)),
      first_id_(static_cast<std::uint64_t>(since_epoch().count())),
      settings_(std::move(settings)),
      next_record_(first_id_),
      lead_events_(journal),
      events_(place_of(settings::kEventsFile), kHistoryBudget, first_id_),
      records_(place_of(settings::kConfigHistoryFile), kHistoryBudget, first_id_),
      samples_(place_of(settings::kPlotsFile), kPlotsBudget, first_id_, kBetweenWritesOfPlots, kBetweenWritesOfPlots),
      next_sample_(first_id_) {
  journal_.on_event([this](const model::RecordedEvent& event) { take(event); });
  journal_.event("agent_started", {{"version", model::kVersion}});
}

runtime::EventFile::Place NodeHistory::place_of(const char* file) const {
  return [this, file, data_dir = settings_->postgresql.data_dir] {
    return runtime::lasting_directory(directories_, data_dir).transform([&](const std::string& directory) {
      return directory + file;
    });
  };
}

void NodeHistory::take(model::RecordedEvent event) {
  event.id += first_id_;
  for (auto& detail : event.details) {
    if (auto* text = detail.value().if_string()) text->resize(std::min(text->size(), kLongestDetail));
  }
  events_.add(event);
  if (event.kind == "config_edited") keep_record(event);
  if (!is_news(event.kind)) return;
  const std::lock_guard lock(mutex_);
  news_.emplace_back(model::write_event(event));
  if (news_.size() > kMostNews) news_.erase(news_.begin());
  ring_members();
}

void NodeHistory::keep_record(model::RecordedEvent record) {
  const std::lock_guard lock(mutex_);
  record.id = next_record_++;
  if (record.at == model::WallTime()) record.at = model::WallTime(since_epoch());
  records_.add(record);
}

void NodeHistory::follow(const ports::Snapshot& snapshot) {
  const auto& cluster = snapshot.seen.store.cluster;
  if (!cluster) return;
  {
    const std::lock_guard lock(mutex_);
    settings_ = snapshot.seen.settings;
  }
  note_members(*cluster);
  note_addresses(*cluster);
  lead_events_.follow(snapshot.seen, snapshot.decision);
  const auto& config = cluster->config;
  if (!config || !config->valid || (config_ && config_->revision == config->revision)) return;
  if (!config_ || config_->document != config->document)
    keep_record(settings::version_record(*config, config_ ? &*config_ : nullptr));
  config_ = config;
}

// Keeps a copy of the roster, for when the store is down. No other thread changes the copy.
void NodeHistory::note_members(const model::Cluster& cluster) {
  model::RecordedEvent record;
  record.kind = "members";
  for (const auto& [name, member] : cluster.members) record.details[name.text] = member.api_url;
  for (const auto& [name, entry] : cluster.roster.entries) {
    if (entry.is_removed())
      record.details.erase(name.text);
    else
      record.details.emplace(name.text, entry.api_url);
  }
  if (record.details.empty() || record.details == members_) return;
  keep_record(record);
  const std::lock_guard lock(mutex_);
  members_ = std::move(record.details);
}

// Keeps the addresses of the members' servers, so that a connection string can be printed while the store is down.
void NodeHistory::note_addresses(const model::Cluster& cluster) {
  model::RecordedEvent record;
  record.kind = "addresses";
  const auto note = [&](const model::MemberName& name, const std::string& conn_url) {
    if (const auto address = model::address_of_conn_url(conn_url))
      record.details[name.text] = {{"host", address->host}, {"port", address->port}};
  };
  for (const auto& [name, entry] : cluster.roster.entries) {
    if (!entry.is_removed() && !cluster.members.contains(name)) note(name, entry.conn_url);
  }
  for (const auto& [name, member] : cluster.members) note(name, member.conn_url);
  if (record.details.empty() || record.details == addresses_) return;
  keep_record(record);
  addresses_ = std::move(record.details);
}

// REQUIRES: mutex_. A member that misses this notification fetches the events after the next one.
void NodeHistory::ring_members() {
  for (const auto& member : members_) {
    if (member.key() == name_) continue;
    ++ringing_;
    auto ring =
        get(std::string(member.value().get_string()), "matriarch/history/bell?from=" + net::percent_encode(name_));
    boost::asio::co_spawn(worker_, std::move(ring), [this](const std::exception_ptr&, const boost::json::value&) {
      const std::lock_guard lock(mutex_);
      --ringing_;
      rung_.notify_all();
    });
  }
}

// Returns null if there is no answer.
boost::asio::awaitable<boost::json::value> NodeHistory::get(std::string api_url, std::string endpoint) {
  std::unique_lock lock(mutex_);
  const auto calls = client::make_member_calls(worker_.get_executor(), *settings_, false);
  lock.unlock();
  client::Call call{.api_url = std::move(api_url), .endpoint = std::move(endpoint), .timeout = client::kProbe};
  const auto answered = co_await calls->call(std::move(call));
  if (!answered) co_return nullptr;
  co_return model::read_json(answered->body, kLongestNews).value_or(nullptr);
}

boost::asio::awaitable<rest::Answer> NodeHistory::fetch_news(std::string member) {
  std::unique_lock lock(mutex_);
  const std::string api_url = model::text_at(members_, member);
  lock.unlock();
  if (api_url.empty() || member == name_) co_return rest::text(404, "?from=NAME does not name another member");
  if (fetching_ >= kMostFetches) co_return rest::text(503, "too many notifications from members are in progress");
  ++fetching_;
  const auto news = co_await get(api_url, "matriarch/history/news");
  --fetching_;
  if (!news.is_array()) co_return rest::text(502, "could not fetch recent events from that member");
  const auto known = std::exchange(copied_[member], news.get_array());
  for (const auto& row : news.get_array()) {
    const auto event = model::read_event(row);
    if (!event || !is_news(event->kind) || std::ranges::contains(known, row)) continue;
    if (event->kind == "config_edited") keep_record(*event);
    auto copy = model::write_event(*event);
    copy["member"] = member;
    journal_.event(std::string(model::kRelayed), std::move(copy));
  }
  co_return rest::text(200, "copied");
}

boost::asio::awaitable<rest::Answer> NodeHistory::answer(rest::Target target, bool is_admin) {
  const std::string part = target.path.substr(rest::kHistoryPath.size());
  const auto secrets = is_admin ? settings::Secrets::kShown : settings::Secrets::kMasked;
  if (part == "config" || part == "unmasked")
    co_return rest::document(200, settings::versions_in(records_.after(0), secrets));
  if (part == "members") co_return rest::document(200, settings::members_in(records_.after(0)));
  if (part == "addresses") co_return rest::document(200, settings::addresses_in(records_.after(0)));
  if (part == "bell") co_return co_await fetch_news(std::string(target.parameter("from").value_or("")));
  const std::lock_guard lock(mutex_);
  co_return rest::document(200, news_);
}

rest::History NodeHistory::for_api() {
  rest::History history;
  history.events = [this](std::uint64_t after, std::size_t last) { return events_.after(after, last); };
  history.keep_sample = [this](model::RecordedEvent sample) {
    sample.id = next_sample_++;
    samples_.add(sample);
  };
  history.earlier_samples = [this] {
    auto samples = samples_.after(0);
    std::erase_if(samples, [&](const model::RecordedEvent& sample) { return sample.id >= first_id_; });
    return samples;
  };
  history.trouble = [this] { return events_.trouble().empty() ? records_.trouble() : events_.trouble(); };
  history.answer = [this](rest::Target target, bool is_admin) {
    // The cancellation caused by a client that disconnects must not reach into another thread.
    auto undisturbed =
        boost::asio::bind_cancellation_slot(boost::asio::cancellation_slot(), boost::asio::use_awaitable);
    return boost::asio::co_spawn(worker_, answer(std::move(target), is_admin), std::move(undisturbed));
  };
  return history;
}

void NodeHistory::finish() {
  events_.flush(kLastNews);
  records_.flush(kLastNews);
  samples_.flush(kLastNews);
  std::unique_lock lock(mutex_);
  rung_.wait_for(lock, kLastNews, [&] { return ringing_ == 0; });
}

}  // namespace matriarch::node
