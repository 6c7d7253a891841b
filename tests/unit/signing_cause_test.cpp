// The mechanism and the decisive step of a signer's outage, and of a member's failure to rejoin.
// Also which answer was the first wrong one.
#include "chaos/workload/signing/judge/signing_cause.h"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/experiment/experiment.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/workload/signing/judge/signing_rules.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr char kGroupWithRelay[] = R"(title: Signers
description: d
extensions:
  - name: quorum-roulette
    version: 1
    system:
      parts:
        relay: {command: [r], ready: {tcp: "127.0.0.1:1"}}
        a: {command: [m], ready: {tcp: "127.0.0.1:3"}}
        b: {command: [m], ready: {tcp: "127.0.0.1:4"}}
        c: {command: [m], ready: {tcp: "127.0.0.1:5"}}
      taps:
        bus: {listen: "127.0.0.1:2", to: "127.0.0.1:1"}
      signing:
        scheme: bip340
        test_key: "024c3f6cb1580594fa9e2670afa5ac4795f33f79fed5fdedba14c647f5e96a74"
        quorum: {parts: [a, b, c], threshold: 2}
        objectives: {outage_ms: 2000}
        request: {url: "http://127.0.0.1:3/", body: {digest: "{digest_hex}"}, signature: /s}
    workload: {rate_per_s: 1, duration_s: 20}
)";

judge::FaultRecord fault_between(const std::string& kind, const std::string& victim,
                                 std::int64_t sent_s, std::int64_t ready_s) {
  judge::FaultRecord out;
  out.fired = true;
  out.signal = kind;
  out.victim = victim;
  out.recover = kind == "SIGSTOP" ? "continue" : "restart";
  out.sent_us = sent_s * 1'000'000;
  out.ready_us = ready_s * 1'000'000;
  return out;
}

// The outage begins at 10 s, and exceeds the objective at 12 s.
SigningCause cause_after_faults(const std::vector<judge::FaultRecord>& faults) {
  SigningHistory history;
  history.experiment = experiment::parse_experiment(kGroupWithRelay, "signers.yaml").value();
  history.faults = faults;
  return outage_cause(history, 10'000'000);
}

}  // namespace

TEST_CASE("outages of a signer share a mechanism only if their last faults do the same to it") {
  const auto mechanism = [](const char* kind, const char* victim, std::int64_t ready_s) {
    return cause_after_faults({fault_between(kind, victim, 8, ready_s)}).mechanism;
  };
  CHECK(mechanism("SIGKILL", "relay", 9) == "connections-lost:relay");
  CHECK(mechanism("connection-reset", "bus", 9) == "connections-lost:relay");
  CHECK(mechanism("lose-request", "bus", 8) == "message-lost:bus");
  CHECK(mechanism("lose-answer", "bus", 8) == "message-lost:bus");
  CHECK(mechanism("SIGKILL", "a", 9) == "member-restarted");
  CHECK(mechanism("SIGTERM", "b", 9) == "member-restarted");
  CHECK(mechanism("SIGSTOP", "a", 9) == "member-resumed");
  CHECK(mechanism("SIGKILL", "a", 20) == "member-dead");
  CHECK(mechanism("SIGSTOP", "a", 20) == "member-silent");
  CHECK(mechanism("power-loss", "a", 9).empty());
}

TEST_CASE("only signals, lost messages and resets give an outage a mechanism") {
  using KindNames = std::set<std::string>;
  const auto kinds_with_mechanism = [](const char* victim) {
    KindNames out;
    for (const fault::FaultKind* kind : fault::fault_table()) {
      if (!cause_after_faults({fault_between(kind->name, victim, 8, 9)}).mechanism.empty())
        out.insert(kind->name);
    }
    return out;
  };
  const KindNames at_member{"SIGKILL", "SIGTERM", "SIGSTOP", "lose-request", "lose-answer"};
  const KindNames at_relay{"SIGKILL", "SIGTERM", "connection-reset", "lose-request", "lose-answer"};
  CHECK(kinds_with_mechanism("a") == at_member);
  CHECK(kinds_with_mechanism("relay") == at_relay);
  CHECK(cause_after_faults({fault_between("unknown-kind", "a", 8, 9)}).mechanism.empty());
}

TEST_CASE("the decisive step of an outage is the last fault before the objective was missed") {
  const judge::FaultRecord before = fault_between("SIGKILL", "a", 8, 9);
  const judge::FaultRecord during = fault_between("lose-answer", "bus", 11, 11);
  const judge::FaultRecord too_late = fault_between("SIGKILL", "relay", 13, 14);
  CHECK_THAT(cause_after_faults({before, too_late}).decisive_step,
             Catch::StartsWith("SIGKILL hit a 2000 ms before the outage"));
  CHECK_THAT(cause_after_faults({before, during}).decisive_step,
             Catch::StartsWith("lose-answer hit bus 1000 ms into the outage"));
  CHECK(cause_after_faults({too_late}).decisive_step.empty());
}

TEST_CASE("a member's failure to rejoin is traced to a restart before it is traced to a pause") {
  judge::FaultRecord restart = fault_between("SIGTERM", "c", 1, 2);
  const judge::FaultRecord paused = fault_between("SIGSTOP", "a", 3, 4);
  restart.rule = 7;
  const SigningCause cause = rejoin_cause({&paused, &restart});
  CHECK(cause.mechanism == "member-restarted");
  CHECK_THAT(cause.decisive_step, Catch::StartsWith("c was restarted after SIGTERM"));
  CHECK(cause.earlier_rule.value_or(0) == restart.rule);
  CHECK(rejoin_cause({&paused}).mechanism == "member-resumed");
}

TEST_CASE("of three uses of a nonce or a slot, the second to be answered is the first wrong one") {
  const std::string code =
      GENERATE(as<std::string>{}, "signing-nonce-reused", "commitment-reused", "slot-signed-twice");
  SigningHistory history;
  history.experiment = experiment::parse_experiment(kGroupWithRelay, "signers.yaml").value();
  history.sources.push_back({"history.ndjson", true, {}, 0});
  history.digests.emplace_back().slot = 7;
  const auto add_answer = [&](char message, std::uint32_t line, bool is_valid) {
    SignRequest& request = history.requests.emplace_back();
    request.signed_hash[0] = static_cast<std::uint8_t>(message);
    request.signature.assign(128, code == "signing-nonce-reused" ? '1' : message);
    request.commitments.emplace_back("22");
    request.answer_at.line = line;
    request.valid = is_valid;
  };
  add_answer('a', 90, true);
  add_answer('e', 60, true);
  add_answer('b', 40, true);
  add_answer('c', 10, true);
  add_answer('c', 20, true);  // a retry
  add_answer('d', 30, false);
  const auto find =
      code == "slot-signed-twice" ? find_earliest_slot_reuse : find_earliest_nonce_reuse;
  const auto earliest_given = [&](std::uint32_t line) {
    judge::InvariantResult result;
    result.earliest.emplace("no-proof").records["at"] = {"history.ndjson", line};
    find(history, result);
    return result.earliest.value();
  };
  CHECK(earliest_given(90).code == code);
  CHECK(earliest_given(90).deciding_record()->line == 40);
  CHECK(earliest_given(35).deciding_record()->line == 35);
}

}  // namespace roulette::chaos::workload::signing
