// The rules of who was paid: see who_was_paid.h.
#include "chaos/workload/payments/judge/who_was_paid.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "chaos/workload/payments/judge/payment_clock.h"
#include "common/bitcoin/chain_facts.h"
#include "common/bitcoin/order_address.h"

namespace roulette::chaos::workload::payments {
namespace {

using bitcoin::txid_to_hex;
using Doubt = judge::Finding;

struct Blocks {
  std::map<Bytes, std::vector<Arrival>> by_script;
  std::optional<Doubt> defect;  // why these are not one whole chain
};

// listing_defect() has checked the links.
Blocks read_listing(const ChainListing& listing, const std::set<Bytes>& wanted) {
  Blocks out;
  for (const ListedBlock& block : listing.blocks) {
    for (const ListedTransaction& tx : block.transactions) {
      for (std::uint32_t n = 0; n < tx.transfers.size(); ++n) {
        const ListedTransfer& transfer = tx.transfers[n];
        const Bytes script = listed_script(transfer.to);
        if (transfer.can_pay() && wanted.contains(script))
          out.by_script[script].push_back({tx.txid, block.hash, n, transfer.amount, block.height});
      }
    }
  }
  return out;
}

// Outputs of another branch would count as second payments, so a chain with one bad link counts for
// nothing.
Blocks read_chain(const RecordedChain& chain, const std::set<Bytes>& wanted) {
  if (chain.listing) return read_listing(*chain.listing, wanted);
  Blocks out;
  Hash32 last = chain.start.hash;
  std::int64_t height = chain.start.height;
  for (const Bytes& raw : chain.blocks) {
    ++height;
    const Result<bitcoin::Block> block = bitcoin::parse_block(raw);
    if (!block) {
      return {
          {},
          Doubt("exported-block-damaged", {{"height", height}}).with_detail(block.error().message)};
    }
    if (block->prev != last) return {{}, Doubt("exported-block-unlinked", {{"height", height}})};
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
    return {{}, Doubt("exported-chain-short", {{"height", chain.tip.height}})};
  return out;
}

// All that was said about one order.
struct Word {
  std::uint64_t attempts = 0, refused = 0;
  std::optional<std::int64_t> accepted_us, first_sent_us;
  std::optional<std::int64_t> first_tried_us;  // also of a request that could not be sent
  std::optional<std::int64_t> refused_us;
  std::optional<std::int64_t> failed_us;  // whoever heard that pays by other means
  std::optional<PaymentStatus> last_status;
  std::optional<std::int64_t> paid_us;  // when that was first reported
  std::int64_t status_us = 0;
  std::string last_error;

  [[nodiscard]] bool only_refused() const { return attempts > 0 && refused == attempts; }
  [[nodiscard]] bool reported_failed() const { return last_status == PaymentStatus::Failed; }
  [[nodiscard]] bool reported_paid() const { return last_status == PaymentStatus::Paid; }
  [[nodiscard]] bool reported_either() const { return reported_paid() || reported_failed(); }
  // Since when somebody relies on the payment.
  [[nodiscard]] std::optional<std::int64_t> promised_us() const {
    if (accepted_us) return accepted_us;
    return reported_paid() ? std::optional(status_us) : std::nullopt;
  }
};

void keep_earliest(std::optional<std::int64_t>& kept_us, std::int64_t at_us) {
  kept_us = std::min(kept_us.value_or(at_us), at_us);
}

class Judge {
 public:
  Judge(const Payments& payments, const Terms& terms)
      : payments_(payments), terms_(terms), clock_(payments) {}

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
  void doubt(const char* code, std::initializer_list<judge::Argument> arguments = {}) {
    out_.doubts.emplace_back(code, arguments);
  }

  void collect_orders() {
    std::set<std::string> ids;
    for (const Order& order : payments_.orders) {
      const Result<Bytes> script = payments_.chain.script_of(order.address);
      if (!script) {
        out_.doubts.push_back(Doubt("order-address-invalid", {{"order", order.id}})
                                  .with_detail(script.error().message));
        continue;
      }
      if (!ids.insert(order.id).second) doubt("order-recorded-twice", {{"order", order.id}});
      if (!scripts_.insert(*script).second)
        doubt("order-shares-address", {{"order", order.id}, {"address", order.address}});
      if (order.amount <= terms_.fee_from_amount + terms_.fee_from_amount) {
        doubt("order-too-small", {{"order", order.id}});
        payments_.chain.add_amount(out_.doubts.back(), "asked_sat", "asked", order.amount);
        payments_.chain.add_amount(out_.doubts.back(), "fee_sat", "fee", terms_.fee_from_amount);
      }
      words_[order.id];
    }
    if (payments_.orders.empty()) doubt("no-order");
  }

  Word* word_of(const std::string& order, const std::string& record) {
    const auto found = words_.find(order);
    if (found != words_.end()) return &found->second;
    doubt("order-not-recorded", {{"record", record}, {"order", order}});
    return nullptr;
  }

  void collect_words() {
    for (const Attempt& attempt : payments_.attempts) {
      Word* word = word_of(attempt.order, "request");
      if (word == nullptr) continue;
      keep_earliest(word->first_tried_us, attempt.sent_us);
      if (attempt.outcome == AttemptOutcome::NotSent) continue;
      ++word->attempts;
      if (!attempt.error.empty()) word->last_error = attempt.error;
      if (attempt.outcome == AttemptOutcome::Refused) {
        ++word->refused;
        keep_earliest(word->refused_us, attempt.ended_us);
      }
      if (attempt.outcome == AttemptOutcome::Accepted)
        keep_earliest(word->accepted_us, attempt.ended_us);
      keep_earliest(word->first_sent_us, attempt.sent_us);
    }
    for (const StatusAnswer& answer : payments_.statuses) {
      Word* word = word_of(answer.order, "status");
      if (word == nullptr) continue;
      if (answer.reported == PaymentStatus::Failed) keep_earliest(word->failed_us, answer.at_us);
      if (answer.reported == PaymentStatus::Paid) keep_earliest(word->paid_us, answer.at_us);
      if (word->last_status && answer.at_us < word->status_us) continue;
      word->last_status = answer.reported;  // in the order of time
      word->status_us = answer.at_us;
    }
    if (!payments_.node) return;
    for (const auto& [order, seen] : payments_.node->arrivals) word_of(order, "payment's arrival");
    for (const auto& [order, lapses] : payments_.node->lapses) word_of(order, "payment's lapse");
  }

  void weigh() {
    const Blocks blocks = read_chain(payments_.chain, scripts_);
    if (blocks.defect) return out_.doubts.push_back(*blocks.defect);
    has_worked_ = !blocks.by_script.empty() || first_fault_us(payments_);
    weigh_faults();
    weigh_absences();
    for (const Order& order : payments_.orders) {
      const auto found = blocks.by_script.find(*payments_.chain.script_of(order.address));
      const Word& word = words_[order.id];
      const std::size_t doubts_before = out_.doubts.size();
      const OrderState state = found == blocks.by_script.end()
                                   ? weigh_unpaid(order, word)
                                   : weigh_paid(order, word, found->second);
      mark_if_overdue(order, word, found != blocks.by_script.end(), doubts_before);
      out_.accounts.push_back({state, pending_time(order, word, state)});
    }
    doubt_overdue_orders();
    const std::vector<std::string>& unmined = payments_.chain.unmined;
    if (!unmined.empty())
      doubt("transactions-unmined", {{"count", unmined.size()}, {"txid", unmined.front()}});
    if (out_.paid == 0) doubt("nothing-paid");
    if (terms_.asks_status && out_.paid > 0 && !status_speaks_)
      doubt("status-never-final", {{"count", out_.paid}});
    else if (terms_.rules > judge::kFirstRules && !open_.empty())
      doubt("orders-still-open", {{"count", open_.size()}, {"order", open_.front()}});
    if (stayed_open_) {
      for (Doubt& one : out_.doubts) {
        if (one.code == "status-never-final" || one.code == "orders-still-open")
          one.arguments[judge::kOverdueArgument] = std::int64_t{1};
      }
    }
    if (!payments_.faults.empty() && out_.paid_after_faults < terms_.paid_after_faults) {
      doubt("nothing-paid-after-fault",
            {{"count", out_.paid_after_faults}, {"wanted", terms_.paid_after_faults}});
    }
  }

  // The deadline starts anew after each fault, so in a sequence it may never pass. Here the time
  // between all faults counts, unless the node has the payment and only a block is missing.
  void mark_if_overdue(const Order& order, const Word& word, bool is_in_block,
                       std::size_t its_doubts) {
    if (!has_accounts() || !terms_.wait_for_open_us || !word.first_sent_us) return;
    const auto taken = taken_back_us_.find(order.id);
    const std::int64_t from_us =
        std::max(*word.first_sent_us, taken == taken_back_us_.end() ? 0 : taken->second);
    const std::int64_t allowed_us = terms_.paid_within_us.value_or(*terms_.wait_for_open_us);
    if (word.last_status == PaymentStatus::Open && (is_in_block || word.only_refused()) &&
        clock_.counted_us({from_us, word.status_us}) > allowed_us + *terms_.wait_for_open_us)
      stayed_open_ = true;
    const std::optional<Sighting> seen = sighting_of(order);
    if (is_in_block || (seen && (taken == taken_back_us_.end() || seen->seen_us > from_us)) ||
        clock_.fault_free_us({from_us, payments_.end_us}) <= allowed_us)
      return;
    for (std::size_t i = its_doubts; i < out_.doubts.size(); ++i)
      out_.doubts[i].arguments[judge::kOverdueArgument] = std::int64_t{1};
  }

  void weigh_faults() {
    for (const JudgedFault& fault : payments_.faults) {
      if (fault.unproven) out_.doubts.push_back(*fault.unproven);
      last_fault_us_ = std::max(last_fault_us_, fault.at_us);
      for (const std::string& order : fault.taken_back)
        taken_back_us_[order] = std::max(taken_back_us_[order], fault.at_us);
    }
  }

  void weigh_absences() {
    for (const judge::Absence& absence : payments_.absences) {
      const std::int64_t away = absence.back_us.value_or(payments_.end_us) - absence.gone_us;
      last_return_us_ = std::max(last_return_us_, absence.back_us.value_or(payments_.end_us));
      const auto stated = judge::overdue(absence, payments_.end_us);
      if (stated && judge::is_late_by_stalls(absence, payments_.end_us, payments_.deadlines)) {
        out_.doubts.push_back(judge::missed_while_stalled(*stated));
      } else if (stated) {
        out_.findings.push_back({Wrong::NotBackInTime, {}, {}, absence.part, 0, 0, {}, *stated});
      } else if (!absence.back_us) {
        doubt("part-not-back", {{"part", absence.part}, {"away_ms", away / 1000}});
      }
    }
  }

  void found(Wrong rule, const Order& order, const std::vector<Arrival>& arrivals,
             std::initializer_list<judge::Argument> arguments = {}) {
    judge::Finding stated(wrong_name(rule), arguments);
    Amount paid;
    for (const Arrival& arrival : arrivals) {
      paid += arrival.amount;
      stated.causes.push_back(judge::Finding("output", {{"txid", arrival.txid},
                                                        {"vout", arrival.vout},
                                                        {"height", arrival.height},
                                                        {"block", arrival.block}}));
      payments_.chain.add_amount(stated.causes.back(), "sat", "amount", arrival.amount);
    }
    stated.arguments["order"] = order.id;
    stated.arguments["address"] = order.address;
    payments_.chain.add_amount(stated, "asked_sat", "asked", order.amount);
    payments_.chain.add_amount(stated, "paid_sat", "paid", paid);
    out_.findings.push_back(
        {rule, order.id, order.address, {}, order.amount, paid, arrivals, stated});
  }

  OrderState weigh_paid(const Order& order, const Word& word,
                        const std::vector<Arrival>& arrivals) {
    Amount sum;
    std::int64_t newest = 0;
    for (const Arrival& arrival : arrivals) {
      sum += arrival.amount;
      newest = std::max(newest, arrival.height);
    }
    const std::size_t findings_before = out_.findings.size();
    const Amount least = order.amount - terms_.fee_from_amount;
    const std::int64_t times = (sum / least).small().value_or(INT64_MAX);
    if (times >= 2) {
      found(Wrong::PaidTwice, order, arrivals, {{"times", times}});
    } else if (sum < least || sum > order.amount) {
      found(Wrong::OtherAmount, order, arrivals);
    }
    if (word.only_refused()) found(Wrong::RefusedAndPaid, order, arrivals);
    if (word.failed_us) found(Wrong::PaidButReportedFailed, order, arrivals);
    if (word.refused > 0 && !word.only_refused() && !word.promised_us())
      doubt("paid-after-refusal", {{"order", order.id}});
    if (word.attempts == 0) doubt("paid-without-request", {{"order", order.id}});
    if (terms_.asks_status && !word.reported_either()) open_.push_back(order.id);
    const OrderState state = out_.findings.size() > findings_before
                                 ? OrderState::Wrong
                                 : weigh_time(order, word, arrivals);
    const std::int64_t depth = payments_.chain.tip.height - newest + 1;
    if (depth < terms_.confirmations) {
      doubt("too-few-confirmations",
            {{"order", order.id}, {"depth", depth}, {"wanted", terms_.confirmations}});
      return state == OrderState::Paid ? OrderState::Open : state;
    }
    count_payment(word);
    return state;
  }

  void count_payment(const Word& word) {
    ++out_.paid;
    if (word.first_sent_us) out_.paid_requested_us.insert(*word.first_sent_us);
    status_speaks_ = status_speaks_ || word.reported_either();
    if (word.first_sent_us && *word.first_sent_us > last_fault_us_) ++out_.paid_after_faults;
  }

  [[nodiscard]] std::optional<Sighting> sighting_of(const Order& order) const {
    if (!payments_.node || !payments_.node->arrivals.contains(order.id)) return std::nullopt;
    return payments_.node->arrivals.at(order.id);
  }

  // The run asks again at its end, and that answer must not start the deadline anew.
  [[nodiscard]] std::optional<std::int64_t> owed_since_us(const Word& word) const {
    std::optional<std::int64_t> out = word.promised_us();
    if (has_accounts() && out && word.paid_us) keep_earliest(out, *word.paid_us);
    return out;
  }

  // The deadline is for the node to have the payment: when a block follows is up to the run.
  OrderState weigh_time(const Order& order, const Word& word,
                        const std::vector<Arrival>& arrivals) {
    std::optional<std::int64_t> promised = owed_since_us(word);
    if (!has_accounts() || !payments_.node || !terms_.paid_within_us || !promised)
      return OrderState::Paid;
    const Sighting seen = sighting_of(order).value_or(Sighting{0, payments_.end_us});
    // It was paid before the fault that took it back, so only the second payment is timed.
    const auto taken = taken_back_us_.find(order.id);
    if (taken != taken_back_us_.end() && taken->second < seen.seen_us)
      promised = std::max(*promised, taken->second);
    OrderState out = weigh_wait(order, arrivals, *promised, seen);
    const auto lapses = payments_.node->lapses.find(order.id);
    if (lapses == payments_.node->lapses.end()) return out;
    // The deadline starts again when a payment is cancelled.
    for (const auto& [gone_us, back] : lapses->second) {
      if (out == OrderState::Late) break;
      const OrderState again = weigh_wait(order, arrivals, std::max(*promised, gone_us), back);
      if (again != OrderState::Paid) out = again;
    }
    return out;
  }

  OrderState weigh_wait(const Order& order, const std::vector<Arrival>& arrivals,
                        std::int64_t from_us, const Sighting& seen) {
    const std::int64_t allowed_us = *terms_.paid_within_us;
    if (seen.seen_us - from_us <= allowed_us ||
        clock_.wait({from_us, seen.seen_us}, allowed_us).longest_us <= allowed_us)
      return OrderState::Paid;
    const PaymentClock::Wait least = clock_.wait({from_us, seen.absent_us}, allowed_us);
    if (!least.overdue) return OrderState::MaybeLate;
    found(Wrong::Late, order, arrivals,
          {{"waited_ms", least.longest_us / 1000}, {"paid_within_ms", allowed_us / 1000}});
    return OrderState::Late;
  }

  OrderState weigh_unpaid(const Order& order, const Word& word) {
    if (word.attempts == 0) return OrderState::NotSent;
    if (word.reported_failed()) {
      ++out_.failed;
      if (word.only_refused() && !word.paid_us) return OrderState::Refused;  // that came first
      if (!has_accounts() || !word.paid_us || taken_back_us_.contains(order.id))
        return OrderState::Failed;
      found(Wrong::PaidThenReportedFailed, order, {});
      return OrderState::Wrong;
    }
    const std::optional<std::int64_t> promised = owed_since_us(word);
    if (!promised && word.only_refused()) {
      if (word.last_status == PaymentStatus::Open) open_.push_back(order.id);
      ++out_.refused;
      return OrderState::Refused;
    }
    if (!promised && word.refused > 0)
      return unresolved("refused-after-no-answer", {{"order", order.id}});
    if (!promised)
      return unresolved("never-answered", {{"order", order.id}, {"error", word.last_error}});
    return weigh_owed(order, word, std::max(*promised, last_return_us_));
  }

  OrderState weigh_owed(const Order& order, const Word& word, std::int64_t from_us) {
    if (!terms_.paid_within_us) return unresolved("unpaid-without-deadline", {{"order", order.id}});
    const judge::Interval owed{from_us, payments_.end_us};
    const std::int64_t overrun_us = clock_.counted_us(owed) - *terms_.paid_within_us;
    if (overrun_us < 0) {
      return unresolved("unpaid-before-deadline",
                        {{"order", order.id}, {"left_ms", -overrun_us / 1000}});
    }
    if (has_accounts() && (!has_worked_ || payments_.deadlines.is_in_doubt({owed, overrun_us}))) {
      ++out_.unresolved;
      overdue_.push_back(order.id);
      return OrderState::Open;
    }
    found(Wrong::Lost, order, {},
          {{"promise", std::string(word.accepted_us ? "accepted" : "paid")}});
    if (has_accounts() && !first_fault_us(payments_))
      out_.findings.back().stated.causes.emplace_back("lost-without-fault");
    return OrderState::Wrong;
  }

  // It comes first, because it explains the other doubts.
  void doubt_overdue_orders() {
    if (overdue_.empty()) return;
    out_.doubts.insert(
        out_.doubts.begin(),
        has_worked_ ? judge::Finding("unpaid-while-stalled",
                                     {{"count", overdue_.size()}, {"order", overdue_.front()}})
                    : judge::Finding("does-not-work-yet", {{"count", overdue_.size()}}));
  }

  // A fault that comes after an order's deadline does not excuse its failure.
  [[nodiscard]] std::int64_t given_up_us(const Order& order, const Word& word) const {
    if (!terms_.paid_within_us || !word.accepted_us || taken_back_us_.contains(order.id))
      return *word.failed_us;
    return clock_.deadline_us({*word.accepted_us, *word.failed_us}, *terms_.paid_within_us);
  }

  [[nodiscard]] std::optional<judge::Interval> pending_time(const Order& order, const Word& word,
                                                            OrderState state) const {
    if (!word.first_tried_us) return std::nullopt;
    std::optional<std::int64_t> until_us = word.accepted_us;
    if (const std::optional<Sighting> seen = sighting_of(order)) until_us = seen->seen_us;
    if (state == OrderState::Refused) until_us = word.refused_us;
    if (state == OrderState::Failed) until_us = given_up_us(order, word);
    const std::int64_t from_us = *word.first_tried_us;
    return judge::Interval{from_us, std::max(from_us, until_us.value_or(from_us))};
  }

  OrderState unresolved(const char* code, std::initializer_list<judge::Argument> arguments) {
    ++out_.unresolved;
    doubt(code, arguments);
    return OrderState::Open;
  }

  [[nodiscard]] bool has_accounts() const { return terms_.rules >= judge::kClaimRules; }

  const Payments& payments_;
  const Terms& terms_;
  const PaymentClock clock_;
  bool has_worked_ = false;  // faults wait for a payment, even if one of them takes it back
  std::map<std::string, std::int64_t> taken_back_us_;  // by order: the last time
  std::vector<std::string> overdue_;  // unpaid after their deadline, and not shown to be lost
  std::set<Bytes> scripts_;
  std::map<std::string, Word> words_;
  std::int64_t last_fault_us_ = -1, last_return_us_ = 0;
  std::vector<std::string> open_;  // by their status, though the chain or a refusal settles them
  bool status_speaks_ = false;     // of payments that were made
  bool stayed_open_ = false;       // one of `open_`, for longer than a run waits
  Judgement out_;
};

}  // namespace

Result<Bytes> RecordedChain::script_of(const std::string& address) const {
  if (!listing) return bitcoin::order_script(address);
  if (is_listed_name(address)) return listed_script(address);
  return Error{ErrorKind::Corrupt, "not a valid address of a chain driver"};
}

std::string RecordedChain::in_words(const Amount& amount) const {
  return amount.text() + " " + (listing ? listing->driver.chain.unit : "sat");
}

void RecordedChain::add_amount(judge::Finding& finding, const char* sat_name, const char* name,
                               const Amount& amount) const {
  if (const std::optional<std::int64_t> sat = amount.small(); sat && !listing) {
    finding.arguments[sat_name] = *sat;
    return;
  }
  finding.arguments[name] = amount.text();
  finding.arguments["unit"] = listing ? listing->driver.chain.unit : "sat";
}

std::int64_t held_between(const std::vector<MiningHold>& holds, std::int64_t from_us,
                          std::int64_t until_us) {
  std::int64_t sum = 0;
  for (const MiningHold& hold : holds) {
    sum += std::max<std::int64_t>(
        0, std::min(hold.until_us, until_us) - std::max(hold.from_us, from_us));
  }
  return sum;
}

std::optional<std::int64_t> first_fault_us(const Payments& payments) {
  std::optional<std::int64_t> out;
  for (const JudgedFault& fault : payments.faults) {
    if (fault.fired) keep_earliest(out, fault.at_us);
  }
  return out;
}

const char* payment_status_name(PaymentStatus status) {
  constexpr std::array kNames{"paid", "failed", "open"};
  return kNames.at(static_cast<std::size_t>(status));
}

const char* wrong_name(Wrong rule) {
  constexpr std::array kNames{"paid-twice",
                              "lost",
                              "refused-and-paid",
                              "paid-but-told-failed",
                              "other-amount",
                              "not-back-in-time",
                              "paid-then-told-failed",
                              "paid-late"};
  return kNames.at(static_cast<std::size_t>(rule));
}

Judgement judge_payments(const Payments& payments, const Terms& terms) {
  return Judge(payments, terms).judge();
}

}  // namespace roulette::chaos::workload::payments
