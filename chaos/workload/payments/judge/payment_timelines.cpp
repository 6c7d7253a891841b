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
#include "chaos/workload/payments/judge/payment_cause.h"
#include "chaos/workload/payments/judge/payment_files.h"
#include "chaos/workload/payments/judge/system_records.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::size_t kMaxTimelines = 20;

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
    if (finding_.rule == Wrong::NotBackInTime) {
      out.subject = finding_.part;
      add_faults(finding_.part);
    } else {
      out.title += ": " + payments_.chain.in_words(finding_.asked) + " requested, " +
                   payments_.chain.in_words(finding_.paid) + " paid";
      add_requests();
      add_messages();
      add_cause(payment_cause(history_, finding_), out);
      add_faults("");
      add_state();
      if (finding_.rule == Wrong::Late) add_arrival();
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

  void add_cause(const PaymentCause& cause, judge::ViolationTimeline& out) {
    out.remedy = cause.remedy;
    out.mechanism = cause.mechanism;
    out.missing_write = cause.missing_write;
    met_ = cause.faults;
    if (!cause.decisive) return;
    steps_.push_back(*cause.decisive);
    out.decisive_step = "at " + cause.decisive->who + ", " + cause.decisive->what;
  }

  void add_requests() {
    const bool raced = was_sent_by(history_, fault::Repetition::AtOnce, finding_.order);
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
              : "requests " + payments_.chain.in_words(finding_.asked) + " to " + finding_.address,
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

  // Of one part; or those while this payment was in flight, and those that its order met.
  void add_faults(const std::string& part) {
    const std::int64_t from = from_us_.value_or(0), to = to_us_;
    for (const judge::FaultRecord& fault : history_.faults) {
      const bool meanwhile = fault.sent_us >= from && fault.sent_us <= to;
      const bool was_met = names_order(fault) || std::ranges::count(met_, fault.fault_id) > 0;
      const bool relevant = part.empty() ? meanwhile || was_met : fault.victim == part;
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
                        "pays " + payments_.chain.in_words(arrival.amount) + " in " + arrival.txid +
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
  std::vector<std::uint64_t> met_;  // see PaymentCause::faults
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
