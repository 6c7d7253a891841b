// See customer_checks.h.
#include "chaos/workload/payments/customers/customer_checks.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "chaos/judge/own_system.h"
#include "chaos/judge/record_reader.h"
#include "chaos/workload/payments/judge/system_records.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::payments {
namespace {

void read_customer_line(judge::Fields& fields, const std::string& record, CustomerRecords& out) {
  if (record == OpeningLine::kKind) {
    const auto line = fields.read<OpeningLine>();
    if (!out.openings.emplace(line.id, line).second) fields.fail("a second opening balance");
  } else if (record == ClosingLine::kKind) {
    const auto line = fields.read<ClosingLine>();
    if (!out.openings.contains(line.id) || !out.closings.emplace(line.id, line).second)
      fields.fail("a closing balance that follows no opening one");
  } else if (record == ClosingLine::kInterim) {
    const auto line = fields.read<ClosingLine>();
    std::vector<ClosingLine>& own = out.interim[line.id];
    if (!out.openings.contains(line.id) || !line.reading.balance ||
        (!own.empty() && own.back().asked_us > line.asked_us))
      return fields.fail("an interim balance that is missing, or out of order");
    own.push_back(line);
  } else {
    fields.fail("unknown record '" + record + "'");
  }
}

}  // namespace

void read_customers(const std::string& run_dir, SystemHistory& history) {
  if (!history.plan().payment.customers) return;
  const auto records = std::make_shared<CustomerRecords>();
  history.customers = records;
  judge::read_counted_file(run_dir, kCustomersRecord, history,
                           [&](judge::Fields& fields, const std::string& record, std::int64_t) {
                             read_customer_line(fields, record, *records);
                           });
  judge::Source& source = history.sources.back();
  for (const judge::RecordedKey& key : history.keys) {
    if (source.complete() && !records->openings.contains(key.account.str()))
      return judge::note_defect(source, 0, "no opening balance for order " + key.key.str());
  }
}

std::optional<CustomerAccount> judge_customers(const SystemHistory& history, PaymentFacts& facts) {
  const auto& plan = history.plan().payment.customers;
  if (!plan || facts.orders.empty()) return std::nullopt;
  CustomerAccount account = judge_customers(history.payments, *history.customers, *plan);
  for (OrderFacts& order : facts.orders) {
    if (account.provoked.contains(order.order->id)) order.pending.reset();
  }
  return account;
}

void state_customers(const SystemHistory& history, CustomerAccount account,
                     judge::Assessment& out) {
  std::string words;
  const auto note_harm = [&](const judge::Claim& claim, const char* noun, const char* headline,
                             const char* harm) {
    if (claim.violation_count == 0) return;
    const std::string count = counted(claim.violation_count, noun);
    words += "; " + count + headline;
    out.verdict.harm += (out.verdict.harm.empty() ? "" : "; ") + count + harm;
  };
  note_harm(account.balances, "balance", " NOT MATCHING THE CHAIN", " did not match the chain");
  note_harm(account.overdrafts, "customer", " OVERDRAWN", " withdrew more than the balance");
  if (account.balances.state() == judge::ClaimState::Shown) {
    const bool was_watched = !history.customers->interim.empty();
    words.insert(0, was_watched ? "; balances match" : "; final balances match");
  }
  if (!account.provoked.empty())
    words += "; " + counted(account.provoked.size(), "overdraft") + " declined";
  for (judge::Claim* claim : {&account.balances, &account.overdrafts}) {
    // An exploration takes one without a name for damage that an earlier run has left.
    for (judge::Finding& violation : claim->violations) {
      if (!violation.arguments.contains("left")) violation.invariant = claim->id;
    }
    out.state(std::move(*claim));
  }
  out.outcome += words;
}

}  // namespace roulette::chaos::workload::payments
