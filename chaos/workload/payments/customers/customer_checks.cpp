// See customer_checks.h.
#include "chaos/workload/payments/customers/customer_checks.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "chaos/judge/own_system.h"
#include "chaos/judge/record_reader.h"
#include "chaos/workload/payments/customers/balance_rules.h"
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

std::string check_customers(const SystemHistory& history, Judgement& judged,
                            judge::Assessment& out) {
  if (!history.customers || judged.accounts.empty()) return "";
  const Payments& payments = history.payments;
  CustomerAccount account =
      judge_customers(payments, *history.customers, *history.plan().payment.customers);
  for (std::size_t i = 0; i < payments.orders.size(); ++i) {
    if (account.provoked.contains(payments.orders[i].id)) judged.accounts[i].pending.reset();
  }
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
  return words;
}

}  // namespace roulette::chaos::workload::payments
