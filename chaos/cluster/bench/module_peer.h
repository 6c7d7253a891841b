// libsecp256k1 called directly: its MuSig2 module as the peer that threshold signing is compared
// with, and the single operations that floors are counted in.
//
// Invariant: each function is one step on fixed inputs and asserts that the library said yes, so
// that nothing is timed that failed. Keys are throw-away; nothing here signs for a wallet.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include <secp256k1.h>
#include <secp256k1_extrakeys.h>
#include <secp256k1_musig.h>

#include "chaos/experiment/prng.h"

namespace roulette::chaos::cluster::bench {

using Bytes32 = std::array<unsigned char, 32>;

struct Library {
  secp256k1_context* context = secp256k1_context_create(SECP256K1_CONTEXT_NONE);
  experiment::Prng prng{1};
  Library() = default;
  Library(const Library&) = delete;
  Library& operator=(const Library&) = delete;
  ~Library() { secp256k1_context_destroy(context); }

  // A number below the order: its first byte is not 0xff.
  Bytes32 draw() {
    Bytes32 out{};
    for (unsigned char& byte : out) byte = static_cast<unsigned char>(prng.next());
    out[0] = static_cast<unsigned char>(out[0] & 0x7f);
    return out;
  }
};

// n = t keys; what t signers of a 3-of-5 do is beside what three MuSig2 signers do.
class ModulePeer {
 public:
  explicit ModulePeer(std::uint16_t t);

  void nonce();
  void session();        // from the public nonces' bytes: parse, add, process
  void prepare(int n);   // n secret nonces for share()
  void share(int i);     // uses up the i-th
  void share_check();    // from the share's bytes
  void aggregate();      // from the shares' bytes; verifies the signature

 private:
  secp256k1_musig_secnonce fresh(std::size_t signer, secp256k1_musig_pubnonce& published);

  Library library_;
  Bytes32 message_{};
  std::vector<secp256k1_keypair> pairs_;
  std::vector<secp256k1_pubkey> keys_;
  std::vector<std::array<unsigned char, 66>> nonces_;  // as they arrive
  secp256k1_musig_pubnonce first_nonce_{};             // the first one, parsed as a session has it
  std::vector<std::array<unsigned char, 32>> shares_;
  secp256k1_musig_keyagg_cache aggregate_{};
  secp256k1_xonly_pubkey key_{};
  secp256k1_musig_session session_{};
  std::vector<secp256k1_musig_secnonce> prepared_;
};

class CurveOperations {
 public:
  CurveOperations();

  void sign();
  void verify();
  void parse();               // 33 bytes to a point: a square root
  void multiply_generator();  // constant time, as for a secret
  void multiply();            // variable time, of a public point
  void add();                 // two points
  void add_many();            // sixteen

 private:
  Library library_;
  Bytes32 secret_{}, message_{}, scalar_{};
  secp256k1_keypair pair_{};
  secp256k1_xonly_pubkey xonly_{};
  secp256k1_pubkey point_{}, other_{};
  std::array<unsigned char, 33> bytes_{};
  std::array<unsigned char, 64> signature_{};
};

}  // namespace roulette::chaos::cluster::bench
