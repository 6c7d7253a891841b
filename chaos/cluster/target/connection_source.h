// Which of some known processes opened a loopback connection. It only reads.
#pragma once

#include <map>
#include <string>

#include <sys/types.h>

namespace roulette::chaos::cluster {

// `accepted`: the server's socket. Empty if the other end is closed, or belongs to none of
// `processes` and their descendants.
[[nodiscard]] std::string connection_source(int accepted,
                                            const std::map<std::string, pid_t>& processes);

}  // namespace roulette::chaos::cluster
