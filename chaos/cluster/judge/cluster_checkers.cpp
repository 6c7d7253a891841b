// The list of checkers for payments on the built-in cluster: see checkers.h.
#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <set>

#include "chaos/base/scratch/parallel.h"
#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/ledger_model.h"
#include "chaos/cluster/judge/restores.h"
#include "chaos/cluster/judge/timelines.h"
#include "chaos/cluster/judge/token_faults.h"
#include "chaos/cluster/judge/told.h"
#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/judge/record_reader.h"
#include "chaos/judge/wording.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::array kEnvironment{"cores",       "fdatasync_p50_us", "format", "kernel", "machine",
                                  "planted_bug", "programs",         "scheme", "version"};

constexpr std::array kPrograms{
    "bitcoind", "etcd", "roulette", "roulette-coordinator", "roulette-ledger", "roulette-signer"};

// What the tool counted is what the module itself wrote down, and its signer did as it must.
std::optional<judge::Finding> unlogged_calls(const History& history,
                                             const judge::FaultRecord& fault) {
  if (!token_fault(fault.signal)) return std::nullopt;
  if (!history.tokens.contains(fault.victim)) return judge::Finding("token-record-missing");
  const auto calls = static_cast<std::int64_t>(calls_met(history, fault).size());
  if (calls != fault.token_calls) return judge::Finding("token-calls-differ", {{"calls", calls}});
  if (!outlived_its_token(history, fault)) return std::nullopt;
  return judge::Finding("token-timeout-ignored");
}

// The fault's own proof, then whether the logs of the tool, the token and the signers confirm it.
std::optional<judge::Finding> unconfirmed(const History& history, const judge::FaultRecord& fault) {
  std::optional<judge::Finding> defect = judge::proof_defect(fault);
  for (const auto confirm : {untold_moment, unlogged_calls, untold_loss, unrestored_share}) {
    if (!defect) defect = confirm(history, fault);
  }
  return defect;
}

// The records are complete and explain themselves, but the run gave it nothing to compare.
bool met_no_occasion(const judge::InvariantResult& result) {
  static const std::set<std::string_view> kLacksAndFigures = {
      "nothing-checked",  "no-refusal-seen", "quorum-losses",
      "operations-timed", "machine-paused",  "waited-for-coins"};
  const auto is_lack = [](const judge::Finding& note) {
    return kLacksAndFigures.contains(note.code);
  };
  return result.status == judge::InvariantStatus::Inconclusive &&
         std::ranges::all_of(result.notes, is_lack);
}

std::vector<std::string> required_by(const experiment::Experiment& experiment) {
  std::vector<std::string> out = experiment.require;
  if (out.empty()) {
    for (const NamedChecker& named : all_checkers()) out.emplace_back(named.id);
  }
  if (facts_of(cluster_plan(experiment)).interactive)
    for (const char* id : kInteractiveInvariants) out.emplace_back(id);
  if (experiment.expect == experiment::Expectation::Refusal) out.emplace_back("safe-refusal");
  if (experiment.expect == experiment::Expectation::Duplicate)
    out.emplace_back("no-duplicate-payment");
  return out;
}

void check_invariants(const History& history, judge::Assessment& out) {
  const std::vector<NamedChecker> checkers = checkers_of(history.scheme());
  std::vector<judge::InvariantResult>& results = out.verdict.invariants;
  results.resize(checkers.size());
  // The checker that verifies signatures takes longest, so it starts first.
  const auto slowest = std::ranges::find(checkers, &check_signing_policy, &NamedChecker::check);
  scratch::in_parallel(checkers.size(), [&](std::size_t turn) {
    const auto i = (turn + static_cast<std::size_t>(slowest - checkers.begin())) % checkers.size();
    results[i] = checkers[i].result(history);
  });
  const std::vector<std::string> required = required_by(history.experiment);
  for (judge::InvariantResult& result : results) {
    if (met_no_occasion(result) && std::ranges::count(required, result.id) == 0)
      result.status = judge::InvariantStatus::NotExercised;
    if (result.status == judge::InvariantStatus::NotExercised) result.waived_by = "require";
  }
}

void check_exits(const History& history, judge::Assessment& out) {
  for (const std::string& exit : out.facts.unasked_exits)
    out.fail(judge::Topic::Ending, {"unasked-exit", {{"exit", exit}}});
  if (!out.facts.unasked_exits.empty()) return;  // the tool's list names the same exits
  for (const judge::Exited& e : history.events.exited) {
    if (!e.asked && !ended_by_token(history, e))
      out.fail(judge::Topic::Ending,
               {"unasked-exit", {{"exit", e.name}, {"at", history.ref(e.at)}}});
  }
}

struct KeyFate {
  std::int64_t made_us = 0;
  bool acknowledged = false, rejected = false, quorum_lost = false, settled_answer = false;
  bool settled = false;
};

scratch::Index<scratch::Text, KeyFate> fates_of(const History& history) {
  scratch::Index<scratch::Text, KeyFate> fates;
  for (const judge::RecordedOperation& op : history.operations) {
    if (!op.answered || op.conflict()) continue;
    KeyFate& fate = fates[op.key];
    if (op.ok() && op.state != "rejected")
      fate.acknowledged = true;
    else if (op.ok() || (!op.get() && op.client_error()))
      fate.rejected = true;
    else if (op.get() && op.status == 404)
      fate.settled_answer = true;
    if (op.status == 503 && op.problem.contains("quorum-lost")) fate.quorum_lost = true;
  }
  const auto payments = payments_by_key(history);
  for (const judge::RecordedKey& key : history.keys) {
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

void count_load(const scratch::Index<scratch::Text, KeyFate>& fates, judge::Verdict& verdict) {
  for (const auto& [key, fate] : fates.in_any_order()) {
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

std::string shown(double value) {
  return formatted("%.3f", value);
}

// The metrics of the hypothesis for the withdrawals and requests that began in a part of the run.
std::map<std::string, double> metrics_of(const History& history,
                                         const scratch::Index<scratch::Text, KeyFate>& fates,
                                         judge::Interval within) {
  std::map<std::string, double> out;
  if (within.from >= within.to) return out;
  std::uint64_t settled = 0, acknowledged = 0, requests = 0, errors = 0;
  for (const auto& [key, fate] : fates.in_any_order()) {
    if (fate.made_us < within.from || fate.made_us >= within.to) continue;
    settled += fate.settled ? 1 : 0;
    acknowledged += fate.acknowledged ? 1 : 0;
  }
  for (const judge::RecordedOperation& op : history.operations) {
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
void check_steady_state(const History& history, const scratch::Index<scratch::Text, KeyFate>& fates,
                        judge::Assessment& out) {
  const judge::Phases phases = judge::phases_of(history.events);
  const std::int64_t from = phases.baseline.value_or(0);
  const struct {
    judge::Finding name;
    std::string suffix;
    judge::Interval within;
  } parts[] = {{{"undisturbed-phase"}, "_undisturbed", {from, phases.disturbed.value_or(from)}},
               {{"whole-load"}, "", {from, phases.drain.value_or(from)}}};
  for (const auto& part : parts) {
    const auto measured = metrics_of(history, fates, part.within);
    for (const experiment::SteadyProbe& probe : history.experiment.steady_state) {
      const auto found = measured.find(probe.metric);
      if (found == measured.end()) {
        out.doubt(judge::Topic::Objectives,
                  judge::Finding("steady-state-unmeasured",
                                 {{"metric", probe.metric}, {"probe", probe.name}})
                      .because(part.name));
        continue;
      }
      out.verdict.steady_state[probe.metric + part.suffix] = found->second;
      const bool met = found->second >= probe.least && found->second <= probe.most;
      out.verdict.objectives.push_back({probe.metric + " " + judge::text_of(part.name),
                                        shown(probe.least) + " to " + shown(probe.most),
                                        shown(found->second), met});
      if (met) continue;
      out.doubt(judge::Topic::Objectives,
                judge::Finding("steady-state-outside", {{"metric", probe.metric},
                                                        {"probe", probe.name},
                                                        {"value", shown(found->second)},
                                                        {"least", shown(probe.least)},
                                                        {"most", shown(probe.most)}})
                    .because(part.name));
    }
  }
}

void check_objectives(const History& history, judge::Assessment& out) {
  const auto fates = fates_of(history);
  count_load(fates, out.verdict);
  if (history.plan().requires_unmined_payment) {
    const Replica* replica = history.reference();
    if (replica == nullptr || replay(*replica, history.settle_depth()).unmined_payment_blocks == 0)
      out.doubt(judge::Topic::Objectives, {"no-payment-unmined"});
  }
  check_steady_state(history, fates, out);
  weigh_restores(history, out.reasons[judge::Topic::Objectives]);
  weigh_lost_shares(history, out.reasons[judge::Topic::Objectives]);
}

// The relay measures them while the cluster starts. Two sites may have had no traffic by then.
bool shows_distances(const json& environment, const experiment::SitePlan& sites) {
  bool measured = sites.round_trips_ms.empty();
  const json::json_pointer at("/sites/round_trips");
  for (const json& one : environment.contains(at) ? environment.at(at) : json::array()) {
    const json least_us = one.is_object() ? one.value("least_us", json()) : json();
    if (!least_us.is_number_integer() || least_us == 0) continue;
    for (const auto& [pair, ms] : sites.round_trips_ms) {
      if (one.value("between", json()) != json::array({pair.first, pair.second})) continue;
      if (least_us.get<std::int64_t>() < milliseconds(ms).us) return false;
      measured = true;
    }
  }
  return measured;
}

// What the run was made on: why it is not a file that the tool wrote for this experiment.
std::optional<judge::Finding> environment_defect(const std::string& run_dir,
                                                 const experiment::SitePlan& sites) {
  const std::string name = "environment.json";
  std::error_code error;
  if (!std::filesystem::exists(run_dir + "/" + name, error))
    return judge::Finding("file-missing", {{"file", name}});
  const json read = judge::read_document(run_dir + "/" + name, "roulette-environment");
  if (read.is_null()) return judge::Finding("file-reformatted", {{"file", name}});
  for (const char* field : kEnvironment) {
    if (!read.contains(field))
      return judge::Finding("file-field-missing", {{"file", name}, {"field", field}});
  }
  if (!read.at("programs").is_object())
    return judge::Finding("file-field-missing",
                          {{"file", name}, {"field", std::string("programs")}});
  for (const char* program : kPrograms) {
    const json known = read.at("programs").value(program, json("missing"));
    const bool complete = known.is_object() && known.contains("path") && known.contains("sha256") &&
                          known.contains("version");
    if (!known.is_null() && !complete)
      return judge::Finding("program-not-recorded", {{"file", name}, {"program", program}});
  }
  if (!shows_distances(read, sites)) return judge::Finding("distances-not-shown", {{"file", name}});
  return std::nullopt;
}

void check_exports(const History& history, judge::Assessment& out) {
  for (const Replica& replica : history.replicas) {
    if (replica.tables.size() < 2) continue;
    out.doubt(judge::Topic::Records,
              {"second-tables-digest", {{"at", history.ref(replica.tables[1].at)}}});
  }
  if (!out.facts.damage) return;  // a matrix's cluster has neither a journal nor an environment
  if (const auto defect = environment_defect(out.run_dir, history.plan().sites))
    out.doubt(judge::Topic::Folder, *defect);
}

const judge::InvariantResult& invariant_result(const judge::Verdict& verdict, std::string_view id) {
  const auto found = std::find_if(verdict.invariants.begin(), verdict.invariants.end(),
                                  [&](const judge::InvariantResult& r) { return r.id == id; });
  ROULETTE_ASSERT(found != verdict.invariants.end());
  return *found;
}

// Each payment that was accepted, and how often the chain pays it.
struct Accepted {
  std::uint64_t payments = 0, unpaid = 0, twice = 0;
};

Accepted accepted_in(const History& history) {
  Accepted out;
  scratch::Set<scratch::Text> accepted;
  const auto payments = payments_by_key(history);
  for (const judge::RecordedOperation& op : history.operations) {
    if (op.conflict() || !op.ok() || op.state == "rejected" || !accepted.insert(op.key).second)
      continue;
    ++out.payments;
    out.unpaid += payments.contains(op.key) ? 0 : 1;
  }
  for (const auto& [key, found] : payments.in_any_order()) out.twice += found.size() > 1 ? 1 : 0;
  return out;
}

std::string describe_losses(const judge::Verdict& verdict, const Accepted& accepted) {
  const std::string unpaid = std::to_string(accepted.unpaid);
  switch (invariant_result(verdict, "no-lost-withdrawal").status) {
    case judge::InvariantStatus::Pass:
      return accepted.unpaid == 0 ? "none lost"
                                  : unpaid + " unpaid, as the quorum was lost for good on purpose";
    case judge::InvariantStatus::Fail:
      return accepted.unpaid == 0 ? "SOME LOST" : unpaid + " LOST";
    default:
      return "not shown that none was lost";
  }
}

std::string describe_duplicates(const judge::Verdict& verdict, const Accepted& accepted,
                                experiment::Expectation expected) {
  switch (invariant_result(verdict, "no-duplicate-payment").status) {
    case judge::InvariantStatus::Pass:
      return expected == experiment::Expectation::Duplicate
                 ? "some orders paid twice, as expected of clients without keys"
                 : "none paid twice";
    case judge::InvariantStatus::Fail:
      return accepted.twice == 0 ? "SOME PAID TWICE OR WRONGLY"
                                 : std::to_string(accepted.twice) + " PAID TWICE";
    default:
      return "not shown that none was paid twice";
  }
}

// A payment counts when it was accepted. A cluster's kill points report only when they are armed,
// so those observed are those that were hit.
void sum_up(const History& history, judge::Assessment& out) {
  measure_cluster(history, out.verdict);
  const Accepted accepted = accepted_in(history);
  out.outcome = counted(accepted.payments, "payment");
  if (accepted.payments > 0) {
    out.outcome += ": " + describe_losses(out.verdict, accepted) + ", " +
                   describe_duplicates(out.verdict, accepted, history.experiment.expect) +
                   describe_restores(history) + describe_lost_shares(history);
  }
  if (invariant_result(out.verdict, "no-duplicate-payment").status == judge::InvariantStatus::Fail)
    judge::note_harm(accepted.twice, accepted.payments, "made twice", out.verdict);
  if (invariant_result(out.verdict, "no-lost-withdrawal").status == judge::InvariantStatus::Fail)
    judge::note_harm(accepted.unpaid, accepted.payments, "accepted and never made", out.verdict);
  out.verdict.stories = cluster_stories(history, out.verdict);
  judge::Coverage& coverage = out.verdict.coverage;
  std::set<std::uint64_t> hits;  // a fault with several victims has one
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.has_hit && hits.insert(fault.fault_id).second)
      ++coverage.points_observed[fault.point];
  }
  coverage.chain.used = true;
  coverage.chain.block_interval_ms = history.plan().block_interval_ms;
  coverage.chain.confirmations = history.settle_depth();
  out.watched_until_us = judge::phases_of(history.events).settle;
}

}  // namespace

judge::CheckerList cluster_checkers(const experiment::Experiment& experiment) {
  const auto history = std::make_shared<History>();
  history->experiment = experiment;
  judge::CheckerList list;
  list.records = history;
  list.checkers.push_back(
      {.read = [history](const std::string& run_dir) { load::all(run_dir, *history); },
       .describe = [history](judge::Details& details) { describe_cluster(*history, details); }});
  for (const auto step : {check_invariants, check_exits, check_objectives, check_exports, sum_up})
    list.checkers.push_back(
        {.check = [history, step](judge::Assessment& out) { step(*history, out); }});
  list.prove = [history](const judge::FaultRecord& fault) { return unconfirmed(*history, fault); };
  list.fault_noun = [](const judge::FaultRecord& fault) -> std::string {
    if (judge::hits_network(fault)) return "network fault";
    return judge::has_effect(fault, fault::FaultEffect::Kills) ? "kill" : "other fault";
  };
  list.required = required_by(experiment);
  list.labels = cluster_labels(cluster_plan(experiment));
  return list;
}

}  // namespace roulette::chaos::cluster
