// See event_lines.h. The order of each list is the order in the log.
#include "chaos/record/event_lines.h"

#include "chaos/record/fault_line.h"
#include "chaos/record/field_writer.h"
#include "common/runtime/event_log.h"

namespace roulette::chaos::record {

void EventPrefix::fields(FieldVisitor& field) {
  field("t_us", &t_us);
  field("wall_us", &wall_us, kOptional);
  field("process", &process);
  field("boot", &boot);
  field("seq", &seq);
  field("event", &event);
}

void write_event(runtime::EventLog& log, std::string_view name, FieldList event) {
  log.write(name, event_fields(event));
}

void SpawnedEvent::fields(FieldVisitor& field) {
  field("name", &name);
  field("pid", &pid, kUnchecked);
}

void UpDownEvent::fields(FieldVisitor& field) {
  field("name", &name);
  field("why", &why);
}

// The released record has no field for this. Three values of `why` are therefore part of its
// format: a signal's POSIX name, kExited and kHeldAtPoint.
bool UpDownEvent::halted() const {
  constexpr std::string_view kSignalNamePrefix = "SIG";
  return why.starts_with(kSignalNamePrefix) || why == kExited || why.starts_with(kHeldAtPoint);
}

void ExitedEvent::fields(FieldVisitor& field) {
  field("name", &name);
  field("pid", &pid, kUnchecked);
  field("code", &code);
  field("signal", &signal);
  field("asked", &asked);
  field("cpu_us", &cpu_us, kIfSet);
  power_loss_fields(field, dropped);
}

void TrafficEvent::fields(FieldVisitor& field) {
  field("name", &name);
  field("peer", &peer);
  field("messages", &messages);
  field("bytes", &bytes);
}

void MachinePause::fields(FieldVisitor& field) {
  field("from_us", &from_us);
  field("to_us", &to_us);
}

void PhaseEvent::fields(FieldVisitor& field) {
  field("seed", &seed, kUncheckedIfSet);
  field("duration_s", &duration_s, kUncheckedIfSet);
  field("name", &name);
  field.nested_list("machine_paused", machine_paused, kIfSet);
  field.nested_list("stalls", stalls, kIfSet);
  field.nested_list("holds", holds, kIfSet);
  field("own_cores", &own_cores, kIfSet);
  field("series_full", &series_full, kIfSet);
}

void FaultEvent::fields(FieldVisitor& field) {
  field("fault_id", &fault_id);
  field("name", &name);
  field("point", &point, kUnchecked);
  field("moment", &moment);
}

void HealthEvent::fields(FieldVisitor& field) {
  field("state", &state);
  field("why", &why);
  field("threshold", &threshold);
  field("signers", &signers);
  bool present = true;
  field.nested("unusable", present, kRequired, [&](FieldVisitor& inner) {
    for (const scratch::JsonValue* member : inner.stored_members())
      unusable.try_emplace(std::string(member->name));
    for (auto& [process, reason] : unusable) inner(process.c_str(), &reason);
  });
}

void NotStartedEvent::fields(FieldVisitor& field) {
  field("why", &why);
}

void UntappedEvent::fields(FieldVisitor& field) {
  field("part", &part);
  field("port", &port);
  field("server", &server, kIfSet);
  field("problem", &problem, kIfSet);
}

void AlarmEvent::fields(FieldVisitor& field) {
  field("kind", &kind);
  field("why", &why);
}

}  // namespace roulette::chaos::record
