// What an exploration reads from the records of one run, and what a run that did not pass, or did
// not prove a cell, means for its cells.
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/explore/earlier_causes.h"
#include "chaos/explore/search.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::explore;
using chaos::judge::VerdictKind;
using chaos::record::CellStatus;
using roulette::json;

namespace {

using Statuses = std::vector<CellStatus>;

// A proven kill of `victim`, which is back after `down_s`. Rule N is injected at 10 * (N + 1) s.
json kill_by(int rule, const char* victim = "api", int down_s = 1) {
  const int sent_us = 10'000'000 * (rule + 1);
  return {{"rule", rule},
          {"fault_id", rule + 1},
          {"fired", true},
          {"proven", true},
          {"victim", victim},
          {"proof", {{"sent_us", sent_us}}},
          {"ready_us", sent_us + down_s * 1'000'000}};
}

struct RecordedRun {
  explicit RecordedRun(const std::vector<json>& faults) {
    std::filesystem::create_directory(folder.path() / "state");
    write("faults.ndjson", faults);
    write("history.ndjson", {});
    write("state/taps.ndjson", {});
    cell.rules.resize(1);
    verdict.verdict = VerdictKind::Inconclusive;
  }

  void write(const char* name, const std::vector<json>& lines) const {
    std::ofstream file(folder.path() / name);
    for (const json& line : lines) file << line << "\n";
  }

  [[nodiscard]] Result<RunOutcome> outcome(std::size_t cells) const {
    WorkloadCells workload;
    workload.operation_argument = "order";
    workload.points_to_wrong_answers = points_to_wrong_answers;
    return read_outcome(workload, folder.path(), verdict, std::vector<const Cell*>(cells, &cell));
  }

  runtime::test::TemporaryFolder folder;
  Cell cell;
  chaos::judge::Verdict verdict;
  bool points_to_wrong_answers = true;
};

// The cells "a" and "b", which share their first run in this order.
struct TwoCells {
  TwoCells() {
    for (const char* id : {"a", "b"}) {
      Cell& cell = state.cells.emplace_back();
      cell.result.id = id;
      cell.result.status = CellStatus::NotRun;
      cell.rules.resize(1);
      cell.danger = state.cells.size() == 1 ? 2 : 1;
    }
  }

  // Ends the next run. `by_cell` says what becomes of "a" and "b", if the run has them.
  RunOutcome run(std::optional<VerdictKind> verdict, const std::vector<InjectionStatus>& by_cell) {
    trial = search.next(60).value();
    RunEntry& entry = state.runs.emplace_back();
    RunOutcome out;
    entry.folder = out.folder = "runs/" + std::to_string(state.runs.size());
    entry.verdict = verdict ? chaos::judge::verdict_name(*verdict) : "error";
    entry.purpose = trial.purpose;
    out.verdict = verdict;
    for (const std::size_t cell : trial.cells) {
      entry.cells.push_back(state.cells[cell].result.id);
      if (by_cell.at(cell) >= InjectionStatus::NotProven) out.suspects.push_back(out.cells.size());
      out.cells.emplace_back().injection = by_cell.at(cell);
    }
    search.record(trial, out);
    return out;
  }

  [[nodiscard]] Statuses statuses() const {
    Statuses out;
    for (const Cell& cell : state.cells) out.push_back(cell.result.status);
    return out;
  }

  Exploration state;
  Search search{state, {}};
  Trial trial;
};

const std::vector<InjectionStatus> kBothProven{InjectionStatus::Proven, InjectionStatus::Proven};

}  // namespace

TEST_CASE("a cell of two faults is proven only if both are") {
  const auto injection = [](const json& first, const json& second) {
    std::vector<json> faults{kill_by(0), kill_by(1)};
    faults[0].update(first);
    faults[1].update(second);
    RecordedRun run(faults);
    run.cell.rules.resize(2);
    return run.outcome(1).value().cells.at(0).injection;
  };
  const json proven = json::object(), unproven{{"proven", false}};
  const json unreached{{"proven", false}, {"fired", false}};
  const json untried{{"proven", false}, {"fired", false}, {"had_turn", false}};
  CHECK(injection(proven, proven) == InjectionStatus::Proven);
  for (const auto& [change, expected] : {std::pair{unproven, InjectionStatus::NotProven},
                                         std::pair{unreached, InjectionStatus::NotReached},
                                         std::pair{untried, InjectionStatus::NotTried}}) {
    CAPTURE(change.dump());
    CHECK(injection(change, proven) == expected);
    CHECK(injection(proven, change) == expected);
  }
}

TEST_CASE("a fault that did the damage is suspected before the one that revealed it") {
  RecordedRun run({kill_by(0), kill_by(1), kill_by(2)});
  run.verdict.verdict = VerdictKind::Fail;
  run.verdict.findings.fail.push_back(chaos::judge::Finding("member-did-not-rejoin"));
  run.verdict.stories.emplace_back().rule = "member-did-not-rejoin";
  const std::vector<std::size_t> latest_first{2, 1, 0}, damage_first{1, 2, 0};
  CHECK(run.outcome(3).value().suspects == latest_first);
  run.verdict.stories.front().earlier_rule = std::uint64_t{1};
  CHECK(run.outcome(3).value().suspects == damage_first);
}

TEST_CASE("a fault just after the first wrong answer is suspected after the earlier ones") {
  RecordedRun run({kill_by(0), kill_by(1), kill_by(2)});
  const std::string type = GENERATE("answer", "invoke");
  run.write("history.ndjson", {{{"type", type}, {"op", 1}, {"t_us", 19'900'000}}});
  run.verdict.verdict = VerdictKind::Fail;
  run.verdict.findings.fail.emplace_back("signature-high-s").records["at"] = {"history.ndjson", 1};
  // A request can still meet that fault, and so can a write that was rightly acknowledged.
  run.points_to_wrong_answers = GENERATE(true, false);
  const bool is_wrong = type == "answer" && run.points_to_wrong_answers;
  const std::vector<std::size_t> earlier_first{0, 1, 2}, nearest_first{1, 0, 2};
  CHECK(run.outcome(3).value().suspects == (is_wrong ? earlier_first : nearest_first));
}

TEST_CASE("the fault before the first wrong answer is suspected, also if the verdict omits that") {
  RecordedRun run({kill_by(0), kill_by(1), kill_by(2)});
  run.write("history.ndjson", {{{"type", "answer"}, {"op", 1}, {"t_us", 11'000'000}},
                               {{"type", "answer"}, {"op", 2}, {"t_us", 31'000'000}}});
  const auto reuse_at = [](std::uint32_t line) {
    chaos::judge::Finding out("signing-nonce-reused");
    out.records["at"] = {"history.ndjson", line};
    return out;
  };
  run.verdict.verdict = VerdictKind::Fail;
  run.verdict.findings.fail = {reuse_at(2)};
  CHECK(run.outcome(3).value().suspects.front() == 2);
  run.verdict.invariants.emplace_back().earliest = reuse_at(1);
  CHECK(run.outcome(3).value().suspects.front() == 0);
  run.points_to_wrong_answers = false;
  CHECK(run.outcome(3).value().suspects.front() == 2);
}

TEST_CASE("of two answers with one nonce the later is wrong, whichever request was sent first") {
  RecordedRun run({kill_by(0)});
  run.write("history.ndjson", {{{"type", "answer"}, {"op", 2}, {"t_us", 9'000'000}},
                               {{"type", "answer"}, {"op", 1}, {"t_us", 11'000'000}}});
  run.verdict.verdict = VerdictKind::Fail;
  auto& records = run.verdict.findings.fail.emplace_back("signing-nonce-reused").records;
  records["at"] = {"history.ndjson", 1};
  records["first"] = {"state/earlier-signatures.ndjson", 2};
  CHECK(run.outcome(1).value().failed_early());
  run.points_to_wrong_answers = false;
  CHECK_FALSE(run.outcome(1).value().failed_early());
  run.points_to_wrong_answers = true;
  records["first"] = {"history.ndjson", 2};
  CHECK_FALSE(run.outcome(1).value().failed_early());
  std::swap(records["at"], records["first"]);
  CHECK_FALSE(run.outcome(1).value().failed_early());
}

TEST_CASE("a run has failed early only if a wrong answer came before all of its faults") {
  const auto failed_early = [](const std::vector<json>& faults, int answer_us,
                               std::size_t cells = 2) {
    RecordedRun run(faults);
    run.write("history.ndjson", {{{"type", "answer"}, {"op", 1}, {"t_us", answer_us}}});
    run.verdict.verdict = VerdictKind::Fail;
    run.verdict.findings.fail.emplace_back("signature-high-s").records["at"] = {"history.ndjson",
                                                                                1};
    return run.outcome(cells).value().failed_early();
  };
  CHECK(failed_early({kill_by(0), kill_by(1)}, 9'000'000));
  CHECK_FALSE(failed_early({kill_by(0), kill_by(1)}, 11'000'000));
  CHECK(failed_early({}, 9'000'000));  // the wrong answer has stopped the run
  CHECK_FALSE(failed_early({}, 9'000'000, 0));
}

TEST_CASE("a payment for an earlier run's order is blamed on the fault that acted on it there") {
  std::vector<json> faults{kill_by(0), kill_by(1), kill_by(2)};
  faults[1]["proof"]["seen"]["txid"] = "aa";
  RecordedRun run(faults);
  const std::filesystem::path folder = run.folder.path() / "exploration";
  std::filesystem::create_directories(folder / "runs");
  std::filesystem::create_directory_symlink(run.folder.path(), folder / "runs/first");
  Exploration state;
  for (const char* id : {"unused", "a", "b", "c"}) {
    state.cells.push_back(run.cell);
    state.cells.back().result.id = id;
  }
  state.runs.emplace_back().folder = "runs/first";
  state.runs.back().cells = {"a", "b", "c"};
  WorkloadCells workload;
  workload.operation_argument = "order";
  workload.effect_argument = "txid";
  workload.earlier_operation_argument = "earlier_order";
  std::vector<chaos::judge::Finding>& violations = run.verdict.findings.fail;
  violations.push_back(
      {"earlier-order-paid", {{"earlier_order", "o"}, {"run", "first"}, {"txid", "aa"}}});
  CHECK(earlier_causes(workload, state, folder, run.verdict).value() == CellList{2, 3, 1});
  violations.push_back({"paid-twice", {{"order", "p"}}});
  CHECK(earlier_causes(workload, state, folder, run.verdict).value().empty());
}

TEST_CASE("an explored run whose records are missing has no outcome") {
  for (const char* name : {"faults.ndjson", "history.ndjson", "state/taps.ndjson"}) {
    CAPTURE(name);
    const RecordedRun run(std::vector<json>(1, kill_by(0)));
    CHECK(run.outcome(1).ok());
    std::filesystem::remove(run.folder.path() / name);
    CHECK_FALSE(run.outcome(1).ok());
  }
}

TEST_CASE("an explored run counts as interrupted only if its verdict says so") {
  RecordedRun run(std::vector<json>(1, kill_by(0)));
  run.verdict.findings.inconclusive = {chaos::judge::Finding("no-fault-tested")};
  CHECK_FALSE(run.outcome(1).value().interrupted);
  run.verdict.findings.inconclusive.push_back({"interrupted", {{"why", "SIGINT"}}});
  const RunOutcome outcome = run.outcome(1).value();
  CHECK(outcome.interrupted);
  CHECK(outcome.summary == "SIGINT");
}

TEST_CASE("the first suspect is the cell whose fault, part or order a finding names") {
  std::vector<json> faults{kill_by(0, "api", 1), kill_by(1, "api", 5), kill_by(2, "store", 9),
                           kill_by(3, "api", 2)};
  faults[0]["proof"]["seen"]["keys"] = json::array({"order-1"});
  const auto first_suspect = [&](const chaos::judge::Finding& finding) {
    RecordedRun run(faults);
    run.verdict.findings.inconclusive = {finding};
    return run.outcome(faults.size()).value().suspects.at(0);
  };
  CHECK(first_suspect("nothing-paid") == 3);  // it names nothing
  CHECK(first_suspect({"cell-not-separated", {{"fault", 3}}}) == 2);
  CHECK(first_suspect({"never-answered", {{"order", "order-1"}}}) == 0);
  const chaos::judge::Finding late("return-not-shown", {{"part", "api"}});
  CHECK(first_suspect(late) == 1);  // its slowest return
  faults[3].erase("ready_us");
  CHECK(first_suspect(late) == 3);  // it never returned
}

TEST_CASE("the first suspect is the fault that held the order's own message, not the nearest") {
  std::vector<json> faults{kill_by(0), kill_by(1), kill_by(2)};
  faults[1]["hit"] = {{"reached_us", 19'900'000}};
  faults[2]["proof"]["seen"]["keys"] = json::array({"a"});
  RecordedRun run(faults);
  run.write("history.ndjson", {{{"type", "key"}, {"key", "a"}, {"t_us", 9'900'000}},
                               {{"type", "key"}, {"key", "b"}, {"t_us", 19'000'000}}});
  run.verdict.findings.inconclusive = {chaos::judge::Finding("never-answered", {{"order", "a"}})};
  const auto outcome_if_held = [&run](int operation_us) {
    run.write("state/taps.ndjson",
              std::vector<json>(1, {{"t_us", 19'900'000}, {"operation_us", operation_us}}));
    return run.outcome(3).value();
  };
  const RunOutcome own = outcome_if_held(9'900'050);
  CHECK(own.suspects == std::vector<std::size_t>{1, 2, 0});
  CHECK(own.held_its_message);
  const RunOutcome other = outcome_if_held(19'000'050);
  CHECK(other.suspects == std::vector<std::size_t>{2, 0, 1});
  CHECK_FALSE(other.held_its_message);
}

TEST_CASE("each second of a sequence is counted for what the run waited for") {
  std::vector<json> faults{kill_by(0, "api", 2), kill_by(1, "api", 2)};
  faults[0].update(
      {{"due_us", 7'000'000}, {"restarted_us", 10'500'000}, {"passed_us", 13'000'000}});
  faults[1].update({{"due_us", 19'000'000}, {"passed_us", 23'000'000}});
  const RecordedRun run(faults);
  run.write("history.ndjson", std::vector<json>(1, {{"type", "end"}, {"t_us", 33'000'000}}));
  const RunOutcome outcome = run.outcome(2).value();
  CHECK(outcome.spent.points_s == Approx(3 + 1));
  CHECK(outcome.spent.faults_s == Approx(0.5 + 2));
  CHECK(outcome.spent.restarts_s == Approx(1.5));
  CHECK(outcome.spent.stalls_s == Approx(1 + 1));
  CHECK(outcome.spent.between_s == Approx(6));
  CHECK(outcome.spent.watch_s == Approx(10));
  CHECK(outcome.spent.longest_stall_s == Approx(7));
  CHECK(outcome.cells[0].waited_ms == 6000);
}

TEST_CASE("the wait for a last fault that never came is not a stall") {
  std::vector<json> faults{kill_by(0, "api", 2), kill_by(1, "api", 2)};
  faults[0].update({{"due_us", 9'000'000}, {"passed_us", 80'000'000}});
  faults[1].update({{"due_us", 10'000'000}, {"fired", false}, {"proven", false}});
  const RecordedRun run(faults);
  const RunOutcome outcome = run.outcome(2).value();
  CHECK(outcome.spent.points_s == Approx(1 + 68));
  CHECK(outcome.spent.longest_stall_s == 0);
}

TEST_CASE("a service that was seen to write before its irreversible step is not told to") {
  const auto remedy_after = [](const std::vector<std::string>& points, bool unsynced = false) {
    Observation seen;
    for (const std::string& point : points) {
      Step& step = seen.steps.emplace_back();
      step.point = point;
      step.via = point.substr(0, point.find('.'));
      step.kind = step.via == "api" ? StepKind::BeforeCall : StepKind::Request;
    }
    seen.steps.back().irreversible = true;
    seen.steps.back().follows_write = unsynced;
    RunOutcome outcome;
    outcome.finding.remedy = "Store it first.";
    outcome.missing_write = chaos::judge::MissingWrite::BeforeEffect;
    check_remedy(seen, outcome);
    return outcome.finding.remedy;
  };
  const std::string sync = "api.fsync.before", sign = "node.sign.request.before",
                    pay = "node.pay.request.before";
  CHECK(remedy_after({sign, sync, pay}).empty());
  CHECK(remedy_after({sign, "db.commit.request.before", pay}).empty());
  CHECK(remedy_after({sign, pay}, true).empty());
  CHECK_FALSE(remedy_after({sync, sign, pay}).empty());
}

TEST_CASE("a question about an order during a fault does not mean that the fault hit the order") {
  for (const std::string intent : {"retry", "poll", "resolve"}) {
    CAPTURE(intent);
    RecordedRun run(std::vector<json>(1, kill_by(0)));
    run.write("history.ndjson", {{{"key", "a"}, {"intent", "new"}, {"t_us", 1'000'000}},
                                 {{"key", "a"}, {"intent", intent}, {"t_us", 10'000'000}}});
    run.verdict.findings.inconclusive = {chaos::judge::Finding("never-answered", {{"order", "a"}})};
    CHECK(run.outcome(1).value().harm_without_fault == (intent != "retry"));
  }
}

TEST_CASE("an exploration passes only if the run that held each cell passed") {
  TwoCells cells;
  cells.run(VerdictKind::Pass, kBothProven);
  cells.run(VerdictKind::Pass, kBothProven);  // the closing run
  CHECK(verdict_of(cells.state) == VerdictKind::Pass);
  for (const char* verdict : {"inconclusive", "error"}) {
    cells.state.runs[0].verdict = verdict;
    CHECK(verdict_of(cells.state) == VerdictKind::Inconclusive);
  }
  cells.state.runs[0].verdict = "pass";
  cells.state.runs[0].folder.clear();
  for (Cell& cell : cells.state.cells) cell.result.run_folder.clear();
  CHECK(verdict_of(cells.state) == VerdictKind::Inconclusive);
}

TEST_CASE("a run that ended with an error decides no cell") {
  TwoCells cells;
  cells.run(std::nullopt, kBothProven);
  CHECK(cells.statuses() == Statuses{CellStatus::NotRun, CellStatus::NotRun});
  CHECK(cells.state.cells[0].attempts == 0);
}

TEST_CASE("an unproven cell explains an inconclusive run, and is tried again alone") {
  TwoCells cells;
  const std::vector<InjectionStatus> by_cell{InjectionStatus::Proven, InjectionStatus::NotProven};
  cells.run(VerdictKind::Inconclusive, by_cell);
  CHECK(cells.statuses() == Statuses{CellStatus::NotRun, CellStatus::Unproven});
  cells.run(VerdictKind::Pass, by_cell);
  CHECK(cells.trial.cells == CellList{0});
  CHECK(verdict_of(cells.state) == VerdictKind::Inconclusive);
  cells.run(VerdictKind::Pass, kBothProven);
  CHECK(cells.trial.cells == CellList{1});
  cells.run(VerdictKind::Pass, kBothProven);  // the closing run
  CHECK(verdict_of(cells.state) == VerdictKind::Pass);
}

TEST_CASE("an exploration whose runs never prove a fault ends, and does not pass") {
  for (const auto& [injection, status] :
       {std::pair{InjectionStatus::NotTried, CellStatus::Unproven},
        std::pair{InjectionStatus::NotReached, CellStatus::Unreachable},
        std::pair{InjectionStatus::NotProven, CellStatus::Unproven}}) {
    CAPTURE(injection);
    TwoCells cells;
    while (cells.search.next(60) && cells.state.runs.size() <= std::size_t{2} * kMostAttempts)
      cells.run(VerdictKind::Inconclusive, {injection, injection});
    CHECK_FALSE(cells.search.next(60).has_value());
    CHECK(cells.statuses() == Statuses{status, status});
    CHECK(verdict_of(cells.state) == VerdictKind::Inconclusive);
  }
}

TEST_CASE("a first cell that a passing run did not try is not proven, so nothing can excuse it") {
  TwoCells cells;
  cells.run(VerdictKind::Pass, {InjectionStatus::NotTried, InjectionStatus::NotTried});
  CHECK(cells.statuses() == Statuses{CellStatus::Unproven, CellStatus::NotRun});
}

TEST_CASE("a failure that repeats does not violate a cell that its run never injected") {
  TwoCells cells;
  cells.run(VerdictKind::Fail, kBothProven);
  cells.run(VerdictKind::Pass, kBothProven);  // "a" alone
  cells.run(VerdictKind::Pass, kBothProven);  // "b" alone
  cells.run(VerdictKind::Fail, {InjectionStatus::Proven, InjectionStatus::NotReached});
  REQUIRE(cells.trial.cells == CellList{0, 1});
  CHECK(cells.statuses() == Statuses{CellStatus::Failed, CellStatus::Exercised});
  CHECK(cells.state.findings.at(0).cells == std::vector<std::string>{"a"});
}

TEST_CASE("a later call clears the first suspect if another cell repeats the finding") {
  TwoCells cells;
  const RunOutcome failed = cells.run(VerdictKind::Fail, kBothProven);
  Search later(cells.state, {});
  later.resume(cells.trial, failed);
  for (const VerdictKind verdict : {VerdictKind::Pass, VerdictKind::Fail}) {
    const Trial trial = later.next(60).value();
    REQUIRE(trial.cells == CellList{verdict == VerdictKind::Pass ? 0U : 1U});
    RunOutcome outcome;
    outcome.folder = "runs/later";
    outcome.verdict = verdict;
    outcome.cells.emplace_back().injection = InjectionStatus::Proven;
    later.record(trial, outcome);
  }
  CHECK(cells.statuses() == Statuses{CellStatus::NotRun, CellStatus::Failed});
}

TEST_CASE("a later call repeats the finding that an earlier one had no time for") {
  TwoCells cells;
  const RunOutcome failed = cells.run(VerdictKind::Fail, kBothProven);
  Search later(cells.state, {});
  CHECK_FALSE(later.investigates());
  later.resume(cells.trial, failed);
  const Trial next = later.next(60).value();
  CHECK(next.purpose == Purpose::Repeat);
  CHECK(next.cells == CellList{0});
  CHECK(cells.state.findings.size() == 1);
}
