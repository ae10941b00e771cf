#include "postgres/cache/cache_keeper.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include "postgres/cache/survey.hpp"
#include "postgres/cache/warming.hpp"
#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

class CacheKeeper::Work {
 public:
  Work(std::shared_ptr<LocalServer> local, FetchWorkingSet fetch)
      : local_(std::move(local)), fetch_(std::move(fetch)) {}

  // The survey and the warming each return when the server has changed its role or stopped.
  static asio::awaitable<void> run(std::shared_ptr<Work> self) {
    LocalServer& local = *self->local_;
    while (!self->stop_.stop_requested()) {
      const std::uint64_t seen = self->stirred_.count();
      if (!Survey::is_wanted(local) && !Warming::is_wanted(local)) {
        co_await self->stirred_.wait_beyond(seen, kNever);
        continue;
      }
      if (!self->thread_) self->thread_.emplace(1);
      const CacheWorkplace place{local, *self->thread_, self->stirred_, self->stop_.get_token()};
      if (Survey::is_wanted(local)) co_await self->survey_.emplace(place).run();
      self->survey_.reset();
      if (Warming::is_wanted(local)) co_await self->warming_.emplace(place, self->fetch_).run();
      self->warming_.reset();
    }
  }

  void follow_board() {
    const model::Member* primary = local_->cluster ? local_->cluster->leader_member() : nullptr;
    auto now = std::tuple(Survey::is_wanted(*local_), Warming::is_wanted(*local_),
                          primary != nullptr ? primary->notes.working_set : "");
    if (std::exchange(situation_, now) != now) stirred_.notify_all();
  }

  std::string working_set() const { return survey_ ? survey_->text() : ""; }

  Progress hurry() {
    if (survey_) return {.is_done = survey_->hurry()};
    if (!warming_) return {.is_done = !Warming::is_wanted(*local_)};
    const bool is_done = warming_->hurry();
    if (!is_done && !warming_->has_scanned_in_hurry()) return {.is_done = false};
    return {.is_done = is_done, .warmth = local_->board.now().warmth.value_or(model::CacheWarmth())};
  }

  void close() {
    stop_.request_stop();
    stirred_.notify_all();
    if (thread_) thread_->close();
  }

 private:
  std::shared_ptr<LocalServer> local_;
  FetchWorkingSet fetch_;
  std::optional<FileThreads> thread_;  // a separate thread, because it keeps a slow disk busy
  std::stop_source stop_;
  Event stirred_;
  std::tuple<bool, bool, std::string> situation_;
  std::optional<Survey> survey_;
  std::optional<Warming> warming_;
};

CacheKeeper::CacheKeeper(const Instance& instance, FetchWorkingSet fetch)
    : work_(std::make_shared<Work>(instance.site_, std::move(fetch))) {
  asio::co_spawn(instance.site_->executor, Work::run(work_), asio::detached);
}

CacheKeeper::~CacheKeeper() {
  work_->close();
}

void CacheKeeper::follow_board() {
  work_->follow_board();
}

std::string CacheKeeper::working_set() const {
  return work_->working_set();
}

CacheKeeper::Progress CacheKeeper::hurry() {
  return work_->hurry();
}

}  // namespace matriarch::postgres
