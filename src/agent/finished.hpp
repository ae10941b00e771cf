// How a task ended.
#pragma once

#include <string>
#include <utility>

#include "model/task.hpp"
#include "ports/postgres.hpp"

namespace matriarch::agent {

inline model::FinishedTask failed(model::TaskRequest request, std::string why) {
  return {.request = std::move(request), .result = model::TaskResult::kFailed, .error = std::move(why)};
}
inline model::FinishedTask succeeded(model::TaskRequest request) {
  return {.request = std::move(request), .result = model::TaskResult::kSucceeded};
}

template <typename T>
model::FinishedTask judged(model::TaskRequest request, const ports::PostgresResult<T>& outcome) {
  if (outcome) return succeeded(std::move(request));
  model::FinishedTask finished = failed(std::move(request), outcome.error().what);
  if (outcome.error().still_starting) finished.result = model::TaskResult::kStillStarting;
  // The rules count a running server as a success. The error is kept for the client that requested the task.
  if (outcome.error().runs_after_kill) finished.result = model::TaskResult::kSucceeded;
  return finished;
}

}  // namespace matriarch::agent
