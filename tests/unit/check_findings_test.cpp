// Findings as data, their wording, the coverage of a verdict, and requests that got no answer.
#include <catch2/catch.hpp>

#include "chaos/cluster/judge/timelines.h"
#include "chaos/judge/stated_verdict.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/workload/payments/judge/system_records.h"
#include "tests/unit/check_run.h"
#include "tests/unit/expected_finding.h"

namespace roulette::chaos::judge::test {
namespace {

Run paying_twice() {
  Run run;
  run.blocks[8] = {run.spend_spare(run.paid[0].script, run.paid[0].amount_sat)};
  return run;
}

// Three payments in the disturbed phase: one done after 10 ms, one refused, one without an answer.
template <class Records>
Records with_an_unanswered_request() {
  Records history;
  const auto phase = [&](const char* name, std::int64_t t_us) {
    history.events.phases.emplace_back().name = name;
    history.events.phases.back().t_us = t_us;
  };
  phase("undisturbed", 0);
  phase("disturbed", 500'000);
  phase("drain", 5'000'000);
  phase("settle", 9'000'000);
  for (const int status : {202, 409, 0}) {
    RecordedOperation& op = history.operations.emplace_back();
    op.key = "key-" + std::to_string(status);
    op.id = status == 202 ? "done" : "";
    op.intent = "new";
    op.intended_us = op.invoked_us = 1'000'000;
    op.answered_us = 1'010'000;
    op.status = status;
    op.answered = status != 0;
    op.unanswered = !op.answered;
  }
  return history;
}

Verdict measured_on_cluster() {
  auto history = with_an_unanswered_request<cluster::History>();
  cluster::BroadcastResult& sent = history.events.broadcast_results.emplace_back();
  sent.withdrawal_id = "done";
  sent.outcome = "accepted";
  sent.t_us = 1'010'000;
  Verdict verdict;
  cluster::measure_cluster(history, verdict);
  return verdict;
}

Verdict measured_on_service() {
  auto history = with_an_unanswered_request<workload::payments::SystemHistory>();
  const auto plan = std::make_shared<workload::payments::PayoutPlan>();
  plan->payment.accepted = {202};
  plan->payment.refused = {409};
  const auto system = std::make_shared<experiment::SystemPlan>();
  system->workload = plan;
  history.experiment.system = system;
  Verdict verdict;
  measure_payments(history, workload::payments::service_progress(history), verdict);
  return verdict;
}

}  // namespace

TEST_CASE("an expected finding matches only with its code, values, records and causes") {
  const RecordRef at{"faults.ndjson", 3};
  const Finding cause = Finding("record-invalid", {{"at", at}}).with_detail("no victim");
  const std::vector found{Finding("fault-not-proven", {{"fault", 1}}).because(cause)};
  CHECK(has_finding(found, "fault-not-proven"));
  CHECK(has_finding(found, found[0]));
  CHECK(has_finding(found, {"record-invalid", {{"at", RecordRef{at.file}}}}));
  CHECK_FALSE(is_finding(found[0], cause));
  CHECK_FALSE(has_finding(found, "fault-not-fired"));
  CHECK_FALSE(has_finding(found, {"fault-not-proven", {{"fault", 2}}}));
  CHECK_FALSE(has_finding(found, {"fault-not-proven", {{"victim", "signer-1"}}}));
  CHECK_FALSE(has_finding(found, {"record-invalid", {{"at", RecordRef{at.file, 4}}}}));
  CHECK_FALSE(has_finding(found, {"record-invalid", {{"at", RecordRef{"events.ndjson"}}}}));
  CHECK_FALSE(has_finding(found, invalid_record("no signal")));
  CHECK_FALSE(has_finding(found, Finding("fault-not-proven").because("no-proof")));
}

TEST_CASE("an expected finding with a mistyped code fails its test", "[!shouldfail]") {
  CHECK_FALSE(has_finding({}, "fault-not-prooven"));
}

TEST_CASE("an expected finding with a mistyped argument fails its test", "[!shouldfail]") {
  CHECK_FALSE(has_finding({}, {"fault-not-proven", {{"victims", "signer-1"}}}));
}

TEST_CASE("a template takes arguments, references and causes, and leaves a user's text alone") {
  const Finding missing("file-missing", {{"file", "{file} [x] %s"}});
  CHECK(text_of(missing) == "{file} [x] %s is missing");
  CHECK(text_of(Finding("interrupted", {{"why", ""}})) == "interrupted");
  CHECK(text_of(Finding("record-torn", {{"at", RecordRef{"faults.ndjson", 3}}})) ==
        "faults.ndjson:3: the last line is truncated");
  const Finding nested = Finding("faults-unreadable").because(missing);
  CHECK(text_of(nested) == "{file} [x] %s is missing: no fault is proven");
  CHECK_FALSE(remedy_of(missing).empty());
  CHECK(remedy_of(nested) == remedy_of(missing));
}

TEST_CASE("a remedy follows from the code of a finding, not from words that it quotes") {
  CHECK(remedy_of(Finding("run-problem", {{"problem", "floor: it did not fire"}})) ==
        remedy_of(Finding("run-problem", {{"problem", "a part is down"}})));
}

TEST_CASE("verdict.json has each violation as a code with arguments and record references") {
  Run run = paying_twice();
  const json written = json::parse(verdict_json(run.judged()));
  CHECK(written.at("rules") == kCurrentRules);
  const json& first = written.at("findings").at(0);
  CHECK(first.at("kind") == "violation");
  CHECK(first.at("invariant") == "no-duplicate-payment");
  CHECK(first.at("code") == "key-paid-again");
  CHECK(first.at("arguments").at("key") == run.paid[0].key);
  CHECK(first.at("records").at("at").get<std::string>().starts_with("state/chain.ndjson:"));
  CHECK(written.at("violation_counts").at("no-duplicate-payment") == 1);
}

TEST_CASE("a cluster's verdict states its points, the time that it watched and its chain") {
  Run run;
  const Verdict verdict = run.judged();
  const Coverage& coverage = verdict.coverage;
  CHECK(coverage.points_tested == verdict.faults_by_point);
  CHECK(coverage.points_observed.at("signer.persist.signing_record.after") == 1);
  CHECK(coverage.watched_ms.value_or(0) > 0);
  CHECK(coverage.chain.block_interval_ms ==
        cluster::cluster_plan(run.experiment).block_interval_ms);
  CHECK(limits_of(verdict).empty());
  CHECK(coverage_lines(verdict).size() == 4);
  Run with_quorum;
  with_quorum.keep_quorum();
  CHECK(limits_of(with_quorum.judged()).empty());  // what is required cannot be waived
  with_quorum.experiment.require = {"no-duplicate-payment"};
  const std::vector<ClaimLimit> limits = limits_of(with_quorum.judged());
  REQUIRE(limits.size() == 1);
  CHECK(limits[0].finding.text_argument("id") == "safe-refusal");
  CHECK(limits[0].waived_by == "require");
}

TEST_CASE("a request that was never answered counts in the latency figures until the run ended") {
  const auto measured = GENERATE(false, true) ? measured_on_service : measured_on_cluster;
  const Verdict verdict = measured();
  CHECK(verdict.withdrawal_disturbed.n == 2);
  CHECK(verdict.withdrawal_disturbed.unanswered == 1);
  CHECK(verdict.withdrawal_disturbed.p99 == 8000);
}

TEST_CASE("a signing session that never completed counts in the latency figures") {
  auto history = with_an_unanswered_request<cluster::History>();
  history.events.opened.emplace_back().t_us = 2'000'000;
  Verdict verdict;
  cluster::measure_cluster(history, verdict);
  CHECK(verdict.signing_disturbed.unanswered == 1);
  CHECK(verdict.signing_disturbed.max == 7000);
}

TEST_CASE("a stated verdict may differ in its sentences, and in no other value") {
  using Ordered = ordered_json;
  const Verdict verdict = paying_twice().judged();
  const Ordered whole = Ordered::parse(verdict_json(verdict));
  CHECK(compare_stated(verdict_json(verdict), verdict).match == Match::Identical);
  const Ordered leaves = whole.flatten();
  for (const auto& leaf : leaves.items()) {
    const std::string& path = leaf.key();
    Ordered changed = whole;
    changed[Ordered::json_pointer(path)] = "other";
    const bool sentence = path.starts_with("/reasons/") || path.ends_with("/note") ||
                          path.ends_with("/text") || path.find("/violations/") != std::string::npos;
    INFO(path);
    CHECK(compare_stated(changed.dump(2) + "\n", verdict).match ==
          (sentence ? Match::OtherWording : Match::Differs));
  }
  std::string twice = verdict_json(verdict);
  twice.insert(2, "  \"verdict\": \"pass\",\n");
  CHECK(compare_stated(twice, verdict).match == Match::Differs);
  CHECK(compare_stated(std::string(100'000, '[') + std::string(100'000, ']'), verdict).match ==
        Match::Differs);
}

}  // namespace roulette::chaos::judge::test
