// The cells that an exploration must plan. Without any one of them, a service with a bug passes.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/experiment/footprint.h"
#include "chaos/experiment/prng.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/checked_cells.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/explore/trial_file.h"
#include "common/base/strings.h"
#include "tests/sanitized.h"
#include "tests/unit/planned_exploration.h"

namespace roulette::chaos::explore::test {
namespace {

std::vector<std::string> explored_files() {
  return {kPayouts, on_host(kPayouts, false), on_host(kPayouts, true), kSigners,
          on_host(kSigners, false)};
}

// Any steps in any order, and so some that no system has.
Observation random_observation(std::uint64_t seed, const experiment::SystemPlan& system) {
  experiment::Prng prng(seed);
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
      const auto is_remote_caller = [&step](const experiment::PartPlan& part) {
        return part.name == step.via && part.is_remote();
      };
      if (std::ranges::none_of(system.parts, is_remote_caller))
        (in_background ? out.background : out.steps).push_back(step);
    }
  }
  return out;
}

std::vector<Cell> cells_in(const CellPlan& plan, Tier tier) {
  std::vector<Cell> out = plan.cells;
  std::erase_if(out, [tier](const Cell& cell) { return cell.tier != tier; });
  return out;
}

}  // namespace

TEST_CASE("each cell of a plan has its tier, and none belongs to the search") {
  const CellPlan plan = Service().plan();
  CHECK(cell_of(plan, kKillAtPayment).tier == Tier::Rounds);
  CHECK(cell_of(plan, kLostClaim).tier == Tier::Messages);
  CHECK(cell_of(plan, "node.pay.answer.before/connection-reset").tier == Tier::Absences);
  CHECK(cells_in(plan, Tier::Search).empty());
  const Sentences extending{"node.pay.request.before/SIGKILL/sender", kKillAtPayment};
  for (const Cell& cell : plan.cells) CHECK(cell.extends_plan == lists(extending, cell.result.id));
}

TEST_CASE("each part is dead, and silent, for longer than every timer") {
  const auto [text, ms] = GENERATE(table<std::string, std::uint64_t>(
      {{kPayouts, 65'000},
       {kSigners, 35'000},
       {kPayouts + std::string("    explore: {absence_ms: 90000}\n"), 90'000}}));
  const Service service(text);
  const std::vector<Cell> absences = cells_in(service.plan(), Tier::Absences);
  for (const experiment::PartPlan& part : service.file.system->parts) {
    for (const std::string signal : {"SIGKILL", "SIGSTOP"}) {
      CAPTURE(text, part.name, signal);
      const auto found = std::ranges::find_if(absences, [&](const Cell& cell) {
        return cell.rules.front().kind == signal && cell.victim.name == part.name;
      });
      REQUIRE(found != absences.end());
      CHECK(duration_ms(found->rules.front()) == ms);
      CHECK(found->rules.front().trigger.has_value());
      CHECK(found->rules.back().member == (service.workload.quorum ? part.name : ""));
    }
  }
}

TEST_CASE("each member is killed at each message that it sends or gets") {
  Service service(kSigners);
  for (Step& step : service.seen.steps) {
    if (step.via == "db") step.senders = {"api", "third"};
  }
  const CellPlan plan = service.plan();
  for (const Step& step : service.seen.steps) {
    for (const Sentences& parties : {step.senders, step.receivers}) {
      for (const std::string& member : parties) {
        const Cell cell = cell_of(plan, step.point + "/SIGKILL/" + member);
        CHECK(cell.tier == Tier::Rounds);
        CHECK(hits(cell.rules.front(), {TargetKind::Part, member}));
        CHECK(duration_ms(cell.rules.front()) > 2000);  // the outage that the file allows
      }
    }
  }
}

TEST_CASE("a member is absent from its share on, although a health check follows that") {
  Service service(kSigners);
  service.seen.steps.at(3).irreversible = true;  // the answer of `store` to db.claim
  const json rules = rules_of(service.plan(), "db.claim.answer.before/SIGSTOP/store/35000ms");
  CHECK(rules.at(0).at("trigger").at("point") == "db.claim.answer.before");
}

TEST_CASE("a member that only some operations use is cut off at its tap, and then needed") {
  Service service(kSigners);
  for (Step& step : service.seen.steps) step.some_operations = step.via == "db";
  const auto cuts_tap = [](const Cell& cell) {
    return !cell.rules.empty() && cell.rules.front().kind == "partition" &&
           cell.rules.front().target.name == "db" && cell.rules.back().member == "store";
  };
  CHECK(std::ranges::count_if(service.plan().cells, cuts_tap) == 1);
}

TEST_CASE("one answer is lost many times, and less often in a slow service") {
  const auto [effect_ms, times] =
      GENERATE(table<std::uint32_t, std::size_t>({{50, 30}, {100'000, 5}}));
  Service service;
  service.seen.steps.at(4).at_ms = service.seen.steps.at(5).at_ms = effect_ms;
  const std::vector<Cell> wear = cells_in(service.plan(), Tier::Wear);
  REQUIRE(wear.size() == 1);
  CHECK(wear[0].result.id == formatted("db.insert.answer.before/lose %zu times", times));
  CHECK(wear[0].rules == CellRules(times, wear[0].rules.front()));
}

TEST_CASE("the closing cells restart each part with work of its own, and then need each member") {
  const auto closing_of = [](const std::string& text) {
    Sentences out;
    for (const Cell& cell : cells_in(Service(text).plan(), Tier::Closing)) {
      REQUIRE(cell.rules.size() == 1);  // a trial's file counts them as faults
      out.push_back(cell.rules[0].kind + " " + cell.victim.name);
    }
    return out;
  };
  CHECK(closing_of(kPayouts) == Sentences{"SIGKILL api"});
  CHECK(closing_of(kPayouts + std::string("    explore: {skip: [SIGKILL]}\n")) ==
        Sentences{"SIGTERM api"});
  CHECK(closing_of(kSigners) ==
        Sentences{"SIGKILL api", "SIGKILL store", "SIGKILL third", "member-rejoins "});
}

TEST_CASE("every plan has distinct ids, and verify accepts its scope and its labels") {
  const std::string file = GENERATE(from_range(explored_files()));
  Service service(file);
  const std::uint64_t seed = GENERATE(range(0U, 25U, roulette::test::kSampleStep));
  CAPTURE(file, seed);
  if (seed > 0) service.seen = random_observation(seed, *service.file.system);
  std::set<std::string> ids;
  Sentences repeated;
  for (const Cell& cell : service.plan().cells) {
    if (!ids.insert(cell.result.id).second && !cell.rules.empty())
      repeated.push_back(cell.result.id);
  }
  CHECK(repeated == kNoSentences);
  CHECK(Planned(service).claims().check_cells() == kNoSentences);
}

TEST_CASE("the approval of an exploration covers each cell, with its kinds and its length") {
  const std::string text = GENERATE(from_range(explored_files()));
  const std::string scope =
      GENERATE("{}", "{pause_ms: 500, absence_ms: 1000}", "{skip: [SIGKILL]}");
  CAPTURE(text, scope);
  Planned planned{Service(text + "    explore: " + scope + "\n")};
  planned.state.id = "1";
  const json allowed = experiment::footprint_of(planned.service.file, planned.scope);
  const json used =
      experiment::footprint_of(trial_experiment(planned.service.file, planned.state, 600).value());
  CHECK(used.at("basis") == allowed.at("basis"));
  for (const auto& [kind, ms] : used.at("kinds").items()) {
    CAPTURE(kind);
    CHECK(ms <= allowed.at("kinds").value(kind, json(-1)));
  }
}

TEST_CASE("a cell that the file does not allow prevents a pass") {
  Service service;
  CHECK(std::ranges::none_of(service.plan().cells, prevents_a_pass));
  service.add("no-such-tap.get");
  CHECK(prevents_a_pass(cell_of(service.plan(), "(missing)/no-such-tap.get.answer.before/lose")));
}

TEST_CASE("cells that are cut from a plan that is too large prevent a pass") {
  const Service service;
  const std::vector<Cell> cells(kMostCells / 2 + 1, cell_of(service.plan(), "(chain)/hold-blocks"));
  const std::vector<Cell> kept = checked_cells(service.file, service.workload, service.seen, cells);
  CHECK(kept.size() == cells.size());
  CHECK(std::ranges::count_if(kept, prevents_a_pass) == 1);
}

TEST_CASE("a plan that outgrows the record ends with one gap") {
  Exploration state = Planned(Service()).state;
  std::vector<Cell>& cells = state.cells;
  CellPlan more{std::vector<Cell>(3, cells.front()), {}};
  for (std::size_t i = 0; i < more.cells.size(); ++i) more.cells[i].result.id = std::to_string(i);
  cells.resize(4499, Cell(cells.front()));
  add_cells(more, state);
  REQUIRE(cells.size() == 4501);
  CHECK(cells[4499].result.id == "0");
  CHECK(cells.back().rules.empty());
  add_cells({{gap_cell("a doubt", "")}, {}}, state);
  CHECK(cells.size() == 4502);
  for (int i = 0; i < 600; ++i) add_cells({{gap_cell(std::to_string(i), "")}, {}}, state);
  CHECK(cells.size() == kMostCells - 1);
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
  CHECK(rules_of(Service(text).plan(), id).at(1) ==
        json{{"do", "confirm"}, {"target", "chain"}, {"depth", 6}, {"during_recovery", true}});
  replace("command: [payout-api]", "systemd: api.service");
  const CellPlan supervised = Service(text).plan();
  CHECK(std::ranges::none_of(supervised.cells, prevents_a_pass));
  CHECK(std::ranges::none_of(supervised.cells, [&](auto& cell) { return cell.result.id == id; }));
}

TEST_CASE("a rolling restart stops each member in turn, and the ends of its point last") {
  const std::string text = kSigners + std::string("    explore: {also: [SIGTERM]}\n");
  const Planned planned{Service(text)};
  const Cell cell = cell_of(planned.service.plan(), "node.pay.request.before/rolling-restart");
  Sentences stopped;
  for (const CellRule& rule : cell.rules) stopped.push_back(rule.kind + " " + rule.target.name);
  CHECK(stopped == Sentences{"SIGTERM store", "SIGTERM third", "SIGTERM api"});
  CHECK(label_defect(cell).empty());
  CHECK(planned.claims().check_cells() == kNoSentences);
}

TEST_CASE("a service and its database are not restarted in turn") {
  const std::string text = kPayouts + std::string("    explore: {also: [SIGTERM]}\n");
  CHECK(std::ranges::none_of(Service(text).plan().cells, is_rolling_restart, &Cell::rules));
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
  const Planned planned{Service(text)};
  const json kill = rules_of(planned.service.plan(), "(any time)/SIGKILL/(follower)").at(0);
  CHECK(kill.at("target") == "follower");
  CHECK(rules_of(planned.service.plan(), "(any time)/SIGSTOP/(leader)").at(0).at("target") ==
        "leader");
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
  CHECK(Service(text).workload.untested.empty());
}

TEST_CASE("a payout service may decline an observed order only if its file allows for that") {
  const auto declines_with = [](const std::string& percent) {
    std::string text = kPayouts;
    text.insert(text.find("    workload:"), "        success_percent: " + percent + "\n");
    return Service(text).workload.declines_by_design;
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
  using judge::Claim;
  const std::string radius = "    blast_radius: {signers: 2}\n";
  const Service service(kSigners + radius);
  const auto untested_after = [&service](const std::vector<Claim>& claims) {
    judge::Verdict verdict;
    verdict.claims = claims;
    std::string untested = service.workload.untested;
    for (const Cell& cell : service.plan().cells)
      update_untested(service.workload, cell, verdict, untested);
    return untested;
  };
  const std::string id = "threshold-of-every-member";
  const judge::Finding standby("threshold-members-untested",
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

TEST_CASE("a workload that provides nothing is explored at its taps, system calls and parts") {
  Service service;
  service.workload = {};
  service.seen.steps.push_back(sync_of("api"));
  const CellPlan plan = service.plan();
  CHECK(std::ranges::none_of(plan.cells, prevents_a_pass));
  for (const char* id :
       {kKillAtPayment, "db.claim.request.before/lose", "api.fsync.before/SIGKILL/sender",
        "node.pay.answer.before/SIGSTOP/store/65000ms"})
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

TEST_CASE("the time after the cells of a payout run does not depend on the file's load") {
  Service service;
  service.file.workload.clients = 0;
  service.file.workload.rate_per_s = GENERATE(8.0, 0.1);
  CHECK(workload_cells(service.file).watch_s == Approx(10 + 10));  // the hold, and the watch
}

TEST_CASE("a pass says that no block was lost, unless the file requests that") {
  const auto untested = [](const std::string& more) {
    const Planned planned{Service(kPayouts + more)};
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
  const Planned planned(service);
  CHECK(parse_exploration(exploration_json(planned.state), "").value().observation == service.seen);
  CHECK(planned.claims().check_cells() == kNoSentences);
  steps.at(2).irreversible = true;
  CHECK_FALSE(lists(planned_errors(), "node.pay.request.before/reject-broadcast"));
}

TEST_CASE("a tap that the observation could not see prevents a pass") {
  Service service;
  std::erase_if(service.seen.steps, [](const Step& step) { return step.via == "db"; });
  const Planned planned(service);
  CHECK(prevents_a_pass(cell_of(service.plan(), "(missing)/tap db")));
  CHECK(verdict_of(planned.state) == judge::VerdictKind::Inconclusive);
}

TEST_CASE("a hand-over whose sender is not a part prevents a pass") {
  Service service;
  Step& claim = service.seen.steps.at(3);
  claim.senders.clear();
  CHECK(verdict_of(Planned(service).state) == judge::VerdictKind::Pass);
  claim.hand_over = true;
  const Planned planned(service);
  CHECK(verdict_of(planned.state) == judge::VerdictKind::Inconclusive);
  CHECK(planned.claims().check_cells() == kNoSentences);
}

TEST_CASE("planned cells are read back from explore.json with the same rules and victims") {
  const Service service(GENERATE(as<const char*>(), kPayouts, kSigners));
  Exploration written;
  add_cells(service.plan(), written);
  Cell first = cell_of(service.plan(), kKillAtPayment);
  first.result.victim_names = {"api"};
  add_cells(service.second_faults(first, {step_of("node.find", StepKind::Answer)}), written);
  const Exploration read = parse_exploration(exploration_json(written), "explore.json").value();
  REQUIRE(read.cells.size() == written.cells.size());
  for (std::size_t i = 0; i < read.cells.size(); ++i) {
    CAPTURE(written.cells[i].result.id);
    CHECK(read.cells[i].rules == written.cells[i].rules);
    CHECK(read.cells[i].victim == written.cells[i].victim);
    CHECK(label_defect(read.cells[i]).empty());
  }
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

}  // namespace roulette::chaos::explore::test
