// An additional thread of the guardian, for work that may block.
#pragma once

#include <pthread.h>

#include <algorithm>
#include <climits>
#include <csignal>

#include "system/error.hpp"

namespace matriarch::guardian {

// The thread has a small stack, because all memory is locked. It blocks every signal, because signals belong to the
// main thread.
inline system::SystemResult<pthread_t> start_thread(void* (*work)(void*), void* argument) {
  constexpr std::size_t kStackSize = 64 << 10;
  pthread_attr_t attributes;
  ::pthread_attr_init(&attributes);
  ::pthread_attr_setstacksize(&attributes, std::max(kStackSize, static_cast<std::size_t>(PTHREAD_STACK_MIN)));
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  pthread_t thread{};
  const int code = ::pthread_create(&thread, &attributes, work, argument);
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  ::pthread_attr_destroy(&attributes);
  if (code != 0) return system::failed_with(code, "start a thread");
  return thread;
}

}  // namespace matriarch::guardian
