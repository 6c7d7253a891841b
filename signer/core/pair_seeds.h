// A signer's seeds with each peer, and the set-ups that make them
// (docs/cluster/threshold-ecdsa.md).
//
// Invariant: seeds exist in memory only (rule seeds-in-ram). A pair has at most one set-up in
// progress, which its lower signer starts, and keeps its old seeds until the new ones are complete.
// Any coordinator may ask for a set-up, and that one relays it.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "common/base/rate_limit.h"
#include "common/crypto/dkls_scheme.h"
#include "signer/core/limits.h"
#include "signer/core/signer.h"

namespace roulette::signer {

class PairSeeds {
 public:
  explicit PairSeeds(const SignerConfig& config);

  void requested(Instant now, ConnectionId relay, const wire::SetupRequest& request,
                 EntropySource& entropy, Effects& out);
  void received(Instant now, ConnectionId relay, const wire::SetupMessage& message,
                EntropySource& entropy, Effects& out);

  struct Worked {
    std::optional<Send> send;
    bool replaced = false;  // a pair has new seeds, and its old ones are erased
  };
  [[nodiscard]] bool has_work() const;
  // One message of one set-up, so that pings are answered in between.
  [[nodiscard]] Worked work(Instant now, Effects& out);

  void forget(ConnectionId relay);  // ends the set-ups that it relayed
  void erase_all();

  [[nodiscard]] std::vector<crypto::dkls::SeedsPtr> usable() const;
  [[nodiscard]] std::vector<wire::SeedId> ids() const;  // of the usable ones

 private:
  struct Attempt {
    Hash32 id{};
    ConnectionId relay;
    BootId peer_epoch;  // known to the lower signer only
    Instant progress;   // its last message or step
    std::unique_ptr<crypto::PairSetup> setup;
  };
  struct Pair {
    crypto::dkls::SeedsPtr seeds;
    BootId peer_epoch;
    Instant made;
    std::optional<Attempt> attempt;
    std::size_t timed_out = 0;  // attempts in a row
    RateLimit attempts{limits::kSetupBurst, limits::kSetupInterval};

    [[nodiscard]] bool usable() const { return seeds && seeds->usable(); }
    [[nodiscard]] bool has_work() const { return attempt && attempt->setup->has_work(); }
  };
  void begin(SignerId peer, Attempt attempt, Effects& out);

  const SignerConfig& config_;
  std::vector<Pair> pairs_;  // by peer; empty unless the scheme is interactive
};

}  // namespace roulette::signer
