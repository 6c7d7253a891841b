// Writing the records of a system under test: see recorder.h.
#include "chaos/workload/payments/recorder.h"

#include <utility>

#include "chaos/record/record_writer.h"
#include "chaos/workload/payments/judge/payment_files.h"
#include "common/bitcoin/transaction.h"

namespace roulette::chaos::workload::payments {
namespace {

void write_node_facts(record::RecordWriter& payments, std::int64_t at_us, const NodeFacts& node) {
  for (const auto& [order, seen] : node.arrivals)
    payments.write(ArrivalLine::kKind, at_us, ArrivalLine{order, seen.absent_us, seen.seen_us});
  for (const auto& [txid, facts] : node.transactions) {
    payments.write(TransactionLine::kKind, at_us,
                   TransactionLine{txid, facts.seen_us, facts.spent_sat, facts.from_wallet,
                                   facts.own, facts.declared});
  }
  for (const judge::Interval& time : node.replies.answers)
    payments.write(NodeAnswerLine::kKind, at_us, NodeAnswerLine{time.from, time.to});
  for (const judge::Interval& time : node.replies.silences)
    payments.write(NodeSilenceLine::kKind, at_us, NodeSilenceLine{time.from, time.to});
  for (const std::string& order : node.forgotten)
    payments.write(ForgottenLine::kKind, at_us, ForgottenLine{order});
  if (node.earlier_compared > 0)
    payments.write(ComparedLine::kKind, at_us, ComparedLine{node.earlier_compared});
  for (const EarlierOrder& order : node.earlier)
    payments.write(EarlierOrder::kKind, at_us, EarlierOrder(order));
  for (const auto& [order, lapses] : node.lapses) {
    for (const auto& [gone_us, back] : lapses) {
      payments.write(LapseLine::kKind, at_us,
                     LapseLine{order, gone_us, back.absent_us, back.seen_us});
    }
  }
  if (node.usual) payments.write(UsualCoins::kKind, at_us, UsualCoins(*node.usual));
  for (const EarlierSignature& signature : node.earlier_signatures)
    payments.write(EarlierSignature::kKind, at_us, EarlierSignature(signature));
}

void write_listing(record::RecordWriter& blocks, std::int64_t at_us, const ChainListing& listing) {
  blocks.write(DriverLine::kKind, at_us, DriverLine(listing.driver));
  for (const ListedBlock& block : listing.blocks)
    blocks.write(ListedBlock::kKind, at_us, ListedBlock(block));
  for (const BalanceLine& balance : listing.balances)
    blocks.write(BalanceLine::kKind, at_us, BalanceLine(balance));
  for (const std::string& txid : listing.dropped)
    blocks.write(kDroppedKind, at_us, UnminedLine{txid});
}

}  // namespace

void write_point(record::RecordWriter& file, std::string_view kind, std::int64_t at_us,
                 const ChainPoint& point) {
  file.write(kind, at_us, ChainPointLine{bitcoin::txid_to_hex(point.hash), point.height});
}

struct Recorder::State {
  record::RecordWriter blocks, statuses, payments, taps;
};

Recorder::Recorder(std::unique_ptr<State> state) : state_(std::move(state)) {}
Recorder::~Recorder() = default;

Result<std::unique_ptr<Recorder>> Recorder::create(const std::string& run_dir) {
  auto state = std::make_unique<State>();
  const std::pair<record::RecordWriter*, const record::RecordFile*> files[] = {
      {&state->blocks, &kBlocksRecord},
      {&state->statuses, &kStatusesRecord},
      {&state->payments, &kPaymentsRecord},
      {&state->taps, &record::kTapsRecord}};
  for (const auto& [file, kind] : files) {
    if (const Status made = file->create(run_dir, *kind); !made) return made.error();
  }
  return std::unique_ptr<Recorder>(new Recorder(std::move(state)));
}

void Recorder::status(const StatusAnswer& answer) {
  state_->statuses.write(PaymentStatusLine::kKind, answer.at_us,
                         PaymentStatusLine{answer.order, payment_status_name(answer.reported)});
}

void Recorder::message(const record::TapMessage& message) {
  record::write_tap_message(state_->taps, message);
}

Status Recorder::close(const RecordedChain& chain, const NodeFacts& node, std::int64_t at_us) {
  record::RecordWriter& blocks = state_->blocks;
  write_point(blocks, ChainPointLine::kStart, at_us, chain.start);
  if (chain.listing) write_listing(blocks, at_us, *chain.listing);
  for (const Bytes& raw : chain.blocks)
    blocks.write(BlockLine::kKind, at_us, BlockLine{to_hex(raw)});
  for (const std::string& txid : chain.unmined)
    blocks.write(UnminedLine::kKind, at_us, UnminedLine{txid});
  for (const MiningHold& hold : chain.holds) {
    blocks.write(HoldLine::kKind, at_us,
                 HoldLine{hold.from_us, hold.until_us, hold.from_height, hold.until_height});
  }
  write_point(blocks, ChainPointLine::kTip, at_us, chain.tip);
  write_node_facts(state_->payments, at_us, node);
  Status first;
  for (record::RecordWriter* file :
       {&blocks, &state_->statuses, &state_->payments, &state_->taps}) {
    const Status ended = file->end(at_us);
    if (first && !ended) first = ended;
  }
  return first;
}

}  // namespace roulette::chaos::workload::payments
