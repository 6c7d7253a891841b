// A member's steps of a ChillDKG session: see chilldkg.h.
#include <secp256k1.h>

#include <utility>

#include "common/base/assert.h"
#include "common/crypto/chilldkg_pads.h"
#include "common/crypto/chilldkg_session.h"
#include "common/crypto/declassify.h"
#include "common/crypto/hash.h"
#include "common/crypto/polynomial.h"
#include "common/crypto/secp.h"

namespace roulette::crypto::chilldkg {

using Kind = Failure::Kind;

namespace {

Failure draw_again() {
  return {Kind::Randomness, "a generated secret is zero: try again"};
}

}  // namespace

struct Participant::State {
  Params params;
  std::uint16_t self = 0;
  MaybePoint constant;             // our commitment to our part of the key
  std::optional<Secret<32>> part;  // until shift_to() or agree()
  PubKey33 nonce{};
  // After agree().
  Bytes seen;
  Output output;
  // What investigate() needs, after it failed.
  struct Doubt {
    Scalar encrypted{};
    std::vector<Secret<32>> pads;
    MaybePoint public_share;  // before the tweak
  };
  std::optional<Doubt> doubt;
};

Participant::Participant(std::unique_ptr<State> state) : state_(std::move(state)) {}
Participant::~Participant() = default;
Participant::Participant(Participant&&) noexcept = default;
Participant& Participant::operator=(Participant&&) noexcept = default;

Outcome<Participant::Begun> Participant::begin(const Secret<32>& host_key, const Params& params,
                                               const Secret<32>& random) {
  static const Tag seed_tag("BIP DKG/encpedpop seed"), nonce_tag("BIP DKG/encpedpop secnonce"),
      aux_tag("BIP DKG/simplpedpop aux"), coefficient_tag("BIP DKG/vss coeffs");
  if (!public_key(host_key)) return Failure{Kind::HostKey, "the host key is out of range"};
  if (auto failure = check(params)) return std::move(*failure);
  const auto self = find(host_key, params);
  if (const auto* failure = std::get_if<Failure>(&self)) return *failure;
  const std::uint16_t id = std::get<std::uint16_t>(self);
  std::uint8_t any = 0;
  for (std::size_t i = 0; i < random.size(); ++i) any |= random.data()[i];
  if (!declassify(any != 0)) return Failure{Kind::Randomness, "the randomness is zero"};

  // All randomness of the shares is in the nonce as well: no pad ever hides two of them.
  const auto derive = [](const Tag& tag, const Secret<32>& from, ByteSpan more) {
    Secret<32> out;
    Sha256(tag)
        .update(from.span())
        .update(more)
        .finish_into(std::span<std::uint8_t, 32>(out.data(), out.size()));
    return out;
  };
  Secret<32> seed;
  {
    Sha256 hash(seed_tag);
    hash.update(host_key.span()).update(random.span()).update(big_endian(params.t));
    for (const PubKey33& key : params.host_keys) hash.update(key);
    hash.finish_into(std::span<std::uint8_t, 32>(seed.data(), seed.size()));
  }
  const Secret<32> secret_nonce = derive(nonce_tag, seed, {});
  const Secret<32> aux = derive(aux_tag, seed, {});
  const auto nonce = public_key(secret_nonce);
  if (!nonce) return draw_again();

  std::vector<Secret<32>> coefficients;
  auto state = std::make_unique<State>();
  Bytes message;
  for (std::uint16_t j = 0; j < params.t; ++j) {
    coefficients.push_back(derive(coefficient_tag, seed, big_endian(j)));
    const auto commitment = public_key(coefficients.back());
    if (!commitment) return draw_again();
    append(message, *commitment);
    if (j == 0) state->constant = Point::parse(*commitment);
  }
  const auto proof = sign_tagged(possession(), coefficients.front(), big_endian(id), aux.span());
  if (!proof) return draw_again();
  append(message, *proof);
  append(message, *nonce);

  const Pads pads{params, id, host_key};
  for (std::size_t i = 0; i < params.host_keys.size(); ++i) {
    auto share =
        evaluate(std::span<const Secret<32>>(coefficients), static_cast<std::uint32_t>(i + 1));
    const auto pad = i == id ? std::optional(pads.own(*nonce))
                             : pads.shared(secret_nonce, params.host_keys[i], *nonce, i);
    if (!share || !pad || !add_to(*share, pad->data())) return draw_again();
    append(message, share->span());  // encrypted now
  }
  state->part = std::move(coefficients.front());
  state->params = params;
  state->self = id;
  state->nonce = *nonce;
  return Begun{Participant(std::move(state)), std::move(message)};
}

std::optional<Scalar> Participant::shift_to(const Secret<32>* part) {
  if (!state_->part) return std::nullopt;
  Secret<32> shift = std::move(*state_->part);
  state_->part.reset();
  if (!declassify(secp256k1_ec_seckey_negate(context(), shift.data())) ||
      (part != nullptr && !add_to(shift, part->data())))
    return std::nullopt;
  return to_array<32>(shift.span());
}

Outcome<Bytes> Participant::agree(const Secret<32>& host_key, ByteSpan from_coordinator,
                                  const ByteArray<32>& aux) {
  State& s = *state_;
  s.part.reset();
  const std::size_t n = s.params.host_keys.size();
  const auto own = public_key(host_key);
  if (!own) return Failure{Kind::HostKey, "the host key is out of range"};
  if (*own != s.params.host_keys[s.self])
    return Failure{Kind::HostKey, "not the host key that this session began with"};
  auto parsed = parse_coordinator(from_coordinator, s.params);
  if (auto* failure = std::get_if<Failure>(&parsed)) return std::move(*failure);
  const FromCoordinator& all = std::get<FromCoordinator>(parsed);
  if (all.nonces[s.self] != s.nonce)
    return Failure{Kind::Coordinator, "it returned a different nonce than this signer sent"};
  const Pads cipher{s.params, s.self, host_key};
  auto found = cipher.of_all(all.nonces);
  if (auto* failure = std::get_if<Failure>(&found)) return std::move(*failure);
  auto& pads = std::get<std::vector<Secret<32>>>(found);

  if (!all.constants[s.self] || !(*all.constants[s.self] == *s.constant))
    return Failure{Kind::Coordinator, "it returned a different commitment than this signer sent"};
  for (std::size_t i = 0; i < n; ++i) {
    if (i == s.self) continue;
    if (!all.constants[i]) return blame(Kind::ParticipantOrCoordinator, "invalid commitment", i);
    if (!verify_tagged(possession(), *all.constants[i], big_endian(i), all.proofs[i]))
      return blame(Kind::ParticipantOrCoordinator, "invalid proof of possession", i);
  }

  const std::vector<MaybePoint> commitments = summed(all.constants, all.others);
  const auto tweaked = commit_to_no_script(commitments);
  if (!tweaked) return Failure{Kind::Coordinator, "the commitments cancel each other out"};
  const std::uint32_t x = s.self + 1U;
  auto share = decrypt(all.shares[s.self], pads);
  const bool made = share && add_to(*share, tweaked->tweak.data());
  const auto public_share = made ? public_key(*share) : Result<PubKey33>(Error{});
  const MaybePoint wanted = evaluate(std::span<const MaybePoint>(tweaked->commitments), x);
  if (!public_share || !wanted || wanted->serialize() != *public_share) {
    s.doubt.emplace(State::Doubt{all.shares[s.self], std::move(pads),
                                 evaluate(std::span<const MaybePoint>(commitments), x)});
    return Failure{Kind::Unknown, "this signer's share does not match the commitments"};
  }
  auto output = output_of(s.params.t, n, *tweaked);
  if (!output) return Failure{Kind::Unknown, "a member's public share is not a valid curve point"};
  s.output = std::move(*output);
  s.output.share = std::move(*share);
  s.seen = seen_of(s.params, commitments, all.nonces, all.shares);
  const auto word = schnorr_sign(host_key, signed_message(kSeen, s.self, s.seen), aux);
  if (!word) return Failure{Kind::HostKey, word.error().message};
  return Bytes(word->begin(), word->end());
}

Outcome<Finished> Participant::finish(ByteSpan from_coordinator) {
  State& s = *state_;
  const std::size_t n = s.params.host_keys.size();
  if (s.seen.empty()) return Failure{Kind::Form, "the session was not agreed to"};
  if (from_coordinator.size() != kSignature * n)
    return Failure{Kind::Form, "the coordinator's second message has the wrong length"};
  ByteSpan rest = from_coordinator;
  const auto words = take_arrays<kSignature>(rest, n);
  if (first_invalid(kSeen, s.params, s.seen, words) != n)
    return Failure{Kind::Coordinator, "its certificate has an invalid signature"};
  Finished out{std::move(s.output), std::exchange(s.seen, {})};
  append(out.recovery, from_coordinator);
  return out;
}

bool Participant::doubts() const {
  return state_->doubt.has_value();
}

Failure Participant::investigate(ByteSpan from_coordinator) const {
  const State& s = *state_;
  const std::size_t n = s.params.host_keys.size();
  ROULETTE_ASSERT(s.doubt.has_value());
  if (from_coordinator.size() != (kScalar + kPoint) * n)
    return {Kind::Form, "the coordinator's investigation message has the wrong length"};
  std::vector<Scalar> encrypted;
  std::vector<MaybePoint> partial;
  if (!take_scalars(from_coordinator, n, encrypted))
    return {Kind::Coordinator, "invalid encrypted partial share"};
  if (!take_points(from_coordinator, n, partial))
    return {Kind::Coordinator, "invalid partial public share"};
  MaybePoint all;
  for (const MaybePoint& point : partial) all = sum(all, point);
  const MaybePoint& wanted = s.doubt->public_share;
  const bool same = all && wanted ? *all == *wanted : all.has_value() == wanted.has_value();
  if (!same) return {Kind::Coordinator, "the partial public shares do not add up to ours"};
  Scalar total{};
  for (const Scalar& one : encrypted) total = add(total, one);
  if (total != s.doubt->encrypted)
    return {Kind::Coordinator, "the encrypted partial shares do not add up to ours"};
  for (std::size_t i = 0; i < n; ++i) {
    // What it sent us, in the clear; it is void with the session.
    Secret<32> share = s.doubt->pads[i].clone();
    const bool made = declassify(secp256k1_ec_seckey_negate(context(), share.data())) &&
                      add_to(share, encrypted[i].data());
    const auto point = made ? public_key(share) : Result<PubKey33>(Error{});
    if (point && partial[i] && partial[i]->serialize() == *point) continue;
    if (i == s.self) return {Kind::Coordinator, "it changed what we sent to ourselves"};
    return blame(Kind::ParticipantOrCoordinator, "invalid partial share", i);
  }
  return {Kind::Coordinator, "its investigation finds nothing wrong"};
}

}  // namespace roulette::crypto::chilldkg
