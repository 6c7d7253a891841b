// The checkers of a workload whose operations end with their response, as those of
// chaos/workload/client/request_workload.h do. The workload supplies its invariants. This adds the
// return of parts, the proofs of faults, the load's figures and all that displays need.
//
// Invariant: the workload's invariants see only complete records, and each must pass. An operation
// counts as a success when the service accepted it; only an invariant shows that this was true.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/judge/checker.h"
#include "chaos/judge/client_record.h"
#include "chaos/record/history_lines.h"

namespace roulette::chaos::judge {

struct RecordedRequest : ClientRequest {
  bool of_load = true;  // false: the workload sent it itself, and its payload has a `purpose`
  scratch::Stored<scratch::Text> values;  // in the order of RequestRecords::fields
  [[nodiscard]] bool accepted() const { return outcome == "accepted"; }
};

struct RequestRecords : RunRecords {
  Events events;
  std::vector<std::string> fields;            // those of the payload, then those of the result
  scratch::Stored<RecordedRequest> requests;  // in the order in which they were sent
  std::uint64_t skipped_turns = 0;            // of the load: due, and never sent
  std::vector<record::SkippedLine> skipped;   // when they were due

  [[nodiscard]] const Events& log() const override { return events; }
  // Of one of `fields`. Empty where the request or its answer does not have it.
  [[nodiscard]] scratch::Text value(const RecordedRequest& request, std::string_view field) const;
};

struct RequestInvariant {
  std::string id;
  std::string sentence;  // what a report says if it held
  void (*check)(const RequestRecords&, Findings&) = nullptr;
};

struct RequestRules {
  // The texts to read from the history, by name.
  std::vector<std::string> payload_fields, result_fields;
  std::vector<RequestInvariant> invariants;
  // For a report: what the run does, and what its verdict does not cover.
  std::string description;
  std::vector<std::string> not_claimed = {};
};

// Of a run that has skipped turns. Only an outage explains that the system did not keep up.
[[nodiscard]] Claim load_claim(const RequestRecords& records);

// Whether the load succeeds at its first attempt as often after a recovery as before the first
// fault. Nothing for a run without a recovery.
[[nodiscard]] std::optional<Claim> recovery_claim(const RequestRecords& records);

[[nodiscard]] CheckerList request_checkers(const experiment::Experiment& experiment,
                                           const RequestRules& rules);

}  // namespace roulette::chaos::judge
