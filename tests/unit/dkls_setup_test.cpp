// Threshold ECDSA: the arithmetic, and the seed set-up with honest and cheating peers.
#include <catch2/catch.hpp>

#include "tests/unit/dkls_parties.h"

namespace roulette::crypto::dkls::testing {

TEST_CASE("dkls arithmetic agrees with libsecp256k1 at every carry boundary") {
  std::vector<Scalar> values;
  Scalar power = scalar_from(1);
  for (int bit = 0; bit <= 256; ++bit, power = add(power, power)) {
    if (bit % 64 != 0 && bit % 64 != 63) continue;
    const Scalar below = add(power, negate(scalar_from(1)));
    values.insert(values.end(), {power, below, negate(power), negate(below)});
  }
  ProductSum products;
  Scalar expected{};
  for (const Scalar& a : values) {
    for (const Scalar& b : values) {
      REQUIRE((Residue(a) + Residue(b)).bytes() == add(a, b));
      REQUIRE((Residue(a) - Residue(b)).bytes() == add(a, negate(b)));
      REQUIRE((Residue(a) * Residue(b)).bytes() == mul(a, b));
      products.add(Factor(Residue(a)), Residue(b));
      expected = add(expected, mul(a, b));
      REQUIRE(products.total().bytes() == expected);
      ProductSum one_product{Residue(b)};
      one_product.add(Factor(Residue(a)), Residue(b));
      REQUIRE(one_product.total().bytes() == add(b, mul(a, b)));
    }
    Scalar large = a;
    for (std::uint8_t& byte : large) byte ^= 0xff;
    const Residue reduced(large);
    reduce_mod_order(large);
    REQUIRE(reduced.bytes() == large);
  }
}

TEST_CASE("the dkls expander, which pads its own input, computes the specified tagged hashes") {
  const Hash32 context = sha256({});
  const Block key = first_block(sha256(context));
  const Expander expand(tag<"extension-column">(), context);
  for (const std::size_t index : {0UL, 1UL, kOts - 1, 0x01020304UL}) {
    for (std::uint8_t c = 0; c < 3; ++c)
      CHECK(expand(index, key)[c] ==
            hash<"extension-column">(context, Hash32{}, index, key, ByteArray<1>{c}));
  }
}

TEST_CASE("dkls zeroes a secret when it is destroyed") {
  Hash32 storage{};
  auto* secret = new (storage.data()) Erased<Hash32>(sha256({}));
  REQUIRE(*secret != Hash32{});
  secret->~Erased();
  CHECK(storage == Hash32{});
}

TEST_CASE(
    "a dkls set-up makes OTs in both directions and drops what is not the peer's next message") {
  Parties parties(2, 3);
  const SignerId zero(0), one(1), two(2);
  SeedSetup sides[] = {parties.start_setup(zero, one), parties.start_setup(one, zero)};
  const auto hello = [](SeedSetup setup) { return passed(setup.step()).message; };
  CHECK_FALSE(sides[0].receive({}));
  CHECK_FALSE(sides[0].receive(hello(parties.start_setup(two, zero))));
  CHECK_FALSE(sides[0].receive(hello(parties.start_setup(one, two))));
  CHECK_FALSE(sides[0].receive(hello(parties.start_setup(one, zero, Hash32{1}))));
  CHECK_FALSE(sides[0].receive(hello(Parties(2, 3, 2).start_setup(one, zero))));

  SeedsPtr seeds[2];
  std::size_t steps = 0;
  for (; !seeds[1]; ++steps) {
    const std::size_t i = sides[0].has_work() ? 0 : 1;
    const auto progress = passed(sides[i].step());
    seeds[i] = progress.seeds;
    if (progress.message.empty()) continue;
    Bytes damaged = progress.message;
    damaged[100] ^= 1;
    CHECK_FALSE(sides[1 - i].receive(damaged));
    CHECK_FALSE(sides[i].receive(progress.message));  // reflected
    CHECK(sides[1 - i].receive(progress.message));
    CHECK_FALSE(sides[1 - i].receive(progress.message));  // repeated
  }
  CHECK(steps == 2 * 4);
  CHECK(seeds[0]->id() == seeds[1]->id());
  for (std::size_t i = 0; i < 2; ++i) {
    const ChosenKeys& chosen = seeds[i]->material().chosen;
    const BothKeys& both = seeds[1 - i]->material().both;
    for (std::size_t l = 0; l < kBaseOts; ++l) {
      const std::size_t bit = chosen.choices.bit(l) & 1;
      CHECK(secrets_equal(chosen.keys[l], both[l][bit]));
      CHECK_FALSE(secrets_equal(chosen.keys[l], both[l][1 - bit]));
    }
  }
}

TEST_CASE("a dkls set-up refuses a wrong peer, share or threshold") {
  Parties parties(2, 3), others(1, 3, 2);
  const auto start = [&](const Parties& group, const Parties& share, std::uint16_t peer) {
    return describe(SeedSetup::start(group.dealt.group, share.dealt.shares[0], SignerId(peer), {},
                                     parties.entropy));
  };
  CHECK(start(parties, parties, 0) == "request");
  CHECK(start(parties, parties, 3) == "request");
  CHECK(start(parties, others, 1) == "request");
  CHECK(start(others, others, 1) == "request");
}

TEST_CASE("a dkls set-up catches a peer that cheats in any message") {
  Parties parties(2, 3);
  const auto with_hello = [&](void (*change)(HelloBody&)) {
    return forged_setup(parties, Kind::Hello, edit_last<HelloBody>(change));
  };
  const auto with_flip = [&](Kind kind, std::size_t from_end) {
    return forged_setup(parties, kind, [&](Bytes& body) { body[body.size() - from_end] ^= 0x80; });
  };
  CHECK(forged_setup(parties, Kind::Choices, [](Bytes&) {}) == "passed");
  CHECK(with_hello([](HelloBody& h) { h.channel_point = {}; }) == "format by 1");
  CHECK(with_hello([](HelloBody& h) { h.ot_point = {}; }) == "format by 1");
  CHECK(with_hello([](HelloBody& h) { h.ot_point = h.channel_point; }) == "base-ot-proof by 1");
  CHECK(with_flip(Kind::Choices, 33) == "format by 1");
  CHECK(with_flip(Kind::Responses, 1) == "base-ot-response by 1");
  CHECK(forged_setup(parties, Kind::Openings, [](Bytes&) {}) == "passed");
  constexpr std::size_t kExtension = sizeof(ExtensionMessage);
  CHECK(with_flip(Kind::Openings, kExtension + 1) == "base-ot-opening by 0");
  CHECK(with_flip(Kind::Openings, kExtension + 33) == "base-ot-opening by 0");
  CHECK(with_flip(Kind::Openings, kExtension) == "extension by 0");
  CHECK(with_flip(Kind::Openings, 1) == "extension by 0");

  // Swapped openings still match the challenge, but not the receiver's key.
  const auto swapped = edit_last<OpeningsBody>(
      [](OpeningsBody& body) { std::swap(body.openings[5][0], body.openings[5][1]); });
  CHECK(forged_setup(parties, Kind::Openings, swapped) == "base-ot-opening by 0");
  // A = B would make the second key public.
  PerBaseOt<PubKey33> choices;
  choices.fill(generator().serialize());
  CHECK_FALSE(BaseOtSender{{}, Residue(scalar_from(1)), {}}.challenge(choices).has_value());
  CHECK(BaseOtSender{{}, Residue(scalar_from(2)), {}}.challenge(choices).has_value());
}

}  // namespace roulette::crypto::dkls::testing
