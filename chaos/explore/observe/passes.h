// The messages and system calls that a run recorded, and the periods in which they happened.
//
// Invariant: passes are in the order of time. Reading interprets nothing; the fields under "worked
// out later" are set by the functions that name them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "chaos/explore/observe/observation.h"
#include "chaos/record/fault_line.h"
#include "chaos/record/field_reader.h"
#include "chaos/record/system_files.h"

namespace roulette::chaos::explore {

// Of a pass that is told apart from others at its point (split_points.h).
struct PassSplit {
  std::string point;  // as a trigger names it
  bool own = false;
  std::vector<std::string> other_senders = {};
};

// One message at a tap, or one system call.
struct Pass {
  std::int64_t at_us = 0;
  StepKind kind = StepKind::Request;  // never AfterCall
  std::string via = {}, sender = {}, receiver = {};
  bool client = false;
  std::size_t period = 0;      // index in Recording::periods
  bool in_status = false;      // the tool was asking for an operation's status
  bool own = false;            // it belongs to the newest operation
  bool follows_write = false;  // its sender has written to a file since its previous pass

  // ---- a message
  std::vector<std::string> names = {}, aliases = {};
  std::vector<std::string> errors = {};  // with which its tap could have answered it
  std::int64_t link = 0;
  std::string txid = {};
  bool broadcasts = false;
  record::Access access = record::Access::Unknown;

  // ---- a system call
  std::string call = {};
  std::vector<std::string> paths = {};
  std::int64_t thread = 0;
  std::int64_t port = 0;                 // of a send: the one that does not change, if any
  std::vector<std::int64_t> ports = {};  // both ends
  bool serves = false, tapped = false;
  std::optional<std::uint64_t> received = {};

  // ---- worked out later
  std::string point = {};               // name_passes(): its own; empty if another pass shows it
  std::set<std::string> counts = {};    // name_passes(): every point of the run that counts it
  bool continues = false;               // name_passes(): a further send of the message before it
  std::size_t last = 0;                 // name_passes(): index of the last send of its message
  bool irreversible = false;            // mark_irreversible()
  std::optional<PassSplit> split = {};  // split_points()
  bool spends = false;                  // its name makes it irreversible, also outside an operation

  [[nodiscard]] const std::string& trigger_point() const { return split ? split->point : point; }
  [[nodiscard]] bool is_call() const { return kind == StepKind::BeforeCall; }
};

// An operation, or a time without one.
struct Period {
  bool idle = false;
  std::int64_t from_us = 0, until_us = 0;
  std::int64_t answered_us = 0;
  // When its effect was last absent, and first present (follower.h); 0: unknown.
  std::int64_t absent_us = 0, seen_us = 0;
  std::size_t begin = 0, end = 0;  // its passes
};

struct Recording {
  std::vector<Pass> passes;  // only those within a period
  std::vector<Period> periods;
  std::vector<std::string> blind_spots, not_intercepted;
  std::map<std::string, std::int64_t> instances;  // by part; see record::InstancesLine

  [[nodiscard]] std::span<Pass> passes_of(const Period& period) {
    return std::span(passes).subspan(period.begin, period.end - period.begin);
  }
};

// Of state/observed.ndjson. `periods`: for a run that has recorded none, in the order of time.
[[nodiscard]] Result<Recording> read_recording(const std::string& run_dir,
                                               const OperationShape& shape,
                                               std::vector<Period> periods = {});

// Of any run, in the order in which they were sent.
[[nodiscard]] Result<std::vector<record::FaultLine>> read_injected_faults(
    const std::string& run_dir);

// Of any run. Each message has its `at_us`.
[[nodiscard]] Status for_each_tap_message(
    const std::string& run_dir, const std::function<void(const record::TapMessage&)>& take);

// record::read_each_line(), with an error if the file cannot be read to its end.
[[nodiscard]] Status for_each_line(const std::string& path,
                                   const std::function<void(record::FieldReader&)>& take);

}  // namespace roulette::chaos::explore
