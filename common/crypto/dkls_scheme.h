// The scheme `dkls`: threshold ECDSA with dealt keys, in three rounds
// (docs/cluster/threshold-ecdsa.md). Unaudited: a test subject for regtest.
//
// It is interactive: its signers exchange messages, and no share can be verified on its own. Its
// groups therefore have no SignerSet and its key shares make no SecretNonce. The machines use
// KeyShare::interactive() and the functions here instead.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "common/crypto/dkls/signing.h"
#include "common/crypto/scheme.h"

namespace roulette::crypto {

// The operations of dkls::SeedSetup. The simulator replaces the curve operations behind them.
class PairSetup {
 public:
  virtual ~PairSetup() = default;
  [[nodiscard]] virtual bool receive(ByteSpan message) = 0;
  [[nodiscard]] virtual bool has_work() const = 0;
  [[nodiscard]] virtual dkls::Outcome<dkls::SeedSetup::Progress> step() = 0;
};

// `group` must be a group of this scheme.
class InteractiveShare {
 public:
  // Null if `peer` is not another signer of the group.
  [[nodiscard]] virtual std::unique_ptr<PairSetup> set_up(const SigningGroup& group, SignerId peer,
                                                          const Hash32& attempt,
                                                          EntropySource& entropy) const = 0;
  [[nodiscard]] virtual dkls::Outcome<dkls::Round1Output> open(
      const SigningGroup& group, const dkls::Request& request,
      std::span<const dkls::SeedsPtr> seeds, EntropySource& entropy) const = 0;

 protected:
  ~InteractiveShare() = default;
};

[[nodiscard]] const Scheme& dkls_scheme();
// check_quorum_shape(), and a threshold of 2 to dkls::kMaxThreshold. Usage.
[[nodiscard]] Status check_dkls_shape(std::uint16_t t, std::uint16_t n);
[[nodiscard]] Result<SigningGroupPtr> dkls_group(frost::Group keys);
[[nodiscard]] KeySharePtr dkls_share(frost::SecretShare share);
// The public keys of a group of this scheme, as dkls::aggregate() needs them.
[[nodiscard]] const frost::Group& dkls_keys(const SigningGroup& group);

// Runs the set-ups and one session in this process. `shares` has t or more, in ascending order.
[[nodiscard]] Result<Bytes> sign_in_process(const SigningGroup& group,
                                            std::span<const KeySharePtr> shares,
                                            const Hash32& digest, EntropySource& entropy);

}  // namespace roulette::crypto
