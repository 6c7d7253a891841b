// The verdict on somebody's own system from the records of a run: what it rests on, and that damage
// never passes.
#include <algorithm>
#include <filesystem>
#include <functional>

#include <catch2/catch.hpp>

#include "chaos/engine/comparison/comparison.h"
#include "chaos/experiment/schedule.h"
#include "chaos/judge/run_journal.h"
#include "chaos/workload/payments/judge/payment_clock.h"
#include "chaos/workload/payments/judge/system_records.h"
#include "common/json/json.h"
#include "tests/unit/expected_finding.h"
#include "tests/unit/part_targets.h"
#include "tests/unit/payment_claims.h"
#include "tests/unit/system_run.h"

using namespace roulette;
using chaos::judge::VerdictKind;
using chaos::judge::test::has_reason;
using roulette::json;
using test::SystemRun;
namespace fs = std::filesystem;

namespace {

// No pass, and it says why.
void doubted(const chaos::judge::Verdict& verdict, const chaos::judge::Finding& why) {
  CAPTURE(verdict.reasons);
  CHECK(verdict.verdict == VerdictKind::Inconclusive);
  CHECK(has_reason(verdict, why));
}

}  // namespace

TEST_CASE("a system whose payments were each made once over a kill passes") {
  const SystemRun run;
  const chaos::judge::Verdict verdict = run.judged();
  // NOLINTNEXTLINE(readability-container-size-empty): a failure shows the value
  CHECK(verdict.reasons == std::vector<std::string>{});
  CHECK(verdict.verdict == VerdictKind::Pass);
  CHECK(verdict.load_requested == 3);
  CHECK(verdict.load_acknowledged == 3);
  CHECK(verdict.load_settled == 3);
  CHECK(verdict.faults_proven == 1);
  CHECK(verdict.faults_by_point.at("node-rpc.sendrawtransaction.answer.before") == 1);
  CHECK(verdict.headline ==
        "1 kill, 3 payments: none was lost, none was paid twice; 3 paid; change and fees not "
        "checked; later retries were not observed "
        "(the file has no `status`); hit 1 of 1 part, at 1 of 1 point, with 1 kind of fault");
  CHECK(verdict.withdrawal_undisturbed.n == 1);
  CHECK(verdict.withdrawal_disturbed.max == Approx(99));  // until the broadcast
  CHECK(verdict.recovery_ms.at("payout").max == Approx(1'855));
  CHECK(verdict.stories.empty());
  for (const auto& result : verdict.invariants) {  // its transactions have no signatures
    CHECK(result.status == (result.id == "nonce-unique"
                                ? chaos::judge::InvariantStatus::NotExercised
                                : chaos::judge::InvariantStatus::Pass));
  }
}

TEST_CASE("a backlog counts in a payout service's recovery, although payments keep arriving") {
  using namespace chaos::workload::payments;
  Payments payments;
  payments.end_us = 100;
  payments.node.emplace();
  for (const std::int64_t i : {0, 1, 2}) {
    const std::string id = std::to_string(i);
    payments.attempts.push_back({id, AttemptOutcome::Accepted, 10 + i, 11 + i});
    payments.node->arrivals[id].seen_us = 20 + 10 * i;
  }
  CHECK(PaymentOutages(payments).longest_us({10, 15}, PaymentOutages::Holds::Excuse) == 40 - 12);
}

TEST_CASE("a comparison counts a system's operations that took longer than its limit") {
  const SystemRun run;
  const auto late = [&](std::uint32_t limit_ms) {
    const auto judged = chaos::judge::judge_folder_records(run.path());
    return chaos::engine::run_figures(run.path(), judged.value(), limit_ms).late;
  };
  CHECK(late(0) == 3);
  CHECK(late(60'000) == 0);
}

TEST_CASE("a broadcast that cannot be read leaves a claim open") {
  SystemRun run;
  const json unread =
      GENERATE(json{{"transactions", json::array({"00"})}}, json{{"transactions_omitted", true}});
  run.edit("state/taps.ndjson", {{"fate", "passed"}}, unread);
  doubted(run.judged(), {"transactions-unread", {{"count", 1}}});
}

TEST_CASE("the journal records who stopped a run as a code, whatever its sentence says") {
  using chaos::record::Stopper;
  SystemRun run;
  run.facts.interrupted = true;
  run.facts.interruption = "interrupted by a signal";
  run.facts.stopped_by = GENERATE(Stopper::Rule, Stopper::Signal, Stopper::Approval);
  run.close();
  const auto verdict = chaos::judge::judge_folder(run.path());
  REQUIRE(verdict.ok());
  const chaos::judge::Finding& stop = verdict->findings.inconclusive.at(0);
  CHECK(stop.code == "interrupted");
  CHECK(stop.text_argument("by") == chaos::record::stopper_name(run.facts.stopped_by));
}

TEST_CASE("the command that restarts a part can be pasted into a shell") {
  chaos::experiment::SystemPlan plan = *SystemRun().experiment.system;
  plan.parts.at(0).target =
      chaos::test::pid_file_target("a", "b", {"sh", "-c", "exec payout $HOME"});
  CHECK(chaos::workload::payments::system_labels(plan).components.at(0).restart ==
        "sh -c 'exec payout $HOME'");
}

TEST_CASE("a payment that was made again after the kill fails the invariant that it breaks") {
  const SystemRun run(SystemRun::Service::Careless);
  const chaos::judge::Verdict verdict = run.judged();
  CHECK(verdict.verdict == VerdictKind::Fail);
  REQUIRE(verdict.reasons.size() == 1);
  CHECK(chaos::judge::test::is_finding(
      verdict.findings.fail.at(0),
      {"paid-twice", {{"order", run.orders[1].id}, {"asked_sat", 21'000}}}));
  CHECK(verdict.findings.fail.at(0).invariant == "no-duplicate-payment");
  CHECK(verdict.headline ==
        "1 kill, 3 payments: none was lost, 1 PAID TWICE; 2 paid; change and fees not checked");
  for (const auto& result : verdict.invariants)
    CHECK((result.status == chaos::judge::InvariantStatus::Fail) ==
          (result.id == "no-duplicate-payment"));
}

TEST_CASE("a system that nobody struck passes, and its return was not exercised") {
  SystemRun run;
  run.experiment.faults.clear();
  run.experiment.floor.kills = 0;
  run.facts.schedule_hash = to_hex(chaos::experiment::draw_schedule(run.experiment).hash);
  run.write("faults.ndjson", "{\"format\":\"roulette-faults\",\"version\":1}\n");
  const chaos::judge::Verdict verdict = run.judged();
  // NOLINTNEXTLINE(readability-container-size-empty): a failure shows the value
  CHECK(verdict.reasons == std::vector<std::string>{});
  CHECK(verdict.verdict == VerdictKind::Pass);
  CHECK(verdict.invariants.back().id == "parts-return");
  CHECK(verdict.invariants.back().status == chaos::judge::InvariantStatus::NotExercised);
}

TEST_CASE("a payment that nobody could ask for and that was made all the same is a doubt") {
  const SystemRun run;
  run.edit("history.ndjson", {{"type", "answer"}, {"op", 0}},
           {{"type", "no_answer"}, {"error", "not sent: refused"}, {"status", nullptr}});
  doubted(run.judged(), "paid-without-request");
}

TEST_CASE("two payments to one address are a doubt: the chain cannot tell them apart") {
  const SystemRun run;
  run.edit("history.ndjson", {{"type", "key"}, {"key", run.orders[1].id}},
           {{"address", run.orders[0].address}});
  doubted(run.judged(), chaos::judge::test::invalid_record("was used before"));
}

TEST_CASE("a promise counts from its first yes, however often it is repeated") {
  const chaos::workload::payments::Order paid{"a", test::test_address(1), 10'000},
      unpaid{"b", test::test_address(2), 10'000};
  constexpr auto kYes = chaos::workload::payments::AttemptOutcome::Accepted;
  test::TestChain chain;
  chain.mine({chain.pay({paid})});
  chaos::workload::payments::Payments payments;
  payments.orders = {paid, unpaid};
  payments.attempts = {{"a", kYes, 1, 2}, {"b", kYes, 1, 2}, {"b", kYes, 50'000'000, 51'000'000}};
  payments.chain = chain.chain();
  payments.end_us = 52'000'000;
  const auto judged = judge_payments(payments, {1, 5'000'000});
  REQUIRE(judged.findings.size() == 1);
  CHECK(judged.findings[0].code == "lost");
}

TEST_CASE("an order is overdue once the time between all faults exceeds its deadline") {
  namespace payments = chaos::workload::payments;
  const payments::Order paid{"a", test::test_address(1), 10'000},
      unpaid{"b", test::test_address(2), 10'000};
  test::TestChain chain;
  chain.mine({chain.pay({paid})});
  const auto is_overdue = [&](std::int64_t requested_s, bool in_mempool) {
    constexpr auto kYes = payments::AttemptOutcome::Accepted;
    payments::Payments run;
    run.orders = {paid, unpaid};
    run.attempts = {{"a", kYes, 1, 2},
                    {"b", kYes, seconds(requested_s).us, seconds(requested_s).us}};
    run.chain = chain.chain();
    for (std::int64_t at_s = 3; at_s < 20; at_s += 4) {
      chaos::judge::Absence& absence = run.absences.emplace_back();
      absence.gone_us = seconds(at_s).us;
      absence.back_us = seconds(at_s + 1).us;
    }
    run.end_us = seconds(21).us;
    if (in_mempool) run.node.emplace().arrivals = {{"a", {1, 3}}, {"b", {1, seconds(2).us}}};
    const auto judged =
        judge_payments(run, {.paid_within_us = seconds(5).us, .wait_for_open_us = seconds(120).us});
    REQUIRE(judged.doubts.at(0).code == "unpaid-before-deadline");
    return judged.doubts[0].arguments.contains(chaos::judge::kOverdueArgument);
  };
  CHECK(is_overdue(1, false));
  CHECK_FALSE(is_overdue(17, false));
  CHECK_FALSE(is_overdue(1, true));
}

TEST_CASE("the remedy for a second payment follows from the records, or there is none") {
  const SystemRun run(SystemRun::Service::Careless);
  const auto timeline = [&run] { return run.judged().stories.at(0); };
  CHECK(timeline().mechanism == "forgot-broadcast");
  CHECK(timeline().missing_write == chaos::judge::MissingWrite::BeforeEffect);
  SECTION("the node reported an error for the order before the second transaction") {
    run.edit("state/taps.ndjson", {{"txid", run.txids[2]}},
             {{"t_us", 9'000'000},
              {"method", "gettransaction"},
              {"failed", true},
              {"operation_us", 7'010'000}});
    CHECK(timeline().mechanism == "node-error");
    CHECK(timeline().missing_write == chaos::judge::MissingWrite::None);
    CHECK(timeline().decisive_step.find("gettransaction") != std::string::npos);
  }
  SECTION("the service had received the first transaction's id") {
    run.edit("state/taps.ndjson", {{"fate", "held"}}, {{"fate", "passed"}});
    CHECK(timeline().remedy.empty());
  }
}

TEST_CASE("the story of a payment that was made twice has every step, its record and a remedy") {
  const SystemRun run(SystemRun::Service::Careless);
  const chaos::judge::Verdict verdict = run.judged();
  REQUIRE(verdict.stories.size() == 1);
  const chaos::judge::ViolationTimeline& timeline = verdict.stories[0];
  CHECK(timeline.subject == run.orders[1].id);
  CHECK(timeline.title == "paid more than once: 21000 sat requested, 42000 sat paid");
  CHECK(timeline.remedy.find("before you broadcast it") != std::string::npos);
  std::vector<std::string> reported;
  for (const auto& step : timeline.steps)
    reported.push_back(step.who + " " + step.what + " [" + step.record + "]");
  const auto sent = [&](std::size_t tx, const std::string& then) {
    return "node-rpc sendrawtransaction returns transaction " + run.txids[tx].substr(0, 12) +
           "...; the response is " + then + " [state/taps.ndjson:";
  };
  const std::string at = "node-rpc.sendrawtransaction.answer.before";
  CHECK(reported ==
        std::vector<std::string>{
            "client requests 21000 sat to " + run.orders[1].address + " [history.ndjson:6]",
            sent(1, "held") + "3]", "payout is killed (SIGKILL) at " + at + " [faults.ndjson:2]",
            "client gets no response [history.ndjson:7]",
            "client cannot connect to the service, 2 times [history.ndjson:9]",
            "payout is ready again [faults.ndjson:2]",
            "client retries with the same order id [history.ndjson:12]",
            sent(3, "forwarded") + "5]", "client receives HTTP 200 (accepted) [history.ndjson:13]",
            "service reports this payment as paid [state/statuses.ndjson]",
            "chain pays 21000 sat in " + run.txids[1] + ":0, block 102 [state/blocks.ndjson:4]",
            "chain pays 21000 sat in " + run.txids[3] + ":0, block 104 [state/blocks.ndjson:6]"});
}

TEST_CASE("no record of a system's run can be damaged and pass") {
  const SystemRun run;
  for (const std::string file :
       {"history.ndjson", "faults.ndjson", "state/blocks.ndjson", "state/statuses.ndjson",
        "state/payments.ndjson", "state/taps.ndjson", "environment.json"}) {
    const std::string whole = run.read(file);
    const auto doubts = [&](const std::string& text, const std::string& what) {
      run.write(file, text);
      INFO(file << ": " << what);
      CHECK(run.judged().verdict != VerdictKind::Pass);
    };
    std::size_t line = 0;
    for (std::size_t at = 0; at < whole.size(); ++line) {
      const std::size_t next = std::min(whole.find('\n', at), whole.size() - 1) + 1;
      doubts(whole.substr(0, at) + whole.substr(next), "without line " + std::to_string(line));
      doubts(whole.substr(0, next) + whole.substr(at), "line " + std::to_string(line) + " twice");
      doubts(whole.substr(0, at), "up to line " + std::to_string(line));
      doubts(whole.substr(0, (at + next) / 2), "cut in line " + std::to_string(line));
      at = next;
    }
    fs::remove(run.path() + "/" + file);
    CHECK(run.judged().verdict != VerdictKind::Pass);
    run.write(file, whole);
    CHECK(run.judged().verdict == VerdictKind::Pass);
  }
}

TEST_CASE("a fault of a system counts with its victim's death and the message it was struck at") {
  const auto changed = [](const json& changes, const chaos::judge::Finding& why) {
    const SystemRun run;
    run.edit("faults.ndjson", {{"fault_id", 1}}, changes);
    doubted(run.judged(), why);
  };
  changed({{"fired", false}, {"why_not", "nobody came by"}},
          {"reason-recorded", {{"why", "nobody came by"}}});
  changed({{"proof", {{"send_result", -3}}}}, "signal-not-sent");
  changed({{"proof", {{"reaped_us", nullptr}}}}, "victim-not-gone");
  changed({{"proof", {{"reaped_us", 7'044'999}}}}, "victim-gone-before");
  changed({{"proof", nullptr}}, "no-proof");
  changed({{"proof", {{"sent_us", 6'000'000}}}}, {"moment-not-logged", {{"moment", "sent"}}});
  changed({{"restarted_us", 8'300'000}}, {"moment-not-logged", {{"moment", "restarted"}}});
  changed({{"ready_us", 8'100'000}}, {"moment-not-logged", {{"moment", "ready"}}});
  changed({{"proven", false}}, "not-called-proven");
  changed({{"hit", nullptr}}, "point-not-hit");
  // As drawn from file and seed: another victim would have another objective, or none.
  changed({{"victim", "books"}}, "not-drawn");
  changed({{"occurrence", 2}}, {"drawn-other-occurrence", {{"occurrence", 1}}});
  changed({{"recover", "none"}}, {"drawn-other-recovery", {{"recover", "restart"}}});

  const auto message = [](const json& changes) {
    const SystemRun run;
    run.edit("state/taps.ndjson", {{"fate", "held"}}, changes);
    const chaos::judge::Verdict verdict = run.judged();
    doubted(verdict, "message-not-recorded");
    for (const auto& result : verdict.invariants)
      CHECK((result.status == chaos::judge::InvariantStatus::Inconclusive ||
             result.id == "nonce-unique"));
  };
  message({{"fate", "passed"}});
  message({{"answer", false}});
  message({{"method", "getblockcount"}});
  message({{"t_us", 7'045'001}});
}

TEST_CASE("a request that the request does not match its order shows nothing") {
  for (const json& changed : {json{{"amount_sat", 1}}, json{{"address", test::test_address(9)}}}) {
    const SystemRun run;
    run.edit("history.ndjson", {{"type", "invoke"}}, changed);
    doubted(run.judged(), "request-differs");
  }
}

TEST_CASE("a lost message is a fault by its tap's record, and nobody was away") {
  const SystemRun run;
  // Drawn was a kill: what is looked at here is the proof alone.
  run.edit("faults.ndjson", {{"fault_id", 1}}, {{"signal", "lose-answer"}, {"victim", "node-rpc"}});
  for (const char* moment : {"sent", "reaped", "restarted"})
    run.edit("events.ndjson", {{"moment", moment}}, {{"name", "node-rpc"}});
  CHECK(has_reason(run.judged(), "loss-not-recorded"));
  run.edit("state/taps.ndjson", {{"fate", "passed"}}, {{"fate", "lost"}, {"t_us", 7'050'000}});
  CHECK_FALSE(has_reason(run.judged(), "fault-did-not-happen"));
  // The tool may log the loss long after the tap's record, but not before it.
  run.edit("events.ndjson", {{"moment", "reaped"}}, {{"t_us", 7'900'000}});
  CHECK_FALSE(has_reason(run.judged(), "fault-did-not-happen"));
  run.edit("faults.ndjson", {{"fault_id", 1}}, {{"proof", {{"reaped_us", 8'500'000}}}});
  CHECK(has_reason(run.judged(), {"moment-not-logged", {{"moment", "reaped"}}}));
}

TEST_CASE("an error answer is proven by the error, and by its tap's record of the replacement") {
  const SystemRun run;
  run.edit("faults.ndjson", {{"fault_id", 1}},
           {{"signal", "error-answer"}, {"victim", "node-rpc"}});
  for (const char* moment : {"sent", "reaped", "restarted"})
    run.edit("events.ndjson", {{"moment", moment}}, {{"name", "node-rpc"}});
  CHECK(has_reason(run.judged(), "error-not-sent"));
  run.edit("faults.ndjson", {{"fault_id", 1}}, {{"proof", {{"seen", {{"error", "HTTP 504"}}}}}});
  run.edit("state/taps.ndjson", {{"fate", "passed"}}, {{"fate", "lost"}, {"t_us", 7'050'000}});
  CHECK(has_reason(run.judged(), "loss-not-recorded"));
  run.edit("state/taps.ndjson", {{"fate", "lost"}}, {{"fate", "replaced"}});
  CHECK_FALSE(has_reason(run.judged(), "fault-did-not-happen"));
}

TEST_CASE("a system's run that was not as its file asks is no pass") {
  const auto reported = [](const std::function<void(SystemRun&)>& change,
                           const chaos::judge::Finding& why) {
    SystemRun run;
    change(run);
    doubted(run.judged(), why);
  };
  reported([](SystemRun& run) { run.facts.interrupted = true; }, "interrupted");
  reported([](SystemRun& run) { run.facts.problems = {"part payout is down"}; },
           {"run-problem", {{"problem", "part payout is down"}}});
  reported([](SystemRun& run) { run.facts.unasked_exits = {"books"}; },
           {"unasked-exit", {{"exit", "books"}}});
  reported([](SystemRun& run) { run.facts.schedule_hash = std::string(64, '0'); },
           "schedule-differs");
  reported(
      [](SystemRun& run) {
        run.edit("events.ndjson", {{"name", "settle"}}, {{"name", "x"}});
      },
      "run-not-ended");
  reported([](SystemRun& run) { run.facts.schedule_hash.clear(); }, "schedule-not-recorded");
  reported([](SystemRun& run) { run.experiment.floor.settled = 4; },
           {"floor-paid", {{"count", 3}}});
  reported([](SystemRun& run) { run.experiment.floor.kills = 2; },
           {"floor-faults", {{"count", 1}}});
  reported([](SystemRun& run) { run.experiment.floor.points = 2; },
           {"floor-points", {{"count", 1}}});
  reported([](SystemRun& run) { run.changed_payment().accepted = {200, 202}; }, "terms-differ");
  reported([](SystemRun& run) { run.write("state/more.ndjson", "{}\n"); }, "record-of-no-process");
}

TEST_CASE("an experiment on a system that does not hang together is refused with its line") {
  const auto refusal = [](const std::string& old, const std::string& now) {
    std::string text = test::system_experiment();
    const std::size_t at = text.find(old);
    REQUIRE(at != std::string::npos);
    const auto parsed =
        chaos::experiment::parse_experiment(text.replace(at, old.size(), now), "f.yaml");
    return parsed ? std::string() : parsed.error().message;
  };
  const std::string send = "node-rpc.sendrawtransaction.answer";
  CHECK(refusal("title", "title").empty());
  CHECK(refusal("part: payout", "part: books") ==
        "f.yaml:17: there is no part 'books'; there are: payout");
  CHECK(refusal(send, "rpc.send.answer") ==
        "f.yaml:18: there is no tap 'rpc'; there are: node-rpc");
  CHECK(refusal(send + ".before", "signer.share.before")
            .starts_with("f.yaml:18: 'signer.share.before' is not a valid point: write TAP."));
  CHECK(refusal("{address}", "{adress}").starts_with("f.yaml:11: {adress} means nothing here"));
  CHECK(refusal("cookie: .cookie", "cokie: .cookie").starts_with("f.yaml:7: "));
  CHECK(refusal("SIGKILL", "SIGHUP").starts_with("f.yaml:19: "));
  CHECK(refusal("\n        signal: SIGKILL", "").starts_with("f.yaml:17: "));
  const std::string kill =
      "{part: payout}\n        trigger: {point: " + send + ".before}\n        signal: SIGKILL";
  const std::string lose =
      "{tap: node-rpc}\n        trigger: {point: " + send + ".before}\n        do: lose-";
  CHECK(refusal(kill, lose + "answer").empty());
  CHECK(refusal(kill, lose + "request")
            .ends_with("lose-request acts on the message that triggers it: write point: "
                       "node-rpc.METHOD.request.before"));
  CHECK(refusal("{part: payout}", "{tap: node-rpc}").find("a tap cannot be killed") !=
        std::string::npos);
  CHECK(
      refusal("signal: SIGKILL", "signal: SIGKILL\n        recover: {how: restart, after_ms: 9000}")
          .find("the run itself waits 9000 ms before it starts payout") != std::string::npos);
  CHECK(refusal("signal: SIGKILL", "do: lose-answer").find("{tap: NAME}") != std::string::npos);
  CHECK(refusal("signal: SIGKILL", "signal: SIGKILL\n        do: lose-answer")
            .starts_with("f.yaml:1"));
  CHECK(refusal("undisturbed_s: 5", "undisturbed_s: 20").starts_with("f.yaml:15: undisturbed_s"));
}
