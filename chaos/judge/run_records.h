// What every run records, whatever its workload and system: faults, taps and the tool's own events,
// each value with the line that it was read from (docs/reference/records.md).
//
// Invariant: every value was read from a record and is well formed. A file that is missing, has
// another format or version, or holds one malformed line is not `complete()`, and no invariant that
// needs it can pass. Nothing is judged here.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/base/scratch/text.h"
#include "chaos/experiment/experiment.h"
#include "chaos/fault/fault_facts.h"
#include "chaos/judge/finding.h"
#include "chaos/judge/rules.h"
#include "chaos/record/event_lines.h"
#include "chaos/record/field_reader.h"
#include "chaos/record/message_access.h"

namespace roulette::chaos::judge {

// What grows with the load is kept in scratch space, and is valid while its RunRecords exists.

using record::At;
using Fields = record::FieldReader;

struct Source {
  std::string file;  // relative to the run folder
  bool present = false;
  std::vector<Finding> defects;  // each with its line; capped
  std::uint64_t more_defects = 0;
  [[nodiscard]] bool complete() const { return present && defects.empty(); }
  // Of one that is not whole: that it is missing, or the first of `defects`.
  [[nodiscard]] Finding first_defect() const;
};

// ---- faults.ndjson ----
struct FaultRecord : record::FaultLine {
  At at;
  std::optional<Finding> defect;  // set by the judge: why a fault that fired is not proven
  bool hit_bystander = false;     // likewise: its victim is not shown to take part in an operation
  // `proven` is only what the record claims.
  [[nodiscard]] bool counts() const { return fired && !defect; }
  [[nodiscard]] bool tests_operation() const { return counts() && !hit_bystander; }
};

// ---- state/taps.ndjson, of a system that is not ours ----
struct TapSeen {  // a message that its parts sent each other
  At at;
  std::int64_t t_us = 0;
  scratch::Text tap, method;  // of a batch all methods, with commas
  scratch::Text fate, txid;   // "passed", "held", "lost"; where an answer names a transaction
  bool answer = false;
  scratch::Text sender = {};  // the part that sent the request; empty where that is not known
  scratch::Stored<scratch::Text> transactions = {};  // in hex: those that a request broadcasts
  bool transactions_omitted = false;                 // they were too large to be recorded
  // For timelines only: see record::TapMessage.
  bool failed = false;
  record::Access access = record::Access::Unknown;
  std::int64_t operation_us = 0;
};

// ---- state/parts.ndjson, likewise ----
struct PartEvent {
  std::string event;  // "call" (a system call was held), "copied", "wiped", "rolled-back", "died"
  std::string part;
  std::int64_t t_us = 0;
  std::uint64_t fault_id = 0, files = 0;
  std::string point = {};  // of a call
  std::int64_t sequence = 0;
};

// ---- events.ndjson ----
struct EventHead {
  At at;
  std::int64_t t_us = 0;
  std::int64_t wall_us = 0;  // 0 where the record has none
  scratch::Text process, boot;
};
struct Lifecycle : EventHead {
  std::string event;
  bool drained = false;
};  // started, shutdown_started, stopped
struct UpDown : EventHead {
  std::string name, why;
  bool up = false;
  bool halted = false;  // see record::UpDownEvent
};
struct ProcessSpawned : EventHead {
  std::string name;
};
struct Exited : EventHead {
  std::string name;
  std::int64_t code = 0, signal = 0;
  bool asked = false;
  std::optional<std::uint64_t> cpu_us;      // from its start to its exit
  std::optional<power::PowerLoss> dropped;  // with its power
};
struct Traffic : EventHead {  // frames that `name` got from `peer`'s role, in all incarnations
  std::string name, peer;
  std::uint64_t messages = 0, bytes = 0;
};
struct Phase : EventHead {
  std::string name;
};
using record::MachinePause;
struct FaultMoment : EventHead {
  std::string name, moment;
  std::uint64_t fault_id = 0;
};

struct Events {
  std::vector<Lifecycle> lifecycle;
  std::vector<UpDown> up_down;
  std::vector<ProcessSpawned> spawned;
  std::vector<Exited> exited;
  std::vector<Traffic> traffic;
  std::vector<Phase> phases;
  std::vector<MachinePause> machine_pauses;
  std::vector<record::OwnDelay> stalls, holds;  // see own_delays.h
  bool own_cores = false, series_full = false;  // see record::PhaseEvent
  std::vector<FaultMoment> moments;
  std::set<std::string> processes;  // who wrote any event
};

inline constexpr std::int64_t kForever = INT64_MAX;
struct Interval {
  std::int64_t from = 0, to = 0;  // us, half open
  [[nodiscard]] bool contains(std::int64_t a, std::int64_t b) const { return from <= a && b <= to; }
};

// The load's phases: [start of `undisturbed`, start of `settle`) and the boundary between
// undisturbed and disturbed.
struct Phases {
  std::optional<std::int64_t> baseline, disturbed, drain, settle;
  [[nodiscard]] std::optional<Interval> load_and_drain()
      const;  // nothing when the tool never said so
};
[[nodiscard]] Phases phases_of(const Events& events);

// A workload and a system extend it with their own records.
struct RunRecords {
  scratch::Lease lease;  // first, so that it ends last
  experiment::Experiment experiment;
  FolderVersion folder_version = FolderVersion::Current;
  bool interrupted = false;  // the end-of-run order was not kept: liveness cannot be judged
  std::vector<Source> sources;
  std::uint16_t faults_file = 0, events_file = 0;
  std::vector<FaultRecord> faults;
  scratch::Stored<TapSeen> taps;
  std::vector<TapSeen> intercepted;  // the few of `taps` that did not simply pass
  std::vector<PartEvent> part_events;

  virtual ~RunRecords() = default;
  [[nodiscard]] virtual const Events& log() const = 0;
  [[nodiscard]] std::string where(const At& at) const;
  [[nodiscard]] RecordRef ref(const At& at) const { return {source(at.file).file, at.line}; }
  [[nodiscard]] const Source& source(std::uint16_t index) const { return sources.at(index); }
  // Victims of a fault that fired with `recover: none`.
  [[nodiscard]] std::set<std::string> lost() const;
};

}  // namespace roulette::chaos::judge
