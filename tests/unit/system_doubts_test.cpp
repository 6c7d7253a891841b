// Runs on a user's payout service that must not pass: a record with a field that the judge cannot
// interpret, a fault that is not the scheduled one, and a sequence that tested too little.
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/experiment/schedule.h"
#include "chaos/judge/run_journal.h"
#include "common/json/json.h"
#include "tests/unit/expected_finding.h"
#include "tests/unit/system_run.h"

using namespace roulette;
using chaos::judge::VerdictKind;
using chaos::judge::test::has_reason;
using chaos::judge::test::invalid_record;
using roulette::json;
using test::SystemRun;

namespace {

constexpr char kHistory[] = "history.ndjson", kFaults[] = "faults.ndjson";
constexpr char kTaps[] = "state/taps.ndjson", kBlocks[] = "state/blocks.ndjson";
constexpr char kStatuses[] = "state/statuses.ndjson";
constexpr char kPoint[] = "node-rpc.sendrawtransaction.answer.before";
constexpr char kNotFired[] = R"({"fired": false, "proven": false, "hit": null, "proof": null,
                                 "restarted_us": null, "ready_us": null})";

void passes(const SystemRun& run) {
  const chaos::judge::Verdict verdict = run.judged();
  CAPTURE(verdict.reasons);
  CHECK(verdict.verdict == VerdictKind::Pass);
}

void doubted(const SystemRun& run, const chaos::judge::Finding& why) {
  const chaos::judge::Verdict verdict = run.judged();
  CHECK(has_reason(verdict, why));
  CHECK(verdict.verdict == VerdictKind::Inconclusive);
}

// SystemRun::edit(), with JSON as text.
void edit(const SystemRun& run, const char* file, const char* wanted, const std::string& changed) {
  run.edit(file, json::parse(wanted), json::parse(changed));
}

struct Change {
  const char *file, *wanted;
  std::string changed;
  chaos::judge::Finding why;
};

void each_is_doubted(const std::vector<Change>& changes) {
  const SystemRun run;
  for (const Change& change : changes) {
    CAPTURE(change.file, change.changed);
    const std::string intact = run.read(change.file);
    edit(run, change.file, change.wanted, change.changed);
    doubted(run, change.why);
    run.write(change.file, intact);
  }
  passes(run);
}

void make_sequence(SystemRun& run, bool optional) {
  run.experiment.sequence.emplace().optional = optional;
  run.experiment.floor.kills = 0;
  run.facts.schedule_hash = to_hex(chaos::experiment::draw_schedule(run.experiment).hash);
}

}  // namespace

TEST_CASE("a field of the wrong type in a system's records is not read as zero or as absent") {
  const char *answer = R"({"type": "answer"})", *message = R"({"fate": "passed"})";
  each_is_doubted({
      {kHistory, answer, R"({"t_us": "2050000"})", invalid_record("'t_us' is not an integer")},
      {kHistory, answer, R"({"op": -1})", invalid_record("'op' is negative")},
      {kHistory, R"({"type": "no_answer"})", R"({"not_sent": 1})", invalid_record("'not_sent'")},
      {kTaps, message, R"({"txid": "00"})", invalid_record("'txid' is not 32 bytes")},
      {kTaps, message, R"({"transactions": "00"})", invalid_record("'transactions'")},
      {kTaps, message, R"({"transactions": ["00", 1]})", invalid_record("'transactions'")},
      {kFaults, R"({"fault_id": 1})", R"({"hit": 1})", invalid_record("'hit' is not an object")},
      {kTaps, R"({"version": 1})", R"({"version": null})", "record-version-missing"},
  });
}

TEST_CASE("a value that the judge does not know in a system's records prevents a pass") {
  const char *answer = R"({"type": "answer"})", *status = R"({"record": "status"})";
  const std::string unmined = R"({"record": "unmined", "txid": ")" + std::string(64, '1') + "\"}";
  each_is_doubted({
      {kHistory, answer, R"({"type": "reply"})", invalid_record("unknown type 'reply'")},
      {kHistory, answer, R"({"status": 0})", invalid_record("status 0 ")},
      {kHistory, answer, R"({"status": 99})", invalid_record("status 99 ")},
      {kHistory, answer, R"({"status": 600})", invalid_record("status 600 ")},
      {kTaps, R"({"fate": "passed"})", R"({"tap": "db"})", invalid_record("no tap 'db'")},
      {kStatuses, status, R"({"told": "reversed"})", invalid_record("no state of a payment")},
      {kStatuses, status, R"({"record": "note"})", invalid_record("no state of a payment")},
      {kBlocks, R"({"record": "hold"})", R"({"record": "fork"})", invalid_record("record 'fork'")},
      {kBlocks, R"({"record": "tip"})", unmined, invalid_record("not one start and tip")},
  });
}

TEST_CASE("an answer about a payment in a state that the judge does not know prevents a pass") {
  const SystemRun run;
  edit(run, kHistory, R"({"type": "invoke", "op": 2})", R"({"intent": "poll"})");
  edit(run, kHistory, R"({"type": "no_answer", "op": 2})",
       R"({"type": "answer", "status": 200, "state": "paid", "error": null})");
  passes(run);
  edit(run, kHistory, R"({"type": "answer", "op": 2})", R"({"state": "reversed"})");
  doubted(run, "state-unknown");
}

TEST_CASE("a fault with another role, budget, probe or point than its rule prevents a pass") {
  const char* fault = R"({"fault_id": 1})";
  each_is_doubted({
      {kFaults, fault, R"({"role": "worker"})", {"drawn-other-role", {{"role", "worker"}}}},
      {kFaults, fault, R"({"over_budget": true})", "drawn-other-budget"},
      {kFaults, fault, R"({"probe": "member-rejoins"})", "probe-differs"},
      {kFaults, fault, R"({"point": "node-rpc"})", "message-not-recorded"},
  });
}

TEST_CASE("a run that does not describe its tap does not pass") {
  const SystemRun run;
  json environment = json::parse(run.read("environment.json"));
  run.write("environment.json", environment.dump(2) + "\n");
  passes(run);
  environment["taps"].erase("node-rpc");
  run.write("environment.json", environment.dump(2) + "\n");
  doubted(run, {"tap-not-described", {{"tap", "node-rpc"}}});
}

TEST_CASE("a description of a run that has the wrong shape is a doubt, and no internal error") {
  const SystemRun run;
  json environment = json::parse(run.read("environment.json"));
  environment["parts"] = json::array();
  run.write("environment.json", environment.dump(2) + "\n");
  doubted(run, "part-not-described");
  const std::size_t depth = 200'000;
  run.write("environment.json", R"({"format": "roulette-environment", "parts": )" +
                                    std::string(depth, '[') + std::string(depth, ']') + "}\n");
  doubted(run, "file-reformatted");
}

TEST_CASE("a kill that came long after its point is not proven there, from rules 4 on") {
  SystemRun run;  // the kill is sent at 7,045 ms
  edit(run, kFaults, R"({"fault_id": 1})", R"({"hit": {"reached_us": 3045000}})");
  passes(run);
  const auto check_too_late = [&] { doubted(run, {"fault-too-late", {{"late_ms", 5000}}}); };
  SECTION("by its own record") {
    edit(run, kFaults, R"({"fault_id": 1})", R"({"hit": {"reached_us": 2045000}})");
    check_too_late();
  }
  SECTION("by the record of its tap") {
    edit(run, kFaults, R"({"fault_id": 1})", R"({"hit": {"reached_us": null}})");
    edit(run, kTaps, R"({"fate": "held"})", R"({"t_us": 2045000})");
    check_too_late();
  }
}

TEST_CASE("a point is not called too rare if its fault let its occurrence pass") {
  const SystemRun run;
  edit(run, kFaults, R"({"fault_id": 1})", kNotFired);
  edit(run, kFaults, R"({"fault_id": 1})", R"({"let_pass": 4})");
  CHECK(run.judged().verdict == VerdictKind::Inconclusive);
  CHECK_FALSE(has_reason(run.judged(), "point-too-rare"));
}

TEST_CASE("a fault that was not injected is explained by how often its point occurred") {
  const SystemRun run;
  edit(run, kFaults, R"({"fault_id": 1})", kNotFired);
  doubted(run, {"point-too-rare", {{"point", kPoint}, {"count", 4}, {"fault", 1}}});
  for (int message = 0; message < 4; ++message)
    edit(run, kTaps, R"({"method": "sendrawtransaction"})", R"({"method": "send"})");
  const std::vector<std::string> observed{"node-rpc.send.answer.before"};
  doubted(run, {"point-never-occurred", {{"point", kPoint}, {"observed", observed}}});
}

TEST_CASE("a sequence of optional faults does not pass if none was injected") {
  SystemRun run;
  make_sequence(run, true);
  passes(run);
  edit(run, kFaults, R"({"fault_id": 1})", kNotFired);
  doubted(run, "no-fault-tested");
}

TEST_CASE("a survey does not pass, although the same sequence would") {
  SystemRun run;
  make_sequence(run, false);
  passes(run);
  run.experiment.sequence->survey = true;
  doubted(run, "survey-only");
}

TEST_CASE("a sequence passes only if an order from after its last recovery was paid") {
  SystemRun run;
  make_sequence(run, false);
  const auto ask_last_order_at = [&](int t_us) {
    run.edit(kHistory, {{"type", "invoke"}, {"op", 5}}, {{"t_us", t_us}, {"intended_us", t_us}});
  };
  ask_last_order_at(8'900'000);  // when the service was ready again
  passes(run);
  ask_last_order_at(8'899'999);
  doubted(run, {"cell-not-separated", {{"fault", 1}}});
}

TEST_CASE("a run that must have a signed identity does not pass without it") {
  const SystemRun run;
  const auto with = [&](const char* file, bool optional) {
    chaos::judge::Verdict verdict = run.judged();
    verdict.labels.signature_file = file;
    verdict.labels.signature_optional = optional;
    chaos::judge::require_signature(run.path(), verdict);
    return verdict;
  };
  run.write("present.json", "{}\n");
  CHECK(with("present.json", false).verdict == VerdictKind::Pass);
  CHECK(with("absent.json", true).verdict == VerdictKind::Pass);
  const chaos::judge::Verdict verdict = with("absent.json", false);
  CHECK(verdict.verdict == VerdictKind::Inconclusive);
  CHECK(has_reason(verdict, "identity-missing"));
}
