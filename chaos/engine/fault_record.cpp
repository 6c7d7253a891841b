// Proofs and lines of a fault: see fault_record.h.
#include "chaos/engine/fault_record.h"

#include "chaos/fault/fault_kind.h"
#include "chaos/record/field_writer.h"

namespace roulette::chaos::engine {
namespace {

const char* relation_name(targets::SenderRelation relation) {
  switch (relation) {
    case targets::SenderRelation::Victim:
      return "victim";
    case targets::SenderRelation::OtherProgram:
      return "other-program";
    case targets::SenderRelation::OtherInstance:
      return "other-instance";
    case targets::SenderRelation::OtherInstanceIntended:
      return "other-instance-intended";
    case targets::SenderRelation::Unknown:
      break;
  }
  return "unknown";
}

std::optional<std::int64_t> microseconds_of(const std::optional<Instant>& at) {
  return at ? std::optional(at->us) : std::nullopt;
}

record::FaultLine line_of(const TrackedFault& fault, const targets::Victim& victim,
                          const char* trigger, const fault::FaultFacts& facts = {}) {
  const experiment::FaultInstance& plan = fault.plan;
  record::FaultLine line;
  static_cast<fault::FaultFacts&>(line) = facts;
  if (!facts.token_back_us) line.token_calls.reset();
  line.fault_id = plan.id;
  line.rule = plan.rule;
  line.role = fault.late_target.empty() ? victim.group : fault.late_target;
  line.trigger = trigger;
  line.point = plan.point;
  line.occurrence = plan.occurrence;
  if (plan.trigger_process) line.trigger_process = plan.trigger_process->name;
  line.victim = victim.name;
  line.signal = plan.fault->name;
  line.parameters = plan.fault.parameters;
  line.recover = targets::recover_name(plan.recover.how);
  line.over_budget = plan.over_budget;
  line.why_not = fault.why_not;
  if (fault.injections.empty()) line.let_pass = fault.let_pass;
  line.probe = fault.probe;
  line.anchor_us = microseconds_of(fault.anchor);
  if (fault.in_sequence) {
    line.had_turn = fault.due.has_value();
    line.due_us = microseconds_of(fault.due);
    line.passed_us = microseconds_of(fault.passed);
  }
  if (fault.hit) {
    line.has_hit = true;
    line.hit_us = fault.hit->at.us;
    line.hit_sequence = static_cast<std::int64_t>(fault.hit->sequence);
    line.reached_us = microseconds_of(fault.hit->reached);
    line.hit_occurrence = fault.hit->occurrence;
  }
  if (fault.sender) {
    line.sender = fault.sender->part;
    line.sender_relation = relation_name(fault.sender->relation);
  }
  return line;
}

}  // namespace

bool misses_sender(const targets::Sender& sender) {
  return sender.relation == targets::SenderRelation::OtherInstance ||
         sender.relation == targets::SenderRelation::Unknown;
}

bool came_late(const TrackedFault& fault, const TrackedInjection& injection) {
  return fault.hit && fault.hit->reached && !fault.plan.fault->takes_nothing_down() &&
         Instant{injection.facts.sent_us} - *fault.hit->reached > fault::kLatestAfterPoint;
}

bool proven(const TrackedFault& fault, const TrackedInjection& injection) {
  const targets::RecoverHow recover = fault.plan.recover.how;
  if (injection.facts.send_result != 0) return false;
  if (!fault.timed() && !fault.hit) return false;
  if (came_late(fault, injection)) return false;
  if (fault.sender && misses_sender(*fault.sender)) return false;
  if (targets::takes_records(recover) && !injection.records_taken) return false;
  return !fault.plan.fault->defect(injection.facts,
                                   {injection.victims.reports_exit_status(), injection.victim.group,
                                    recover != targets::RecoverHow::None});
}

std::vector<std::string> record_lines(const TrackedFault& fault, const char* trigger) {
  std::vector<std::string> lines;
  if (fault.injections.empty()) {
    for (const targets::Victim& victim : fault.plan.victims)
      lines.push_back(record::sorted_json({line_of(fault, victim, trigger)}));
  }
  for (const auto& injection : fault.injections) {
    record::FaultLine line = line_of(fault, injection->victim, trigger, injection->facts);
    line.pid = injection->pid;
    line.fired = injection->facts.send_result == 0;
    line.has_proof = true;
    line.proven = proven(fault, *injection);
    line.stays_away = injection->stays_away;
    lines.push_back(record::sorted_json({line}));
  }
  return lines;
}

}  // namespace roulette::chaos::engine
