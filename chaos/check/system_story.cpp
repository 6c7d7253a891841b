// Stories of wrong payments: see system_story.h. Judges nothing: what is wrong was found by the
// blocks (chaos/system/who_was_paid.h), and who did what when stands in the other records.
#include "chaos/check/system_story.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "chaos/check/system_records.h"
#include "chaos/system/records.h"

namespace roulette::check {
namespace {

using system::Outcome;
using system::Wrong;

constexpr std::size_t kMostSteps = 40;    // a client may ask for as long as the load lasts
constexpr std::size_t kShownDigits = 12;  // of a txid that the last steps have in full

struct Words {
  const char* title;
  const char* remedy;
};
Words words_of(Wrong rule) {
  switch (rule) {
    case Wrong::PaidTwice:
      return {"paid more than once",
              "Write the signed transaction down under the payment's id before you broadcast it, "
              "and look that id up before you pay: whoever asks again then gets the same "
              "transaction."};
    case Wrong::Lost:
      return {"promised and never paid",
              "Say yes only to what is written down, and after each start go on with all that is "
              "written down and in no block yet."};
    case Wrong::RefusedAndPaid:
      return {"refused, and paid all the same",
              "Refuse only what can never be paid any more. While a transaction may be under way "
              "the answer is neither yes nor no (a 5xx), and the client asks again."};
    case Wrong::PaidButToldFailed:
      return {"paid, and told as failed",
              "Call a payment failed only when its transaction can never reach a block: who reads "
              "`failed` pays again. After an error ask the node for the transaction first."};
    case Wrong::OtherAmount:
      return {"paid another amount",
              "Pay the amount that was asked. Where the fee is taken from it, say so in the file: "
              "payment.fee_from_amount_sat."};
    case Wrong::NotBackInTime:
      return {"not back in time",
              "Let somebody start it again at once (systemd: Restart=always; a container: "
              "--restart always), see in its log what "
              "its start waits for, or set a longer returns_within_ms."};
  }
  return {"wrong", ""};
}

class Teller {
 public:
  Teller(const History& history, const system::Payments& payments, const system::Finding& finding)
      : history_(history), payments_(payments), finding_(finding) {}

  PaymentStory tell() {
    const Words words = words_of(finding_.rule);
    PaymentStory out{
        system::wrong_name(finding_.rule), finding_.order, words.title, {}, words.remedy};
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
    const chaos::PaymentPlan& plan = history_.experiment.system->payment;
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
      const bool loses = loses_message(fault);
      add(fault.sent_us, fault.victim,
          (loses ? "cuts the connection (" : "is killed (") + fault.signal + ") at " + fault.point,
          fault.at);
      if (fault.ready_us && !loses) add(*fault.ready_us, fault.victim, "serves again", fault.at);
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

  const History& history_;
  const system::Payments& payments_;
  const system::Finding& finding_;
  std::vector<StoryStep> steps_;
  std::optional<std::int64_t> from_us_;
  std::int64_t to_us_ = 0;
};

}  // namespace

std::vector<PaymentStory> stories_of(const History& history, const system::Payments& payments,
                                     const system::Judgement& judged) {
  std::vector<PaymentStory> out;
  for (const system::Finding& finding : judged.findings) {
    if (out.size() == kMaxStories) break;
    out.push_back(Teller(history, payments, finding).tell());
  }
  return out;
}

}  // namespace roulette::check
