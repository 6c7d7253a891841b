// Stories of wrong payments: see violation_timeline.h. Judges nothing: what is wrong was found by
// the blocks (order_claims.cpp), and who did what when stands in the other records.
#include <algorithm>
#include <map>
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

class TimelineBuilder {
 public:
  TimelineBuilder(const SystemHistory& history, const PaymentFinding& finding)
      : history_(history), payments_(history.payments), finding_(finding) {}

  judge::ViolationTimeline build() {
    const std::string& code = finding_.stated.code;
    judge::ViolationTimeline out{code, finding_.order, timeline_title(code), {}, {}};
    out.title += ": " + payments_.chain.in_words(order_.amount) + " requested, " +
                 payments_.chain.in_words(finding_.facts.paid) + " paid";
    add_requests();
    add_messages();
    add_cause(payment_cause(history_, finding_), out);
    add_faults();
    add_state();
    if (code == "paid-late") add_arrival();
    steps_ = judge::readable_timeline(std::move(steps_));
    add_chain();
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
              : "requests " + payments_.chain.in_words(order_.amount) + " to " + order_.address,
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
    for (const Arrival& arrival : finding_.facts.payments) ours.insert(arrival.tx->txid);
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

  // Those while this payment was in flight, and those that its order met.
  void add_faults() {
    const std::int64_t from = from_us_.value_or(0), to = to_us_;
    for (const judge::FaultRecord& fault : history_.faults) {
      const bool meanwhile = fault.sent_us >= from && fault.sent_us <= to;
      const bool was_met = names_order(fault) || std::ranges::count(met_, fault.fault_id) > 0;
      if (!fault.fired || !(meanwhile || was_met)) continue;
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
    for (const Arrival& one : finding_.facts.payments) {
      steps_.push_back({{},
                        "chain",
                        "pays " + payments_.chain.in_words(one.transfer().amount) + " in " +
                            one.tx->txid + ":" + std::to_string(one.index) + ", block " +
                            std::to_string(one.tx->height),
                        judge::text_of(judge::RecordRef{kBlocksRecord.path, one.tx->line})});
    }
    for (const Arrival& one : finding_.facts.other_assets) {
      steps_.push_back({{},
                        "chain",
                        "transfers " + one.transfer().amount.text() + " of the asset " +
                            one.transfer().asset + " in " + one.tx->txid + ", block " +
                            std::to_string(one.tx->height),
                        judge::text_of(judge::RecordRef{kBlocksRecord.path, one.tx->line})});
    }
    if (finding_.facts.payments.empty())
      steps_.push_back({{},
                        "chain",
                        "has no payment to this address, up to block " +
                            std::to_string(payments_.chain.tip.height),
                        kBlocksRecord.path});
  }

  const SystemHistory& history_;
  const Payments& payments_;
  const PaymentFinding& finding_;
  const Order& order_ = *finding_.facts.order;
  std::vector<judge::TimelineStep> steps_;
  std::vector<std::uint64_t> met_;  // see PaymentCause::faults
  std::optional<std::int64_t> from_us_;
  std::int64_t to_us_ = 0;
};

judge::ViolationTimeline part_timeline(const SystemHistory& history, const judge::Finding& late) {
  const std::string part = late.text_argument("part");
  std::vector<judge::TimelineStep> steps;
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.fired && fault.victim == part)
      judge::add_fault_steps(fault, history.where(fault.at), steps);
  }
  return {late.code, part, timeline_title(late.code), judge::readable_timeline(std::move(steps)),
          judge::remedy_of(late)};
}

}  // namespace

// Parts come first, and then the orders as they were sent.
std::vector<judge::ViolationTimeline> payment_timelines(
    const SystemHistory& history, const PaymentFacts& facts,
    const std::vector<judge::RuleResult>& results) {
  std::multimap<std::string, const judge::Finding*> by_order;
  for (const judge::RuleResult& result : results) {
    for (const judge::Finding& one : result.claim.violations) {
      if (timeline_title(one.code) != nullptr) by_order.emplace(one.text_argument("order"), &one);
    }
  }
  std::vector<judge::ViolationTimeline> out;
  const auto add = [&](const std::string& id, const OrderFacts* order) {
    for (auto [one, end] = by_order.equal_range(id); one != end && out.size() < kMaxTimelines;
         ++one) {
      out.push_back(order == nullptr ? part_timeline(history, *one->second)
                                     : TimelineBuilder(history, {*one->second, *order}).build());
    }
  };
  add("", nullptr);
  for (const OrderFacts& order : facts.orders) add(order.order->id, &order);
  return out;
}

}  // namespace roulette::chaos::workload::payments
