// Threshold ECDSA: honest sessions, and a cheating party for every check of signing. Signer 0 is
// always honest.
#include <catch2/catch.hpp>

#include "common/crypto/dkls/multiplication.h"
#include "tests/unit/dkls_parties.h"

namespace roulette::crypto::dkls::testing {
namespace {

using crypto::test::ids_of;

Parties three_connected() {
  static const Parties original = [] {
    Parties out(2, 3);
    out.connect(ids_of({0, 1, 2}));
    return out;
  }();
  return original.clone();
}

// Signer 0's result, and the peers whose seeds it erased.
template <class T>
std::string consequences(const Attempt& attempt, const Outcome<T>& outcome) {
  std::string out = describe(outcome);
  if (out != "passed") CHECK_FALSE(attempt.sessions[0].open());
  for (const SeedsPtr& pair : attempt.parties.seeds[0]) {
    if (pair && !pair->usable()) out += ", erased " + std::to_string(pair->peer().value());
  }
  return out;
}

// Three signers and two digests. `interfere` gets signer 2's message of one round to signer 0.
std::string with_interference(Kind kind,
                              const std::function<void(Attempt&, Envelope&)>& interfere) {
  Parties parties = three_connected();
  Attempt attempt(parties, parties.request(3, 2));
  if (kind == Kind::Round2) attempt.round2();
  interfere(attempt, attempt.inbox[0].back());
  return kind == Kind::Round1 ? consequences(attempt, attempt.sessions[0].round2(attempt.inbox[0]))
                              : consequences(attempt, attempt.sessions[0].round3(attempt.inbox[0]));
}

template <class Part>
std::string with_forged(void (*change)(Part&)) {
  return with_interference(std::is_same_v<Part, Round1Part> ? Kind::Round1 : Kind::Round2,
                           [&](Attempt& attempt, Envelope& message) {
                             attempt.forge(message, edit_last<Part>(change));
                           });
}

// What signer 1 claims, and what it really multiplies.
struct Inputs {
  Residue honest_nonce;  // signer 0's, which a real peer cannot know
  Residue nonce, nonce_error, key_offset, key_error;
};

// Plays signer 1 step by step, with messages that are consistent except for the chosen inputs.
std::string with_inputs(void (*choose)(Inputs&)) {
  Parties parties = three_connected();
  auto same_entropy = parties.entropy;
  Attempt attempt(parties, {{}, ids_of({0, 1}), {Hash32{1}}});
  const Hash32 request = attempt.request_digest(), salt{};
  const SeedValues& seeds = parties.seeds[1][0]->material();
  Randomness random(same_entropy, parties.dealt.shares[0].secret().span(),
                    hash<"signing">(request, seeds.channel.seed_id()));
  Inputs in{Residue(random.next()), Residue(Hash32{7}), {}, {}, {}};
  choose(in);
  const PubKey33 nonce_point = public_point(in.nonce).serialize();
  const Hash32 commitment = hash<"commitment">(request, seeds.self, 0U, nonce_point, salt);
  const auto context = [&](SignerId receiver, const Round1Part& part) {
    return hash<"extension">(seeds.transcript, request, receiver, 0U, part.commitment);
  };

  Round1Part honest;
  attempt.forge(attempt.inbox[1][0],
                edit_last<Round1Part>([&](Round1Part& part) { honest = part; }));
  const auto first = [&](Round1Part& part) {
    ReceiverOts ots;
    part.commitment = commitment;
    extend_as_receiver(seeds.both, context(seeds.self, part), random, ots, part.extension);
  };
  attempt.forge(attempt.inbox[0][0], edit_last<Round1Part>(first));
  attempt.round2();
  const auto second = [&](Round2Part& part) {
    part.session_id = hash<"session-id">(request, honest.commitment, commitment);
    // Signer 1's Lagrange coefficient is -1.
    const Residue key = in.key_offset - Residue(parties.dealt.shares[1].secret().span()) -
                        Residue(hash<"zero-share">(seeds.zero_seed, part.session_id, 0U));
    SenderOts ots;
    REQUIRE(extend_as_sender(seeds.chosen, context(seeds.peer, honest), honest.extension, ots));
    const auto shares = multiply_as_sender(
        ots, part.session_id, {in.nonce + in.nonce_error, key + in.key_error, Residue()},
        part.multiplication);
    part.nonce_point = nonce_point;
    part.salt = salt;
    part.key_point = public_point(key).serialize();
    part.product_points = {public_point(shares[0]).serialize(),
                           public_point(shares[1]).serialize()};
  };
  attempt.forge(attempt.inbox[0][0], edit_last<Round2Part>(second));
  return consequences(attempt, attempt.sessions[0].round3(attempt.inbox[0]));
}

}  // namespace

TEST_CASE("dkls signatures of random signer sets verify with libsecp256k1 and OpenSSL") {
  const std::uint16_t shapes[][2] = {{2, 2}, {2, 3}, {3, 5}, {4, 5}, {2, 128}};
  for (const auto& [t, n] : shapes) {
    Parties parties(t, n);
    for (const std::size_t digests : {std::size_t{1}, std::size_t{2}, kMaxDigests}) {
      const Request request = parties.request(t, digests);
      const auto signatures = parties.sign_and_verify(request);
      CHECK(signatures.size() == digests);
      CHECK_FALSE(
          openssl_verifies(parties.dealt.group.threshold_key(), request.context, signatures[0]));
    }
  }
}

TEST_CASE("dkls signs extreme and equal digests, each with its own nonce") {
  Parties parties = three_connected();
  Request request = parties.request(3, 3);
  request.digests[0] = request.digests[1] = {};
  request.digests[2].fill(0xff);
  const auto signatures = parties.sign_and_verify(request);
  CHECK(signatures[0] != signatures[1]);
  CHECK(parties.sign_and_verify(request)[0] != signatures[0]);
}

// The expected value was computed by a separate model of docs/cluster/threshold-ecdsa.md. It
// depends on every hash on that page. If it changes, so must the version in the tags.
TEST_CASE("dkls messages have the specified bytes") {
  Parties parties(2, 3);
  Attempt attempt(parties, parties.request(3, 2));
  Sha256 all;
  for (const Envelope& message : attempt.inbox[1]) all.update(message.sealed);
  attempt.round2();
  for (const Envelope& message : attempt.inbox[1]) all.update(message.sealed);
  for (const Bytes& share : attempt.round3()) all.update(share);
  CHECK(to_hex(all.finish()) == "5b04fbee17b81bc0d47e330d9915a20c97fc8288fa7e921f2a0fdae45d57d105");
}

TEST_CASE("a dkls session reports its ids and nonces, and runs each round once") {
  Parties parties = three_connected();
  const Request request{{}, ids_of({0, 1}), {Hash32{1}}};
  Attempt attempt(parties, request), repeated(parties, request), skipped(parties, request);
  const auto a = passed(attempt.sessions[0].round2(attempt.inbox[0]));
  const auto b = passed(attempt.sessions[1].round2(attempt.inbox[1]));
  CHECK(a.session_id == b.session_id);
  // The peer's message is replayed, yet the id is new.
  CHECK(passed(repeated.sessions[0].round2(attempt.inbox[0])).session_id != a.session_id);
  CHECK(describe(repeated.sessions[0].round2(repeated.inbox[0])) == "order");
  CHECK(describe(skipped.sessions[0].round3(b.messages)) == "order");
  CHECK(describe(skipped.sessions[0].round2(skipped.inbox[0])) == "order");

  const auto total = sum(Point::parse(a.nonce_points.at(0)), Point::parse(b.nonce_points.at(0)));
  CHECK(passed(attempt.sessions[0].round3(b.messages)).nonce_sums.at(0) == total->serialize());
  CHECK(describe(attempt.sessions[0].round3(b.messages)) == "order");
  const auto started = passed(Session::round1(parties.dealt.group, parties.dealt.shares[0], request,
                                              parties.seeds[0], parties.entropy));
  CHECK(started.seed_ids.at(0) == parties.seeds[1][0]->id());
}

TEST_CASE("a repeating entropy source does not repeat a dkls nonce for another digest") {
  const auto nonce_for = [](const Hash32& digest) {
    Parties parties = three_connected();
    Attempt attempt(parties, {{}, ids_of({0, 1}), {digest}});
    return passed(attempt.sessions[0].round2(attempt.inbox[0])).nonce_points.at(0);
  };
  REQUIRE(nonce_for({1}) == nonce_for({1}));
  CHECK(nonce_for({1}) != nonce_for({2}));
}

TEST_CASE("dkls refuses an invalid request, and seeds of another signer or group") {
  Parties parties = three_connected(), others(2, 3, 2);
  const auto start = [&](std::initializer_list<int> ids, std::size_t digests = 1) {
    return describe(Session::round1(parties.dealt.group, parties.dealt.shares[0],
                                    {{}, ids_of(ids), std::vector<Hash32>(digests)},
                                    parties.seeds[0], parties.entropy));
  };
  for (const auto& result : {start({}), start({0}), start({0, 0}), start({0, 2, 1}), start({0, 3}),
                             start({1, 2}), start({0, 1}, 0), start({0, 1}, kMaxDigests + 1)})
    CHECK(result == "request");
  parties.seeds[0][1] = parties.seeds[2][1];
  CHECK(start({0, 1}) == "seeds with 1");
  CHECK(start({0, 2}) == "passed");
  parties.dealt.group = others.dealt.group;
  CHECK(start({0, 2}) == "request");
  parties.dealt.shares = std::move(others.dealt.shares);
  CHECK(start({0, 2}) == "seeds with 2");
}

TEST_CASE("a faulty relay ends a dkls session, but erases no seeds and blames no signer") {
  for (const Kind kind : {Kind::Round1, Kind::Round2}) {
    const auto relay = [&](void (*interfere)(Attempt&, Envelope&)) {
      return with_interference(kind, interfere);
    };
    CHECK(relay([](Attempt& a, Envelope& m) { std::swap(m, a.inbox[0][0]); }) == "passed");
    CHECK(relay([](Attempt& a, Envelope&) { a.inbox[0].pop_back(); }) == "delivery with 2");
    CHECK(relay([](Attempt& a, Envelope& m) { a.inbox[0].push_back(m); }) == "delivery");
    CHECK(relay([](Attempt& a, Envelope& m) { m = a.inbox[1].back(); }) == "delivery with 2");
    CHECK(relay([](Attempt&, Envelope& m) { m.sealed.clear(); }) == "seal with 2");
    CHECK(relay([](Attempt&, Envelope& m) { m.sealed[0] ^= 3; }) == "seal with 2");
    CHECK(relay([](Attempt&, Envelope& m) { m.sealed[40] ^= 1; }) == "seal with 2");
    CHECK(relay([](Attempt&, Envelope& m) { m.sealed[999] ^= 1; }) == "seal with 2");
    CHECK(relay([](Attempt& a, Envelope& m) { m.sealed = a.inbox[2][0].sealed; }) == "seal with 2");
  }
  const auto other_digest = [](Attempt& attempt, Envelope& message) {
    Request other = attempt.request;
    other.digests[1][0] ^= 1;
    message = Attempt(attempt.parties, other).inbox[0].back();
  };
  CHECK(with_interference(Kind::Round1, other_digest) == "seal with 2");
  const auto restarted_peer = [](Attempt& attempt, Envelope& message) {
    attempt.parties.seeds[2][0] = nullptr;
    attempt.parties.connect(attempt.request.signers);
    message = Attempt(attempt.parties, attempt.request).inbox[0].back();
  };
  CHECK(with_interference(Kind::Round1, restarted_peer) == "seeds with 2");
}

TEST_CASE("dkls catches a signer that commits to a different nonce for each peer") {
  Parties parties = three_connected();
  Attempt attempt(parties, parties.request(3, 1));
  attempt.inbox[1].back() = Attempt(parties, attempt.request).inbox[1].back();
  attempt.round2();
  CHECK(consequences(attempt, attempt.sessions[0].round3(attempt.inbox[0])) == "session-id");
}

TEST_CASE("dkls catches a signer that falsifies a field of its message") {
  const auto first = with_forged<Round1Part>;
  const std::string extension = "extension by 2, erased 2";
  CHECK(first([](auto&) {}) == "passed");
  CHECK(first([](auto& p) { p.commitment[0] ^= 1; }) == extension);
  CHECK(first([](auto& p) { p.extension.columns[4][127].high ^= 1; }) == extension);
  CHECK(first([](auto& p) { p.extension.folded_choices.low ^= 1; }) == extension);
  CHECK(first([](auto& p) { p.extension.folded_columns[127].high ^= 1; }) == extension);

  const auto second = with_forged<Round2Part>;
  const std::string format = "format by 2, erased 2", product = "multiplication by 2, erased 2";
  CHECK(second([](auto&) {}) == "passed");
  CHECK(second([](auto& p) { p.session_id[0] ^= 1; }) == "session-id");
  CHECK(second([](auto& p) { p.nonce_point = {}; }) == format);
  CHECK(second([](auto& p) { p.key_point = {}; }) == format);
  CHECK(second([](auto& p) { p.product_points[0] = {}; }) == format);
  CHECK(second([](auto& p) { p.product_points[1] = {}; }) == format);
  CHECK(second([](auto& p) { p.mask_offset.fill(0xff); }) == format);
  CHECK(second([](auto& p) { p.multiplication.folded_inputs.fill(0xff); }) == format);
  CHECK(second([](auto& p) { p.multiplication.corrections[511][2].fill(0xff); }) == format);
  CHECK(second([](auto& p) { p.nonce_point[0] ^= 1; }) == "commitment by 2, erased 2");
  CHECK(second([](auto& p) { p.salt[0] ^= 1; }) == "commitment by 2, erased 2");
  CHECK(second([](auto& p) { p.multiplication.corrections[511][0] = {}; }) == product);
  CHECK(second([](auto& p) { p.multiplication.folded_inputs = {}; }) == product);
  CHECK(second([](auto& p) { p.multiplication.check[31] ^= 1; }) == product);
  CHECK(second([](auto& p) { p.product_points[0][0] ^= 1; }) == "nonce-product by 2, erased 2");
  CHECK(second([](auto& p) { p.key_point[0] ^= 1; }) == "key-product by 2, erased 2");
}

TEST_CASE("dkls catches a signer that follows the protocol with wrong inputs") {
  CHECK(with_inputs([](Inputs&) {}) == "passed");
  CHECK(with_inputs([](Inputs& in) { in.nonce_error -= in.nonce; }) ==
        "nonce-product by 1, erased 1");
  CHECK(with_inputs([](Inputs& in) { in.key_error = in.nonce; }) == "key-product by 1, erased 1");
  CHECK(with_inputs([](Inputs& in) { in.key_offset = in.nonce; }) == "key-sum, erased 1");
  CHECK(with_inputs([](Inputs& in) { in.nonce = Residue() - in.honest_nonce; }) ==
        "nonce-sum, erased 1");

  Parties parties = three_connected();
  parties.seeds[2][1]->material().zero_seed[0] ^= 1;
  Attempt attempt(parties, parties.request(3, 1));
  attempt.round2();
  CHECK(consequences(attempt, attempt.sessions[0].round3(attempt.inbox[0])) ==
        "key-sum, erased 1, erased 2");
}

TEST_CASE("a probe of a dkls choice bit ends every session on those seeds until a new set-up") {
  Parties parties = three_connected();
  const Request request{{}, ids_of({0, 1}), {Hash32{1}}};
  Attempt early(parties, request), late(parties, request);
  late.round2();
  const Hash32 old_id = parties.seeds[0][1]->id();
  const Block delta = parties.seeds[0][1]->material().chosen.choices;
  // A wrong second key puts other choice bits into one column. That passes where Delta is zero.
  for (std::size_t column = 0; parties.seeds[0][1]->usable(); ++column) {
    parties.seeds[1][0]->material().both.at(column)[1].low ^= 1;
    Attempt probe(parties, request);
    REQUIRE(consequences(probe, probe.sessions[0].round2(probe.inbox[0])) ==
            (delta.bit(column) != 0 ? "extension by 1, erased 1" : "passed"));
  }
  CHECK_FALSE(early.sessions[0].open());
  CHECK(describe(early.sessions[0].round2(early.inbox[0])) == "seeds with 1");
  CHECK(describe(Session::round1(parties.dealt.group, parties.dealt.shares[0], request,
                                 parties.seeds[0], parties.entropy)) == "seeds with 1");
  parties.connect(request.signers);
  CHECK(parties.seeds[0][1]->id() != old_id);
  CHECK(describe(late.sessions[0].round3(late.inbox[0])) == "seeds with 1");
  CHECK(parties.sign_and_verify(request).size() == 1);
}

TEST_CASE("dkls aggregation returns no signature from a wrong share") {
  Parties parties = three_connected();
  const frost::Group& group = parties.dealt.group;
  const Request request{{}, ids_of({0, 2}), {Hash32{1}, Hash32{2}}};
  Attempt attempt(parties, request);
  attempt.round2();
  const auto shares = attempt.round3();
  const auto with = [&](const std::function<void(SharePart&)>& change) {
    auto changed = shares;
    edit_last(change)(changed[1]);
    return aggregate(group, request, changed);
  };
  CHECK(describe(aggregate(group, {}, {})) == "request");
  CHECK(describe(aggregate(group, request, std::array{shares[0]})) == "delivery");
  CHECK(describe(aggregate(group, request, std::array{shares[0], Bytes()})) == "format by 2");
  CHECK(describe(with([](auto& p) { p.nonce_sum = {}; })) == "format by 2");
  CHECK(describe(with([](auto& p) { p.numerator.fill(0xff); })) == "format by 2");
  CHECK(describe(with([](auto& p) { p.denominator.fill(0xff); })) == "format by 2");
  CHECK(describe(with([](auto& p) { p.session_id[0] ^= 1; })) == "session-id");
  CHECK(describe(with([](auto& p) { p.nonce_sum[0] ^= 1; })) == "same-nonce");
  CHECK(describe(with([](auto& p) { p.numerator[31] ^= 1; })) == "signature");

  // The last signer has seen the other share. It tries to divide by zero, and then to negate s.
  SharePart seen;
  memcpy(&seen, &shares[0][sizeof seen], sizeof seen);
  CHECK(describe(with([&](auto& p) { p.denominator = negate(seen.denominator); })) == "signature");
  const Scalar twice = add(seen.numerator, seen.numerator);
  const auto negated = with([&](auto& p) { p.numerator = negate(add(p.numerator, twice)); });
  CHECK(passed(negated)[1] == passed(aggregate(group, request, shares))[1]);

  // No signer can check psi.
  Attempt other(parties, request);
  other.round2();
  other.forge(other.inbox[0][0], edit_last<Round2Part>([](auto& p) { p.mask_offset = {}; }));
  CHECK(describe(aggregate(group, request, other.round3())) == "signature");
}

}  // namespace roulette::crypto::dkls::testing
