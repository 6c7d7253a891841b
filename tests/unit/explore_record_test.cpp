// The record of an exploration: when it passes, what explore.json accepts, and what its views show.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/base/text/words.h"
#include "chaos/explore/record/grid.h"
#include "chaos/view/exploration/views.h"
#include "common/json/json.h"

using Catch::Contains;
using roulette::json;
using roulette::chaos::explore::Exploration;
using roulette::chaos::explore::parse_exploration;
using roulette::chaos::explore::Purpose;
using roulette::chaos::explore::skipped_words;
using roulette::chaos::judge::VerdictKind;
using roulette::chaos::record::CellStatus;

namespace {

void add_held_cell(Exploration& to, const std::string& point, const std::string& fault,
                   const std::string& target) {
  roulette::chaos::explore::Cell& cell = to.cells.emplace_back();
  cell.result.id = point + "/" + fault + "/" + std::to_string(to.cells.size());
  cell.result.point = point;
  cell.result.fault = fault;
  cell.result.victims = target;
  cell.result.status = CellStatus::Exercised;
  cell.result.run_folder = to.runs.at(1).folder;
  roulette::chaos::explore::CellRule& rule = cell.rules.emplace_back();
  rule.kind = fault;
  if (point != "(chain)") rule.trigger = roulette::chaos::explore::CellTrigger{point};
  cell.sentence = fault + " at " + point;
  to.runs.at(1).cells.push_back(cell.result.id);
}

Exploration all_cells_held() {
  Exploration out;
  out.title = "payout";
  out.ending = "every cell was tried";
  out.used_s = 75.5;
  out.rows = {"db.COMMIT.before", "node.send.answer.before", "(chain)"};
  out.runs.push_back({"runs/a", Purpose::Observe, {}, "pass", "fine", 1, 5});
  out.runs.push_back({"runs/b", Purpose::Cells, {}, "pass", "fine", 6, 70.5});
  out.runs.push_back({"runs/last", Purpose::Close, {}, "pass", "fine", 77, 0});
  add_held_cell(out, "node.send.answer.before", "SIGKILL", "sender");
  add_held_cell(out, "node.send.answer.before", "lose", "");
  add_held_cell(out, "db.COMMIT.before", "SIGKILL", "db");
  add_held_cell(out, "(chain)", "evict", "");
  return out;
}

Exploration with_a_finding() {
  Exploration out = all_cells_held();
  const std::string id = out.cells[0].result.id;
  out.runs.pop_back();
  out.runs.push_back({"runs/c", Purpose::Cells, {id}, "fail", "A payment was made twice", 80, 9});
  out.runs.push_back({"runs/d", Purpose::Repeat, {id}, "fail", "A payment was made twice", 90, 9});
  out.cells[0].result.status = CellStatus::Failed;
  out.cells[0].result.run_folder = "runs/d";
  out.findings.push_back({"no-duplicate-payment", "paid-twice",
                          "again in " + std::string(64, 'f') + ":0", "Record it first.",
                          std::vector{id}, "runs/c", "runs/d", "reproduce-1.yaml", 42});
  return out;
}

bool junit_is_green(const Exploration& exploration) {
  const std::string xml = roulette::chaos::view::exploration_junit(exploration);
  return xml.find("<failure") == std::string::npos && xml.find("<error") == std::string::npos;
}

}  // namespace

TEST_CASE("an exploration passes, and its JUnit is green, only if a passed run holds each cell") {
  CHECK(verdict_of(all_cells_held()) == VerdictKind::Pass);
  CHECK(junit_is_green(all_cells_held()));
  Exploration narrowed = all_cells_held();
  narrowed.skipped = {"power-loss", "SIGSTOP"};
  const auto stored = parse_exploration(exploration_json(narrowed), "explore.json");
  REQUIRE(stored.ok());
  CHECK(summary_of(*stored) == summary_of(all_cells_held()) + skipped_words(narrowed.skipped));
  CHECK(summary_of(*stored) != summary_of(all_cells_held()));
  using Change = std::function<void(Exploration&)>;
  const auto set_status = [](CellStatus status) -> Change {
    return [status](Exploration& e) { e.cells[1].result.status = status; };
  };
  const std::vector<std::pair<VerdictKind, Change>> changes{
      {VerdictKind::Inconclusive, [](Exploration& e) { e.cells.clear(); }},
      {VerdictKind::Inconclusive, set_status(CellStatus::NotRun)},
      {VerdictKind::Inconclusive, set_status(CellStatus::Unreachable)},
      {VerdictKind::Inconclusive, set_status(CellStatus::Unproven)},
      {VerdictKind::Inconclusive, [](Exploration& e) { e.runs[1].verdict = "inconclusive"; }},
      {VerdictKind::Inconclusive, [](Exploration& e) { e.runs[1].cells.pop_back(); }},
      {VerdictKind::Inconclusive, [](Exploration& e) { e.cells[1].result.run_folder = "runs/a"; }},
      {VerdictKind::Inconclusive, [](Exploration& e) { e.runs.pop_back(); }},
      {VerdictKind::Inconclusive, [](Exploration& e) { e.runs[2].verdict = "inconclusive"; }},
      {VerdictKind::Inconclusive, [](Exploration& e) { std::swap(e.runs[1], e.runs[2]); }},
      {VerdictKind::Fail, set_status(CellStatus::Suspected)},
      {VerdictKind::Fail, set_status(CellStatus::Failed)},
      {VerdictKind::Fail, [](Exploration& e) { e.runs[0].verdict = "fail"; }},
      {VerdictKind::Fail, [](Exploration& e) { e.findings.emplace_back(); }}};
  for (std::size_t i = 0; i < changes.size(); ++i) {
    CAPTURE(i);
    Exploration changed = all_cells_held();
    changes[i].second(changed);
    CHECK(verdict_of(changed) == changes[i].first);
    CHECK_FALSE(junit_is_green(changed));
  }
}

TEST_CASE("explore.json is read back as it was written") {
  Exploration written = with_a_finding();
  written.seed = ~std::uint64_t{0};
  written.cells[2].changes_disk = true;
  written.cells[2].attempts = 2;
  written.runs[1].spent.stalls_s = 1.5;
  written.findings[0].also_runs = {"runs/c"};
  written.observation.steps.emplace_back().point = "db.COMMIT.before";
  const std::string text = exploration_json(written);
  const auto read = roulette::chaos::explore::parse_exploration(text, "explore.json");
  REQUIRE(read.ok());
  CHECK(exploration_json(*read) == text);
  CHECK(read->seed == written.seed);
  CHECK(read->observation == written.observation);
  CHECK(read->cells[0].rules == written.cells[0].rules);
  CHECK(read->cells[0].result.status == CellStatus::Failed);
  CHECK(read->cells[2].changes_disk);
  CHECK(read->cells[2].attempts == 2);
  CHECK(read->runs[1].spent.stalls_s == 1.5);
  CHECK(read->findings[0].also_runs == written.findings[0].also_runs);
  CHECK(read->runs[3].purpose == Purpose::Repeat);
}

TEST_CASE("a damaged explore.json is refused with the place of the damage") {
  const json intact = json::parse(exploration_json(with_a_finding()));
  const auto refusal = [](const std::string& text) {
    const auto read = roulette::chaos::explore::parse_exploration(text, "explore.json");
    return read ? "accepted" : read.error().message;
  };
  struct Damage {
    const char* pointer;
    json value;
    const char* message;
  };
  for (const Damage& damage : std::vector<Damage>{
           {"/version", 15, "version must be 1 to 14"},
           {"/verdict", "pass", "verdict must be fail"},
           {"/extra", 1, "extra is not a known key"},
           {"/used_s", -1, "used_s must be a number"},
           {"/cells/0", json::object(), "cells[0].id is missing"},
           {"/cells/0/status", "fine", "cells[0].status must be one of held,"},
           {"/cells/0/rule", 4294967296, "cells[0].rule must be a whole number"},
           {"/cells/0/faults", json::parse("[[[[[[[[[1]]]]]]]]]"), "must be a list of faults"},
           {"/cells/0/faults/0/unknown", "key", "must be a list of faults"},
           {"/cells/0/faults/0/for_ms", 4294967296, "must be a list of faults"},
           {"/cells/0/faults/0/during_recovery", false, "must be a list of faults"},
           {"/cells/0/run", "runs/z", "cells[0].run is not the folder of a run"},
           {"/cells/1/id", intact["cells"][0]["id"], "cells[1].id is empty, or also"},
           {"/runs/0/folder", "../elsewhere", "runs[0].folder must be a relative path"},
           {"/runs/0/folder", "/tmp", "runs[0].folder must be a relative path"},
           {"/runs/0/folder", "runs/b", "runs[1].folder is also the folder"},
           {"/runs/0/verdict", "Fail", "runs[0].verdict must be one of"},
           {"/runs/1/cells/0", "none", "runs[1].cells[0] is not the id of a cell"},
           {"/findings/0/reproduction", "a; b", "reproduction must be a relative path"},
           {"/findings/0/also_runs", json::array({"runs/z"}), "also_runs is not the folder"},
           {"/observation/steps", 5, "observation cannot be read"}}) {
    json damaged = intact;
    damaged[json::json_pointer(damage.pointer)] = damage.value;
    CHECK_THAT(refusal(damaged.dump()), Contains(damage.message));
  }
  CHECK(refusal(intact.dump().substr(0, 200)) == "explore.json: the file is not a JSON object");
}

TEST_CASE("an exploration's text has the grid, each finding with its commands, and the verdict") {
  Exploration exploration = with_a_finding();
  exploration.cells[2].result.status = CellStatus::Unreachable;
  exploration.cells[2].result.reason = "no operation passed it";
  exploration.not_planned = {"No pause was planned."};
  CHECK(roulette::chaos::view::grid_text(exploration, "my runs") == R"(SIGKILL sender
| SIGKILL db
| | lose
. u .  db.COMMIT.before
F . #  node.send.answer.before

(chain)  # evict

Legend: # held   u not reached   F violated   . no cell

1 cell not reached:
  - db.COMMIT.before/SIGKILL/3: no operation passed it

Not covered:
  - No pause was planned.

Finding 1: no-duplicate-payment, after 42 s
  A payment was made twice. (again in ffffffffffff...:0)
  So far it has failed in 1 of 1 run of this cell alone:
  - SIGKILL at node.send.answer.before
  To fix it: Record it first.
  Reproduce: roulette run 'my runs/reproduce-1.yaml'
  Timeline:  roulette explain 'my runs/runs/d'

4 runs in 1 min 16 s. Ended: every cell was tried.
fail: Found 1 violation: 2 of 4 cells held, 1 violated, 1 not reached.
)");
}

TEST_CASE("a run that failed before its first fault does not count for a finding's rate") {
  Exploration exploration = with_a_finding();
  exploration.runs.push_back(exploration.runs.back());
  exploration.runs[4].folder = "runs/e";
  exploration.runs[4].failed_early = true;
  CHECK(cause_of(exploration, exploration.findings[0]) ==
        "So far it has failed in 1 of 1 run of this cell alone (1 more run failed before any "
        "fault):");
  exploration.runs[3].failed_early = true;
  CHECK_THAT(cause_of(exploration, exploration.findings[0]),
             Contains("before any fault, in 2 runs") && !Contains("alone"));
}

TEST_CASE("a finding is caused by its cell alone only if each of three runs has failed") {
  Exploration exploration = with_a_finding();
  const auto cause = [&exploration] { return cause_of(exploration, exploration.findings[0]); };
  for (const char* folder : {"runs/e", "runs/f"}) {
    exploration.runs.push_back(exploration.runs.back());
    exploration.runs.back().folder = folder;
  }
  CHECK_THAT(cause(), Contains("Caused by") && Contains("3 of 3"));
  exploration.runs[4].verdict = exploration.runs[5].verdict = "pass";
  CHECK_THAT(cause(), !Contains("Caused by") && Contains("1 of 3"));
  exploration.runs[4].verdict = exploration.runs[5].verdict = "inconclusive";
  CHECK_THAT(cause(), !Contains("Caused by") && Contains("1 of 1"));
  CHECK_THAT(cause(), Catch::EndsWith(" (2 more runs ended inconclusive):"));
}

TEST_CASE("a finding that was not repeated says how often its suspect was run again") {
  Exploration exploration = with_a_finding();
  exploration.findings[0].repeated_run.clear();
  const auto cause = [&exploration] { return cause_of(exploration, exploration.findings[0]); };
  const std::string without_rate = "It was seen once, and has not been repeated. Suspected:";
  exploration.runs.back().verdict = "error";
  CHECK(cause() == without_rate);
  exploration.runs.back().verdict = "inconclusive";
  CHECK_THAT(cause(), Contains("and 1 run of this cell alone ended inconclusive"));
  exploration.runs.push_back(exploration.runs.back());
  exploration.runs.back().folder = "runs/e";
  exploration.runs.back().verdict = "pass";
  CHECK_THAT(cause(), Contains("0 of 1 run of this cell alone (1 more run ended inconclusive)."));
  exploration.runs.back().verdict = "fail";
  CHECK_THAT(cause(), Contains("0 of 1 run") && Contains("1 run failed for an unclear cause"));
}

TEST_CASE("an exploration of an earlier version needs no closing run, and keeps its keys") {
  Exploration older = all_cells_held();
  older.version = 2;
  older.older = roulette::chaos::explore::OlderFormat{true};
  older.runs.pop_back();
  CHECK(verdict_of(older) == VerdictKind::Pass);
  CHECK_THAT(exploration_json(older), !Contains("spent") && !Contains("waited_ms") &&
                                          !Contains("left_s") && !Contains("waivers"));
  older.runs.back().verdict = "fail";
  CHECK(verdict_of(older) == VerdictKind::Fail);
}

TEST_CASE("the summary of an exploration repeats what a run waived outside its file") {
  using roulette::chaos::judge::Claim;
  Exploration exploration = all_cells_held();
  roulette::chaos::judge::Verdict verdict;
  for (const char* id : {"starvation-ruled-out", "fault-tested", "all-earlier-runs-compared"})
    verdict.claims.push_back(Claim::waived(id, "a key", {"no-fault-tested"}));
  roulette::chaos::explore::note_waivers(verdict, exploration.waivers);
  CHECK_THAT(summary_of(exploration),
             Catch::EndsWith(": all-earlier-runs-compared, starvation-ruled-out"));
}

TEST_CASE("a summary without a violation names what was left out or could not be observed") {
  Exploration exploration = all_cells_held();
  const bool is_complete = GENERATE(true, false);
  if (!is_complete) exploration.cells[1].result.status = CellStatus::NotRun;
  exploration.skipped = {"lag"};
  exploration.unapproved = {"SIGSTOP"};
  exploration.spared_parts = {"db"};
  exploration.observation.not_intercepted = {"api"};
  exploration.observation.rare = {"db.fsync.before", "db.fsync.after"};
  exploration.untested = "lost blocks not tested";
  CHECK_THAT(summary_of(exploration),
             Catch::EndsWith("; 1 kind of fault SKIPPED: lag; kinds of fault NOT APPROVED: SIGSTOP"
                             "; parts NOT HIT: db; system calls and power loss of api not tested"
                             "; 2 rare points not tested; lost blocks not tested"));
}

TEST_CASE("a pass names the parts whose recovery has untried system calls") {
  Exploration exploration = all_cells_held();
  exploration.untried_recoveries = {"api", "db"};
  CHECK_THAT(summary_of(parse_exploration(exploration_json(exploration), "explore.json").value()),
             Catch::EndsWith("; some system calls in the recovery of api, db not tested"));
}

TEST_CASE("a pass counts the points at which no takeover was tested") {
  Exploration exploration = all_cells_held();
  exploration.untried_takeovers = {"db.lock.answer.before", "node.pay.request.before"};
  CHECK_THAT(summary_of(parse_exploration(exploration_json(exploration), "explore.json").value()),
             Catch::EndsWith("; a takeover at 2 points not tested"));
}

TEST_CASE("a run's copy is one that --copies can make") {
  Exploration exploration = all_cells_held();
  for (const std::uint32_t copy : {0U, 1U, 16U, 17U}) {
    for (auto& run : exploration.runs) run.copy = copy;
    CHECK(parse_exploration(exploration_json(exploration), "explore.json").ok() ==
          (copy == 1 || copy == 16));
  }
}

TEST_CASE("every summary of an exploration on copies names their limit") {
  Exploration unclosed = all_cells_held(), unexplained = with_a_finding();
  unclosed.runs.pop_back();
  unexplained.findings.clear();
  for (Exploration exploration : {all_cells_held(), unclosed, with_a_finding(), unexplained}) {
    CHECK_THAT(summary_of(exploration), !Contains("ONLY ON COPIES"));
    for (auto& run : exploration.runs) run.copy = 1;
    CHECK_THAT(summary_of(exploration), Contains("ONLY ON COPIES"));
  }
}

TEST_CASE("the result lists what took the time, the longest first") {
  Exploration exploration = all_cells_held();
  CHECK(time_uses_of(exploration).empty());
  exploration.runs[1].spent = {.points_s = 20, .between_s = 50};
  const std::vector<std::string> uses = time_uses_of(exploration);
  REQUIRE(uses.size() == 3);  // the last is the observing run
  CHECK(uses[0].starts_with("50 s"));
  CHECK(uses[1].starts_with("20 s"));
}

TEST_CASE("a square of an exploration shows its worst cell, and no cell is left out") {
  Exploration exploration = all_cells_held();
  add_held_cell(exploration, "node.send.answer.before", "SIGKILL", "sender");
  exploration.cells.back().result.status = CellStatus::Unproven;
  add_held_cell(exploration, "node.send.answer.before", "SIGKILL", "sender");
  add_held_cell(exploration, "not.in.rows", "lose", "");
  const roulette::chaos::explore::Grid grid = grid_of(exploration);
  REQUIRE(grid.rows.size() == 3);
  const roulette::chaos::explore::Square* square = grid.rows[1].at("SIGKILL sender");
  REQUIRE(square != nullptr);
  CHECK(square->status == CellStatus::Unproven);
  CHECK(square->cells == std::vector<std::size_t>{4, 0, 5});
  CHECK(grid.rows[2].point == "not.in.rows");
}

TEST_CASE("an exploration's grid that is too wide for the terminal is drawn in parts") {
  Exploration exploration = all_cells_held();
  for (int i = 0; i < 40; ++i)
    add_held_cell(exploration, std::string(55, 'p'), "pause", "part" + std::to_string(i));
  const std::string text = roulette::chaos::view::grid_text(exploration, "out");
  for (const std::string& line : roulette::chaos::split_at(text, '\n')) CHECK(line.size() <= 80);
  CHECK(std::ranges::count(text, '#') == 44 + 1);  // one is in the legend
}

TEST_CASE("a failed run of an exploration is shown even if it has no finding") {
  Exploration exploration = all_cells_held();
  exploration.runs.back() = {"runs/c", Purpose::Cells, {}, "fail", "A payment was lost", 80, 9};
  CHECK_THAT(roulette::chaos::view::grid_text(exploration, "out"),
             Contains("A run failed: A payment was lost."));
  CHECK_THAT(roulette::chaos::view::exploration_html(exploration),
             Contains("A failure in <a href=\"#run-3\">"));
}

TEST_CASE("each view of an exploration shows the strength of its runs, if it is given one") {
  namespace view = roulette::chaos::view;
  Exploration exploration = all_cells_held();
  exploration.waivers = {"all-connections-tapped"};
  const std::string strength = "hit 1 of 2 parts <x>";
  CHECK_THAT(view::grid_text(exploration, "out", strength), Contains("strength: " + strength));
  CHECK_THAT(view::exploration_html(exploration, strength),
             Contains("hit 1 of 2 parts &lt;x") && !Contains("<x"));
  CHECK_THAT(view::exploration_junit(exploration, strength),
             Contains(R"(<property name="coverage" value="strength: hit 1 of 2 parts &lt;x)") &&
                 Contains("WAIVED: all-connections-tapped"));
  CHECK_THAT(view::exploration_junit(exploration), !Contains("<properties>"));
}

TEST_CASE("text from a service stays text in every view of an exploration") {
  const std::string text = "<x a=\"`'\">&\x1b[2J\xff\xef\xbf\xbf\n";
  Exploration exploration = with_a_finding();
  exploration.title = exploration.ending = exploration.id = exploration.runs[0].summary = text;
  exploration.not_planned = exploration.observation.rare = {text};
  exploration.observation.steps.emplace_back().point = text;
  exploration.observation.background = exploration.observation.steps;
  roulette::chaos::explore::ExplorationFinding& finding = exploration.findings[0];
  finding.invariant = finding.text = finding.remedy = finding.decisive_step = text;
  for (roulette::chaos::explore::Cell& cell : exploration.cells) {
    cell.result.point += text;
    cell.sentence = cell.result.fault = cell.result.reason = text;
  }
  exploration.cells[1].result.status = CellStatus::Unproven;
  for (const std::string& markup : {roulette::chaos::view::exploration_html(exploration),
                                    roulette::chaos::view::exploration_junit(exploration)}) {
    CHECK_THAT(markup, Contains("&lt;x a=&quot;") && !Contains("<x") && !Contains("\x1b") &&
                           !Contains("\xff"));
  }
  CHECK_THAT(roulette::chaos::view::exploration_junit(exploration), !Contains("\xef\xbf\xbf"));
  CHECK_THAT(roulette::chaos::view::grid_text(exploration, "out"),
             Contains("<x a=") && !Contains("\x1b"));
}
