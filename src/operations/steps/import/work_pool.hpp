// Runs blocking jobs on a few threads.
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
  // `worker` numbers the threads from 0, for state that a thread keeps between jobs.
  using Job = std::function<void(std::size_t worker)>;

  // Queues the jobs, in their order, ahead of all waiting jobs. A job may call this.
  void put_first(std::vector<Job> jobs);
  // Runs until all jobs are done, and calls `look` twice a second. After a failure no job starts, and `interrupt` may
  // abort the running jobs. The first failure is thrown when they have ended.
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
