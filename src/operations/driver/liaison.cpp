#include "operations/driver/liaison.hpp"

#include "checks/facts.hpp"
#include "model/json_merge.hpp"
#include "model/json_text.hpp"
#include "model/visible_text.hpp"

namespace matriarch::operations {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

constexpr model::Milliseconds kBetweenLooks = 1s, kBetweenLooksOfStandby = 5s, kForOneMember = 1500ms;
// Both sites may start at the same time, and a store needs a moment.
constexpr model::Milliseconds kAsksBeforeOpening = 5s;
constexpr std::size_t kMostPositions = 4096;

double in_seconds(model::Instant::duration span) {
  return std::chrono::duration<double>(span).count();
}

model::Revision revision_of_configuration(const View& view) {
  return view && view->config ? view->config->revision : model::Revision();
}

}  // namespace

Liaison::Liaison(std::shared_ptr<ServicesWithStore> services, ports::Journal& journal, std::function<void()> on_asked)
    : services_(std::move(services)),
      journal_(journal),
      on_asked_(std::move(on_asked)),
      alarm_(services_->executor(), services_->clock()) {}

void Liaison::note_change_of_store() {
  if (revision_of_configuration(services_->store().view()) != configuration_) alarm_.ring();
}

void Liaison::note_asked() {
  if (on_asked_) std::exchange(on_asked_, nullptr)();
}

std::optional<model::OtherSiteSeen> Liaison::seen() const {
  auto seen = seen_;
  if (seen && heard_at_) seen->heard_ago = in_seconds(services_->clock().now() - *heard_at_);
  return seen;
}

asio::awaitable<void> Liaison::run() {
  while (true) {
    const View own = services_->store().view();
    configuration_ = revision_of_configuration(own);
    const bool has_other_site = own && model::other_site_in(own->configuration()).exists();
    if (own && own->config && !has_other_site) note_asked();
    model::Milliseconds pause = 1h;
    if (has_other_site) {
      co_await look(own);
      const bool is_in_charge = own->is_unlocked() || own->is_led_by(services_->settings().name);
      pause = on_asked_ ? 200ms : is_in_charge ? kBetweenLooks : kBetweenLooksOfStandby;
    } else {
      seen_.reset();
    }
    if (revision_of_configuration(services_->store().view()) == configuration_)
      co_await alarm_.sleep_until(services_->clock().now() + pause);
  }
}

asio::awaitable<View> Liaison::ask_other_site(model::OtherSite other, std::optional<Forgotten>& forgotten) {
  std::ranges::stable_partition(other.members, [&](const model::ListedMember& one) { return one.name == via_; });
  std::string silence = "no members of it are known";
  for (const model::ListedMember& member : other.members) {
    Call call{.method = "GET", .endpoint = "matriarch/cluster", .timeout = kForOneMember, .with_login = true};
    const auto answer = co_await services_->call(member.api_url, std::move(call));
    try {
      if (!answer || answer->status != 200) throw Failure(answer ? model::on_one_line(answer->body) : answer.error());
      auto theirs = read_other_site(model::read_json_object(answer->body, 16U << 20U), other);
      via_ = member.name;
      heard_at_ = services_->clock().now();
      co_return std::make_shared<model::Cluster>(std::move(theirs));
    } catch (const Forgotten& told) {
      forgotten.emplace(told);
      silence = fmt::format("{}: {}", member.name, told.what());
      break;
    } catch (const Failure& failure) {
      silence = fmt::format("{}: {}", member.name, failure.what());
    }
  }
  if (!seen_) seen_.emplace();
  seen_->silence = std::move(silence);
  co_return nullptr;
}

// If the write fails, the next poll decides again.
asio::awaitable<bool> Liaison::configure(View own, json::object wanted) {
  if (model::same_configuration(own->configuration(), wanted)) co_return false;
  const bool closes = model::site_leads(own->configuration()) && !model::site_leads(wanted);
  // Members may differ in what they last heard, and in their configuration files, so they would undo each other's
  // changes.
  if (!closes && !own->is_led_by(services_->settings().name)) co_return false;
  const auto written = co_await services_->write_config(own, std::move(wanted));
  if (written && closes)
    journal_.log(ports::Level::kWarning, "the other site has been promoted, so this site stops accepting writes");
  co_return written || closes;
}

asio::awaitable<void> Liaison::look(View own) {
  // First make the changes that need no reply: a new site cannot reply until pg_hba admits it.
  json::object alone = configuration_beside(*own, nullptr, services_->settings().postgresql);
  const bool has_changed = co_await configure(own, std::move(alone));
  if (has_changed) co_return;
  const model::Instant first_asked_at = first_asked_at_.value_or(services_->clock().now());
  first_asked_at_ = first_asked_at;
  model::OtherSite other = model::other_site_in(own->configuration());
  std::optional<Forgotten> forgotten;
  const View theirs = co_await ask_other_site(std::move(other), forgotten);
  const model::PostgresSettings users = services_->settings().postgresql;
  json::object wanted = forgotten ? configuration_once_forgotten(*own, *forgotten, users)
                                  : configuration_beside(*own, theirs.get(), users);
  const bool has_learnt = co_await configure(own, std::move(wanted));
  if (has_learnt) {
    first_asked_at_.reset();
    co_return;
  }
  if (theirs || services_->clock().now() > first_asked_at + kAsksBeforeOpening) note_asked();
  if (theirs) co_await measure(own, theirs);
}

asio::awaitable<std::optional<model::Lsn>> Liaison::position_of_leader(View site) {
  const model::Member* leader = site->leader_member();
  if (leader == nullptr) co_return std::nullopt;
  Call call{.method = "GET", .endpoint = "patroni", .timeout = kForOneMember};
  const auto answer = co_await services_->call(leader->api_url, std::move(call));
  if (!answer) co_return std::nullopt;
  const checks::Answered told = checks::read_answer(model::read_json_object(answer->body), {});
  if (!told.has_positions) co_return std::nullopt;
  co_return told.in_recovery ? told.position() : told.location;
}

// The lag in seconds uses only this host's clock: how long ago the primary site was at the standby site's position.
asio::awaitable<void> Liaison::measure(View own, View theirs) {
  model::OtherSiteSeen seen{.leads = model::site_leads(theirs->configuration()),
                            .has_other_system = theirs->system_id() && own->system_id() != theirs->system_id(),
                            .leader = theirs->leader ? theirs->leader->name.text : ""};
  const View leading = seen.leads ? theirs : own, following = seen.leads ? own : theirs;
  seen.obstacle = why_site_cannot_lead(*following, *leading);
  const auto written = co_await position_of_leader(leading);
  const model::Instant written_at = services_->clock().now();
  const auto arrived = co_await position_of_leader(following);
  if (written && arrived) {
    std::erase_if(missing_, [&](const auto& one) { return one.second <= *arrived || one.second > *written; });
    if (*written > *arrived && missing_.size() < kMostPositions) missing_.emplace_back(written_at, *written);
    seen.bytes_behind = model::bytes_behind(*arrived, *written);
    seen.seconds_behind = missing_.empty() ? 0 : in_seconds(services_->clock().now() - missing_.front().first);
  }
  seen_ = std::move(seen);
}

}  // namespace matriarch::operations
