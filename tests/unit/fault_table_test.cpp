// The schemas and the reference page say what the table of faults says.
#include <algorithm>
#include <catch2/catch.hpp>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "chaos/experiment/explore_scope.h"
#include "chaos/experiment/fault_keys.h"
#include "chaos/experiment/workload_kind.h"
#include "chaos/fault/fault_kind.h"
#include "common/json/json.h"

using namespace roulette::chaos::fault;
using roulette::json;

namespace {

std::ifstream document(const std::string& name) {
  std::ifstream file(ROULETTE_SOURCE_DIR "/docs/" + name);
  REQUIRE(file.good());
  return file;
}

// The keys that a rule under `faults` may have.
json fault_keys(const std::string& schema) {
  return json::parse(document("schemas/" + schema)).at("definitions").at("fault").at("properties");
}

std::set<std::string> names_of(const std::vector<FaultTarget>& targets) {
  std::set<std::string> names;
  for (const auto& kind : fault_table()) {
    if (std::ranges::any_of(targets, [&](FaultTarget one) { return kind->applies_to(one); }))
      names.insert(kind->name);
  }
  return names;
}

std::set<std::string> values_of(const json& key) {
  return key.at("enum").get<std::set<std::string>>();
}

// Each kind is written either as `signal` or as `do`.
std::set<std::string> admitted(const json& keys) {
  std::set<std::string> names = values_of(keys.at("signal"));
  for (const std::string& name : values_of(keys.at("do"))) CHECK(names.insert(name).second);
  return names;
}

std::string row_of(const FaultKind& kind) {
  const char* const target_names[] = {
      "cluster process", "signer's token", "part", "tap", kind.workload_target.c_str(), "client"};
  std::string targets;
  for (const FaultTarget target : kind.targets)
    targets += (targets.empty() ? "" : ", ") + std::string(target_names[static_cast<int>(target)]);
  std::string parameters;
  for (const FaultParameter& one : kind.parameters) {
    parameters += " `" + one.name + "`: " + std::to_string(one.least) + " to " +
                  std::to_string(one.most) + ".";
  }
  return "| `" + kind.name + "` | " + targets + " | " + kind.summary + parameters + " | `" +
         roulette::chaos::targets::recover_name(kind.recoveries.front()) + "` | " + kind.proof +
         " |";
}

}  // namespace

TEST_CASE("the schemas admit exactly the faults of the table, each for its targets") {
  const json cluster = fault_keys("experiment.schema.json");
  const json system = fault_keys("system.schema.json");
  CHECK(admitted(cluster) == names_of({FaultTarget::Process, FaultTarget::Token}));
  CHECK(admitted(system) == names_of({FaultTarget::Part, FaultTarget::Tap, FaultTarget::Workload,
                                      FaultTarget::Client}));
  CHECK(values_of(cluster.at("recover").at("properties").at("how")) ==
        std::set<std::string>(roulette::chaos::targets::kRecoverNames.begin(),
                              roulette::chaos::targets::kRecoverNames.end()));
}

TEST_CASE("the schemas admit each parameter of a fault within the limits of the table") {
  std::set<std::string> names;
  for (const auto& kind : fault_table()) {
    INFO(kind->name);
    CHECK(names.insert(kind->name).second);
    for (const FaultTarget target : kind->targets) {
      const bool of_system = target != FaultTarget::Process && target != FaultTarget::Token;
      const json keys = fault_keys(of_system ? "system.schema.json" : "experiment.schema.json");
      for (const FaultParameter& one : kind->parameters) {
        if (!of_system && !one.on_cluster) {
          CHECK_FALSE(keys.contains(one.name));
          continue;
        }
        // Kinds share parameters, and each checks its own limits.
        const json& key = keys.at(one.name);
        CHECK(key.at("type") == "integer");
        CHECK(key.at("minimum") <= one.least);
        CHECK(key.at("maximum") >= one.most);
      }
    }
  }
}

TEST_CASE("the published schema of the cluster has the keys that the kinds give it") {
  const json published = json::parse(document("schemas/experiment.schema.json"));
  json composed = published;
  roulette::chaos::experiment::set_cluster_fault_keys(composed);
  CHECK(json::diff(published, composed).dump() == "[]");
}

TEST_CASE("the scope of an exploration lists the built-in kinds in their released order") {
  std::vector<std::string> names;
  for (const auto& kind : roulette::chaos::experiment::explore_kinds({}))
    names.push_back(kind.name);
  CHECK(names == std::vector<std::string>{"SIGKILL",
                                          "SIGTERM",
                                          "rolling-restart",
                                          "SIGSTOP",
                                          "power-loss",
                                          "rolled-back",
                                          "wiped",
                                          "lose-request",
                                          "lose-answer",
                                          "delay",
                                          "overtake",
                                          "error-answer",
                                          "reject-broadcast",
                                          "procedure",
                                          "undo-procedure",
                                          "interrupt-procedure",
                                          "upgrade",
                                          "downgrade",
                                          "partition",
                                          "inbound-partition",
                                          "black-hole",
                                          "connection-reset",
                                          "evict-pod",
                                          "delete-pod",
                                          "duplicate",
                                          "late-retry"});
}

TEST_CASE("the reference page has one row for each fault of the table") {
  std::vector<std::string> expected;
  for (const auto& kind : fault_table()) expected.push_back(row_of(*kind));
  std::vector<std::string> rows;
  std::ifstream page = document("reference/fault-kinds.md");
  for (std::string line; std::getline(page, line);) {
    if (line.starts_with("| `")) rows.push_back(line);
  }
  CHECK_THAT(rows, Catch::Equals(expected));
}

TEST_CASE("no fault is proven by a record in which nothing happened") {
  for (const auto& kind : fault_table()) {
    for (const bool exit_status : {false, true}) {
      INFO(kind->name);
      FaultFacts sent;
      sent.send_result = 0;
      for (const FaultParameter& one : kind->parameters) sent.parameters[one.name] = one.least;
      CHECK(kind->defect(sent, {exit_status, "signer", true}).has_value());
    }
  }
}

TEST_CASE("a slowdown is proven only by enough stopped time") {
  FaultFacts facts;
  facts.parameters = {{"for_ms", 1000}, {"cpu_percent", 20}};
  facts.restarted_us = 1'000'000;
  facts.seen.numbers["stopped_us"] = 400'000;
  CHECK_FALSE(find_fault("slow-cpu")->defect(facts, {false, "signer", true}).has_value());
  facts.seen.numbers["stopped_us"] = 399'999;
  CHECK(find_fault("slow-cpu")->defect(facts, {false, "signer", true}).has_value());
}

TEST_CASE("a full disk is proven only if it has lasted") {
  FaultFacts facts;
  facts.parameters = {{"for_ms", 1000}};
  facts.seen.numbers["filled_bytes"] = 4096;
  facts.restarted_us = 1'000'000;
  CHECK_FALSE(find_fault("fill-disk")->defect(facts, {false, "signer", true}).has_value());
  facts.restarted_us = 999'999;
  CHECK(find_fault("fill-disk")->defect(facts, {false, "signer", true}).has_value());
}

TEST_CASE("a chain fault is proven only by answers of the node that show its effect") {
  using Txids = std::vector<std::string>;
  const Txids paid{"aa"}, none;
  struct Answers {
    std::string tip;
    std::int64_t height;
    Txids mempool, mined;
  };
  const Answers waiting{"old", 7, paid, none}, dropped{"old", 7, none, none},
      confirmed{"old", 7, none, paid}, unconfirmed{"new", 8, paid, none},
      forgotten{"new", 8, none, none}, behind{"older", 5, none, none}, mined{"new", 8, none, paid},
      buried{"newer", 9, none, paid};
  const auto is_proven = [&](const std::string& name, const std::vector<Answers>& answers,
                             std::int64_t ready_us = 1000) {
    FaultFacts facts;
    facts.parameters = {{"depth", 2}, {"for_ms", 1}};
    facts.ready_us = ready_us;
    facts.seen.lists = {{"transactions", paid}, {"orders", Txids{"first"}}};
    const std::vector<std::string> moments{"before_", "during_", "after_"};
    for (std::size_t i = 0; i < answers.size(); ++i) {
      facts.seen.texts[moments[i] + "tip"] = answers[i].tip;
      facts.seen.numbers[moments[i] + "height"] = answers[i].height;
      facts.seen.lists[moments[i] + "mempool"] = answers[i].mempool;
      facts.seen.lists[moments[i] + "mined"] = answers[i].mined;
    }
    return !find_fault(name)->defect(facts, {false, "(chain)", false}).has_value();
  };
  CHECK(is_proven("hold-blocks", {waiting, waiting, waiting}));
  CHECK_FALSE(is_proven("hold-blocks", {waiting, waiting, waiting}, 999));
  CHECK_FALSE(is_proven("hold-blocks", {waiting, waiting, unconfirmed}));
  CHECK_FALSE(is_proven("hold-blocks", {dropped, dropped, dropped}));
  CHECK(is_proven("evict", {waiting, dropped, waiting}));
  CHECK_FALSE(is_proven("evict", {waiting, dropped}));
  CHECK_FALSE(is_proven("evict", {waiting, waiting, waiting}));
  CHECK(is_proven("reorganise", {confirmed, unconfirmed, unconfirmed}));
  CHECK_FALSE(is_proven("reorganise", {confirmed, confirmed, confirmed}));
  CHECK_FALSE(is_proven("reorganise", {waiting, unconfirmed, unconfirmed}));
  CHECK(is_proven("orphan", {confirmed, forgotten, forgotten}));
  CHECK_FALSE(is_proven("orphan", {confirmed, unconfirmed, unconfirmed}));
  CHECK(is_proven("lag", {confirmed, behind, confirmed}));
  CHECK_FALSE(is_proven("lag", {confirmed, behind, behind}));
  CHECK_FALSE(is_proven("lag", {confirmed, dropped, confirmed}));
  CHECK(is_proven("confirm", {waiting, mined, buried}));
  CHECK_FALSE(is_proven("confirm", {waiting, mined, mined}));
  CHECK_FALSE(is_proven("confirm", {waiting, unconfirmed, buried}));
  CHECK_FALSE(is_proven("confirm", {confirmed, mined, buried}));
}
