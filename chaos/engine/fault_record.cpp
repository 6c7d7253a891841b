// Proofs and lines of a fault: see fault_record.h.
#include "chaos/engine/fault_record.h"

#include <nlohmann/json.hpp>

#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::engine {
namespace {

using nlohmann::json;

json or_null(const std::optional<std::int64_t>& value) {
  return value ? json(*value) : json(nullptr);
}

json proof(const fault::FaultFacts& facts) {
  json out{{"send_result", facts.send_result},
           {"sent_us", facts.sent_us},
           {"wtermsig", or_null(facts.wtermsig)},
           {"exit_code", or_null(facts.exit_code)},
           {"stopped", facts.stopped},
           {"continued", facts.continued},
           {"shutdown_started", facts.shutdown_started},
           {"escalated", facts.escalated},
           {"reaped_us", or_null(facts.reaped_us)}};
  if (facts.token_back_us) {
    out["token_calls"] = or_null(facts.token_calls);
    out["token_back_us"] = *facts.token_back_us;
  }
  if (const auto& lost = facts.dropped) {
    out["dropped"] = {{"files", lost->files}, {"writes", lost->writes}, {"bytes", lost->bytes}};
    out["writes_seen"] = lost->writes_seen;
    out["syncs_seen"] = lost->syncs_seen;
    out["doubt"] = lost->doubt;
  }
  for (const auto& [name, number] : facts.seen.numbers) out["seen"][name] = number;
  for (const auto& [name, text] : facts.seen.texts) out["seen"][name] = text;
  for (const auto& [name, list] : facts.seen.lists) out["seen"][name] = list;
  return out;
}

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

json line_of(const StruckFault& fault, const targets::Victim& victim, const char* trigger) {
  const experiment::FaultInstance& plan = fault.plan;
  json line{
      {"fault_id", plan.id},
      {"rule", plan.rule},
      {"role", fault.late_target.empty() ? victim.group : fault.late_target},
      {"trigger", trigger},
      {"point", plan.point},
      {"occurrence", plan.occurrence},
      {"trigger_process", plan.trigger_process ? json(plan.trigger_process->name) : json(nullptr)},
      {"victim", victim.name},
      {"pid", nullptr},
      {"signal", plan.fault->name},
      {"recover", targets::recover_name(plan.recover.how)},
      {"over_budget", plan.over_budget},
      {"fired", false},
      {"hit", nullptr},
      {"proof", nullptr},
      {"proven", false},
      {"restarted_us", nullptr},
      {"ready_us", nullptr},
      {"why_not", fault.why_not}};
  if (!plan.fault.parameters.empty()) line["parameters"] = plan.fault.parameters;
  if (fault.in_sequence) {
    line["had_turn"] = fault.due.has_value();
    line["due_us"] = fault.due ? json(fault.due->us) : json(nullptr);
    line["passed_us"] = fault.passed ? json(fault.passed->us) : json(nullptr);
  }
  if (fault.anchor) line["anchor_us"] = fault.anchor->us;
  if (!fault.probe.empty()) line["probe"] = fault.probe;
  if (fault.hit)
    line["hit"] = {{"t_us", fault.hit->at.us},
                   {"sequence", fault.hit->sequence},
                   {"occurrence", fault.hit->occurrence}};
  if (fault.sender) {
    line["sender"] = fault.sender->part;
    line["sender_relation"] = relation_name(fault.sender->relation);
  }
  return line;
}

}  // namespace

bool misses_sender(const targets::Sender& sender) {
  return sender.relation == targets::SenderRelation::OtherInstance ||
         sender.relation == targets::SenderRelation::Unknown;
}

bool proven(const StruckFault& fault, const Strike& strike) {
  const targets::RecoverHow recover = fault.plan.recover.how;
  if (strike.facts.send_result != 0) return false;
  if (!fault.timed() && !fault.hit) return false;
  if (fault.sender && misses_sender(*fault.sender)) return false;
  if (targets::takes_records(recover) && !strike.records_taken) return false;
  return !fault.plan.fault->defect(strike.facts,
                                   {strike.victims.reports_exit_status(), strike.victim.group,
                                    recover != targets::RecoverHow::None});
}

std::vector<std::string> record_lines(const StruckFault& fault, const char* trigger) {
  std::vector<std::string> lines;
  if (fault.strikes.empty()) {
    for (const targets::Victim& victim : fault.plan.victims)
      lines.push_back(line_of(fault, victim, trigger).dump());
  }
  for (const auto& strike : fault.strikes) {
    json line = line_of(fault, strike->victim, trigger);
    if (strike->pid) line["pid"] = *strike->pid;
    line["fired"] = strike->facts.send_result == 0;
    line["proof"] = proof(strike->facts);
    line["proven"] = proven(fault, *strike);
    line["restarted_us"] = or_null(strike->facts.restarted_us);
    line["ready_us"] = or_null(strike->facts.ready_us);
    if (!strike->stays_away.empty()) line["stays_away"] = strike->stays_away;
    lines.push_back(line.dump());
  }
  return lines;
}

}  // namespace roulette::chaos::engine
