// Proofs and lines of a fault: see fault_record.h.
#include "chaos/run/fault_record.h"

#include <nlohmann/json.hpp>

#include "chaos/experiment/sender_rules.h"

namespace roulette::chaos {
namespace {

using nlohmann::json;

json micros(const std::optional<Instant>& at) {
  return at ? json(at->us) : json(nullptr);
}

json proof(const Strike& strike) {
  json out{{"send_result", strike.send_result},
           {"sent_us", strike.sent.us},
           {"wtermsig", nullptr},
           {"exit_code", nullptr},
           {"stopped", strike.paused},
           {"continued", strike.went_on},
           {"shutdown_started", strike.wound_down},
           {"escalated", strike.escalated},
           {"reaped_us", nullptr}};
  if (strike.lifted) {
    out["token_calls"] = strike.met;
    out["token_back_us"] = strike.lifted->us;
  }
  if (!strike.end) return out;
  out["reaped_us"] = strike.end->at.us;
  if (strike.end->signal) out["wtermsig"] = *strike.end->signal;
  if (strike.end->code) out["exit_code"] = *strike.end->code;
  if (const auto& lost = strike.end->lost) {
    out["dropped"] = {{"files", lost->files}, {"writes", lost->writes}, {"bytes", lost->bytes}};
    out["writes_seen"] = lost->writes_seen;
    out["syncs_seen"] = lost->syncs_seen;
    out["doubt"] = lost->doubt;
  }
  return out;
}

const char* relation_name(SenderRelation relation) {
  switch (relation) {
    case SenderRelation::Victim:
      return "victim";
    case SenderRelation::OtherProgram:
      return "other-program";
    case SenderRelation::OtherInstance:
      return "other-instance";
    case SenderRelation::OtherInstanceIntended:
      return "other-instance-intended";
    case SenderRelation::Unknown:
      break;
  }
  return "unknown";
}

json line_of(const StruckFault& fault, const Victim& victim, const char* trigger) {
  const FaultInstance& plan = fault.plan;
  json line{
      {"fault_id", plan.id},
      {"rule", plan.rule},
      {"role", fault.targets_sender ? kSender : victim.group},
      {"trigger", trigger},
      {"point", plan.point},
      {"occurrence", plan.occurrence},
      {"trigger_process", plan.trigger_process ? json(plan.trigger_process->name) : json(nullptr)},
      {"victim", victim.name},
      {"pid", nullptr},
      {"signal", signal_name(plan.signal)},
      {"recover", recover_name(plan.recover.how)},
      {"over_budget", plan.over_budget},
      {"fired", false},
      {"hit", nullptr},
      {"proof", nullptr},
      {"proven", false},
      {"restarted_us", nullptr},
      {"ready_us", nullptr},
      {"why_not", fault.why_not}};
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

bool misses_sender(const Sender& sender) {
  return sender.relation == SenderRelation::OtherInstance ||
         sender.relation == SenderRelation::Unknown;
}

bool proven(const StruckFault& fault, const Strike& strike, const Victims& victims) {
  const Signal signal = fault.plan.signal;
  const RecoverHow recover = fault.plan.recover.how;
  if (strike.send_result != 0) return false;
  if (!fault.timed() && !fault.hit) return false;
  if (fault.sender && misses_sender(*fault.sender)) return false;
  if (takes_records(recover) && !strike.records_taken) return false;
  if (signal == Signal::Pause)
    return strike.paused && (strike.went_on || recover == RecoverHow::None);
  if (of_token(signal)) return strike.lifted && strike.met > 0;
  return strike.end && victims.proves(strike.victim, strike.escalated ? Signal::Kill : signal,
                                      *strike.end, strike.wound_down);
}

std::vector<std::string> record_lines(const StruckFault& fault, const char* trigger,
                                      const Victims& victims) {
  std::vector<std::string> lines;
  if (fault.strikes.empty()) {
    for (const Victim& victim : fault.plan.victims)
      lines.push_back(line_of(fault, victim, trigger).dump());
  }
  for (const Strike& strike : fault.strikes) {
    json line = line_of(fault, strike.victim, trigger);
    if (strike.pid) line["pid"] = *strike.pid;
    line["fired"] = strike.send_result == 0;
    line["proof"] = proof(strike);
    line["proven"] = proven(fault, strike, victims);
    line["restarted_us"] = micros(strike.restarted);
    line["ready_us"] = micros(strike.ready);
    if (!strike.stays_away.empty()) line["stays_away"] = strike.stays_away;
    lines.push_back(line.dump());
  }
  return lines;
}

}  // namespace roulette::chaos
