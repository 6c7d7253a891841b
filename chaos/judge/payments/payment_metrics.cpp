// What the client's record gives a verdict and its displays: see payment_history.h.
#include <algorithm>
#include <utility>

#include "chaos/judge/payments/payment_history.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::judge {
namespace {

constexpr std::int64_t kPromptAnswerUs = 1'000'000;  // availability: a promise within this time

// From the moment the client first meant to send the key, whichever of its requests was answered.
std::vector<Sample> prompt_promises(const PaymentHistory& history,
                                    const PaymentProgress& progress) {
  scratch::Index<scratch::Text, std::int64_t> promised_us;
  for (const RecordedOperation& op : history.operations) {
    if (op.get() || op.conflict() || !progress.reply(op).promised) continue;
    const auto known = promised_us.emplace(op.key, op.answered_us).first;
    known->second = std::min(known->second, op.answered_us);
  }
  std::vector<Sample> out;
  for (const FirstInvoke& first : first_invokes(history)) {
    const auto found = promised_us.find(first.key);
    const bool prompt =
        found != promised_us.end() && found->second - first.intended_us <= kPromptAnswerUs;
    out.push_back({first.intended_us, prompt ? 1.0 : 0.0});
  }
  return out;
}

std::vector<UnknownOutcome> unknown_outcomes(const PaymentHistory& history,
                                             const PaymentProgress& progress) {
  std::vector<UnknownOutcome> out;
  scratch::Set<scratch::Text> asked;
  std::map<std::string, std::size_t> open;  // by key: where in `out`
  for (const RecordedOperation& op : history.operations) {
    if (op.conflict()) continue;
    if (!op.get() && asked.insert(op.key).second) {
      if (!progress.reply(op).unknown) continue;
      open.emplace(op.key, out.size());
      out.push_back({op.key, op.coordinator, op.invoked_us, op.at,
                     op.answered ? std::optional(op.status) : std::nullopt});
    } else if (op.ok() && open.contains(op.key)) {
      UnknownOutcome& unknown = out[open.extract(op.key).mapped()];
      unknown.resolved_us = op.answered_us;
      unknown.resolved_at = op.answer_at;
      unknown.resolved_by = op.intent;
      unknown.state = progress.reply(op).state;
      unknown.result = op.txid;
    }
  }
  return out;
}

Rows<std::vector<std::string>> request_table(const PaymentHistory& history) {
  return [&history](const std::function<void(const std::vector<std::string>&)>& take) {
    take({"op", "intent", "key", "coordinator", "intended_us", "invoked_us", "ended_us", "outcome",
          "status", "withdrawal_id", "state", "txid", "problem"});
    for (const RecordedOperation& op : history.operations) {
      const bool ended = op.answered || op.unanswered;
      const char* ending = op.answered ? "answer" : "no_answer";
      take({std::to_string(op.op), op.intent, op.key, op.coordinator,
            std::to_string(op.intended_us), std::to_string(op.invoked_us),
            ended ? std::to_string(op.answered_us) : "", ended ? ending : "open",
            op.answered ? std::to_string(op.status) : "", op.id, op.state, op.txid, op.problem});
    }
  };
}

}  // namespace

std::vector<FirstInvoke> first_invokes(const PaymentHistory& history) {
  scratch::Index<scratch::Text, FirstInvoke> by_key;
  for (const RecordedOperation& op : history.operations) {
    if (op.intent == "new")
      by_key.emplace(op.key, FirstInvoke{op.key, op.intended_us, op.invoked_us});
  }
  std::vector<FirstInvoke> out;
  out.reserve(by_key.size());
  for (const auto& [key, first] : by_key.in_order()) out.push_back(first);
  return out;
}

std::int64_t unanswered_until(const PaymentHistory& history) {
  std::int64_t end_us = phases_of(history.log()).settle.value_or(0);
  for (const RecordedOperation& op : history.operations) end_us = std::max(end_us, op.answered_us);
  return end_us;
}

std::vector<Wait> payment_waits(const PaymentHistory& history, const PaymentProgress& progress) {
  scratch::Set<scratch::Text> refused;  // they were answered, and have no time until a payment
  for (const RecordedOperation& op : history.operations) {
    if (!op.get() && !op.conflict() && op.answered && progress.reply(op).refused)
      refused.insert(op.key);
  }
  const auto end_us = unanswered_until(history);
  std::vector<Wait> out;
  for (const auto& [key, intended_us, invoked_us] : first_invokes(history)) {
    if (const auto done = progress.done_us.find(key); done != progress.done_us.end())
      out.push_back({intended_us, done->second, false});
    else if (!refused.contains(key) && !progress.paid.contains(key))
      out.push_back({intended_us, std::max(intended_us, end_us), true});
  }
  return out;
}

ordered_json payment_words() {
  return {{"operations", "payments"},
          {"not_claimed",
           {"The chain is a regtest chain; no real money moved.",
            "A kill is not a power loss: a killed process leaves its writes in the page cache.",
            "Latencies are those of this machine, which also ran the load generator.",
            "Nobody attacked the system from outside, and no manual procedure was tested."}}};
}

void note_harm(std::uint64_t count, std::uint64_t payments, const std::string& what,
               Verdict& verdict) {
  if (count == 0) return;
  verdict.harm += (verdict.harm.empty() ? "" : "; ") + std::to_string(count) + " of " +
                  counted(payments, "payment") + (count == 1 ? " was " : " were ") + what;
}

void measure_payments(const PaymentHistory& history, const PaymentProgress& progress,
                      Verdict& verdict) {
  const PhaseSamples samples = samples_by_phase(history.log(), payment_waits(history, progress));
  verdict.withdrawal_undisturbed = quantiles_of(samples.undisturbed);
  verdict.withdrawal_disturbed = quantiles_of(samples.disturbed);
  const std::vector<Sample> prompt = prompt_promises(history, progress);
  const auto good = std::ranges::count(prompt, 1.0, &Sample::value);
  verdict.availability =
      prompt.empty() ? 0 : static_cast<double>(good) / static_cast<double>(prompt.size());
}

void describe_payments(const PaymentHistory& history, const PaymentProgress& progress,
                       Details& details) {
  details.waits = payment_waits(history, progress);
  details.latencies = samples_by_phase(history.log(), details.waits);
  details.prompt = prompt_promises(history, progress);
  details.unknown = unknown_outcomes(history, progress);
  details.requests = request_table(history);
}

}  // namespace roulette::chaos::judge
