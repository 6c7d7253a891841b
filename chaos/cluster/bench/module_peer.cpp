// See module_peer.h.
#include "chaos/cluster/bench/module_peer.h"

#include <secp256k1_schnorrsig.h>

#include "common/base/assert.h"

namespace roulette::chaos::cluster::bench {
namespace {

void yes(int answer) {
  ROULETTE_ASSERT(answer == 1);
}

}  // namespace

ModulePeer::ModulePeer(std::uint16_t t) {
  message_ = library_.draw();
  std::vector<const secp256k1_pubkey*> list;
  pairs_.resize(t);
  keys_.resize(t);
  for (std::uint16_t i = 0; i < t; ++i) {
    yes(secp256k1_keypair_create(library_.context, &pairs_[i], library_.draw().data()));
    yes(secp256k1_keypair_pub(library_.context, &keys_[i], &pairs_[i]));
    list.push_back(&keys_[i]);
  }
  yes(secp256k1_musig_pubkey_agg(library_.context, &key_, &aggregate_, list.data(), t));
  // The wallet's key path tweak, as the schemes have it. Its value is anybody's.
  secp256k1_pubkey tweaked;
  yes(secp256k1_musig_pubkey_xonly_tweak_add(library_.context, &tweaked, &aggregate_,
                                             library_.draw().data()));
  yes(secp256k1_xonly_pubkey_from_pubkey(library_.context, &key_, nullptr, &tweaked));
  std::vector<secp256k1_musig_secnonce> secrets(t);
  nonces_.resize(t);
  for (std::uint16_t i = 0; i < t; ++i) {
    secp256k1_musig_pubnonce published;
    secrets[i] = fresh(i, published);
    yes(secp256k1_musig_pubnonce_serialize(library_.context, nonces_[i].data(), &published));
    if (i == 0) first_nonce_ = published;
  }
  session();
  shares_.resize(t);
  for (std::uint16_t i = 0; i < t; ++i) {
    secp256k1_musig_partial_sig share;
    yes(secp256k1_musig_partial_sign(library_.context, &share, &secrets[i], &pairs_[i], &aggregate_,
                                     &session_));
    yes(secp256k1_musig_partial_sig_serialize(library_.context, shares_[i].data(), &share));
  }
  share_check();
  aggregate();
}

void ModulePeer::nonce() {
  secp256k1_musig_pubnonce published;
  std::array<unsigned char, 66> bytes{};
  [[maybe_unused]] const auto secret = fresh(0, published);
  yes(secp256k1_musig_pubnonce_serialize(library_.context, bytes.data(), &published));
}

void ModulePeer::session() {
  std::vector<secp256k1_musig_pubnonce> parsed(nonces_.size());
  std::vector<const secp256k1_musig_pubnonce*> list;
  for (std::size_t i = 0; i < nonces_.size(); ++i) {
    yes(secp256k1_musig_pubnonce_parse(library_.context, &parsed[i], nonces_[i].data()));
    list.push_back(&parsed[i]);
  }
  secp256k1_musig_aggnonce sum;
  yes(secp256k1_musig_nonce_agg(library_.context, &sum, list.data(), list.size()));
  yes(secp256k1_musig_nonce_process(library_.context, &session_, &sum, message_.data(),
                                    &aggregate_));
}

void ModulePeer::prepare(int n) {
  prepared_.clear();
  for (int i = 0; i < n; ++i) {
    secp256k1_musig_pubnonce published;
    prepared_.push_back(fresh(0, published));
  }
}

// Under a session of another nonce: the module does not look, and the work is the same.
void ModulePeer::share(int i) {
  secp256k1_musig_partial_sig share;
  std::array<unsigned char, 32> bytes{};
  yes(secp256k1_musig_partial_sign(library_.context, &share,
                                   &prepared_[static_cast<std::size_t>(i)], &pairs_[0], &aggregate_,
                                   &session_));
  yes(secp256k1_musig_partial_sig_serialize(library_.context, bytes.data(), &share));
}

void ModulePeer::share_check() {
  secp256k1_musig_partial_sig share;
  yes(secp256k1_musig_partial_sig_parse(library_.context, &share, shares_[0].data()));
  yes(secp256k1_musig_partial_sig_verify(library_.context, &share, &first_nonce_, &keys_[0],
                                         &aggregate_, &session_));
}

void ModulePeer::aggregate() {
  std::vector<secp256k1_musig_partial_sig> parsed(shares_.size());
  std::vector<const secp256k1_musig_partial_sig*> list;
  for (std::size_t i = 0; i < parsed.size(); ++i) {
    yes(secp256k1_musig_partial_sig_parse(library_.context, &parsed[i], shares_[i].data()));
    list.push_back(&parsed[i]);
  }
  std::array<unsigned char, 64> signature{};
  yes(secp256k1_musig_partial_sig_agg(library_.context, signature.data(), &session_, list.data(),
                                      list.size()));
  yes(secp256k1_schnorrsig_verify(library_.context, signature.data(), message_.data(), 32, &key_));
}

secp256k1_musig_secnonce ModulePeer::fresh(std::size_t signer,
                                           secp256k1_musig_pubnonce& published) {
  secp256k1_musig_secnonce secret;
  Bytes32 random = library_.draw();
  Bytes32 own{};
  yes(secp256k1_keypair_sec(library_.context, own.data(), &pairs_[signer]));
  yes(secp256k1_musig_nonce_gen(library_.context, &secret, &published, random.data(), own.data(),
                                &keys_[signer], nullptr, &aggregate_, nullptr));
  return secret;
}

CurveOperations::CurveOperations() {
  secret_ = library_.draw();
  message_ = library_.draw();
  scalar_ = library_.draw();
  yes(secp256k1_keypair_create(library_.context, &pair_, secret_.data()));
  yes(secp256k1_keypair_xonly_pub(library_.context, &xonly_, nullptr, &pair_));
  yes(secp256k1_keypair_pub(library_.context, &point_, &pair_));
  yes(secp256k1_ec_pubkey_create(library_.context, &other_, scalar_.data()));
  std::size_t size = bytes_.size();
  yes(secp256k1_ec_pubkey_serialize(library_.context, bytes_.data(), &size, &point_,
                                    SECP256K1_EC_COMPRESSED));
  sign();
}

void CurveOperations::sign() {
  yes(secp256k1_schnorrsig_sign32(library_.context, signature_.data(), message_.data(), &pair_,
                                  scalar_.data()));
}

void CurveOperations::verify() {
  yes(secp256k1_schnorrsig_verify(library_.context, signature_.data(), message_.data(), 32,
                                  &xonly_));
}

void CurveOperations::parse() {
  secp256k1_pubkey point;
  yes(secp256k1_ec_pubkey_parse(library_.context, &point, bytes_.data(), bytes_.size()));
}

void CurveOperations::multiply_generator() {
  secp256k1_pubkey point;
  yes(secp256k1_ec_pubkey_create(library_.context, &point, secret_.data()));
}

void CurveOperations::multiply() {
  secp256k1_pubkey point = point_;
  yes(secp256k1_ec_pubkey_tweak_mul(library_.context, &point, scalar_.data()));
}

void CurveOperations::add() {
  const secp256k1_pubkey* list[] = {&point_, &other_};
  secp256k1_pubkey sum;
  yes(secp256k1_ec_pubkey_combine(library_.context, &sum, list, 2));
}

void CurveOperations::add_many() {
  std::array<const secp256k1_pubkey*, 16> list{};
  for (std::size_t i = 0; i < list.size(); ++i) list[i] = i % 3 == 0 ? &other_ : &point_;
  secp256k1_pubkey sum;
  yes(secp256k1_ec_pubkey_combine(library_.context, &sum, list.data(), list.size()));
}

}  // namespace roulette::chaos::cluster::bench
