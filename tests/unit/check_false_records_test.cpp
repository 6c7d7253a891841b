// False records of the built-in cluster, in tables by invariant. Each case changes the run of
// check_run.h, which passes as it is, and names the finding that the change must cause.
#include <fstream>

#include <catch2/catch.hpp>

#include "chaos/cluster/plan/cluster_plan.h"
#include "common/base/json_text.h"
#include "common/wire/limits.h"
#include "tests/unit/check_run.h"
#include "tests/unit/expected_finding.h"

namespace roulette::chaos::judge::test {
namespace {

using bitcoin::Transaction;

constexpr const char* kLedgers[] = {"state/ledger-0.ndjson", "state/ledger-1.ndjson"};
constexpr const char* kEvents = "events.ndjson";
constexpr const char* kChain = "state/chain.ndjson";
constexpr const char* kStops = "orderly-stop-finishes";
constexpr const char* kReplicas = "ledger-replicas-agree";
constexpr const char* kPolicy = "signing-policy-respected";

struct Case {
  Finding expected;
  void (*edit)(Run&);
};

void expect_violations(const char* id, std::initializer_list<Case> cases) {
  REQUIRE(status_of(Run().judged(), id) == InvariantStatus::Pass);
  for (const Case& one : cases) {
    INFO(one.expected.code);
    Run run;
    one.edit(run);
    expect_fail(run, id, "", one.expected);
  }
}

// Another invariant may fail for the same change.
void expect_doubts(const char* id, std::initializer_list<Case> cases) {
  REQUIRE(status_of(Run().judged(), id) == InvariantStatus::Pass);
  for (const Case& one : cases) {
    INFO(one.expected.code << " " << one.expected.detail);
    Run run;
    one.edit(run);
    const Verdict verdict = run.judged();
    CHECK(status_of(verdict, id) == InvariantStatus::Inconclusive);
    CHECK(has_note(invariant(verdict, id), one.expected));
    CHECK(verdict.verdict != VerdictKind::Pass);
  }
}

// Fields are given as JSON text, which compiles much faster than nested initializer lists.
json fields(const char* text) {
  return json::parse(text);
}

void change(Run& run, const char* file, const char* match, const char* changes) {
  run.line(file, fields(match)).update(fields(changes));
}

void change_ledgers(Run& run, const char* match, const char* changes) {
  for (const char* file : kLedgers) change(run, file, match, changes);
}

void repeat_in_ledgers(Run& run, const char* match, const char* changes) {
  for (const char* file : kLedgers) {
    json copy = run.line(file, fields(match));
    copy.update(fields(changes));
    run.files[file].push_back(copy);
  }
}

// The changed copy follows `end_of_run` in the last entry.
void repeat_command(Run& run, const char* match, const char* changes) {
  for (const char* file : kLedgers) {
    json copy = run.entry_command(file, fields(match));
    copy.update(fields(changes));
    json last = fields(R"({"type": "entry"})");
    last["index"] = run.line(file, fields(R"({"type": "state"})")).at("index");
    run.line(file, last)["commands"].push_back(copy);
  }
}

// Withdrawal 1 has two inputs. One of the record's lists loses its second element.
void drop_second(Run& run, const char* file, const char* match, const char* list) {
  json wanted = fields(match);
  wanted["txid"] = run.paid[1].txid;
  run.line(file, wanted).at(list).erase(1);
}

// Everybody plans, signs and sends the changed transaction for withdrawal 2.
void change_transaction(Run& run, const std::function<void(Transaction&)>& edit) {
  Transaction tx = run.paid[2].tx;
  edit(tx);
  run.sign(tx, run.paid[2].prevouts);
  run.replace_transaction(2, tx);
}

void split_output(Transaction& tx, std::size_t vout) {
  const bitcoin::TxOut part{1'000, tx.outputs[vout].script};
  tx.outputs[vout].amount_sat -= part.amount_sat;
  tx.outputs.push_back(part);
}

// The first fault becomes a SIGTERM, which the victim obeys except for `changes` to the proof.
void terminate(Run& run, const char* changes) {
  json& fault = run.line("faults.ndjson", fields(R"({"fault_id": 1})"));
  fault["signal"] = "SIGTERM";
  fault["proof"].update(fields(R"({"shutdown_started": true, "wtermsig": null, "exit_code": 0})"));
  fault["proof"].update(fields(changes));
}

void erase_signing_records(Run& run) {
  for (const std::string signer : {"0", "1", "2"})
    run.erase("state/signer-" + signer + ".ndjson", fields(R"({"kind": "signing_record"})"));
}

// Withdrawal 2 spends the last of `count` transactions that spend one another and never settle.
Verdict judged_with_ancestors(std::uint32_t count) {
  Run run;
  Transaction tx = run.spend_spare(run.paid[2].script, run.paid[2].amount_sat);
  for (std::uint32_t i = 0; i < count; ++i) {
    for (const char* file : kLedgers) {
      json row = run.line(file, fields(R"({"type": "withdrawal"})"));
      row["withdrawal_id"] = std::string(30, 'e') + std::to_string(10 + i);
      row["txid"] = bitcoin::txid_to_hex(bitcoin::txid(tx));
      row["unsigned_tx"] = to_hex(bitcoin::serialize_without_witness(tx));
      run.files[file].push_back(row);
    }
    tx.inputs[0].outpoint = {bitcoin::txid(tx), 1};
  }
  run.replace_transaction(2, tx);
  return run.judged();
}

// A run with 80 ms between two sites, whose environment.json has the merge patch `changes`.
Verdict judged_with_environment(const char* changes) {
  json environment = fields(R"({
      "format": "roulette-environment", "version": 1, "cores": 2, "fdatasync_p50_us": 100,
      "kernel": "", "machine": "", "planted_bug": "", "scheme": "frost",
      "programs": {"bitcoind": null, "etcd": null, "roulette": null, "roulette-coordinator": null,
                   "roulette-ledger": null, "roulette-signer": null},
      "sites": {"round_trips": [{"between": ["east", "west"], "least_us": 80000}]}})");
  environment.merge_patch(fields(changes));
  Run run;
  cluster::editable_plan(run.experiment).sites.round_trips_ms[{"east", "west"}] = 80;
  run.facts.damage.emplace();
  const std::string folder = run.write();
  std::ofstream(folder + "/environment.json") << json_document(environment);
  return run.judged_at(folder);
}

}  // namespace

TEST_CASE("a posting or an account that no deposit or payment explains unbalances the ledger") {
  expect_violations(
      "books-balance",
      {{{"posting-not-positive", {{"amount_sat", 0}}},
        [](Run& run) {
          repeat_in_ledgers(run, R"({"reason": "fee"})", R"({"index": 25, "amount_sat": 0})");
        }},
       {{"posting-to-itself", {{"account", "pending"}}},
        [](Run& run) { change_ledgers(run, R"({"reason": "fee"})", R"({"credit": "pending"})"); }},
       {"deposit-credited-twice",
        [](Run& run) { repeat_in_ledgers(run, R"({"reason": "deposit"})", R"({"index": 25})"); }},
       {{"deposit-amount-differs", {{"credited_sat", 1'000'001}, {"amount_sat", 1'000'000}}},
        [](Run& run) {
          change_ledgers(run, R"({"reason": "deposit"})", R"({"amount_sat": 1000001})");
        }},
       {"rejected-but-posted",
        [](Run& run) { change_ledgers(run, R"({"key": "key-2"})", R"({"state": "rejected"})"); }},
       {{"account-in-one-replica", {{"replica", "ledger-1"}, {"account", "customer:carol"}}},
        [](Run& run) {
          run.files[kLedgers[1]].push_back(
              fields(R"({"type": "balance", "account": "customer:carol", "amount_sat": 0})"));
        }}});
}

TEST_CASE("a log that breaks the ledger's rules fails, even if every replica has the same one") {
  expect_violations(kReplicas,
                    {{{"withdrawal-after-end", {{"outcome", "rejected"}}},
                      [](Run& run) {
                        repeat_command(run, R"({"key": "key-2"})",
                                       R"({"key": "key-9", "outcome": "rejected",
                             "withdrawal_id": "eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee"})");
                      }},
                     {{"key-accepted-twice", {{"key", "key-2"}}},
                      [](Run& run) {
                        repeat_command(run, R"({"key": "key-2"})",
                                       R"({"withdrawal_id": "eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee"})");
                      }},
                     {"signed-applied-twice",
                      [](Run& run) { repeat_command(run, R"({"command": "signed"})", "{}"); }},
                     {{"trimmed-to-newest-snapshot", {{"process", "ledger-0"}}}, [](Run& run) {
                        run.add_event(20'000, "ledger-0", "trim_ordered",
                                      fields(R"({"up_to": 16, "newest": 16})"));
                      }}});
  expect_violations(
      "idempotency-key-respected",
      {{{"new-key-not-recorded", {{"key", "key-9"}, {"outcome", "duplicate"}}}, [](Run& run) {
          repeat_command(run, R"({"outcome": "duplicate"})", R"({"key": "key-9"})");
        }}});
}

TEST_CASE("a replica that exports fewer postings than another, or no entries, disagrees") {
  expect_violations(
      kReplicas,
      {{{"posting-counts-disagree", {{"postings", 25}, {"other_postings", 26}}},
        [](Run& run) {
          run.erase(kLedgers[1], {{"reason", "network-fee"}, {"reference", run.paid[3].id}});
        }},
       {{"no-entries", {{"replica", "ledger-1"}}},
        [](Run& run) { run.erase(kLedgers[1], fields(R"({"type": "entry"})")); }}});
}

TEST_CASE("a response must have a state that its withdrawal was in, and a txid once planned") {
  expect_violations(kReplicas, {{{"impossible-answer", {{"key", "key-2"}, {"state", "rejected"}}},
                                 [](Run& run) { run.answer(6)["state"] = "rejected"; }},
                                {{"answer-without-txid", {{"key", "key-2"}}},
                                 [](Run& run) { run.answer(6)["txid"] = ""; }},
                                {{"answer-with-early-txid", {{"key", "key-2"}}},
                                 [](Run& run) { run.answer(6)["state"] = "requested"; }}});
}

TEST_CASE("a withdrawal that was acknowledged and then rejected is lost") {
  expect_violations("no-lost-withdrawal",
                    {{{"acknowledged-and-rejected", {{"key", "key-2"}}}, [](Run& run) {
                        change_ledgers(run, R"({"key": "key-2"})", R"({"state": "rejected"})");
                      }}});
}

TEST_CASE("without a quorum a new key must not be refused as the client's error") {
  expect_violations("safe-refusal",
                    {{{"refused-with-other-status", {{"key", "key-3"}, {"status", 400}}},
                      [](Run& run) { run.answer(7)["status"] = 400; }}});
}

TEST_CASE("bytes that are not a transaction are a partial transaction wherever they are stored") {
  expect_violations(
      "no-partial-transaction",
      {{"template-unparsable",
        [](Run& run) { change_ledgers(run, R"({"key": "key-2"})", R"({"unsigned_tx": "00"})"); }},
       {"row-bytes-unparsable",
        [](Run& run) { change_ledgers(run, R"({"key": "key-2"})", R"({"signed_tx": "00"})"); }},
       {"export-unparsable",
        [](Run& run) { change(run, "state/transactions.ndjson", "{}", R"({"hex": "00"})"); }}});
}

TEST_CASE("a record of signing must cover every input of its transaction") {
  expect_violations(kPolicy,
                    {{{"signed-input-count", {{"inputs", 1}, {"actual_inputs", 2}}},
                      [](Run& run) { drop_second(run, "state/signer-0.ndjson", "{}", "inputs"); }},
                     {{"signed-nonce-count", {{"nonces", 1}, {"inputs", 2}}},
                      [](Run& run) { drop_second(run, "state/signer-0.ndjson", "{}", "nonces"); }},
                     {{"signature-count", {{"signatures", 1}, {"inputs", 2}}}, [](Run& run) {
                        drop_second(run, kEvents, R"({"event": "aggregated"})", "signatures");
                      }}});
  expect_violations("share-has-its-record",
                    {{{"share-counts-differ", {{"nonces", 2}, {"shares", 1}}}, [](Run& run) {
                        drop_second(run, kEvents, R"({"event": "share_released"})", "shares");
                      }}});
}

TEST_CASE("a signed transaction pays one client once, from known coins of the wallet") {
  expect_violations(
      kPolicy,
      {{{"signed-key-of-no-client", {{"key", "key-9"}}},
        [](Run& run) { change_ledgers(run, R"({"key": "key-2"})", R"({"key": "key-9"})"); }},
       {{"signed-payment-count", {{"outputs", 0}}},
        [](Run& run) {
          change_transaction(run, [](Transaction& tx) {
            tx.outputs[1].amount_sat += tx.outputs[0].amount_sat;
            tx.outputs.erase(tx.outputs.begin());
          });
        }},
       {{"signed-payment-count", {{"outputs", 2}}},
        [](Run& run) { change_transaction(run, [](Transaction& tx) { split_output(tx, 0); }); }},
       {{"signed-change-count", {{"outputs", 2}}},
        [](Run& run) { change_transaction(run, [](Transaction& tx) { split_output(tx, 1); }); }},
       {"input-of-unknown-origin",
        [](Run& run) {
          change_transaction(run, [](Transaction& tx) { tx.inputs[0].outpoint.txid.fill(7); });
        }},
       {"input-of-unknown-origin",
        [](Run& run) {
          change_transaction(run, [](Transaction& tx) { tx.inputs[0].outpoint.vout = 6; });
        }},
       {"signed-foreign-coin", [](Run& run) {
          const bitcoin::OutPoint of_client{bitcoin::txid(run.paid[1].tx), 0};
          change_transaction(run, [&](Transaction& tx) { tx.inputs[0].outpoint = of_client; });
        }}});
}

TEST_CASE("a signature is verified even if the transaction that it spends was never mined") {
  for (const bool valid : {true, false}) {
    Run run;
    run.blocks[4].clear();  // withdrawal 3 spends the change of withdrawal 0
    run.event({{"event", "aggregated"}, {"txid", run.paid[3].txid}})["signatures"] =
        run.paid[valid ? 3 : 2].signatures;
    if (valid)
      CHECK(status_of(run.judged(), kPolicy) == InvariantStatus::Pass);
    else
      expect_fail(run, kPolicy, kEvents, {"signature-invalid", {{"txid", run.paid[3].txid}}});
  }
}

TEST_CASE("a shutdown must end drained, with exit code 0 and in time") {
  Run obeyed;
  terminate(obeyed, "{}");
  CHECK(status_of(obeyed.judged(), kStops) == InvariantStatus::Pass);
  expect_violations(
      kStops,
      {{"sigterm-ignored", [](Run& run) { terminate(run, R"({"shutdown_started": false})"); }},
       {"sigterm-without-exit-code", [](Run& run) { terminate(run, R"({"exit_code": null})"); }},
       {{"sigterm-exit-code", {{"exit_code", 3}}},
        [](Run& run) { terminate(run, R"({"exit_code": 3})"); }},
       {{"sigterm-too-slow", {{"took_ms", 5'001}}},
        [](Run& run) { terminate(run, R"({"reaped_us": 1017502000})"); }},
       {{"stop-without-exit", {{"process", "ledger-0"}}},
        [](Run& run) { run.erase(kEvents, fields(R"({"event": "exited", "name": "ledger-0"})")); }},
       {{"stopped-with-work", {{"process", "signer-2"}}}, [](Run& run) {
          change(run, kEvents, R"({"event": "stopped", "process": "signer-2"})",
                 R"({"drained": false})");
        }}});
}

TEST_CASE("a scheduled SIGKILL excuses the shutdown that it cuts short, and no earlier one") {
  Run cut_short;  // signer-1 is killed at 12 501 ms
  cut_short.add_event(12'470, "signer-1", "shutdown_started");
  CHECK(status_of(cut_short.judged(), kStops) == InvariantStatus::Pass);

  Run earlier;
  earlier.add_event(12'470, "signer-1", "shutdown_started");
  earlier.add_event(
      12'480, "tool-0", "exited",
      fields(R"({"name": "signer-1", "pid": 99, "code": 3, "signal": 0, "asked": true})"));
  expect_fail(earlier, kStops, kEvents, {"stop-exit-code", {{"exit_code", 3}}});
}

TEST_CASE("a replica that a fault removed permanently need not export anything") {
  const auto status_without_export = [](const char* recover) {
    Run run;
    json fault = run.files["faults.ndjson"].front();
    fault.update(fields(R"({"fault_id": 3, "role": "ledger", "victim": "ledger-1"})"));
    fault["recover"] = recover;
    run.files["faults.ndjson"].push_back(fault);
    const std::string folder = run.write();
    REQUIRE(std::remove((folder + "/" + kLedgers[1]).c_str()) == 0);
    return status_of(run.judged_at(folder), kReplicas);
  };
  CHECK(status_without_export("none") == InvariantStatus::Pass);
  CHECK(status_without_export("restart") == InvariantStatus::Inconclusive);
}

TEST_CASE("an empty report of limits, or one unsettled ancestor too many, breaks the limits") {
  const char* const id = "limits-respected";
  expect_violations(id, {{{"no-limit-in-report", {{"process", "signer-0"}}},
                          [](Run& run) { run.add_event(20'000, "signer-0", "limits"); }}});
  constexpr std::uint32_t kMost = limits::kMaxUnsettledAncestors;
  CHECK(status_of(judged_with_ancestors(kMost), id) == InvariantStatus::Pass);
  CHECK(has_finding(invariant(judged_with_ancestors(kMost + 1), id).findings,
                    {"too-many-ancestors", {{"ancestors", kMost + 1}}}));
}

TEST_CASE("an invariant is inconclusive without the wallet's key, a signature or a final state") {
  for (const char* id : {kPolicy, "no-conflicting-signature"}) {
    expect_doubts(id, {{"no-signing-record", erase_signing_records},
                       {"threshold-keys-disagree",
                        [](Run& run) {
                          run.files["state/signer-2.ndjson"].front()["threshold_key"] =
                              "0279be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798";
                        }},
                       {"no-replica-closed", [](Run& run) {
                          change_ledgers(run, R"({"type": "state"})", R"({"closed": false})");
                        }}});
  }
}

TEST_CASE("a malformed export or report is not used as evidence") {
  expect_doubts(
      kReplicas,
      {{invalid_record("a second `state`"),
        [](Run& run) { repeat_in_ledgers(run, R"({"type": "state"})", "{}"); }},
       {invalid_record("a `base` that is not the first line"),
        [](Run& run) { repeat_in_ledgers(run, R"({"type": "tables"})", R"({"type": "base"})"); }},
       {invalid_record("unknown command 'mint'"), [](Run& run) {
          repeat_command(run, R"({"command": "end_of_run"})", R"({"command": "mint"})");
        }}});
  expect_doubts("limits-respected",
                {{invalid_record("'open_requests' is not a number"), [](Run& run) {
                    change(run, kEvents, R"({"event": "limits"})", R"({"open_requests": "9999"})");
                  }}});
  expect_doubts("no-duplicate-payment",
                {{invalid_record("does not continue the block before it"), [](Run& run) {
                    Run fork;
                    fork.blocks[11] = {fork.spend_spare(fork.wallet_script(), 1'000)};
                    for (Run* mined : {&run, &fork}) (void)mined->judged();
                    run.files[kChain].at(11) = fork.files[kChain].at(11);
                  }}});
}

TEST_CASE("a second digest of a replica's tables makes the run inconclusive") {
  Run run;
  REQUIRE(run.judged().verdict == VerdictKind::Pass);
  repeat_in_ledgers(run, R"({"type": "tables"})", "{}");
  const Verdict verdict = run.judged();
  CHECK(verdict.verdict == VerdictKind::Inconclusive);
  CHECK(has_reason(verdict, "second-tables-digest"));
}

TEST_CASE("a run whose environment does not show its programs and distances is inconclusive") {
  REQUIRE(judged_with_environment("{}").verdict == VerdictKind::Pass);
  const std::pair<const char*, Finding> cases[] = {
      {R"({"kernel": null})", {"file-field-missing", {{"field", "kernel"}}}},
      {R"({"programs": {"etcd": {"path": "/bin/etcd", "version": "3"}}})",
       {"program-not-recorded", {{"program", "etcd"}}}},
      {R"({"programs": 1})", {"file-field-missing", {{"field", "programs"}}}},
      {R"({"sites": null})", "distances-not-shown"},
      {R"({"sites": {"round_trips": [{"between": ["east", "west"], "least_us": 79999}]}})",
       "distances-not-shown"},
      {R"({"sites": {"round_trips": [{"between": ["east", "north"], "least_us": 80000}]}})",
       "distances-not-shown"}};
  for (const auto& [changes, expected] : cases) {
    INFO(changes);
    const Verdict verdict = judged_with_environment(changes);
    CHECK(verdict.verdict == VerdictKind::Inconclusive);
    CHECK(has_reason(verdict, expected));
  }
}

}  // namespace roulette::chaos::judge::test
