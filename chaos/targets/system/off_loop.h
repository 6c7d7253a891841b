// Work that blocks, such as reading /proc, done on a thread of its own: the run's loop also sends
// the load and times the responses.
//
// Invariant: `then` is called on the loop, after `work` has returned, and never from within run().
#pragma once

#include <functional>
#include <future>
#include <list>
#include <thread>

#include "common/runtime/descriptor.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::targets {

class OffLoop {
 public:
  explicit OffLoop(runtime::EventLoop& loop);

  void run(std::function<void()> work, std::function<void()> then);
  // Waits for all work that is under way. Its `then` is never called.
  void drop() { jobs_.clear(); }

 private:
  struct Job {
    std::function<void()> then;
    std::future<void> worked;
    std::jthread thread;
  };
  void finish_jobs();

  runtime::Descriptor announced_;  // readable when a job has done its work
  runtime::ReadWatch watch_;
  std::list<Job> jobs_;
};

}  // namespace roulette::chaos::targets
