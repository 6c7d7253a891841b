// Small services and their plans, for tests of an exploration that start no process.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/evidence/exploration/claims.h"
#include "chaos/explore/results.h"
#include "common/json/json.h"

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
inline constexpr char kLostClaim[] = "db.claim.answer.before/lose";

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

inline Step sync_of(const std::string& part) {
  Step step;
  step.point = part + ".fsync.before";
  step.kind = StepKind::BeforeCall;
  step.via = part;
  step.senders = {part};
  return step;
}

// The service stores an order and accepts it. A worker claims it, pays it and records that.
struct Service {
  explicit Service(const std::string& text = kPayouts) {
    const Result<experiment::Experiment> parsed =
        experiment::parse_experiment(text, "service.yaml");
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
    return plan_cells(file, experiment::explore_scope(file).value(), workload, seen);
  }
  [[nodiscard]] CellPlan second_faults(const Cell& first, const std::vector<Step>& recovery) const {
    return {plan_second_faults(file, experiment::explore_scope(file).value(), workload, seen, first,
                               recovery),
            {}};
  }

  experiment::Experiment file;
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
  return cell.result.status == record::CellStatus::Unproven && !cell.is_open();
}

using Sentences = std::vector<std::string>;
inline const Sentences kNoSentences;  // a failed comparison prints the others

// An exploration in which every planned cell has held, as `verify` sees it.
struct Planned {
  explicit Planned(Service planned) : service(std::move(planned)) {
    state.observation = service.seen;
    state.runs.push_back({"runs/1", Purpose::Cells, {}, "pass", "", 0, 1});
    add(service.plan());
  }
  void add(const CellPlan& plan) {
    add_cells(plan, state);
    RunEntry& run = state.runs.front();
    for (Cell& cell : state.cells) {
      if (!cell.is_open()) continue;
      cell.result.status = record::CellStatus::Exercised;
      cell.result.run_folder = run.folder;
      run.cells.push_back(cell.result.id);
    }
  }
  [[nodiscard]] evidence::Claims claims() const { return {state, service.file, scope}; }

  Service service;
  experiment::ExploreScope scope = experiment::explore_scope(service.file).value();
  Exploration state;
};

inline Sentences ids_in(const CellPlan& plan) {
  Sentences out;
  for (const Cell& cell : plan.cells) out.push_back(cell.result.id);
  return out;
}

}  // namespace roulette::chaos::explore::test
