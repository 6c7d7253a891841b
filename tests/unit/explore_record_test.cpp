// The record of an exploration: when it passes, what explore.json accepts, and what its views show.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/base/text/words.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/view/exploration/grid.h"
#include "chaos/view/exploration/sentences.h"
#include "chaos/view/exploration/views.h"
#include "common/json/json.h"

using Catch::Contains;
using roulette::json;
using roulette::chaos::explore::Cell;
using roulette::chaos::explore::CellRule;
using roulette::chaos::explore::CellTarget;
using roulette::chaos::explore::CellTrigger;
using roulette::chaos::explore::Exploration;
using roulette::chaos::explore::parse_exploration;
using roulette::chaos::explore::Purpose;
using roulette::chaos::explore::TargetKind;
using roulette::chaos::explore::Tier;
using roulette::chaos::judge::VerdictKind;
using roulette::chaos::record::CellStatus;
using roulette::chaos::view::cause_of;
using roulette::chaos::view::result_lines_of;
using roulette::chaos::view::skipped_words;
using roulette::chaos::view::summary_of;

namespace {

Cell& add_held_cell(Exploration& to, const std::string& point, const std::string& fault,
                    const CellTarget& target) {
  Cell& cell = to.cells.emplace_back();
  cell.result.id = point + "/" + fault + "/" + std::to_string(to.cells.size());
  cell.result.point = point;
  cell.result.fault = fault;
  if (target.kind != TargetKind::Tap && target.kind != TargetKind::Workload) cell.victim = target;
  cell.result.victims = roulette::chaos::explore::victim_label(cell.victim);
  cell.result.status = CellStatus::Exercised;
  cell.result.run_folder = to.runs.at(1).folder;
  CellRule& rule = cell.rules.emplace_back(CellRule{.kind = fault, .target = target});
  if (!point.starts_with('(')) rule.trigger = CellTrigger{point};
  cell.sentence = fault + " at " + point;
  to.runs.at(1).cells.push_back(cell.result.id);
  return cell;
}

// A second kill, which a pass does not need.
void add_search_cell(Exploration& to, CellStatus status) {
  Cell& cell = add_held_cell(to, "db.COMMIT.before", "SIGKILL", {TargetKind::Part, "db"});
  cell.rules.push_back(cell.rules.front());
  cell.rules.back().during_recovery = true;
  cell.tier = Tier::Search;
  cell.result.status = status;
}

// "api: killed # 2, disk F 1/3" for each row.
std::vector<std::string> table_lines(const Exploration& exploration) {
  std::vector<std::string> out;
  const auto table = roulette::chaos::view::part_table_of(exploration);
  for (const auto& row : table.rows) {
    std::vector<std::string> squares;
    for (const std::string& column : table.columns) {
      if (const auto* square = row.at(column))
        squares.push_back(column + " " + status_row(square->status).sign + " " +
                          square->count_text());
    }
    out.push_back(row.name + ": " + roulette::joined(squares, ", "));
  }
  return out;
}

// Its explore.json as version 14 had it, with these changes.
roulette::Result<Exploration> as_older(const Exploration& exploration, const json& changes) {
  json file = json::parse(exploration_json(exploration));
  file["version"] = 14;
  file.update(changes);
  return parse_exploration(file.dump(), "explore.json");
}

Exploration all_cells_held() {
  Exploration out;
  out.title = "payout";
  out.ending = "every cell was tried";
  out.used_s = 75.5;
  out.rows = {"db.COMMIT.before", "node.send.answer.before", "(chain)"};
  out.runs.push_back({"runs/a", Purpose::Observe, {}, "pass", "fine", 1, 5});
  out.runs.push_back({"runs/b", Purpose::Cells, {}, "pass", "fine", 6, 70.5});
  out.runs.push_back({"runs/last", Purpose::Prepare, {}, "pass", "fine", 77, 4});
  add_held_cell(out, "node.send.answer.before", "SIGKILL", {TargetKind::Sender})
      .result.victim_names = {"api"};
  add_held_cell(out, "node.send.answer.before", "lose-answer", {TargetKind::Tap, "node"});
  add_held_cell(out, "db.COMMIT.before", "SIGKILL", {TargetKind::Part, "db"});
  add_held_cell(out, "(chain)", "evict", {TargetKind::Workload, "chain"});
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

TEST_CASE("an exploration passes, and its JUnit is green, only if a run holds each planned cell") {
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
      {VerdictKind::Inconclusive, [](Exploration& e) { e.runs[1].verdict = "error"; }},
      {VerdictKind::Inconclusive, [](Exploration& e) { e.runs[1].cells.pop_back(); }},
      {VerdictKind::Inconclusive, [](Exploration& e) { e.cells[1].result.run_folder = "runs/a"; }},
      {VerdictKind::Inconclusive, [](Exploration& e) { e.runs[2].took_s = 0; }},
      {VerdictKind::Inconclusive,
       [](Exploration& e) {
         e.runs[1].folder.clear();
         for (Cell& cell : e.cells) cell.result.run_folder.clear();
       }},
      {VerdictKind::Inconclusive,
       [](Exploration& e) {
         e.cells.clear();
         add_search_cell(e, CellStatus::Exercised);
       }},
      {VerdictKind::Fail, [](Exploration& e) { add_search_cell(e, CellStatus::Suspected); }},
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

TEST_CASE("a pass does not need the search, which is counted apart and is green in JUnit") {
  Exploration exploration = all_cells_held();
  for (const CellStatus status :
       {CellStatus::Exercised, CellStatus::NotRun, CellStatus::Unreachable, CellStatus::Unproven})
    add_search_cell(exploration, status);
  exploration.runs[1].verdict = "inconclusive";  // for the fault that is not proven
  CHECK(verdict_of(exploration) == VerdictKind::Pass);
  CHECK(summary_of(exploration) ==
        "No violation was found: 4 of 4 planned cells held; the search held 1 of 4 further cells");
  CHECK(junit_is_green(exploration));
  CHECK_THAT(roulette::chaos::view::exploration_junit(exploration), Contains("skipped=\"3\""));
  CHECK(table_lines(exploration) == table_lines(all_cells_held()));
  CHECK(roulette::chaos::view::undecided_cells(exploration).empty());
  add_search_cell(exploration, CellStatus::Failed);
  CHECK(table_lines(exploration).at(1) == "db: killed F 1/2");
  CHECK_THAT(summary_of(exploration), Contains("held 1 of 5 further cells, and 1 failed"));
}

TEST_CASE("explore.json is read back as it was written") {
  Exploration written = with_a_finding();
  written.seed = ~std::uint64_t{0};
  written.cells[2].changes_disk = true;
  written.cells[2].attempts = 2;
  written.cells[2].tier = Tier::Absences;
  written.runs[1].cells_s = 1.5;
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
  CHECK(read->cells[2].tier == Tier::Absences);
  CHECK(read->runs[1].cells_s == 1.5);
  CHECK(read->findings[0].also_runs == written.findings[0].also_runs);
  CHECK(read->runs[3].purpose == Purpose::Repeat);
}

TEST_CASE("a damaged explore.json is refused with the place of the damage") {
  Exploration written = with_a_finding();
  written.observation.steps.emplace_back();
  const json intact = json::parse(exploration_json(written));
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
           {"/version", 16, "version must be 1 to 15"},
           {"/unapproved", json::array(), "unapproved is not a known key"},
           {"/runs/0/copy", 0, "runs[0].copy must be at least 1"},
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
           {"/observation/steps/0/occurrence", -1, "steps[0].occurrence must be a whole number"},
           {"/observation/steps", 5, "observation.steps must be a list"}}) {
    json damaged = intact;
    damaged[json::json_pointer(damage.pointer)] = damage.value;
    CHECK_THAT(refusal(damaged.dump()), Contains(damage.message));
  }
  CHECK(refusal(intact.dump().substr(0, 200)) == "explore.json: the file is not a JSON object");
}

TEST_CASE("an exploration ends with its findings, its table, three lines and the verdict") {
  Exploration exploration = with_a_finding();
  exploration.cells[2].result.status = CellStatus::Unreachable;
  exploration.cells[2].result.reason = "no operation passed it";
  exploration.skipped = {"lag"};
  CHECK(roulette::chaos::view::result_text(exploration, "my runs") ==
        R"(1 undecided cell:
  - db.COMMIT.before/SIGKILL/3, not reached: no operation passed it

Finding 1: no-duplicate-payment, after 42 s
  A payment was made twice. (again in ffffffffffff...:0)
  So far it has failed in 1 of 1 run of this cell alone:
  - SIGKILL at node.send.answer.before
  To fix it: Record it first.
  Reproduce: roulette run 'my runs/reproduce-1.yaml'
  Timeline:  roulette explain 'my runs/runs/d'

Report:    'my runs/report.html'
Grid:      roulette explain 'my runs'
Evidence:  roulette bundle 'my runs'

          killed  messages  other
api       F 1     .         .
db        u 1     .         .
tap node  .       # 1       .
(chain)   .       .         # 1

Legend: # held   u not reached   F violated   . no cell
A square has the worst result of its cells (planned faults), and their number.
Dead and silent are long outages; killed and paused are short ones.

What happened:   A payment was made twice. The fault: SIGKILL at
                 node.send.answer.before.
What was tested: 3 of 4 planned faults, with 4 runs in 1 min 16 s.
What to do next: Fix finding 1, test the fix with `reproduce-1.yaml`, and
                 explore again.
)"
        "fail: Found 1 violation: 2 of 4 planned cells held, 1 violated, 1 not reached; 1 kind of "
        "fault SKIPPED: lag.\n");
}

TEST_CASE("the explanation of an exploration begins with the grid and what is not covered") {
  Exploration exploration = all_cells_held();
  add_search_cell(exploration, CellStatus::NotRun);
  exploration.not_planned = {"No pause was planned."};
  CHECK_THAT(roulette::chaos::view::grid_text(exploration, "out"),
             Catch::StartsWith(R"(SIGKILL sender
| SIGKILL db
| | SIGKILL db (search)
| | | lose-answer
. # - .  db.COMMIT.before
# . . #  node.send.answer.before

(chain)  # evict

Legend: # held   - not tried   . no cell
An empty square has no cell: )") &&
                 Contains("Not covered:\n  - No pause was planned.\n") &&
                 Catch::EndsWith("\npass: " + summary_of(exploration) + ".\n"));
}

TEST_CASE("the table has each cell under its kind of failure and the part that it hit") {
  Exploration exploration = all_cells_held();
  const CellTarget api{TargetKind::Part, "api"};
  add_held_cell(exploration, "(any time)", "SIGKILL", api).tier = Tier::Absences;
  add_held_cell(exploration, "(any time)", "SIGSTOP", api).tier = Tier::Absences;
  add_held_cell(exploration, "(any time)", "SIGSTOP", api);
  add_held_cell(exploration, "(any time)", "SIGKILL", api).tier = Tier::Closing;
  add_held_cell(exploration, "(any time)", "power-loss", api).changes_disk = true;
  add_held_cell(exploration, "(any time)", "partition", {TargetKind::Tap, "node"});
  add_held_cell(exploration, "(client)", "duplicate", {TargetKind::Workload, "client"});
  // These have not been tried, so only the observation can say whom they will hit.
  exploration.observation.steps.push_back({.point = "db.COMMIT.before",
                                           .via = "db",
                                           .senders = {"api"},
                                           .receivers = {"db"},
                                           .after = ""});
  for (const TargetKind role : {TargetKind::Sender, TargetKind::Receiver})
    add_held_cell(exploration, "db.COMMIT.before", "SIGKILL", {role}).result.status =
        CellStatus::NotRun;
  add_held_cell(exploration, "(any time)", "SIGKILL", {TargetKind::Leader}).result.status =
      CellStatus::NotRun;
  exploration.spared_parts = {"cache"};
  CHECK(table_lines(exploration) ==
        std::vector<std::string>{"api: dead # 1, silent # 1, killed - 1/3, paused # 1, disk # 1",
                                 "cache: ", "db: killed - 1/2",
                                 "tap node: messages # 1, network # 1", "(chain): other # 1",
                                 "(client): messages # 1", "(part not yet known): killed - 1"});
}

TEST_CASE("an incomplete exploration says whether another call can complete it") {
  Exploration exploration = all_cells_held();
  exploration.cells[1].result.status = CellStatus::NotRun;
  exploration.left_s = 30;
  CHECK(result_lines_of(exploration).next ==
        "This is not a pass. Explore again for the 1 remaining cell (about 30 s).");
  exploration.cells[2].result.status = CellStatus::Unreachable;
  exploration.cells[2].attempts = roulette::chaos::explore::kMostAttempts;
  CHECK(result_lines_of(exploration).happened ==
        "No violation was found, but 1 cell could not be decided.");
}

TEST_CASE("a run that is under way counts neither as a run nor for a rate") {
  Exploration exploration = with_a_finding();
  exploration.ending.clear();
  const std::string cause = cause_of(exploration, exploration.findings[0]);
  exploration.runs.push_back({"", Purpose::Repeat, exploration.findings[0].cells, "error", ""});
  CHECK(cause_of(exploration, exploration.findings[0]) == cause);
  CHECK_THAT(result_lines_of(exploration).tested, Contains("with 4 runs"));
  CHECK_THAT(roulette::chaos::view::exploration_html(exploration), Contains("running</td>"));
}

TEST_CASE("a cell and its run link to each other in the report") {
  CHECK_THAT(roulette::chaos::view::exploration_html(with_a_finding()),
             Contains(R"(<a href="#run-4">run&nbsp;4</a></td></tr>)") &&
                 Contains(R"(<td>repeat</td><td><a href="#cell-1">1</a></td>)") &&
                 Contains(R"(<a href="runs/d/"><code>runs/d</code></a>)"));
}

TEST_CASE("a finding without cells suspects earlier faults only if its copy has had any") {
  Exploration exploration = with_a_finding();
  exploration.findings[0].cells.clear();
  CHECK_THAT(cause_of(exploration, exploration.findings[0]), Contains("an earlier fault"));
  exploration.runs[2].copy = 2;
  CHECK(cause_of(exploration, exploration.findings[0]) == "It happened before any fault.");
}

TEST_CASE("a run that failed regardless of its faults does not count for a finding's rate") {
  Exploration exploration = with_a_finding();
  exploration.runs.push_back(exploration.runs.back());
  exploration.runs[4].folder = "runs/e";
  exploration.runs[4].failed_early = true;
  CHECK(cause_of(exploration, exploration.findings[0]) ==
        "So far it has failed in 1 of 1 run of this cell alone (1 more run failed for another "
        "cause):");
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

TEST_CASE("a finding that was not repeated says how often its likeliest cell was run again") {
  Exploration exploration = with_a_finding();
  exploration.findings[0].repeated_run.clear();
  const auto cause = [&exploration] { return cause_of(exploration, exploration.findings[0]); };
  exploration.runs.back().verdict = "error";
  CHECK(cause() == "It has not been repeated. The likeliest cause:");
  exploration.runs.back().verdict = "inconclusive";
  exploration.runs.push_back(exploration.runs.back());
  exploration.runs.back().folder = "runs/e";
  exploration.runs.back().verdict = "pass";
  CHECK(cause() ==
        "It has not been repeated in 1 run of this cell alone (1 more run ended inconclusive). The "
        "likeliest cause:");
}

TEST_CASE("an exploration of an earlier version keeps its limits, and has no unknown key") {
  Exploration exploration = all_cells_held();
  for (auto& run : exploration.runs) run.copy = 1;
  const auto older = as_older(exploration, {{"unapproved", json::array({"SIGSTOP"})},
                                            {"untried_recoveries", json::array({"api"})}});
  REQUIRE(older.ok());
  CHECK_THAT(summary_of(*older), Contains("NOT APPROVED: SIGSTOP") &&
                                     Contains("in the recovery of api") &&
                                     Contains("ONLY ON COPIES"));
  CHECK_THAT(exploration_json(*older), Contains("untried_recoveries"));
  CHECK_FALSE(as_older(exploration, {{"note", 1}}).ok());
}

TEST_CASE("an earlier version excuses a missed second fault only if that has held elsewhere") {
  Exploration exploration = all_cells_held();
  add_search_cell(exploration, CellStatus::Unreachable);
  CHECK_FALSE(have_all_held(as_older(exploration, json::object()).value()));
  add_search_cell(exploration, CellStatus::Exercised);
  CHECK(have_all_held(as_older(exploration, json::object()).value()));
  add_search_cell(exploration, CellStatus::Unproven);
  CHECK_FALSE(have_all_held(as_older(exploration, json::object()).value()));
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
  exploration.spared_parts = {"db"};
  exploration.observation.not_intercepted = {"api"};
  exploration.observation.rare = {"db.fsync.before", "db.fsync.after"};
  exploration.untested = "lost blocks not tested";
  CHECK_THAT(summary_of(exploration),
             Catch::EndsWith("; 1 kind of fault SKIPPED: lag"
                             "; parts NOT HIT: db; system calls and power loss of api not tested"
                             "; 2 rare points not tested; lost blocks not tested"));
}

TEST_CASE("a square of an exploration shows its worst cell, and no cell is left out") {
  Exploration exploration = all_cells_held();
  add_held_cell(exploration, "node.send.answer.before", "SIGKILL", {TargetKind::Sender});
  exploration.cells.back().result.status = CellStatus::Unproven;
  add_held_cell(exploration, "node.send.answer.before", "SIGKILL", {TargetKind::Sender});
  add_held_cell(exploration, "not.in.rows", "lose-answer", {TargetKind::Tap, "node"});
  const auto grid = roulette::chaos::view::grid_of(exploration);
  REQUIRE(grid.rows.size() == 3);
  const auto* square = grid.rows[1].at("SIGKILL sender");
  REQUIRE(square != nullptr);
  CHECK(square->status == CellStatus::Unproven);
  CHECK(square->cells == std::vector<std::size_t>{4, 0, 5});
  CHECK(grid.rows[2].name == "not.in.rows");
}

TEST_CASE("an exploration's grid that is too wide for the terminal is drawn in parts") {
  Exploration exploration = all_cells_held();
  for (int i = 0; i < 40; ++i)
    add_held_cell(exploration, std::string(55, 'p'), "SIGSTOP",
                  {TargetKind::Part, "part" + std::to_string(i)});
  std::string text = roulette::chaos::view::grid_text(exploration, "out");
  text.resize(text.find("Legend"));
  for (const std::string& line : roulette::chaos::split_at(text, '\n')) CHECK(line.size() <= 80);
  CHECK(std::ranges::count(text, '#') == 44);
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
  exploration.cells[0].result.victim_names = exploration.spared_parts = {text};
  for (const std::string& markup : {roulette::chaos::view::exploration_html(exploration),
                                    roulette::chaos::view::exploration_junit(exploration)}) {
    CHECK_THAT(markup, Contains("&lt;x a=&quot;") && !Contains("<x") && !Contains("\x1b") &&
                           !Contains("\xff"));
  }
  CHECK_THAT(roulette::chaos::view::exploration_junit(exploration), !Contains("\xef\xbf\xbf"));
  CHECK_THAT(roulette::chaos::view::grid_text(exploration, "out"),
             Contains("<x a=") && !Contains("\x1b"));
  CHECK_THAT(roulette::chaos::view::result_text(exploration, "out"),
             Contains("<x a=") && !Contains("\x1b"));
}
