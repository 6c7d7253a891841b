// Threshold ECDSA in three rounds: a signer's session and the coordinator's aggregation
// (docs/cluster/threshold-ecdsa.md, which lists the caller's duties). Unaudited: a test subject for
// regtest.
//
// Invariant: each round runs at most once, and a session cannot be copied or encoded, so a nonce
// makes at most one share. An Abort ends the session. If it is due to cheating, the affected seeds
// are erased before it is returned. Knows no transaction, journal or connection.
#pragma once

#include <memory>
#include <vector>

#include "common/crypto/dkls/seed_setup.h"

namespace roulette::crypto::dkls {

// All signers of a session and its coordinator must have the same request.
struct Request {
  Hash32 context{};               // the caller's, different for each attempt
  std::vector<SignerId> signers;  // t to n, ascending
  std::vector<Hash32> digests;    // 1 to kMaxDigests

  [[nodiscard]] bool valid_for(const frost::Group& group) const;
};

// A sealed message, which the coordinator relays.
struct Envelope {
  SignerId from, to;
  Bytes sealed;
};

struct Round1Output;

struct Round2Output {
  std::vector<Envelope> messages;  // one per peer
  Hash32 session_id{};
  // This signer's R_i per digest. It is not available earlier, because peers must commit first.
  std::vector<PubKey33> nonce_points;
};

struct Round3Output {
  Bytes share;                       // send it only after the signing record is durable
  std::vector<PubKey33> nonce_sums;  // R per digest
};

class Session {
 public:
  // `seeds` must include those of every peer in the request; other and null entries are ignored.
  // Draws all the randomness of the session.
  [[nodiscard]] static Outcome<Round1Output> round1(const frost::Group& group,
                                                    const frost::SecretShare& share,
                                                    const Request& request,
                                                    std::span<const SeedsPtr> seeds,
                                                    EntropySource& entropy);
  // Each takes the previous round's message from every peer, in any order.
  [[nodiscard]] Outcome<Round2Output> round2(std::span<const Envelope> messages);
  [[nodiscard]] Outcome<Round3Output> round3(std::span<const Envelope> messages);

  // False after round 3, after an Abort, and once any of its seeds is erased.
  [[nodiscard]] bool open() const;

  Session(Session&&) noexcept;
  Session& operator=(Session&&) noexcept;
  ~Session();  // erases the secrets

 private:
  class State;
  explicit Session(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;  // null after the end
};

struct Round1Output {
  Session session;
  std::vector<Envelope> messages;  // one per peer, ascending
  std::vector<Hash32> seed_ids;    // in the same order
};

// shares[i] is from request.signers[i]. Returns one verified signature per digest, in strict DER
// with low S.
[[nodiscard]] Outcome<std::vector<Bytes>> aggregate(const frost::Group& group,
                                                    const Request& request,
                                                    std::span<const Bytes> shares);

}  // namespace roulette::crypto::dkls
