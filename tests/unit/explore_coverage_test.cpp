// Cells that an exploration must plan. Without any one of them, a service with a bug passes. And
// what `verify` notices if cells are removed from a plan.
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/evidence/exploration/claims.h"
#include "chaos/experiment/footprint.h"
#include "chaos/experiment/prng.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/cell_drafts.h"
#include "chaos/explore/cell_source.h"
#include "chaos/explore/checked_cells.h"
#include "chaos/explore/doubts.h"
#include "chaos/explore/follow_ups.h"
#include "chaos/explore/idle_taps.h"
#include "chaos/explore/observe/point_names.h"
#include "chaos/explore/programs.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/explore/record/exploration_id.h"
#include "chaos/explore/record/grid.h"
#include "chaos/explore/search.h"
#include "chaos/explore/untapped.h"
#include "chaos/explore/untried_calls.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/runtime/environment.h"
#include "tests/sanitized.h"
#include "tests/unit/planned_exploration.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::explore;
using namespace roulette::chaos::explore::test;
using roulette::json;

namespace {

std::vector<std::string> explored_files() {
  return {kPayouts, on_host(kPayouts, false), on_host(kPayouts, true), kSigners,
          on_host(kSigners, false)};
}

Step sync_of(const std::string& part) {
  Step step;
  step.point = part + ".fsync.before";
  step.kind = StepKind::BeforeCall;
  step.via = part;
  step.senders = {part};
  return step;
}

// Any steps in any order, and so some that no system has.
Observation random_observation(std::uint64_t seed, const chaos::experiment::SystemPlan& system) {
  chaos::experiment::Prng prng(seed);
  const auto one_in = [&](std::uint64_t n) { return prng.next() % n == 0; };
  const std::vector<std::string> calls{"db.insert", "db.claim",  "node.pay",   "node.find",
                                       "api.fsync", "api.fsync", "store.fsync"};
  Observation out;
  out.accepted_ms = static_cast<std::uint32_t>(prng.next() % 100);
  for (std::uint32_t i = 0; i < 10; ++i) {
    const std::string& call = calls.at(prng.next() % calls.size());
    const bool in_background = one_in(3), some = in_background && one_in(2);
    const bool irreversible = (some || !in_background) && one_in(4), untraced = one_in(8);
    for (const bool second : {false, true}) {
      Step step = step_of(call, second ? StepKind::Answer : StepKind::Request);
      if (call.ends_with("fsync")) {
        step.point = call + (second ? ".after" : ".before");
        step.kind = second ? StepKind::AfterCall : StepKind::BeforeCall;
        step.senders = {step.via};
      } else if (untraced) {
        step.senders.clear();
      }
      step.occurrence = i + 1;
      step.at_ms = 10 * i;
      step.irreversible = irreversible;
      step.some_operations = some;
      const auto is_remote_caller = [&step](const chaos::experiment::PartPlan& part) {
        return part.name == step.via && part.is_remote();
      };
      if (std::ranges::none_of(system.parts, is_remote_caller))
        (in_background ? out.background : out.steps).push_back(step);
    }
  }
  return out;
}

// If `is_waived`, the file lists `api` under `explore.untested_repairs`.
Service with_repairs(bool is_waived) {
  const std::string waiver = is_waived ? "    explore: {untested_repairs: [api]}\n" : "";
  return Service((kPayouts + waiver).c_str());
}

// Each operation syncs /db.
Service with_usual_sync(bool is_waived = false) {
  Service service = with_repairs(is_waived);
  service.seen.steps.emplace_back(sync_of("api")).point = "api.fsync(db).before";
  return service;
}

constexpr char kHoldCell[] = "(chain)/hold-blocks";

}  // namespace

TEST_CASE("a cell that the file does not allow prevents a pass") {
  Service service;
  CHECK(std::ranges::none_of(service.plan().cells, prevents_a_pass));
  service.add("no-such-tap.get");
  CHECK(prevents_a_pass(cell_of(service.plan(), "(missing)/no-such-tap.get.answer.before/lose")));
}

TEST_CASE("a container's connection without a tap prevents a pass unless it is waived") {
  const runtime::test::TemporaryFolder run;
  const Service local;
  chaos::experiment::Experiment file = local.file;
  auto system = std::make_shared<chaos::experiment::SystemPlan>(*file.system);
  system->parts.front().target.is_container = true;
  file.system = system;
  chaos::experiment::ExploreScope scope;
  const auto gaps = [&] {
    return std::ranges::count_if(untapped_gaps(file, scope, run.path()), prevents_a_pass);
  };
  const auto write = [&run](const json& line) {
    std::ofstream(run / "events.ndjson", std::ios::app) << line << "\n";
  };
  CHECK(untapped_gaps(local.file, scope, run.path()).empty());
  CHECK(gaps() == 1);  // its events are missing
  write({{"event", "phase"}});
  CHECK(gaps() == 0);
  write({{"event", "untapped"}, {"part", "api"}, {"port", 443}, {"server", "192.0.2.1"}});
  CHECK(gaps() == 1);
  Sentences waivers;
  waive_untapped(file, scope, waivers);
  CHECK(waivers == kNoSentences);
  scope.untapped = {"api:443"};
  waive_untapped(file, scope, waivers);
  CHECK(waivers == Sentences{"all-connections-tapped"});
  CHECK(gaps() == 0);
  write({{"event", "untapped"}, {"part", "api"}, {"port", 0}, {"problem", "no nft"}});
  CHECK(gaps() == 1);
}

TEST_CASE("a tap with an address of its own beside a container leaves its server unwatched") {
  const Service local;
  chaos::experiment::Experiment file = local.file;
  auto system = std::make_shared<chaos::experiment::SystemPlan>(*file.system);
  file.system = system;
  const chaos::experiment::ExploreScope scope;
  const auto waivers = [&] {
    Sentences out;
    waive_untapped(file, scope, out);
    return out;
  };
  system->taps.front().beside = system->parts.front().name;
  CHECK(waivers() == kNoSentences);  // on a host, no connection is watched
  system->parts.front().target.own_network = true;
  CHECK(waivers() == Sentences{"all-connections-tapped"});
  REQUIRE(unwatched_servers(file).size() == 1);
  CHECK_THAT(unwatched_servers(file).front(), Catch::Contains(system->taps.front().to));
  system->taps.front().listen.clear();
  CHECK(waivers() == kNoSentences);
}

TEST_CASE("cells that are cut from a plan that is too large prevent a pass") {
  const Service service;
  const std::vector<Cell> cells(kMostCells / 2 + 1, cell_of(service.plan(), "(chain)/hold-blocks"));
  const std::vector<Cell> kept = checked_cells(service.file, service.workload, service.seen, cells);
  CHECK(kept.size() == cells.size());
  CHECK(std::ranges::count_if(kept, prevents_a_pass) == 1);
}

TEST_CASE("the power is cut at the first step after an order was accepted") {
  const json cut = rules_of(Service().plan(), "db.claim.request.before/power-loss/store").at(0);
  CHECK(cut.at("signal") == "power-loss");
  CHECK(cut.at("trigger") == json{{"point", "db.claim.request.before"}});
}

TEST_CASE("a late retry asks for what a kill or a power loss may have made a part forget") {
  const char* id = GENERATE("(any time)/SIGKILL/store", "node.pay.answer.before/power-loss/store");
  CHECK(rules_of(Service().plan(), id).back().value("do", "") == "late-retry");
}

TEST_CASE("a payment is confirmed before its sender restarts, if the run can keep that down") {
  const std::string id = "node.pay.answer.before/SIGKILL+confirm/sender";
  std::string text = kPayouts;
  const auto replace = [&text](const std::string& old, const char* by) {
    text.replace(text.find(old), old.size(), by);
  };
  replace("cookie: c", "cookie: c, confirmations: 6");
  CHECK(rules_of(Service(text.c_str()).plan(), id).at(1) ==
        json{{"do", "confirm"}, {"target", "chain"}, {"depth", 6}, {"during_recovery", true}});
  replace("command: [payout-api]", "systemd: api.service");
  const CellPlan supervised = Service(text.c_str()).plan();
  CHECK(std::ranges::none_of(supervised.cells, prevents_a_pass));
  CHECK(std::ranges::none_of(supervised.cells, [&](auto& cell) { return cell.result.id == id; }));
}

TEST_CASE("a rolling restart stops each member in turn, and the ends of its point last") {
  const std::string text = kSigners + std::string("    explore: {also: [SIGTERM]}\n");
  const Planned planned{Service(text.c_str())};
  const Cell cell = cell_of(planned.service.plan(), "node.pay.request.before/rolling-restart");
  Sentences stopped;
  for (const CellRule& rule : cell.rules) stopped.push_back(rule.kind + " " + rule.target.name);
  CHECK(stopped == Sentences{"SIGTERM store", "SIGTERM third", "SIGTERM api"});
  CHECK(label_defect(cell).empty());
  CHECK(planned.claims(planned.state).check_cells() == kNoSentences);
}

TEST_CASE("a service and its database are not restarted in turn") {
  const std::string text = kPayouts + std::string("    explore: {also: [SIGTERM]}\n");
  CHECK(std::ranges::none_of(Service(text.c_str()).plan().cells, is_rolling_restart, &Cell::rules));
}

TEST_CASE("only a pause between the acceptance and the payment ends at a takeover") {
  const CellPlan plan = Service().plan();
  const auto ends_early = [&](const std::string& call) {
    return rules_of(plan, call + ".answer.before/SIGSTOP/sender")
        .at(0)
        .contains("takeover_after_ms");
  };
  CHECK(ends_early("db.claim"));
  for (const char* call : {"db.insert", "node.pay", "db.update"}) CHECK_FALSE(ends_early(call));
}

TEST_CASE("a later order may overtake the payment, for little more than its usual time") {
  const CellPlan plan = Service().plan();
  for (const char* id : {"node.pay.request.before/overtake", "node.pay.answer.before/overtake"})
    CHECK(rules_of(plan, id).at(0).at("for_ms") == 2 * 50 + 500);
}

TEST_CASE("a store that syncs on a timer first loses power at the payment, with stalled syncs") {
  Service service;
  service.seen.background = {sync_of("store")};
  const CellPlan plan = service.plan();
  const Cell at_payment = cell_of(plan, "node.pay.answer.before/power-loss/store");
  const Cell at_sync = cell_of(plan, "store.fsync.before (background)/power-loss/store");
  CHECK(at_payment.danger > at_sync.danger);
  CHECK(at_payment.rules.front().parameters.at("stall_syncs_ms") == 2 * 50 + 1000);
  CHECK(at_sync.rules.front().parameters.empty());
}

TEST_CASE("a worker is paused at its claim, although its idle polls have the same name") {
  Service service;
  service.seen.background = {step_of("db.claim", StepKind::Answer)};
  const json pause = rules_of(service.plan(), "db.claim.answer.before/SIGSTOP/sender").at(0);
  CHECK(pause.at("trigger").at("point") == "db.claim.answer.before");
}

TEST_CASE("a lookup that only a recovery makes gets a second kill, and loses its answer") {
  const Service service;
  const Cell first = cell_of(service.plan(), kKillAtPayment);
  REQUIRE(has_second_faults(service.workload, service.seen, first));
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

TEST_CASE("a recovery with more points than are read prevents a pass") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment});
  std::ofstream(run.folder / "runs/2/experiment.yaml") << kPayouts;
  run.write("faults.ndjson",
            {{"rule", 0}, {"restarted_us", seconds(100).us}, {"ready_us", seconds(101).us}});
  Cell& first = planned.state.cells.at(cells_named(planned.state, {kKillAtPayment}).at(0));
  first.result.status = chaos::record::CellStatus::Exercised;
  first.result.run_folder = "runs/2";
  const auto gaps = [&run] {
    const CellPlan plan = run.follow_ups();
    return std::ranges::count_if(plan.cells, [](const Cell& cell) { return cell.rules.empty(); });
  };
  for (std::size_t i = 1; i < kMostRecoveryPoints / 2; ++i)  // each call is two points
    run.call(102, "node", ("get" + std::to_string(i)).c_str());
  CHECK(gaps() == 0);
  run.call(102, "node", "getlast");
  CHECK(gaps() == 1);
}

TEST_CASE("a fee bump that only a fault provokes gets cells after that fault, once") {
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
  Search(planned.state, planned.service.workload).add(plan);
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
  CHECK(planned.claims(planned.state).check_cells() == kNoSentences);
}

TEST_CASE("a provoked fee bump gets an error if the usual payment can get one") {
  Service service;
  service.seen.steps.at(4).errors = {"unavailable"};
  Planned planned{service};
  const FollowedRun run(planned, {kHoldCell});
  run.call(104, "node", "bumpfee");
  const std::string id = std::string(kHoldCell) + "+error-answer/node.bumpfee.request.before";
  Search(planned.state, planned.service.workload).add(run.follow_ups());
  planned.state = planned.without(id);
}

TEST_CASE("a call that a rolling restart provokes is tried after the stop that preceded it") {
  Planned planned{Service(kSigners)};
  const FollowedRun run(planned, {"node.pay.request.before/rolling-restart"});
  run.call(101, "node", "reshare");
  const Cell cell = cell_of(
      run.follow_ups(), "node.pay.request.before/SIGTERM+lose/third/node.reshare.answer.before");
  CHECK(cell.rules.size() == 2);
  CHECK(label_defect(cell).empty());
}

TEST_CASE("a rename that only a recovery makes gets a second kill of that part on each side") {
  Planned planned{Service(GENERATE(as<const char*>{}, kPayouts, kSigners))};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(101, "api", "rename", "/data/journal-0017.2");
  run.file_call(113, "api", "rename", "/data/log.1");  // long after its recovery
  const CellPlan plan = run.follow_ups();
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.rename(journal-*.*).";
  REQUIRE(ids_in(plan) == Sentences{id + "before", id + "after"});
  CHECK(rules_of(plan, id + "after").at(0).at("target") == json{{"part", "api"}});
  CHECK(duration_ms(plan.cells.front().rules.back()) == 100);
  CHECK(label_defect(plan.cells.front()).empty());
  Search(planned.state, planned.service.workload).add(plan);
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
}

TEST_CASE("a waived part's sync gets a second kill once two recoveries have made it") {
  Planned planned{with_repairs(true)};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  run.restart(0, "api", 101);
  run.restart(1, "api", 201);
  run.file_call(102, "api", "fsync", "/data/db.sqlite3");
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
  run.file_call(202, "api", "fsync", "/data/db.sqlite3");
  CHECK(ids_in(run.follow_ups()) ==
        Sentences{"node.pay.answer.before/SIGKILL twice/api/api.fsync(db.sqlite3).before"});
}

TEST_CASE("a recovery's call on a file that operations use too gets a second kill") {
  Service service;
  service.seen.steps.emplace_back(sync_of("api")).point = "api.rename(*.json).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(101, "api", "rename", "/data/xqzw.json");
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.rename(*.json).";
  run.file_call(103, "api", "rename", "/data/order.json");
  CHECK(ids_in(run.follow_ups()) ==
        Sentences{id + "before", id + "after", id + "before #2", id + "after #2"});
  CHECK(run.follow_ups().not_planned == kNoSentences);
}

TEST_CASE("a recovery's own files are told from those of operations, whose filter matches them") {
  Service service = with_repairs(true);
  service.seen.steps.emplace_back(sync_of("api")).point = "api.fsync(data/*).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  for (const std::int64_t rule : {0, 1}) {
    run.restart(rule, "api", 101 + 100 * rule);
    for (const char* path : {"/data/index", "/data/log"})
      run.file_call(103 + 100 * rule, "api", "fsync", path);
  }
  run.file_call(203, "api", "fsync", "/data/index", "", "restart-call", 1);  // out of their reach
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.fsync(";
  CHECK(ids_in(run.follow_ups()) == Sentences{id + "index).before", id + "log).before"});
}

TEST_CASE("a missed system call of a recovery is excused by a held one, also if it is usual") {
  Service service;
  service.seen.steps.emplace_back(sync_of("api")).point = "api.rename(state).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(101, "api", "rename", "/data/state");
  Cell missed = run.follow_ups().cells.at(0);
  missed.result.status = chaos::record::CellStatus::Unreachable;
  CHECK_FALSE(is_excused(planned.state, missed));
  planned.state.cells.emplace_back(missed).result.status = chaos::record::CellStatus::Exercised;
  CHECK(is_excused(planned.state, missed));
}

TEST_CASE("a kill at a procedure's system call does not stand for one in a recovery") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(101, "api", "rename", "/data/state");
  const CellPlan plan = run.follow_ups();
  for (Cell other : plan.cells) {
    other.result.id += " of a procedure";
    other.result.status = chaos::record::CellStatus::Exercised;
    other.rules.front().recover.reset();
    planned.state.cells.push_back(other);
  }
  CHECK(ids_in(run.follow_ups()) == ids_in(plan));
  Cell missed = plan.cells.at(0);
  missed.result.status = chaos::record::CellStatus::Unreachable;
  CHECK_FALSE(is_excused(planned.state, missed));
}

TEST_CASE("an operation's sync does not stand for one that only some starts make") {
  Service service;
  service.seen.steps.emplace_back(sync_of("api")).point = "api.fsync(db).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  run.restart(0, "api", 101);
  run.restart(1, "api", 201);
  run.file_call(103, "api", "fsync", "/data/db");
  run.file_call(201, "api", "fsync", "/data/db");
  const std::string id = "db.claim.answer.before/SIGKILL twice/api/api.fsync(db).before";
  const CellPlan plan = run.follow_ups();
  REQUIRE(ids_in(plan) == Sentences{id});
  planned.state.cells.push_back(plan.cells.front());
  planned.state.runs.back().cells.push_back(id);
  const bool is_early = GENERATE(false, true);
  run.restart(2, "api", 301);
  run.restart(3, "api", is_early ? 303 : 304);
  CHECK(run.untried_recoveries() == (is_early ? kNoSentences : Sentences{"api"}));
}

TEST_CASE("a kill in a recovery counts the repeated calls before its own") {
  Planned planned{with_repairs(true)};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(101, "api", "rename", "/data/old", "/data/state");
  run.file_call(101, "api", "rename", "/data/old", "/data/state", "restart-call", 3);
  run.file_call(101, "api", "rename", "/data/state", "/data/new");
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.rename(";
  CHECK(ids_in(run.follow_ups()) == Sentences{id + "old).before", id + "old).after",
                                              id + "state).before #5", id + "state).after #5"});
}

TEST_CASE("a recovery's later calls on one file get kills, once two recoveries have made them") {
  Service service = with_repairs(true);
  const bool is_usual = GENERATE(false, true);
  const std::int64_t after_s = GENERATE(0, 2);  // before the part is ready, or not
  CAPTURE(is_usual, after_s);
  if (is_usual) service.seen.steps.emplace_back(sync_of("api")).point = "api.fsync(db).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  for (const std::int64_t rule : {0, 1}) {
    run.restart(rule, "api", 101 + 100 * rule);
    for (const int repeats : {0, 1})
      run.file_call(101 + 100 * rule + after_s, "api", "fsync", "/db", "", "restart-call", repeats);
  }
  run.file_call(201 + after_s, "api", "fsync", "/db", "", "restart-call", 1);
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.fsync(db).before";
  const CellPlan plan = run.follow_ups();
  // Only one recovery made a third. If operations cannot bring it about, it is only named.
  Sentences expected{id, id + " #2"};
  const std::string longer = "db.claim.answer.before/SIGKILL twice/api/api.fsync(db).before";
  if (is_usual) expected.insert(expected.end(), {longer, longer + " #2", longer + " #3"});
  CHECK(ids_in(plan) == expected);
  CHECK(plan.not_planned.size() == (is_usual ? 0U : 1U));
}

TEST_CASE("a later recovery with one more pass gets a kill at each, since any may be a repair") {
  Service service;
  service.seen.steps.emplace_back(sync_of("api")).point = "api.fsync(db).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  run.restart(0, "api", 101);
  run.file_call(103, "api", "fsync", "/db");
  planned.add(run.follow_ups());
  REQUIRE(ids_in(run.follow_ups()) == kNoSentences);
  run.restart(1, "api", 201);
  for (const int repeats : {0, 1})
    run.file_call(203, "api", "fsync", "/db", "", "restart-call", repeats);
  const std::string id = "db.claim.answer.before/SIGKILL twice/api/api.fsync(db).before";
  const CellPlan plan = run.follow_ups();
  CHECK(ids_in(plan) == Sentences{id, id + " #2"});
  planned.add(plan);
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
}

TEST_CASE("a system call after three faults gets a fourth only if it is a usual one") {
  Service service;
  const bool is_usual = GENERATE(false, true), is_early = GENERATE(false, true);
  const bool has_replica = GENERATE(false, true);  // then only some operations make it
  CAPTURE(is_usual, is_early, has_replica);
  std::vector<Step>& usual = has_replica ? service.seen.background : service.seen.steps;
  if (is_usual) usual.emplace_back(sync_of("api")).point = "api.fsync(db).before";
  Planned planned{service};
  Cell& cell = planned.state.cells.at(cells_named(planned.state, {kKillAtPayment}).at(0));
  CellRule again = cell.rules.front();
  again.during_recovery = true;
  cell.rules.insert(cell.rules.end(), {again, again});
  const FollowedRun run(planned, {kKillAtPayment, kKillAtPayment});
  for (const std::int64_t turn : {0, 1}) {
    run.restart(3 * turn + 2, "api", 104 + 100 * turn);
    run.file_call((is_early ? 104 : 106) + 100 * turn, "api", "fsync", "/db");
  }
  const CellPlan plan = run.follow_ups();
  REQUIRE(plan.cells.size() == 1);
  CHECK(plan.cells.front().rules.size() == (is_usual ? 4U : 0U));  // a gap has none
  planned.add(plan);
}

TEST_CASE("an earlier pass that was tried only after another second fault gets its own cell") {
  Service service;
  service.seen.steps.emplace_back(sync_of("api")).point = "api.fsync(db).before";
  Planned planned{service};
  CellRules& rules =
      planned.state.cells.at(cells_named(planned.state, {kKillAtPayment}).at(0)).rules;
  rules.emplace_back(rules.front()).during_recovery = true;
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(1, "api", 104);
  run.file_call(106, "api", "fsync", "/db");
  Cell tried = run.follow_ups().cells.at(0);
  const bool differs = GENERATE(false, true);
  if (differs) tried.rules.at(1).trigger = CellTrigger{"db.claim.answer.before"};
  planned.state.cells.push_back(tried);
  run.file_call(106, "api", "fsync", "/db", "", "restart-call", 1);
  const CellPlan plan = run.follow_ups();
  Sentences expected{tried.result.id + " #2"};
  if (differs) expected.insert(expected.begin(), tried.result.id + " via node.pay.answer.before");
  CHECK(ids_in(plan) == expected);
  for (const Cell& cell : plan.cells) CHECK(label_defect(cell).empty());
  planned.add(plan);
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
}

TEST_CASE("a call gets another kill after the fault whose recovery had changed a stored file") {
  const bool is_waived = GENERATE(false, true);
  Planned planned{with_repairs(is_waived)};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const std::string change = GENERATE("removed", "emptied", "shortened", "overwritten");
  const std::string log = "/log-17";
  const auto recover = [&](std::int64_t rule, std::int64_t at_s, const Sentences& changed) {
    run.restart(rule, "api", at_s, "SIGKILL", "api.fsync(db).before");
    run.call_after(at_s, "fsync", "/db", {{change, changed}});
  };
  const auto hold_next = [&](const std::string& first) {
    const std::string id = first + "/SIGKILL twice/api/api.fsync(db).before";
    const CellPlan plan = run.follow_ups();
    REQUIRE(ids_in(plan) == Sentences{id});
    planned.state.cells.push_back(plan.cells.front());
    CHECK(ids_in(run.follow_ups()) == kNoSentences);
    planned.state.cells.back().result.status = chaos::record::CellStatus::Exercised;
    planned.state.runs.back().cells.push_back(id);
  };
  recover(0, 101, {});
  recover(1, 201, {"/a/log-17"});
  hold_next("node.pay.answer.before");
  const bool first_hits = GENERATE(false, true), second_hits = GENERATE(false, true);
  CAPTURE(is_waived, change, first_hits, second_hits);
  recover(2, 301, {(first_hits ? "/a" : "/a-copy") + log});
  recover(3, 303, {});
  if (!first_hits) {
    hold_next("db.claim.answer.before");
    recover(4, 401, second_hits ? Sentences{"/a" + log} : kNoSentences);
    recover(5, 403, {});
  }
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
  const bool is_met = first_hits || second_hits;
  if (is_met || (is_waived && change != "emptied"))
    CHECK(run.untried_recoveries() == (is_met ? kNoSentences : Sentences{"api"}));
  else
    CHECK(prevents_a_pass(run.finished().cells.back()));
}

TEST_CASE("a change is tried again at a further change, and after two faults unless it is waived") {
  const bool is_waived = GENERATE(false, true);
  Planned planned{with_repairs(is_waived)};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const std::string change = GENERATE("removed", "emptied");
  const auto recover = [&](std::int64_t rule, std::int64_t at_s, bool loses_backup) {
    run.restart(rule, "api", at_s, "SIGKILL", "api.fsync(db).before");
    run.call_after(at_s, "fsync", "/index",
                   {{change, loses_backup ? Sentences{"/backup"} : kNoSentences}});
    run.call_after(at_s, "fsync", "/db", {{"overwritten", {"/db"}}});
  };
  const bool needs_two = GENERATE(false, true);
  recover(0, 101, false);
  recover(1, 201, !needs_two);
  const std::string kill_at_db = "/SIGKILL twice/api/api.fsync(db).before";
  const Cell own = cell_of(run.follow_ups(), "node.pay.answer.before" + kill_at_db);
  const Cell at_index =
      cell_of(run.follow_ups(), "node.pay.answer.before/SIGKILL twice/api/api.fsync(index).before");
  for (const Cell& cell : {own, at_index})
    planned.state.cells.emplace_back(cell).result.status = chaos::record::CellStatus::Exercised;
  planned.state.runs.back().cells.push_back(own.result.id);
  recover(2, 301, false);
  recover(3, 303, needs_two);
  planned.state.runs.back().cells.push_back(at_index.result.id);
  run.restart(4, "api", 401);
  run.file_call(401, "api", "fsync", "/index");
  run.restart(5, "api", 403, "SIGKILL", "api.fsync(index).before");
  const Sentences added = ids_in(run.follow_ups());
  if (!needs_two) {
    CHECK(lists(added, "db.claim.answer.before" + kill_at_db));
  } else if (change == "emptied" || !is_waived) {
    const std::string third_kill = "node.pay.answer.before/SIGKILL+SIGKILL+SIGKILL/api/api.fsync";
    Sentences expected{third_kill + "(index).before"};
    if (!is_waived) expected.insert(expected.begin(), third_kill + "(db).before");
    CHECK(added == expected);
  } else {
    CHECK(added == kNoSentences);
    CHECK(run.untried_recoveries() == Sentences{"api"});
  }
}

TEST_CASE("a sync that only one start made gets a kill if it finds a stored file changed") {
  const bool is_waived = GENERATE(false, true);
  Planned planned{with_repairs(is_waived)};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const std::string change = GENERATE("removed", "emptied", "shortened", "overwritten");
  run.restart(0, "api", 101);
  run.call_after(101, "fsync", "/tmpqkzvxw", {{change, {"/log"}}});
  if (is_waived && change != "emptied") {
    CHECK(ids_in(run.follow_ups()) == kNoSentences);
    CHECK(run.untried_recoveries() == Sentences{"api"});
    return;
  }
  const Sentences one_kill{"node.pay.answer.before/SIGKILL twice/api/api.fsync.before"};
  CHECK(ids_in(run.follow_ups()) == one_kill);
  run.restart(1, "api", 201);  // another random name must not add another cell
  run.call_after(201, "fsync", "/tmpwxhrtb", {{change, {"/log"}}});
  CHECK(ids_in(run.follow_ups()) == one_kill);
  planned.add(run.follow_ups());
  const Exploration state = run.finished();  // by default, the two syncs are gaps too
  REQUIRE(state.cells.size() == planned.state.cells.size() + (is_waived ? 1 : 3));
  CHECK(prevents_a_pass(state.cells.back()));
}

TEST_CASE("a start's rare sync gets a kill without any change, unless the part is waived") {
  const bool is_waived = GENERATE(false, true);
  Planned planned{with_repairs(is_waived)};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(101, "api", "fsync", "/tmpqkzvxw");
  const Sentences one_kill{"node.pay.answer.before/SIGKILL twice/api/api.fsync.before"};
  CHECK(ids_in(run.follow_ups()) == (is_waived ? kNoSentences : one_kill));
  planned.add(run.follow_ups());
  CHECK(prevents_a_pass(run.finished().cells.back()) == !is_waived);  // no kill has met it
}

TEST_CASE("a start's rare sync of all files is not met by a kill at the sync of one") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment});
  const std::string killed_at = GENERATE("", "/data/tmpwxhrtb", "/data/tmp12345");
  run.restart(0, "api", 101);
  run.file_call(101, "api", "fsync", "");
  planned.add(run.follow_ups());
  run.restart(1, "api", 201);
  run.file_call(201, "api", "fsync", killed_at.c_str());
  run.restart(2, "api", 203, "SIGKILL", "api.fsync.before");
  CHECK(prevents_a_pass(run.finished().cells.back()) == !killed_at.empty());
}

TEST_CASE("a kill at another sync with the same number does not stand for a rare one") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const std::string killed_at = GENERATE("/data/tmpwxhrtb", "/data/tmp12345", "/data/db");
  const char* rare = GENERATE("/data/tmpzrhkmv", "/data/tmp67890");
  CAPTURE(killed_at, rare);
  run.restart(0, "api", 101);
  run.file_call(101, "api", "fsync", "/data/tmpqkzvxw");
  const std::string kill = "/SIGKILL twice/api/api.fsync.before";
  planned.add(run.follow_ups());
  REQUIRE(planned.state.cells.back().result.id == "node.pay.answer.before" + kill);
  run.restart(1, "api", 201);
  run.file_call(201, "api", "fsync", rare);
  run.restart(2, "api", 301);
  run.file_call(301, "api", "fsync", killed_at.c_str());
  run.restart(3, "api", 303, "SIGKILL", "api.fsync.before");
  const bool is_ordinary = killed_at == "/data/db";
  if (is_ordinary) run.file_call(303, "api", "fsync", "/data/db");
  CHECK(lists(ids_in(run.follow_ups()), "db.claim.answer.before" + kill) == is_ordinary);
  CHECK(prevents_a_pass(run.finished().cells.back()) == is_ordinary);
}

TEST_CASE("a random name stands for another in a numbered folder, and with digits in it") {
  const auto [seen, killed_at] =
      GENERATE(std::pair("/data-1/tmpqkzvxw", "/data-1/tmpwxhrtb"),
               std::pair("/data-1/tmpqkzvxw", "/data-1/tmp12345"),
               std::pair("/data/1f2e3d4c-abcd-41d4-a716-446655440000.tmp",
                         "/data/550e8400-e29b-41d4-a716-446655440001.tmp"));
  CAPTURE(seen, killed_at);
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(101, "api", "fsync", seen);
  planned.add(run.follow_ups());
  CHECK(prevents_a_pass(run.finished().cells.back()));
  run.restart(1, "api", 201);
  run.file_call(201, "api", "fsync", killed_at);
  run.restart(2, "api", 203, "SIGKILL", "api.fsync.before");
  CHECK(run.untried_recoveries() == Sentences{"api"});
}

TEST_CASE("a change at an operation's call is met at any pass, unless it leaves a file empty") {
  Service service;
  const bool is_usual = GENERATE(false, true);
  const std::string change = GENERATE("overwritten", "emptied");
  const bool is_killed = GENERATE(false, true);
  CAPTURE(is_usual, change, is_killed);
  if (is_usual) service.seen.steps.emplace_back(sync_of("api")).point = "api.fsync(wal).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  for (const std::int64_t rule : {0, 1}) {
    run.restart(rule, "api", 101 + 100 * rule);
    for (const int repeats : {0, 1})
      run.call_after(101 + 100 * rule, "fsync", "/wal", {{change, {"/wal"}}, {"repeats", repeats}});
  }
  planned.add(run.follow_ups());
  REQUIRE(planned.state.runs.back().cells.at(2).ends_with("api.fsync(wal).before"));
  if (is_killed) {
    run.restart(2, "api", 301);
    run.call_after(301, "fsync", "/wal", {{change, {"/wal"}}});
    run.restart(3, "api", 303, "SIGKILL", "api.fsync(wal).before");
  }
  const Exploration state = run.finished();
  const std::string kills = "kills at api.fsync(wal).before, pass 2, in a recovery that ";
  const Sentences ids = ids_in({state.cells, {}});
  const bool is_lenient = is_usual && change == "overwritten";
  CHECK(lists(ids, "(missing)/" + kills + "has " + change + " wal") == !(is_lenient && is_killed));
  CHECK(lists(ids, "(missing)/" + kills + "had earlier " + change + " wal") == !is_lenient);
  CHECK(state.untried_recoveries == (is_lenient && is_killed ? Sentences{"api"} : kNoSentences));
}

TEST_CASE("a removal beside an emptied file must be met at that pass of an operation's call") {
  Service service;
  service.seen.steps.emplace_back(sync_of("api")).point = "api.fsync(wal).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment});
  const std::string change = GENERATE("overwritten", "emptied");
  run.restart(0, "api", 101);
  run.call_after(101, "fsync", "/wal", json::object());
  run.call_after(101, "fsync", "/wal", {{change, {"/wal"}}, {"removed", {"/old"}}, {"repeats", 1}});
  planned.add(run.follow_ups());
  REQUIRE(planned.state.runs.back().cells.at(1).ends_with("api.fsync(wal).before"));
  run.restart(1, "api", 201);
  run.call_after(201, "fsync", "/wal", {{"removed", {"/old"}}});
  run.restart(2, "api", 203, "SIGKILL", "api.fsync(wal).before");
  CHECK(lists(ids_in({run.finished().cells, {}}),
              "(missing)/kills at api.fsync(wal).before, pass 2, in a recovery that has removed "
              "old") == (change == "emptied"));
}

TEST_CASE("the removal of a temporary file stands for that of another, but not of a lasting one") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const std::string lasting = GENERATE("", "removed twice", "synced twice", "observed");
  const bool is_lasting = !lasting.empty();
  if (lasting == "observed")
    planned.state.observation.steps.emplace_back(sync_of("api")).point = "api.fsync(log).before";
  CAPTURE(lasting);
  const std::string met = GENERATE("/data/tmpwxhrtb", "/data/tmp12345");
  const auto recover = [&](std::int64_t rule, std::int64_t at_s, const std::string& removed) {
    run.restart(rule, "api", at_s, "SIGKILL", "api.fsync(db).before");
    run.call_after(at_s, "fsync", "/db", {{"removed", {removed}}});
  };
  recover(0, 101, is_lasting ? "/data/log" : "/data/tmpqkzvxw");
  recover(1, 201, lasting == "removed twice" ? "/data/log" : "/data/tmpzrhkmv");
  if (lasting == "synced twice") {
    run.file_call(110, "api", "fsync", "/data/log");
    run.file_call(210, "api", "fsync", "/data/log");
  }
  planned.add(run.follow_ups());
  recover(2, 301, met);
  run.restart(3, "api", 303, "SIGKILL", "api.fsync(db).before");
  CHECK(prevents_a_pass(run.finished().cells.back()) == is_lasting);
}

TEST_CASE("a start's rare renames get kills that do not depend on the digits in their names") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  for (const char* path : {"/data/wal.1", "/data/wal.2"}) run.file_call(101, "api", "rename", path);
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.rename(wal.*).";
  CHECK(ids_in(run.follow_ups()) ==
        Sentences{id + "before", id + "after", id + "before #2", id + "after #2"});
}

TEST_CASE("a kill at a sync that is known by its number meets a change only during the start") {
  const bool is_waived = GENERATE(false, true);
  Planned planned{with_repairs(is_waived)};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const bool is_early = GENERATE(true, false);
  run.restart(0, "api", 101);
  run.call_after(101, "fsync", "/tmpqkzvxw", {{"emptied", {"/log"}}});
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.fsync.before";
  planned.state.cells.push_back(cell_of(run.follow_ups(), id));
  planned.state.runs.back().cells.push_back(id);
  run.restart(2, "api", 301);
  planned.state.observation.steps.emplace_back(sync_of("api")).point = "api.rename(db).before";
  run.file_call(301, "api", "rename", "/db");  // a usual call, so the start ends with the probe
  run.call_after(is_early ? 301 : 303, "fsync", "/tmpwxhrtb", {{"emptied", {"/log"}}});
  run.restart(3, "api", 305, "SIGKILL", "api.fsync.before");
  const auto is_gap = [](const Cell& one) { return one.rules.empty(); };
  CHECK(std::ranges::count_if(run.finished().cells, is_gap) == (is_early ? 0 : is_waived ? 1 : 2));
}

TEST_CASE("of the changes that no kill met, an emptied file is named first") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.call_after(103, "fsync", "/db",
                 {{"removed", {"/a", "/b", "/c", "/d", "/e"}}, {"emptied", {"/log"}}});
  const Sentences named = run.finished().not_planned;
  CHECK(std::ranges::count_if(named, [](const std::string& one) {
          return one.find("has emptied log") != std::string::npos;
        }) == 1);
}

TEST_CASE("a rename that leaves a stored file empty prevents a pass until a kill meets that") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.call_after(101, "rename", "/db", {{"leaves_subject", "emptied"}});
  planned.add(run.follow_ups());
  const Exploration state = run.finished();
  REQUIRE(state.cells.size() == planned.state.cells.size() + 1);
  CHECK(prevents_a_pass(state.cells.back()));
  CHECK(state.cells.back().result.fault ==
        "kills at api.rename(db).after in a recovery where that call has emptied db");
}

TEST_CASE("a change just before a call is not met by an earlier one, or by the call's own") {
  const char* change = GENERATE("just", "earlier", "by the rename");
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const auto recover = [&](std::int64_t rule, std::int64_t at_s, const std::string& when) {
    run.restart(rule, "api", at_s, "SIGKILL", "api.rename(log).after");
    json first = json::object(), second{{"removed", {"/backup"}}};
    if (when == "by the rename")
      second["leaves_subject"] = "emptied";
    else
      (when == "just" ? second : first)["emptied"] = Sentences{"/log"};
    run.call_after(at_s, "fsync", "/index", first);
    run.call_after(at_s, "rename", "/log", second);
  };
  recover(0, 101, "just");
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.rename(log).after";
  planned.state.cells.push_back(cell_of(run.follow_ups(), id));
  planned.state.runs.back().cells.push_back(id);
  recover(2, 301, change);
  run.restart(3, "api", 303, "SIGKILL", "api.rename(log).after");
  const auto is_its_gap = [](const Cell& one) {
    return one.rules.empty() && one.result.id.find("(log).after") != std::string::npos;
  };
  CHECK(std::ranges::count_if(run.finished().cells, is_its_gap) ==
        (change == std::string("just") ? 0 : 1));
}

TEST_CASE("a kill that met an emptied file stands for those with other numbers, which are named") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const std::string name = GENERATE("/wal.", "/shard");  // a digit in a word counts nothing
  const auto recover = [&](std::int64_t rule, std::int64_t at_s) {
    run.restart(rule, "api", at_s, "SIGKILL", "api.fsync(db).before");
    run.call_after(at_s, "fsync", "/db", {{"emptied", {name + std::to_string(8 + rule)}}});
  };
  recover(0, 101);
  recover(1, 201);
  planned.add(run.follow_ups());
  CHECK(prevents_a_pass(run.finished().cells.back()));
  recover(2, 301);
  recover(3, 303);
  if (name == "/wal.")
    CHECK(run.untried_recoveries() == Sentences{"api"});
  else
    CHECK(prevents_a_pass(run.finished().cells.back()));
}

TEST_CASE("cells of a procedure that differ only in an earlier call can get different ids") {
  std::set<std::string> ids;
  for (const char* after : {"db.insert.answer.before", "db.claim.answer.before"}) {
    CellRule kill{.kind = "SIGKILL", .target = {TargetKind::Part, "api"}};
    kill.trigger = CellTrigger{.point = "db.commit.answer.before", .after = after};
    const CellRule run{.kind = "procedure", .target = {TargetKind::Procedure, "reshare"}};
    Cell cell = labelled_cell("", kill.target, {run, kill});
    REQUIRE(cell.result.id == "(reshare) db.commit.answer.before/procedure+SIGKILL/api");
    add_inner_points_to_id(cell);
    CHECK(label_defect(cell).empty());
    ids.insert(cell.result.id);
  }
  CHECK(ids.size() == 2);
}

TEST_CASE("a part with more files than a run compares is named") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  const bool has_more = GENERATE(false, true);
  run.restart(0, "api", 101);
  run.call_after(110, "fsync", "/db", {{"files_left_out", has_more}});
  CHECK(run.untried_recoveries() == (has_more ? Sentences{"api"} : kNoSentences));
}

TEST_CASE(
    "too many changes that a start's kill has missed prevent a pass, unless they are waived") {
  const bool is_waived = GENERATE(false, true);
  const std::size_t files = GENERATE(32U, 33U);
  Planned planned{with_repairs(is_waived)};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  Sentences removed;
  for (std::size_t i = 0; i < files; ++i)
    removed.push_back({'/', static_cast<char>('g' + i / 10), static_cast<char>('g' + i % 10)});
  run.restart(0, "api", 101);
  run.call_after(101, "fsync", "/db", json::object());
  run.restart(1, "api", 201);
  run.call_after(201, "fsync", "/db", {{"removed", removed}});
  for (const char* first : {"node.pay", "db.claim"}) {  // only the second leads to the changes
    const CellPlan plan = run.follow_ups();
    REQUIRE(ids_in(plan) == Sentences{first + std::string(".answer.before/SIGKILL twice/api/") +
                                      "api.fsync(db).before"});
    planned.add(plan);
  }
  CHECK(std::ranges::count_if(run.follow_ups().cells, prevents_a_pass) ==
        (files == 33 && !is_waived ? 1 : 0));
}

TEST_CASE("only a part of the system can have its repairs waived") {
  const std::string text = kPayouts + std::string("    explore: {untested_repairs: [apo]}\n");
  const auto scope = chaos::experiment::explore_scope(Service(text.c_str()).file);
  REQUIRE_FALSE(scope.ok());
  CHECK(scope.error().message.find("explore/untested_repairs: 'apo'") != std::string::npos);
}

TEST_CASE("a change that no kill meets gets three cells on each side of a rename, and is named") {
  const bool is_waived = GENERATE(false, true);
  Planned planned{with_repairs(is_waived)};
  const FollowedRun run(planned,
                        {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender",
                         "db.insert.answer.before/SIGKILL/sender", "(any time)/SIGKILL/api"});
  for (std::int64_t rule = 0; rule < 4; ++rule) {
    run.restart(rule, "api", 101 + 100 * rule);
    run.call_after(101 + 100 * rule, "rename", "/data/db", {{"shortened", {"/data/log"}}});
  }
  for (const std::size_t expected : {2U, 2U, 2U, 0U}) {
    const CellPlan plan = run.follow_ups();
    CHECK(plan.cells.size() == expected);
    for (const Cell& cell : plan.cells)
      planned.state.cells.emplace_back(cell).result.status = chaos::record::CellStatus::Exercised;
  }
  const std::string kills =
      "kills at api.rename(db).after in a recovery that has shortened data/log";
  const Exploration state = run.finished();
  if (is_waived)
    CHECK(lists(state.not_planned, kills + ": the part was never killed in that state"));
  else
    CHECK(lists(ids_in({state.cells, {}}), "(missing)/" + kills));
}

TEST_CASE("an operation's sync does not stand for a repeat that only some starts make") {
  Service service;
  service.seen.steps.emplace_back(sync_of("api")).point = "api.fsync(db).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  for (const std::int64_t rule : {0, 1}) {
    run.restart(rule, "api", 101 + 100 * rule);
    run.file_call(101 + 100 * rule, "api", "fsync", "/db");
    run.file_call(rule == 0 ? 103 : 201, "api", "fsync", "/db", "", "restart-call", 1);
  }
  CHECK(ids_in(run.follow_ups()) ==
        Sentences{"node.pay.answer.before/SIGKILL twice/api/api.fsync(db).before",
                  "db.claim.answer.before/SIGKILL twice/api/api.fsync(db).before",
                  "db.claim.answer.before/SIGKILL twice/api/api.fsync(db).before #2"});
}

TEST_CASE("a waived part's repeat that only half of the starts make is named, and gets no cell") {
  Planned planned{with_repairs(true)};
  const FollowedRun run(planned,
                        {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender",
                         "db.insert.answer.before/SIGKILL/sender", "(any time)/SIGKILL/api"});
  for (std::int64_t rule = 0; rule < 4; ++rule) {
    run.restart(rule, "api", 101 + 100 * rule);
    run.file_call(101 + 100 * rule, "api", "fsync", "/db");
    if (rule % 2 == 1)
      run.file_call(101 + 100 * rule, "api", "fsync", "/db", "", "restart-call", 1);
  }
  const CellPlan plan = run.follow_ups();
  CHECK(plan.cells.size() == 1);
  CHECK(plan.not_planned.size() == 1);
}

TEST_CASE("only the first passes of a recovery's loop get kills, and the rest are named") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  for (const std::int64_t rule : {0, 1}) {
    run.restart(rule, "api", 101 + 100 * rule);
    for (const int repeats : {0, 1, 1, 1, 1, 1, 1, 1, 1})
      run.file_call(101 + 100 * rule, "api", "fsync", "/db", "", "restart-call", repeats);
  }
  const CellPlan plan = run.follow_ups();
  CHECK(plan.cells.size() == 8);
  Search(planned.state, planned.service.workload).add(plan);
  CHECK(run.untried_recoveries() == Sentences{"api"});
}

TEST_CASE("a run that could not record a recovery's calls cannot hold a cell") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment});
  const auto injection = [&] {
    RunOutcome outcome;
    outcome.cells.emplace_back().injection = InjectionStatus::Proven;
    REQUIRE(reject_if_not_intercepted(planned.scope, planned.service.workload, planned.state,
                                      run.folder / "runs/2", outcome)
                .ok());
    return outcome.cells.front().injection;
  };
  run.write("state/parts.ndjson", {{"record", "not-intercepted"}, {"t_us", 1}, {"part", "store"}});
  CHECK(injection() == InjectionStatus::Proven);  // its recovery gets no kills
  run.write("state/parts.ndjson", {{"record", "not-intercepted"}, {"t_us", 1}, {"part", "api"}});
  CHECK(injection() == InjectionStatus::NotTried);
  CHECK(run.untried_recoveries() == kNoSentences);
}

TEST_CASE("files of the same name in two lasting folders are different points of a recovery") {
  Planned planned{with_repairs(true)};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const bool is_random = GENERATE(false, true);
  for (const std::int64_t rule : {0, 1}) {
    const std::int64_t at_s = 101 + 100 * rule;
    run.restart(rule, "api", at_s);
    run.file_call(at_s, "api", "fsync", "/data/index/000005.ldb");
    if (rule == 1 && !is_random)
      run.file_call(at_s, "api", "fsync", "/data/index/000006.ldb", "", "restart-call", 2);
    run.file_call(at_s, "api", "fsync",
                  is_random && rule == 1 ? "/data/other/000007.ldb" : "/data/state/000007.ldb");
  }
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.fsync(";
  const Sentences ids = ids_in(run.follow_ups());
  CHECK(std::set(ids.begin(), ids.end()) ==
        std::set{id + "index/*.ldb).before",
                 id + (is_random ? "*.ldb).before #2" : "state/*.ldb).before")});
}

TEST_CASE("a pass must name the parts whose recovery has untried system calls") {
  Planned planned{with_repairs(true)};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  const std::string call = GENERATE("seldom", "repeated", "repeated when ready", "repeated later");
  CAPTURE(call);
  const bool is_named = call != "repeated later";  // after the recovery
  const std::int64_t at_s = call == "repeated" ? 101 : is_named ? 103 : 104;
  if (call == "seldom")
    run.file_call(101, "api", "fsync", "/data/log");
  else
    run.file_call(at_s, "api", "rename", "/data/log", "", "restart-call", 1);
  CHECK(run.follow_ups().not_planned.size() == (is_named ? 1U : 0U));
  CHECK(run.untried_recoveries() == (is_named ? Sentences{"api"} : kNoSentences));
}

TEST_CASE("a database's recovery gets no second kill") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment, "db.insert.answer.before/SIGKILL/receiver"});
  run.restart(1, "store", 201);
  run.file_call(201, "store", "rename", "/data/control");
  run.file_call(201, "store", "fsync", "/data/table", "", "restart-limit");
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
}

TEST_CASE("a database whose recovery gets no kills is named, but no member of a quorum") {
  const bool signs = GENERATE(false, true);
  const Planned planned{Service(signs ? kSigners : kPayouts)};
  const std::string caveat =
      "kills at the system calls of the recovery of store: no work of their own was observed";
  CHECK(lists(planned.state.not_planned, caveat) == !signs);
}

TEST_CASE("a rename to a name that a recovery has just moved away is the second pass") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(101, "api", "rename", "/data/old", "/data/state");
  run.file_call(101, "api", "rename", "/data/state", "/data/new");
  const json rules = rules_of(
      run.follow_ups(), "node.pay.answer.before/SIGKILL twice/api/api.rename(state).after #2");
  CHECK(rules.at(1).at("trigger").at("occurrence") == 2);
}

TEST_CASE("files whose names differ in a digit are different points, unless the digit advances") {
  Planned planned{with_repairs(true)};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  run.restart(0, "api", 101);
  run.restart(1, "api", 201);
  for (const char* path : {"/data/wal.1", "/data/wal.2"}) run.file_call(101, "api", "rename", path);
  CHECK(run.follow_ups().cells.empty());
  CHECK(run.follow_ups().not_planned.size() == 2);
  for (const char* path : {"/data/wal.2", "/data/wal.1"}) run.file_call(201, "api", "rename", path);
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.rename(wal.";
  CHECK(ids_in(run.follow_ups()) ==
        Sentences{id + "1).before", id + "1).after", id + "2).before", id + "2).after"});
  // Numbers that advance would not be reached again.
  run.restart(1, "api", 301);
  run.file_call(301, "api", "rename", "/data/wal.3");
  CHECK(ids_in(run.follow_ups()) ==
        Sentences{id + "*).before", id + "*).after", id + "*).before #2", id + "*).after #2"});
}

TEST_CASE("a waived part's rename after its start needs two recoveries, and none outside one") {
  Planned planned{with_repairs(true)};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender",
                                  "db.insert.answer.before/SIGKILL/sender"});
  for (std::int64_t rule = 0; rule < 3; ++rule) run.restart(rule, "api", 101 + 100 * rule);
  run.file_call(103, "api", "rename", "/data/log");
  const CellPlan once = run.follow_ups();
  CHECK(once.cells.empty());
  REQUIRE(once.not_planned.size() == 1);
  run.file_call(203, "api", "rename", "/data/log");
  const CellPlan twice = run.follow_ups();
  CHECK(twice.cells.size() == 2);
  run.file_call(310, "api", "rename", "/data/log");
  CHECK(run.follow_ups().cells.empty());
  Search search(planned.state, planned.service.workload);
  search.add(once);
  CHECK(lists(planned.state.not_planned, once.not_planned.front()));
  search.add(twice);
  CHECK(run.untried_recoveries() == kNoSentences);
  CHECK_FALSE(lists(planned.state.not_planned, once.not_planned.front()));
  CHECK(run.follow_ups().not_planned == kNoSentences);
}

TEST_CASE("an unusual call gets a kill for ten seconds after the part is ready, or is named") {
  const bool is_waived = GENERATE(false, true);
  Planned planned{with_usual_sync(is_waived)};
  const std::int64_t at_s = GENERATE(103, 112, 113);  // the first is before an operation succeeded
  CAPTURE(is_waived, at_s);
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(103, "api", "fsync", "/db");
  planned.add(run.follow_ups());
  run.file_call(at_s, "api", "fsync", "/index");
  const bool applies = !is_waived;
  const bool gets_kill = applies && at_s < 113;
  const Sentences kill{"node.pay.answer.before/SIGKILL twice/api/api.fsync(index).before"};
  CHECK(ids_in(run.follow_ups()) == (gets_kill ? kill : kNoSentences));
  planned.add(run.follow_ups());
  const bool is_named = at_s == (applies ? 113 : 103);
  CHECK(std::ranges::any_of(run.finished().not_planned, [](const std::string& one) {
          return one.starts_with("kills at api.fsync(index).before");
        }) == is_named);
  CHECK(run.untried_recoveries() == (is_named ? Sentences{"api"} : kNoSentences));
}

TEST_CASE("a start lasts until the first usual call, although the part was ready before") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(108, "api", "fsync", "/tmpqkzvxw");
  run.file_call(109, "api", "fsync", "/db");
  run.file_call(110, "api", "fsync", "/index");
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.fsync";
  CHECK(ids_in(run.follow_ups()) == Sentences{id + "(index).before", id + ".before"});
}

TEST_CASE("a kill in a later task does not stand for the same call of a rare start") {
  const bool is_observed = GENERATE(false, true);
  Service service = with_usual_sync();
  if (is_observed)
    service.seen.background.emplace_back(sync_of("api")).point = "api.rename(index).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const auto recover = [&](std::int64_t rule, std::int64_t after_s) {
    run.restart(rule, "api", 101 + 100 * rule);
    run.call_after(101 + 100 * rule + after_s, "rename", "/index",
                   is_observed ? json{{"overwritten", {"/log"}}} : json::object());
  };
  const std::string kill = "/SIGKILL twice/api/api.rename(index).before";
  recover(0, 6);
  const CellPlan of_task = run.follow_ups();
  recover(1, 0);
  CHECK(ids_in(run.follow_ups()).at(0) == "db.claim.answer.before" + kill);
  planned.add(of_task);  // as if an earlier run had seen only the task
  const std::int64_t after_s = GENERATE(2, 6);
  recover(2, after_s);
  run.restart(3, "api", 309, "SIGKILL", "api.rename(index).before");
  CHECK(lists(ids_in(run.follow_ups()), "db.claim.answer.before" + kill) == (after_s == 6));
}

TEST_CASE("the calls of a later procedure are not taken for a repair") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  const std::string other = GENERATE("procedure", "SIGKILL");
  run.restart(1, "store", 106, other.c_str());
  run.file_call(107, "api", "rename", "/share");
  CHECK(run.follow_ups().cells.size() == (other == "procedure" ? 0U : 2U));
  CHECK(run.untried_recoveries() == kNoSentences);
}

TEST_CASE("of a timer's calls, only the first series gets kills") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(104, "api", "fsync", "/db");
  for (const std::int64_t at_s : {105, 106, 108, 109})
    run.file_call(at_s, "api", "fsync", "/index", "", "restart-call", at_s > 105 ? 1 : 0);
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.fsync(index).before";
  CHECK(ids_in(run.follow_ups()) == Sentences{id, id + " #2"});
  planned.add(run.follow_ups());
  CHECK(run.untried_recoveries() == Sentences{"api"});
}

TEST_CASE("a change after the part is ready prevents a pass until a kill meets it") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  const std::string change = GENERATE("removed", "emptied", "shortened", "overwritten");
  const std::int64_t after_s = GENERATE(2, 9);
  const bool is_met = GENERATE(false, true);
  CAPTURE(change, after_s, is_met);
  run.restart(0, "api", 101);
  run.call_after(101 + after_s, "fsync", "/db", {{change, {"/log"}}});
  run.call_after(111, "fsync", "/db", {{change, {"/log"}}, {"repeats", 1}});  // no longer new
  REQUIRE(ids_in(run.follow_ups()) ==
          Sentences{"node.pay.answer.before/SIGKILL twice/api/api.fsync(db).before"});
  planned.add(run.follow_ups());
  run.restart(1, "api", 201);
  run.call_after(201 + after_s, "fsync", "/db",
                 {{change, is_met ? Sentences{"/log"} : kNoSentences}});
  run.restart(2, "api", 203 + after_s, "SIGKILL", "api.fsync(db).before");
  CHECK(std::ranges::any_of(run.finished().cells, prevents_a_pass) == !is_met);
}

TEST_CASE("a new change at a ninth call needs a kill, unless any operation may make it") {
  const std::string call = GENERATE("usual", "early", "unusual");
  const bool is_early = call == "early";
  const std::string synced = call == "unusual" ? "index" : "db";
  const std::string change = GENERATE("emptied", "shortened", "overwritten", "removed");
  CAPTURE(call, change);
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  const std::string path = "/" + synced, point = "api.fsync(" + synced + ").before";
  const auto repair = [&](std::int64_t rule) {
    const std::int64_t at_s = (is_early ? 102 : 105) + 100 * rule;
    run.restart(rule, "api", 101 + 100 * rule);
    if (synced != "db") run.file_call(at_s, "api", "fsync", "/db");
    for (const int repeats : {0, 1, 1, 1, 1, 1, 1, 1, 3})
      run.file_call(at_s, "api", "fsync", path.c_str(), "", "restart-call", repeats);
    run.call_after(at_s, "fsync", path.c_str(), {{change, {"/state"}}, {"repeats", 1}});
  };
  repair(0);
  const bool needs_kill = (change == "emptied" || call != "usual");
  const CellPlan plan = run.follow_ups();
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/" + point + " #12";
  REQUIRE(lists(ids_in(plan), id) == needs_kill);
  planned.add(plan);
  const std::string gap =
      "(missing)/kills at " + point + ", pass 12, in a recovery that has " + change + " state";
  REQUIRE(lists(ids_in({run.finished().cells, {}}), gap) == needs_kill);
  if (!needs_kill) {
    CHECK(run.untried_recoveries() == Sentences{"api"});
    return;
  }
  planned.state.runs.back().cells = {kKillAtPayment, id};
  repair(1);
  run.restart(2, "api", is_early ? 204 : 207, "SIGKILL", point.c_str());
  CHECK_FALSE(lists(ids_in({run.finished().cells, {}}), gap));
}

TEST_CASE("a change that got no kill at a ninth call needs one at the next call that finds it") {
  Service service = with_usual_sync();
  service.seen.steps.emplace_back(sync_of("api")).point = "api.fsync(log).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment});
  const bool lasts = GENERATE(false, true);
  run.restart(0, "api", 101);
  for (const int repeats : GENERATE(std::vector{0, 1, 1, 1, 1, 1, 1, 1}, std::vector{0, 9}))
    run.file_call(105, "api", "fsync", "/log", "", "restart-call", repeats);
  run.call_after(105, "fsync", "/log", {{"overwritten", {"/state"}}, {"repeats", 1}});
  run.call_after(105, "fsync", "/db", {{"overwritten", lasts ? Sentences{"/state"} : Sentences{}}});
  planned.add(run.follow_ups());
  CHECK(std::ranges::any_of(run.finished().cells, prevents_a_pass) == lasts);
}

TEST_CASE("a change in place to each of two similar files gets a kill, or is named") {
  const bool is_met = GENERATE(false, true);
  const std::string change = GENERATE("emptied", "shortened", "removed", "replaced");
  const std::string end = GENERATE("0", "0/state", "/state");
  const std::string first = "/shard-1" + end,
                    second = std::string(GENERATE("/shard-1", "/shard-2")) + end;
  CAPTURE(is_met, change, second);
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  if (change == "replaced") {
    for (const std::string& file : {first, second})
      run.file_call(50, "api", "rename", file.c_str(), "/new");
  }
  const auto repair = [&](std::int64_t rule, const Sentences& files) {
    run.restart(rule, "api", 101 + 100 * rule);
    int repeats = 0;
    for (const std::string& file : files)
      run.call_after(
          105 + 100 * rule, "fsync", "/db",
          {{change == "replaced" ? "shortened" : change, {file}}, {"repeats", repeats++}});
  };
  repair(0, {first, second});
  const bool differs = second != first && (change == "emptied" || change == "shortened");
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.fsync(db).before";
  REQUIRE(ids_in(run.follow_ups()) == (differs ? Sentences{id, id + " #2"} : Sentences{id}));
  planned.add(run.follow_ups());
  repair(1, {first});
  run.restart(2, "api", 207, "SIGKILL", "api.fsync(db).before");
  if (is_met && differs) {
    repair(3, {first, second});
    run.restart(4, "api", 407, "SIGKILL", "api.fsync(db).before");
  }
  CHECK(run.untried_recoveries() == (differs && !is_met ? Sentences{"api"} : kNoSentences));
  CHECK(std::ranges::any_of(run.finished().not_planned, [&second](const std::string& one) {
          return one.find(second.substr(1)) != std::string::npos;
        }) == (differs && !is_met));
}

TEST_CASE("a change to an unrelated file with the same pattern needs a kill of its own") {
  const auto [first, second] =
      GENERATE(table<std::string, std::string>({{"data/ledger_02.db", "data/nonce_01.db"},
                                                {"data/ed25519.db", "data/secp256k1.db"},
                                                {"a/data/x.db", "b/data/x.db"},
                                                {"ba/data/x.db", "a/data/x.db"}}));
  const std::string change = GENERATE("emptied", "shortened", "overwritten", "removed");
  const bool is_replaced = GENERATE(false, true);
  CAPTURE(first, change, is_replaced);
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  const Sentences both{"/srv/" + first, "/srv/" + second};
  for (const std::string& file : is_replaced ? both : kNoSentences)
    run.file_call(50, "api", "rename", file.c_str(), "/new");
  const auto repair = [&](std::int64_t rule, const Sentences& files) {
    run.restart(rule, "api", 101 + 100 * rule);
    int repeats = 0;
    for (const std::string& file : files)
      run.call_after(105 + 100 * rule, "fsync", "/db", {{change, {file}}, {"repeats", repeats++}});
  };
  repair(0, both);
  planned.add(run.follow_ups());
  repair(1, {both.front()});
  run.restart(2, "api", 207, "SIGKILL", "api.fsync(db).before");
  const Cell last = run.finished().cells.back();
  REQUIRE(prevents_a_pass(last));
  CHECK_THAT(last.result.id, Catch::Contains(change + " " + second.substr(0, 9)));
  repair(3, both);
  run.restart(4, "api", 407, "SIGKILL", "api.fsync(db).before");
  CHECK(run.untried_recoveries() == kNoSentences);
}

TEST_CASE("an earlier change to one file does not stand for one to an unrelated file") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const auto recover = [&](std::int64_t rule, const char* removed) {
    run.restart(rule, "api", 101 + 100 * rule);
    run.call_after(101 + 100 * rule, "fsync", "/index", {{"removed", {removed}}});
    run.call_after(101 + 100 * rule, "fsync", "/db", {{"overwritten", {"/db"}}});
  };
  for (const std::int64_t rule : {0, 1}) recover(rule, "/backup_01.db");
  planned.add(run.follow_ups());
  const std::string met = GENERATE("/backup_02.db", "/cache_02.db");
  recover(2, met.c_str());
  run.restart(3, "api", 303, "SIGKILL", "api.fsync(db).before");
  CHECK(lists(ids_in({run.finished().cells, {}}),
              "(missing)/kills at api.fsync(db).before in a recovery that had earlier removed "
              "backup_*.db") == (met == "/cache_02.db"));
}

TEST_CASE("a kill meets a change of another run, even if their data folders differ") {
  const auto run_with = [](const Sentences& paths, bool is_hit) {
    const FileChange change = FileNames({paths.begin(), paths.end()})
                                  .with_names({.file = changed_file(paths[0])}, paths[0], true);
    const Repair repair{"api", "api.fsync(db).before", 1, change, unnumbered_path(paths[0])};
    RunRepairs run{{{repair, {{}, change, KillPlace::OwnPass}}}, {}, {}};
    for (const std::string& path : paths) run.names[{"api", path}].calls = 2;
    if (is_hit) run.hit = {repair};
    return run;
  };
  const std::string killed = GENERATE("a", "b");
  const std::string shape =
      GENERATE("first has two", "second has two", "both have two", "same folder", "copy");
  CAPTURE(killed, shape);
  const std::string folder = shape == "same folder" ? "/1" : shape == "copy" ? "/2" : "/other";
  Sentences first{"/1/a/data/x.db", "/1/log"};
  Sentences second{folder + "/" + killed + "/data/x.db", folder + "/log"};
  if (shape == "first has two" || shape == "both have two") first.emplace_back("/1/b/data/x.db");
  if (shape == "second has two" || shape == "both have two")
    second.push_back(folder + "/c/data/x.db");
  AllRepairs all;
  all.add(run_with(first, false));
  const Repair seen = *all.seen().begin();
  if (shape == "copy") all.add(run_with(first, false));
  all.add(run_with(second, true));
  CHECK(all.is_hit(seen) == (killed == "a"));
  CHECK(all.lacks_kill(seen) == (killed == "b"));
}

TEST_CASE("a kill meets the changes to many random names, but not to a lasting one among them") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  const bool are_many = GENERATE(false, true), is_in_two_runs = GENERATE(false, true);
  const std::size_t files = kMostUnrelatedFiles + (are_many ? 1 : 0);
  CAPTURE(files, is_in_two_runs);
  const auto recover = [&run](std::int64_t turn, const std::string& path) {
    run.restart(0, "api", 101 + 100 * turn);
    run.call_after(105 + 100 * turn, "fsync", "/db", {{"overwritten", {path}}});
  };
  const auto name = [](std::int64_t n) {
    return "/orders/x7" + std::string(1, static_cast<char>('g' + n)) + "9.json";
  };
  const auto last = static_cast<std::int64_t>(files) - 1;
  for (std::int64_t turn = 0; turn <= last; ++turn) recover(turn, name(turn));
  planned.add(run.follow_ups());
  recover(last + 1, name(last));
  run.restart(2, "api", 207 + 100 * last, "SIGKILL", "api.fsync(db).before");
  const Result<RunRepairs> repairs =
      read_repairs(planned.scope, planned.service.workload, planned.state,
                   planned.state.runs.back(), run.folder / "runs/2");
  REQUIRE(repairs);
  AllRepairs all;
  all.add(*repairs);
  if (is_in_two_runs) all.add({{}, {}, {{{"api", name(0)}, NameUse{.calls = 1}}}});
  const auto lacking = static_cast<std::size_t>(
      std::ranges::count_if(all.seen(), [&all](const Repair& one) { return all.lacks_kill(one); }));
  const std::size_t lasting = is_in_two_runs ? 1 : 0;
  CHECK(lacking == (are_many ? lasting : files - 1));
}

TEST_CASE("a clean-up of many random names gets a limited number of kills") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  for (char letter = 'g'; letter <= 'z'; ++letter)
    run.call_after(
        101, "fsync", "/db",
        {{"removed", {std::string("/x7") + letter + "9"}}, {"repeats", letter == 'g' ? 0 : 1}});
  CHECK(run.follow_ups().cells.size() == kMostUnrelatedFiles + 1);
}

TEST_CASE("the kills at a temporary file do not depend on whether its name looks random") {
  const std::int64_t after_s = GENERATE(0, 4);
  const std::string end = GENERATE("", ".tmp");
  chaos::experiment::Prng prng(1);
  const auto temporary_name = [&] {  // as Python's tempfile makes them
    std::string name = "/data/tmp";
    for (int i = 0; i < 8; ++i) name += "abcdefghijklmnopqrstuvwxyz0123456789_"[prng.below(37)];
    return name + end;
  };
  const std::string point = after_s == 0 ? "api.fsync.before" : "api.rename(counter).before";
  const Planned start{with_usual_sync()};
  std::set<Sentences> plans;
  for (int attempt = 0; attempt < 20; ++attempt) {
    Planned planned = start;
    const FollowedRun run(planned, {kKillAtPayment});
    std::string left = temporary_name();
    const auto recover = [&](std::int64_t rule) {
      const std::int64_t at_s = 101 + 100 * rule + after_s;
      const std::string name = temporary_name();
      run.restart(rule, "api", 101 + 100 * rule);
      if (after_s > 0) run.file_call(at_s, "api", "fsync", "/db");
      run.call_after(at_s, "fsync", name.c_str(), {{"removed", {std::exchange(left, name)}}});
      run.file_call(at_s, "api", "rename", "/data/counter", name.c_str());
    };
    for (int i = 0; i < 3; ++i) recover(i);
    const CellPlan plan = run.follow_ups();
    plans.insert(ids_in(plan));
    planned.add(plan);
    const auto has_gap = [&] {
      return std::ranges::any_of(ids_in({run.finished().cells, {}}), [&](const std::string& id) {
        return id.starts_with("(missing)/kills at " + point);
      });
    };
    REQUIRE(has_gap());
    const Sentences& cells = planned.state.runs.back().cells;
    const auto cell = std::ranges::find_if(cells, [&](auto& id) { return id.ends_with(point); });
    REQUIRE(cell != cells.end());
    planned.state.runs.back().cells = {kKillAtPayment, *cell};
    recover(3);
    run.restart(2, "api", 403 + after_s, "SIGKILL", point.c_str());
    CAPTURE(attempt, point, ids_in({run.finished().cells, {}}).back());
    CHECK_FALSE(has_gap());
  }
  CHECK(plans.size() == 1);
}

TEST_CASE("a reused temporary file does not excuse a change to another file with its pattern") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  const std::string changed = GENERATE("/data/new_01", "/data/nonce_01");
  const bool is_removed = GENERATE(false, true);
  CAPTURE(changed, is_removed);
  run.restart(0, "api", 101);
  run.file_call(105, "api", "fsync", "/db");
  run.call_after(105, "fsync", "/data/new_01",
                 {{"shortened", is_removed ? kNoSentences : Sentences{changed}}});
  run.file_call(105, "api", "rename", "/index", "/data/new_01");
  run.call_after(105, "fsync", "/db",
                 {{"removed", is_removed ? Sentences{changed} : kNoSentences}, {"repeats", 1}});
  planned.add(run.follow_ups());
  CHECK(prevents_a_pass(run.finished().cells.back()) == (changed == "/data/nonce_01"));
}

TEST_CASE("a similar file that a kill has met does not take the cells of one that it missed") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const auto repair = [&run](std::int64_t rule, const char* file) {
    run.restart(rule, "api", 101 + 100 * rule);
    run.call_after(105 + 100 * rule, "fsync", "/db", {{"emptied", {file}}});
  };
  repair(0, "/shard-10");
  planned.add(run.follow_ups());
  repair(1, "/shard-11");
  repair(2, "/shard-10");
  run.restart(3, "api", 307, "SIGKILL", "api.fsync(db).before");
  CHECK(ids_in(run.follow_ups()) ==
        Sentences{"db.claim.answer.before/SIGKILL twice/api/api.fsync(db).before"});
}

TEST_CASE("the missed changes to files with ever new ids share three cells") {
  Planned planned{with_usual_sync()};
  Sentences kills;
  for (const Cell& cell : planned.state.cells) {
    if (cell.result.id.ends_with("/SIGKILL/sender")) kills.push_back(cell.result.id);
  }
  REQUIRE(kills.size() > 3);
  const FollowedRun run(planned, kills);
  for (std::int64_t rule = 0; rule < std::ssize(kills); ++rule) {
    run.restart(rule, "api", 101 + 100 * rule);
    run.call_after(105 + 100 * rule, "fsync", "/db",
                   {{"overwritten", {"/order-" + std::to_string(10 + rule)}}});
  }
  std::size_t cells = 0;
  for (std::size_t turn = 0; turn < kills.size(); ++turn) {
    const CellPlan plan = run.follow_ups();
    cells += plan.cells.size();
    planned.add(plan);
  }
  CHECK(cells == 3);
}

TEST_CASE("a waived part's start needs a kill at a ninth call only if that finds a file empty") {
  Planned planned{with_repairs(true)};
  const FollowedRun run(planned, {kKillAtPayment});
  const std::string change = GENERATE("emptied", "shortened");
  run.restart(0, "api", 101);
  for (const int repeats : {0, 1, 1, 1, 1, 1, 1, 1})
    run.file_call(101, "api", "fsync", "/db", "", "restart-call", repeats);
  run.call_after(101, "fsync", "/db", {{change, {"/state"}}, {"repeats", 1}});
  planned.add(run.follow_ups());
  CHECK(std::ranges::any_of(run.finished().cells, prevents_a_pass) == (change == "emptied"));
}

TEST_CASE("a kill meets a change to a file that differs only in a UUID") {
  Service service;
  service.seen.steps.emplace_back(sync_of("api")).point = "api.fsync(*.json).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const std::string end = GENERATE(".json", "/order.json");
  const std::string other_kind = GENERATE("", "lease-");
  CAPTURE(end, other_kind);
  const auto finish_order = [&](std::int64_t rule, const std::string& id) {
    const std::string path = "/orders/" + id + end;
    run.restart(rule, "api", 101 + 100 * rule);
    run.call_after(103 + 100 * rule, "fsync", path.c_str(), {{"overwritten", {path}}});
  };
  for (const std::int64_t rule : {0, 1}) finish_order(rule, "3f2504e0-beef-41d3-9a0c-0305e82c3301");
  const std::string point =
      end == ".json" ? "api.fsync(*-*-*-*-*.json).before" : "api.fsync(order.json).before";
  REQUIRE(ids_in(run.follow_ups()) ==
          Sentences{"node.pay.answer.before/SIGKILL twice/api/" + point});
  planned.add(run.follow_ups());
  finish_order(2, other_kind + "7C9E6679-7425-40DE-A4BC-E07FC1F90AE7");
  run.restart(3, "api", 305, "SIGKILL", point.c_str());
  planned.add(run.follow_ups());
  CHECK(std::ranges::any_of(run.finished().cells, prevents_a_pass) == !other_kind.empty());
}

TEST_CASE("a lasting name with a UUID stays usual") {
  Service service;
  const std::string call = GENERATE("fsync", "rename");
  service.seen.steps.emplace_back(sync_of("api")).point =
      "api." + call + "(*-beef-*-*-*.db).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(105, "api", call.c_str(), "/3f2504e0-beef-41d3-9a0c-0305e82c3301.db");
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
}

TEST_CASE("the point of a recovery keeps no word of a UUID") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(101, "api", "rename", "/3f2504e0-beef-41d3-9a0c-0305e82c3301.db");
  CHECK(ids_in(run.follow_ups()).at(0) ==
        "node.pay.answer.before/SIGKILL twice/api/api.rename(*-"
        "*-*-*-*.db).before");
}

TEST_CASE("only what a replica may have overwritten is met by a kill at another call") {
  Service service = with_usual_sync();
  service.seen.steps.push_back(sync_of("store"));
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment});
  const std::string change = GENERATE("shortened", "overwritten");
  const bool is_late = GENERATE(false, true), is_shared = GENERATE(false, true);
  CAPTURE(change, is_late, is_shared);
  run.file_call(50, "api", "fsync", "/shared");
  run.file_call(50, "store", "fsync", is_shared ? "/shared" : "/other/shared");
  run.restart(0, "api", 101);
  run.call_after(101, "rename", "/index", json::object());
  planned.add(run.follow_ups());
  run.call_after(is_late ? 103 : 102, "fsync", "/db", {{change, {"/shared"}}});
  planned.add(run.follow_ups());
  run.restart(1, "api", 201);
  run.call_after(201, "rename", "/index", {{change, {"/shared"}}});
  run.restart(2, "api", 203, "SIGKILL", "api.rename(index).before");
  const std::string gap =
      "(missing)/kills at api.fsync(db).before in a recovery that has " + change + " shared";
  CHECK(lists(ids_in({run.finished().cells, {}}), gap) == !(is_shared && change == "overwritten"));
}

TEST_CASE("a shared file does not excuse the overwriting of an unrelated one with its pattern") {
  Service service = with_usual_sync();
  service.seen.steps.push_back(sync_of("store"));
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment});
  const std::string changed = GENERATE("/ledger_02.db", "/nonce_01.db");
  for (const char* part : {"api", "store"}) run.file_call(50, part, "fsync", "/ledger_02.db");
  run.restart(0, "api", 101);
  run.call_after(101, "rename", "/index", json::object());
  planned.add(run.follow_ups());
  run.call_after(103, "fsync", "/db", {{"overwritten", {changed}}});
  planned.add(run.follow_ups());
  run.restart(1, "api", 201);
  run.call_after(201, "rename", "/index", {{"overwritten", {changed}}});
  run.restart(2, "api", 203, "SIGKILL", "api.rename(index).before");
  CHECK(lists(ids_in({run.finished().cells, {}}),
              "(missing)/kills at api.fsync(db).before in a recovery that has overwritten " +
                  changed.substr(1)) == (changed == "/nonce_01.db"));
}

TEST_CASE("the strictest run decides where a kill must meet a change") {
  const Repair seen{"api", "api.fsync(db).before", 2, {.file = "log"}};
  Repair hit = seen;
  hit.occurrence = 1;
  const KillPlace first = GENERATE(KillPlace::OwnPass, KillPlace::AnyPass);
  const KillPlace second = GENERATE(KillPlace::OwnPass, KillPlace::AnyPass);
  AllRepairs all;
  for (const KillPlace place : {first, second})
    all.add({{{seen, {{}, seen.change, place}}}, {hit}, {}});
  CHECK(all.lacks_kill(seen) == (first == KillPlace::OwnPass || second == KillPlace::OwnPass));
}

TEST_CASE("a late sync of a temporary file is tested at its rename, unless it finds damage") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  const std::string change = GENERATE("removed", "shortened");
  const std::string file = GENERATE("tmpwxhrtb", "db");
  const std::int64_t renamed_s = GENERATE(106, 107);
  CAPTURE(change, file, renamed_s);
  run.restart(0, "api", 101);
  for (const int repeats : {0, 1})
    run.file_call(104, "api", "fsync", "/db", "", "restart-call", repeats);
  run.call_after(105, "fsync", "/tmpqkzvxw", {{change, {"/" + file}}});
  run.file_call(renamed_s, "api", "rename", "/index", "/tmpqkzvxw");
  const CellPlan plan = run.follow_ups();
  const bool is_spared = change == "removed" && file != "db" && renamed_s == 106;
  CHECK(plan.cells.size() == (is_spared ? 2U : 3U));
  planned.add(plan);
  const std::string call = is_spared ? "rename(index)" : "fsync(tmpqkzvxw)";
  CHECK(lists(
      ids_in({run.finished().cells, {}}),
      "(missing)/kills at api." + call + ".before in a recovery that has " + change + " " + file));
}

TEST_CASE("a late sync of a random name needs no cell once a kill has hit it") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  const std::string signal = GENERATE("SIGKILL", "SIGSTOP");
  run.restart(0, "api", 101);
  run.file_call(104, "api", "fsync", "/db");
  run.file_call(105, "api", "fsync", "/data/tmpqkzvxw");
  run.restart(1, "api", 107, signal.c_str(), "api.fsync(data/*).before");
  CHECK(run.follow_ups().cells.size() == (signal == "SIGKILL" ? 0U : 1U));
}

TEST_CASE("a lasting name is unusual beside the random names of operations") {
  Service service;
  service.seen.steps.emplace_back(sync_of("api")).point = GENERATE(
      "api.fsync(data/*).before", "api.fsync(data/*.json).before", "api.fsync(*.json).before");
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  for (const std::int64_t rule : {0, 1}) {
    run.restart(rule, "api", 101 + 100 * rule);
    for (const char* path : {"/data/tmp12345.json", "/data/index.json"})
      run.file_call(105 + 100 * rule, "api", "fsync", path);
  }
  CHECK(ids_in(run.follow_ups()) ==
        Sentences{"node.pay.answer.before/SIGKILL twice/api/api.fsync(index.json).before"});
  planned.add(run.follow_ups());
  CHECK(run.untried_recoveries() == kNoSentences);
  run.file_call(250, "api", "fsync", "/data/index.json", "", "restart-call", 1);
  CHECK(run.untried_recoveries() == Sentences{"api"});
}

TEST_CASE("an unusual call keeps its own point, although its name is random") {
  Service service;
  service.seen.steps.emplace_back(sync_of("api")).point = "api.fsync(*.json).before";
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  for (const std::int64_t rule : {0, 1}) {
    run.restart(rule, "api", 101 + 100 * rule);
    run.file_call(105 + 100 * rule, "api", "fsync",
                  rule == 0 ? "/data/index-x7k9.json" : "/data/index-3pq4.json");
  }
  CHECK(ids_in(run.follow_ups()) ==
        Sentences{"node.pay.answer.before/SIGKILL twice/api/api.fsync(index-*.json).before"});
}

TEST_CASE("each file has its own series of late calls, and a repeated change there is named") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(104, "api", "fsync", "/db");
  run.call_after(105, "fsync", "/shard.1", {{"overwritten", {"/log"}}});
  run.call_after(108, "fsync", "/shard.2", {{"overwritten", {"/log"}}});
  const std::string id = "node.pay.answer.before/SIGKILL twice/api/api.fsync(shard.*).before";
  REQUIRE(ids_in(run.follow_ups()) == Sentences{id, id + " #2"});
  planned.add(run.follow_ups());
  run.restart(1, "api", 201);
  run.file_call(204, "api", "fsync", "/db");
  run.call_after(205, "fsync", "/shard.3", {{"overwritten", {"/log"}}});
  run.restart(2, "api", 207, "SIGKILL", "api.fsync(shard.*).before");
  CHECK(run.untried_recoveries() == Sentences{"api"});
}

TEST_CASE("a part whose calls were cut off before a late repair could show is named") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  const std::int64_t at_s = GENERATE(112, 113);
  const bool fails = GENERATE(false, true);
  run.restart(0, "api", 101);
  run.write("state/parts.ndjson", {{"record", "restart-limit"},
                                   {"t_us", 1},
                                   {"at_us", seconds(at_s).us},
                                   {"part", "api"},
                                   {"point", fails ? "rename" : "fsync"},
                                   {"subject", "/db"},
                                   {"fails", fails}});
  CHECK(run.untried_recoveries() == (at_s == 112 ? Sentences{"api"} : kNoSentences));
}

TEST_CASE("the reuse of a temporary file that a kill has left is not a late repair") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment});
  const std::string change = GENERATE("overwritten", "shortened", "emptied");
  const std::string how =
      GENERATE("reused", "often reused", "not renamed", "replaced", "synced twice", "early");
  CAPTURE(change, how);
  const std::int64_t at_s = how == "early" ? 102 : 105;
  run.restart(0, "api", 101);
  run.file_call(at_s, "api", "fsync", "/db");
  run.call_after(at_s, "fsync", "/index.tmp", {{change, {"/index.tmp"}}});
  run.file_call(at_s, "api", "rename", "/index", how == "not renamed" ? "/other" : "/index.tmp");
  run.call_after(at_s, "fsync", "/folder", {{"removed", {"/index.tmp"}}});
  if (how == "replaced") run.file_call(150, "api", "rename", "/index.tmp", "/new");
  if (how == "often reused")  // the second rename may come between the syncs
    run.file_call(150, "api", "rename", "/index", "/index.tmp", "restart-call", 2);
  for (int i = 0; i < 2 && (how == "synced twice" || how == "often reused"); ++i)
    run.file_call(150, "api", "fsync", "/index.tmp");
  planned.add(run.follow_ups());
  const auto lacks = [&run](const std::string& kind) {
    return std::ranges::any_of(run.finished().cells, [&kind](const Cell& cell) {
      return prevents_a_pass(cell) && cell.result.id.ends_with("has " + kind + " index.tmp");
    });
  };
  CHECK(lacks(change) == (!how.ends_with("reused") || change == "emptied"));
  CHECK(lacks("removed") == !how.ends_with("reused"));
}

TEST_CASE("a kill at the sync of a reused temporary file leaves no gap, whatever its point") {
  Planned planned{with_usual_sync()};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const bool is_at_sync = GENERATE(false, true);
  run.restart(0, "api", 101);
  run.file_call(105, "api", "fsync", "/index.tmp");
  run.restart(1, "api", 201);
  run.call_after(205, "fsync", "/index.tmp", {{"shortened", {"/index.tmp"}}});
  run.restart(2, "api", 207, "SIGKILL", is_at_sync ? "api.fsync.before" : "");
  planned.add(run.follow_ups());
  CHECK(std::ranges::any_of(run.finished().cells, prevents_a_pass) == !is_at_sync);
}

TEST_CASE("a kill meets the earlier changes of a start that lasts beyond the probe") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment, "db.claim.answer.before/SIGKILL/sender"});
  const auto recover = [&](std::int64_t rule) {
    run.restart(rule, "api", 101 + 100 * rule);
    run.call_after(105 + 100 * rule, "fsync", "/index", {{"removed", {"/backup"}}});
    run.call_after(105 + 100 * rule, "fsync", "/db", {{"overwritten", {"/db"}}});
  };
  recover(0);
  recover(1);
  planned.add(run.follow_ups());
  const std::string gap =
      "(missing)/kills at api.fsync(db).before in a recovery that had earlier removed backup";
  CHECK(lists(ids_in({run.finished().cells, {}}), gap));
  recover(2);
  run.restart(3, "api", 307, "SIGKILL", "api.fsync(db).before");
  CHECK_FALSE(lists(ids_in({run.finished().cells, {}}), gap));
}

TEST_CASE("the end of a pause is not a restart, and a new build has cells of its own") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment});
  const bool is_upgraded = GENERATE(false, true);
  if (is_upgraded) run.restart(0, "api", 51, "upgrade");
  run.restart(0, "api", 101, is_upgraded ? "SIGKILL" : "SIGSTOP");
  run.file_call(101, "api", "rename", "/data/state");
  CHECK(run.follow_ups().cells.empty());
}

TEST_CASE("a recovery with more system calls than are recorded prevents a pass") {
  Planned planned{Service()};
  const FollowedRun run(planned, {kKillAtPayment});
  run.restart(0, "api", 101);
  run.file_call(101, "api", "fsync", "/data/last", "", "restart-limit");
  CHECK(std::ranges::any_of(run.follow_ups().cells, prevents_a_pass));
}

TEST_CASE("a standby's tap gets cells after a failover, and prevents a pass without one") {
  std::string text = kPayouts + std::string("    explore: {standby_taps: [spare]}\n");
  text.insert(text.find("        db:"),
              "        spare: {listen: \"127.0.0.1:7\", to: \"127.0.0.1:6\"}\n");
  Planned planned{Service(text.c_str())};
  REQUIRE(std::ranges::none_of(planned.state.cells, prevents_a_pass));
  const FollowedRun run(planned, {kKillAtPayment});
  CHECK(ids_in(run.follow_ups()) == Sentences{"(missing)/tap spare"});
  Sentences waivers;
  waive_untapped(planned.service.file, planned.scope, waivers);
  CHECK(waivers == Sentences{"all-connections-tapped"});
  run.call(101, "spare", "update", "writes");
  const CellPlan plan = run.follow_ups();
  CHECK(ids_in(plan) ==
        Sentences{"node.pay.answer.before/SIGKILL twice/sender/spare.update.answer.before",
                  "node.pay.answer.before/SIGKILL+lose/sender/spare.update.answer.before"});
  planned.add(plan);
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
}

TEST_CASE("a member's idle tap is excused only by traffic at a tap of its family") {
  Topology topology;
  topology.taps = {{"to-a", "a:1", false, false, "members"},
                   {"to-b", "b:1", false, false, "members"},
                   {"to-spare", "c:1", false, true, "members"},
                   {"a-db", "db:2", false, false, "db:2"}};
  Observation seen;
  seen.steps.emplace_back().via = "to-a";
  Sentences idle;
  for (const ExploredTap& tap : idle_taps(topology, seen, {}, false)) idle.push_back(tap.name);
  CHECK(idle == Sentences{"to-spare", "a-db"});
  CHECK(unused_member_taps(topology, seen) == Sentences{"to-b"});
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

TEST_CASE("a call after two faults gets a third, and one after three prevents a pass") {
  Planned planned{Service()};
  std::string provoker = kHoldCell;
  for (const char* method : {"retry", "failover", "abandon"}) {
    const FollowedRun run(planned, {provoker});
    run.call(110, "node", method);
    const CellPlan plan = run.follow_ups();
    REQUIRE_FALSE(plan.cells.empty());
    CHECK(prevents_a_pass(plan.cells.front()) == (method == std::string("abandon")));
    provoker = plan.cells.front().result.id;
    planned.state.runs.pop_back();
    planned.add(plan);
  }
}

TEST_CASE("a provoked call that one cell missed is tried after another fault, which excuses it") {
  Planned planned{Service()};
  const std::string loss = "db.claim.answer.before/lose";
  const FollowedRun run(planned, {kHoldCell, loss});
  for (const int at_s : {103, 203}) run.call(at_s, "node", "retry");
  Search search(planned.state, planned.service.workload);
  const auto decide_new_cells = [&](chaos::record::CellStatus status) {
    const CellPlan plan = run.follow_ups();
    REQUIRE(plan.cells.size() == 2);
    search.add(plan);
    for (const std::size_t i : cells_named(planned.state, ids_in(plan))) {
      planned.state.cells[i].result.status = status;
      planned.state.cells[i].result.run_folder = "runs/1";
      planned.state.runs.front().cells.push_back(planned.state.cells[i].result.id);
    }
  };
  decide_new_cells(chaos::record::CellStatus::Unreachable);
  const auto verdict_once_closed = [&planned] {
    Exploration closed = planned.state;
    closed.runs.push_back({"runs/3", Purpose::Close, {}, "pass", "", 0, 0});
    return verdict_of(closed);
  };
  CHECK(verdict_once_closed() == chaos::judge::VerdictKind::Inconclusive);
  decide_new_cells(chaos::record::CellStatus::Exercised);
  CHECK(verdict_once_closed() == chaos::judge::VerdictKind::Pass);
}

TEST_CASE("a timer's call that a short fault missed is tried after a long fault of another kind") {
  Planned planned{Service()};
  const std::string first_loss = "db.claim.answer.before/lose";
  const std::string pause = "db.claim.answer.before/SIGSTOP/sender";
  const FollowedRun run(
      planned, {first_loss, "node.pay.request.before/lose", "node.pay.answer.before/lose", pause});
  for (const int at_s : {103, 203, 303, 403}) run.call(at_s, "db", "renew", "writes");
  const CellPlan guessed = run.follow_ups();
  REQUIRE_FALSE(guessed.cells.empty());
  CHECK(guessed.cells.front().result.id.starts_with(first_loss + "+"));
  Search(planned.state, planned.service.workload).add(guessed);
  for (const std::size_t i : cells_named(planned.state, ids_in(guessed)))
    planned.state.cells[i].result.status = chaos::record::CellStatus::Unreachable;
  const CellPlan again = run.follow_ups();
  REQUIRE(again.cells.size() == guessed.cells.size());
  for (const Cell& cell : again.cells) CHECK(cell.rules.front().kind == "SIGSTOP");
}

TEST_CASE("a provoked call that a kill alone missed is tried after the kill's second fault too") {
  Planned planned{Service()};
  const FollowedRun run(planned, {"node.pay.answer.before/SIGKILL+confirm/sender"});
  run.write("state/taps.ndjson", {{"record", "message"},
                                  {"t_us", seconds(103).us},
                                  {"tap", "node"},
                                  {"method", "gettransaction"},
                                  {"answer", true},
                                  {"operation_us", seconds(99).us}});
  for (const std::string faults : {"SIGKILL+lose", "SIGKILL+confirm+lose"}) {
    const CellPlan plan = run.follow_ups();
    REQUIRE(ids_in(plan) == Sentences{"node.pay.answer.before/" + faults +
                                      "/sender/node.gettransaction.answer.before"});
    Search(planned.state, planned.service.workload).add(plan);
    planned.state.cells.back().result.status = chaos::record::CellStatus::Unreachable;
  }
}

TEST_CASE("SIGTERM is sent at effects, at hand-overs and once to each part") {
  Service service;
  service.seen.steps.at(3).hand_over = true;
  Sentences stopped = ids_in(service.plan());
  std::erase_if(stopped,
                [](const std::string& id) { return id.find("/SIGTERM/") == std::string::npos; });
  CHECK(stopped == Sentences{"db.claim.answer.before/SIGTERM/sender",
                             "node.pay.request.before/SIGTERM/sender",
                             "node.pay.answer.before/SIGTERM/sender", "(any time)/SIGTERM/api",
                             "(any time)/SIGTERM/store"});
}

TEST_CASE("a system with a leader has cells for the leader and for a follower") {
  std::string text = kSigners;
  text.insert(text.find("      taps:"), "      leader: {command: [who-leads]}\n");
  const Planned planned{Service(text.c_str())};
  const json kill = rules_of(planned.service.plan(), "(any time)/SIGKILL/(follower)").at(0);
  CHECK(kill.at("target") == "follower");
  CHECK(rules_of(planned.service.plan(), "(any time)/SIGSTOP/(leader)").at(0).at("target") ==
        "leader");
}

TEST_CASE("the headline of a pass names what an approval or `parts` has left out") {
  Planned planned{Service()};
  planned.state.unapproved = {"SIGTERM"};
  planned.state.spared_parts = {"store"};
  std::erase_if(planned.state.cells,
                [](const Cell& cell) { return kind_of(cell.rules) == "SIGTERM"; });
  CHECK(planned.claims(planned.state).check_cells() == kNoSentences);
  CHECK_THAT(summary_of(planned.state),
             Catch::Contains("NOT APPROVED: SIGTERM") && Catch::Contains("NOT HIT: store"));
}

TEST_CASE("a killed member stays down for longer than the outage, however fast it must return") {
  const json kill = rules_of(Service(kSigners).plan(), "(any time)/SIGKILL/api").at(0);
  CHECK(kill.at("recover").at("after_ms") > 2000);
}

TEST_CASE("an exploration of payouts names what its file leaves unchecked") {
  CHECK(Service().workload.untested == "not checked: change, fees, deadlines, later retries");
  std::string text = kPayouts;
  text.insert(text.find("    workload:"), R"(        wallet: {name: payouts}
        max_fee_sat: 1000
        paid_within_s: 10
        status: {url: "http://127.0.0.1:5/{id}", paid: {/state: done}}
)");
  CHECK(Service(text.c_str()).workload.untested.empty());
}

TEST_CASE("a payout service may decline an observed order only if its file allows for that") {
  const auto declines_with = [](const std::string& percent) {
    std::string text = kPayouts;
    text.insert(text.find("    workload:"), "        success_percent: " + percent + "\n");
    return Service(text.c_str()).workload.declines_by_design;
  };
  CHECK_FALSE(Service().workload.declines_by_design);
  CHECK_FALSE(declines_with("100"));
  CHECK(declines_with("99"));
}

TEST_CASE("a threshold probe that was not requested is listed once as not covered") {
  const auto names_probe = [](const std::string& sentence) {
    return sentence.find("threshold-enforced") != std::string::npos;
  };
  const CellPlan plan = Service(kSigners).plan();
  CHECK(std::ranges::count_if(plan.not_planned, names_probe) == 1);
}

TEST_CASE("the threshold is probed with dead and with silent peers, or said to be untested") {
  using chaos::judge::Claim;
  const std::string radius = "    blast_radius: {signers: 2}\n";
  const Service service((kSigners + radius).c_str());
  const auto untested_after = [&service](const std::vector<Claim>& claims) {
    chaos::judge::Verdict verdict;
    verdict.claims = claims;
    std::string untested = service.workload.untested;
    for (const Cell& cell : service.plan().cells)
      update_untested(service.workload, cell, verdict, untested);
    return untested;
  };
  const std::string id = "threshold-of-every-member";
  const chaos::judge::Finding standby("threshold-members-untested",
                                      {{"members", std::vector<std::string>{"third"}}});
  CHECK(service.workload.untested == "threshold not tested");
  CHECK(untested_after({}) == "threshold not tested");
  CHECK(untested_after({Claim::waived(id, "faults", standby)}) == "threshold not tested for third");
  CHECK(untested_after({Claim::shown(id, 3)}).empty());
  const json rules = rules_of(service.plan(), "(any time)/threshold-enforced");
  REQUIRE(rules.size() == 2);
  CHECK(rules.at(0).at("signal") == "SIGKILL");
  CHECK(rules.at(1).at("signal") == "SIGSTOP");
  CHECK(rules.at(1).at("each_member") == true);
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

TEST_CASE("a workload that provides nothing is explored at its taps, system calls and parts") {
  Service service;
  service.workload = {};
  service.seen.steps.push_back(sync_of("api"));
  const CellPlan plan = service.plan();
  CHECK(std::ranges::none_of(plan.cells, prevents_a_pass));
  for (const char* id : {kKillAtPayment, "db.claim.request.before/lose",
                         "api.fsync.before/SIGKILL/sender", "(any time)/SIGSTOP/store"})
    CHECK_FALSE(cell_of(plan, id).sentence.empty());
  // The scope allows the faults of the chain, but they are in no table now.
  for (const Cell& cell : plan.cells) {
    for (const CellRule& rule : cell.rules) CHECK(rule.target.kind != TargetKind::Workload);
  }
}

TEST_CASE("a kind that a workload adds gets a cell at each of its sites") {
  Service service;
  const auto slow_answer = [](const PlanContext&, const Situation& at) {
    CellRule rule = at.aim;
    rule.parameters[kDelayMs] = 7;
    return std::optional(CellDraft{{rule}, 3});
  };
  service.workload.kinds = {{"delay", {Site::Answer}, slow_answer}};
  const Cell cell = cell_of(service.plan(), "db.claim.answer.before/delay");
  CHECK(cell.danger == 3);
  CHECK(cell.sentence == "Inject delay delay_ms=7 at db.claim.answer.before");
}

TEST_CASE("planned cells are read back from explore.json with the same rules and victims") {
  const Service service(GENERATE(as<const char*>(), kPayouts, kSigners));
  Exploration written;
  Search search(written, service.workload);
  search.add(service.plan());
  Cell first = cell_of(service.plan(), kKillAtPayment);
  first.result.victim_names = {"api"};
  search.add(service.second_faults(first, {step_of("node.find", StepKind::Answer)}));
  const Exploration read = parse_exploration(exploration_json(written), "explore.json").value();
  REQUIRE(read.cells.size() == written.cells.size());
  for (std::size_t i = 0; i < read.cells.size(); ++i) {
    CAPTURE(written.cells[i].result.id);
    CHECK(read.cells[i].rules == written.cells[i].rules);
    CHECK(read.cells[i].victim == written.cells[i].victim);
    CHECK(label_defect(read.cells[i]).empty());
  }
}

TEST_CASE("verify accepts the scope and the labels of every plan") {
  const std::string file = GENERATE(from_range(explored_files()));
  Service service(file.c_str());
  const std::uint64_t seed = GENERATE(range(1U, 25U, roulette::test::kSampleStep));
  CAPTURE(file, seed);
  service.seen = random_observation(seed, *service.file.system);
  const Planned planned(service);
  const std::string false_claims = joined(planned.claims(planned.state).check_cells(), "\n");
  CAPTURE(false_claims);
  CHECK(false_claims.empty());
}

TEST_CASE("the time after the cells of a payout run does not depend on the file's load") {
  Service service;
  service.file.workload.clients = 0;
  service.file.workload.rate_per_s = GENERATE(8.0, 0.1);
  CHECK(workload_cells(service.file).watch_s == Approx(10 + 10));  // the hold, and the watch
}

TEST_CASE("a pass says that no block was lost, unless the file requests that") {
  const auto untested = [](const std::string& more) {
    const Planned planned{Service((kPayouts + more).c_str())};
    return first_untested(planned.service.workload, planned.scope);
  };
  CHECK(untested("") == untested("    explore: {also: [orphan]}\n") + "; lost blocks not tested");
}

TEST_CASE("errors are planned at effects and commits, where the tap could give them") {
  Service service;
  const auto planned_errors = [&service] {
    Sentences out;
    for (const Cell& cell : service.plan().cells) {
      if (lists({"error-answer", "reject-broadcast"}, kind_of(cell.rules)))
        out.push_back(cell.result.id);
    }
    std::ranges::sort(out);
    return out;
  };
  CHECK(planned_errors() == kNoSentences);
  std::vector<Step>& steps = service.seen.steps;
  steps.at(3).errors =
      steps.at(5).errors = {"unavailable"};  // answers to the claim and the payment
  steps.at(4).errors = {"unavailable", "rejection"};
  steps.at(6).errors = {"abort"};
  CHECK(planned_errors() == Sentences{"db.update.request.before/error-answer",
                                      "node.pay.answer.before/error-answer",
                                      "node.pay.request.before/error-answer",
                                      "node.pay.request.before/reject-broadcast"});
  CHECK(parse_observation(observation_json(service.seen)).value() == service.seen);
  const Planned planned(service);
  CHECK(planned.claims(planned.state).check_cells() == kNoSentences);
  steps.at(2).irreversible = true;
  CHECK_FALSE(lists(planned_errors(), "node.pay.request.before/reject-broadcast"));
}

TEST_CASE("the id of an exploration fits no other file and no older version") {
  Exploration state;
  state.experiment_sha256 = std::string(64, 'a');
  state.id = "0123456789abcdef";
  CHECK(needs_bound_id(state));
  CHECK_FALSE(has_bound_id(state));
  state.id = bound_id(state.id, state);
  CHECK(has_bound_id(state));
  const auto check_id_does_not_fit = [&] {
    CHECK(needs_bound_id(state));
    CHECK_FALSE(has_bound_id(state));
  };
  SECTION("another file") {
    state.experiment_sha256.back() = 'b';
    check_id_does_not_fit();
  }
  SECTION("an older version") {
    state.version = GENERATE(1U, 2U);
    state.older.emplace();
    check_id_does_not_fit();
  }
}

TEST_CASE("a tap that the observation could not see prevents a pass") {
  Service service;
  std::erase_if(service.seen.steps, [](const Step& step) { return step.via == "db"; });
  const Planned planned(service);
  CHECK(prevents_a_pass(cell_of(service.plan(), "(missing)/tap db")));
  CHECK(verdict_of(planned.state) == chaos::judge::VerdictKind::Inconclusive);
}

TEST_CASE("a tap without operations allows a pass only if it is listed and a procedure uses it") {
  const bool is_listed = GENERATE(false, true);
  std::string text = kPayouts;
  if (is_listed) text += "    explore: {procedure_taps: [db]}\n";
  text.insert(text.find("      taps:"),
              "      procedures: {rotate: {command: [rotate], repeatable: true}}\n");
  Service service(text.c_str());
  std::erase_if(service.seen.steps, [](const Step& step) { return step.via == "db"; });
  Planned planned(service);
  const CellPlan first =
      SourcedCells(service.file, planned.scope, service.workload, service.seen).first();
  REQUIRE(first.cells.size() == 1);
  planned.add(first);
  // The service may bypass a tap that the file does not list, whatever the procedure does.
  CHECK((verdict_of(planned.state) == chaos::judge::VerdictKind::Pass) == is_listed);
  const auto has_gap_after_procedure = [&] {
    RunEntry run = planned.state.runs.front();
    run.cells = {first.cells.front().result.id};
    const runtime::test::TemporaryFolder empty;
    const CellPlan more = plan_after_run(service.file, planned.scope, service.workload,
                                         planned.state, empty.path(), run);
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

TEST_CASE("only a tap of the file can be listed as one for procedures") {
  const Service service((std::string(kPayouts) + "    explore: {procedure_taps: [bd]}\n").c_str());
  const auto scope = chaos::experiment::explore_scope(service.file);
  REQUIRE_FALSE(scope.ok());
  CHECK_THAT(scope.error().message, Catch::Contains("'bd' is not one of"));
}

TEST_CASE("a hand-over whose sender is not a part prevents a pass") {
  Service service;
  Step& claim = service.seen.steps.at(3);
  claim.senders.clear();
  CHECK(verdict_of(Planned(service).state) == chaos::judge::VerdictKind::Pass);
  claim.hand_over = true;
  const Planned planned(service);
  CHECK(verdict_of(planned.state) == chaos::judge::VerdictKind::Inconclusive);
  CHECK(planned.claims(planned.state).check_cells() == kNoSentences);
}

TEST_CASE("a probe without evidence is a lasting doubt only if its cause is one") {
  using chaos::judge::Finding;
  const Service service(kSigners);
  const auto lasts = [&](const char* cause, bool stopped) {
    chaos::judge::Verdict verdict;
    verdict.verdict = chaos::judge::VerdictKind::Inconclusive;
    std::vector<Finding>& doubts = verdict.findings.inconclusive;
    doubts = {Finding("probe-without-evidence").because(Finding(cause))};
    if (stopped) doubts.push_back({"interrupted", {{"why", "any words"}, {"by", "signal"}}});
    return lasting_doubt(service.workload, verdict) != nullptr;
  };
  CHECK_FALSE(lasts("nothing-fresh-reached-signer", false));
  CHECK_FALSE(lasts("probe-shorter-than-signing", false));
  CHECK(lasts("refusal-without-control", false));
  CHECK_FALSE(lasts("refusal-without-control", true));
}

TEST_CASE("to remove the cell that stands for a lasting doubt gives no pass") {
  Planned planned{Service()};
  chaos::judge::Verdict verdict;
  verdict.verdict = chaos::judge::VerdictKind::Inconclusive;
  verdict.findings.inconclusive = {chaos::judge::Finding("watch-too-short")};
  CHECK(planned.claims(planned.state).check_doubts(1, verdict).empty());
  verdict.findings.inconclusive.emplace_back("nothing-paid");
  const std::string doubt = "run 2 left a doubt that no other run can remove: nothing-paid";
  CHECK(planned.claims(planned.state).check_doubts(1, verdict) ==
        Sentences{"it says pass, but " + doubt});
  SECTION("with that cell, the doubt is listed") {
    planned.add({{gap_cell("runs/2", "")}, {}});
    chaos::evidence::Claims claims = planned.claims(planned.state);
    CHECK(claims.check_doubts(1, verdict).empty());
    CHECK(claims.caveats().not_covered == Sentences{doubt});
  }
  SECTION("an older one is authentic, but its pass is not confirmed") {
    planned.state.older = OlderFormat{true};
    chaos::evidence::Claims claims = planned.claims(planned.state);
    CHECK(claims.check_doubts(1, verdict).empty());
    CHECK(claims.caveats().against_pass == Sentences{doubt});
  }
  SECTION("later runs make up only for one that the operator stopped") {
    const auto [why, by_operator] = GENERATE(
        table<std::string, bool>({{"interrupted by a signal", true},
                                  {"the lever was engaged: an incident", true},
                                  {"the plan has expired", true},
                                  {"the approved minutes of the exploration are used up", true},
                                  {"stopped early: the node is gone", false}}));
    verdict.findings.inconclusive.push_back({"interrupted", {{"why", why}}});
    chaos::evidence::Claims claims = planned.claims(planned.state);
    CHECK(claims.check_doubts(1, verdict).empty());
    CHECK(claims.caveats().against_pass.empty() == by_operator);
  }
  SECTION("the operator's stop excuses only the doubts that it can cause") {
    using chaos::judge::Finding;
    std::vector<Finding>& doubts = verdict.findings.inconclusive;
    doubts.push_back({"interrupted", {{"why", "any words"}, {"by", "signal"}}});
    doubts.push_back({"run-problem", {{"problem", "a part is down"}, {"after_stop", 1}}});
    CHECK(planned.claims(planned.state).check_doubts(1, verdict).empty());
    doubts.push_back(GENERATE(Finding("paid-after-refusal"), Finding("run-problem")));
    CHECK(planned.claims(planned.state).check_doubts(1, verdict).size() == 1);
    verdict.older = {4, verdict.verdict, verdict.verdict};
    chaos::evidence::Claims claims = planned.claims(planned.state);
    CHECK(claims.check_doubts(1, verdict).empty());
    CHECK(claims.caveats().against_pass.size() == 1);
  }
  SECTION("the operator's stop does not excuse an order that was overdue by then") {
    std::vector<chaos::judge::Finding>& doubts = verdict.findings.inconclusive;
    doubts.push_back({"interrupted", {{"why", "any words"}, {"by", "signal"}}});
    doubts.push_back({"unpaid-before-deadline", {{"order", "a"}}});
    CHECK(planned.claims(planned.state).check_doubts(1, verdict).empty());
    doubts.back().arguments[chaos::judge::kOverdueArgument] = std::int64_t{1};
    CHECK(planned.claims(planned.state).check_doubts(1, verdict).size() == 1);
  }
  SECTION("a doubt counts although only its claim has it") {
    verdict.findings.inconclusive.pop_back();
    verdict.claims = {chaos::judge::Claim::open("records-complete", {"record-of-no-process"})};
    CHECK(planned.claims(planned.state).check_doubts(1, verdict).size() == 1);
  }
  SECTION("the code of who stopped it counts, whatever the sentence says") {
    const auto [by, by_operator] =
        GENERATE(table<std::string, bool>({{"rule", false}, {"workload", false}, {"lever", true}}));
    const char* why = by_operator ? "any words" : "interrupted by a signal";
    verdict.findings.inconclusive.push_back({"interrupted", {{"why", why}, {"by", by}}});
    chaos::evidence::Claims claims = planned.claims(planned.state);
    CHECK(claims.check_doubts(1, verdict).empty());
    CHECK(claims.caveats().against_pass.empty() == by_operator);
  }
}

TEST_CASE("an older pass is not confirmed if a cell has not held, or a run hides a violation") {
  using chaos::judge::VerdictKind;
  Planned planned{Service()};
  planned.state.older = OlderFormat{true};
  const std::string how = GENERATE("honest", "untried cell", "violation");
  CAPTURE(how);
  if (how == "untried cell")
    planned.state.cells[0].result.status = chaos::record::CellStatus::NotRun;
  chaos::judge::Verdict verdict;
  verdict.verdict = how == "violation" ? VerdictKind::Fail : VerdictKind::Pass;
  verdict.older = {4, VerdictKind::Pass, verdict.verdict};
  verdict.reasons = {"an order was paid twice"};
  chaos::evidence::Claims claims = planned.claims(planned.state);
  CHECK(claims.check_cells() == kNoSentences);
  CHECK(claims.check_doubts(0, verdict) == kNoSentences);
  CHECK(claims.caveats().against_pass.empty() == (how == "honest"));
}

TEST_CASE("verify requires a closing run that restarts each part which keeps running") {
  std::string file = kPayouts;
  const std::string started = "{command: [payout-api]}";
  file.replace(file.find(started), started.size(), "{pid_file: a, executable: b}");
  Planned planned{Service(file.c_str())};
  RunEntry& closing = planned.state.runs.back();
  CHECK(planned.claims(planned.state).check_closing(closing, {}, 60).size() == 1);
  closing.cells = {"(any time)/SIGTERM/api"};
  CHECK(planned.claims(planned.state).check_closing(closing, {0}, 60) == kNoSentences);
  CHECK(planned.claims(planned.state).check_closing(closing, {}, 60).size() == 1);
  planned.state.cells.front().result.run_folder = closing.folder;
  CHECK(planned.claims(planned.state).check_closing(closing, {0}, 60).size() == 1);
}

TEST_CASE("verify requires a closing run without faults to outlast the service's polls") {
  Planned planned{Service()};
  planned.state.observation.longest_gap_ms = 30'000;
  const RunEntry& closing = planned.state.runs.back();
  CHECK(planned.claims(planned.state).check_closing(closing, {}, 60) == kNoSentences);
  CHECK(planned.claims(planned.state).check_closing(closing, {}, 59).size() == 1);
}

TEST_CASE("verify refuses a pass with other waivers than those of its runs") {
  Planned planned{Service()};
  planned.state.untested = first_untested(planned.service.workload, planned.scope);
  CHECK(planned.claims(planned.state).check_untested() == kNoSentences);
  planned.state.waivers = {"starvation-ruled-out"};
  CHECK(planned.claims(planned.state).check_untested().size() == 1);
}

TEST_CASE("a change to a program that is found on the PATH is noticed") {
  const runtime::test::TemporaryFolder folder;
  const Service service;
  const auto digest_with = [&](const char* text) {
    std::ofstream(folder / "payout-api") << text;
    std::filesystem::permissions(folder / "payout-api", std::filesystem::perms::owner_all);
    return programs_digest(*service.file.system);
  };
  const std::string path = runtime::environment_value("PATH").value();
  REQUIRE(::setenv("PATH", folder.path().c_str(), 1) == 0);
  CHECK(digest_with("correct") == digest_with("correct"));
  CHECK(digest_with("correct") != digest_with("pays twice"));
  REQUIRE(::setenv("PATH", path.c_str(), 1) == 0);
}
