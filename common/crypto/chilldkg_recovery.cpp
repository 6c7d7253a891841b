// What a ChillDKG session leaves: see chilldkg.h, recover() and what follows it.
#include <utility>

#include "common/crypto/chilldkg_pads.h"
#include "common/crypto/chilldkg_session.h"

namespace roulette::crypto::chilldkg {

using Kind = Failure::Kind;

Outcome<Recovered> recover(const Secret<32>* host_key, ByteSpan recovery) {
  auto parsed = parse_recovery(recovery);
  if (auto* failure = std::get_if<Failure>(&parsed)) return std::move(*failure);
  Recovery& data = std::get<Recovery>(parsed);
  if (const auto failure = check(data.params))
    return Failure{Kind::RecoveryData, "the recovery data names no valid group: " + failure->what};
  const std::size_t n = data.params.host_keys.size();
  if (first_invalid(kSeen, data.params, data.seen, data.words) != n)
    return Failure{Kind::RecoveryData, "the recovery data has an invalid signature"};
  const auto tweaked = commit_to_no_script(data.commitments);
  auto output = tweaked ? output_of(data.params.t, n, *tweaked) : std::nullopt;
  if (!output) return Failure{Kind::RecoveryData, "the recovery data has no key"};
  if (host_key != nullptr) {
    const auto self = find(*host_key, data.params);
    if (const auto* failure = std::get_if<Failure>(&self)) return *failure;
    const std::uint16_t id = std::get<std::uint16_t>(self);
    auto pads = Pads{data.params, id, *host_key}.of_all(data.nonces);
    if (auto* failure = std::get_if<Failure>(&pads)) return std::move(*failure);
    auto share = decrypt(data.shares[id], std::get<std::vector<Secret<32>>>(pads));
    const bool made = share && add_to(*share, tweaked->tweak.data());
    const auto point = made ? public_key(*share) : Result<PubKey33>(Error{});
    if (!point || *point != output->public_shares[id])
      return Failure{Kind::RecoveryData, "this signer's share does not match the recovery data"};
    output->share = std::move(*share);
  }
  return Recovered{std::move(*output), std::move(data.params)};
}

namespace {

std::optional<Failure> check_same(ByteSpan recovery, const Params& params) {
  if (auto failure = check(params)) return failure;
  auto parsed = parse_recovery(recovery);
  if (auto* failure = std::get_if<Failure>(&parsed)) return std::move(*failure);
  if (std::get<Recovery>(parsed).params == params) return std::nullopt;
  return Failure{Kind::RecoveryData, "the recovery data belongs to a different group"};
}

}  // namespace

Outcome<Signature> acknowledge(const Secret<32>& host_key, ByteSpan recovery, const Params& params,
                               const ByteArray<32>& aux) {
  if (auto failure = check_same(recovery, params)) return std::move(*failure);
  const auto self = find(host_key, params);
  if (const auto* failure = std::get_if<Failure>(&self)) return *failure;
  const auto word =
      schnorr_sign(host_key, signed_message(kKept, std::get<std::uint16_t>(self), recovery), aux);
  if (!word) return Failure{Kind::HostKey, word.error().message};
  return *word;
}

std::optional<Failure> check_acknowledgements(ByteSpan recovery, const Params& params,
                                              std::span<const Signature> given) {
  if (auto failure = check_same(recovery, params)) return failure;
  if (given.size() != params.host_keys.size())
    return Failure{Kind::Form, "expected exactly one acknowledgment from each member"};
  const std::size_t silent = first_invalid(kKept, params, recovery, given);
  if (silent == given.size()) return std::nullopt;
  return blame(Kind::Participant, "its acknowledgment of the recovery data is invalid", silent);
}

}  // namespace roulette::crypto::chilldkg
