// What the run folder of a system under test holds besides what every run leaves: the judged
// chain, the service's last words on each payment, and the messages that its taps saw.
//
// Invariant: these names and shapes are the writer's (recorder.h) and the reader's
// (chaos/workload/payments/judge/system_records.h) alike. Never written: headers, bodies, secrets.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace roulette::chaos::record {

struct RecordFile {
  const char* path;  // within the run folder
  const char* format;
};
inline constexpr RecordFile kBlocksRecord{"state/blocks.ndjson", "roulette-blocks"};
inline constexpr RecordFile kStatusesRecord{"state/statuses.ndjson", "roulette-statuses"};
inline constexpr RecordFile kTapsRecord{"state/taps.ndjson", "roulette-taps"};
// Only with `observe: true`. It is for chaos/explore/observe; no judge reads it.
inline constexpr RecordFile kObservedRecord{"state/observed.ndjson", "roulette-observed"};
inline constexpr int kRecordVersion = 1;
// The service in the client record (history.ndjson), where a cluster has its coordinators.
inline constexpr const char* kDoor = "service";

// One message that a tap passed, held back or lost.
struct TapMessage {
  std::string tap, method;  // method: its names, with commas between them
  bool answer = false;
  std::string fate;         // "passed", "held", "lost"
  std::int64_t status = 0;  // of an answer over HTTP
  std::int64_t bytes = 0, at_us = 0;
  std::string txid;         // where the answer names one
  std::string sender = {};  // of a held message: the part that sent it, if that is known
  // Of a request: the transactions that it broadcasts, in lower-case hex. They may be malformed.
  std::vector<std::string> transactions = {};
  bool transactions_omitted = false;  // it broadcasts more than fit into a record
  bool failed = false;                // an answer that reports an error, and so is not a point
};

}  // namespace roulette::chaos::record
