// The official vectors of FROST-secp256k1-SHA256-TR-v1 on keys: the making of one by its members,
// and the repair of a share. Keys here are made by ChillDKG and lost shares come back by new ones
// (crypto/renewal.h), so what is held against them is the mathematics that these use: polynomials,
// commitments, a group's checks, the tweak of its key, sums of scalars.
#include "common/crypto/frost_tr.h"
#include "common/crypto/hash.h"
#include "common/crypto/polynomial.h"
#include "common/crypto/scalar.h"
#include "tests/vectors/crypto_files.h"

namespace roulette::crypto::test {
namespace {

constexpr std::uint16_t kMembers = 3, kThreshold = 2;

struct Member {
  std::vector<Secret<32>> coefficients;
  std::vector<std::optional<Point>> commitments;
  const json* given = nullptr;
};

std::vector<Member> members_of(const json& inputs) {
  std::vector<Member> out;
  for (std::uint16_t i = 1; i <= kMembers; ++i) {
    const json& given = inputs.at(std::to_string(i));
    Member member;
    member.given = &given;
    member.coefficients.emplace_back(hex_array<32>(given.at("signing_key")));
    member.coefficients.emplace_back(hex_array<32>(given.at("coefficient")));
    for (const json& one : given.at("vss_commitments"))
      member.commitments.push_back(Point::parse(hex_array<33>(one)));
    out.push_back(std::move(member));
  }
  return out;
}

// HDKG of the suite: RFC 9380's expansion to 48 bytes, modulo the order.
Scalar proof_challenge(ByteSpan identifier, ByteSpan key, ByteSpan nonce) {
  const std::string tag = std::string(frost_tr::kSchemeVersion) + "dkg";
  const auto close = [&tag](Sha256& hash) {
    return hash.update(as_bytes(tag)).update_u8(static_cast<std::uint8_t>(tag.size())).finish();
  };
  Sha256 first;
  first.update(ByteArray<64>{}).update(identifier).update(key).update(nonce);
  first.update_u8(0).update_u8(48).update_u8(0);
  const Hash32 b0 = close(first);
  Sha256 one;
  const Hash32 b1 = close(one.update(b0).update_u8(1));
  Hash32 mixed{};
  for (std::size_t i = 0; i < mixed.size(); ++i)
    mixed[i] = static_cast<std::uint8_t>(b0[i] ^ b1[i]);
  Sha256 two;
  const Hash32 b2 = close(two.update(mixed).update_u8(2));
  Scalar high{}, low{}, shift{};
  std::copy_n(b1.begin(), 24, high.begin() + 8);
  std::copy_n(b1.begin() + 24, 8, low.begin() + 8);
  std::copy_n(b2.begin(), 16, low.begin() + 16);
  shift[7] = 1;  // 2^192
  return add(mul(high, shift), low);
}

// Of each member's polynomial the value at `x`, as its receiver adds them up.
Scalar share_at(std::uint16_t x, const std::vector<Member>& members) {
  Scalar out{};
  for (const Member& member : members) {
    const auto part = evaluate(std::span<const Secret<32>>(member.coefficients), x);
    REQUIRE(part.ok());
    out = add(out, *to_array<32>(part->span()));
  }
  return out;
}

Scalar scalar_sum(const json& group, const std::string& name, int many) {
  Scalar total{};
  for (int i = 1; i <= many; ++i)
    total = add(total, hex_array<32>(group.at(name + "_" + std::to_string(i))));
  return total;
}

}  // namespace

TEST_CASE("frost-secp256k1-tr vectors: members make a key, and its tweaked shares sign") {
  const auto all = json_vectors("frost-secp256k1-tr/vectors_dkg.json");
  if (!all) return;
  const json& inputs = all->at("inputs");
  const std::vector<Member> members = members_of(inputs);
  std::vector<std::optional<Point>> commitments(kThreshold);
  for (std::uint16_t i = 0; i < kMembers; ++i) {
    const Member& member = members[i];
    for (std::size_t j = 0; j < kThreshold; ++j) {
      CHECK(public_key(member.coefficients[j]).value() == member.commitments[j]->serialize());
      commitments[j] = sum(commitments[j], member.commitments[j]);
    }
    // z G - c P is the nonce, with an even y.
    const auto proof = hex_array<64>(member.given->at("proof_of_knowledge"));
    const auto z = to_array<32>(ByteSpan(proof).last(32));
    Bytes nonce{2};
    append(nonce, ByteSpan(proof).first(32));
    const Scalar c =
        proof_challenge(scalar_from(i + 1U), member.commitments[0]->serialize(), nonce);
    const auto found = multiply_add(negate(c), *member.commitments[0], *z);
    REQUIRE(found.has_value());
    CHECK(found->serialize() == *to_array<33>(nonce));
    for (const auto& [from, share] : member.given->at("signing_shares").items()) {
      const auto& dealer = members[std::stoul(from) - 1].coefficients;
      const auto made = evaluate(std::span<const Secret<32>>(dealer), i + 1U);
      CHECK(to_hex(made->span()) == share.get<std::string>());
    }
  }

  std::vector<frost::SecretShare> shares;
  std::vector<frost::PubShare33> publics;
  for (std::uint16_t i = 0; i < kMembers; ++i) {
    shares.push_back(
        frost::SecretShare::create(SignerId(i), Secret<32>(share_at(i + 1U, members))).value());
    publics.push_back(shares.back().public_share());
    CHECK(evaluate(std::span<const std::optional<Point>>(commitments), i + 1U)->serialize() ==
          publics.back());
  }
  const PubKey33 key = commitments[0]->serialize();
  const auto group = frost::Group::create(kMembers, kThreshold, key, publics);
  REQUIRE(group.ok());
  // The suite's key commits to no script, as a wallet's does here. It keeps tweaked shares; ours
  // are tweaked when they sign.
  const auto wallet = frost::TweakContext::key_path_only(key).value();
  const auto given_key = hex_array<33>(inputs.at("verifying_key"));
  CHECK(wallet.output_key() == xonly(given_key));
  for (std::uint16_t i = 0; i < kMembers; ++i) {
    const Scalar raw = *to_array<32>(shares[i].secret().span());
    Scalar tweaked = add(wallet.gacc_negative() ? negate(raw) : raw, wallet.tacc());
    if (wallet.q().odd() != (given_key[0] == 3)) tweaked = negate(tweaked);
    CHECK(tweaked == hex_array<32>(members[i].given->at("signing_share")));
    CHECK(public_key(Secret<32>(tweaked)).value() ==
          hex_array<33>(members[i].given->at("verifying_share")));
  }
}

TEST_CASE("frost-secp256k1-tr vectors: what helpers of a lost share say adds up") {
  const auto all = json_vectors("frost-secp256k1-tr/repair-share.json");
  if (!all) return;
  const json& scalars = all->at("scalar_generation");
  CHECK(scalar_sum(scalars, "random_scalar", 3) == hex_array<32>(scalars.at("random_scalar_sum")));
  const json& sigmas = all->at("sigma_generation");
  CHECK(scalar_sum(sigmas, "sigma", 4) == hex_array<32>(sigmas.at("sigma_sum")));
}

}  // namespace roulette::crypto::test
