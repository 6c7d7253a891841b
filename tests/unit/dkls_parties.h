// All signers of a threshold ECDSA group in one process, for tests, fuzzing and measurement.
//
// Invariant: everything is drawn from one seed, so a failure repeats.
#pragma once

#include <functional>

#include "common/crypto/dkls/seed_material.h"
#include "common/crypto/dkls/signing.h"
#include "tests/unit/crypto_fixture.h"

namespace roulette::crypto::dkls::testing {

template <class T>
T passed(Outcome<T> outcome) {
  ROULETTE_ASSERT(std::holds_alternative<T>(outcome));
  return std::get<T>(std::move(outcome));
}

// "passed", "key-sum", "seal with 1" or, if the peer is at fault, "commitment by 1".
std::string describe(const Abort* abort);
template <class T>
std::string describe(const Outcome<T>& outcome) {
  return describe(std::get_if<Abort>(&outcome));
}

using Edit = std::function<void(Bytes& body)>;

// Changes the last T of a body.
template <class T>
Edit edit_last(const std::function<void(T&)>& change) {
  return [change](Bytes& body) {
    T value;
    memcpy(&value, &body[body.size() - sizeof value], sizeof value);
    change(value);
    memcpy(&body[body.size() - sizeof value], &value, sizeof value);
  };
}

struct Parties {
  Parties(std::uint16_t t, std::uint16_t n, std::uint8_t seed = 1);

  SeedSetup start_setup(SignerId self, SignerId peer, const Hash32& attempt = {});
  // Runs a set-up for each pair of these signers that lacks seeds.
  void connect(const std::vector<SignerId>& signers);
  // With random digests and `signers` random signers, which it connects.
  Request request(std::size_t signers, std::size_t digests);
  // Signs honestly, and verifies with both libsecp256k1 and OpenSSL.
  std::vector<Bytes> sign_and_verify(const Request& request);
  // The same keys and seeds again. This saves the set-ups, and would be unsafe outside a test.
  [[nodiscard]] Parties clone() const;

  std::uint8_t entropy_seed;
  crypto::test::SeededEntropy entropy;
  DealtGroup dealt;
  std::vector<std::vector<SeedsPtr>> seeds;  // by owner, then by peer
};

// One signing session. The constructor runs round 1.
struct Attempt {
  Attempt(Parties& all, Request asked);

  void round2();
  std::vector<Bytes> round3();
  // Changes a message as its sender could, so that it remains authentic.
  void forge(Envelope& message, const Edit& edit);
  [[nodiscard]] Hash32 request_digest() const;

  Parties& parties;
  Request request;
  std::vector<Session> sessions;             // by position in the request
  std::vector<std::vector<Envelope>> inbox;  // the last round's messages, by receiver's id
};

// A set-up between signers 0 and 1, in which the sender of one kind of message changes it and then
// signs or seals it correctly. The hello is signer 1's. Returns the other's result, or "waiting".
std::string forged_setup(Parties& parties, Kind kind, const Edit& edit);

[[nodiscard]] bool openssl_verifies(const PubKey33& key, const Hash32& digest, ByteSpan der);

}  // namespace roulette::crypto::dkls::testing
