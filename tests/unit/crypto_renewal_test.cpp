// A key that stays under new shares: who may pass it on to whom, and whose part of it is wrong.
// Whole renewals run in the simulator (sim_ceremony_test.cpp).
#include <catch2/catch.hpp>

#include <algorithm>

#include "common/crypto/dealer.h"
#include "common/crypto/renewal.h"
#include "tests/unit/crypto_fixture.h"

using namespace roulette;
using namespace roulette::crypto;

TEST_CASE("a member goes unreplaced only where more than half remember without it") {
  for (std::uint16_t n = 1; n <= 9; ++n) {
    for (std::uint16_t n_next = 1; n_next <= 9; ++n_next) {
      CAPTURE(n, n_next);
      const int remember = n / 2 + 1 - std::max(0, n - n_next) + std::max(0, n_next - n);
      CHECK(check_succession(n, n_next).ok() == (remember > n_next / 2));
    }
  }
  CHECK_THAT(check_succession(7, 5).error().message, Catch::Matchers::Contains("Replace the"));
}

TEST_CASE("a wrong part of the key that stays is named, and a right one is told once") {
  test::SeededEntropy entropy(24);
  auto old = deal(3, 2, entropy);
  REQUIRE(old.ok());
  chilldkg::Params params;
  params.t = 2;
  std::vector<Secret<32>> hosts;
  for (int i = 0; i < 3; ++i) {
    hosts.push_back(draw_scalar(entropy).value());
    params.host_keys.push_back(*public_key(hosts.back()));
  }
  const std::vector<SignerId> dealers{SignerId(0), SignerId(2)};
  std::vector<Bytes> first;
  std::vector<Shift> shifts;
  for (std::size_t i = 0; i < 3; ++i) {
    auto begun = chilldkg::Participant::begin(hosts[i], params, draw_scalar(entropy).value());
    auto& made = std::get<chilldkg::Participant::Begun>(begun);
    const auto part = part_of(old->shares[i], dealers);
    CHECK(part.ok() == (i != 1));
    const auto shift = made.participant.shift_to(part ? &*part : nullptr);
    REQUIRE(shift.has_value());
    CHECK_FALSE(made.participant.shift_to(nullptr).has_value());
    first.push_back(made.message);
    shifts.push_back(*shift);
  }
  CHECK(std::holds_alternative<Shift>(sum_of_shifts(old->group, dealers, first, shifts)));
  for (std::uint16_t byzantine = 0; byzantine < 3; ++byzantine) {
    std::vector<Shift> lies = shifts;
    lies[byzantine][31] ^= 1;
    const auto found = sum_of_shifts(old->group, dealers, first, lies);
    REQUIRE(std::holds_alternative<chilldkg::Failure>(found));
    CHECK(std::get<chilldkg::Failure>(found).participant == byzantine);
  }
}
