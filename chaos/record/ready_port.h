// A key of a part in environment.json: when the run began, the part or one of its descendants had
// the listening socket of its `ready` address. It is written only if it is true.
#pragma once

namespace roulette::chaos::record {

inline constexpr char kOwnsReadyPort[] = "owns_ready_port";

}  // namespace roulette::chaos::record
