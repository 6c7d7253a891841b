// See payment_cause.h.
#include "chaos/workload/payments/judge/payment_cause.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "chaos/judge/fault_proof.h"
#include "chaos/workload/payments/chain_control.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr char kRaceRemedy[] =
    "Claim the order's id in one atomic step before you pay, for example with an insert under a "
    "unique constraint in a store that all replicas share. A lookup followed by a write lets "
    "simultaneous requests through.";
constexpr char kLateRetryRemedy[] =
    "Keep each order's id for as long as a client may retry, in a durable store that all replicas "
    "share, and look it up before you pay.";
constexpr char kUnconfirmedRemedy[] =
    "A transaction that is unconfirmed, or missing from your node, can still be mined. Keep "
    "watching it and broadcast it again, or replace it with one that spends the same coins.";
constexpr char kSyncRemedy[] =
    "The power loss took back writes that were not synced. Sync the record of an order before you "
    "accept it, and that of its transaction before the broadcast.";
constexpr char kFencingRemedy[] =
    "An instance that is paused can lose its lock or lease without noticing. Make the write that "
    "allows a broadcast fail if another instance has taken the order, for example with a fencing "
    "token.";
constexpr char kUnknownOutcomeRemedy[] =
    "A call without a result may have been carried out. Send the same transaction again, or make "
    "any other one spend the same coins.";
constexpr char kUnusedRecordRemedy[] =
    "The service wrote to its store before the broadcast, and still paid again. Make every retry "
    "and recovery read that record, and send no other transaction while the first can be mined.";
constexpr char kResumeRemedy[] =
    "The order was stored before the fault. After each start, continue every stored order that is "
    "not in a block yet.";

// A service that makes one of these calls about an order knows its transaction.
constexpr std::string_view kLookups[] = {"getmempoolentry",          "getrawtransaction",
                                         "gettransaction",           "gettxout",
                                         "eth_getTransactionByHash", "eth_getTransactionReceipt"};
constexpr std::int64_t kJustBeforeUs = 2'000'000;

bool restarts_victim(const judge::FaultRecord& fault) {
  return judge::has_effect(fault, fault::FaultEffect::Kills) ||
         judge::has_effect(fault, fault::FaultEffect::Stops);
}

bool lost_writes(const judge::FaultRecord& fault) {
  return fault.dropped && fault.dropped->files > 0;
}

class CauseFinder {
 public:
  CauseFinder(const SystemHistory& history, const PaymentFinding& finding)
      : history_(history), finding_(finding) {
    find_request();
    find_broadcasts();
    find_faults();
  }

  [[nodiscard]] PaymentCause cause() const {
    PaymentCause out = finding_.stated.code == "paid-twice" ? of_second_payment()
                       : finding_.stated.code == "lost"     ? of_loss()
                                                            : of_other();
    if (!out.decisive) out.decisive = node_error();
    for (const judge::FaultRecord& fault : met_) out.faults.push_back(fault.fault_id);
    return out;
  }

 private:
  // ---- what the records have of the order

  void find_request() {
    bool found = false;
    for (const judge::RecordedKey& key : history_.keys) {
      if (found && key.t_us > requested_us_) {
        next_requested_us_ = key.t_us;
        return;
      }
      if (key.key != finding_.order) continue;
      found = true;
      requested_us_ = key.t_us;
    }
  }

  [[nodiscard]] bool pays_it(const judge::TapSeen& seen) const {
    return std::ranges::any_of(finding_.facts.payments,
                               [&seen](const Arrival& one) { return seen.txid == one.tx->txid; });
  }

  [[nodiscard]] bool is_own(const judge::TapSeen& seen) const {
    return pays_it(seen) || (seen.operation_us != 0 && requested_us_ <= seen.operation_us &&
                             seen.operation_us < next_requested_us_);
  }

  void find_broadcasts() {
    for (const judge::TapSeen& seen : history_.taps) {
      if (!pays_it(seen)) continue;
      if (!first_) first_ = seen;
      if (!second_ && seen.txid.str() != first_->txid.str()) second_ = seen;
    }
  }

  [[nodiscard]] bool is_named_by(const judge::FaultRecord& fault) const {
    return std::ranges::count(fault.seen.list(kSeenOrders), finding_.order) > 0;
  }

  [[nodiscard]] bool held_its_message(const judge::FaultRecord& fault) const {
    return std::ranges::any_of(history_.intercepted, [&](const judge::TapSeen& seen) {
      return fault.reached_us == seen.t_us && is_own(seen);
    });
  }

  // Those that name it, held its message, or lasted at its request; those until its second payment,
  // or the next one if it was not paid in time; and those during the recovery from any of these.
  void find_faults() {
    std::vector<judge::FaultRecord> fired;
    for (const judge::FaultRecord& fault : history_.faults) {
      if (fault.fired && (!second_ || fault.sent_us <= second_->t_us)) fired.push_back(fault);
    }
    std::ranges::stable_sort(fired, {}, &judge::FaultRecord::sent_us);
    bool takes_next = finding_.stated.code == "lost" || finding_.stated.code == "paid-late";
    std::int64_t until_us = second_ ? second_->t_us : requested_us_;
    for (const judge::FaultRecord& fault : fired) {
      const std::int64_t over_us = fault.ready_us.value_or(fault.sent_us);
      const bool is_next = fault.sent_us >= requested_us_ && std::exchange(takes_next, false);
      if (!is_next && (over_us < requested_us_ || fault.sent_us > until_us) &&
          !is_named_by(fault) && !held_its_message(fault))
        continue;
      met_.push_back(fault);
      until_us = std::max(until_us, over_us);
    }
  }

  // The last one that passes the test. Null if there is none.
  template <class Test>
  [[nodiscard]] const judge::FaultRecord* met(const Test& test) const {
    const auto found = std::find_if(met_.rbegin(), met_.rend(), test);
    return found == met_.rend() ? nullptr : &*found;
  }

  [[nodiscard]] const judge::FaultRecord* chain_fault() const {
    return met([this](const judge::FaultRecord& fault) {
      return fault.victim == kChainVictim && is_named_by(fault);
    });
  }

  // Only the first order of a late retry is chosen for its age. The others are chosen because a
  // fault may have damaged their records.
  [[nodiscard]] bool is_near_other_fault() const {
    return std::ranges::none_of(history_.faults, [&](const judge::FaultRecord& fault) {
      const std::vector<std::string> keys = fault.seen.list(fault::kSeenKeys);
      return !keys.empty() && keys.front() == finding_.order;
    });
  }

  // The last message that passes the test, at the node's tap between the two transactions.
  template <class Test>
  [[nodiscard]] std::optional<judge::TimelineStep> between(const Test& test,
                                                           const char* what) const {
    std::optional<judge::TimelineStep> out;
    if (!first_ || !second_) return out;
    for (const judge::TapSeen& seen : history_.taps) {
      if (seen.t_us > first_->t_us && seen.t_us < second_->t_us &&
          seen.tap.str() == second_->tap.str() && test(seen))
        out = judge::TimelineStep{seen.t_us, seen.tap, seen.method.str() + what,
                                  history_.where(seen.at)};
    }
    return out;
  }

  [[nodiscard]] std::optional<judge::TimelineStep> own_node_error() const {
    return between([this](const judge::TapSeen& seen) { return seen.failed && is_own(seen); },
                   " returns an error for this order, before its second transaction");
  }

  // A run that does not follow its operations cannot tell whose error it was.
  [[nodiscard]] std::optional<judge::TimelineStep> node_error() const {
    if (std::optional<judge::TimelineStep> own = own_node_error()) return own;
    return between(
        [this](const judge::TapSeen& seen) {
          return seen.failed && seen.operation_us == 0 && second_->operation_us == 0 &&
                 second_->t_us - seen.t_us <= kJustBeforeUs;
        },
        " returns an error, just before the second transaction");
  }

  [[nodiscard]] std::optional<judge::TimelineStep> lookup() const {
    return between(
        [this](const judge::TapSeen& seen) {
          return seen.answer && is_own(seen) &&
                 std::ranges::count(kLookups, std::string_view(seen.method.str())) > 0;
        },
        " is answered for this order, before its second transaction");
  }

  // Whether a tap saw a write for the order by then, and no later call prepared a broadcast.
  [[nodiscard]] bool wrote_before(std::int64_t until_us) const {
    bool out = false;
    for (const judge::TapSeen& seen : history_.taps) {
      if (seen.t_us >= until_us || !seen.answer || seen.failed || !is_own(seen)) continue;
      if (first_ && seen.tap.str() == first_->tap.str()) out = false;
      out = out || seen.access > record::Access::Unknown;
    }
    return out;
  }

  // ---- what follows from that

  [[nodiscard]] PaymentCause of_second_payment() const {
    if (was_sent_by(history_, fault::Repetition::AtOnce, finding_.order))
      return {"simultaneous-requests", kRaceRemedy};
    if (was_sent_by(history_, fault::Repetition::Later, finding_.order) && !is_near_other_fault())
      return {"late-retry", kLateRetryRemedy};
    if (const judge::FaultRecord* fault = chain_fault())
      return {"chain:" + fault->signal, kUnconfirmedRemedy};
    if (const judge::FaultRecord* fault = met(lost_writes))
      return {"unsynced:" + fault->victim, kSyncRemedy};
    return first_ && second_ ? of_second_broadcast(*first_, *second_) : PaymentCause{};
  }

  [[nodiscard]] PaymentCause of_second_broadcast(const judge::TapSeen& first,
                                                 const judge::TapSeen& second) const {
    const auto paid_when_resumed = [&](const judge::FaultRecord& fault) {
      return judge::pauses_victim(fault) && fault.sent_us < first.t_us &&
             first.t_us < fault.restarted_us.value_or(0) && *fault.restarted_us <= second.t_us;
    };
    if (met(paid_when_resumed) != nullptr) return {"resumed-after-takeover", kFencingRemedy};
    if (own_node_error()) return {"node-error", kUnconfirmedRemedy};
    if (const std::optional<judge::TimelineStep> step = lookup())
      return {.remedy = kUnconfirmedRemedy, .decisive = step};
    if (first.fate == "passed") return {};
    if (met(restarts_victim) == nullptr) return {"result-unknown", kUnknownOutcomeRemedy};
    if (wrote_before(first.t_us)) return {"record-unused", kUnusedRecordRemedy};
    return {"forgot-broadcast", judge::remedy_of(finding_.stated),
            judge::MissingWrite::BeforeEffect};
  }

  [[nodiscard]] PaymentCause of_loss() const {
    if (!finding_.stated.causes.empty()) return {.remedy = judge::remedy_of(finding_.stated)};
    if (const judge::FaultRecord* fault = chain_fault())
      return {"chain:" + fault->signal, kUnconfirmedRemedy};
    if (const judge::FaultRecord* fault = met(lost_writes))
      return {"unsynced:" + fault->victim, kSyncRemedy};
    const judge::FaultRecord* restart = met(restarts_victim);
    if (restart == nullptr) return {};
    if (wrote_before(restart->sent_us)) return {.remedy = kResumeRemedy};
    return {.remedy = judge::remedy_of(finding_.stated),
            .missing_write = judge::MissingWrite::BeforeAcceptance};
  }

  // The remedy of any other finding only repeats the rule that the records show to be broken.
  [[nodiscard]] PaymentCause of_other() const {
    PaymentCause out{.remedy = judge::remedy_of(finding_.stated)};
    if (chain_fault() != nullptr) out.remedy += std::string(" ") + kUnconfirmedRemedy;
    return out;
  }

  const SystemHistory& history_;
  const PaymentFinding& finding_;
  std::int64_t requested_us_ = 0, next_requested_us_ = INT64_MAX;
  std::optional<judge::TapSeen> first_, second_;  // the answers that first name its transactions
  std::vector<judge::FaultRecord> met_;
};

}  // namespace

bool was_sent_by(const SystemHistory& history, fault::Repetition repetition,
                 const std::string& order) {
  return std::ranges::any_of(history.faults, [&](const judge::FaultRecord& fault) {
    const fault::ClientFault* kind = fault::client_fault(fault.signal);
    return kind != nullptr && kind->repetition() == repetition &&
           std::ranges::count(fault.seen.list(fault::kSeenKeys), order) > 0;
  });
}

PaymentCause payment_cause(const SystemHistory& history, const PaymentFinding& finding) {
  return CauseFinder(history, finding).cause();
}

}  // namespace roulette::chaos::workload::payments
