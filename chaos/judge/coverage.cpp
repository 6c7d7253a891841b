// Floors, proofs, exits, interruptions: see coverage.h.
#include "chaos/judge/coverage.h"

#include <algorithm>
#include <cstdio>
#include <map>
#include <set>

#include "chaos/experiment/schedule.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/judge/checkers.h"
#include "chaos/judge/cluster/ledger_model.h"
#include "chaos/judge/cluster/lost_shares.h"
#include "chaos/judge/cluster/power_losses.h"
#include "chaos/judge/cluster/token_faults.h"
#include "chaos/judge/cluster/told.h"
#include "chaos/judge/timelines.h"

namespace roulette::check {
namespace {

constexpr int kSigKill = 9;
constexpr int kSigTerm = 15;

bool timed(const FaultRecord& fault) {
  return fault.point.ends_with(".process.at_time");
}
bool speaks(const FaultRecord& fault) {
  return fault.role != "etcd" && fault.role != "bitcoind";
}

std::optional<Finding> kill_defect(const FaultRecord& fault) {
  if (fault.wtermsig == kSigKill) return std::nullopt;
  return Finding("not-killed");
}

std::optional<Finding> term_defect(const FaultRecord& fault) {
  if (fault.escalated) return kill_defect(fault);
  // etcd and the node have no control channel to say that they began: their exit has to do; 0 for
  // the node, while etcd's last act is to send itself the signal again.
  if (fault.role == "etcd" && fault.wtermsig == kSigTerm) return std::nullopt;
  if (speaks(fault) && !fault.shutdown_started) return Finding("no-shutdown-started");
  if (fault.exit_code == 0) return std::nullopt;
  return Finding("no-clean-exit");
}

std::optional<Finding> stop_defect(const FaultRecord& fault) {
  if (!fault.stopped) return Finding("not-stopped");
  if (fault.continued || fault.recover == "none") return std::nullopt;
  return Finding("not-continued");
}

std::optional<Finding> token_defect(const FaultRecord& fault) {
  if (!fault.token_back_us) return Finding("token-not-returned");
  if (fault.token_calls.value_or(0) > 0) return std::nullopt;
  return Finding("token-not-called");
}

// What the tool counted is what the module itself wrote down, and its signer did as it must.
std::optional<Finding> untold_calls(const History& history, const FaultRecord& fault) {
  if (!token_fault(fault.signal)) return std::nullopt;
  if (!history.tokens.contains(fault.victim)) return Finding("token-record-missing");
  const auto calls = static_cast<std::int64_t>(calls_met(history, fault).size());
  if (calls != fault.token_calls) return Finding("token-calls-differ", {{"calls", calls}});
  if (!outlived_its_token(history, fault)) return std::nullopt;
  return Finding("token-timeout-ignored");
}

void count_faults(const History& history, Verdict& verdict, Reasons& reasons) {
  const Source& source = history.source(history.faults_file);
  if (!source.whole())
    reasons.inconclusive.push_back(Finding("faults-unreadable").because(source.first_defect()));
  for (const FaultRecord& fault : history.faults) {
    ++verdict.faults_requested;
    if (!fault.fired) {
      reasons.inconclusive.push_back({"fault-not-fired",
                                      {{"fault", fault.fault_id},
                                       {"signal", fault.signal},
                                       {"victim", fault.victim},
                                       {"point", fault.point},
                                       {"why", fault.why_not}}});
      continue;
    }
    ++verdict.faults_fired;
    std::optional<Finding> defect = proof_defect(fault);
    if (!defect) defect = untold_moment(history, fault);
    if (!defect) defect = untold_calls(history, fault);
    if (!defect) defect = untold_loss(history, fault);
    if (!defect) defect = unrestored_share(history, fault);
    if (defect) {
      reasons.inconclusive.push_back(Finding("fault-not-proven", {{"fault", fault.fault_id},
                                                                  {"signal", fault.signal},
                                                                  {"victim", fault.victim},
                                                                  {"point", fault.point}})
                                         .because(*defect));
      continue;
    }
    ++verdict.faults_proven;
    ++verdict.faults_by_point[fault.point];
  }
}

// What a record says about a fault excuses others (a victim lost for good may miss its records,
// what was taken from a journal is missing in it), so it must be what the seed drew.
std::optional<Finding> unlike(const FaultRecord& fault, const chaos::FaultInstance& drawn,
                              const chaos::Victim& victim) {
  if (fault.point != drawn.point) return Finding("drawn-other-point", {{"point", drawn.point}});
  if (fault.rule != drawn.rule) return Finding("drawn-other-rule", {{"rule", drawn.rule}});
  if (fault.occurrence != drawn.occurrence)
    return Finding("drawn-other-occurrence", {{"occurrence", drawn.occurrence}});
  const std::string trigger = drawn.trigger_process ? drawn.trigger_process->name : "";
  if (fault.trigger_process != trigger)
    return Finding("drawn-other-trigger", {{"trigger", trigger}});
  const std::string signal = drawn.fault->name;
  if (fault.signal != signal) return Finding("drawn-other-signal", {{"signal", signal}});
  if (fault.role != victim.group) return Finding("drawn-other-role", {{"role", fault.role}});
  const std::string recover = chaos::recover_name(drawn.recover.how);
  if (fault.recover != recover) return Finding("drawn-other-recovery", {{"recover", recover}});
  if (fault.over_budget == drawn.over_budget) return std::nullopt;
  return Finding("drawn-other-budget");
}

// Every instance the seed drew has its line, whatever became of it, and there are no others.
void compare_schedule(const History& history, const RunFacts& facts, Verdict& verdict,
                      Reasons& reasons) {
  const chaos::Schedule schedule = chaos::draw_schedule(history.experiment);
  const std::string hash = to_hex(schedule.hash);
  verdict.schedule_hash = facts.schedule_hash.empty() ? hash : facts.schedule_hash;
  if (verdict.schedule_hash != hash) {
    reasons.inconclusive.push_back(
        {"schedule-differs", {{"followed", verdict.schedule_hash}, {"drawn", hash}}});
  }
  struct Drawn {
    const chaos::FaultInstance* instance;
    const chaos::Victim* victim;
  };
  std::map<std::pair<std::uint64_t, std::string>, Drawn> drawn;
  for (const auto* instances : {&schedule.instances, &facts.unscheduled}) {
    for (const chaos::FaultInstance& instance : *instances) {
      for (const chaos::Victim& victim : instance.victims)
        drawn.emplace(std::pair{instance.id, victim.name}, Drawn{&instance, &victim});
    }
  }
  std::set<std::pair<std::uint64_t, std::string>> recorded;
  for (const FaultRecord& fault : history.faults) {
    const bool to_sender = fault.role == chaos::kSender;  // the run chose the victim
    const auto found = drawn.find({fault.fault_id, to_sender ? fault.role : fault.victim});
    std::optional<Finding> defect;
    if (found == drawn.end())
      defect = Finding("not-drawn");
    else if (!recorded.emplace(found->first).second)
      defect = Finding("recorded-twice");
    else
      defect = unlike(fault, *found->second.instance, *found->second.victim);
    if (defect) {
      reasons.inconclusive.push_back(Finding("fault-not-scheduled", {{"fault", fault.fault_id},
                                                                     {"signal", fault.signal},
                                                                     {"victim", fault.victim},
                                                                     {"point", fault.point},
                                                                     {"at", history.ref(fault.at)}})
                                         .because(*defect));
    }
  }
  for (const auto& [id, fault] : drawn) {
    if (recorded.contains(id)) continue;
    reasons.inconclusive.push_back(
        Finding("fault-without-record", {{"fault", id.first}, {"victim", id.second}})
            .with_detail(chaos::describe(*fault.instance)));
  }
}

struct KeyFate {
  std::int64_t made_us = 0;
  bool acknowledged = false, rejected = false, quorum_lost = false, settled_answer = false;
  bool settled = false;
};

std::map<std::string, KeyFate> fates_of(const History& history) {
  std::map<std::string, KeyFate> fates;
  for (const Operation& op : history.operations) {
    if (!op.answered || op.conflict()) continue;
    KeyFate& fate = fates[op.key];
    if (op.ok() && op.state != "rejected")
      fate.acknowledged = true;
    else if (op.ok() || (!op.get() && op.status >= 400 && op.status < 500 && op.status != 429))
      fate.rejected = true;
    else if (op.get() && op.status == 404)
      fate.settled_answer = true;
    if (op.status == 503 && op.problem.find("quorum-lost") != std::string::npos)
      fate.quorum_lost = true;
  }
  const auto payments = payments_by_key(history);
  for (const ClientKey& key : history.keys) {
    KeyFate& fate = fates[key.key];
    fate.made_us = key.t_us;
    const auto found = payments.find(key.key);
    if (found == payments.end()) continue;
    fate.settled = std::any_of(found->second.begin(), found->second.end(), [&](const Payment& p) {
      return p.amount_sat == key.amount_sat && p.depth >= history.settle_depth();
    });
  }
  return fates;
}

void count_load(const std::map<std::string, KeyFate>& fates, Verdict& verdict) {
  for (const auto& [key, fate] : fates) {
    ++verdict.load_requested;
    if (fate.acknowledged)
      ++verdict.load_acknowledged;
    else if (fate.rejected)
      ++verdict.load_rejected;
    else if (!fate.settled_answer)
      ++verdict.load_indeterminate;
    if (fate.quorum_lost) ++verdict.load_refused;
    if (fate.settled) ++verdict.load_settled;
  }
}

void check_floors(const History& history, const Verdict& verdict, Reasons& reasons) {
  const chaos::Floor& floor = history.experiment.floor;
  if (verdict.load_settled < floor.settled)
    reasons.inconclusive.push_back(
        {"floor-settled", {{"count", verdict.load_settled}, {"wanted", floor.settled}}});
  weigh_fault_floors(floor, verdict, reasons);
  if (!history.experiment.requires_unmined_payment) return;
  const Replica* replica = history.reference();
  const std::uint64_t unmined =
      replica == nullptr ? 0 : replay(*replica, history.settle_depth()).unmined_payment_blocks;
  if (unmined == 0) reasons.inconclusive.push_back({"no-payment-unmined"});
}

std::string shown(double value) {
  char text[32];
  std::snprintf(text, sizeof text, "%.3f", value);
  return text;
}

// The metrics of the hypothesis for the withdrawals and requests that began in a part of the run.
std::map<std::string, double> metrics_of(const History& history,
                                         const std::map<std::string, KeyFate>& fates,
                                         Interval within) {
  std::map<std::string, double> out;
  if (within.from >= within.to) return out;
  std::uint64_t settled = 0, acknowledged = 0, requests = 0, errors = 0;
  for (const auto& [key, fate] : fates) {
    if (fate.made_us < within.from || fate.made_us >= within.to) continue;
    settled += fate.settled ? 1 : 0;
    acknowledged += fate.acknowledged ? 1 : 0;
  }
  for (const Operation& op : history.operations) {
    if (op.invoked_us < within.from || op.invoked_us >= within.to) continue;
    ++requests;
    errors += !op.answered || op.status >= 500 ? 1 : 0;
  }
  const double span_s = static_cast<double>(within.to - within.from) / 1e6;
  out["settled_per_second"] = static_cast<double>(settled) / span_s;
  out["acknowledged_per_second"] = static_cast<double>(acknowledged) / span_s;
  if (requests > 0) out["error_rate"] = static_cast<double>(errors) / static_cast<double>(requests);
  return out;
}

// The hypothesis must hold before anything is disturbed (else the run says nothing about the
// faults) and over the load as a whole (else the faults broke it).
void check_steady_state(const History& history, const std::map<std::string, KeyFate>& fates,
                        Verdict& verdict, Reasons& reasons) {
  const Phases phases = phases_of(history.events);
  const std::int64_t from = phases.undisturbed.value_or(0);
  const struct {
    Finding name;
    std::string suffix;
    Interval within;
  } parts[] = {{{"undisturbed-phase"}, "_undisturbed", {from, phases.disturbed.value_or(from)}},
               {{"whole-load"}, "", {from, phases.drain.value_or(from)}}};
  for (const auto& part : parts) {
    const auto measured = metrics_of(history, fates, part.within);
    for (const chaos::SteadyProbe& probe : history.experiment.steady_state) {
      const auto found = measured.find(probe.metric);
      if (found == measured.end()) {
        reasons.inconclusive.push_back(
            Finding("steady-state-unmeasured", {{"metric", probe.metric}, {"probe", probe.name}})
                .because(part.name));
        continue;
      }
      verdict.steady_state[probe.metric + part.suffix] = found->second;
      if (found->second >= probe.least && found->second <= probe.most) continue;
      reasons.inconclusive.push_back(
          Finding("steady-state-outside", {{"metric", probe.metric},
                                           {"probe", probe.name},
                                           {"value", shown(found->second)},
                                           {"least", shown(probe.least)},
                                           {"most", shown(probe.most)}})
              .because(part.name));
    }
  }
}

}  // namespace

std::optional<Finding> proof_defect(const FaultRecord& fault) {
  if (!fault.has_proof) return Finding("no-proof");
  if (fault.send_result != 0) return Finding("signal-not-sent", {{"result", fault.send_result}});
  if (!timed(fault) && !fault.has_hit) return Finding("point-not-hit");
  std::optional<Finding> defect = Finding("signal-unknown", {{"signal", fault.signal}});
  if (fault.signal == "SIGKILL") defect = kill_defect(fault);
  if (fault.signal == "SIGTERM") defect = term_defect(fault);
  if (fault.signal == "SIGSTOP") defect = stop_defect(fault);
  if (fault.signal == "power-loss") defect = power_loss_defect(fault);
  if (token_fault(fault.signal)) defect = token_defect(fault);
  if (!defect && !fault.proven) return Finding("not-called-proven");
  return defect;
}

void weigh_fault_floors(const chaos::Floor& floor, const Verdict& verdict, Reasons& reasons) {
  if (verdict.faults_proven < floor.kills)
    reasons.inconclusive.push_back(
        {"floor-faults", {{"count", verdict.faults_proven}, {"wanted", floor.kills}}});
  if (verdict.faults_by_point.size() < floor.points)
    reasons.inconclusive.push_back(
        {"floor-points", {{"count", verdict.faults_by_point.size()}, {"wanted", floor.points}}});
}

void weigh_ending(const RunFacts& facts, Reasons& reasons) {
  if (facts.interrupted)
    reasons.inconclusive.push_back({"interrupted", {{"why", facts.interruption}}});
  for (const std::string& problem : facts.problems)
    reasons.inconclusive.push_back({"run-problem", {{"problem", problem}}});
}

void weigh_schedule(const History& history, const RunFacts& facts, Verdict& verdict,
                    Reasons& reasons) {
  compare_schedule(history, facts, verdict, reasons);
}

void weigh_coverage(const History& history, const RunFacts& facts, Verdict& verdict,
                    Reasons& reasons) {
  for (const std::string& exit : facts.unasked_exits)
    reasons.fail.push_back({"unasked-exit", {{"exit", exit}}});
  for (const Exited& e : history.events.exited) {
    if (e.asked || !facts.unasked_exits.empty()) continue;  // the tool's list names the same exits
    if (ended_by_token(history, e)) continue;
    reasons.fail.push_back({"unasked-exit", {{"exit", e.name}, {"at", history.ref(e.at)}}});
  }
  weigh_ending(facts, reasons);
  const auto fates = fates_of(history);
  count_load(fates, verdict);
  compare_schedule(history, facts, verdict, reasons);
  count_faults(history, verdict, reasons);
  check_floors(history, verdict, reasons);
  check_steady_state(history, fates, verdict, reasons);
}

}  // namespace roulette::check
