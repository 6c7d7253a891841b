// A system that is not ours as the subject of a run: its parts are the victims, messages that pass
// its taps are the points, its own API is asked for payments, and the chain says who was paid.
//
// Invariants: nobody is struck, and no message held, before a first payment stood on the judged
// chain: the file's chain may not be the one that the service uses. A
// message that was held for somebody's death goes on when the kernel has told that death. The end
// of a run leaves nothing dead that it killed, and ends only what it started.
#pragma once

#include <memory>
#include <string>

#include "chaos/experiment/system_plan.h"
#include "chaos/target/subject.h"
#include "common/runtime/event_loop.h"

namespace roulette::system {

struct SystemPlace {
  std::string run_dir;
  std::string program;                // this tool: taps are processes of it
  Duration longest_recovery_delay{};  // that the run itself waits before it brings a part back
};

// Starts nothing.
[[nodiscard]] Result<std::unique_ptr<chaos::Subject>> make_subject(runtime::EventLoop& loop,
                                                                   const chaos::SystemPlan& plan,
                                                                   const SystemPlace& place);

}  // namespace roulette::system
