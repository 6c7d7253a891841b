// The seeds that two signers need before they can sign together, and the protocol that makes them
// (docs/cluster/threshold-ecdsa.md). Unaudited: a test subject for regtest.
//
// Invariant: seeds exist only after every check of the set-up has passed. They have no encoding,
// and erased seeds never become usable again. Nothing here blocks or is thread-safe.
#pragma once

#include <memory>

#include "common/crypto/dkls/abort.h"
#include "common/crypto/frost.h"

namespace roulette::crypto::dkls {

struct SeedValues;
struct SeedMaterial;

// One signer's half of a pair's seeds, shared by all its sessions with that peer.
class Seeds {
 public:
  explicit Seeds(const SeedValues& values);
  ~Seeds();

  // Public, the same for both signers, and different for every set-up.
  [[nodiscard]] const Hash32& id() const { return id_; }
  [[nodiscard]] SignerId peer() const { return peer_; }
  [[nodiscard]] bool usable() const { return material_ != nullptr; }
  // Zeroes the secrets. Every session that uses them fails in its next round.
  void erase();

  [[nodiscard]] SeedMaterial& material();  // internal; requires usable()

 private:
  Hash32 id_;
  SignerId peer_;
  std::unique_ptr<SeedMaterial> material_;
};
using SeedsPtr = std::shared_ptr<Seeds>;

// Both signers call start() with the same new attempt id. Each then passes the peer's messages to
// receive(), in order, and calls step() whenever has_work() is true. The host can serve other
// events between any two calls.
class SeedSetup {
 public:
  struct Progress {
    Bytes message;   // for the peer, unless empty
    SeedsPtr seeds;  // set by the last step
  };

  [[nodiscard]] static Outcome<SeedSetup> start(const frost::Group& group,
                                                const frost::SecretShare& share, SignerId peer,
                                                const Hash32& attempt, EntropySource& entropy);
  SeedSetup(SeedSetup&&) noexcept;
  SeedSetup& operator=(SeedSetup&&) noexcept;
  ~SeedSetup();

  // False, without any effect, unless this is the peer's authentic next message.
  [[nodiscard]] bool receive(ByteSpan message);
  [[nodiscard]] bool has_work() const;
  // Computes one message, or the seeds. An Abort ends the set-up.
  [[nodiscard]] Outcome<Progress> step();

 private:
  struct State;
  explicit SeedSetup(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;  // null after the end
};

}  // namespace roulette::crypto::dkls
