// What `explore` in a file, and where its parts run, mean for the plan. And what prevents a pass
// because the plan cannot see it.
#include <algorithm>
#include <fstream>
#include <initializer_list>
#include <set>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/experiment/footprint.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/idle_taps.h"
#include "chaos/explore/kind_table.h"
#include "chaos/explore/network_cells.h"
#include "chaos/explore/trial_file.h"
#include "chaos/explore/untapped.h"
#include "chaos/fault/fault_kind.h"
#include "tests/unit/planned_exploration.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::explore::test {
namespace {

using Ids = std::set<std::string>;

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

Result<experiment::Experiment> payout_file(const std::string& more = "",
                                           const std::string& parts = kLocalParts) {
  return experiment::parse_experiment(R"(title: Payouts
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

CellPlan plan_of(const experiment::Experiment& file) {
  return plan_cells(file, experiment::explore_scope(file).value(), workload_cells(file),
                    one_payment());
}

experiment::Experiment trial_of_all_cells(const experiment::Experiment& file) {
  Exploration state;
  state.id = "1";
  add_cells(plan_of(file), state);
  state.runs.emplace_back().cells = ids_in({state.cells, {}});
  return trial_experiment(file, state, 600).value();
}

}  // namespace

TEST_CASE("an exploration plans nothing outside its scope") {
  const experiment::Experiment trial = trial_of_all_cells(
      payout_file("    explore: {parts: [api], skip: [SIGSTOP, evict]}\n").value());
  for (const experiment::FaultRule& rule : trial.faults) {
    CHECK((rule.fault->name != "SIGSTOP" && rule.fault->name != "evict"));
    for (const std::string& part : experiment::parts_hit_by(rule, *trial.system))
      CHECK(part == "api");
  }
}

TEST_CASE("a retired key of `explore` is refused with its line and its upgrade step") {
  const auto [key, value, step] = GENERATE(table<std::string, std::string, std::string>(
      {{"copy", "[data]", "remove it: each copy"},
       {"untested_repairs", "[api]", "remove it: a pass"},
       {"takeover_pause_ms", "30000", "Set `absence_ms`"}}));
  const experiment::Experiment file =
      payout_file("    explore: {" + key + ": " + value + "}\n").value();
  CHECK(experiment::explore_scope(file).ok());  // verify still reads stored files
  const Status refused = experiment::refuse_retired_explore_keys(file);
  REQUIRE_FALSE(refused.ok());
  CHECK_THAT(refused.error().message,
             Catch::StartsWith("payouts.yaml:18: `explore." + key) && Catch::Contains(step));
  CHECK(experiment::refuse_retired_explore_keys(payout_file().value()).ok());
}

TEST_CASE("a pass says that longer absences were not tested if the file shortens them") {
  const experiment::Experiment file = payout_file("    explore: {absence_ms: 9000}\n").value();
  CHECK_THAT(first_untested(workload_cells(file), experiment::explore_scope(file).value()),
             Catch::EndsWith("absences of more than 9000 ms not tested"));
}

TEST_CASE("a name that an exploration's scope cannot have is refused with its line") {
  for (const std::string keys :
       {"parts: [web]", "skip: [SIGHUP]", "also: [member-rejoins]", "skip: [lag], also: [lag]"}) {
    const auto scope =
        experiment::explore_scope(payout_file("    explore: {" + keys + "}\n").value());
    REQUIRE_FALSE(scope);
    CHECK_THAT(scope.error().message, Catch::StartsWith("payouts.yaml:18: explore/"));
  }
}

TEST_CASE("the network is cut at the payment and where it is recorded") {
  const experiment::Experiment file = payout_file().value();
  const Ids cuts{"node.pay.request.before/inbound-partition", "node.pay.request.before/black-hole",
                 "node.pay.answer.before/connection-reset",
                 "db.commit.request.before #2/connection-reset",
                 "db.commit.request.before #2/partition"};
  CHECK(cells_with(plan_of(file), {"partition", "black-hole", "reset", "-pod"}) == cuts);
}

TEST_CASE("an outage needs no means to cut off a part, and a partition does") {
  const Service service;
  const auto scope = experiment::explore_scope(service.file).value();
  const Topology topology = topology_of(service.file, scope, service.workload);
  const PlanContext context{scope, service.workload, topology, service.seen};
  CHECK(cuts_parts(context, *find_kind(service.workload, "partition")));
  CHECK_FALSE(cuts_parts(context, *find_kind(service.workload, "connection-reset")));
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
  const experiment::Experiment file = payout_file().value();
  Observation seen = one_payment();
  for (Step& step : seen.steps) step.some_operations = true;
  CHECK(std::ranges::count(
            plan_cells(file, experiment::explore_scope(file).value(), workload_cells(file), seen)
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
  const auto file = experiment::parse_experiment(R"(title: Signer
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
  const experiment::Experiment with_agent = payout_file("", pod_parts(true)).value();
  const CellPlan full = plan_of(with_agent);
  CHECK(cells_with(full, {"(missing)", "power-loss"}).empty());
  CHECK(cells_with(full, {"/partition/"}) == Ids{"node.pay.answer.before/partition/sender",
                                                 "db.commit.request.before #2/partition/store"});
  const CellPlan plain = plan_of(payout_file("", pod_parts(false)).value());
  CHECK(cells_with(plain, {"/api", "/store", "/sender", "(missing)"}) ==
        Ids{"(any time)/evict-pod/api", "(any time)/delete-pod/api", "(any time)/evict-pod/store",
            "(any time)/delete-pod/store", "(any time)/evict-pod/api/0ms",
            "(missing)/a crash of its sender"});
}

TEST_CASE("a shorter pause does not shorten the absences") {
  const auto absence_ms = [](const std::string& keys) {
    std::string text = payout_file(keys).value().text;
    text.insert(text.find("chain: {") + 8, "hold_blocks_s: 120, ");
    return experiment::explore_scope(experiment::parse_experiment(text, "file.yaml").value())
        .value()
        .absence_ms;
  };
  CHECK(absence_ms("") == 125'000);
  CHECK(absence_ms("    explore: {pause_ms: 2000}\n") == 125'000);
}

TEST_CASE("the approval of an exploration of pods names every kind that its cells use") {
  const experiment::Experiment file =
      payout_file("    explore: {skip: [black-hole], pause_ms: 500}\n", pod_parts(true)).value();
  const json allowed =
      experiment::footprint_of(file, experiment::explore_scope(file).value()).at("kinds");
  CHECK_FALSE(allowed.contains("black-hole"));
  const json used = experiment::footprint_of(trial_of_all_cells(file)).at("kinds");
  for (const char* kind : {"partition", "connection-reset", "evict-pod", "delete-pod"})
    CHECK(used.contains(kind));
  for (const auto& [kind, ms] : used.items()) CHECK(ms <= allowed.at(kind));
}

TEST_CASE("a pass names the parts without a command, whatever else its runs have tested") {
  CHECK(workload_cells(payout_file().value()).untraced.empty());
  WorkloadCells workload = workload_cells(payout_file("", pod_parts(true)).value());
  const std::string words = "system calls of api, store not tested";
  workload.untested_after = [](const Cell& /*held*/, const judge::Verdict& /*verdict*/) {
    return std::optional<std::string>("the rest");
  };
  const experiment::ExploreScope scope = experiment::explore_scope(payout_file().value()).value();
  std::string untested = first_untested(workload, scope);
  CHECK_THAT(untested, Catch::EndsWith("; " + words));
  update_untested(workload, Cell(), judge::Verdict(), untested);
  CHECK(untested == "the rest; " + words);
}

TEST_CASE("an exploration that cannot see the payment or its sender cannot pass") {
  Service blind;
  const bool sees_payment = GENERATE(false, true);
  for (Step& step : blind.seen.steps) {
    if (sees_payment)
      step.senders.clear();
    else
      step.irreversible = false;
  }
  const Planned planned(blind);
  CHECK(std::ranges::count_if(planned.state.cells, prevents_a_pass) == 1);
  CHECK(verdict_of(planned.state) == judge::VerdictKind::Inconclusive);
}

TEST_CASE("a container's connection without a tap prevents a pass unless it is waived") {
  const runtime::test::TemporaryFolder run;
  const Service local;
  experiment::Experiment file = local.file;
  auto system = std::make_shared<experiment::SystemPlan>(*file.system);
  system->parts.front().target.is_container = true;
  file.system = system;
  experiment::ExploreScope scope;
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
  experiment::Experiment file = local.file;
  auto system = std::make_shared<experiment::SystemPlan>(*file.system);
  file.system = system;
  const experiment::ExploreScope scope;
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

TEST_CASE("only a tap of the file can be listed as one for procedures") {
  const Service service(kPayouts + std::string("    explore: {procedure_taps: [bd]}\n"));
  const auto scope = experiment::explore_scope(service.file);
  REQUIRE_FALSE(scope.ok());
  CHECK_THAT(scope.error().message, Catch::Contains("'bd' is not one of"));
}

}  // namespace roulette::chaos::explore::test
