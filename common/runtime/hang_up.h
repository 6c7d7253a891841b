// The loss of the terminal (SIGHUP), or of the program that reads the output (SIGPIPE).
//
// Invariant: once it is caught, it never ends the process, however often it comes. A terminal sends
// SIGHUP twice as it closes, and every later line of output raises SIGPIPE again.
#pragma once

namespace roulette::runtime {

// For the rest of the process. TerminationSignals (process.h) does this too.
void catch_hang_up();
// Never under nohup(1), which asks the process to go on.
[[nodiscard]] bool has_hung_up();
[[nodiscard]] bool ignores_hang_up();

}  // namespace roulette::runtime
