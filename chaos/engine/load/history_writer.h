// Writes the client's record, history.ndjson (docs/reference/records.md).
//
// Invariant: each line is one write(2), made before what it reports is done. After a failed write
// nothing more is written, so the record has no end, and no verdict can rest on it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include "chaos/engine/load/open_loop.h"
#include "chaos/workload/operation.h"
#include "common/base/time.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::engine {

struct Invocation {
  std::string key, endpoint;
  const char* intent = "new";
  std::uint32_t attempt = 0;
  Instant intended{};
};

class HistoryWriter {
 public:
  // ErrorKind::Io if the file exists. `identity`: see Client::identity().
  [[nodiscard]] Status create(const std::string& path, const workload::RecordFields& identity);

  // `replaces`: the key that the client abandoned for this one, or empty.
  void key(Instant now, const workload::Operation& operation, int client,
           const std::string& replaces);
  // Returns the number of the request, which is open until its outcome is written.
  [[nodiscard]] std::uint64_t invoke(Instant now, const Invocation& request,
                                     const workload::RecordFields& payload);
  void outcome(Instant now, std::uint64_t request, const Result<workload::Answer>& answer);
  void late(Instant now, const LateTurns& turns);
  void skipped(Instant now, const SkippedTurns& turns);
  // Requests that are still open are recorded as unanswered.
  void end(Instant now);

  [[nodiscard]] std::size_t open_requests() const { return open_.size(); }
  // Why the record could not be written any more; empty while it is complete.
  [[nodiscard]] const std::string& broken() const { return broken_; }

 private:
  void put(std::string line);

  runtime::Descriptor file_;
  std::string path_, broken_;
  std::uint64_t keys_ = 0, requests_ = 0;
  std::set<std::uint64_t> open_;
};

}  // namespace roulette::chaos::engine
