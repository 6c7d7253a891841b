// Blocking work beside the run's loop.
#include <catch2/catch.hpp>

#include <future>

#include "chaos/targets/system/off_loop.h"

namespace roulette::chaos::targets {

TEST_CASE("the loop and other work go on while one piece of work blocks") {
  runtime::EventLoop loop;
  OffLoop off_loop(loop);
  std::promise<void> unblocked;
  bool slow_done = false, quick_done = false;
  off_loop.run([blocked = unblocked.get_future().share()] { blocked.wait(); },
               [&] { slow_done = true; });
  off_loop.run([] {}, [&] { quick_done = true; });
  CHECK(loop.run_until([&] { return quick_done; }, seconds(20)));
  CHECK_FALSE(slow_done);
  unblocked.set_value();
  const bool dropped = GENERATE(false, true);
  if (dropped) off_loop.drop();
  CHECK(loop.run_until([&] { return slow_done; }, dropped ? milliseconds(50) : seconds(20)) ==
        !dropped);
}

}  // namespace roulette::chaos::targets
