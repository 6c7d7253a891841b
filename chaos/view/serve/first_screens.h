// The first screen of what has no report: a run or an exploration that is live, or that broke off.
//
// Invariant: its result is never `pass`, and no sentence says that a check was met.
#pragma once

#include <string>

#include "chaos/base/html/page.h"
#include "chaos/explore/record/exploration.h"
#include "chaos/view/serve/run_picture.h"

namespace roulette::chaos::view::serve {

// `operation` is what one request of the workload is called. `is_read`: the picture has caught up.
[[nodiscard]] html::FirstScreen live_run_screen(const RunPicture& picture,
                                                const std::string& operation, bool is_read);
[[nodiscard]] html::FirstScreen broken_run_screen(const RunPicture& picture);
// Of one that has recorded no ending. A failure shows at once.
[[nodiscard]] html::FirstScreen open_exploration_screen(const explore::Exploration& exploration,
                                                        bool is_live);

}  // namespace roulette::chaos::view::serve
