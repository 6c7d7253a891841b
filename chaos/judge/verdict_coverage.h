// What a verdict rests on: where faults were injected, how long the run watched, under which chain
// conditions, and how long each fault interrupted the service.
//
// Invariant: every value is derived from the records, so a verifier derives it again.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace roulette::chaos::judge {

struct ChainConditions {
  std::optional<std::int64_t> block_interval_ms;  // nothing: the tool did not mine
  std::uint32_t confirmations = 0;                // that a payment needs
  std::uint64_t holds = 0;                        // periods in which no block was mined on purpose
  std::int64_t held_ms = 0;                       // their total
  std::uint32_t hold_blocks_s = 0;
  bool used = false;  // the workload needs a chain
};

struct Coverage {
  std::map<std::string, std::uint64_t> points_observed;  // name -> times that it occurred
  std::map<std::string, std::uint64_t> points_tested;    // name -> proven faults there
  std::optional<std::int64_t> watched_ms;                // after the last fault; nothing: no fault
  ChainConditions chain;
};

// Of one fault.
struct Outage {
  std::uint64_t fault_id = 0;
  std::string part;
  std::optional<std::int64_t> returned_ms;  // until the part was back; nothing: it never was
  bool return_proven = false;               // by more than an open port
  // The longest outage (outages.h) until the service worked after the recovery; nothing: not
  // measured.
  std::optional<std::int64_t> service_outage_ms;
  // The rest is set only where the workload can show that the part itself works again.
  std::string signal = {};
  std::optional<std::int64_t> rejoined_ms = {};  // an upper bound; nothing: it was not shown
};

}  // namespace roulette::chaos::judge
