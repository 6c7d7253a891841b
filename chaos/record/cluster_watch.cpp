// Violations that the built-in cluster's logs show at once: see line_check.h.
#include "chaos/record/growing_file.h"
#include "chaos/record/line_check.h"
#include "chaos/record/recent_values.h"
#include "common/bitcoin/address.h"
#include "common/bitcoin/transaction.h"

namespace roulette::chaos::record {
namespace {

class ClusterCheck {
 public:
  void operator()(std::string_view line, const Raise& raise) {
    const std::string_view event = text_field(line, "event");
    if (event == "share_released") return take_share(line, raise);
    if (event == "broadcast") return take_broadcast(line, raise);
    if (event == "blamed") return take_blame(line, raise);
    if (event == "checkpoint" || event == "diverged") {
      const std::string index = std::to_string(number_field(line, "index"));
      if (event == "diverged" || !digests_.agrees(index, text_field(line, "digest")))
        raise({"replicas-diverged", "the ledger replicas differ at log index " + index});
    }
    if (event.empty() && text_field(line, "type") == "key")
      orders_.agrees(text_field(line, "address"), "");
  }

 private:
  // No signer of a run is made to cheat. The coordinator signs again without this one, so the
  // payment succeeds and no invariant shows the defect.
  static void take_blame(std::string_view line, const Raise& raise) {
    raise({"invalid-share", std::string(text_field(line, "signer")) + " sent " +
                                std::string(text_field(line, "why")) + " in session " +
                                std::string(text_field(line, "session_digest"))});
  }

  void take_share(std::string_view line, const Raise& raise) {
    check_withdrawal(line, raise);
    const std::string signer(text_field(line, "process"));
    std::size_t input = 0;
    for (const std::string_view nonce : list_field(line, "nonces")) {
      const std::string use =
          signer + std::string(text_field(line, "session_digest")) + std::to_string(input++);
      if (!nonces_.agrees(nonce, use))
        raise({"nonce-reused", signer + " signed again with nonce " + std::string(nonce)});
    }
  }

  void check_withdrawal(std::string_view line, const Raise& raise) {
    const std::string id(text_field(line, "withdrawal_id"));
    if (!withdrawals_.agrees(id, text_field(line, "txid")))
      raise({"conflicting-signature", "withdrawal " + id + " was signed into two transactions"});
  }

  void take_broadcast(std::string_view line, const Raise& raise) {
    check_withdrawal(line, raise);
    const std::string txid(text_field(line, "txid"));
    const auto transaction = bitcoin::parse_transaction_hex(text_field(line, "hex"));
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

  RecentValues orders_, payees_, withdrawals_, coins_, nonces_, digests_;
};

}  // namespace

LineCheck cluster_check() {
  return ClusterCheck();
}

}  // namespace roulette::chaos::record
