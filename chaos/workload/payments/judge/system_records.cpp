// Payments of a system under test from its records: see system_records.h.
#include "chaos/workload/payments/judge/system_records.h"

#include <algorithm>
#include <utility>

#include "chaos/base/files/record_file.h"
#include "chaos/judge/own_system.h"
#include "chaos/judge/record_reader.h"
#include "chaos/record/session_lines.h"
#include "chaos/workload/payments/chain_control.h"
#include "chaos/workload/payments/customers/customer_checks.h"
#include "chaos/workload/payments/judge/listed_chain.h"
#include "chaos/workload/payments/judge/payment_files.h"
#include "common/bitcoin/transaction.h"

namespace roulette::chaos::workload::payments {
namespace {

std::optional<PaymentStatus> payment_status_named(std::string_view name) {
  for (const PaymentStatus reported : kPaymentStatuses) {
    if (name == payment_status_name(reported)) return reported;
  }
  return std::nullopt;
}

void read_hold(judge::Fields& fields, std::vector<MiningHold>& holds) {
  const auto line = fields.read<HoldLine>();
  const MiningHold hold{line.from_us, line.until_us, line.from_height, line.until_height};
  if (hold.from_us < (holds.empty() ? 0 : holds.back().until_us) || hold.until_us < hold.from_us ||
      hold.from_height < 0 || hold.until_height < 0)
    return fields.fail("holds are not in the order of time");
  holds.push_back(hold);
}

// False for a line that a chain of any kind has. The driver's line comes first.
bool read_listed_line(judge::Fields& fields, const std::string& record, ChainListing& out,
                      std::vector<std::uint32_t>& lines) {
  const bool has_driver = !out.driver.chain.network.empty();
  if (has_driver == (record == DriverLine::kKind) || record == BlockLine::kKind) {
    fields.fail("'" + record + "' may not stand here");
  } else if (record == DriverLine::kKind) {
    out.driver = fields.read<DriverLine>();
  } else if (record == ListedBlock::kKind) {
    lines.push_back(fields.at().line);
    out.blocks.push_back(fields.read<ListedBlock>());
  } else if (record == BalanceLine::kKind) {
    out.balances.push_back(fields.read<BalanceLine>());
  } else if (record == kDroppedKind) {
    out.dropped.emplace_back(fields.read<UnminedLine>().txid);
  } else {
    return false;
  }
  return true;
}

void read_blocks(const std::string& run_dir, SystemHistory& history, Payments& out) {
  int starts = 0, tips = 0;
  const auto point = [](judge::Fields& fields) {
    const auto line = fields.read<ChainPointLine>();
    return ChainPoint{line.height, bitcoin::txid_from_hex(line.hash).value_or(Hash32{})};
  };
  judge::read_counted_file(
      run_dir, kBlocksRecord, history,
      [&](judge::Fields& fields, const std::string& record, std::int64_t t_us) {
        const bool in_order =
            record == ChainPointLine::kStart ? starts == 0 : starts == 1 && tips == 0;
        if (!in_order) return fields.fail("'" + record + "' may not stand here");
        if (record == ChainPointLine::kStart) {
          ++starts;
          out.chain.start = point(fields);
        } else if (out.chain.listing &&
                   read_listed_line(fields, record, *out.chain.listing, out.chain.lines)) {
          return;
        } else if (record == BlockLine::kKind) {
          out.chain.lines.push_back(fields.at().line);
          out.chain.blocks.push_back(from_hex(fields.read<BlockLine>().hex).value_or(Bytes{}));
        } else if (record == UnminedLine::kKind) {
          out.chain.unmined.emplace_back(fields.read<UnminedLine>().txid);
        } else if (record == HoldLine::kKind) {
          read_hold(fields, out.chain.holds);
        } else if (record == ChainPointLine::kTip) {
          ++tips;
          out.chain.tip = point(fields);
          out.end_us = t_us;
        } else {
          fields.fail("unknown record '" + record + "'");
        }
      });
  judge::Source& source = history.sources.back();
  if (source.complete() && (starts != 1 || tips != 1))
    judge::note_defect(source, 0, "not one start and tip");
}

void read_statuses(const std::string& run_dir, SystemHistory& history, Payments& out) {
  judge::read_counted_file(
      run_dir, kStatusesRecord, history,
      [&](judge::Fields& fields, const std::string& record, std::int64_t t_us) {
        const auto line = fields.read<PaymentStatusLine>();
        const auto reported = payment_status_named(line.reported);
        if (record != PaymentStatusLine::kKind || !reported)
          return fields.fail("no state of a payment");
        out.statuses.push_back({std::string(line.key), *reported, t_us});
      });
}

void read_arrival(judge::Fields& fields, NodeFacts& out) {
  const auto line = fields.read<ArrivalLine>();
  if (line.seen_us < line.absent_us) return fields.fail("it was absent after it was seen");
  if (!out.arrivals.emplace(line.key, Sighting{line.absent_us, line.seen_us}).second)
    fields.fail("a second arrival for this order");
}

void read_lapse(judge::Fields& fields, NodeFacts& out) {
  const auto line = fields.read<LapseLine>();
  if (line.absent_us < line.gone_us || line.seen_us < line.absent_us)
    return fields.fail("its times are not in order");
  out.lapses[std::string(line.key)].push_back({line.gone_us, {line.absent_us, line.seen_us}});
}

void read_transaction(judge::Fields& fields, NodeFacts& out) {
  auto line = fields.read<TransactionLine>();
  if (!bitcoin::is_money(line.spent_sat.value_or(0)))
    return fields.fail("'spent_sat' is not an amount");
  TransactionFacts facts{line.seen_us, line.spent_sat, line.from_wallet, std::move(line.own),
                         std::move(line.declared)};
  if (!out.transactions.emplace(line.txid, std::move(facts)).second)
    fields.fail("a second line for this transaction");
}

void read_earlier_order(judge::Fields& fields, const RecordedChain& chain, NodeFacts& out) {
  out.earlier.push_back(fields.read<EarlierOrder>());
  if (out.earlier.back().run.empty() || !chain.script_of(out.earlier.back().address))
    fields.fail("an earlier order without its run or address");
}

void read_usual_coins(judge::Fields& fields, NodeFacts& out) {
  if (out.usual) return fields.fail("a second line of what is usual");
  out.usual = fields.read<UsualCoins>();
  if (!bitcoin::is_money(out.usual->fee_rate.value_or(0))) fields.fail("'fee_rate' is not a rate");
}

void read_node_answer(judge::Fields& fields, NodeFacts& out) {
  const auto line = fields.read<NodeAnswerLine>();
  if (line.answered_us < line.asked_us) return fields.fail("an answer before its question");
  out.replies.answers.push_back({line.asked_us, line.answered_us});
}

void read_node_silence(judge::Fields& fields, NodeFacts& out) {
  const auto line = fields.read<NodeSilenceLine>();
  if (line.to_us < line.from_us) return fields.fail("a silence that ends before it begins");
  out.replies.silences.push_back({line.from_us, line.to_us});
}

void read_node_fact(judge::Fields& fields, const std::string& record, const RecordedChain& chain,
                    NodeFacts& out) {
  if (record == ArrivalLine::kKind) return read_arrival(fields, out);
  if (record == LapseLine::kKind) return read_lapse(fields, out);
  if (record == TransactionLine::kKind) return read_transaction(fields, out);
  if (record == EarlierOrder::kKind) return read_earlier_order(fields, chain, out);
  if (record == NodeAnswerLine::kKind) return read_node_answer(fields, out);
  if (record == NodeSilenceLine::kKind) return read_node_silence(fields, out);
  if (record == UsualCoins::kKind) return read_usual_coins(fields, out);
  if (record == EarlierSignature::kKind)
    return out.earlier_signatures.push_back(fields.read<EarlierSignature>());
  if (record == ForgottenLine::kKind) {
    out.forgotten.emplace(fields.read<ForgottenLine>().key);
    return;
  }
  if (record != ComparedLine::kKind) return fields.fail("unknown record '" + record + "'");
  out.earlier_compared = fields.read<ComparedLine>().orders;
}

void read_node_facts(const std::string& run_dir, SystemHistory& history, Payments& out) {
  if (history.folder_version < judge::FolderVersion::WithNodeFacts && !out.chain.listing &&
      !files::record_exists(run_dir + "/" + kPaymentsRecord.path))
    return;
  NodeFacts& node = out.node.emplace();
  judge::read_counted_file(run_dir, kPaymentsRecord, history,
                           [&](judge::Fields& fields, const std::string& record, std::int64_t) {
                             read_node_fact(fields, record, out.chain, node);
                           });
}

// Only the quorum's rules look at its lines (chaos/judge/quorum_claims.h).
void list_sessions(const std::string& run_dir, SystemHistory& history) {
  if (!history.plan().quorum || !files::record_exists(run_dir + "/" + record::kSessionsRecord.path))
    return;
  judge::read_counted_file(
      run_dir, record::kSessionsRecord, history,
      [](judge::Fields& /*fields*/, const std::string& /*record*/, std::int64_t /*t_us*/) {});
}

void take_operations(const SystemHistory& history, Payments& out) {
  scratch::Index<scratch::Text, const judge::RecordedKey*> orders;
  for (const judge::RecordedKey& key : history.keys) {
    // An amount that does not parse is too small to be judged.
    const auto& listed = history.listed_amounts;
    out.orders.push_back({key.key, key.address,
                          listed ? Amount::parse(listed->at(key.key)).value_or(0) : key.amount_sat,
                          key.account});
    orders.emplace(key.key, &key);
  }
  for (const judge::RecordedOperation& op : history.operations) {
    if (op.get()) {
      if (const auto reported = payment_status_named(op.state))
        out.statuses.push_back({op.key, *reported, op.answered_us});
      else if (!op.state.empty())
        out.defects.push_back(judge::Finding("state-unknown", {{"at", history.ref(op.answer_at)}}));
      continue;
    }
    const judge::RecordedKey& order = *orders.at(op.key);  // a record that has none is refused
    if (op.address != order.address || op.amount_sat != order.amount_sat)
      out.defects.push_back(judge::Finding("request-differs", {{"at", history.ref(op.at)}}));
    out.attempts.push_back({op.key, outcome_of(op, history.plan().payment), op.invoked_us,
                            op.answered_us, op.answered ? op.problem : op.error, op.coordinator});
  }
}

void take_broadcasts(const SystemHistory& history, Payments& out) {
  if (out.chain.listing) return;
  for (const judge::TapSeen& seen : history.taps) {
    out.unread_broadcasts += seen.transactions_omitted ? 1 : 0;
    for (const scratch::Text hex : seen.transactions) {
      Result<ChainTransaction> tx = transaction_of(hex);
      out.unread_broadcasts += tx ? 0 : 1;
      if (!tx) continue;
      tx->line = seen.at.line;
      tx->spends = {};
      out.broadcasts.push_back(std::move(*tx));
    }
  }
}

std::optional<judge::Finding> why_not(const judge::FaultRecord& fault) {
  std::optional<judge::Finding> cause = judge::Finding("reason-recorded", {{"why", fault.why_not}});
  if (fault.why_not.empty()) cause = judge::Finding("reason-not-recorded");
  if (fault.fired) cause = fault.defect;
  if (!cause) return std::nullopt;
  return judge::about(fault, "fault-did-not-happen").because(*cause);
}

}  // namespace

void read_system(const std::string& run_dir, SystemHistory& history) {
  Payments& out = history.payments;
  const std::vector<std::string> endpoints = experiment::endpoint_names(history.plan().payment);
  if (history.plan().chain.driver) {
    history.listed_amounts.emplace();
    out.chain.listing.emplace();
  }
  judge::read_client(run_dir, {endpoints.begin(), endpoints.end()}, history);
  judge::read_faults(run_dir, history);
  judge::read_events(run_dir, history, history.events);
  read_blocks(run_dir, history, out);
  read_statuses(run_dir, history, out);
  read_node_facts(run_dir, history, out);
  list_sessions(run_dir, history);
  read_customers(run_dir, history);
  judge::read_taps(run_dir, history);
  judge::read_part_records(run_dir, history);
  take_operations(history, out);
  take_broadcasts(history, out);
  out.deadlines = judge::Deadlines(history);
  std::ranges::stable_sort(out.statuses, {}, &StatusAnswer::at_us);
  for (const judge::Source& source : history.sources) {
    if (!source.present) out.defects.push_back(source.first_defect());
    out.defects.insert(out.defects.end(), source.defects.begin(), source.defects.end());
  }
  if (!out.chain.listing || !out.defects.empty()) return;
  if (const std::optional<judge::Finding> defect = listing_defect(out))
    out.defects.push_back(*defect);
}

void take_faults(SystemHistory& history) {
  for (const judge::FaultRecord& fault : history.faults) {
    if (judge::is_waived(history, fault)) continue;
    JudgedFault judged{why_not(fault), fault.sent_us, fault.fired,
                       fault.fired && judge::stays_down(fault)};
    if (fault.fired && takes_payments_back(fault.signal))
      judged.taken_back = fault.seen.list(kSeenOrders);
    history.payments.faults.push_back(std::move(judged));
  }
  history.payments.absences = judge::absences_of(history);
}

AttemptOutcome outcome_of(const judge::RecordedOperation& op, const PaymentPlan& plan) {
  if (op.not_sent) return AttemptOutcome::NotSent;
  if (!op.answered) return AttemptOutcome::Unanswered;
  // The body is not recorded, only what the client made of it.
  if (op.outcome == "accepted") return AttemptOutcome::Accepted;
  if (!op.outcome.empty())
    return op.outcome == "refused" ? AttemptOutcome::Refused : AttemptOutcome::Unanswered;
  if (plan.accepted.contains(op.status)) return AttemptOutcome::Accepted;
  return plan.refused.contains(op.status) ? AttemptOutcome::Refused : AttemptOutcome::Unanswered;
}

judge::PaymentProgress service_progress(const SystemHistory& history) {
  judge::PaymentProgress out;
  out.reply = [&history](const judge::RecordedOperation& op) {
    const AttemptOutcome outcome = outcome_of(op, history.plan().payment);
    const bool accepted = outcome == AttemptOutcome::Accepted,
               refused = outcome == AttemptOutcome::Refused;
    return judge::RecordedReply{accepted, refused, !accepted && !refused, "promised"};
  };
  for (const judge::RecordedOperation& op : history.operations) {
    if (op.get() || outcome_of(op, history.plan().payment) != AttemptOutcome::Accepted) continue;
    const auto known = out.done_us.emplace(op.key, op.answered_us).first;
    known->second = std::min(known->second, op.answered_us);
  }
  return out;
}

judge::PaymentProgress broadcast_progress(const SystemHistory& history) {
  judge::PaymentProgress accepted = service_progress(history);
  if (!history.payments.node) return accepted;
  judge::PaymentProgress out;
  out.reply = accepted.reply;
  for (const auto& [id, arrival] : history.payments.node->arrivals)
    out.done_us.emplace(scratch::Text(id), arrival.seen_us);
  return out;
}

}  // namespace roulette::chaos::workload::payments
