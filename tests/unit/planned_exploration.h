// Small services, their plans, and the records of runs that never took place: for tests of what an
// exploration must plan and what `verify` checks in it.
#pragma once

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/evidence/exploration/claims.h"
#include "chaos/explore/follow_ups.h"
#include "chaos/explore/retry_pauses.h"
#include "chaos/explore/search.h"
#include "chaos/explore/untried_calls.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::explore::test {

inline constexpr char kPayouts[] = R"(title: Payouts
description: d
extensions:
  - name: quorum-roulette
    version: 1
    system:
      chain: {rpc: "http://127.0.0.1:1", cookie: c}
      parts:
        api: {command: [payout-api]}
        store: {command: [payout-store], data: {dir: data/db, disposable: true}}
      taps:
        node: {listen: "127.0.0.1:2", to: "127.0.0.1:1"}
        db: {listen: "127.0.0.1:4", to: "127.0.0.1:3"}
      payment:
        request: {url: "http://127.0.0.1:5/", body: ["{id}", "{address}", "{amount_btc}"]}
    workload: {clients: 1, duration_s: 20}
)";

inline constexpr char kSigners[] = R"(title: Signers
description: d
extensions:
  - name: quorum-roulette
    version: 1
    system:
      parts:
        api: {command: [m], ready: {tcp: "127.0.0.1:5"}, returns_within_ms: 3000}
        store: {command: [m], ready: {tcp: "127.0.0.1:3"}, returns_within_ms: 3000}
        third: {command: [m], ready: {tcp: "127.0.0.1:1"}, returns_within_ms: 3000}
      taps:
        node: {listen: "127.0.0.1:2", to: "127.0.0.1:1"}
        db: {listen: "127.0.0.1:4", to: "127.0.0.1:3"}
      signing:
        scheme: bip340
        test_key: "024c3f6cb1580594fa9e2670afa5ac4795f33f79fed5fdedba14c647f5e96a74"
        quorum: {parts: [api, store, third], threshold: 2}
        objectives: {outage_ms: 2000}
        request: {url: "http://127.0.0.1:3/", body: {digest: "{digest_hex}"}, signature: /s}
    workload: {rate_per_s: 1, duration_s: 20}
)";

// The file with `api` on a host of its own, or on one with `store`.
inline std::string on_host(std::string text, bool with_store) {
  const auto insert_after = [&text](const std::string& start, const char* more) {
    text.insert(text.find(start) + start.size(), more);
  };
  insert_after("system:\n", "      hosts: {a: {ssh: a}}\n");
  insert_after("api: {", "host: a, ");
  if (!with_store) return text;
  insert_after("store: {", "host: a, ");
  const std::string data = ", data: {dir: data/db, disposable: true}";
  if (const std::size_t at = text.find(data); at != std::string::npos) text.erase(at, data.size());
  return text;
}

inline constexpr char kKillAtPayment[] = "node.pay.answer.before/SIGKILL/sender";

inline Step step_of(const std::string& call, StepKind kind) {
  Step step;
  step.point = call + (kind == StepKind::Answer ? ".answer.before" : ".request.before");
  step.kind = kind;
  step.via = call.substr(0, call.find('.'));
  step.senders = {"api"};
  if (step.via == "db") step.receivers = {"store"};
  step.irreversible = call == "node.pay";
  return step;
}

// The service stores an order and accepts it. A worker claims it, pays it and records that.
struct Service {
  explicit Service(const char* text = kPayouts) {
    const Result<chaos::experiment::Experiment> parsed =
        chaos::experiment::parse_experiment(text, "service.yaml");
    if (!parsed) FAIL(parsed.error().message);
    file = *parsed;
    workload = workload_cells(file);
    seen.operations = 4;
    for (const char* call : {"db.insert", "db.claim", "node.pay", "db.update"}) add(call);
    seen.accepted_ms = seen.steps.at(1).at_ms + 1;
  }
  void add(const std::string& call) {
    for (const StepKind kind : {StepKind::Request, StepKind::Answer}) {
      const auto at_ms = static_cast<std::uint32_t>(10 * seen.steps.size());
      seen.steps.emplace_back(step_of(call, kind)).at_ms = at_ms;
    }
  }
  [[nodiscard]] CellPlan plan() const {
    return plan_cells(file, chaos::experiment::explore_scope(file).value(), workload, seen);
  }
  [[nodiscard]] CellPlan second_faults(const Cell& first, const std::vector<Step>& recovery) const {
    return plan_second_faults(file, chaos::experiment::explore_scope(file).value(), workload, seen,
                              first, recovery);
  }

  chaos::experiment::Experiment file;
  WorkloadCells workload;
  Observation seen;
};

inline Cell cell_of(const CellPlan& plan, const std::string& id) {
  const auto found = std::ranges::find(plan.cells, id, [](auto& cell) { return cell.result.id; });
  std::string all;
  for (const Cell& cell : plan.cells) all += cell.result.id + " " + cell.result.reason + "\n";
  if (found == plan.cells.end()) FAIL(id << " is not among\n" << all);
  return *found;
}

inline json rules_of(const CellPlan& plan, const std::string& id) {
  return rules_json(cell_of(plan, id).rules);
}

inline bool prevents_a_pass(const Cell& cell) {
  return cell.result.status == chaos::record::CellStatus::Unproven && !is_open(cell);
}

using Sentences = std::vector<std::string>;
inline const Sentences kNoSentences;  // a failed comparison prints the others

// An exploration in which every planned cell has held, as `verify` sees it.
struct Planned {
  explicit Planned(Service planned) : service(std::move(planned)) {
    state.observation = service.seen;
    state.runs.push_back({"runs/1", Purpose::Cells, {}, "pass", "", 0, 0});
    add(service.plan());
    state.runs.push_back({"runs/closing", Purpose::Close, {}, "pass", "", 0, 0});
  }
  void add(const CellPlan& plan) {
    Search(state, service.workload).add(plan);
    RunEntry& run =
        state.runs.back().purpose == Purpose::Close ? state.runs.front() : state.runs.back();
    for (Cell& cell : state.cells) {
      if (!is_open(cell)) continue;
      cell.result.status = chaos::record::CellStatus::Exercised;
      cell.result.run_folder = run.folder;
      run.cells.push_back(cell.result.id);
    }
  }
  [[nodiscard]] Exploration without(const std::string& id) const {
    Exploration out = state;
    REQUIRE(std::erase_if(out.cells, [&](const Cell& cell) { return cell.result.id == id; }) == 1);
    return out;
  }
  [[nodiscard]] chaos::evidence::Claims claims(const Exploration& of) const {
    return {of, service.file, scope};
  }

  Service service;
  chaos::experiment::ExploreScope scope = chaos::experiment::explore_scope(service.file).value();
  Exploration state;
};

// A run that passed. Its cells take turns of 100 s, and the faults of each take 1 s.
struct FollowedRun {
  explicit FollowedRun(Planned& its_exploration, const Sentences& cells)
      : planned(its_exploration) {
    for (const char* run : {"runs/1", "runs/2"}) {
      std::filesystem::create_directories(folder / run / "state");
      for (const char* name : {"history.ndjson", "state/taps.ndjson", "state/payments.ndjson"})
        std::ofstream(folder / run / name) << "";
    }
    std::ofstream(folder / "runs/1/faults.ndjson") << "";
    planned.state.runs.push_back({"runs/2", Purpose::Cells, cells, "pass", "", 0, 0});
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
    std::ofstream(folder / "runs/2" / name, std::ios::app) << line << "\n";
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
  // The fault of this rule had the part down for a second, and an operation passed two later.
  void restart(std::int64_t rule, const char* part, std::int64_t at_s,
               const char* signal = "SIGKILL", const char* point = "") const {
    write("faults.ndjson", {{"rule", rule},
                            {"fired", true},
                            {"victim", part},
                            {"signal", signal},
                            {"point", point},
                            {"proof", {{"sent_us", seconds(at_s - 1).us}}},
                            {"restarted_us", seconds(at_s).us},
                            {"ready_us", seconds(at_s + 1).us},
                            {"passed_us", seconds(at_s + 2).us}});
  }
  void file_call(std::int64_t at_s, const char* part, const char* call, const char* path,
                 const char* from = "", const char* kind = "restart-call", int repeats = 0) const {
    write("state/parts.ndjson", {{"record", kind},
                                 {"t_us", seconds(999).us},
                                 {"at_us", seconds(at_s).us},
                                 {"part", part},
                                 {"point", call},
                                 {"subject", path},
                                 {"from", from},
                                 {"repeats", repeats}});
  }
  // A call of `api` that has these further keys.
  void call_after(std::int64_t at_s, const char* call, const char* path, json keys) const {
    keys.update({{"record", "restart-call"},
                 {"t_us", 1},
                 {"at_us", seconds(at_s).us},
                 {"part", "api"},
                 {"point", call},
                 {"subject", path}});
    write("state/parts.ndjson", keys);
  }
  // With the gaps and the untried calls that its end adds.
  [[nodiscard]] Exploration finished() const {
    Exploration state = planned.state;
    state.runs = {state.runs.back()};  // the others have no records
    for (const Cell& gap :
         name_untried_calls(planned.service.file, planned.service.workload, folder.path(), state))
      state.cells.push_back(gap);
    return state;
  }
  [[nodiscard]] Sentences untried_recoveries() const {
    const Exploration state = finished();
    REQUIRE(state.cells.size() == planned.state.cells.size());
    return state.untried_recoveries;
  }
  [[nodiscard]] CellPlan follow_ups() const {
    return plan_after_run(planned.service.file, planned.scope, planned.service.workload,
                          planned.state, folder.path(), planned.state.runs.back());
  }

  Planned& planned;
  runtime::test::TemporaryFolder folder;
};

inline Sentences ids_in(const CellPlan& plan) {
  Sentences out;
  for (const Cell& cell : plan.cells) out.push_back(cell.result.id);
  return out;
}

}  // namespace roulette::chaos::explore::test
