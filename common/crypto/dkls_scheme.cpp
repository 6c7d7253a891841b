// The adapters from scheme.h to common/crypto/dkls. See dkls_scheme.h.
#include "common/crypto/dkls_scheme.h"

#include <array>
#include <string>
#include <utility>

#include "common/base/assert.h"
#include "common/crypto/dealer.h"
#include "common/crypto/dkls/messages.h"
#include "common/crypto/ecdsa.h"
#include "common/crypto/hash.h"

namespace roulette::crypto {
namespace {

Error needs_rounds() {
  return Error{ErrorKind::Usage, "dkls signs only in sessions of three rounds between its signers"};
}

class DklsScheme final : public Scheme {
 public:
  const SchemeFacts& facts() const override {
    static const SchemeFacts facts{.name = "dkls",
                                   .version = "DKLs23 P2WPKH 1",
                                   .form = SignerForm::AnyThreshold,
                                   .nonce_size = 0,
                                   .share_size = sizeof(dkls::SharePart),
                                   .signature_size = kMostDerBytes,
                                   .signatures = SignatureForm::Ecdsa,
                                   .interactive = true};
    return facts;
  }
  bool verify(ByteSpan wallet_key, ByteSpan message, ByteSpan signature) const override {
    return scheme_of(SignatureForm::Ecdsa).verify(wallet_key, message, signature);
  }
};

class DklsGroup final : public SigningGroup {
 public:
  // The id differs from that of a `frost` group with the same keys, so no sealed share fits both.
  explicit DklsGroup(frost::Group keys) : keys_(std::move(keys)) {
    static const Tag tag("quorum-roulette/group");
    id_ = Sha256(tag).update(as_bytes(dkls_scheme().facts().version)).update(keys_.id()).finish();
  }

  const Scheme& scheme() const override { return dkls_scheme(); }
  std::uint16_t n() const override { return keys_.n(); }
  std::uint16_t t() const override { return keys_.t(); }
  const Hash32& id() const override { return id_; }
  Status check_quorums_meet() const override { return check_dkls_shape(t(), n()); }
  const ByteArray<33>& threshold_key() const override { return keys_.threshold_key(); }
  ByteSpan wallet_key() const override { return keys_.threshold_key(); }  // P2WPKH has no tweak
  ByteSpan public_share(SignerId id) const override {
    return id.value() < n() ? ByteSpan(keys_.public_shares()[id.value()]) : ByteSpan();
  }
  Result<SignerSetPtr> signer_set(std::span<const SignerId> /*ids*/) const override {
    return needs_rounds();
  }
  const frost::Group& keys() const { return keys_; }

 private:
  frost::Group keys_;
  Hash32 id_{};
};

class BaseOtSetup final : public PairSetup {
 public:
  explicit BaseOtSetup(dkls::SeedSetup setup) : setup_(std::move(setup)) {}
  bool receive(ByteSpan message) override { return setup_.receive(message); }
  bool has_work() const override { return setup_.has_work(); }
  dkls::Outcome<dkls::SeedSetup::Progress> step() override { return setup_.step(); }

 private:
  dkls::SeedSetup setup_;
};

class DklsShare final : public KeyShare, public InteractiveShare {
 public:
  explicit DklsShare(frost::SecretShare share) : share_(std::move(share)) {}

  SignerId id() const override { return share_.id(); }
  ByteSpan public_share() const override { return share_.public_share(); }
  const InteractiveShare* interactive() const override { return this; }
  Result<SecretNonce> make_nonce(EntropySource& /*entropy*/, const SigningGroup& /*group*/,
                                 ByteSpan /*context*/) const override {
    return needs_rounds();
  }

  std::unique_ptr<PairSetup> set_up(const SigningGroup& group, SignerId peer, const Hash32& attempt,
                                    EntropySource& entropy) const override {
    auto started = dkls::SeedSetup::start(dkls_keys(group), share_, peer, attempt, entropy);
    auto* setup = std::get_if<dkls::SeedSetup>(&started);
    return setup == nullptr ? nullptr : std::make_unique<BaseOtSetup>(std::move(*setup));
  }
  dkls::Outcome<dkls::Round1Output> open(const SigningGroup& group, const dkls::Request& request,
                                         std::span<const dkls::SeedsPtr> seeds,
                                         EntropySource& entropy) const override {
    return dkls::Session::round1(dkls_keys(group), share_, request, seeds, entropy);
  }

 private:
  Result<Bytes> make_share(SecretNonce::Body* /*nonce*/, const SigningSession& /*session*/,
                           SelfCheck /*check*/) const override {
    return needs_rounds();
  }
  frost::SecretShare share_;
};

// ---- all signers in one process: none cheats and no message is lost, so no check fails ----

template <class T>
T passed(dkls::Outcome<T> outcome) {
  ROULETTE_ASSERT(std::holds_alternative<T>(outcome));
  return std::get<T>(std::move(outcome));
}

std::array<dkls::SeedsPtr, 2> set_up_pair(const SigningGroup& group, const KeyShare& a,
                                          const KeyShare& b, EntropySource& entropy) {
  Hash32 attempt;
  entropy.fill(attempt);
  const std::array sides{a.interactive()->set_up(group, b.id(), attempt, entropy),
                         b.interactive()->set_up(group, a.id(), attempt, entropy)};
  ROULETTE_ASSERT(sides[0] && sides[1]);
  std::array<dkls::SeedsPtr, 2> seeds;
  for (std::size_t side = 0; !seeds[0] || !seeds[1]; side = 1 - side) {
    while (sides[side]->has_work()) {
      auto progress = passed(sides[side]->step());
      ROULETTE_ASSERT(progress.message.empty() || sides[1 - side]->receive(progress.message));
      seeds[side] = std::move(progress.seeds);
    }
  }
  return seeds;
}

std::vector<dkls::Envelope> addressed_to(SignerId id, std::vector<dkls::Envelope> messages) {
  std::erase_if(messages, [id](const dkls::Envelope& message) { return message.to != id; });
  return messages;
}

}  // namespace

const Scheme& dkls_scheme() {
  static const DklsScheme scheme;
  return scheme;
}

Status check_dkls_shape(std::uint16_t t, std::uint16_t n) {
  if (const Status meet = check_quorum_shape(t, n); !meet) return meet.error();
  if (t >= 2 && t <= dkls::kMaxThreshold) return {};
  return Error{ErrorKind::Usage, std::to_string(t) + "-of-" + std::to_string(n) +
                                     ": dkls needs a threshold of 2 to " +
                                     std::to_string(dkls::kMaxThreshold)};
}

Result<SigningGroupPtr> dkls_group(frost::Group keys) {
  return SigningGroupPtr(std::make_shared<const DklsGroup>(std::move(keys)));
}

KeySharePtr dkls_share(frost::SecretShare share) {
  return std::make_shared<const DklsShare>(std::move(share));
}

const frost::Group& dkls_keys(const SigningGroup& group) {
  const auto* own = dynamic_cast<const DklsGroup*>(&group);
  ROULETTE_ASSERT(own != nullptr);
  return own->keys();
}

Result<Bytes> sign_in_process(const SigningGroup& group, std::span<const KeySharePtr> shares,
                              const Hash32& digest, EntropySource& entropy) {
  dkls::Request request{{}, {}, {digest}};
  for (const KeySharePtr& share : shares) request.signers.push_back(share->id());
  if (!request.valid_for(dkls_keys(group)))
    return Error{ErrorKind::Usage, "these key shares are not a quorum of the group"};
  std::vector<std::vector<dkls::SeedsPtr>> seeds(shares.size());
  for (std::size_t i = 0; i < shares.size(); ++i) {
    for (std::size_t j = 0; j < i; ++j) {
      const auto pair = set_up_pair(group, *shares[i], *shares[j], entropy);
      seeds[i].push_back(pair[0]);
      seeds[j].push_back(pair[1]);
    }
  }
  std::vector<dkls::Session> sessions;
  std::vector<dkls::Envelope> first, second;
  for (std::size_t i = 0; i < shares.size(); ++i) {
    auto out = passed(shares[i]->interactive()->open(group, request, seeds[i], entropy));
    sessions.push_back(std::move(out.session));
    first.insert(first.end(), out.messages.begin(), out.messages.end());
  }
  for (std::size_t i = 0; i < shares.size(); ++i) {
    const auto out = passed(sessions[i].round2(addressed_to(request.signers[i], first)));
    second.insert(second.end(), out.messages.begin(), out.messages.end());
  }
  std::vector<Bytes> parts;
  for (std::size_t i = 0; i < shares.size(); ++i)
    parts.push_back(passed(sessions[i].round3(addressed_to(request.signers[i], second))).share);
  return std::move(passed(dkls::aggregate(dkls_keys(group), request, parts)).front());
}

}  // namespace roulette::crypto
