// See quick_seeds.h.
#include "chaos/cluster/sim/quick_seeds.h"

#include <algorithm>
#include <utility>

#include "chaos/experiment/prng.h"
#include "common/crypto/dkls/seed_material.h"
#include "common/crypto/dkls_scheme.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::cluster::sim {
namespace {

namespace dkls = crypto::dkls;

constexpr std::uint8_t kSetupMessages = 3;

// The base OTs in which `sender` has both keys, and the other signer's choices.
std::pair<dkls::BothKeys, dkls::ChosenKeys> base_ots(const Hash32& seed_id, SignerId sender) {
  experiment::Prng prng(std::bit_cast<std::array<std::uint64_t, 4>>(seed_id)[0] + sender.value());
  const auto block = [&prng] { return dkls::Block{prng.next(), prng.next()}; };
  std::pair<dkls::BothKeys, dkls::ChosenKeys> out{};
  out.second.choices = block();
  for (std::size_t i = 0; i < dkls::kBaseOts; ++i) {
    out.first[i] = {block(), block()};
    out.second.keys[i] = out.first[i][out.second.choices.bit(i) & 1];
  }
  return out;
}

// A message is its number, the attempt and the sender's random bytes.
class QuickSetup final : public crypto::PairSetup {
 public:
  QuickSetup(const Hash32& group, SignerId self, SignerId peer, const Hash32& attempt,
             EntropySource& entropy)
      : group_(group), attempt_(attempt), self_(self), peer_(peer) {
    entropy.fill(own_);
  }

  bool receive(ByteSpan message) override {
    if (message.size() != 65 || message[0] != received_ ||
        !std::ranges::equal(message.subspan(1, 32), attempt_) ||
        (received_ > 0 && !std::ranges::equal(message.last(32), theirs_)))
      return false;
    std::ranges::copy(message.last(32), theirs_.begin());
    ++received_;
    return true;
  }
  [[nodiscard]] bool has_work() const override { return sent_ <= received_; }
  dkls::Outcome<dkls::SeedSetup::Progress> step() override {
    if (sent_ == kSetupMessages) return dkls::SeedSetup::Progress{{}, seeds()};
    Bytes message{sent_++};
    append(message, attempt_);
    append(message, own_);
    return dkls::SeedSetup::Progress{std::move(message), nullptr};
  }

 private:
  [[nodiscard]] dkls::SeedsPtr seeds() const {
    const Hash32 id =
        crypto::Sha256().update(std::min(own_, theirs_)).update(std::max(own_, theirs_)).finish();
    return std::make_shared<dkls::Seeds>(
        dkls::SeedValues{group_, self_, peer_, id, dkls::Channel(id, {}, self_, peer_), id,
                         base_ots(id, self_).first, base_ots(id, peer_).second});
  }

  Hash32 group_, attempt_, own_{}, theirs_{};
  SignerId self_, peer_;
  std::uint8_t sent_ = 0, received_ = 0;
};

class SimulatedShare final : public crypto::KeyShare, public crypto::InteractiveShare {
 public:
  SimulatedShare(crypto::KeySharePtr real, bool real_setups,
                 std::function<std::optional<SignerLie>()> lie)
      : real_(std::move(real)), real_setups_(real_setups), lie_(std::move(lie)) {}

  [[nodiscard]] SignerId id() const override { return real_->id(); }
  [[nodiscard]] ByteSpan public_share() const override { return real_->public_share(); }
  [[nodiscard]] const InteractiveShare* interactive() const override { return this; }
  Result<crypto::SecretNonce> make_nonce(EntropySource& entropy, const crypto::SigningGroup& group,
                                         ByteSpan context) const override {
    return real_->make_nonce(entropy, group, context);
  }

  std::unique_ptr<crypto::PairSetup> set_up(const crypto::SigningGroup& group, SignerId peer,
                                            const Hash32& attempt,
                                            EntropySource& entropy) const override {
    if (real_setups_) return real_->interactive()->set_up(group, peer, attempt, entropy);
    return std::make_unique<QuickSetup>(crypto::dkls_keys(group).id(), id(), peer, attempt,
                                        entropy);
  }

  // A signer cheats by changing its own half of the seeds, so its messages are still authentic.
  dkls::Outcome<dkls::Round1Output> open(const crypto::SigningGroup& group,
                                         const dkls::Request& request,
                                         std::span<const dkls::SeedsPtr> seeds,
                                         EntropySource& entropy) const override {
    const std::optional<SignerLie> lie = lie_();
    for (const dkls::SeedsPtr& pair : seeds) {
      if (std::ranges::count(request.signers, pair->peer()) == 0) continue;
      dkls::SeedValues& values = pair->material();
      if (lie == SignerLie::WrongExtension)
        for (dkls::Block& key : values.both[0]) ++key.low;
      if (lie == SignerLie::WrongKeyShare) ++values.zero_seed[0];
    }
    return real_->interactive()->open(group, request, seeds, entropy);
  }

 private:
  Result<Bytes> make_share(crypto::SecretNonce::Body* /*nonce*/,
                           const crypto::SigningSession& session,
                           crypto::SelfCheck check) const override {
    return real_->sign({}, session, check);
  }

  crypto::KeySharePtr real_;
  bool real_setups_;
  std::function<std::optional<SignerLie>()> lie_;
};

}  // namespace

crypto::KeySharePtr simulated_dkls_share(crypto::KeySharePtr real, bool real_setups,
                                         std::function<std::optional<SignerLie>()> lie) {
  return std::make_shared<const SimulatedShare>(std::move(real), real_setups, std::move(lie));
}

}  // namespace roulette::chaos::cluster::sim
