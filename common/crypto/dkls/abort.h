// Why a seed set-up or a signing session ended without a result. The table of checks in
// docs/cluster/threshold-ecdsa.md says what each failure means and which seeds it erases.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

#include "common/base/ids.h"

namespace roulette::crypto::dkls {

enum class Check : std::uint8_t {
  Request,

  Order,
  Seeds,
  Delivery,
  Seal,
  SessionId,
  Format,
  BaseOtProof,
  BaseOtResponse,
  BaseOtOpening,
  Extension,
  Commitment,
  Multiplication,
  NonceProduct,
  KeyProduct,

  KeySum,
  NonceSum,
  SameNonce,
  FinalSignature,
};

[[nodiscard]] constexpr std::string_view check_name(Check check) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"request", "order", "seeds", "delivery", "seal", "session-id", "format", "base-ot-proof",
       "base-ot-response", "base-ot-opening", "extension", "commitment", "multiplication",
       "nonce-product", "key-product", "key-sum", "nonce-sum", "same-nonce", "signature"});
  static_assert(kNames.size() == static_cast<std::size_t>(Check::FinalSignature) + 1);
  return kNames[static_cast<std::size_t>(check)];
}

struct Abort {
  Check check = Check::Request;
  // The signer whose message or seeds failed the check. It is not necessarily at fault.
  std::optional<SignerId> peer = std::nullopt;

  // Whether a participant deviated from the protocol, as opposed to a lost or stale message.
  [[nodiscard]] bool cheating() const { return check >= Check::Format; }
  [[nodiscard]] std::optional<SignerId> culprit() const { return cheating() ? peer : std::nullopt; }
  friend bool operator==(const Abort&, const Abort&) = default;
};

template <class T>
using Outcome = std::variant<T, Abort>;

}  // namespace roulette::crypto::dkls
