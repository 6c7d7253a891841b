// The fields that every event has, and the tool's own events that a program reads
// (docs/reference/records.md, section 1). The daemons cannot use chaos/, so their events have no
// definition here.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/base/power/power_loss.h"
#include "chaos/record/fields.h"
#include "chaos/record/own_delay.h"

namespace roulette::runtime {
class EventLog;
}

namespace roulette::chaos::record {

// runtime::EventLog adds these to each event.
struct EventPrefix {
  std::int64_t t_us = 0, wall_us = 0;
  std::string_view process = {}, boot = {};
  std::uint64_t seq = 0;
  std::string_view event = {};
  void fields(FieldVisitor& field);
};

void write_event(runtime::EventLog& log, std::string_view name, FieldList event);

struct SpawnedEvent {
  static constexpr std::string_view kEvent = "spawned";
  std::string_view name = {};
  std::int64_t pid = 0;
  void fields(FieldVisitor& field);
};

struct UpDownEvent {
  static constexpr std::string_view kUp = "up", kDown = "down";
  // Values of `why`. The second is followed by " at " and the point.
  static constexpr char kExited[] = "exited", kHeldAtPoint[] = "stands still";
  std::string_view name = {}, why = {};
  void fields(FieldVisitor& field);
  // The process was signalled, has exited or is held. Otherwise it runs, but cannot serve.
  [[nodiscard]] bool halted() const;
};

struct ExitedEvent {
  static constexpr std::string_view kEvent = "exited";
  std::string_view name = {};
  std::int64_t pid = 0, code = 0, signal = 0;
  bool asked = true;  // the tool caused it
  std::optional<std::uint64_t> cpu_us = {};
  std::optional<power::PowerLoss> dropped = {};
  void fields(FieldVisitor& field);
};

// The frames that `name` received from the role `peer`, across restarts.
struct TrafficEvent {
  static constexpr std::string_view kEvent = "traffic";
  std::string_view name = {}, peer = {};
  std::uint64_t messages = 0, bytes = 0;
  void fields(FieldVisitor& field);
};

// From when a sleeping thread should have woken until it did.
struct MachinePause {
  std::int64_t from_us = 0, to_us = 0;
  void fields(FieldVisitor& field);
};

struct PhaseEvent {
  static constexpr std::string_view kEvent = "phase";
  std::optional<std::uint64_t> seed = {}, duration_s = {};  // of `setup`
  std::string_view name = {};
  std::vector<MachinePause> machine_paused = {};  // since the last phase, like the next two
  std::vector<OwnDelay> stalls = {}, holds = {};
  bool own_cores = false;    // `stalls` leaves out the machine's run queue
  bool series_full = false;  // its series forgets the oldest runs
  void fields(FieldVisitor& field);
};

struct FaultEvent {
  static constexpr std::string_view kEvent = "fault";
  std::uint64_t fault_id = 0;
  std::string_view name = {}, point = {}, moment = {};
  void fields(FieldVisitor& field);
};

// ---- The judge reads none of these. ----

struct HealthEvent {
  static constexpr std::string_view kEvent = "health";
  std::string_view state = {}, why = {};
  std::uint64_t threshold = 0, signers = 0;
  std::map<std::string, std::string> unusable = {};  // process -> why
  void fields(FieldVisitor& field);
};

struct NotStartedEvent {
  static constexpr std::string_view kEvent = "not_started";
  std::string_view why = {};
  void fields(FieldVisitor& field);
};

// A part has had a connection that passes no tap. An exploration reads it; no verdict of a run
// does.
struct UntappedEvent {
  static constexpr std::string_view kEvent = "untapped";
  std::string part = {};
  std::int64_t port = 0;     // the server's. 0: the part's connections could not be watched
  std::string server = {};   // a part, or an address
  std::string problem = {};  // with port 0
  void fields(FieldVisitor& field);
};

// In the alarm log, not in events.ndjson.
struct AlarmEvent {
  static constexpr std::string_view kEvent = "alarm";
  std::string_view kind = {}, why = {};
  void fields(FieldVisitor& field);
};

}  // namespace roulette::chaos::record
