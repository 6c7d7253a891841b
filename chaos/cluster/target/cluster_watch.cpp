// See cluster_watch.h.
#include "chaos/cluster/target/cluster_watch.h"

#include <memory>

#include "chaos/record/event_lines.h"
#include "chaos/record/history_lines.h"
#include "chaos/record/payment_lines.h"
#include "chaos/record/recent_values.h"
#include "chaos/record/tolerant_reader.h"
#include "common/bitcoin/address.h"
#include "common/bitcoin/transaction.h"

namespace roulette::chaos::cluster {
namespace {

class ClusterCheck {
 public:
  void operator()(std::string_view text, const record::Raise& raise) {
    record::FieldReader line = parser_->parse(text);
    const std::string_view event = line.read<record::EventPrefix>().event;
    if (event == "share_released") return take_share(line, raise);
    if (event == "broadcast") return take_broadcast(line, raise);
    if (event == "blamed") return take_blame(line, raise);
    if (event == "checkpoint" || event == "diverged") {
      const std::string index = std::to_string(line.integer("index"));
      if (event == "diverged" || !digests_.agrees(index, line.text("digest")))
        raise({"replicas-diverged", "the ledger replicas differ at log index " + index});
    }
    if (event.empty() && record::history_type(line) == record::KeyLine::kType)
      orders_.agrees(line.read<record::PaymentPayload>().address, "");
  }

 private:
  // No signer of a run is made to cheat. The coordinator signs again without this one, so the
  // payment succeeds and no invariant shows the defect.
  static void take_blame(record::FieldReader& line, const record::Raise& raise) {
    raise({"invalid-share", line.text("signer") + " sent " + line.text("why") + " in session " +
                                line.text("session_digest")});
  }

  void take_share(record::FieldReader& line, const record::Raise& raise) {
    check_withdrawal(line, raise);
    const std::string signer(line.text("process"));
    std::size_t input = 0;
    for (const std::string_view nonce : line.text_list("nonces")) {
      const std::string use = signer + line.text("session_digest") + std::to_string(input++);
      if (!nonces_.agrees(nonce, use))
        raise({"nonce-reused", signer + " signed again with nonce " + std::string(nonce)});
    }
  }

  void check_withdrawal(record::FieldReader& line, const record::Raise& raise) {
    const std::string id(line.text("withdrawal_id"));
    if (!withdrawals_.agrees(id, line.text("txid")))
      raise({"conflicting-signature", "withdrawal " + id + " was signed into two transactions"});
  }

  void take_broadcast(record::FieldReader& line, const record::Raise& raise) {
    check_withdrawal(line, raise);
    const std::string txid(line.text("txid"));
    const auto transaction = bitcoin::parse_transaction_hex(line.text("hex"));
    if (!transaction) return raise({"invalid-signature", "transaction " + txid + " is malformed"});
    for (const auto& input : transaction->inputs) {
      const std::string coin = bitcoin::to_text(input.outpoint);
      if (!coins_.agrees(coin, txid))
        raise({"conflicting-signature", "coin " + coin + " was signed into two transactions"});
      if (input.witness.empty())
        raise({"invalid-signature", "transaction " + txid + " has an input without a signature"});
    }
    for (const bitcoin::TxOut& output : transaction->outputs) {
      const auto address = bitcoin::address_from_script(output.script);
      if (address && !payees_.agrees(*address, txid) && orders_.contains(*address))
        raise({"wrong-payment", "transaction " + txid + " pays " + *address + " a second time"});
    }
  }

  std::shared_ptr<record::LineParser> parser_ =
      std::make_shared<record::LineParser>();  // a LineCheck is copyable
  record::RecentValues orders_, payees_, withdrawals_, coins_, nonces_, digests_;
};

}  // namespace

record::LineCheck cluster_check() {
  return ClusterCheck();
}

}  // namespace roulette::chaos::cluster
