// Commits the error that its argument names. Before tools/check trusts a build's silence, it
// requires a report of each.
#include <atomic>
#include <climits>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "chaos/base/scratch/space.h"
#include "chaos/base/scratch/text.h"

namespace {

using roulette::chaos::scratch::Stored;

// NOLINTBEGIN: every function here is wrong on purpose.
int use_after_free() {
  auto number = std::make_unique<int>(1);
  const int* freed = number.get();
  number.reset();
  return *freed;
}

int leak() {
  std::thread([] { static_cast<void>(std::make_unique<int>(1).release()); }).join();
  return 0;
}

int signed_overflow() {
  volatile int most = INT_MAX;
  return most + 1;
}

int index_beyond_size() {
  std::vector<int> numbers(2);
  numbers.pop_back();
  return numbers[1];
}

int scratch_overrun() {
  const Stored<int> numbers(2), neighbour(2);
  return *(numbers.data() + 2);
}

int scratch_after_growth() {
  Stored<int> numbers(1);
  const int& first = numbers[0];
  numbers.resize(100);
  return first;
}

int text_overrun() {
  return *(roulette::chaos::scratch::Text("abc").view().data() + 3);
}

int data_race() {
  int shared = 0;
  std::atomic<bool> written = false;
  const std::jthread other([&] {
    ++shared;
    written.store(true, std::memory_order_relaxed);
  });
  while (!written.load(std::memory_order_relaxed)) std::this_thread::yield();
  return ++shared;
}
// NOLINTEND

}  // namespace

int main(int argc, char** argv) {
  const std::map<std::string, std::function<int()>> errors = {
      {"use-after-free", use_after_free},   {"leak", leak},
      {"signed-overflow", signed_overflow}, {"index-beyond-size", index_beyond_size},
      {"scratch-overrun", scratch_overrun}, {"scratch-after-growth", scratch_after_growth},
      {"text-overrun", text_overrun},       {"data-race", data_race}};
  if (argc != 2 || !errors.contains(argv[1])) return 64;
  errors.at(argv[1])();
  return 0;
}
