// The headline and the summary of a payment run. See system_records.h. It judges nothing.
#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include "chaos/workload/payments/judge/system_records.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::payments {
namespace {

// What the headline, the summary and a timeline call a violation.
struct Breach {
  const char *code, *headline, *harm, *title;
};
constexpr Breach kBreaches[] = {
    {"paid-twice", "PAID TWICE", "made twice", "paid more than once"},
    {"lost", "LOST", "accepted and never made", "accepted and never paid"},
    {"refused-and-paid", "REFUSED AND PAID", "refused but made", "refused but paid"},
    {"paid-but-told-failed", "PAID BUT TOLD FAILED", "made but reported as failed",
     "paid but reported as failed"},
    {"paid-then-told-failed", "TOLD PAID AND THEN FAILED",
     "reported as paid, then as failed, and never made", "reported as paid, then as failed"},
    {"other-amount", "OF ANOTHER AMOUNT", "made with another amount", "paid a wrong amount"},
    {"other-asset", "IN ANOTHER ASSET", "made in another asset", "paid in a wrong asset"},
    {"not-back-in-time", "NOT BACK IN TIME", nullptr, "did not recover in time"},
    {"paid-late", "PAID LATE", "made late", "paid late"}};

// The states that no violation is about.
constexpr std::pair<OrderState, const char*> kStateWords[] = {
    {OrderState::Paid, "paid"},
    {OrderState::MaybeLate, "paid but perhaps late"},
    {OrderState::Refused, "refused"},
    {OrderState::Failed, "given up by the service"},
    {OrderState::NotSent, "never delivered"},
    {OrderState::Open, "still open"}};

class Headline {
 public:
  Headline(const PaymentFacts& facts, const std::vector<judge::RuleResult>& results,
           judge::Assessment& out)
      : facts_(facts), results_(results), out_(out) {}

  void write() {
    const bool has_breach = add_orders();
    add_states();
    add_coins();
    if (const std::uint64_t count = claim("earlier-orders-settled").violation_count) {
      add(counted(count, "payment"), " NOT OWED TO ORDERS OF EARLIER RUNS",
          " went to orders of earlier runs that were already settled");
    }
    if (const std::uint64_t count = claim("nonce-unique").violation_count) {
      add(counted(count, "signature"), " WITH A REUSED NONCE",
          " reused a nonce, which can reveal the wallet's key");
    }
    if (!has_breach && !facts_.terms.asks_status)
      out_.outcome += "; later retries were not observed (the file has no `status`)";
  }

 private:
  [[nodiscard]] const judge::Claim& claim(std::string_view id) const {
    static const judge::Claim kNotMade{};
    const auto found =
        std::ranges::find_if(results_, [&](auto& one) { return one.claim.id == id; });
    return found == results_.end() ? kNotMade : found->claim;
  }

  void add(const std::string& what, const char* headline, const char* harm) {
    out_.outcome += "; " + what + headline;
    out_.verdict.harm += (out_.verdict.harm.empty() ? "" : "; ") + what + harm;
  }

  // Returns whether there is a breach.
  bool add_orders() {
    std::map<std::string, std::uint64_t> counts;
    for (const judge::RuleResult& result : results_) {
      for (const judge::Finding& one : result.claim.violations) {
        if (timeline_title(one.code) != nullptr) ++counts[one.code];
      }
    }
    const bool has_breach = !counts.empty();
    const auto clause = [&](const Breach& breach, const std::string& good = "") {
      if (counts[breach.code] > 0)
        return std::to_string(counts[breach.code]) + " " + breach.headline;
      return !has_breach && !facts_.doubts.empty() ? "not shown that " + good : good;
    };
    const std::size_t orders = facts_.payments.orders.size();
    out_.outcome = counted(orders, "payment") + ": " + clause(kBreaches[1], "none was lost") +
                   ", " + clause(kBreaches[0], "none was paid twice");
    for (const Breach& other : std::span(kBreaches).subspan(2)) {
      if (counts[other.code] > 0) out_.outcome += ", " + clause(other);
    }
    for (const Breach& breach : kBreaches) {
      if (breach.harm != nullptr)
        judge::note_harm(counts[breach.code], orders, breach.harm, out_.verdict);
    }
    return has_breach;
  }

  // "; 15 paid, 91 refused"
  void add_states() {
    const char* separator = "; ";
    for (const auto& [state, words] : kStateWords) {
      if (const auto count = std::ranges::count(facts_.orders, state, &OrderFacts::state))
        out_.outcome += std::exchange(separator, ", ") + std::to_string(count) + " " + words;
    }
  }

  void add_coins() {
    const bool is_listed = facts_.payments.chain.listing.has_value();
    const judge::Claim &outputs = claim("outputs-accounted"), &fees = claim("fees-bounded");
    if (outputs.violations.empty()) {
      if (!outputs.doubts.empty()) out_.outcome += "; UNEXPLAINED OUTPUTS";
    } else if (is_listed) {
      add(counted(outputs.violation_count, "transfer"), " PAID TO STRANGERS", " went to strangers");
    } else {
      std::int64_t sat = 0;
      for (const judge::Finding& one : outputs.violations)
        sat += std::get<std::int64_t>(one.arguments.at("sat"));
      add(std::to_string(sat) + " sat", " PAID TO STRANGERS", " were paid to strangers");
    }
    if (!fees.violations.empty())
      add(counted(fees.violation_count, "fee"), " ABOVE THE BOUND", " exceeded the bound");
    else if (!fees.doubts.empty())
      out_.outcome += "; UNEXPLAINED FEES";
    std::vector<std::string> unchecked;
    if (outputs.state() == judge::ClaimState::Waived)
      unchecked.emplace_back(is_listed ? "other transfers" : "change");
    if (fees.state() == judge::ClaimState::Waived) unchecked.emplace_back("fees");
    if (!unchecked.empty()) out_.outcome += "; " + joined(unchecked, " and ") + " not checked";
  }

  const PaymentFacts& facts_;
  const std::vector<judge::RuleResult>& results_;
  judge::Assessment& out_;
};

}  // namespace

const char* timeline_title(const std::string& code) {
  const auto* found = std::ranges::find_if(kBreaches, [&](auto& one) { return code == one.code; });
  return found == std::end(kBreaches) ? nullptr : found->title;
}

void describe_outcome(const PaymentFacts& facts, const std::vector<judge::RuleResult>& results,
                      judge::Assessment& out) {
  Headline(facts, results, out).write();
}

}  // namespace roulette::chaos::workload::payments
