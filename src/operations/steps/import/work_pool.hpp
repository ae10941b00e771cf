// Jobs that block, on a few threads.
#pragma once

#include <condition_variable>
#include <deque>
#include <exception>
#include <functional>
#include <mutex>
#include <vector>

namespace matriarch::operations::importing {

class WorkPool {
 public:
  // `worker` counts from 0, for what a thread keeps from job to job.
  using Job = std::function<void(std::size_t worker)>;

  // They come before all that wait, in their order. A job may call this.
  void put_first(std::vector<Job> jobs);
  // Until all jobs are done, with a call of `look` twice a second. After a failure no job begins, and `interrupt` may
  // end those that run. The first failure is thrown when they have ended.
  void run(std::size_t workers, const std::function<void()>& look = {}, const std::function<void()>& interrupt = {});

 private:
  void work(std::size_t worker);
  void attempt(const std::function<void()>& action);
  bool is_over() const { return failure_ || (waiting_.empty() && running_ == 0); }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Job> waiting_;
  std::size_t running_ = 0;
  std::exception_ptr failure_;
};

// Calls `work` with each of `things`.
template <typename Things, typename Work>
void for_each_in_parallel(Things& things, std::size_t workers, const Work& work) {
  std::vector<WorkPool::Job> jobs;
  jobs.reserve(things.size());
  for (auto& thing : things) jobs.emplace_back([&](std::size_t) { work(thing); });
  WorkPool pool;
  pool.put_first(std::move(jobs));
  pool.run(workers);
}

}  // namespace matriarch::operations::importing
