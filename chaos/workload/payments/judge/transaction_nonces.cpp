// `nonce-unique` for payments: the signatures of every transaction in a block or at a tap.
//
// Invariant: it needs no prevouts. A nonce k fixes r (the x of kG), and with the key and the signed
// hash it fixes s, up to its sign. Two signatures with one r and another s therefore used one nonce
// for two hashes or for two keys. No correct signer does either.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "chaos/workload/payments/judge/system_records.h"
#include "common/bitcoin/chain_facts.h"
#include "common/bitcoin/order_address.h"

namespace roulette::chaos::workload::payments {
namespace {

using Scalar = ByteArray<32>;

struct InputSignature {
  Scalar r{}, s{};
  bool schnorr = false;
};

// n - s, where n is the order of secp256k1.
Scalar negated(const Scalar& s) {
  static const Scalar kOrder =
      array_from_hex<32>("fffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141")
          .value_or(Scalar{});
  Scalar out{};
  int borrow = 0;
  for (std::size_t i = out.size(); i-- > 0;) {
    const int digit = kOrder[i] - s[i] - borrow;
    borrow = digit < 0 ? 1 : 0;
    out[i] = static_cast<std::uint8_t>(digit + 256 * borrow);
  }
  return out;
}

// Takes a DER integer off the front of `rest`.
std::optional<Scalar> take_integer(ByteSpan& rest) {
  if (rest.size() < 3 || rest[0] != 0x02 || rest[1] == 0 || rest[1] > rest.size() - 2)
    return std::nullopt;
  ByteSpan digits = rest.subspan(2, rest[1]);
  rest = rest.subspan(2 + digits.size());
  while (!digits.empty() && digits[0] == 0) digits = digits.subspan(1);
  Scalar out{};
  if (digits.size() > out.size()) return std::nullopt;
  std::ranges::copy_backward(digits, out.end());
  return out;
}

// DER and a hash type (BIP 66). (r, s) and (r, -s) are the same signature, so s is made the lower.
std::optional<InputSignature> ecdsa_signature(ByteSpan item) {
  if (item.size() < 9 || item[0] != 0x30 || item[1] != item.size() - 3) return std::nullopt;
  ByteSpan rest = item.subspan(2, item[1]);
  const auto r = take_integer(rest);
  const auto s = r ? take_integer(rest) : std::nullopt;
  if (!r || !s || !rest.empty()) return std::nullopt;
  return InputSignature{*r, std::min(*s, negated(*s)), false};
}

// BIP 341: the one item of a key-path spend, or the items before a script and its control block.
std::vector<InputSignature> schnorr_signatures(const bitcoin::TxIn& input) {
  std::span<const Bytes> items = input.witness;
  if (items.size() >= 2 && !items.back().empty() && items.back()[0] == 0x50)  // the annex
    items = items.first(items.size() - 1);
  if (items.size() >= 2) {
    const Bytes& control = items.back();
    if (control.size() < 33 || control.size() % 32 != 1 || (control[0] & 0xfeU) != 0xc0) return {};
    items = items.first(items.size() - 2);
  }
  std::vector<InputSignature> out;
  for (const Bytes& item : items) {
    if (item.size() != 64 && item.size() != 65) continue;
    InputSignature& one = out.emplace_back(InputSignature{.schnorr = true});
    std::copy_n(item.begin(), 32, one.r.begin());
    std::copy_n(item.begin() + 32, 32, one.s.begin());
  }
  return out;
}

// Signatures come first in a script, each in a push of at most 75 bytes.
std::vector<ByteSpan> leading_pushes(ByteSpan script) {
  std::vector<ByteSpan> out;
  while (!script.empty() && script[0] <= 75 && script[0] < script.size()) {
    out.push_back(script.subspan(1, script[0]));
    script = script.subspan(1 + out.back().size());
  }
  return out;
}

std::vector<InputSignature> signatures_of(const bitcoin::TxIn& input) {
  std::vector<InputSignature> out = schnorr_signatures(input);
  if (!out.empty()) return out;
  std::vector<ByteSpan> items = leading_pushes(input.script_sig);
  items.insert(items.end(), input.witness.begin(), input.witness.end());
  for (const ByteSpan item : items) {
    if (const auto found = ecdsa_signature(item)) out.push_back(*found);
  }
  return out;
}

class NonceCheck {
 public:
  NonceCheck(const SystemHistory& history, judge::Findings& out) : history_(history), out_(out) {
    for (const Order& order : history.payments.orders) {
      if (const Result<Bytes> script = bitcoin::order_script(order.address))
        ordered_.insert(*script);
    }
    if (!history.payments.node || history.rules < judge::kClaimRules) return;
    for (const EarlierSignature& one : history.payments.node->earlier_signatures)
      earlier_.emplace(one.r, one);
  }

  void take(const bitcoin::Transaction& tx, const judge::At& at) {
    if (tx.is_coinbase()) return;
    const std::string txid = bitcoin::txid_to_hex(bitcoin::txid(tx));
    const bool pays_order = std::ranges::any_of(
        tx.outputs, [&](const bitcoin::TxOut& output) { return ordered_.contains(output.script); });
    for (std::size_t i = 0; i < tx.inputs.size(); ++i) {
      for (const InputSignature& one : signatures_of(tx.inputs[i])) {
        take(one, {txid + ":" + std::to_string(i), at});
        if (pays_order) of_service_.insert(one.r);
      }
    }
  }

  [[nodiscard]] std::uint64_t schnorr() const { return schnorr_; }
  // Only these count towards a pass: any other transaction may be a stranger's.
  [[nodiscard]] std::size_t of_service() const { return of_service_.size(); }

 private:
  struct Use {
    std::string input;
    judge::At at;
  };

  void take(const InputSignature& signature, const Use& use) {
    if (!seen_.emplace(signature.r, signature.s).second) return;  // a retry
    out_.checked();
    schnorr_ += signature.schnorr ? 1 : 0;
    const auto [first, is_new] = first_.emplace(signature.r, use);
    const std::string nonce = to_hex(signature.r);
    if (!is_new) return reused(nonce, use, first->second.input, history_.ref(first->second.at));
    const auto earlier = earlier_.find(nonce);
    if (earlier != earlier_.end() && earlier->second.s != to_hex(signature.s))
      reused(nonce, use, earlier->second.input, earlier->second.run);
  }

  // `first_place`: a record of this run, or the name of an earlier one.
  template <class Place>
  void reused(const std::string& nonce, const Use& use, const std::string& first_input,
              const Place& first_place) {
    out_.violation(use.at, {"transaction-nonce-reused",
                            {{"nonce", nonce},
                             {"input", use.input},
                             {"first_input", first_input},
                             {"first", first_place}}});
  }

  const SystemHistory& history_;
  judge::Findings& out_;
  std::set<Bytes> ordered_;      // the scripts of the orders
  std::set<Scalar> of_service_;  // the nonces of transactions that pay one
  std::set<std::pair<Scalar, Scalar>> seen_;
  std::map<Scalar, Use> first_;                      // by r
  std::map<std::string, EarlierSignature> earlier_;  // by r
  std::uint64_t schnorr_ = 0;
};

}  // namespace

Result<std::vector<EarlierSignature>> mined_signatures(const std::string& run,
                                                       const Bytes& raw_block) {
  const Result<bitcoin::Block> block = bitcoin::parse_block(raw_block);
  if (!block) return block.error();
  std::vector<EarlierSignature> out;
  for (std::size_t n = 1; n < block->txids.size(); ++n) {
    const std::vector<bitcoin::TxIn>& inputs = block->transactions[n].inputs;
    for (std::size_t i = 0; i < inputs.size(); ++i) {
      const std::string input = bitcoin::txid_to_hex(block->txids[n]) + ":" + std::to_string(i);
      for (const InputSignature& one : signatures_of(inputs[i]))
        out.push_back({run, input, to_hex(one.r), to_hex(one.s)});
    }
  }
  return out;
}

judge::InvariantResult transaction_nonces(const SystemHistory& history,
                                          judge::Assessment& assessed) {
  judge::Findings out(history, "nonce-unique");
  if (!history.payments.defects.empty()) {
    out.inconclusive(history.payments.defects.front());
    return out.result();
  }
  if (history.payments.chain.listing) {
    out.not_exercised({"signatures-not-listed"}, "system.chain.driver");
    return out.result();
  }
  NonceCheck nonces(history, out);
  for (std::size_t i = 0; i < history.blocks.size(); ++i) {
    // A block that does not parse is a doubt of the payment rules.
    const Result<bitcoin::Block> block = bitcoin::parse_block(history.payments.chain.blocks[i]);
    if (!block) continue;
    for (const bitcoin::Transaction& tx : block->transactions) nonces.take(tx, history.blocks[i]);
  }
  std::uint64_t unread = 0;
  for (const judge::TapSeen& seen : history.taps) {
    unread += seen.transactions_omitted ? 1 : 0;
    for (const scratch::Text hex : seen.transactions) {
      const Result<bitcoin::Transaction> tx = bitcoin::parse_transaction_hex(hex);
      if (tx)
        nonces.take(*tx, seen.at);
      else
        ++unread;
    }
  }
  if (unread > 0)
    assessed.state(judge::Claim::open("broadcasts-read",
                                      judge::Finding("transactions-unread", {{"count", unread}})));
  if (nonces.schnorr() > 0)
    out.not_exercised({"schnorr-nonces-not-observable"}, "system.payment");
  else if (nonces.of_service() < 2)
    out.not_exercised({"too-few-signatures"}, "floor.settled");
  return out.result();
}

}  // namespace roulette::chaos::workload::payments
