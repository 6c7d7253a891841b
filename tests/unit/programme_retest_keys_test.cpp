// Which edits of an experiment file make a retest milder, from the keys that the plug-ins state.
#include <algorithm>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/base/text/words.h"
#include "chaos/evidence/programme/plan_edits.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/retest_keys.h"

namespace roulette::chaos::evidence::programme::retest_keys_test {
namespace {

using experiment::KeyRule;
using experiment::KeysOfRule;
using experiment::RetestKeys;
using KeyNames = std::vector<std::string>;

// A change here can let a milder retest close a finding.
constexpr KeysOfRule kPinnedRules[] = {
    {KeyRule::Same,
     "expect require payment.min_amount payment.max_amount payment.customers.fee.up_to"},
    {KeyRule::AtMost,
     "payment.customers.settles_within_s procedures.*.timeout_ms procedures.*.attempts "
     "procedures.*.retry_after_ms parts.*.start_within_s parts.*.ready.timeout_ms "
     "*.request.timeout_ms *.driver.timeout_ms"},
    {KeyRule::AtLeast,
     "payment.success_percent signing.objectives.success_percent signing.least_commitments "
     "round_trip_ms cluster.round_trip_ms blast_radius.*"},
    {KeyRule::Subset,
     "payment.wallet.destinations compose.ignore compose.without kubernetes.ignore"},
    {KeyRule::Switch,
     "signing.conflicting_slots signing.form.low_s payment.customers.balance.available "
     "*.request.idempotent *.driver.idempotent *.driver.status procedures.*.repeatable "
     "parts.*.service.health_check"},
    {KeyRule::Fixed, "steady-state-hypothesis signing.form.recovery_id procedures.*.removes"},
    {KeyRule::Present,
     "payment.status payment.status.failed payment.wallet payment.customers "
     "payment.customers.balance.held signing.form signing.real_messages "
     "signing.real_messages.cosigner_keys procedures.* procedures.*.check parts.*.ready "
     "parts.*.ready.http parts.*.ready.command parts.*.ready.body parts.*.ready.contains "
     "parts.*.data parts.*.upgrade"},
    {KeyRule::InBoth, "parts.* taps.*"},
    {KeyRule::KeepsId, "*.request.url *.request.headers *.request.body"},
    {KeyRule::Unclear,
     "payment.status.paid parts.*.service parts.*.pods parts.*.pods.own_grace_period"},
    {KeyRule::Free,
     "payment.paid_within_s payment.wait_for_open_s payment.max_fee payment.max_fee_sat "
     "payment.fee_from_amount payment.fee_from_amount_sat chain.confirmations chain.hold_blocks_s "
     "signing.objectives.outage_ms signing.objectives.p99_ms signing.scheme signing.protocol "
     "signing.quorum.threshold cluster.* parts.*.* parts.*.service.* parts.*.pods.* "
     "parts.*.upgrade.*"},
    {KeyRule::Free,
     "hosts via leader compose.* kubernetes.* taps.*.listen taps.*.to chain.rpc chain.cookie "
     "chain.tls chain.node chain.fund *.request.method *.request.tls *.request.http2 "
     "*.request.unix_socket *.request.redirects *.driver.start_within_s payment.status.* "
     "payment.wallet.range payment.customers.ids payment.customers.create.request "
     "payment.customers.balance.request signing.test_key signing.first_slot parts.*.ready.tcp "
     "parts.*.ready.tls"}};

// Each frees what the other restricts, so either order of registration is tested.
const experiment::PlugIn kRivalPlugIns([](experiment::Registry& entries) {
  RetestKeys first, second;
  first.rules = {{KeyRule::Free, "first.* second.limit"}, {KeyRule::AtMost, "second.other"}};
  second.rules = {{KeyRule::Free, "second.other payment.wallet.destinations"},
                  {KeyRule::AtMost, "first.limit second.limit"}};
  entries.add("first rival", first);
  entries.add("second rival", second);
});

KeyRule rule_named(const std::string& key) {
  return rule_of_key(split_at(key, '.'));
}

EvidenceRun run_with_part(const std::string& part) {
  EvidenceRun out;
  out.setup = R"({"parts": {"api": )" + part + "}}";
  return out;
}

}  // namespace

TEST_CASE("each built-in key keeps its rule for retests") {
  for (const KeysOfRule& row : kPinnedRules) {
    for (std::string key : split_at(row.keys, ' ')) {
      std::ranges::replace(key, '*', 'x');
      INFO(key);
      CHECK(rule_named(key) == row.rule);
    }
  }
}

TEST_CASE("a key that nobody has stated is unclear in a retest") {
  for (const char* key : {"store", "store.key", "payment.refused", "chain.driver", "signing.new",
                          "parts.api.ready.new", "procedures.rotate.command"}) {
    INFO(key);
    CHECK(rule_named(key) == KeyRule::Unclear);
  }
}

TEST_CASE("no plug-in frees a key that another restricts, whichever is registered first") {
  for (const char* key : {"first.limit", "second.limit", "second.other"}) {
    INFO(key);
    CHECK(rule_named(key) == KeyRule::AtMost);
  }
  CHECK(rule_named("first.address") == KeyRule::Free);
  CHECK(rule_named("payment.wallet.destinations") == KeyRule::Subset);
  CHECK(rule_named("parts.driver.start_within_s") == KeyRule::AtMost);
}

TEST_CASE("fewer pods hit make a retest lighter, and fewer replicas make its system smaller") {
  const EvidenceRun more = run_with_part(R"({"pods": {"victims": 2}, "service": {"replicas": 2}})");
  const EvidenceRun fewer = run_with_part(R"({"pods": {}, "service": {}})");
  CHECK(lightened_key(more, fewer) == "parts.api.pods.victims");
  CHECK(not_kept(more, fewer) == KeyNames{"parts.api.service.replicas"});
  CHECK(lightened_key(fewer, more).empty());
  CHECK(not_kept(fewer, more).empty());
}

TEST_CASE("only the keys that say how a part or the cluster runs are a change of the system") {
  EvidenceRun found = run_with_part("{}");
  const EvidenceRun retest = run_with_part(R"({"command": 1, "executable": 1, "start": 1,
      "before_start": 1, "after_start": 1, "upgrade": 1, "pid_file": 1, "version": 1})");
  KeyNames changed{"parts.api.command", "parts.api.executable", "parts.api.start",
                   "parts.api.before_start", "parts.api.after_start"};
  CHECK(reconfigured_keys(found, retest) == changed);
  found.verdict.strength.faults["upgrade"] = 1;
  changed.emplace_back("parts.api.upgrade");
  CHECK(reconfigured_keys(found, retest) == changed);
  found.setup = R"({"cluster": {"signers": 3}, "parts": {}})";
  CHECK(reconfigured_keys(found, retest) == KeyNames{"cluster"});
}

}  // namespace roulette::chaos::evidence::programme::retest_keys_test
