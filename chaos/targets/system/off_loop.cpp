// See off_loop.h.
#include "chaos/targets/system/off_loop.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <sys/eventfd.h>

#include "common/base/assert.h"

namespace roulette::chaos::targets {

OffLoop::OffLoop(runtime::EventLoop& loop)
    : announced_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      watch_(loop, announced_.get(), [this] { finish_jobs(); }) {
  ROULETTE_ASSERT(announced_.get() >= 0);
}

void OffLoop::run(std::function<void()> work, std::function<void()> then) {
  std::packaged_task<void()> task(std::move(work));
  std::future<void> worked = task.get_future();
  std::jthread thread([own = std::move(task), fd = announced_.get()]() mutable {
    own();
    eventfd_write(fd, 1);
  });
  jobs_.push_back({std::move(then), std::move(worked), std::move(thread)});
}

void OffLoop::finish_jobs() {
  eventfd_t ignored = 0;
  eventfd_read(announced_.get(), &ignored);
  const auto is_done = [](const Job& job) {
    return job.worked.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  };
  for (auto done = jobs_.end(); (done = std::ranges::find_if(jobs_, is_done)) != jobs_.end();) {
    Job job = std::move(*done);
    jobs_.erase(done);
    job.worked.get();
    job.then();
  }
}

}  // namespace roulette::chaos::targets
