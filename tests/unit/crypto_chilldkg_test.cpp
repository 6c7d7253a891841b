// Whole ChillDKG sessions: the key signs, nobody is blamed for nothing, whoever lies is named, and
// recovery data gives a share back. Official vectors stand in tests/vectors.
#include <catch2/catch.hpp>

#include "common/crypto/chilldkg.h"
#include "tests/unit/crypto_fixture.h"

using namespace roulette;
using namespace roulette::crypto;
using namespace roulette::crypto::test;
namespace dkg = roulette::crypto::chilldkg;
using Kind = dkg::Failure::Kind;

namespace {

template <class T>
T& good(dkg::Outcome<T>& outcome) {
  if (const auto* failure = std::get_if<dkg::Failure>(&outcome)) FAIL(failure->what);
  return std::get<T>(outcome);
}

template <class T>
dkg::Failure bad(const dkg::Outcome<T>& outcome) {
  REQUIRE(std::holds_alternative<dkg::Failure>(outcome));
  return std::get<dkg::Failure>(outcome);
}

// One session, step by step; a test may change what lies between two steps.
struct Session {
  Session(std::uint16_t n, std::uint16_t t, std::uint8_t seed) : entropy(seed) {
    params.t = t;
    for (std::uint16_t i = 0; i < n; ++i) {
      keys.push_back(draw_scalar(entropy).value());
      params.host_keys.push_back(public_key(keys.back()).value());
    }
    for (std::uint16_t i = 0; i < n; ++i) {
      auto begun = dkg::Participant::begin(keys[i], params, draw_scalar(entropy).value());
      members.push_back(std::move(good(begun).participant));
      first.push_back(std::move(good(begun).message));
    }
  }
  ByteArray<32> aux() {
    ByteArray<32> out{};
    entropy.fill(out);
    return out;
  }
  void collect() {
    auto begun = dkg::Coordinator::begin(first, params);
    coordinator.emplace(std::move(good(begun).coordinator));
    to_all = good(begun).message;
  }
  dkg::Outcome<Bytes> agree(std::size_t i) { return members[i].agree(keys[i], to_all, aux()); }
  // All steps; what each member ends with.
  std::vector<dkg::Finished> run() {
    collect();
    std::vector<Bytes> second;
    for (std::size_t i = 0; i < members.size(); ++i) {
      auto word = agree(i);
      second.push_back(good(word));
    }
    auto closed = coordinator->finish(second);
    recovery = good(closed).finished.recovery;
    std::vector<dkg::Finished> out;
    for (dkg::Participant& member : members) {
      auto finished = member.finish(good(closed).message);
      out.push_back(std::move(good(finished)));
      CHECK(out.back().recovery == recovery);
    }
    return out;
  }

  SeededEntropy entropy;
  dkg::Params params;
  std::vector<Secret<32>> keys;
  std::vector<dkg::Participant> members;
  std::vector<Bytes> first;
  std::optional<dkg::Coordinator> coordinator;
  Bytes to_all, recovery;
};

DealtGroup group_of(std::vector<dkg::Finished> ends) {
  const dkg::Output& any = ends.front().output;
  const auto n = static_cast<std::uint16_t>(ends.size());
  std::vector<frost::SecretShare> shares;
  for (std::uint16_t i = 0; i < n; ++i)
    shares.push_back(
        frost::SecretShare::create(SignerId(i), std::move(*ends[i].output.share)).value());
  return {frost::Group::create(n, any.t, any.threshold_key, any.public_shares).value(),
          std::move(shares)};
}

void makes_a_key_that_signs(std::uint16_t t, std::uint16_t n) {
  Session session(n, t, static_cast<std::uint8_t>(n));
  const DealtGroup made = group_of(session.run());
  const auto key = frost::TweakContext::key_path_only(made.group.threshold_key()).value();
  std::vector<SignerId> last;
  for (std::uint16_t i = 0; i < t; ++i) last.emplace_back(static_cast<std::uint16_t>(n - 1 - i));
  const Hash32 message = sha256(as_bytes("one withdrawal"));
  Round round = open_round(made, key, last, message, session.entropy);
  const auto shares = sign_all(made, round);
  const auto signature = std::get<Signature>(frost::aggregate(round.session, shares).value());
  CHECK(schnorr_verify(key.output_key(), message, signature));
}

}  // namespace

TEST_CASE("a key that nobody dealt signs: 1 of 1, 2 of 3, 3 of 5, 11 of 15", "[crypto]") {
  makes_a_key_that_signs(1, 1);
  makes_a_key_that_signs(2, 3);
  makes_a_key_that_signs(3, 5);
  makes_a_key_that_signs(11, 15);
}

TEST_CASE("recovery data and a host key give the share back, another key nothing", "[crypto]") {
  Session session(5, 3, 1);
  const auto ends = session.run();
  for (std::size_t i = 0; i < ends.size(); ++i) {
    auto found = dkg::recover(&session.keys[i], session.recovery);
    CHECK(to_hex(good(found).output.share->span()) == to_hex(ends[i].output.share->span()));
    CHECK(good(found).output.public_shares == ends[i].output.public_shares);
    CHECK(good(found).params == session.params);
  }
  auto found = dkg::recover(nullptr, session.recovery);
  CHECK_FALSE(good(found).output.share.has_value());
  const Secret<32> stranger = draw_scalar(session.entropy).value();
  CHECK(bad(dkg::recover(&stranger, session.recovery)).kind == Kind::HostKey);
  // A flipped bit anywhere is found.
  for (std::size_t i = 0; i < session.recovery.size(); i += 7) {
    Bytes damaged = session.recovery;
    damaged[i] ^= 0x10;
    CHECK(bad(dkg::recover(nullptr, damaged)).kind == Kind::RecoveryData);
  }
  for (const std::size_t size : {std::size_t{0}, std::size_t{3}, std::size_t{4}, std::size_t{500}})
    CHECK(bad(dkg::recover(nullptr, ByteSpan(session.recovery).first(size))).kind ==
          Kind::RecoveryData);
}

TEST_CASE("nobody pays to a key before each member's word that it keeps the data", "[crypto]") {
  Session session(3, 2, 2);
  (void)session.run();
  std::vector<Signature> given;
  for (const Secret<32>& key : session.keys) {
    auto word = dkg::acknowledge(key, session.recovery, session.params, session.aux());
    given.push_back(good(word));
  }
  CHECK_FALSE(dkg::check_acknowledgements(session.recovery, session.params, given));
  std::swap(given[1], given[2]);
  const auto failure = dkg::check_acknowledgements(session.recovery, session.params, given);
  REQUIRE(failure.has_value());
  CHECK(failure->participant == 1);
  given.pop_back();
  CHECK(dkg::check_acknowledgements(session.recovery, session.params, given)->kind == Kind::Form);
  Session other(3, 2, 3);
  (void)other.run();
  CHECK(
      bad(dkg::acknowledge(session.keys[0], other.recovery, session.params, session.aux())).kind ==
      Kind::RecoveryData);
}

TEST_CASE("a member that sends another one a wrong share is named by it", "[crypto]") {
  Session session(5, 3, 4);
  // The last byte of what member 3 encrypted for member 1.
  const std::size_t behind = (session.members.size() - 2) * 32;
  session.first[3][session.first[3].size() - behind - 1] ^= 1;
  session.collect();
  for (std::size_t i = 0; i < session.members.size(); ++i) {
    const auto word = session.agree(i);
    if (i != 1)
      CHECK(std::holds_alternative<Bytes>(word));
    else
      CHECK(bad(word).kind == Kind::Unknown);
  }
  auto inquiry = dkg::Coordinator::investigate(session.first, session.params);
  const dkg::Failure found = session.members[1].investigate(good(inquiry)[1]);
  CHECK(found.kind == Kind::ParticipantOrCoordinator);
  CHECK(found.participant == 3);
}

TEST_CASE("a session of which one member signed something else ends without a key", "[crypto]") {
  Session session(3, 2, 5);
  session.collect();
  std::vector<Bytes> second;
  for (std::size_t i = 0; i < 3; ++i) {
    auto word = session.agree(i);
    second.push_back(good(word));
  }
  second[1][10] ^= 1;  // signed something else
  CHECK(bad(session.coordinator->finish(second)).participant == 1);
  Bytes certificate;
  for (const Bytes& word : second) append(certificate, word);
  CHECK(bad(session.members[0].finish(certificate)).kind == Kind::Coordinator);
}
