// Stories of wrong payments: see violation_timeline.h. Judges nothing: what is wrong was found by
// the blocks (chaos/workload/payments/judge/who_was_paid.h), and who did what when stands in the
// other records.
#include <algorithm>
#include <array>
#include <set>
#include <tuple>
#include <utility>

#include "chaos/fault/client_control.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/judge/wording.h"
#include "chaos/workload/payments/chain_control.h"
#include "chaos/workload/payments/judge/payment_files.h"
#include "chaos/workload/payments/judge/system_records.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::size_t kMaxTimelines = 20;
constexpr char kRemedyForChain[] =
    " A transaction that is unconfirmed, or missing from your node, can still be mined. Keep "
    "watching it and broadcast it again, or replace it with one that spends the same coins.";
constexpr const char* kRaceRemedy =
    "Claim the order's id in one atomic step before you pay, for example with an insert under a "
    "unique constraint in a store that all replicas share. A lookup followed by a write lets "
    "simultaneous requests through.";
constexpr const char* kLateRetryRemedy =
    "Keep each order's id for as long as a client may retry, in a durable store that all replicas "
    "share, and look it up before you pay.";

const char* title_of(Wrong rule) {
  constexpr std::array kNames{"paid more than once",
                              "accepted and never paid",
                              "refused but paid",
                              "paid but reported as failed",
                              "paid a wrong amount",
                              "did not recover in time",
                              "reported as paid, then as failed",
                              "paid late"};
  return kNames.at(static_cast<std::size_t>(rule));
}

class TimelineBuilder {
 public:
  TimelineBuilder(const SystemHistory& history, const PaymentFinding& finding)
      : history_(history), payments_(history.payments), finding_(finding) {}

  judge::ViolationTimeline build() {
    judge::ViolationTimeline out{wrong_name(finding_.rule),
                                 finding_.order,
                                 title_of(finding_.rule),
                                 {},
                                 judge::remedy_of(finding_.stated)};
    if (finding_.rule == Wrong::PaidTwice) {
      if (was_sent_by(fault::Repetition::AtOnce))
        out.remedy = kRaceRemedy;
      else if (was_sent_by(fault::Repetition::Later) && !is_near_other_fault())
        out.remedy = kLateRetryRemedy;
    }
    if (finding_.rule == Wrong::NotBackInTime) {
      out.subject = finding_.part;
      add_faults(finding_.part);
    } else {
      out.title += ": " + std::to_string(finding_.asked_sat) + " sat requested, " +
                   std::to_string(finding_.paid_sat) + " sat paid";
      add_requests();
      add_messages();
      add_faults("");
      add_state();
      if (finding_.rule == Wrong::Late) add_arrival();
      if (was_hit_by_chain_fault()) out.remedy += kRemedyForChain;
    }
    steps_ = judge::readable_timeline(std::move(steps_));
    if (finding_.rule != Wrong::NotBackInTime) add_chain();
    out.steps = std::move(steps_);
    return out;
  }

 private:
  void add(std::int64_t t_us, const std::string& who, std::string what, const judge::At& at) {
    steps_.push_back({t_us, who, std::move(what), history_.where(at)});
    from_us_ = std::min(from_us_.value_or(t_us), t_us);
    to_us_ = std::max(to_us_, t_us);
  }

  [[nodiscard]] bool was_sent_by(fault::Repetition repetition) const {
    return std::ranges::any_of(history_.faults, [&](const judge::FaultRecord& fault) {
      const fault::ClientFault* kind = fault::client_fault(fault.signal);
      return kind != nullptr && kind->repetition() == repetition &&
             std::ranges::count(fault.seen.list(fault::kSeenKeys), finding_.order) > 0;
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

  void add_requests() {
    const bool raced = was_sent_by(fault::Repetition::AtOnce);
    bool asked = false;
    const PaymentPlan& plan = history_.plan().payment;
    for (const judge::RecordedOperation& op : history_.operations) {
      if (op.key != finding_.order || op.get()) continue;
      const AttemptOutcome outcome = outcome_of(op, plan);
      if (outcome == AttemptOutcome::NotSent) {
        add(op.answered_us, "client", "cannot connect to the service", op.answer_at);
        continue;
      }
      const char* again = raced && op.intent == "duplicate"
                              ? "sends the same request at the same time"
                              : "retries with the same order id";
      add(op.invoked_us, "client",
          std::exchange(asked, true)
              ? again
              : "requests " + std::to_string(finding_.asked_sat) + " sat to " + finding_.address,
          op.at);
      // A driver reports no status.
      const std::string http = op.status == 0 ? "a response" : "HTTP " + std::to_string(op.status);
      const std::string heard =
          outcome == AttemptOutcome::Accepted  ? "receives " + http + " (accepted)"
          : outcome == AttemptOutcome::Refused ? "receives " + http + " (refused)"
          : op.answered                        ? "receives " + http + " (outcome unknown)"
                                               : "gets no response";
      add(op.answered_us, "client", heard, op.answer_at);
    }
  }

  // What its taps saw of the transactions that paid it: each of them once.
  void add_messages() {
    std::set<std::string> ours;
    for (const Arrival& arrival : finding_.arrivals) ours.insert(arrival.txid);
    std::set<std::tuple<std::string, std::string, std::string>> listed;
    for (const judge::TapSeen& seen : history_.taps) {
      if (!ours.contains(seen.txid) || !listed.emplace(seen.txid, seen.method, seen.fate).second)
        continue;
      const char* fate = seen.fate == "passed"     ? "forwarded"
                         : seen.fate == "lost"     ? "dropped"
                         : seen.fate == "replaced" ? "replaced with an error"
                                                   : "held";
      add(seen.t_us, seen.tap,
          seen.method.str() + " returns transaction " + judge::short_hash(seen.txid) +
              "; the response is " + fate,
          seen.at);
    }
  }

  [[nodiscard]] bool names_order(const judge::FaultRecord& fault) const {
    return std::ranges::count(fault.seen.list(kSeenOrders), finding_.order) > 0;
  }

  [[nodiscard]] bool was_hit_by_chain_fault() const {
    return std::ranges::any_of(history_.faults, [this](const judge::FaultRecord& fault) {
      return fault.victim == kChainVictim && names_order(fault);
    });
  }

  // Of one part; or those while this payment was in flight, and those that name its order.
  void add_faults(const std::string& part) {
    const std::int64_t from = from_us_.value_or(0), to = to_us_;
    for (const judge::FaultRecord& fault : history_.faults) {
      const bool meanwhile = fault.sent_us >= from && fault.sent_us <= to;
      const bool relevant = part.empty() ? meanwhile || names_order(fault) : fault.victim == part;
      if (!fault.fired || !relevant) continue;
      judge::add_fault_steps(fault, history_.where(fault.at), steps_);
    }
  }

  void add_state() {
    std::optional<PaymentStatus> last;
    for (const StatusAnswer& answer : payments_.statuses) {
      if (answer.order != finding_.order || answer.reported == last) continue;
      last = answer.reported;
      steps_.push_back(
          {answer.at_us, "service",
           std::string("reports this payment as ") + payment_status_name(answer.reported),
           kStatusesRecord.path});
    }
  }

  void add_arrival() {
    steps_.push_back({payments_.node->arrivals.at(finding_.order).seen_us, "chain",
                      "first has the payment", kPaymentsRecord.path});
  }

  // Blocks have no time of this clock: they are the end of the story.
  void add_chain() {
    for (const Arrival& arrival : finding_.arrivals) {
      steps_.push_back({{},
                        "chain",
                        "pays " + std::to_string(arrival.amount_sat) + " sat in " + arrival.txid +
                            ":" + std::to_string(arrival.vout) + ", block " +
                            std::to_string(arrival.height),
                        block_record(arrival.height)});
    }
    if (finding_.arrivals.empty())
      steps_.push_back({{},
                        "chain",
                        "has no payment to this address, up to block " +
                            std::to_string(payments_.chain.tip.height),
                        kBlocksRecord.path});
  }

  [[nodiscard]] std::string block_record(std::int64_t height) const {
    const std::int64_t number = height - payments_.chain.start.height - 1;
    const bool known = number >= 0 && static_cast<std::size_t>(number) < history_.blocks.size();
    return known ? history_.where(history_.blocks[static_cast<std::size_t>(number)])
                 : kBlocksRecord.path;
  }

  const SystemHistory& history_;
  const Payments& payments_;
  const PaymentFinding& finding_;
  std::vector<judge::TimelineStep> steps_;
  std::optional<std::int64_t> from_us_;
  std::int64_t to_us_ = 0;
};

}  // namespace

std::vector<judge::ViolationTimeline> payment_timelines(const SystemHistory& history,
                                                        const Judgement& judged) {
  std::vector<judge::ViolationTimeline> out;
  for (const PaymentFinding& finding : judged.findings) {
    if (out.size() == kMaxTimelines) break;
    out.push_back(TimelineBuilder(history, finding).build());
  }
  return out;
}

}  // namespace roulette::chaos::workload::payments
