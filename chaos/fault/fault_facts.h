// What was done to one victim of a fault and what was seen of it: the fields of its line in
// faults.ndjson (docs/RECORDS.md) from which its kind proves it. Times are monotonic.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/base/power/power_loss.h"
#include "chaos/fault/fault.h"
#include "common/base/time.h"

namespace roulette::chaos::fault {

// How late the exit of a signer may be seen whose token hung for longer than its timeout.
inline constexpr Duration kTokenHangSlack = seconds(1);

// What the workload saw of a fault of the chain or of a client, under names that its kind chooses.
// A name is used in only one of the three maps.
struct Seen {
  std::map<std::string, std::int64_t> numbers;
  std::map<std::string, std::string> texts;
  std::map<std::string, std::vector<std::string>> lists;

  [[nodiscard]] std::vector<std::string> list(const std::string& name) const {
    return lists.contains(name) ? lists.at(name) : std::vector<std::string>{};
  }
};

struct FaultFacts {
  FaultParameters parameters;
  std::int64_t send_result = -1, sent_us = 0;  // the result is 0 or -errno
  std::optional<std::int64_t> wtermsig, exit_code, reaped_us, restarted_us, ready_us;
  bool stopped = false, continued = false, shutdown_started = false, escalated = false;
  std::optional<std::int64_t> token_calls, token_back_us;
  std::optional<power::PowerLoss> dropped;
  Seen seen;
};

struct ProofTerms {
  // Whether the target reports how a process ended. Before Linux 6.15 only its parent can.
  bool exit_status = false;
  std::string group;     // of the victim: its role in a cluster
  bool recovers = true;  // false under `recover: {how: none}`
};

struct ProofDefect {
  const char* code;        // of a finding
  std::string doubt = {};  // its argument of that name, if it has one
};

}  // namespace roulette::chaos::fault
