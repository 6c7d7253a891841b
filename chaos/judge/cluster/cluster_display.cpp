// What displays show of the built-in cluster: its labels and details. See checkers.h.
#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "chaos/judge/cluster/checkers.h"
#include "chaos/judge/cluster/timelines.h"
#include "common/base/strings.h"

namespace roulette::check {
namespace {

using Json = nlohmann::ordered_json;

std::string role_in(const std::string& process) {
  return process.substr(0, process.rfind('-'));
}

std::vector<Lane> lanes_of(const ClusterEvents& events, std::vector<std::string>& steps) {
  std::map<std::string, Lane> lanes;
  const auto add = [&](const char* step, const auto& list) {
    for (const EventHead& e : list) lanes[e.process].steps.push_back({e.t_us, steps.size(), e.at});
    steps.emplace_back(step);
  };
  add("answer", events.answers);
  add("session", events.opened);
  add("share", events.released);
  add("aggregate", events.aggregated);
  add("broadcast", events.broadcasts);
  add("checkpoint", events.digests);
  for (const UpDown& change : events.up_down) {
    std::vector<Lane::Away>& away = lanes[change.name].away;
    const bool down = !away.empty() && away.back().time.to == kForever;
    if (!change.up && !down) away.push_back({{change.t_us, kForever}, change.why, change.at});
    if (change.up && down) away.back().time.to = change.t_us;
  }
  std::vector<Lane> out;
  for (auto& [name, lane] : lanes) {
    lane.process = name;
    lane.role = role_in(name);
    if (lane.role != "tool") out.push_back(std::move(lane));
  }
  // The clients' side first, then along the way of a payment.
  static constexpr std::array kOrder{"coordinator", "signer", "ledger", "etcd", "bitcoind"};
  std::ranges::stable_sort(
      out, {}, [](const Lane& lane) { return std::find(kOrder.begin(), kOrder.end(), lane.role); });
  return out;
}

// A signer that is down costs nobody anything, so the outage is the longest time in which nothing
// was signed. Where the test kept the quorum away on purpose, that time is the test's.
void describe_outage(const History& history, Details& details) {
  if (std::ranges::any_of(history.experiment.faults, &chaos::FaultRule::over_budget) ||
      std::ranges::none_of(history.faults, &FaultRecord::fired))
    return;
  Recoveries& outage = details.outages["signing"] = {{0}, 0};
  const Phases phases = phases_of(history.events);
  if (!phases.undisturbed || !phases.drain) return;
  for (const Interval& stall : signing_stalls(history, {*phases.undisturbed, *phases.drain})) {
    const double ms = Wait{stall.from, stall.to}.ms();
    if (ms > outage.ms.front()) outage = {{ms}, stall.to == *phases.drain ? 1U : 0U};
  }
}

Json cluster_words(const chaos::ClusterPlan& plan) {
  const std::string shape =
      std::to_string(plan.threshold) + " of " + counted(plan.signers, "signer") + " (" +
      plan.scheme + "), " + counted(plan.coordinators, "coordinator") + ", " +
      counted(plan.ledgers, "ledger replica") + " on " +
      (plan.log == "etcd" ? counted(plan.etcd, "etcd member") : "a " + plan.log + " log") +
      " and " + counted(plan.nodes, "Bitcoin node");
  Json out = payment_words();
  out["subject"] = "A system that pays out bitcoin with " + shape;
  out["completed"] = "withdrawals settled";
  out["done"] = "signed";
  out["done_noun"] = "signature";
  out["members"] = {
      {"what", "signers ready"}, {"all", plan.signers}, {"threshold", plan.threshold}};
  out["attachments"] = {"matrix", "comparison", "mutants"};
  out["preflight"] =
      "A run starts only when the programs, ports, folder, etcd and node are available.";
  out["no_exits"] = "No process exited unless the tool asked it to.";
  out["fault_proof"] =
      "A SIGKILL is proven by the kernel: the signal was sent through the descriptor of the "
      "process, and its exit status names signal 9. A SIGTERM is proven by an announced, clean "
      "exit. A pause is proven by the stop and the continue that the kernel reported.";
  out["remediation"] =
      "For each violation, read the records that it names and replay the faults in the simulator "
      "(`roulette sim --from-run RUN`).";
  out["not_claimed"].push_back(
      "All processes, key shares and records were on one machine. Nothing here shows that keys are "
      "kept apart from each other.");
  out["not_claimed"].push_back(
      "A kill happens before, within or after an effect of a process (a record, a message), not at "
      "every instruction.");
  out["invariants"] = {
      {"no-duplicate-payment", "No request was paid twice on the active chain."},
      {"no-lost-withdrawal", "Every acknowledged withdrawal was paid by the end."},
      {"no-partial-transaction",
       "No payment is stuck halfway; bytes sent, kept and mined are equal."},
      {"idempotency-key-respected", "The same key and payload gave the same payment everywhere."},
      {"no-conflicting-signature",
       "Nobody signed two transactions for one coin or one withdrawal."},
      {"share-has-its-record", "No share left a signer without its record in the journal."},
      {"nonce-never-reused", "No nonce was used for two sessions."},
      {"signing-policy-respected", "Nothing was signed with a wrong change, fee or amount."},
      {"quorum-continuity", "While a quorum was up, payments were signed in time."},
      {"safe-refusal", "Without a quorum new requests were refused, and nothing was signed."},
      {"orderly-stop-finishes",
       "Each process that was asked to stop finished its work and exited."},
      {"ledger-replicas-agree", "All ledger replicas hold the same state."},
      {"books-balance", "Postings sum to zero, and the wallet is what the chain says."},
      {"chain-matches-ledger", "Every payment on the chain is in the ledger, and the reverse."},
      {"limits-respected", "Every queue and counter stayed within its bound."}};
  return out;
}

}  // namespace

Labels cluster_labels(const chaos::ClusterPlan& plan) {
  Labels out;
  out.operation = "payment";
  out.operation_latency = "request to broadcast";
  out.signing_latency = "request to signature";
  out.record_folders = "state/, logs/";
  out.signature_file = "identity.dsse.json";
  for (const std::string role : {"signer", "coordinator", "ledger", "etcd", "bitcoind"}) {
    out.components.push_back({role, "systemctl restart 'roulette-" + role + "@*' on its host",
                              "/readyz returns 200, or its own probe passes"});
  }
  out.process_suffix = "-N";
  Json shape{{"scheme", plan.scheme},
             {"vault", plan.vault},
             {"signers", plan.signers},
             {"threshold", plan.threshold},
             {"coordinators", plan.coordinators},
             {"ledgers", plan.ledgers},
             {"etcd", plan.etcd},
             {"log", plan.log},
             {"block_interval_ms", plan.block_interval_ms}};
  out.report_json = cluster_words(plan).dump();
  out.plan_json = Json{{"cluster", shape}}.dump();
  shape.update({{"nodes", plan.nodes}, {"client_signatures", plan.client_signatures}});
  out.identity_json = shape.dump();
  return out;
}

void describe_cluster(const History& history, Details& details) {
  describe_payments(history, progress_until(history, first_held(history)), details);
  details.waits = payment_waits(history, progress_until(history, first_signed(history)));
  details.lanes = lanes_of(history.events, details.steps);
  std::set<std::string> signers;
  for (const UpDown& change : history.events.up_down) {
    if (role_in(change.name) != "signer") continue;
    if (change.up)
      signers.insert(change.name);
    else
      signers.erase(change.name);
    details.members_up.emplace_back(change.t_us, static_cast<int>(signers.size()));
  }
  describe_outage(history, details);
  if (const auto key = history.wallet_key())
    details.public_key.assign(key->data(), key->data() + key->size());
}

}  // namespace roulette::check
