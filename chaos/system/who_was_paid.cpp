// The rules of who was paid: see who_was_paid.h.
#include "chaos/system/who_was_paid.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "common/bitcoin/address.h"
#include "common/bitcoin/chain_facts.h"

namespace roulette::system {
namespace {

using bitcoin::txid_to_hex;

struct Blocks {
  std::map<Bytes, std::vector<Arrival>> by_script;
  std::string defect;  // why these are not one whole chain
};

std::string at_height(std::int64_t height) {
  return "block " + std::to_string(height);
}

// Outputs of another branch would count as second payments, so a chain with one bad link counts for
// nothing.
Blocks read_chain(const Chain& chain, const std::set<Bytes>& wanted) {
  Blocks out;
  Hash32 last = chain.start.hash;
  std::int64_t height = chain.start.height;
  for (const Bytes& raw : chain.blocks) {
    ++height;
    const Result<bitcoin::Block> block = bitcoin::parse_block(raw);
    if (!block) return {{}, at_height(height) + " is damaged: " + block.error().message};
    if (block->prev != last) return {{}, at_height(height) + " does not follow the one before it"};
    last = block->hash;
    for (std::size_t i = 0; i < block->transactions.size(); ++i) {
      const auto& outputs = block->transactions[i].outputs;
      for (std::size_t n = 0; n < outputs.size(); ++n) {
        if (!wanted.contains(outputs[n].script)) continue;
        out.by_script[outputs[n].script].push_back(
            {txid_to_hex(block->txids[i]), txid_to_hex(block->hash), static_cast<std::uint32_t>(n),
             outputs[n].amount_sat, height});
      }
    }
  }
  if (height != chain.tip.height || last != chain.tip.hash)
    return {{}, "the blocks do not reach the tip, " + at_height(chain.tip.height)};
  return out;
}

// All that was said about one order.
struct Word {
  std::uint64_t attempts = 0, refused = 0;
  std::optional<std::int64_t> accepted_us, first_sent_us;
  std::optional<Told> last_status;
  bool ever_failed = false;  // whoever heard that pays by other means
  std::int64_t status_us = 0;

  [[nodiscard]] bool only_refused() const { return attempts > 0 && refused == attempts; }
  [[nodiscard]] bool told_failed() const { return last_status == Told::Failed; }
  [[nodiscard]] bool told_paid() const { return last_status == Told::Paid; }
  [[nodiscard]] bool told_either() const { return told_paid() || told_failed(); }
  // Since when somebody relies on the payment.
  [[nodiscard]] std::optional<std::int64_t> promised_us() const {
    if (accepted_us) return accepted_us;
    return told_paid() ? std::optional(status_us) : std::nullopt;
  }
};

class Judge {
 public:
  Judge(const Payments& payments, const Terms& terms) : payments_(payments), terms_(terms) {}

  Judgement judge() {
    out_.orders = payments_.orders.size();
    out_.doubts = payments_.defects;
    collect_orders();
    collect_words();
    // Findings about half a record would be guesses: an attempt that is missing may have been
    // accepted.
    if (out_.doubts.empty()) weigh();
    const bool failed = !out_.findings.empty();
    out_.ruling = failed                 ? Ruling::Fail
                  : !out_.doubts.empty() ? Ruling::Inconclusive
                                         : Ruling::Pass;
    return std::move(out_);
  }

 private:
  void doubt(std::string why) { out_.doubts.push_back(std::move(why)); }

  void collect_orders() {
    std::set<std::string> ids;
    for (const Order& order : payments_.orders) {
      const Result<Bytes> script = bitcoin::script_from_address(order.address);
      if (!script) {
        doubt("order " + order.id + ": " + script.error().message);
        continue;
      }
      if (!ids.insert(order.id).second) doubt("order " + order.id + " is recorded twice");
      if (!scripts_.insert(*script).second)
        doubt("order " + order.id + " shares its address, " + order.address + ", with another one");
      if (order.amount_sat <= 2 * terms_.fee_from_amount_sat) {
        doubt("order " + order.id + ": of " + std::to_string(order.amount_sat) + " sat, " +
              std::to_string(terms_.fee_from_amount_sat) +
              " may be kept back: one payment cannot be told from two");
      }
      words_[order.id];
    }
    if (payments_.orders.empty()) doubt("no payment was asked for");
  }

  Word* word_of(const std::string& order, const char* what) {
    const auto found = words_.find(order);
    if (found != words_.end()) return &found->second;
    doubt(std::string(what) + " names order " + order + ", which is not recorded");
    return nullptr;
  }

  void collect_words() {
    for (const Attempt& attempt : payments_.attempts) {
      Word* word = word_of(attempt.order, "a request");
      if (word == nullptr || attempt.outcome == Outcome::NotSent) continue;
      ++word->attempts;
      if (attempt.outcome == Outcome::Refused) ++word->refused;
      if (attempt.outcome == Outcome::Accepted)
        word->accepted_us =
            std::min(word->accepted_us.value_or(attempt.ended_us), attempt.ended_us);
      word->first_sent_us =
          std::min(word->first_sent_us.value_or(attempt.sent_us), attempt.sent_us);
    }
    for (const StatusAnswer& answer : payments_.statuses) {
      Word* word = word_of(answer.order, "a status");
      if (word == nullptr) continue;
      word->ever_failed = word->ever_failed || answer.told == Told::Failed;
      if (word->last_status && answer.at_us < word->status_us) continue;
      word->last_status = answer.told;  // in the order of time
      word->status_us = answer.at_us;
    }
  }

  void weigh() {
    const Blocks blocks = read_chain(payments_.chain, scripts_);
    if (!blocks.defect.empty()) return doubt(blocks.defect);
    weigh_faults();
    weigh_absences();
    for (const Order& order : payments_.orders) {
      const auto found = blocks.by_script.find(*bitcoin::script_from_address(order.address));
      weigh_order(order, words_[order.id],
                  found == blocks.by_script.end() ? std::vector<Arrival>{} : found->second);
    }
    if (!payments_.chain.unmined.empty()) {
      doubt(std::to_string(payments_.chain.unmined.size()) +
            " transactions still waited for a block at the end, " +
            payments_.chain.unmined.front() + " among them: one may be a second payment");
    }
    if (out_.paid == 0) doubt("no payment reached this chain");
    if (terms_.asks_status && out_.paid > 0 && !status_speaks_) {
      doubt("status: it said neither paid nor failed of any of the " + std::to_string(out_.paid) +
            " payments in blocks: are its url, headers and JSON pointers right?");
    }
    if (!payments_.faults.empty() && out_.paid_after_faults < terms_.paid_after_faults) {
      doubt("payments asked for and made after the last fault: " +
            std::to_string(out_.paid_after_faults) + ", wanted " +
            std::to_string(terms_.paid_after_faults));
    }
  }

  void weigh_faults() {
    for (const Fault& fault : payments_.faults) {
      if (!fault.why_not.empty()) doubt(fault.what + " did not happen: " + fault.why_not);
      last_fault_us_ = std::max(last_fault_us_, fault.at_us);
    }
  }

  void weigh_absences() {
    for (const Absence& absence : payments_.absences) {
      const std::int64_t away = absence.back_us.value_or(payments_.end_us) - absence.gone_us;
      last_return_us_ = std::max(last_return_us_, absence.back_us.value_or(payments_.end_us));
      const std::string took = std::to_string(away / 1000) + " ms";
      const bool late = absence.returns_within_us && away > *absence.returns_within_us;
      if (late || (!absence.back_us && !absence.stays_away.empty())) {
        Finding finding;
        finding.rule = Wrong::NotBackInTime;
        finding.part = absence.part;
        finding.text =
            absence.part + (absence.back_us ? " was back after " : " is not back after ") + took;
        if (late)
          finding.text +=
              "; its objective is " + std::to_string(*absence.returns_within_us / 1000) + " ms";
        if (!absence.stays_away.empty()) finding.text += "; " + absence.stays_away;
        out_.findings.push_back(std::move(finding));
      } else if (!absence.back_us) {
        doubt(absence.part + " has not come back, " + took + " after it was gone");
      }
    }
  }

  void found(Wrong rule, const Order& order, const std::vector<Arrival>& arrivals,
             const std::string& how) {
    Finding finding{rule, order.id, order.address, {}, order.amount_sat, 0, arrivals, {}};
    std::string where;
    for (const Arrival& arrival : arrivals) {
      finding.paid_sat += arrival.amount_sat;
      where += (where.empty() ? ": " : ", ") + std::to_string(arrival.amount_sat) + " sat in " +
               arrival.txid + ":" + std::to_string(arrival.vout) + " (" +
               at_height(arrival.height) + ", " + arrival.block + ")";
    }
    finding.text = "order " + order.id + ", " + std::to_string(order.amount_sat) + " sat to " +
                   order.address + ", " + how + where;
    out_.findings.push_back(std::move(finding));
  }

  void weigh_order(const Order& order, const Word& word, const std::vector<Arrival>& arrivals) {
    if (arrivals.empty()) return weigh_unpaid(order, word);
    std::int64_t sum = 0, newest = 0;
    for (const Arrival& arrival : arrivals) {
      sum += arrival.amount_sat;
      newest = std::max(newest, arrival.height);
    }
    const std::int64_t least = order.amount_sat - terms_.fee_from_amount_sat;
    const std::int64_t times = sum / least;
    if (times >= 2) {
      found(Wrong::PaidTwice, order, arrivals, "was paid " + std::to_string(times) + " times");
    } else if (sum < least || sum > order.amount_sat) {
      found(Wrong::OtherAmount, order, arrivals, "was paid " + std::to_string(sum) + " sat");
    }
    if (word.only_refused()) found(Wrong::RefusedAndPaid, order, arrivals, "was refused and paid");
    if (word.ever_failed)
      found(Wrong::PaidButToldFailed, order, arrivals, "was paid, and its status said failed");
    if (word.refused > 0 && !word.only_refused() && !word.promised_us()) {
      doubt("order " + order.id +
            " was paid, and its client heard nothing but a refusal: if that " +
            "status means that the payment exists already, take it out of `refused`");
    }
    if (word.attempts == 0) doubt("order " + order.id + " was paid, and no request is recorded");
    const std::int64_t depth = payments_.chain.tip.height - newest + 1;
    if (depth < terms_.confirmations) {
      return doubt("order " + order.id + " has " + std::to_string(depth) + " of " +
                   std::to_string(terms_.confirmations) + " confirmations");
    }
    ++out_.paid;
    status_speaks_ = status_speaks_ || word.told_either();
    if (word.first_sent_us && *word.first_sent_us > last_fault_us_) ++out_.paid_after_faults;
  }

  void weigh_unpaid(const Order& order, const Word& word) {
    if (word.attempts == 0) return;  // the run ended before it was asked for
    if (word.told_failed()) {
      ++out_.failed;
      return;
    }
    const std::optional<std::int64_t> promised = word.promised_us();
    if (!promised && word.only_refused()) {
      ++out_.refused;
      return;
    }
    if (!promised) {
      return unresolved(order, word.refused > 0
                                   ? "was refused after a request without an answer, and not paid: "
                                     "by that one it still may be"
                                   : "was never answered and not paid: it still may be");
    }
    if (!terms_.paid_within_us) {
      return unresolved(order, "was accepted and not paid; without paid_within_s it still may be");
    }
    const std::int64_t due = std::max(*promised, last_return_us_) + *terms_.paid_within_us;
    if (payments_.end_us < due) {
      return unresolved(order, "was accepted and not paid, and the run ended " +
                                   std::to_string((due - payments_.end_us) / 1000) +
                                   " ms before its time was over");
    }
    found(Wrong::Lost, order, {},
          std::string(word.accepted_us ? "was accepted" : "is told as paid") +
              ", and nothing arrived");
  }

  void unresolved(const Order& order, const std::string& how) {
    ++out_.unresolved;
    doubt("order " + order.id + " " + how);
  }

  const Payments& payments_;
  const Terms& terms_;
  std::set<Bytes> scripts_;
  std::map<std::string, Word> words_;
  std::int64_t last_fault_us_ = -1, last_return_us_ = 0;
  bool status_speaks_ = false;  // of payments that were made
  Judgement out_;
};

}  // namespace

std::int64_t held_between(const std::vector<Hold>& holds, std::int64_t from_us,
                          std::int64_t until_us) {
  std::int64_t sum = 0;
  for (const Hold& hold : holds) {
    sum += std::max<std::int64_t>(
        0, std::min(hold.until_us, until_us) - std::max(hold.from_us, from_us));
  }
  return sum;
}

const char* told_name(Told told) {
  switch (told) {
    case Told::Paid:
      return "paid";
    case Told::Failed:
      return "failed";
    case Told::Open:
      return "open";
  }
  return "unknown";
}

const char* wrong_name(Wrong rule) {
  switch (rule) {
    case Wrong::PaidTwice:
      return "paid-twice";
    case Wrong::Lost:
      return "lost";
    case Wrong::RefusedAndPaid:
      return "refused-and-paid";
    case Wrong::PaidButToldFailed:
      return "paid-but-told-failed";
    case Wrong::OtherAmount:
      return "other-amount";
    case Wrong::NotBackInTime:
      return "not-back-in-time";
  }
  return "unknown";
}

Judgement judge_payments(const Payments& payments, const Terms& terms) {
  return Judge(payments, terms).judge();
}

}  // namespace roulette::system
