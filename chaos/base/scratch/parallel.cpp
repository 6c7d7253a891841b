// See parallel.h.
#include "chaos/base/scratch/parallel.h"

#include <atomic>
#include <future>

namespace roulette::chaos::inline base::scratch {

void in_parallel(std::size_t count, const std::function<void(std::size_t)>& job) {
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    for (std::size_t mine = next++; mine < count; mine = next++) job(mine);
  };
  // Deferred only if no thread can be started.
  std::future<void> other = std::async(std::launch::async | std::launch::deferred, work);
  work();
  other.get();
}

}  // namespace roulette::chaos::inline base::scratch
