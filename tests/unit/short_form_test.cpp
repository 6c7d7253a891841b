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
