// The cells that follow from the records of a run: second faults, and the search.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/explore/cell_source.h"
#include "chaos/explore/doubts.h"
#include "chaos/explore/follow_ups.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/explore/untapped.h"
#include "chaos/record/undelivered_request.h"
#include "tests/unit/planned_exploration.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::explore::test {
namespace {

constexpr char kHoldCell[] = "(chain)/hold-blocks";

// A run that passed. Its cells take turns of 100 s, and the faults of each take 1 s.
struct FollowedRun {
  explicit FollowedRun(Planned& its_exploration, const Sentences& cells)
      : planned(its_exploration) {
    std::filesystem::create_directories(folder / "state");
    for (const char* name : {"history.ndjson", "state/taps.ndjson", "state/payments.ndjson"})
      std::ofstream(folder / name) << "";
    planned.state.runs.push_back({"runs/2", Purpose::Cells, cells, "pass", "", 0, 1});
    std::int64_t rule = 0;
    std::int64_t turn_s = 0;
    for (const std::size_t i : cells_named(planned.state, cells)) {
      turn_s += 100;
      for (std::int64_t n = 0; n < std::ssize(planned.state.cells[i].rules); ++n)
        write("faults.ndjson", {{"rule", rule++},
                                {"fired", true},
                                {"due_us", seconds(turn_s - 1).us},
                                {"proof", {{"sent_us", seconds(turn_s + n).us}}},
                                {"ready_us", seconds(turn_s + n + 1).us}});
    }
  }
  void write(const char* name, const json& line) const {
    std::ofstream(folder / name, std::ios::app) << line << "\n";
  }
  void call(std::int64_t at_s, const char* tap, const char* method, const char* access = "") const {
    for (const bool answer : {false, true})
      write("state/taps.ndjson", {{"record", "message"},
                                  {"t_us", seconds(at_s).us},
                                  {"tap", tap},
                                  {"method", method},
                                  {"answer", answer},
                                  {"access", access}});
  }
  // The fault of this rule had `api` down for a second, and an operation passed two later.
  void restart(std::int64_t rule, std::int64_t at_s) const {
    write("faults.ndjson", {{"rule", rule},
                            {"fired", true},
                            {"victim", "api"},
                            {"signal", "SIGKILL"},
                            {"proof", {{"sent_us", seconds(at_s - 1).us}}},
                            {"restarted_us", seconds(at_s).us},
                            {"ready_us", seconds(at_s + 1).us},
                            {"passed_us", seconds(at_s + 2).us}});
  }
  // A system call of a restarted `api`.
  void file_call(std::int64_t at_s, const char* call, const char* path) const {
    write("state/parts.ndjson", {{"record", "restart-call"},
                                 {"t_us", seconds(999).us},
                                 {"at_us", seconds(at_s).us},
                                 {"part", "api"},
                                 {"point", call},
                                 {"subject", path}});
  }
  [[nodiscard]] CellPlan follow_ups() const {
    return plan_after_run(planned.service.file, planned.scope, planned.service.workload,
                          planned.state, planned.state.runs.back(), folder.path());
  }

  Planned& planned;
  runtime::test::TemporaryFolder folder;
};

}  // namespace

TEST_CASE("a lookup that only a recovery makes gets a second kill, and loses its answer") {
  const Service service;
  const Cell first = cell_of(service.plan(), kKillAtPayment);
  REQUIRE(first.extends_plan);
  const CellPlan plan = service.second_faults(first, {step_of("node.find", StepKind::Answer)});
  const bool lost = GENERATE(false, true);
  const json rules =
      rules_of(plan, std::string("node.pay.answer.before/SIGKILL") + (lost ? "+lose" : " twice") +
                         "/sender/node.find.answer.before");
  REQUIRE(rules.size() == 2);
  CHECK(rules[0] == rules_json(first.rules).at(0));
  CHECK(rules[1].at(lost ? "do" : "signal") == (lost ? "lose-answer" : "SIGKILL"));
  CHECK(rules[1].at("trigger").at("point") == "node.find.answer.before");
  CHECK(rules[1].at("during_recovery") == true);
}

TEST_CASE("a delay that the server does not wait for is tried again with half of its time") {
  const std::string delayed = "node.pay.request.before/delay";
  Planned planned{Service()};
  const Service& service = planned.service;
  const auto ms = duration_ms(cell_of(service.plan(), delayed).rules.front());
  const std::string tap = GENERATE("node", "db");
  const RunEntry run{"runs/1", Purpose::Cells, {delayed, "node.pay.answer.before/delay"}, "", ""};
  const std::string problem = "end of run: tap " + tap + ": " + record::undelivered_request();
  judge::Verdict verdict;
  verdict.verdict = judge::VerdictKind::Inconclusive;
  verdict.findings.inconclusive = {
      {"run-problem", {{"problem", problem + "; part api runs, but is not ready"}}}};
  CHECK_FALSE(is_sound(verdict));
  CHECK(lasting_doubt(service.workload, verdict));
  verdict.findings.inconclusive = {{"run-problem", {{"problem", problem}}}};
  CHECK(is_sound(verdict));
  CHECK_FALSE(lasting_doubt(service.workload, verdict));
  const CellPlan more = shorter_delays(service.file, service.workload, planned.state, run, verdict);
  REQUIRE(more.cells.size() == (tap == "node" ? 1U : 0U));
  for (const Cell& cell : more.cells) {
    CHECK(cell.result.id == delayed + "/" + std::to_string(ms / 2) + "ms");
    CHECK(cell.tier == Tier::Messages);
    CHECK(label_defect(cell).empty());
  }
}

TEST_CASE("the second kill of a signer hits the member that is recovering") {
  const Service service(kSigners);
  Cell first = cell_of(service.plan(), kKillAtPayment);
  first.result.victim_names = {"third"};
  const json rules =
      rules_of(service.second_faults(first, {step_of("node.find", StepKind::Answer)}),
               "node.pay.answer.before/SIGKILL twice/sender/node.find.answer.before");
  REQUIRE(rules.size() == 2);
  for (const json& rule : rules) CHECK(rule.at("target") == json{{"part", "third"}});
}

TEST_CASE("a service that is ready at once is recovering until its next operation has succeeded") {
  const runtime::test::TemporaryFolder run;
  std::filesystem::create_directory(run / "state");
  std::ofstream(run / "experiment.yaml") << kPayouts;
  std::ofstream(run / "faults.ndjson")
      << R"({"rule":0,"restarted_us":100,"ready_us":110,"passed_us":300})"
      << "\n";
  std::ofstream(run / "history.ndjson") << R"({"intent":"new","t_us":120})"
                                        << "\n";
  std::ofstream taps(run / "state/taps.ndjson");
  for (const auto& [t_us, method] : {std::pair{200, "find"}, std::pair{310, "later"}})
    taps << json{{"record", "message"},
                 {"t_us", t_us},
                 {"tap", "node"},
                 {"method", method},
                 {"answer", true}}
         << std::endl;
  const std::vector<Step> recovery = read_recovery(run.path(), 0).value();
  REQUIRE(recovery.size() == 1);
  CHECK(recovery[0].point == "node.find.answer.before");
}

TEST_CASE("a fee bump that only a fault provokes gets cells of the search after that fault, once") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kHoldCell});
  run.call(50, "node", "getnewaddress");  // before any fault
  run.call(103, "node", "pay");
  run.call(103, "node", "getblockcount");
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
  run.call(104, "node", "bumpfee");
  const CellPlan plan = run.follow_ups();
  const std::string hold = kHoldCell;
  CHECK(ids_in(plan) == Sentences{hold + "+SIGKILL/node.bumpfee.answer.before",
                                  hold + "+lose/node.bumpfee.answer.before",
                                  hold + "+SIGKILL/node.bumpfee.request.before",
                                  hold + "+lose/node.bumpfee.request.before"});
  add_cells(plan, planned.state);
  for (const Cell& cell : plan.cells) CHECK(cell.tier == Tier::Search);
  CHECK(verdict_of(planned.state) == judge::VerdictKind::Pass);  // without them
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
  CHECK(planned.claims().check_cells() == kNoSentences);
}

TEST_CASE("a call of a restarted process gets a kill of the search, which a pass does not need") {
  Planned planned{Service()};
  const FollowedRun run(planned, {"db.claim.answer.before/SIGKILL/sender"});
  run.restart(0, 101);
  run.file_call(101, "rename", "/data/journal-0017.2");
  const CellPlan plan = run.follow_ups();
  REQUIRE(ids_in(plan) ==
          Sentences{"db.claim.answer.before/SIGKILL twice/api/api.rename(journal-*.*).before",
                    "db.claim.answer.before/SIGKILL twice/api/api.rename(journal-*.*).after"});
  add_cells(plan, planned.state);
  CHECK(planned.state.cells.back().tier == Tier::Search);
  CHECK(verdict_of(planned.state) == judge::VerdictKind::Pass);
  CHECK(planned.claims().check_cells() == kNoSentences);
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
}

TEST_CASE("a provoked call that one cell has missed is tried after another fault") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kHoldCell, kLostClaim});
  for (const int at_s : {103, 203}) run.call(at_s, "node", "retry");
  for (const std::size_t expected : {2U, 2U, 0U}) {
    CellPlan plan = run.follow_ups();
    CHECK(plan.cells.size() == expected);
    for (Cell& cell : plan.cells) cell.result.status = record::CellStatus::Unreachable;
    add_cells(plan, planned.state);
  }
}

TEST_CASE("the search adds no fault to a cell that has three") {
  Planned planned{Service()};
  std::string provoker = kHoldCell;
  for (const std::string method : {"retry", "failover", "abandon"}) {
    const FollowedRun run(planned, {provoker});
    run.call(110, "node", method.c_str());
    const CellPlan plan = run.follow_ups();
    REQUIRE(plan.cells.empty() == (method == "abandon"));
    if (!plan.cells.empty()) provoker = plan.cells.front().result.id;
    planned.add(plan);
  }
}

TEST_CASE("a provoked write within a transaction is tried at its commit") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kHoldCell});
  run.call(103, "db", "delete.fees", "uncommitted");
  run.call(104, "db", "commit", "commits");
  const Cell cell = cell_of(
      run.follow_ups(), std::string(kHoldCell) +
                            "+SIGKILL/db.commit.answer.before after db.delete.fees.answer.before");
  CHECK(cell.rules.back().during_recovery);
}

TEST_CASE("a standby's tap gets cells after a failover, and prevents a pass without one") {
  std::string text = kPayouts + std::string("    explore: {standby_taps: [spare]}\n");
  text.insert(text.find("        db:"),
              "        spare: {listen: \"127.0.0.1:7\", to: \"127.0.0.1:6\"}\n");
  Planned planned{Service(text)};
  REQUIRE(std::ranges::none_of(planned.state.cells, prevents_a_pass));
  const FollowedRun run(planned, {"db.claim.answer.before/SIGKILL/sender"});
  CHECK(ids_in(run.follow_ups()) == Sentences{"(missing)/tap spare"});
  Sentences waivers;
  waive_untapped(planned.service.file, planned.scope, waivers);
  CHECK(waivers == Sentences{"all-connections-tapped"});
  run.call(101, "spare", "update", "writes");
  const CellPlan plan = run.follow_ups();
  CHECK(ids_in(plan) ==
        Sentences{"db.claim.answer.before/SIGKILL twice/sender/spare.update.answer.before",
                  "db.claim.answer.before/SIGKILL+lose/sender/spare.update.answer.before"});
  for (const Cell& cell : plan.cells) CHECK(cell.tier == Tier::Messages);
  planned.add(plan);
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
}

TEST_CASE("a tap without operations allows a pass only if it is listed and a procedure uses it") {
  const bool is_listed = GENERATE(false, true);
  std::string text = kPayouts;
  if (is_listed) text += "    explore: {procedure_taps: [db]}\n";
  text.insert(text.find("      taps:"),
              "      procedures: {rotate: {command: [rotate], repeatable: true}}\n");
  Service service(text);
  std::erase_if(service.seen.steps, [](const Step& step) { return step.via == "db"; });
  Planned planned(service);
  const CellPlan first =
      SourcedCells(service.file, planned.scope, service.workload, service.seen).first();
  REQUIRE(first.cells.size() == 1);
  planned.add(first);
  // The service may bypass a tap that the file does not list, whatever the procedure does.
  CHECK((verdict_of(planned.state) == judge::VerdictKind::Pass) == is_listed);
  const auto has_gap_after_procedure = [&] {
    RunEntry run = planned.state.runs.front();
    run.cells = {first.cells.front().result.id};
    const runtime::test::TemporaryFolder empty;
    const CellPlan more = plan_after_run(service.file, planned.scope, service.workload,
                                         planned.state, run, empty.path());
    return std::ranges::any_of(
        more.cells, [](const Cell& cell) { return cell.result.id == "(missing)/tap db"; });
  };
  CHECK(has_gap_after_procedure());

  CellRule loss{.kind = "lose-request", .target = {TargetKind::Tap, "db"}};
  loss.trigger = CellTrigger{.point = "db.rotate.request.before"};
  loss.during_recovery = true;
  planned.add({{labelled_cell("", {}, {first.cells.front().rules.front(), loss})}, {}});
  CHECK(has_gap_after_procedure() == !is_listed);
  const std::string caveat =
      "faults of operations that bypass the taps db: listed under `explore.procedure_taps`";
  CHECK(lists(planned.state.not_planned, caveat) == is_listed);
  Sentences waivers;
  waive_untapped(service.file, planned.scope, waivers);
  CHECK(lists(waivers, "all-connections-tapped") == is_listed);
}

}  // namespace roulette::chaos::explore::test
