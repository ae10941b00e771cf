#include "operations/steps/import/work_pool.hpp"

#include <thread>
#include <utility>

namespace matriarch::operations::importing {

void WorkPool::put_first(std::vector<Job> jobs) {
  const std::scoped_lock lock(mutex_);
  waiting_.insert(waiting_.begin(), std::make_move_iterator(jobs.begin()), std::make_move_iterator(jobs.end()));
  changed_.notify_all();
}

void WorkPool::run(std::size_t workers, const std::function<void()>& look, const std::function<void()>& interrupt) {
  std::vector<std::jthread> threads;
  threads.reserve(workers);
  for (std::size_t worker = 0; worker < workers; ++worker) threads.emplace_back([this, worker] { work(worker); });
  std::unique_lock lock(mutex_);
  // A job may block just after it was interrupted, so the interruption is repeated.
  while (running_ > 0 || !is_over()) {
    const std::function<void()>& action = failure_ ? interrupt : look;
    lock.unlock();
    if (action) attempt(action);
    lock.lock();
    changed_.wait_for(lock, std::chrono::milliseconds(500), [&] { return running_ == 0 && is_over(); });
  }
  lock.unlock();
  threads.clear();
  if (failure_) std::rethrow_exception(failure_);
}

void WorkPool::work(std::size_t worker) {
  for (std::unique_lock lock(mutex_);;) {
    changed_.wait(lock, [&] { return is_over() || !waiting_.empty(); });
    if (is_over()) return;
    Job job = std::move(waiting_.front());
    waiting_.pop_front();
    ++running_;
    lock.unlock();
    attempt([&] { std::exchange(job, nullptr)(worker); });
    lock.lock();
    if (--running_ == 0) changed_.notify_all();
  }
}

void WorkPool::attempt(const std::function<void()>& action) {
  try {
    action();
  } catch (...) {
    const std::scoped_lock lock(mutex_);
    if (!failure_) failure_ = std::current_exception();
    changed_.notify_all();
  }
}

}  // namespace matriarch::operations::importing
