// One fault of a run as it went, and its lines in faults.ndjson (docs/RECORDS.md).
//
// Invariant: a line says what was done and seen, one victim a line; what never fired says why not.
// Whether that suffices is the verdict's business.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/schedule.h"
#include "chaos/target/points.h"
#include "chaos/target/senders.h"
#include "chaos/target/victims.h"

namespace roulette::chaos {

// What became of one victim.
struct Strike {
  Victim victim;
  std::optional<pid_t> pid;
  int send_result = 0;
  Instant sent{};
  bool paused = false, went_on = false, wound_down = false, escalated = false;
  std::optional<End> end;
  std::optional<Instant> restarted, ready;
  // Of a fault that lasts and ends nobody: when it was over, and how often its victim met it.
  std::optional<Instant> lifted;
  std::uint64_t met = 0;
  bool records_taken = false;  // where the fault says so, before the restart
  std::string stays_away;      // why nobody brings it back
  bool over = false;           // nothing more will happen to it
};

struct StruckFault {
  FaultInstance plan;
  std::optional<Hit> hit;
  std::optional<Sender> sender;  // of the message, where the hit is one
  bool targets_sender = false;   // then plan.victims is the sender, once that is known
  std::vector<Strike> strikes;
  std::string why_not = "its time did not come before the load ended";
  [[nodiscard]] bool timed() const { return !plan.trigger_process.has_value(); }
};

// The victim is, or may be, an instance that had nothing to do with the message.
[[nodiscard]] bool misses_sender(const Sender& sender);
// The proof of its kind is there (rule fault-proof).
[[nodiscard]] bool proven(const StruckFault& fault, const Strike& strike, const Victims& victims);
// Its lines, one a victim. `trigger`: the kind of the rule's trigger, as the file names it.
[[nodiscard]] std::vector<std::string> record_lines(const StruckFault& fault, const char* trigger,
                                                    const Victims& victims);

}  // namespace roulette::chaos
