// An exploration without processes: the cells that an observation gives, and the search on a
// made-up system whose bugs the test chooses.
#include <algorithm>
#include <fstream>
#include <functional>
#include <initializer_list>
#include <map>
#include <numeric>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/experiment/document_text.h"
#include "chaos/experiment/footprint.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/explore/causes.h"
#include "chaos/explore/closing.h"
#include "chaos/explore/kind_table.h"
#include "chaos/explore/network_cells.h"
#include "chaos/explore/run_costs.h"
#include "chaos/explore/search.h"
#include "chaos/explore/trial_file.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::explore;
using chaos::judge::VerdictKind;
using chaos::record::CellStatus;
using roulette::json;

namespace {

using Ids = std::set<std::string>;

constexpr char kKill[] = "node.pay.answer.before/SIGKILL/sender";
constexpr char kLostCommit[] = "db.commit.answer.before #2/lose";
constexpr char kKillDatabase[] = "(any time)/SIGKILL/store";

constexpr char kLocalParts[] = R"(      parts:
        api: {command: [sh, -c, "exec \u0024{API}"], data: {dir: data/api, disposable: true}}
        store: {command: [db], data: {dir: data/db, disposable: true}}
)";

std::string pod_parts(bool agent) {
  return std::string("      kubernetes: {context: c") +
         (agent ? ", agent: {image: i, namespace: agents}" : "") + R"(}
      parts:
        api: {pods: {namespace: pay, selector: app=api}}
        store: {pods: {namespace: pay, pod: db-0}}
)";
}

Result<chaos::experiment::Experiment> payout_file(const std::string& more = "",
                                                  const std::string& parts = kLocalParts) {
  return chaos::experiment::parse_experiment(R"(title: Payouts
description: d
extensions:
  - name: quorum-roulette
    version: 1
    system:
      chain: {rpc: "http://127.0.0.1:1", cookie: c}
)" + parts + R"(        bitcoin: {command: [node], ready: {tcp: "127.0.0.1:1"}}
      taps:
        node: {listen: "127.0.0.1:2", to: "127.0.0.1:1"}
        db: {listen: "127.0.0.1:4", to: "127.0.0.1:3"}
      payment:
        request: {url: "http://127.0.0.1:5/", body: ["{id}", "{address}", "{amount_btc}"]}
    workload: {clients: 1, duration_s: 20}
)" + more,
                                             "payouts.yaml");
}

Observation one_payment() {
  Observation out;
  out.operations = 4;
  for (const std::string call : {"db.commit", "node.pay", "db.commit"}) {
    for (const StepKind kind : {StepKind::Request, StepKind::Answer}) {
      Step& step = out.steps.emplace_back();
      step.point = call + (kind == StepKind::Answer ? ".answer.before" : ".request.before");
      step.kind = kind;
      step.via = call.substr(0, call.find('.'));
      step.senders = {"api"};
      step.receivers = {step.via == "db" ? "store" : "bitcoin"};
      step.irreversible = call == "node.pay";
      if (out.steps.size() > 4) step.after = "node.pay.answer.before";
    }
  }
  return out;
}

// `verdict` says what a run with these cells ends in. The suspects are deliberately in a bad order.
struct MadeUpSystem {
  explicit MadeUpSystem(const std::string& more = "", const std::string& parts = kLocalParts)
      : explored(payout_file(more, parts).value()) {
    state.id = "1";
    state.observation = one_payment();
    search.add(plan_cells(explored, chaos::experiment::explore_scope(explored).value(), workload,
                          state.observation));
  }

  void explore(bool keep_going = false) {
    while (const std::optional<Trial> trial = search.next(60)) {
      REQUIRE(state.runs.size() < 400);
      if (!keep_going && !state.findings.empty() && !search.investigates()) return;
      REQUIRE(trial_experiment(explored, state, *trial, 600));
      search.record(*trial, run(*trial));
    }
  }

  RunOutcome run(const Trial& trial) {
    RunEntry& entry = state.runs.emplace_back();
    RunOutcome out;
    entry.folder = out.folder = "runs/" + std::to_string(state.runs.size());
    entry.purpose = trial.purpose;
    Ids injected;
    for (std::size_t i = 0; i < trial.cells.size(); ++i) {
      const Cell& cell = state.cells[trial.cells[i]];
      CHECK((i == 0 || !cell.changes_disk));
      entry.cells.push_back(cell.result.id);
      const bool reached = !unreachable.contains(cell.result.id);
      out.cells.emplace_back().injection =
          reached ? InjectionStatus::Proven : InjectionStatus::NotReached;
      if (reached) injected.insert(cell.result.id);
      if (reached) out.suspects.push_back(i);
    }
    out.verdict = verdict(injected);
    if (trial.purpose == Purpose::Survey && out.verdict == VerdictKind::Pass)
      out.verdict = VerdictKind::Inconclusive;
    entry.verdict = chaos::judge::verdict_name(*out.verdict);
    out.finding.code = "paid-twice";
    return out;
  }

  [[nodiscard]] Ids with(CellStatus status) const {
    Ids out;
    for (const Cell& cell : state.cells) {
      if (cell.result.status == status) out.insert(cell.result.id);
    }
    return out;
  }

  chaos::experiment::Experiment explored;
  WorkloadCells workload = workload_cells(explored);
  Exploration state;
  Search search{state, workload, lasting_parts(explored)};
  Ids unreachable;
  std::function<VerdictKind(const Ids&)> verdict = [](const Ids&) { return VerdictKind::Pass; };
};

std::function<VerdictKind(const Ids&)> when_all(const Ids& causes, VerdictKind verdict) {
  return [=](const Ids& injected) {
    return std::ranges::includes(injected, causes) ? verdict : VerdictKind::Pass;
  };
}

// The ids of the cells that contain one of the words.
Ids cells_with(const CellPlan& plan, std::initializer_list<const char*> words) {
  Ids out;
  for (const Cell& cell : plan.cells) {
    const auto is_in = [&](const char* word) {
      return cell.result.id.find(word) != std::string::npos;
    };
    if (std::ranges::any_of(words, is_in)) out.insert(cell.result.id);
  }
  return out;
}

CellPlan plan_of(const chaos::experiment::Experiment& file) {
  return plan_cells(file, chaos::experiment::explore_scope(file).value(), workload_cells(file),
                    one_payment());
}

}  // namespace

TEST_CASE("an exploration passes when every cell has held, and not before") {
  MadeUpSystem system;
  REQUIRE(system.state.not_planned.size() == 2);
  CHECK_THAT(system.state.not_planned.front(), Catch::Contains("recovery of store"));
  CHECK_THAT(system.state.not_planned.back(), Catch::Contains("orphan"));
  const Trial first = system.search.next(60).value();
  system.search.record(first, system.run(first));
  CHECK(system.with(CellStatus::Exercised).contains(kKill));
  CHECK(verdict_of(system.state) == VerdictKind::Inconclusive);
  system.explore();
  CHECK(system.with(CellStatus::Exercised).size() == system.state.cells.size());
  CHECK(verdict_of(system.state) == VerdictKind::Pass);
}

TEST_CASE("with long holds a survey comes first, and holds no cell") {
  MadeUpSystem system;
  CHECK(system.search.next(60).value().purpose == Purpose::Cells);
  system.workload.has_long_holds = true;
  Search search(system.state, system.workload);
  const Trial survey = search.next(60).value();
  REQUIRE(survey.purpose == Purpose::Survey);
  CHECK(trial_experiment(system.explored, system.state, survey, 600).value().sequence->survey);
  const auto place = [&](const char* id) {
    const auto found = std::ranges::find(survey.cells, cells_named(system.state, {id}).at(0));
    REQUIRE(found != survey.cells.end());
    return found - survey.cells.begin();
  };
  CHECK(place("node.pay.answer.before/lose") < place(kKill));
  for (const std::size_t i : survey.cells)
    CHECK(system.state.cells[i].result.fault != "hold-blocks");
  CHECK(place(kKill) < place("node.pay.answer.before/connection-reset"));
  CHECK(place("node.pay.answer.before/connection-reset") < place(kKillDatabase));
  RunOutcome outcome = system.run(survey);
  outcome.verdict = GENERATE(VerdictKind::Inconclusive, VerdictKind::Pass);  // the judge gives none
  search.record(survey, outcome);
  CHECK(system.with(CellStatus::NotRun).size() == system.state.cells.size());
  while (const std::optional<Trial> trial = search.next(60)) {
    REQUIRE(trial->purpose != Purpose::Survey);
    search.record(*trial, system.run(*trial));
  }
  CHECK(verdict_of(system.state) == VerdictKind::Pass);
}

TEST_CASE("a survey that is cut short is continued, but not for ever") {
  MadeUpSystem system;
  system.workload.has_long_holds = true;
  Search search(system.state, system.workload);
  Ids tried;
  for (Trial trial; (trial = search.next(60).value()).purpose == Purpose::Survey;) {
    RunOutcome outcome = system.run(trial);
    for (CellOutcome& cell : std::span(outcome.cells).subspan(1))
      cell.injection = InjectionStatus::NotTried;
    search.record(trial, outcome);
    REQUIRE(tried.insert(system.state.cells[trial.cells.front()].result.id).second);
  }
  CHECK(tried.size() == 3);
}

TEST_CASE("the finding of a survey is repeated with few cells, in runs that can pass") {
  MadeUpSystem system;
  system.workload.has_long_holds = true;
  Search search(system.state, system.workload);
  const Trial survey = search.next(60).value();
  system.verdict = [](const Ids& injected) {
    return injected.size() > 8 ? VerdictKind::Fail : VerdictKind::Pass;
  };
  search.record(survey, system.run(survey));
  REQUIRE(search.investigates());
  while (search.investigates()) {
    const Trial trial = search.next(60).value();
    CHECK(trial.cells.size() <= 8);
    CHECK_FALSE(
        trial_experiment(system.explored, system.state, trial, 600).value().sequence->survey);
    search.record(trial, system.run(trial));
  }
  CHECK(verdict_of(system.state) == VerdictKind::Fail);
}

TEST_CASE("an exploration plans nothing outside its scope") {
  MadeUpSystem system("    explore: {parts: [api], skip: [SIGSTOP, evict]}\n");
  system.explore();
  CHECK(system.state.not_planned.size() == 3);
  for (std::size_t i = 0; i < system.state.cells.size(); ++i) {
    const auto file = trial_experiment(system.explored, system.state, {Purpose::Cells, {i}}, 600);
    for (const chaos::experiment::FaultRule& rule : file.value().faults) {
      CHECK((rule.fault.text() != "SIGSTOP" && !rule.fault.text().starts_with("evict")));
      for (const std::string& part : chaos::experiment::parts_hit_by(rule, *file->system))
        CHECK(part == "api");
    }
  }
}

TEST_CASE("the network is cut at the payment and where it is recorded") {
  const chaos::experiment::Experiment file = payout_file().value();
  const Ids cuts{"node.pay.request.before/inbound-partition", "node.pay.request.before/black-hole",
                 "node.pay.answer.before/connection-reset",
                 "db.commit.request.before #2/connection-reset",
                 "db.commit.request.before #2/partition"};
  CHECK(cells_with(plan_of(file), {"partition", "black-hole", "reset", "-pod"}) == cuts);
}

TEST_CASE("an outage needs no means to cut off a part, and a partition does") {
  const MadeUpSystem system;
  const auto scope = chaos::experiment::explore_scope(system.explored).value();
  const Topology topology = topology_of(system.explored, scope, system.workload);
  const PlanContext context{scope, system.workload, topology, system.state.observation};
  CHECK(cuts_parts(context, *find_kind(system.workload, "partition")));
  CHECK_FALSE(cuts_parts(context, *find_kind(system.workload, "connection-reset")));
}

TEST_CASE("a kind that is tried only on request is named as not covered until it is requested") {
  const std::string kind = GENERATE("orphan", "rolled-back", "wiped");
  const auto mentions = [&](const std::string& scope) {
    return std::ranges::count_if(
        plan_of(payout_file(scope).value()).not_planned, [&](const std::string& sentence) {
          return sentence.find(kind) != std::string::npos && sentence.ends_with("`explore.also`");
        });
  };
  CHECK(mentions("") == 1);
  CHECK(mentions("    explore: {also: [" + kind + "]}\n") == 0);
  CHECK(mentions("    explore: {skip: [" + kind + "]}\n") == 0);
}

TEST_CASE("a tap that gets no partition is named as not covered") {
  const chaos::experiment::Experiment file = payout_file().value();
  Observation seen = one_payment();
  for (Step& step : seen.steps) step.some_operations = true;
  CHECK(std::ranges::count(plan_cells(file, chaos::experiment::explore_scope(file).value(),
                                      workload_cells(file), seen)
                               .not_planned,
                           "partitions of db: not every operation sends it a request") == 1);
}

TEST_CASE("the parts of one host are cut off together, and only if all are in scope") {
  const std::string parts = R"(      hosts: {a: {ssh: a}}
      parts:
        api: {host: a, command: [api]}
        store: {host: a, command: [db]}
)";
  CHECK(cells_with(plan_of(payout_file("", parts).value()), {"/partition/", "(missing)"}) ==
        Ids{"(any time)/partition/host a"});
  const CellPlan narrow = plan_of(payout_file("    explore: {parts: [api]}\n", parts).value());
  CHECK(cells_with(narrow, {"/partition/", "(missing)"}).empty());
  CHECK(std::ranges::count(narrow.not_planned,
                           "partitions of host a: they would cut off store too") == 1);
}

TEST_CASE("each cut of a member is followed by a probe that needs it") {
  const auto file = chaos::experiment::parse_experiment(R"(title: Signer
description: d
extensions:
  - name: quorum-roulette
    version: 1
    system:
      hosts: {a: {ssh: a}}
      parts:
        api: {host: a, command: [m], ready: {tcp: "127.0.0.1:5"}}
        store: {command: [m], ready: {tcp: "127.0.0.1:3"}}
        bitcoin: {command: [m], ready: {tcp: "127.0.0.1:1"}}
      taps:
        node: {listen: "127.0.0.1:2", to: "127.0.0.1:1"}
        db: {listen: "127.0.0.1:4", to: "127.0.0.1:3"}
      signing:
        scheme: bip340
        test_key: "024c3f6cb1580594fa9e2670afa5ac4795f33f79fed5fdedba14c647f5e96a74"
        quorum: {parts: [api, store, bitcoin], threshold: 2}
        request: {url: "http://127.0.0.1:3/", body: {digest: "{digest_hex}"}, signature: /s}
    workload: {rate_per_s: 1, duration_s: 20}
)",
                                                        "signer.yaml");
  const CellPlan plan = plan_of(file.value());
  Ids probed;
  for (const Cell& cell : plan.cells) {
    if (cell.result.fault == "partition" || cell.result.fault == "connection-reset")
      probed.insert(cell.rules.back().member);
  }
  CHECK(probed == Ids{"api", "store", "bitcoin"});
}

TEST_CASE("pods get only the faults that they can have, and cannot pass without a crash") {
  const chaos::experiment::Experiment with_agent = payout_file("", pod_parts(true)).value();
  const CellPlan full = plan_of(with_agent);
  CHECK(cells_with(full, {"(missing)", "power-loss"}).empty());
  CHECK(cells_with(full, {"/partition/"}) == Ids{"node.pay.answer.before/partition/sender",
                                                 "db.commit.request.before #2/partition/store"});
  const CellPlan plain = plan_of(payout_file("", pod_parts(false)).value());
  CHECK(cells_with(plain, {"/api", "/store", "/sender", "(missing)"}) ==
        Ids{"(any time)/evict-pod/api", "(any time)/delete-pod/api", "(any time)/evict-pod/store",
            "(any time)/delete-pod/store", "(missing)/a crash of its sender"});
}

TEST_CASE("the approval of an exploration names every kind that its cells use") {
  const chaos::experiment::Experiment file =
      payout_file("    explore: {skip: [black-hole], pause_ms: 500}\n", pod_parts(true)).value();
  const json allowed =
      chaos::experiment::footprint_of(file, chaos::experiment::explore_scope(file).value())
          .at("kinds");
  CHECK_FALSE(allowed.contains("black-hole"));
  Exploration state;
  state.id = "1";
  state.cells = plan_of(file).cells;
  CellList all(state.cells.size());
  std::iota(all.begin(), all.end(), 0U);
  const json used = chaos::experiment::footprint_of(
                        trial_experiment(file, state, {Purpose::Cells, all}, 600).value())
                        .at("kinds");
  for (const char* kind : {"partition", "connection-reset", "evict-pod", "delete-pod"})
    CHECK(used.contains(kind));
  for (const auto& [kind, ms] : used.items()) CHECK(ms <= allowed.at(kind));
}

TEST_CASE("only a doubt that is known to be harmless is forgotten") {
  const runtime::test::TemporaryFolder folder;
  std::filesystem::create_directory(folder.path() / "state");
  for (const char* name : {"faults.ndjson", "history.ndjson", "state/taps.ndjson"})
    std::ofstream(folder.path() / name) << "";
  const auto lasts = [&](const chaos::judge::Finding& doubt) {
    chaos::judge::Verdict verdict;
    verdict.verdict = VerdictKind::Inconclusive;
    verdict.findings.inconclusive = {chaos::judge::Finding("no-fault-tested"), doubt};
    return read_outcome(workload_cells(payout_file().value()), folder.path(), verdict, {})
        .value()
        .has_lasting_doubt;
  };
  const chaos::judge::Finding stall("cell-not-separated", {{"fault", std::int64_t{1}}});
  CHECK(lasts(stall));
  CHECK(lasts(chaos::judge::Finding("nothing-paid")));
  CHECK(lasts(chaos::judge::Finding("required-inconclusive").because(stall)));
  CHECK_FALSE(lasts(chaos::judge::Finding("sender-unknown")));
  CHECK_FALSE(lasts(chaos::judge::Finding("required-inconclusive")
                        .because(chaos::judge::Finding("too-few-signatures"))));
}

TEST_CASE("a name that an exploration's scope cannot have is refused with its line") {
  for (const std::string keys :
       {"parts: [web]", "skip: [SIGHUP]", "also: [member-rejoins]", "skip: [lag], also: [lag]"}) {
    const auto scope =
        chaos::experiment::explore_scope(payout_file("    explore: {" + keys + "}\n").value());
    REQUIRE_FALSE(scope);
    CHECK_THAT(scope.error().message, Catch::StartsWith("payouts.yaml:18: explore/"));
  }
}

TEST_CASE("a finding is shrunk to the cells that cause it, even if others were suspected") {
  const Ids causes = GENERATE(Ids{kKill}, Ids{kKill, "node.pay.request.before/lose"});
  MadeUpSystem system;
  system.verdict = when_all(causes, VerdictKind::Fail);
  system.explore();
  CHECK(system.with(CellStatus::Failed) == causes);
  CHECK(system.with(CellStatus::Suspected).empty());
  const ExplorationFinding& finding = system.state.findings.at(0);
  CHECK(Ids(finding.cells.begin(), finding.cells.end()) == causes);
  const auto file = chaos::experiment::parse_experiment(
      reproduction_text(system.explored, system.state, finding).value(), "reproduce.yaml");
  REQUIRE(file);
  CHECK(file->faults.size() == causes.size());
  CHECK_FALSE(file->sequence.value().optional);
  CHECK(file->system->parts.at(0).target.start_words.back() == "exec ${API}");
}

TEST_CASE("a run that fails for the damage of an earlier one does not take the blame") {
  const Ids causes{kKill, "node.pay.request.before/lose"};
  const std::size_t damaged = GENERATE(range(1, 12));
  MadeUpSystem system;
  system.verdict = when_all(causes, VerdictKind::Fail);
  std::size_t repetitions = 0;
  while (system.state.findings.empty() || system.search.investigates()) {
    const Trial trial = system.search.next(60).value();
    RunOutcome outcome = system.run(trial);
    if (is_repetition(trial.purpose) && outcome.verdict == VerdictKind::Pass &&
        ++repetitions == damaged) {
      outcome.verdict = VerdictKind::Fail;
      outcome.finding.code = "earlier-order-paid";
      system.state.runs.back().verdict = "fail";
    }
    system.search.record(trial, outcome);
  }
  CHECK(system.state.findings.at(0).code == "paid-twice");
  CHECK(system.with(CellStatus::Failed) == causes);
}

TEST_CASE("damage that the next run's start reveals is blamed on its cause and a restart") {
  const std::string cause = "node.pay.request.before/lose", restart = "(any time)/SIGKILL/bitcoin";
  const std::string other_restart = "(any time)/SIGTERM/api";
  MadeUpSystem system;
  const Trial first{Purpose::Cells, cells_named(system.state, {cause, other_restart})};
  system.search.record(first, system.run(first));
  // Whether a restart within a run reveals it too, or the kill alone harms earlier orders.
  enum class Harm : std::uint8_t { AtRestart, AtStartOnly, ByKill };
  const Harm harm = GENERATE(Harm::AtRestart, Harm::AtStartOnly, Harm::ByKill);
  if (harm == Harm::AtRestart) system.verdict = when_all({cause, restart}, VerdictKind::Fail);
  bool is_damaged = harm != Harm::ByKill;
  Trial trial{Purpose::Cells, cells_named(system.state, {kKill})};
  do {
    RunOutcome outcome = system.run(trial);
    const std::vector<std::string>& ids = system.state.runs.back().cells;
    const bool was_damaged =
        std::exchange(is_damaged, harm != Harm::ByKill && outcome.verdict == VerdictKind::Pass &&
                                      !is_damaged && lists(ids, cause));
    if (outcome.verdict == VerdictKind::Fail) {
      outcome.finding.invariant = "no-duplicate-payment";
    } else if (was_damaged || (harm == Harm::ByKill && lists(ids, kKill))) {
      outcome.verdict = VerdictKind::Fail;
      system.state.runs.back().verdict = "fail";
      outcome.finding.code = "earlier-order-paid";
      outcome.only_harms_earlier = true;
      outcome.earlier_suspects = {first.cells.front()};
    }
    system.search.record(trial, outcome);
    trial = system.search.next(60).value();
  } while (system.search.investigates());
  REQUIRE(system.state.findings.size() == 1);
  CHECK(system.with(CellStatus::Failed) == (harm == Harm::AtRestart ? Ids{cause, restart}
                                            : harm == Harm::ByKill  ? Ids{kKill}
                                                                    : Ids{}));
  CHECK(system.with(CellStatus::Exercised).contains(other_restart));
}

TEST_CASE("harm to earlier orders is shrunk to its cause, and the search ends if it stays") {
  const bool stays = GENERATE(false, true);
  const Ids causes{kKill, "node.pay.request.before/lose"};
  MadeUpSystem system;
  const Trial first{Purpose::Cells, cells_named(system.state, {kLostCommit})};
  system.search.record(first, system.run(first));
  system.verdict = when_all(stays ? Ids{} : causes, VerdictKind::Fail);
  while (const std::optional<Trial> trial = system.search.next(60)) {
    REQUIRE(system.state.runs.size() < 10'000);
    if (!stays && !system.state.findings.empty() && !system.search.investigates()) break;
    RunOutcome outcome = system.run(*trial);
    outcome.finding.code = "earlier-order-paid";
    outcome.only_harms_earlier = outcome.verdict == VerdictKind::Fail;
    if (outcome.only_harms_earlier) outcome.earlier_suspects = first.cells;
    system.search.record(*trial, outcome);
  }
  CHECK(verdict_of(system.state) == VerdictKind::Fail);
  if (!stays) CHECK(system.with(CellStatus::Failed) == causes);
}

TEST_CASE("a run that failed before its first fault does not shrink a finding") {
  const Ids causes{kKill, "node.pay.request.before/lose"};
  MadeUpSystem system;
  system.verdict = when_all(causes, VerdictKind::Fail);
  std::size_t early = 0;
  while (system.state.findings.empty() || system.search.investigates()) {
    const Trial trial = system.search.next(60).value();
    RunOutcome outcome = system.run(trial);
    if (trial.purpose == Purpose::Shrink && outcome.verdict == VerdictKind::Pass) {
      outcome.verdict = VerdictKind::Fail;
      outcome.has_early_violation = true;
      ++early;
    }
    system.search.record(trial, outcome);
  }
  CHECK(early > 0);
  CHECK(system.with(CellStatus::Failed) == causes);
}

TEST_CASE("damage that stops each repetition before its fault does not clear the suspect") {
  MadeUpSystem system;
  system.verdict = [](const Ids&) { return VerdictKind::Fail; };
  const Trial first{Purpose::Cells, cells_named(system.state, {kKill})};
  system.search.record(first, system.run(first));
  system.unreachable = {kKill};
  while (system.search.investigates()) {
    REQUIRE(system.state.runs.size() < 10);
    const Trial trial = system.search.next(60).value();
    RunOutcome outcome = system.run(trial);
    outcome.has_early_violation = true;
    system.search.record(trial, outcome);
  }
  CHECK(system.state.findings.at(0).cells == std::vector<std::string>{kKill});
  CHECK(system.with(CellStatus::Suspected) == Ids{kKill});
}

TEST_CASE("what the repetitions of a finding leave behind does not repeat that finding anew") {
  MadeUpSystem system;
  system.verdict = when_all({kKill}, VerdictKind::Fail);
  system.explore();
  const Trial trial = system.search.next(60).value();
  RunOutcome outcome = system.run(trial);
  outcome.verdict = VerdictKind::Fail;
  outcome.finding.code = "earlier-order-paid";
  outcome.only_harms_earlier = true;
  outcome.earlier_suspects = cells_named(system.state, {kKill});
  system.search.record(trial, outcome);
  REQUIRE(system.search.investigates());
  while (system.search.investigates()) {
    const Trial next = system.search.next(60).value();
    CHECK(std::ranges::count(next.cells, outcome.earlier_suspects.front()) == 0);
    system.search.record(next, system.run(next));
  }
}

TEST_CASE("after the first run, the restarts of one part follow each other") {
  MadeUpSystem system("    explore: {skip: [power-loss]}\n");
  const auto changes_of_victim = [&] {
    std::vector<std::vector<std::string>> victims;  // nothing for a cell that restarts none
    const Trial trial = system.search.next(1e6).value();
    for (const std::size_t i : trial.cells) {
      const Cell& cell = system.state.cells[i];
      const KindRole role = role_of(system.workload, cell);
      victims.push_back(role == KindRole::Crash || role == KindRole::Stop
                            ? likely_victims(system.state.observation, cell)
                            : std::vector<std::string>{});
    }
    victims.erase(std::ranges::unique(victims).begin(), victims.end());
    std::erase(victims, std::vector<std::string>{});
    return victims.size();
  };
  CHECK(changes_of_victim() > 3);
  const Trial first{Purpose::Cells, cells_named(system.state, {kLostCommit})};
  system.search.record(first, system.run(first));
  CHECK(changes_of_victim() == 3);
}

TEST_CASE("a finding that no single cell repeats is tried with a hold as long as that of its run") {
  MadeUpSystem system;
  const Trial trial = system.search.next(60).value();
  RunOutcome outcome = system.run(trial);
  outcome.verdict = VerdictKind::Fail;
  outcome.harm_without_fault = true;
  outcome.held_ms = 90'000;
  system.search.record(trial, outcome);
  const Cell& hold = system.state.cells.back();
  CHECK(hold.result.id == "(chain)/hold-blocks/40000ms");
  CHECK(hold.sentence == "Mine no block for 40 s");
  CHECK(rules_json(hold.rules).dump() ==
        R"([{"do":"hold-blocks","for_ms":40000,"target":"chain"}])");
}

TEST_CASE("a plan that fills the record gets no longer hold") {
  MadeUpSystem system;
  const Trial trial = system.search.next(60).value();
  RunOutcome outcome = system.run(trial);
  outcome.verdict = VerdictKind::Fail;
  outcome.harm_without_fault = true;
  outcome.held_ms = 90'000;
  system.state.cells.resize(kMostCells - 1, gap_cell("a doubt", ""));
  system.search.record(trial, outcome);
  CHECK(system.state.cells.size() == kMostCells - 1);
}

TEST_CASE("a cell is violated although the run stopped before its second fault") {
  MadeUpSystem system;
  system.verdict = [](const Ids&) { return VerdictKind::Fail; };
  for (int i = 0; i < 2; ++i) {
    const Trial trial = system.search.next(1).value();
    RunOutcome outcome = system.run(trial);
    outcome.cells.at(0) = {InjectionStatus::NotTried, "the sequence had stopped", {"api"}};
    system.search.record(trial, outcome);
  }
  CHECK(system.with(CellStatus::Failed).size() == 1);
  CHECK(system.state.findings.at(0).cells.size() == 1);
}

TEST_CASE("a longer pause that is added for a suspect runs next, unless the finding has repeated") {
  MadeUpSystem system;
  const auto pause = std::ranges::find_if(system.state.cells, [](const Cell& cell) {
    return cell.result.id.ends_with("/SIGSTOP/sender");
  });
  REQUIRE(pause != system.state.cells.end());
  const std::string id = pause->result.id, longer_id = id + "/90000ms";
  const bool repeats = GENERATE(false, true);
  const bool is_in_flight = !repeats && GENERATE(false, true);  // the first repetition
  system.verdict = [&](const Ids& cells) {
    return repeats || system.state.runs.size() == 1 || cells.contains(longer_id)
               ? VerdictKind::Fail
               : VerdictKind::Pass;
  };
  const Trial first{Purpose::Cells, cells_named(system.state, {id})};
  RunOutcome outcome = system.run(first);
  outcome.held_its_message = true;
  system.search.record(first, outcome);
  const Trial second = system.search.next(60).value();
  if (!is_in_flight) system.search.record(second, system.run(second));
  chaos::experiment::ExploreScope longer =
      chaos::experiment::explore_scope(system.explored).value();
  longer.pause_ms = 90'000;
  system.search.add(
      {draft_longer_pauses(system.explored, longer, system.workload, system.state.observation),
       {}});
  if (is_in_flight) system.search.record(second, system.run(second));
  system.explore();
  CHECK(system.state.runs.at(2).cells == std::vector{repeats ? id : longer_id});
  CHECK(system.state.findings.at(0).cells == std::vector{repeats ? id : longer_id});
}

TEST_CASE("a longer pause takes over the further chances of its suspect") {
  MadeUpSystem system;
  const auto pause = std::ranges::find_if(system.state.cells, [](const Cell& cell) {
    return cell.result.id.ends_with("/SIGSTOP/sender");
  });
  REQUIRE(pause != system.state.cells.end());
  const std::string id = pause->result.id;
  system.verdict = [&](const Ids&) {
    return system.state.runs.size() == 1 ? VerdictKind::Fail : VerdictKind::Pass;
  };
  const Trial first{Purpose::Cells, cells_named(system.state, {id, kKill, kLostCommit})};
  RunOutcome outcome = system.run(first);
  outcome.held_its_message = true;
  system.search.record(first, outcome);
  const Trial second = system.search.next(60).value();
  system.search.record(second, system.run(second));
  chaos::experiment::ExploreScope longer =
      chaos::experiment::explore_scope(system.explored).value();
  longer.pause_ms = 90'000;
  system.search.add(
      {draft_longer_pauses(system.explored, longer, system.workload, system.state.observation),
       {}});
  system.explore();
  const auto runs_of = [&system](const std::string& cell) {
    return std::ranges::count(system.state.runs, std::vector{cell}, &RunEntry::cells);
  };
  CHECK(runs_of(id) == 1);
  CHECK(runs_of(id + "/90000ms") == 3);
}

TEST_CASE("a failure that does not repeat still fails the exploration") {
  MadeUpSystem system;
  system.verdict = [&](const Ids&) {
    return system.state.runs.size() == 1 ? VerdictKind::Fail : VerdictKind::Pass;
  };
  system.explore(true);
  CHECK(system.state.findings.at(0).repeated_run.empty());
  CHECK(system.with(CellStatus::Suspected).size() == 1);
  CHECK(system.with(CellStatus::Failed).empty());
  CHECK(verdict_of(system.state) == VerdictKind::Fail);
}

TEST_CASE("a cell that is never reached, or makes its runs inconclusive, prevents a pass") {
  MadeUpSystem system;
  system.unreachable = {kLostCommit};
  system.verdict = when_all({kKillDatabase}, VerdictKind::Inconclusive);
  system.explore();
  CHECK(system.with(CellStatus::Unreachable) == Ids{kLostCommit});
  CHECK(system.with(CellStatus::Unproven) == Ids{kKillDatabase});
  CHECK(system.with(CellStatus::Exercised).size() == system.state.cells.size() - 2);
  CHECK(verdict_of(system.state) == VerdictKind::Inconclusive);
}

TEST_CASE("a cell that missed a provoked call is not tried again once another has reached it") {
  MadeUpSystem system;
  Step bump = system.state.observation.steps.at(3);
  bump.point = "node.bump.answer.before";
  const auto scope = chaos::experiment::explore_scope(system.explored).value();
  const auto add_cell_after = [&](const std::string& first) {
    const Cell cell =
        draft_provoked_faults(system.explored, scope, system.workload, system.state.observation,
                              system.state.cells.at(cells_named(system.state, {first}).at(0)), bump)
            .at(0);
    system.search.add({{cell}, {}});
    return cell.result.id;
  };
  const std::string missing = add_cell_after(kKill);
  system.unreachable = {missing};
  const Trial first{Purpose::Cells, cells_named(system.state, {missing})};
  RunOutcome outcome = system.run(first);
  const bool had_first_fault = GENERATE(false, true);
  if (had_first_fault) outcome.cells[0].victim_names = {"api"};
  system.search.record(first, outcome);
  add_cell_after("node.pay.request.before/lose");
  system.explore();
  CHECK(std::ranges::count_if(system.state.runs, [&](const RunEntry& run) {
          return lists(run.cells, missing);
        }) == (had_first_fault ? 1 : 3));
  CHECK(verdict_of(system.state) == VerdictKind::Pass);
}

TEST_CASE("a run costs one attempt of a cell that both missed its point and left a doubt") {
  MadeUpSystem system;
  const Trial trial = system.search.next(60).value();
  RunOutcome outcome = system.run(trial);
  outcome.verdict = VerdictKind::Inconclusive;
  outcome.cells.front().injection = InjectionStatus::NotReached;
  outcome.suspects = {0};
  system.search.record(trial, outcome);
  const Cell& cell = system.state.cells.at(trial.cells.front());
  CHECK(cell.attempts == 1);
  CHECK(cell.result.status == CellStatus::Unproven);
}

TEST_CASE("an exploration that cannot see the payment, its sender or a tap's traffic cannot pass") {
  MadeUpSystem system;
  Observation blind = one_payment();
  const int missing = GENERATE(0, 1, 2);
  for (Step& step : blind.steps) {
    if (missing == 0) step.irreversible = false;
    if (missing == 1) step.senders.clear();
  }
  if (missing == 2) std::erase_if(blind.steps, [](const Step& step) { return step.via == "db"; });
  system.state.cells.clear();
  system.search.add(plan_cells(system.explored,
                               chaos::experiment::explore_scope(system.explored).value(),
                               system.workload, blind));
  system.explore();
  CHECK(system.with(CellStatus::Unproven).size() == 1);
  CHECK(verdict_of(system.state) == VerdictKind::Inconclusive);
}

TEST_CASE("runs that pass do not make up for one that left an order unpaid") {
  MadeUpSystem system;
  const Trial trial = system.search.next(60).value();
  RunOutcome outcome = system.run(trial);
  outcome.verdict = VerdictKind::Inconclusive;
  outcome.has_lasting_doubt = true;
  system.search.record(trial, outcome);
  system.explore();
  CHECK(system.with(CellStatus::Unproven) == Ids{"(missing)/runs/1"});
  CHECK(verdict_of(system.state) == VerdictKind::Inconclusive);
}

TEST_CASE("the suspect of a lasting doubt runs next, alone and once") {
  const bool lasts = GENERATE(false, true);
  MadeUpSystem system;
  system.verdict = [](const Ids&) { return VerdictKind::Inconclusive; };
  const auto run_next = [&] {
    const Trial trial = system.search.next(60).value();
    RunOutcome outcome = system.run(trial);
    outcome.has_lasting_doubt = lasts;
    system.search.record(trial, outcome);
    return trial.cells;
  };
  const CellList first = run_next();
  REQUIRE(first.size() > 1);
  CHECK((run_next() == CellList{first.front()}) == lasts);
  CHECK(run_next() != CellList{first.front()});
}

TEST_CASE("runs that pass make up for one that an operator stopped, unless it left a doubt") {
  for (const auto& [by_rule, doubted] : {std::pair{false, false}, {true, false}, {false, true}}) {
    MadeUpSystem system;
    system.verdict = [&](const Ids&) {
      return system.state.runs.size() == 1 ? VerdictKind::Inconclusive : VerdictKind::Pass;
    };
    const Trial trial = system.search.next(60).value();
    RunOutcome outcome = system.run(trial);
    outcome.interrupted = true;
    outcome.stopped_by_rule = by_rule;
    outcome.has_lasting_doubt = doubted;
    system.search.record(trial, outcome);
    system.explore();
    CHECK(verdict_of(system.state) ==
          (by_rule || doubted ? VerdictKind::Inconclusive : VerdictKind::Pass));
  }
}

TEST_CASE("runs that pass make up for an error only if it came before the load") {
  const bool began_load = GENERATE(false, true);
  const bool logged = GENERATE(false, true);
  MadeUpSystem system;
  system.state.runs.emplace_back().verdict = "error";
  system.state.ending = "a run ended with an error";
  system.search.record_error({}, began_load, logged);
  CHECK(system.state.runs.empty() == (!began_load && !logged));
  system.search.account_for_errors();
  system.explore();
  CHECK(verdict_of(system.state) == (began_load ? VerdictKind::Inconclusive : VerdictKind::Pass));
}

TEST_CASE("no pass follows a run that was killed, an unexplained error, or another build") {
  MadeUpSystem system;
  RunEntry& run = system.state.runs.emplace_back();
  run.verdict = "error";
  const auto check_no_pass_follows = [&] {
    system.explore();
    CHECK(system.with(CellStatus::Unproven) == Ids{"(missing)/run 1"});
    CHECK(verdict_of(system.state) == VerdictKind::Inconclusive);
  };
  SECTION("the tool was killed") {
    system.search.account_for_errors();
    check_no_pass_follows();
  }
  SECTION("another build") {
    run.verdict = "pass";
    system.search.record_unusable("its image has changed");
    check_no_pass_follows();
  }
}

TEST_CASE("a system that fails without a fault has a finding without cells") {
  MadeUpSystem system;
  system.state.cells.clear();
  system.verdict = [](const Ids&) { return VerdictKind::Fail; };
  const Trial observing{Purpose::Observe, {}};
  system.search.record(observing, system.run(observing));
  system.explore();
  CHECK(system.state.findings.at(0).repeated_run == "runs/2");
  CHECK(system.state.findings.at(0).cells.empty());
}

TEST_CASE("a run that was stopped holds no cell and uses up no attempt") {
  MadeUpSystem system;
  const Trial trial = system.search.next(60).value();
  RunOutcome outcome = system.run(trial);
  outcome.verdict = VerdictKind::Inconclusive;
  outcome.interrupted = true;
  system.search.record(trial, outcome);
  CHECK(system.with(CellStatus::NotRun).size() == system.state.cells.size());
  CHECK(system.search.next(60).value().cells == trial.cells);
}

TEST_CASE("the first suspect of a double payment is the fault that hit its order") {
  const runtime::test::TemporaryFolder folder;
  std::filesystem::create_directory(folder.path() / "state");
  std::ofstream faults(folder.path() / "faults.ndjson");
  for (const int rule : {0, 1, 2})
    faults << json{{"rule", rule},    {"fault_id", rule + 1},
                   {"fired", true},   {"proven", true},
                   {"victim", "api"}, {"proof", {{"sent_us", 10'000'000 * (rule + 1)}}}}
           << "\n";
  faults.close();
  std::ofstream(folder.path() / "history.ndjson") << R"({"key":"a","t_us":19900000})"
                                                  << "\n";
  std::ofstream(folder.path() / "state/taps.ndjson") << R"({"txid":"1","t_us":19990000})"
                                                     << "\n"
                                                     << R"({"txid":"2","t_us":31000000})"
                                                     << "\n";
  chaos::judge::Verdict verdict;
  verdict.verdict = VerdictKind::Fail;
  verdict.findings.fail = {
      chaos::judge::Finding("paid-twice", {{"order", std::string("a")}})
          .because(chaos::judge::Finding("output", {{"txid", std::string("1")}}))
          .because(chaos::judge::Finding("output", {{"txid", std::string("2")}}))};
  Cell cell;
  cell.rules.resize(1);
  const RunOutcome outcome = read_outcome(workload_cells(payout_file().value()), folder.path(),
                                          verdict, {&cell, &cell, &cell})
                                 .value();
  CHECK(outcome.suspects == std::vector<std::size_t>{1, 2, 0});
  CHECK_FALSE(outcome.harm_without_fault);
}

TEST_CASE("the first run has one disk cell, many kinds of fault, and at most a third of one kind") {
  const MadeUpSystem system;
  std::map<std::string, int> columns;
  std::size_t disk_cells = 0;
  const Trial trial = system.search.next(30).value();
  for (const std::size_t i : trial.cells) {
    const Cell& cell = system.state.cells[i];
    ++columns[cell.result.fault + " " + cell.result.victims];
    disk_cells += cell.changes_disk ? 1 : 0;
  }
  CHECK(disk_cells == 1);
  CHECK(columns.size() >= 6);
  CHECK(3 * columns["SIGKILL sender"] <= std::ssize(trial.cells));
}

TEST_CASE("kills and lost messages at hand-overs come before slow faults that have no place") {
  MadeUpSystem system;
  for (Step& step : system.state.observation.steps) step.hand_over = true;
  system.state.cells.clear();
  system.search.add(plan_cells(system.explored,
                               chaos::experiment::explore_scope(system.explored).value(),
                               system.workload, system.state.observation));
  const auto load_s_with = [&system](const std::string& id) {
    const std::size_t cell = cells_named(system.state, {id}).at(0);
    int load_s = 1;
    while (std::ranges::count(system.search.next(load_s).value().cells, cell) == 0) ++load_s;
    return load_s;
  };
  CHECK(load_s_with(kLostCommit) < load_s_with("(chain)/lag"));
  CHECK(load_s_with("db.commit.answer.before #2/SIGKILL/sender") < load_s_with("(chain)/lag"));
}

TEST_CASE("trials that are in flight share no cell, and the closing run waits for them") {
  MadeUpSystem system;
  std::vector<Trial> in_flight;
  std::set<std::size_t> cells;
  while (const std::optional<Trial> trial = system.search.next(600, in_flight)) {
    REQUIRE(trial->purpose == Purpose::Cells);
    for (const std::size_t i : trial->cells) REQUIRE(cells.insert(i).second);
    in_flight.push_back(*trial);
  }
  CHECK(cells.size() == system.state.cells.size());
  for (const Trial& trial : in_flight) system.search.record(trial, system.run(trial));
  CHECK(system.search.next(600).value().purpose == Purpose::Close);
}

TEST_CASE("runs grow while they pass, and estimates follow the measured times") {
  MadeUpSystem system("    explore: {skip: [power-loss]}\n");
  system.state.used_s = 300;
  const auto costs = [&system] { return RunCosts(system.state, system.workload); };
  const double first_s = costs().run_s(), planned_s = costs().left_s();
  const Trial trial = system.search.next(10).value();
  RunOutcome outcome = system.run(trial);
  SECTION("a quick system") {
    system.search.record(trial, outcome);
    CHECK(costs().run_s() > first_s);
    CHECK(costs().left_s() < planned_s);
  }
  SECTION("each cell stalls it for a minute") {
    for (CellOutcome& cell : outcome.cells) cell.took_ms = 60'000;
    system.search.record(trial, outcome);
    CHECK(costs().left_s() > 3 * planned_s);
    CHECK(costs().run_s() >= 4 * 45);
  }
}

TEST_CASE("a pass names the parts without a command, whatever else its runs have tested") {
  CHECK(workload_cells(payout_file().value()).untraced.empty());
  WorkloadCells workload = workload_cells(payout_file("", pod_parts(true)).value());
  const std::string words = "system calls of api, store not tested";
  workload.untested_after = [](const Cell& /*held*/, const chaos::judge::Verdict& /*verdict*/) {
    return std::optional<std::string>("the rest");
  };
  const chaos::experiment::ExploreScope scope =
      chaos::experiment::explore_scope(payout_file().value()).value();
  std::string untested = first_untested(workload, scope);
  CHECK_THAT(untested, Catch::EndsWith("; " + words));
  update_untested(workload, Cell(), chaos::judge::Verdict(), untested);
  CHECK(untested == "the rest; " + words);
}

TEST_CASE("a plan that outgrows the record ends with one gap") {
  MadeUpSystem system;
  std::vector<Cell>& cells = system.state.cells;
  CellPlan more{std::vector<Cell>(3, cells.front()), {}};
  for (std::size_t i = 0; i < more.cells.size(); ++i) more.cells[i].result.id = std::to_string(i);
  cells.resize(4499, Cell(cells.front()));
  system.search.add(more);
  REQUIRE(cells.size() == 4501);
  CHECK(cells[4499].result.id == "0");
  CHECK(cells.back().rules.empty());
  system.search.add({{gap_cell("a doubt", "")}, {}});
  CHECK(cells.size() == 4502);
  for (int i = 0; i < 600; ++i) system.search.add({{gap_cell(std::to_string(i), "")}, {}});
  CHECK(cells.size() == kMostCells - 1);
}

TEST_CASE("the estimate grows if runs keep failing or ending inconclusive") {
  MadeUpSystem system;
  const auto raises_estimate = [&system](Purpose purpose, const char* verdict) {
    RunEntry& run = system.state.runs.emplace_back();
    run.purpose = purpose;
    run.verdict = verdict;
    const double before_s = RunCosts(system.state, system.workload).left_s();
    run.took_s = 600;
    return RunCosts(system.state, system.workload).left_s() > before_s + 600;
  };
  CHECK_FALSE(raises_estimate(Purpose::Survey, "inconclusive"));
  CHECK_FALSE(raises_estimate(Purpose::Cells, "inconclusive"));
  CHECK_FALSE(raises_estimate(Purpose::Cells, "pass"));
  CHECK(raises_estimate(Purpose::Cells, "inconclusive"));
  CHECK(raises_estimate(Purpose::Cells, "fail"));
  system.state.findings.emplace_back();
  CHECK_FALSE(raises_estimate(Purpose::Repeat, "fail"));
  system.state.findings.emplace_back();
  CHECK(raises_estimate(Purpose::Repeat, "fail"));
  CHECK(raises_estimate(Purpose::Shrink, "pass"));
}

TEST_CASE("a fault waits for its point as long as a slow service needs, and then for a lease") {
  MadeUpSystem system;
  system.state.observation.operation_ms = 60'000;
  const auto wait_ms = [&system] {
    const auto file = trial_experiment(system.explored, system.state, {Purpose::Cells, {0}}, 600);
    return file.value().sequence.value().wait_ms;
  };
  CHECK(wait_ms() == 124'000);
  system.state.cells[0].attempts = 1;
  system.state.runs.emplace_back().spent.longest_stall_s = 60;
  CHECK(wait_ms() == 2 * 124'000 + 60'000);
}

TEST_CASE("the closing run restarts the parts that its start does not, and decides the pass") {
  MadeUpSystem system("", R"(      parts:
        api: {pid_file: a, executable: b}
        store: {command: [db]}
)");
  const VerdictKind closing = GENERATE(VerdictKind::Pass, VerdictKind::Inconclusive);
  system.verdict = [&](const Ids&) {
    return system.state.runs.back().purpose == Purpose::Close ? closing : VerdictKind::Pass;
  };
  system.explore();
  CHECK(system.state.runs.back().cells == std::vector<std::string>{"(any time)/SIGTERM/api"});
  CHECK(system.with(CellStatus::Exercised).size() == system.state.cells.size());
  CHECK(verdict_of(system.state) == closing);
}

TEST_CASE("the closing run is tried only once if a gap prevents a pass") {
  const bool has_gap = GENERATE(false, true);
  MadeUpSystem system;
  if (has_gap) system.search.add({{gap_cell("a gap", "it cannot be tried")}, {}});
  system.verdict = [](const Ids& injected) {
    return injected.empty() ? VerdictKind::Inconclusive : VerdictKind::Pass;
  };
  system.explore();
  const auto attempts = std::ranges::count(system.state.runs, Purpose::Close, &RunEntry::purpose);
  CHECK(attempts == (has_gap ? 1 : 3));
}

TEST_CASE("a part that the closing run cannot restart is named and waived") {
  const auto [scope, is_waived] =
      GENERATE(table<std::string, bool>({{"{parts: [store]}", true},
                                         {"{skip: [SIGKILL, SIGTERM, rolling-restart]}", true},
                                         {"{skip: [SIGTERM]}", false},
                                         {"{parts: [api]}", false}}));
  MadeUpSystem system("    explore: " + scope + "\n", R"(      parts:
        api: {pid_file: a, executable: b}
        store: {command: [db]}
)");
  const std::string sentence =
      waive_missing_restarts(system.state, lasting_parts(system.explored), system.state.waivers)
          .value_or("");
  CHECK((sentence.find(" api") != std::string::npos) == is_waived);
  CHECK(system.state.waivers == std::vector<std::string>(is_waived ? 1 : 0, "all-parts-restarted"));
}

TEST_CASE("damage that shows only after the closing restart is a finding") {
  MadeUpSystem system;
  system.verdict = [](const Ids& injected) {
    return injected.empty() ? VerdictKind::Fail : VerdictKind::Pass;
  };
  system.explore();
  CHECK(system.state.findings.size() == 1);
  CHECK(verdict_of(system.state) == VerdictKind::Fail);
}

TEST_CASE("a finding is made by its first repetition, and has a rate after the third") {
  const bool is_race = GENERATE(false, true);
  MadeUpSystem system;
  system.verdict = [&](const Ids&) {
    return is_race && system.state.runs.size() > 2 ? VerdictKind::Pass : VerdictKind::Fail;
  };
  const Trial trial{Purpose::Cells, cells_named(system.state, {kLostCommit})};
  system.search.record(trial, system.run(trial));
  const Trial again = system.search.next(60).value();
  system.search.record(again, system.run(again));
  CHECK(system.state.findings.at(0).repeated_run == "runs/2");
  CHECK(Search(system.state, system.workload).investigates());  // as in a later call
  system.explore();
  const RepetitionRate rate = rate_of(system.state, system.state.findings.at(0));
  CHECK(rate.runs == 3);
  CHECK(rate.failed == (is_race ? 1U : 3U));
  CHECK(system.state.runs.size() == 4);
}

TEST_CASE("inconclusive repetitions do not lower a finding's rate, and do not go on for ever") {
  MadeUpSystem system;
  system.verdict = [&](const Ids&) {
    return system.state.runs.size() > 2 ? VerdictKind::Inconclusive : VerdictKind::Fail;
  };
  const Trial trial{Purpose::Cells, cells_named(system.state, {kLostCommit})};
  system.search.record(trial, system.run(trial));
  system.explore();
  const RepetitionRate rate = rate_of(system.state, system.state.findings.at(0));
  CHECK(rate.runs == 1);
  CHECK(rate.failed == 1);
  CHECK(system.state.runs.size() == 4);
}

TEST_CASE("failures with one cause are one finding, and different cells go before their like") {
  MadeUpSystem system;
  const auto fail = [&system](const char* id, const char* code, const char* mechanism = "") {
    Trial trial{Purpose::Cells, cells_named(system.state, {id})};
    REQUIRE(trial.cells.size() == 1);
    system.verdict = when_all({id}, VerdictKind::Fail);
    for (bool goes_on = true; goes_on;) {
      RunOutcome outcome = system.run(trial);
      outcome.finding.code = code;
      outcome.finding.mechanism = mechanism;
      system.search.record(trial, outcome);
      goes_on = system.search.investigates();
      if (goes_on) trial = system.search.next(60).value();
    }
  };
  constexpr char kOtherKill[] = "node.pay.request.before/SIGKILL/sender";
  fail(kKill, "paid-twice", "forgot");
  const std::size_t runs = system.state.runs.size();
  const Trial next = system.search.next(10'000).value();
  const auto has = [&](const char* id) {
    return std::ranges::count(next.cells, cells_named(system.state, {id}).at(0)) > 0;
  };
  CHECK((has(kLostCommit) && has(kKillDatabase) && !has(kOtherKill)));
  SECTION("the same fault and victim, or the same mechanism") {
    fail(kOtherKill, "paid-twice");
    fail(kLostCommit, "paid-twice", "forgot");
    REQUIRE(system.state.findings.size() == 1);
    CHECK(system.state.findings[0].also_cells == std::vector<std::string>{kOtherKill, kLostCommit});
    CHECK(system.state.runs.size() == runs + 2);
  }
  SECTION("another code, or another fault") {
    fail(kOtherKill, "lost");
    fail(kLostCommit, "paid-twice");
    CHECK(system.state.findings.size() == 3);
  }
  SECTION("a postponed cell stays open, and is tried in the end") {
    CHECK(system.with(CellStatus::NotRun).contains(kOtherKill));
    system.explore(true);
    CHECK(system.with(CellStatus::Exercised).contains(kOtherKill));
  }
}

TEST_CASE("after a run without a verdict other cells are tried, and can still be found to fail") {
  MadeUpSystem system;
  const Trial lost = system.search.next(10).value();
  system.state.runs.emplace_back().verdict = "error";
  system.search.record_error(lost, true, false);
  CHECK(system.search.next(10).value().cells != lost.cells);
  system.verdict = when_all({kKill}, VerdictKind::Fail);
  system.explore();
  CHECK(system.with(CellStatus::Failed) == Ids{kKill});
}

TEST_CASE("a document that is written as YAML is read back as the same tree") {
  const std::string wide(120, 'x');
  const json tree = {
      {"words", {"true", "Null", "010", "1e3", ".inf", "-", "", "a: b", "# c", "${x}", "é\n\t\""}},
      {"prose", {"# " + wide + " - a: b", wide + "  x", " " + wide, wide + " ${x}"}},
      {"nested", {{{"a", wide}, {"b", {wide, {wide, 1}}}}, json::object(), json::array(), 1.5}},
      {"a key: with #", {{"null", nullptr}, {"yes", false}}}};
  const std::string text = chaos::experiment::yaml_document(tree);
  json read;
  REQUIRE(chaos::experiment::parse_yaml(text, "tree.yaml", read));
  CHECK(read == tree);
  CHECK(text.find("${") == std::string::npos);
}
