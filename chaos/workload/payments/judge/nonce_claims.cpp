// `nonce-unique` for payments: the signatures of every transaction in a block or at a tap.
//
// Invariant: it needs no keys. A nonce k fixes r (the x of kG), and with the key and the signed
// hash it fixes s, up to its sign. Two signatures with one r and another s therefore used one nonce
// for two hashes or for two keys. No correct signer does either.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "chaos/judge/claim_rule.h"
#include "chaos/record/system_files.h"
#include "chaos/workload/payments/judge/payment_facts.h"

namespace roulette::chaos::workload::payments {
namespace {

using Scalar = ByteArray<32>;

struct NonceUse {
  const ChainTransaction* tx = nullptr;
  const TransactionSignature* signature = nullptr;
  const char* file = nullptr;

  [[nodiscard]] std::string place() const { return tx->place_of(*signature); }
  [[nodiscard]] judge::RecordRef record() const { return {file, tx->line}; }
};

// Each signature once: the same one again is a retry.
std::vector<NonceUse> nonce_uses(const PaymentFacts& facts) {
  std::vector<NonceUse> out;
  std::set<std::pair<Scalar, Scalar>> seen;
  const auto take = [&](const std::vector<ChainTransaction>& all, const char* file) {
    for (const ChainTransaction& tx : all) {
      for (const TransactionSignature& one : tx.signatures) {
        if (seen.emplace(one.r, one.s).second) out.push_back({&tx, &one, file});
      }
    }
  };
  take(facts.mined.all, kBlocksRecord.path);
  take(facts.payments.broadcasts, record::kTapsRecord.path);
  return out;
}

// `first`: a record of this run, or the name of an earlier one.
template <class Place>
judge::Finding reused_nonce(const NonceUse& use, const std::string& first_input,
                            const Place& first) {
  return {"transaction-nonce-reused",
          {{"at", use.record()},
           {"nonce", to_hex(use.signature->r)},
           {"input", use.place()},
           {"first_input", first_input},
           {"first", first}}};
}

// Only the service's signatures count towards a pass: any other transaction may be a stranger's.
bool has_two_own_nonces(const PaymentFacts& facts) {
  std::set<std::string_view> ordered;
  for (const Order& order : facts.payments.orders) ordered.insert(order.address);
  const auto pays_order = [&](const ListedTransfer& one) { return ordered.contains(one.to); };
  std::set<Scalar> nonces;
  for (const auto* all : {&facts.mined.all, &facts.payments.broadcasts}) {
    for (const ChainTransaction& tx : *all) {
      if (std::ranges::none_of(tx.transfers, pays_order)) continue;
      for (const TransactionSignature& one : tx.signatures) nonces.insert(one.r);
      if (nonces.size() >= 2) return true;
    }
  }
  return false;
}

std::optional<judge::Claim> nonce_unique(const PaymentFacts& facts) {
  using judge::Claim;
  const Payments& payments = facts.payments;
  if (!payments.defects.empty()) return Claim::open({}, payments.defects.front());
  std::map<std::string, const EarlierSignature*> earlier;  // by r
  if (payments.node) {
    for (const EarlierSignature& one : payments.node->earlier_signatures)
      earlier.emplace(one.r, &one);
  }
  const std::vector<NonceUse> uses = nonce_uses(facts);
  Claim out = Claim::shown({}, uses.size());
  std::map<Scalar, const NonceUse*> first_uses;
  for (const NonceUse& use : uses) {
    const NonceUse* first = first_uses.emplace(use.signature->r, &use).first->second;
    const auto before = earlier.empty() ? earlier.end() : earlier.find(to_hex(use.signature->r));
    if (first != &use) {
      out.violations.push_back(reused_nonce(use, first->place(), first->record()));
    } else if (before != earlier.end() && before->second->s != to_hex(use.signature->s)) {
      out.violations.push_back(reused_nonce(use, before->second->input, before->second->run));
    }
  }
  const auto is_schnorr = [](const NonceUse& use) { return use.signature->is_schnorr; };
  if (payments.chain.listing && uses.empty() && !facts.mined.all.empty())
    out.add(Claim::waived({}, "system.chain.driver", judge::Finding("signatures-not-listed")));
  else if (payments.chain.listing && !payments.chain.listing->dropped.empty())
    out.add(Claim::waived({}, "system.chain.driver", judge::Finding("dropped-not-compared")));
  else if (std::ranges::any_of(uses, is_schnorr))
    out.add(Claim::waived({}, "system.payment", judge::Finding("schnorr-nonces-not-observable")));
  else if (!has_two_own_nonces(facts))
    out.add(Claim::waived({}, "floor.settled", judge::Finding("too-few-signatures")));
  return out;
}

std::optional<judge::Claim> broadcasts_read(const PaymentFacts& facts) {
  const std::uint64_t unread = facts.payments.unread_broadcasts;
  if (unread == 0 || !facts.payments.defects.empty()) return std::nullopt;
  return judge::Claim::open({}, judge::Finding("transactions-unread", {{"count", unread}}));
}

constexpr judge::Wording kNonceWording[] = {
    {"transaction-nonce-reused",
     "input {input} and input {first_input} ({first}) have different signatures with the same "
     "nonce {nonce}. Under one key, or related keys, that reveals the private key",
     "Replace the wallet's keys. Never restore nonces or the state of a random generator from "
     "disk; derive each nonce from the key and the message (RFC 6979, BIP 340)."},
    {"schnorr-nonces-not-observable",
     "no nonce repeats, but some signatures are Schnorr. If FROST or MuSig2 made them, a "
     "member's "
     "nonce reuse is not observable"},
    {"transactions-unread",
     "the nonces of {count#broadcast} at a tap were not compared: too large or malformed",
     "Look up those requests in `state/taps.ndjson` and in the service's log."},
    {"dropped-not-compared",
     "no nonce repeats in the blocks, but the signatures of transactions that were replaced or "
     "dropped are not listed",
     "Compare their `r` with those of the transactions that replaced them, in the service's log."},
    {"signatures-not-listed",
     "the chain driver lists no signatures, so their nonces were not compared",
     "Let the driver add `signatures` to each transaction of a block, as evm_chain.py does."},
};

}  // namespace

void register_nonce_claims(experiment::Registry& registry) {
  judge::add_claim_rule<PaymentFacts>(
      registry, "nonce-unique",
      {nonce_unique, "No two signatures in its transactions share a nonce."}, kNonceWording);
  judge::add_claim_rule<PaymentFacts>(registry, "broadcasts-read", {broadcasts_read});
}

}  // namespace roulette::chaos::workload::payments
