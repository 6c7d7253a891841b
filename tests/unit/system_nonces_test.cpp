// Which items of a transaction's inputs the judge of a payout service takes for signatures. A
// signature that it overlooks hides a reused nonce, and other data must not be counted as one.
#include <algorithm>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/workload/payments/judge/system_records.h"
#include "chaos/workload/payments/series_nonces.h"
#include "common/json/json.h"
#include "tests/unit/expected_finding.h"
#include "tests/unit/system_run.h"

using namespace roulette;
using chaos::judge::VerdictKind;
using chaos::judge::test::has_finding;

namespace {

using Witness = std::vector<std::string>;  // in hex, like all data here

const std::string kR(64, '1'), kS(64, '2'), kOtherS(64, '3');
const std::string kKey = "02" + std::string(64, '4'), kScript = "51", kHash(64, '5');

struct WitnessCase {
  const char* what;
  Witness witness;
};

std::string sized(const std::string& data) {
  return to_hex(Bytes{static_cast<std::uint8_t>(data.size() / 2)}) + data;
}
std::string integer(const std::string& digits) {
  return "02" + sized(digits);
}
std::string der(const std::string& content) {
  return "30" + sized(content) + "01";
}

// The result of `nonce-unique` when a tap has seen two transactions with these witnesses.
chaos::judge::InvariantResult nonces_of(const test::SystemRun& run, const Witness& first,
                                        const Witness& second) {
  test::TestChain chain;
  json transactions;
  for (const Witness& witness : {first, second}) {
    bitcoin::Transaction tx = chain.pay({run.orders[0]});
    tx.inputs.at(0).witness.clear();
    for (const std::string& item : witness) tx.inputs[0].witness.push_back(from_hex(item).value());
    transactions.push_back(to_hex(bitcoin::serialize(tx)));
  }
  run.edit("state/taps.ndjson", {{"fate", "passed"}}, {{"transactions", transactions}});
  const chaos::judge::Verdict verdict = run.judged();
  const auto found =
      std::ranges::find(verdict.invariants, "nonce-unique", &chaos::judge::InvariantResult::id);
  REQUIRE(found != verdict.invariants.end());
  CHECK(verdict.verdict == (found->findings.empty() ? VerdictKind::Pass : VerdictKind::Fail));
  return *found;
}

void each_reuses_the_nonce(const Witness& first, const std::vector<WitnessCase>& cases) {
  const test::SystemRun run;
  for (const WitnessCase& one : cases) {
    INFO(one.what);
    CHECK(has_finding(nonces_of(run, first, one.witness).findings,
                      {"transaction-nonce-reused", {{"nonce", kR}}}));
  }
}

void none_is_a_new_signature(const Witness& first, const std::vector<WitnessCase>& cases) {
  const test::SystemRun run;
  const std::uint64_t without = nonces_of(run, first, {}).checked;
  for (const WitnessCase& one : cases) {
    INFO(one.what);
    CHECK(nonces_of(run, first, one.witness).checked == without);
  }
}

const Witness kEcdsaWitness{der(integer(kR) + integer(kS)), kKey}, kSchnorr{kR + kS};

}  // namespace

TEST_CASE("a reused ECDSA nonce is found however long the DER integers are") {
  each_reuses_the_nonce(kEcdsaWitness,
                        {{"32 bytes", {der(integer(kR) + integer(kOtherS)), kKey}},
                         {"padded r", {der(integer("00" + kR) + integer(kOtherS)), kKey}},
                         {"short s", {der(integer(kR) + integer("07")), kKey}},
                         {"multisig", {"", der(integer(kR) + integer(kOtherS)), kScript}}});
}

TEST_CASE("malformed DER is not counted as a signature") {
  const std::string r = integer(kR), s = integer(kOtherS);
  none_is_a_new_signature(kEcdsaWitness,
                          {{"too short", {"30", kKey}},
                           {"not a sequence", {"31" + sized(r + s) + "01", kKey}},
                           {"no hash type", {"30" + sized(r + s), kKey}},
                           {"two hash types", {der(r + s) + "01", kKey}},
                           {"r is not an integer", {der("03" + sized(kR) + s), kKey}},
                           {"s is not an integer", {der(r + "03" + sized(kOtherS)), kKey}},
                           {"r is empty", {der(integer("") + s), kKey}},
                           {"r exceeds 256 bits", {der(integer("01" + kR) + s), kKey}},
                           {"s is missing", {der(r), kKey}},
                           {"s is cut short", {der(r + "0221" + kOtherS), kKey}},
                           {"a byte after s", {der(r + s + "00"), kKey}}});
}

TEST_CASE("a reused Schnorr nonce is found in key-path and script-path spends") {
  const std::string again = kR + kOtherS;
  each_reuses_the_nonce(kSchnorr, {{"key path", {again}},
                                   {"hash type", {again + "01"}},
                                   {"annex", {again, "50"}},
                                   {"script path", {again, kScript, "c0" + kHash}},
                                   {"deeper leaf", {again, kScript, "c1" + kHash + kHash, "50"}},
                                   {"one key abstains", {"", again, kScript, "c0" + kHash}}});
}

TEST_CASE("only 64 or 65 bytes before a script and a valid control block are a Schnorr signature") {
  const std::string again = kR + kOtherS;
  none_is_a_new_signature(kSchnorr, {{"no internal key", {again, kScript, "c0"}},
                                     {"partial hash", {again, kScript, "c0" + kHash + "00"}},
                                     {"other leaf version", {again, kScript, "c2" + kHash}},
                                     {"the script itself", {again, "c0" + kHash}},
                                     {"66 bytes", {again + "0101", kScript, "c0" + kHash}},
                                     {"a preimage", {kHash, kScript, "c0" + kHash}}});
}

TEST_CASE("a series keeps the signatures of its blocks, and finds a nonce with another s") {
  const test::SystemRun run;
  const auto earlier_of = [&](const std::string& name, const std::string& signature) {
    test::TestChain chain;
    bitcoin::Transaction tx = chain.pay({run.orders[0]});
    tx.inputs.at(0).witness = {from_hex(signature).value()};
    chain.mine({tx});
    REQUIRE(read_chain(chain.chain()).all.at(0).signatures.size() == 1);
    chaos::workload::payments::NodeFacts facts;
    REQUIRE(compare_series_nonces(run.path() + "/series", name, chain.chain(), facts).ok());
    return facts.earlier_signatures;
  };
  CHECK(earlier_of("run-1", kR + kS).empty());
  CHECK(earlier_of("run-2", kHash + kOtherS).empty());
  const auto none = earlier_of("run-3", kR + kS);  // its block was lost and mined again
  CHECK(none.empty());
  const auto found = earlier_of("run-4", kR + kOtherS);
  REQUIRE(found.size() == 1);
  CHECK(found[0].run == "run-3");
  CHECK(found[0].s == kS);
}

TEST_CASE("a block that does not parse is an error, and the series keeps the other blocks") {
  const bool is_damaged = GENERATE(false, true);
  const test::SystemRun run;
  const auto chain_with = [&](const std::string& signature) {
    test::TestChain chain;
    bitcoin::Transaction tx = chain.pay({run.orders[0]});
    tx.inputs.at(0).witness = {from_hex(signature).value()};
    chain.mine({});
    chain.mine({tx});
    return chain.chain();
  };
  auto first = chain_with(kR + kS);
  if (is_damaged) first.blocks.front().pop_back();
  const std::string series = run.path() + "/series";
  chaos::workload::payments::NodeFacts facts;
  CHECK(compare_series_nonces(series, "run-1", first, facts).ok() != is_damaged);
  REQUIRE(compare_series_nonces(series, "run-2", chain_with(kR + kOtherS), facts).ok());
  CHECK(facts.earlier_signatures.size() == 1);
}

TEST_CASE("a run fails by the earlier signature in its records") {
  const test::SystemRun run;
  const std::string file = "state/payments.ndjson";
  run.edit(file, {{"key", run.orders[0].id}},
           {{"record", "signature"}, {"run", "run-1"}, {"input", "a:0"}, {"r", kR}, {"s", kS}});
  test::TestChain chain;
  bitcoin::Transaction tx = chain.pay({run.orders[0]});
  tx.inputs.at(0).witness = {from_hex(kR + kS).value()};
  run.edit("state/taps.ndjson", {{"fate", "passed"}},
           {{"transactions", json::array({to_hex(bitcoin::serialize(tx))})}});
  CHECK(run.judged().findings.fail.empty());
  run.edit(file, {{"record", "signature"}}, {{"s", kOtherS}});
  CHECK(has_finding(run.judged().findings.fail,
                    {"transaction-nonce-reused", {{"nonce", kR}, {"first", "run-1"}}}));
}
