// The invariants of threshold ECDSA, on the records of one session of two signers. Each case
// changes one record. tests/live/dkls_records.py changes the records of a real run.
#include <catch2/catch.hpp>

#include "chaos/cluster/judge/checkers.h"
#include "tests/unit/expected_finding.h"

namespace roulette::chaos::judge::test {
namespace {

// G, 2G and their sum.
const std::string kPoints[] = {
    "0279be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798",
    "02c6047f9441ed7d6d3045406e95c07cd85c778e4b8cef3ca7abac09b95c709ee5"};
const std::string kSum = "02f9308a019258c31049344f85f89d5229b531c845836f99b08601f113bce036f9";
const std::string kSessionId(64, 'a');
const std::string kSigners[] = {"signer-0", "signer-1"};

// Lines are numbered in tens, so that a case can put an event between two others.
EventHead logged_by(std::size_t signer, std::uint32_t line) {
  return {{0, line}, 0, 0, kSigners[signer], "boot of " + kSigners[signer]};
}

struct Session : cluster::History {
  Session() {
    sources.push_back({"events.ndjson", true, {}, 0});
    cluster::editable_plan(experiment).threshold = 2;
    for (const std::uint32_t signer : {0U, 1U}) {
      events.seeds_made.push_back({logged_by(signer, 1 + signer), kSigners[1 - signer], "seed"});
      for (const std::uint32_t number : {1U, 2U, 3U}) {
        events.rounds.push_back(
            {logged_by(signer, 10 * number + signer), "session", number, {"seed"}, {}, {}});
      }
      round(signer, 2).session_id = kSessionId;
      round(signer, 2).nonces = {kPoints[signer]};
      add_share(signer);
    }
  }

  cluster::RoundComputed& round(std::size_t signer, std::size_t number) {
    return events.rounds.at(3 * signer + number - 1);
  }

  void add_share(std::uint32_t signer) {
    cluster::SigningRecord record;
    record.session_digest = "session";
    record.nonces = {kPoints[signer] + kSum};
    journals.emplace_back().signer = kSigners[signer];
    journals.back().records.push_back(record);
    cluster::ShareEvent& share = events.released.emplace_back();
    static_cast<EventHead&>(share) = logged_by(signer, 40 + signer);
    share.signer = kSigners[signer];
    share.session_digest = "session";
    share.nonces = record.nonces;
    share.shares = {kSessionId + kSum};
  }

  // At signer-0, between its second and third rounds.
  void fail_check(const char* check, const char* peer) {
    events.failed_checks.push_back({logged_by(0, 25), check, peer, "session"});
  }
};

using Check = void (*)(const cluster::History&, Findings&);

InvariantResult result_of(Check check, const Session& session) {
  Findings out(session, "invariant");
  check(session, out);
  return out.result();
}

struct SessionCase {
  const char* what;
  void (*edit)(Session&);
  Finding expected;
};

void expect_session_violations(Check check, std::initializer_list<SessionCase> cases) {
  REQUIRE(result_of(check, Session()).status == InvariantStatus::Pass);
  for (const SessionCase& one : cases) {
    INFO(one.what);
    Session session;
    one.edit(session);
    const InvariantResult result = result_of(check, session);
    CHECK(result.status == InvariantStatus::Fail);
    CHECK(has_finding(result.findings, one.expected));
  }
}

const Finding kNoSecondRound("round-not-logged", {{"signer", "signer-0"}, {"round", 2}});

}  // namespace

TEST_CASE("a nonce point must come from its own signer's second round, for its own input") {
  expect_session_violations(
      cluster::check_nonce_points,
      {{"a journal record has a point that nobody logged",
        [](Session& s) { s.journals[0].records[0].nonces = {kSum + kSum}; }, kNoSecondRound},
       {"a journal record is of another session",
        [](Session& s) { s.journals[0].records[0].session_digest = "other"; }, kNoSecondRound},
       {"a share has the peer's point",
        [](Session& s) { s.events.released[0].nonces = {kPoints[1] + kSum}; }, kNoSecondRound},
       {"a journal record has another sum",
        [](Session& s) { s.journals[0].records[0].nonces = {kPoints[0] + kPoints[1]}; },
        "nonce-not-logged"},
       {"the peer logged no point", [](Session& s) { s.round(1, 2).nonces.clear(); },
        "nonce-not-logged"},
       {"one point serves two inputs",
        [](Session& s) { s.round(0, 2).nonces.emplace_back(kPoints[0]); },
        {"nonce-in-two-sessions", {{"signer", "signer-0"}}}}});
}

TEST_CASE("a signer uses a session id once, and for the request that its peers use it for") {
  expect_session_violations(
      cluster::check_session_ids,
      {{"a signer uses it again for the same request",
        [](Session& s) { s.events.rounds.push_back(cluster::RoundComputed(s.round(0, 2))); },
        {"session-id-repeated", {{"signer", "signer-0"}}}},
       {"the peer uses it for another request",
        [](Session& s) { s.round(1, 2).session_digest = "other"; },
        {"session-id-repeated", {{"signer", "signer-1"}}}},
       {"a share has an id that its signer did not log",
        [](Session& s) { s.events.released[0].shares = {std::string(64, 'b') + kSum}; },
        kNoSecondRound},
       {"a share has the id of another request",
        [](Session& s) { s.events.released[0].session_digest = "other"; }, kNoSecondRound}});
}

TEST_CASE("seeds are made once, shared with the peer, and used in each round once") {
  expect_session_violations(
      cluster::check_seeds,
      {{"the same seeds are made twice",
        [](Session& s) {
          s.events.seeds_made.push_back({logged_by(0, 50), kSigners[1], "seed"});
        },
        {"seeds-restored", {{"signer", "signer-0"}}}},
       {"the seeds were never made",
        [](Session& s) { s.round(0, 1).seeds = {"unknown"}; },
        {"seeds-restored", {{"seed", "unknown"}}}},
       {"the peer made them with another signer",
        [](Session& s) { s.events.seeds_made[1].peer = "signer-2"; },
        {"seeds-not-shared", {{"signer", "signer-0"}, {"peer", "signer-1"}}}},
       {"a signer is its own peer",
        [](Session& s) { s.events.seeds_made[0].peer = kSigners[0]; },
        {"seeds-not-shared", {{"signer", "signer-0"}, {"peer", "signer-0"}}}},
       {"the last round is missing",
        [](Session& s) { s.events.rounds.pop_back(); },
        {"round-not-logged", {{"signer", "signer-1"}, {"round", 3}}}},
       {"the last round is computed twice",
        [](Session& s) { s.events.rounds.push_back(cluster::RoundComputed(s.round(1, 3))); },
        {"round-out-of-order", {{"signer", "signer-1"}, {"round", 3}}}},
       {"they are used after a check failed with their peer",
        [](Session& s) { s.fail_check("extension", "signer-1"); },
        {"seeds-used-after-check", {{"signer", "signer-0"}, {"check", "extension"}}}}});
}

TEST_CASE("a failed check that does not concern the seeds is inconclusive, and no violation") {
  for (const auto& [check, peer] : {std::pair{"extension", "signer-2"}, {"seal", "signer-1"}}) {
    Session session;
    session.fail_check(check, peer);
    const InvariantResult result = result_of(cluster::check_seeds, session);
    CHECK(result.status == InvariantStatus::Inconclusive);
    CHECK(has_note(result, {"protocol-check-failed", {{"check", check}}}));
  }
}

}  // namespace roulette::chaos::judge::test
