// The short form of an experiment file, and its long form.
#include "chaos/experiment/short_form.h"

#include <fstream>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/experiment/experiment_input.h"
#include "chaos/experiment/explore_scope.h"
#include "chaos/experiment/footprint.h"
#include "chaos/experiment/request_checks.h"
#include "chaos/experiment/schedule.h"
#include "chaos/experiment/schema.h"
#include "chaos/experiment/system_plan.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::experiment {
namespace {

// Six lines.
const std::string kShortPayout = R"(parts:
  payout: {command: [payout], ready: {tcp: "127.0.0.1:8080"}}
chain: {rpc: "http://127.0.0.1:18443", cookie: .cookie}
payment:
  request: {url: "http://127.0.0.1:8080/", body: {id: "{id}", to: "{address}"}}
  paid_within_s: 20
)";

const std::string kLongPayout = R"(title: Long
description: The same system.
extensions:
  - name: quorum-roulette
    version: 1
    system:
      parts:
        payout: {command: [payout], ready: {tcp: "127.0.0.1:8080"}}
      chain: {rpc: "http://127.0.0.1:18443", cookie: .cookie}
      payment:
        request: {url: "http://127.0.0.1:8080/", body: {id: "{id}", to: "{address}"}}
        paid_within_s: 20
    workload: {clients: 2, rate_per_s: 0, duration_s: 30, undisturbed_s: 5, think_ms: 300}
    faults: [{target: {part: payout}, trigger: {at_ms: 6000}, signal: SIGKILL}]
)";

Experiment input_of(const std::string& text, const Variables& variables = {}) {
  Result<Experiment> read = parse_experiment_input(text, "f", variables);
  INFO((read ? "" : read.error().message));
  REQUIRE(read.ok());
  return std::move(read).value();
}

// "f:3" of "f:3: what".
std::string place_in(const Error& error) {
  CHECK(error.kind == ErrorKind::Usage);
  return error.message.substr(0, error.message.find(": "));
}

std::string refused_place(const std::string& text) {
  const Result<Experiment> read = parse_experiment_input(text, "f");
  return read ? "accepted" : place_in(read.error());
}

}  // namespace

TEST_CASE("both forms of a file have the same schedule, terms and footprints") {
  const Experiment brief = input_of(
      kShortPayout + "faults: [{target: {part: payout}, trigger: {at_ms: 6000}, signal: SIGKILL}]");
  const Experiment full = input_of(kLongPayout);
  CHECK(draw_schedule(brief).hash == draw_schedule(full).hash);
  CHECK(terms_json(*brief.system) == terms_json(*full.system));
  CHECK(footprint_of(brief).dump() == footprint_of(full).dump());
  CHECK(footprint_of(brief, explore_scope(brief).value()).dump() ==
        footprint_of(full, explore_scope(full).value()).dump());
}

TEST_CASE("a run keeps the long form of a short file, with its defaults written out") {
  const Experiment brief = input_of(kShortPayout);
  const Result<Experiment> stored = parse_experiment(brief.text, "experiment.yaml");
  REQUIRE(stored.ok());
  CHECK(stored->title == brief.title);
  CHECK(stored->workload.clients == 2);
  CHECK(stored->workload.duration_s == 30);
  CHECK(stored->floor.settled == 5);
  CHECK(stored->floor.kills == 1);
  CHECK(input_of(brief.text).text == brief.text);
  CHECK_FALSE(parse_experiment(kShortPayout, "experiment.yaml").ok());
}

TEST_CASE("a workload or floor that a short file has means what it does in a long one") {
  const Experiment brief = input_of(kShortPayout + "workload: {clients: 3}\nfloor: {kills: 2}");
  CHECK(brief.workload.clients == 3);
  CHECK(brief.workload.rate_per_s == WorkloadPlan{}.rate_per_s);
  CHECK(brief.floor.settled == Floor{}.settled);
  CHECK(brief.floor.kills == 2);
}

TEST_CASE("an error in a short file names the line that the user wrote") {
  CHECK(refused_place(kShortPayout + "fualts: []") == "f:7");
  CHECK(refused_place(kShortPayout + "  accepted: yes") == "f:7");
  CHECK(refused_place(kShortPayout + "\nleader: {field: /leader}") == "f:8");
  CHECK(refused_place(kShortPayout + "faults:\n- {target: {part: x}, trigger: {at_ms: 1}, "
                                     "signal: SIGKILL}") == "f:8");
  CHECK(refused_place(kShortPayout + "leader: {url: \"http://127.0.0.1/${X}\"}") == "f:7");
  CHECK(refused_place("seed: 1\nsystem: {}") == "f:2");
  CHECK(place_in(explore_scope(input_of(kShortPayout + "explore: {skip: [x]}")).error()) == "f:7");
  const Experiment unsendable = input_of(kShortPayout + "leader: {url: \"http://127.0.0.1/#x\"}");
  CHECK(place_in(check_requests(unsendable).error()) == "f:7");
}

TEST_CASE("local commands without `chain.rpc` get a node behind a tap at its usual address") {
  std::string text = kShortPayout;
  text.erase(text.find("chain:"), text.find("payment:") - text.find("chain:"));
  const Experiment brief = input_of(text);
  const SystemPlan& system = *brief.system;
  REQUIRE(system.parts.size() == 2);
  REQUIRE(system.taps.size() == 1);
  CHECK(system.workload->is_witness(system.parts[0]));
  CHECK(system.parts[1].start.after == std::vector{system.parts[0].name});
  CHECK(system.taps[0].listen == "127.0.0.1:18443");
  CHECK(system.taps[0].to == system.parts[0].ready);
  CHECK(terms_json(*parse_experiment(brief.text, "f").value().system) == terms_json(system));
  CHECK(refused_place(text + "chain: {rpc: \"http://node.test:18443\", node: {}}") == "f:6");
  CHECK(refused_place(text + "chain: {node: {user: u}}") == "f:6");
  CHECK(refused_place(text + "taps: {node-rpc: {to: \"127.0.0.1:1\"}}") == "f:6");
}

TEST_CASE("a tap without `listen` needs a local command, and no tap outlasts only such parts") {
  const std::string tap = "taps: {db: {to: \"127.0.0.1:5432\"}}";
  const std::string listening = "taps: {db: {listen: \"127.0.0.1:5433\", to: \"127.0.0.1:5432\"}}";
  const std::string command = "command: [payout]";
  std::string unit = kShortPayout;
  unit.replace(unit.find(command), command.size(), "systemd: payout");
  CHECK(input_of(kShortPayout + tap).system->taps.at(0).redirects);
  CHECK(refused_place(unit + tap) == "f:7");
  CHECK(input_of(kShortPayout + listening).system->taps.at(0).temporary);
  CHECK_FALSE(input_of(unit + listening).system->taps.at(0).temporary);
}

TEST_CASE("an approval of an exploration does not cover another start-up step") {
  const auto basis_with = [](const std::string& keys) {
    std::string text = kShortPayout;
    return footprint_of(input_of(text.insert(text.find("command:"), keys))).at("basis").text();
  };
  CHECK(basis_with("after_start: [{command: [a]}], ") != basis_with(""));
  CHECK(basis_with("after_start: [{command: [a]}], ") !=
        basis_with("after_start: [{command: [b]}], "));
}

TEST_CASE("a short file has variables") {
  const std::string text = kShortPayout + "configuration: {n: 1}\nseed: \"${n}\"";
  CHECK(input_of(text).seed == 1);
  CHECK(input_of(text, {{"n", "7"}}).seed == 7);
}

TEST_CASE("each of several files gets the variables that it defines") {
  const runtime::test::TemporaryFolder folder;
  const std::vector<std::string> paths{folder / "a.yaml", folder / "b.yaml"};
  std::ofstream(paths[0]) << "configuration: {n: 1, m: 1}";
  std::ofstream(paths[1]) << "configuration: {n: 1}";
  const Variables given{{"m", "3"}, {"n", "2"}};
  CHECK(variables_by_file(paths, given).value() == std::vector{given, Variables{{"n", "2"}}});
  CHECK(variables_by_file(paths, {{"x", "1"}}).error().kind == ErrorKind::Usage);
}

TEST_CASE("the published schema accepts each form, and no mixture") {
  const auto is_valid = [](const std::string& text) {
    return !check_against_schema(schema_of_both_forms(), parse_yaml_input(text, "f").value().tree);
  };
  CHECK(is_valid(kShortPayout));
  CHECK(is_valid(kLongPayout));
  CHECK_FALSE(is_valid(kShortPayout + "fualts: []"));
  CHECK_FALSE(is_valid(kLongPayout + "seed: 1"));
}

}  // namespace roulette::chaos::experiment
