// The registry's tables, and the published schema that its workloads compose.
#include "chaos/experiment/registry.h"

#include <cstdlib>
#include <fstream>
#include <string>

#include <catch2/catch.hpp>

#include "chaos/engine/workload_runner.h"
#include "chaos/experiment/short_form.h"
#include "chaos/experiment/workload_kind.h"
#include "chaos/judge/run_judge.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

struct Colour {
  int shade = 0;
};

const PlugIn kColours([](Registry& entries) {
  entries.add("red", Colour{1});
  entries.add("payment", Colour{2});
});

}  // namespace

TEST_CASE("a program's own source adds a table, whose names may be those of another") {
  const auto colours = registry().all<Colour>();
  REQUIRE(colours.size() == 2);
  CHECK(colours.front().first == "red");
  CHECK(registry().at<Colour>("payment").shade == 2);
  CHECK(registry().at<WorkloadKind>("payment").operation == "payment");
  CHECK(registry().find<Colour>("signing") == nullptr);
  CHECK(registry().find<WorkloadKind>("red") == nullptr);
}

TEST_CASE("every built-in workload can be run and judged") {
  const auto workloads = registry().all<WorkloadKind>();
  REQUIRE(workloads.size() >= 2);
  for (const auto& [key, kind] : workloads) {
    INFO(key);
    CHECK(registry().find<engine::WorkloadRunner>(key) != nullptr);
    CHECK(registry().find<judge::RunJudge>(key) != nullptr);
    CHECK(system_schema().at("definitions").at("system").at("properties").contains(key));
  }
}

TEST_CASE("the published schema is what the built-in plug-ins compose") {
  const std::string path = ROULETTE_SOURCE_DIR "/docs/schemas/system.schema.json";
  if (std::getenv("ROULETTE_REWRITE_SCHEMA") != nullptr)
    std::ofstream(path) << schema_of_both_forms().dump(2) << "\n";
  INFO("to rewrite it: ROULETTE_REWRITE_SCHEMA=1 build/release/tests/test_plan");
  CHECK(json::diff(json::parse(std::ifstream(path)), schema_of_both_forms()).dump() == "[]");
}

}  // namespace roulette::chaos::experiment
