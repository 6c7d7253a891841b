// What displays show of the built-in cluster: its labels, details and timelines. See checkers.h.
#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/timelines.h"
#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/judge/wording.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

using Json = ordered_json;

constexpr std::size_t kMaxTimelines = 20;
constexpr char kGeneralRemedy[] =
    "Read the records that the violation names, and replay the faults in the simulator "
    "(`roulette sim --from-run RUN`).";

// `kind` counts in the order of the names in lanes_of().
template <class Take>
void each_step(const ClusterEvents& events, const Take& take) {
  std::size_t kind = 0;
  const auto add = [&](const auto& list) {
    for (const judge::EventHead& e : list) take(e, kind);
    ++kind;
  };
  add(events.answers);
  add(events.opened);
  add(events.released);
  add(events.aggregated);
  add(events.broadcasts);
  add(events.digests);
}

std::vector<judge::Lane> lanes_of(const ClusterEvents& events, std::vector<std::string>& steps) {
  steps = {"answer", "session", "share", "aggregate", "broadcast", "checkpoint"};
  std::map<std::string, judge::Lane> lanes;
  each_step(events, [&](const judge::EventHead& first, std::size_t) {
    judge::Lane& lane = lanes[first.process];
    if (lane.steps) return;
    lane.steps = [&events, process = first.process](const auto& take) {
      each_step(events, [&](const judge::EventHead& e, std::size_t kind) {
        if (e.process == process) take(judge::Lane::Step{e.t_us, kind, e.at});
      });
    };
  });
  for (const judge::UpDown& change : events.up_down) {
    std::vector<judge::Lane::Away>& away = lanes[change.name].away;
    const bool down = !away.empty() && away.back().time.to == judge::kForever;
    if (!change.up && !down)
      away.push_back({{change.t_us, judge::kForever}, change.why, change.at});
    if (change.up && down) away.back().time.to = change.t_us;
  }
  std::vector<judge::Lane> out;
  for (auto& [name, lane] : lanes) {
    lane.process = name;
    lane.role = role_in(name);
    if (lane.role != "tool") out.push_back(std::move(lane));
  }
  // The clients' side first, then along the way of a payment.
  static constexpr std::array kOrder{"coordinator", "signer", "ledger", "etcd", "bitcoind"};
  std::ranges::stable_sort(out, {}, [](const judge::Lane& lane) {
    return std::find(kOrder.begin(), kOrder.end(), lane.role);
  });
  return out;
}

// A signer that is down costs nobody anything, so a recovery objective is compared with the longest
// outage. Where the test kept the quorum away on purpose, that time is the test's.
void describe_outage(const History& history, judge::Details& details) {
  if (std::ranges::any_of(history.experiment.faults, &experiment::FaultRule::over_budget) ||
      std::ranges::none_of(history.faults, &judge::FaultRecord::fired))
    return;
  const judge::OutageLength longest = judge::longest_outage(
      signing_outages(history),
      {judge::phases_of(history.events).baseline.value_or(0), judge::kForever});
  details.outages["signing"] = {{judge::Wait{0, longest.us}.ms()}, longest.open ? 1U : 0U};
}

Json cluster_words(const ClusterPlan& plan) {
  const std::string shape =
      std::to_string(plan.threshold) + " of " + counted(plan.signers, "signer") + " (" +
      plan.scheme + "), " + counted(plan.coordinators, "coordinator") + ", " +
      counted(plan.ledgers, "ledger replica") + " on " +
      (plan.log == "etcd" ? counted(plan.etcd, "etcd member") : "a " + plan.log + " log") +
      " and " + counted(plan.nodes, "Bitcoin node");
  Json out = judge::payment_words();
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
  out["remediation"] = kGeneralRemedy;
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
       "No signer signed two transactions for one coin or one withdrawal."},
      {"share-has-its-record", "No share left a signer without its record in the journal."},
      {"nonce-never-reused", "No nonce was used for two sessions."},
      {"signing-policy-respected", "Nothing was signed with a wrong change, fee or amount."},
      {"quorum-continuity", "While a quorum was up, payments were signed in time."},
      {"safe-refusal", "Without a quorum new requests were refused, and nothing was signed."},
      {"orderly-stop-finishes",
       "Each process that was asked to stop finished its work and exited."},
      {"ledger-replicas-agree", "All ledger replicas hold the same state."},
      {"books-balance", "Postings sum to zero, and the wallet's balance matches the chain."},
      {"chain-matches-ledger", "Every payment on the chain is in the ledger, and the reverse."},
      {"limits-respected", "Every queue and counter stayed within its bound."}};
  if (!facts_of(plan).interactive) return out;
  out["invariants"].update(
      Json{{"signature-nonce-unique", "No two sessions signed with the same r."},
           {"session-id-unique", "No session id was used twice."},
           {"seeds-not-reused", "No seeds were used after a failed check or a restart."}});
  return out;
}

// Every text that a finding or one of its causes quotes. An outpoint names its transaction.
void collect_names(const judge::Finding& finding, scratch::Set<scratch::Text>& names) {
  for (const auto& [name, value] : finding.arguments) {
    if (const auto* text = std::get_if<std::string>(&value))
      names.insert({*text, text->substr(0, text->find(':'))});
    if (const auto* list = std::get_if<std::vector<std::string>>(&value))
      names.insert(list->begin(), list->end());
  }
  for (const judge::Finding& cause : finding.causes) collect_names(cause, names);
}

// What the records say about the payments that one violation names.
class PaymentTimeline {
 public:
  PaymentTimeline(const History& history, const judge::Finding& violation) : history_(history) {
    collect_names(violation, names_);
    names_.erase("");
    for (const SessionOpened& session : history.events.opened) {
      if (named(session.session_digest) || named(session.txid))
        names_.insert(session.withdrawal_id);
    }
    const auto ids = ids_by_key(history);
    for (const judge::RecordedKey& key : history.keys) {
      const auto id = ids.find(key.key);
      if (!named(key.key) && !named(key.replaces) && (id == ids.end() || !named(id->second)))
        continue;
      keys_.push_back(&key);
      names_.insert(key.key);
      if (id != ids.end()) names_.insert(id->second);
    }
  }

  // Null where the violation concerns no payment.
  [[nodiscard]] const judge::RecordedKey* first_key() const {
    return keys_.empty() ? nullptr : keys_.front();
  }

  std::vector<judge::TimelineStep> steps() {
    add_requests();
    add_signing();
    add_faults();
    steps_ = judge::readable_timeline(std::move(steps_));
    add_chain();
    return std::move(steps_);
  }

 private:
  [[nodiscard]] bool named(scratch::Text name) const { return names_.contains(name); }

  void add(std::int64_t t_us, const std::string& who, std::string what, const judge::At& at) {
    steps_.push_back({t_us, who, std::move(what), history_.where(at)});
  }

  void add_requests() {
    std::set<std::string> sent;
    for (const judge::RecordedOperation& op : history_.operations) {
      if (op.get() || !named(op.key)) continue;
      const std::string request = op.conflict() ? "sends the same key with a different payload"
                                  : sent.insert(op.key).second
                                      ? "requests " + std::to_string(op.amount_sat.value_or(0)) +
                                            " sat with key " + judge::short_hash(op.key)
                                      : "repeats the request with the same key";
      add(op.invoked_us, "client", request + " at " + op.coordinator.str(), op.at);
      if (op.answered)
        add(op.answered_us, "client", "receives HTTP " + std::to_string(op.status), op.answer_at);
      else if (op.unanswered)
        add(op.answered_us, "client", op.not_sent ? "cannot connect" : "gets no response",
            op.answer_at);
    }
  }

  void add_signing() {
    const auto add_all = [&](const auto& events, const char* action) {
      for (const auto& e : events) {
        if (named(e.withdrawal_id))
          add(e.t_us, e.process, action + (" transaction " + judge::short_hash(e.txid)), e.at);
      }
    };
    const ClusterEvents& events = history_.events;
    add_all(events.opened, "opens a signing session for");
    add_all(events.released, "releases a signature share for");
    add_all(events.aggregated, "combines the shares of");
    add_all(events.broadcasts, "broadcasts");
  }

  // Those that were in effect at some time between the first and the last step.
  void add_faults() {
    if (steps_.empty()) return;
    const auto [first, last] = std::ranges::minmax(steps_, {}, &judge::TimelineStep::t_us);
    for (const judge::FaultRecord& fault : history_.faults) {
      if (fault.fired && fault.sent_us <= last.t_us &&
          fault.ready_us.value_or(judge::kForever) >= first.t_us)
        judge::add_fault_steps(fault, history_.where(fault.at), steps_);
    }
  }

  // Blocks have no time on the run's clock, so they come last.
  void add_chain() {
    const std::size_t before = steps_.size();
    const auto payments = payments_by_key(history_);
    for (const judge::RecordedKey* key : keys_) {
      const auto found = payments.find(key->key);
      if (found == payments.end()) continue;
      for (const Payment& payment : found->second) {
        const ChainTx& tx = history_.chain.txs[payment.tx];
        steps_.push_back({{},
                          "chain",
                          "pays " + std::to_string(payment.amount_sat) + " sat in " +
                              tx.txid.str() + ":" + std::to_string(payment.vout) + ", block " +
                              std::to_string(tx.height),
                          history_.where(tx.at)});
      }
    }
    if (steps_.size() == before && !history_.chain.hashes.empty())
      steps_.push_back({{}, "chain", "has no payment to this address", "state/chain.ndjson"});
  }

  const History& history_;
  scratch::Set<scratch::Text> names_;  // keys, withdrawal ids, txids and sessions
  std::vector<const judge::RecordedKey*> keys_;
  std::vector<judge::TimelineStep> steps_;
};

}  // namespace

std::vector<judge::ViolationTimeline> cluster_stories(const History& history,
                                                      const judge::Verdict& verdict) {
  std::vector<judge::ViolationTimeline> out;
  std::set<std::string> shown;
  for (const judge::InvariantResult& result : verdict.invariants) {
    for (const judge::Finding& violation : result.findings) {
      if (out.size() == kMaxTimelines) return out;
      PaymentTimeline timeline(history, violation);
      const judge::RecordedKey* key = timeline.first_key();
      if (key == nullptr || !shown.insert(key->key).second) continue;
      const std::string remedy = judge::remedy_of(violation);
      out.push_back({violation.code, key->key,
                     "payment of " + std::to_string(key->amount_sat) + " sat violates " + result.id,
                     timeline.steps(), remedy.empty() ? kGeneralRemedy : remedy});
    }
  }
  return out;
}

std::string role_in(const std::string& process) {
  return process.substr(0, process.rfind('-'));
}

judge::Labels cluster_labels(const ClusterPlan& plan) {
  judge::Labels out;
  out.operation = "payment";
  out.operation_latency = "request to broadcast";
  out.signing_latency = "request to signature";
  out.record_folders = "state/, logs/";
  out.signature_file = "identity.dsse.json";
  out.signature_optional = key_in_token(plan);
  for (const std::string role : {"signer", "coordinator", "ledger", "etcd", "bitcoind"}) {
    out.components.push_back({role, "systemctl restart 'roulette-" + role + "@*' on its host",
                              "/readyz returns 200, or its own probe passes", role == "bitcoind"});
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

void describe_cluster(const History& history, judge::Details& details) {
  judge::describe_payments(history, progress_until(history, first_held(history)), details);
  details.waits = judge::payment_waits(history, progress_until(history, first_signed(history)));
  details.lanes = lanes_of(history.events, details.steps);
  std::set<std::string> signers;
  for (const judge::UpDown& change : history.events.up_down) {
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

}  // namespace roulette::chaos::cluster
