// What the built-in kinds of target make of a part's keys: their defects, their wording, and the
// plan that a host's agent gets.
#include <string>

#include <catch2/catch.hpp>

#include "chaos/experiment/registry.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/targets/host/part_messages.h"
#include "chaos/targets/system/part_control.h"
#include "chaos/targets/system/places.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {
namespace {

// `part`: the keys of its only part, "p".
experiment::SystemPlan system_with_part(const std::string& part) {
  return experiment::read_system(json::parse(R"({
    "hosts": {"a": {"ssh": "deploy@one"}}, "kubernetes": {"context": "staging"},
    "chain": {"rpc": "http://127.0.0.1:18443", "cookie": "c"},
    "payment": {"request": {"url": "http://127.0.0.1:1/{id}/{address}"}, "accepted": [200]},
    "parts": {"p": {)" + part + "}}}"));
}

}  // namespace

TEST_CASE("every kind of target and of place can be run") {
  const experiment::Registry& registry = experiment::registry();
  REQUIRE(registry.all<experiment::PartKind>().size() == 6);
  REQUIRE(registry.all<experiment::PlaceKind>().size() == 3);
  for (const auto& named : registry.all<experiment::PartKind>())
    CHECK(registry.find<PartRunner>(named.first) != nullptr);
  for (const auto& named : registry.all<experiment::PlaceKind>())
    CHECK(registry.find<PlaceRunner>(named.first) != nullptr);
}

TEST_CASE("of several defects in a part's keys, the same one is always reported") {
  const auto [part, start] = GENERATE(table<std::string, std::string>({
      {R"("start": ["a"])", "/parts/p: a part has exactly one of"},
      {R"("pods": {"namespace": "n"}, "host": "a", "start": ["a"])", "/parts/p/host: pods are"},
      {R"("systemd": "a.timer", "start": ["a"])", "/parts/p: `executable` and `start`"},
      {R"("systemd": "a.timer", "engine": "tcp://a")", "/parts/p/systemd: a.timer has no main"},
      {R"("systemd": "a@")", "/parts/p/systemd: a@.service is a template"},
      {R"("command": ["a"], "engine": "tcp://a", "host": "b")", "/parts/p/engine: only an engine"},
      {R"("command": ["a"], "host": "b")", "/parts/p/host: there is no host 'b'"},
      {R"("pods": {"namespace": "kube-system"})", "/parts/p/pods/namespace: kube-system is a"},
  }));
  const PlanDefect defect = experiment::defect_of(system_with_part(part)).value();
  CHECK_THAT(defect.pointer + ": " + defect.what, Catch::StartsWith(start));
}

TEST_CASE("signed plans keep the text of each location, and terms name no built-in kind") {
  const auto [part, location] = GENERATE(table<std::string, std::string>({
      {R"("command": ["pay", "now"])", "started by the run: pay"},
      {R"("pid_file": "a.pid", "executable": "pay")", "pay by a.pid"},
      {R"("systemd": "pay", "host": "a")", "unit pay.service on deploy@one"},
      {R"("container": "/pay", "engine": "unix:///run/e")", "container pay of /run/e"},
      {R"("pods": {"namespace": "n", "pod": "pay-0"})",
       "pod pay-0 in namespace n of context staging"},
  }));
  const experiment::SystemPlan system = system_with_part(part);
  CHECK(system.parts.at(0).target.location == location);
  CHECK_FALSE(json::parse(experiment::terms_json(system)).contains("part_kinds"));
}

TEST_CASE("an agent reads a part of each kind back from a message of protocol 1") {
  const std::string keys = GENERATE(R"("command": ["pay", "now"])", R"("systemd": "pay")",
                                    R"("pid_file": "a.pid", "executable": "pay", "start": ["go"])",
                                    R"("container": "pay", "engine": "/run/e")");
  const experiment::PartPlan local = system_with_part(keys).parts.at(0);
  json message = host::part_plan_message(system_with_part(keys + R"(, "host": "a")").parts.at(0));
  std::string fields;
  for (const auto& field : message.items()) fields += field.key() + " ";
  CHECK(fields ==
        "command container disposable engine executable host name pid_file probe ready signals "
        "start unit version ");
  const experiment::PartPlan served = host::read_part_plan(message).value();
  CHECK((served.in_agent && !served.is_remote()));
  CHECK(served.target.runner == local.target.runner);
  CHECK(served.target.location == local.target.location);
  CHECK(served.target.start_words == local.target.start_words);
  for (const char* field : {"command", "container", "pid_file", "unit"}) message.erase(field);
  CHECK_FALSE(host::read_part_plan(message).ok());
}

}  // namespace roulette::chaos::targets
