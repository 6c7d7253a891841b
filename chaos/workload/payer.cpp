// See payer.h.
#include "chaos/workload/payer.h"

#include <algorithm>
#include <array>
#include <utility>

#include "chaos/record/payment_lines.h"
#include "common/base/assert.h"
#include "common/bitcoin/order_address.h"
#include "common/bitcoin/script.h"
#include "common/crypto/hash.h"
#include "common/crypto/schnorr.h"

namespace roulette::chaos::workload {
namespace {

constexpr std::uint64_t kConflictAddresses = std::uint64_t{1} << 40;  // apart from those of keys
constexpr std::array<std::string_view, 6> kPaymentStates{"requested", "planned",   "signed",
                                                         "broadcast", "confirmed", "settled"};

RecordFields payload_of(const PayerOrder& order) {
  return record::flatten(record::PaymentPayload{order.account, order.address, order.amount_sat});
}

Bytes script_of_type(bitcoin::ScriptType type, Hash32 digest) {
  using enum bitcoin::ScriptType;
  ByteArray<20> half{};
  std::copy_n(digest.begin(), half.size(), half.begin());
  if (type == P2pkh) return bitcoin::p2pkh_script(half);
  if (type == P2sh) return bitcoin::p2sh_script(half);
  if (type == P2wpkh) return bitcoin::p2wpkh_script(half);
  if (type == P2wsh) return bitcoin::p2wsh_script(digest);
  // Half of all digests are not keys, and stricter wallets than a node refuse their addresses.
  while (!crypto::is_xonly_point(digest)) digest = crypto::sha256(digest);
  return bitcoin::p2tr_script(digest);
}

}  // namespace

PayerOrder order_of(const Operation& operation) {
  const auto payload = record::unflatten<record::PaymentPayload>(operation.payload);
  return {operation.key, std::string(payload.account), std::string(payload.address),
          *payload.amount_sat};
}

Answer payment_answer(int status, const std::string& txid) {
  return {ReplyOutcome::Unknown, status, "", "", "", record::flatten(record::PaymentResult{txid})};
}

PaymentGenerator::PaymentGenerator(const experiment::WorkloadPlan& plan, std::uint64_t seed,
                                   std::vector<std::string> accounts,
                                   std::optional<bitcoin::ScriptType> address_type)
    : plan_(plan), seed_(seed), accounts_(std::move(accounts)), address_type_(address_type) {}

// A transaction has the script in place of the address. An amount is too short to be a mark.
std::vector<std::string> PaymentGenerator::marks(const RecordFields& payload) const {
  std::vector<std::string> out{order_of({"", payload}).address};
  if (const Result<Bytes> script = bitcoin::order_script(out.front()))
    out.push_back(to_hex(*script));
  return out;
}

// Nobody holds a key to these: the chain only has to show that they were paid, once.
std::string PaymentGenerator::fresh_address(std::uint64_t number) const {
  const std::string text =
      "roulette/address/" + std::to_string(seed_) + "/" + std::to_string(number);
  const Hash32 digest = crypto::sha256(as_bytes(text));
  using enum bitcoin::ScriptType;
  const bitcoin::ScriptType mixed =
      number % 3 == 0 ? P2wpkh : (crypto::is_xonly_point(digest) ? P2tr : P2wsh);
  const Bytes script = script_of_type(address_type_.value_or(mixed), digest);
  const Result<std::string> address = bitcoin::order_address(script);
  ROULETTE_ASSERT(address.ok());
  return *address;
}

RecordFields PaymentGenerator::next(std::uint64_t number, experiment::Prng& prng) {
  const std::string& account = accounts_[prng.below(accounts_.size())];
  const std::int64_t amount_sat = prng.between(plan_.min_amount_sat, plan_.max_amount_sat);
  return payload_of({"", account, fresh_address(number), amount_sat});
}

RecordFields PaymentGenerator::repeated(std::uint64_t number, const RecordFields& payload) {
  PayerOrder order = order_of({"", payload});
  order.address = fresh_address(number);
  return payload_of(order);
}

// It differs in one field, each field in its turn: a digest that forgets one would let it through.
RecordFields PaymentGenerator::conflicting(const RecordFields& payload) {
  PayerOrder other = order_of({"", payload});
  const std::string own_account = other.account;
  switch (conflicts_++ % 3) {
    case 0:
      other.amount_sat += 1;
      break;
    case 1:
      other.address = fresh_address(kConflictAddresses + conflicts_);
      break;
    default:
      for (const std::string& account : accounts_) {
        if (account != own_account) other.account = account;
      }
      if (other.account == own_account) other.amount_sat += 1;  // a wallet of one customer
  }
  return payload_of(other);
}

std::span<const std::string_view> PaymentGenerator::states() const {
  return kPaymentStates;
}

}  // namespace roulette::chaos::workload
