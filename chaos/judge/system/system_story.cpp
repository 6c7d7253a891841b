// Stories of wrong payments: see payment_story.h. Judges nothing: what is wrong was found by the
// blocks (chaos/judge/system/who_was_paid.h), and who did what when stands in the other records.
#include <algorithm>
#include <array>
#include <set>
#include <tuple>
#include <utility>

#include "chaos/judge/fault_proof.h"
#include "chaos/judge/system/records.h"
#include "chaos/judge/system/system_records.h"
#include "chaos/judge/wording.h"

namespace roulette::check {
namespace {

using system::Outcome;
using system::Wrong;

constexpr std::size_t kMaxStories = 20;
constexpr std::size_t kMostSteps = 40;    // a client may ask for as long as the load lasts
constexpr std::size_t kShownDigits = 12;  // of a txid that the last steps have in full

const char* title_of(Wrong rule) {
  constexpr std::array kNames{"paid more than once", "accepted and never paid",
                              "refused but paid",    "paid but reported as failed",
                              "paid another amount", "not back in time"};
  return kNames.at(static_cast<std::size_t>(rule));
}

std::string what_it_does(const FaultRecord& fault) {
  const chaos::FaultKind* kind = chaos::find_fault(fault.signal);
  if (kind == nullptr || kind->ends_victim()) return "is killed";
  if (pauses_victim(fault)) return "is paused";
  return kind->tap_fate.empty() ? "has a " + kind->noun : "cuts the connection";
}

class Teller {
 public:
  Teller(const SystemHistory& history, const system::Finding& finding)
      : history_(history), payments_(history.payments), finding_(finding) {}

  PaymentStory tell() {
    PaymentStory out{system::wrong_name(finding_.rule),
                     finding_.order,
                     title_of(finding_.rule),
                     {},
                     remedy_of(finding_.stated)};
    if (finding_.rule == Wrong::NotBackInTime) {
      out.subject = finding_.part;
      add_faults(finding_.part);
    } else {
      out.title += ": " + std::to_string(finding_.asked_sat) + " sat asked, " +
                   std::to_string(finding_.paid_sat) + " sat paid";
      add_requests();
      add_messages();
      add_faults("");
      add_state();
    }
    std::stable_sort(steps_.begin(), steps_.end(),
                     [](const StoryStep& a, const StoryStep& b) { return a.t_us < b.t_us; });
    fold();
    if (finding_.rule != Wrong::NotBackInTime) add_chain();
    out.steps = std::move(steps_);
    return out;
  }

 private:
  void add(std::int64_t t_us, const std::string& who, std::string what, const At& at) {
    steps_.push_back({t_us, who, std::move(what), history_.where(at)});
    from_us_ = std::min(from_us_.value_or(t_us), t_us);
    to_us_ = std::max(to_us_, t_us);
  }

  void add_requests() {
    bool asked = false;
    const chaos::PaymentPlan& plan = history_.plan().payment;
    for (const Operation& op : history_.operations) {
      if (op.key != finding_.order || op.get()) continue;
      const Outcome outcome = outcome_of(op, plan);
      if (outcome == Outcome::NotSent) {
        add(op.answered_us, "client", "reaches nobody", op.answer_at);
        continue;
      }
      add(op.invoked_us, "client",
          std::exchange(asked, true)
              ? "asks again, under the same id"
              : "asks for " + std::to_string(finding_.asked_sat) + " sat to " + finding_.address,
          op.at);
      const std::string http = "HTTP " + std::to_string(op.status);
      const std::string heard = outcome == Outcome::Accepted  ? "is told yes (" + http + ")"
                                : outcome == Outcome::Refused ? "is told no (" + http + ")"
                                : op.answered ? "is told neither yes nor no (" + http + ")"
                                              : "gets no answer";
      add(op.answered_us, "client", heard, op.answer_at);
    }
  }

  // What its taps saw of the transactions that paid it: each of them once.
  void add_messages() {
    std::set<std::string> ours;
    for (const system::Arrival& arrival : finding_.arrivals) ours.insert(arrival.txid);
    std::set<std::tuple<std::string, std::string, std::string>> told;
    for (const TapSeen& seen : history_.taps) {
      if (!ours.contains(seen.txid) || !told.emplace(seen.txid, seen.method, seen.fate).second)
        continue;
      const std::string done =
          seen.method + " is done, transaction " + seen.txid.substr(0, kShownDigits) + "...";
      add(seen.t_us, seen.tap,
          done + (seen.fate == "passed" ? ", and the answer goes on"
                                        : ", and the answer is held back"),
          seen.at);
    }
  }

  // Of one part; or whoever was struck while this payment was under way.
  void add_faults(const std::string& part) {
    const std::int64_t from = from_us_.value_or(0), to = to_us_;
    for (const FaultRecord& fault : history_.faults) {
      const bool meanwhile = fault.sent_us >= from && fault.sent_us <= to;
      if (!fault.fired || (part.empty() ? !meanwhile : fault.victim != part)) continue;
      add(fault.sent_us, fault.victim,
          what_it_does(fault) + " (" + fault.signal + ") at " + fault.point, fault.at);
      if (fault.ready_us && !hits_message(fault))
        add(*fault.ready_us, fault.victim, "serves again", fault.at);
    }
  }

  void add_state() {
    std::optional<system::Told> last;
    for (const system::StatusAnswer& answer : payments_.statuses) {
      if (answer.order != finding_.order || answer.told == last) continue;
      last = answer.told;
      steps_.push_back({answer.at_us, "service",
                        std::string("says that this payment is ") + system::told_name(answer.told),
                        system::kStatusesRecord.path});
    }
  }

  // Blocks have no time of this clock: they are the end of the story.
  void add_chain() {
    for (const system::Arrival& arrival : finding_.arrivals) {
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
                        "has nothing for this address, up to block " +
                            std::to_string(payments_.chain.tip.height),
                        system::kBlocksRecord.path});
  }

  [[nodiscard]] std::string block_record(std::int64_t height) const {
    const std::int64_t number = height - payments_.chain.start.height - 1;
    const bool known = number >= 0 && static_cast<std::size_t>(number) < history_.blocks.size();
    return known ? history_.where(history_.blocks[static_cast<std::size_t>(number)])
                 : system::kBlocksRecord.path;
  }

  // Who asks every 300 ms while the service is away says one thing, not fifty, be it a step or a
  // question and its answer; of what is left the ends tell the story.
  void fold() {
    std::vector<StoryStep> out;
    std::vector<std::size_t> times;
    const auto same = [&](std::size_t a, std::size_t b) {
      return out[a].who == out[b].who && out[a].what == out[b].what;
    };
    for (StoryStep& step : steps_) {
      out.push_back(std::move(step));
      times.push_back(1);
      for (const std::size_t length : {1U, 2U}) {
        const std::size_t n = out.size();
        if (n < 2 * length || !same(n - 1, n - 1 - length) || !same(n - length, n - 2 * length))
          continue;
        times[n - 1 - length] += times[n - 1];
        out.resize(n - length);
        times.resize(n - length);
        break;
      }
    }
    for (std::size_t i = 0; i < out.size(); ++i)
      if (times[i] > 1) out[i].what += ", " + std::to_string(times[i]) + " times";
    if (out.size() > kMostSteps) {
      const std::size_t gone = out.size() - kMostSteps;
      const auto middle = out.begin() + kMostSteps / 2;
      middle->what = "(" + std::to_string(gone + 1) + " steps are left out here)";
      middle->who = "-";
      out.erase(middle + 1, middle + 1 + static_cast<std::ptrdiff_t>(gone));
    }
    steps_ = std::move(out);
  }

  const SystemHistory& history_;
  const system::Payments& payments_;
  const system::Finding& finding_;
  std::vector<StoryStep> steps_;
  std::optional<std::int64_t> from_us_;
  std::int64_t to_us_ = 0;
};

}  // namespace

std::vector<PaymentStory> stories_of(const SystemHistory& history,
                                     const system::Judgement& judged) {
  std::vector<PaymentStory> out;
  for (const system::Finding& finding : judged.findings) {
    if (out.size() == kMaxStories) break;
    out.push_back(Teller(history, finding).tell());
  }
  return out;
}

}  // namespace roulette::check
