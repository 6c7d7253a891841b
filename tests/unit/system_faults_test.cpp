// Targets and probes on a signing quorum, and several such systems under one schedule.
#include "chaos/experiment/system_faults.h"
#include "chaos/base/text/masks.h"

#include <catch2/catch.hpp>

#include "chaos/engine/comparison/benchmark.h"
#include "chaos/engine/comparison/comparison.h"
#include "chaos/engine/comparison/system_variants.h"
#include "chaos/engine/escalation/disturbance.h"
#include "chaos/evidence/govern/plan_facts.h"
#include "chaos/experiment/schedule.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/targets/system/leader.h"
#include "chaos/workload/signing/probes.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "tests/unit/scripted_server.h"

using namespace roulette;
using namespace roulette::chaos::experiment;
using chaos::workload::signing::kRejoinProbe;
using chaos::workload::signing::kThresholdProbe;
using roulette::json;
using Names = std::vector<std::string>;

namespace {

// Members m1 to mN, which the run starts, and a unit that is not a member.
json group(int members, int threshold, const std::string& faults) {
  json system = json::parse(R"({
    "parts": {"relay": {"systemd": "relay.service"}},
    "taps": {"t": {"listen": "127.0.0.1:7000", "to": "127.0.0.1:7001"}},
    "signing": {"scheme": "bip340", "objectives": {"outage_ms": 1000},
      "test_key": "79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798",
      "request": {"url": "http://127.0.0.1:7000/", "body": {"d": "{digest_hex}"},
                  "signature": "/s"}}})");
  for (int i = 1; i <= members; ++i) {
    system["parts"]["m" + std::to_string(i)] = {{"command", {"signer"}}};
    system["signing"]["quorum"]["parts"].push_back("m" + std::to_string(i));
  }
  system["signing"]["quorum"]["threshold"] = threshold;
  return {{"name", "quorum-roulette"},
          {"version", 1},
          {"system", system},
          {"workload", {{"duration_s", 30}, {"undisturbed_s", 2}}},
          {"faults", json::parse("[" + faults + "]")}};
}

Result<Experiment> parsed(const json& extension, const std::string& name = "e.yaml") {
  const json file{{"title", "T"}, {"description", "D"}, {"extensions", json::array({extension})}};
  return parse_experiment(file.dump(1), name);
}

Experiment valid(const json& extension, const std::string& name = "e.yaml") {
  Result<Experiment> out = parsed(extension, name);
  INFO((out ? "" : out.error().message));
  REQUIRE(out.ok());
  return std::move(out).value();
}

Names victims_of(const Experiment& experiment) {
  Names out;
  for (const FaultInstance& fault : draw_schedule(experiment).instances)
    out.push_back(joined(fault.victims, "+", &chaos::targets::Victim::name));
  return out;
}

std::string probe(const std::string& name, const std::string& more = "") {
  return R"({"trigger": {"at_ms": 10000}, "probe": ")" + name + "\"" + more + "}";
}

std::string kill(const std::string& target, const std::string& trigger = R"({"at_ms": 5000})",
                 const std::string& more = "") {
  return R"({"signal": "SIGKILL", "target": )" + target + ", \"trigger\": " + trigger + more + "}";
}

}  // namespace

TEST_CASE("a probe leaves exactly the threshold, or one member less") {
  CHECK(victims_of(valid(group(5, 3, probe(kThresholdProbe)))) == Names{"m3+m4+m5"});
  CHECK(victims_of(valid(group(5, 3, probe(kRejoinProbe, R"(, "member": "m4")")))) ==
        Names{"m2+m3"});
  CHECK(victims_of(valid(group(5, 3, probe(kRejoinProbe)))) == Names{"m4+m5", "m2+m3"});
  CHECK_FALSE(parsed(group(1, 1, probe(kThresholdProbe))).ok());
}

TEST_CASE("a probe spares the member that receives all requests") {
  json file = group(3, 2, probe(kRejoinProbe) + "," + probe(kThresholdProbe));
  file["system"]["parts"]["m2"]["ready"] = {{"tcp", "localhost:7000"}};
  file["faults"][1]["trigger"]["at_ms"] = 20000;
  CHECK(victims_of(valid(file)) == Names{"m3", "m1", "m1+m3"});
}

TEST_CASE("a probe pauses members that something else could restart") {
  json file = group(3, 2, probe(kThresholdProbe));
  CHECK(valid(file).faults.at(0).fault->name == "SIGKILL");
  file["system"]["parts"]["m3"] = {{"systemd", "m3.service"}};
  CHECK(valid(file).faults.at(0).fault->name == "SIGSTOP");
  file["faults"][0]["signal"] = "SIGKILL";
  CHECK_THAT(parsed(file).error().message, Catch::Contains("cannot prove that it stays dead"));
}

TEST_CASE("a file with a system has the limits and the list that released reports show") {
  json file = group(3, 2, probe(kThresholdProbe));
  using Limits = decltype(Experiment::blast_radius);
  CHECK(valid(file).blast_radius ==
        Limits{{"signer", 2}, {"coordinator", 1}, {"ledger", 1}, {"etcd", 1}, {"bitcoind", 1}});
  CHECK(valid(file).require.size() == 15);
  file["blast_radius"] = {{"signers", 3}};
  CHECK(most_down(valid(file), "signer") == 3);
}

TEST_CASE("the blast radius and an approval bind a probe") {
  json file = group(3, 2, probe(kThresholdProbe));
  const Experiment probed = valid(file);
  CHECK(member_limit(probed).faults == 1);
  const json facts = chaos::evidence::govern::plan_facts(probed, draw_schedule(probed));
  CHECK(facts["blast_radius"]["the quorum's members"] == 2);
  CHECK(facts["targets"].size() == 2);
  file["blast_radius"] = {{"signers", 1}};
  CHECK_THAT(parsed(file).error().message, Catch::Contains("`blast_radius: {signers: 2}`"));
}

TEST_CASE("faults at points are armed before the first probe") {
  const std::string at_point = kill(R"("sender")", R"({"point": "t.sign.answer.before"})");
  const Schedule schedule =
      draw_schedule(valid(group(3, 2, probe(kThresholdProbe) + "," + at_point + "," + at_point)));
  CHECK(schedule.instances.back().rule == 0);
}

TEST_CASE("a fault that cannot be carried out on a quorum is refused with its remedy") {
  const std::string point = R"({"point": "t.sign.answer.before"})";
  const std::pair<std::string, std::string> refused[] = {
      {kill(R"({"parts": ["m1", "m2"]})"), "more than the blast radius"},
      {kill(R"({"parts": ["m1", "relay"]})", point), "only be hit at a time"},
      {kill(R"({"parts": ["m1", "m1"]})"), "listed twice"},
      {kill(R"("receiver")"), "only a message has a receiver"},
      {kill(R"("leader")"), "add `leader`"},
      {kill(R"("follower")"), "add `leader`"},
      {kill(R"({"part": "relay"})", point, R"(, "recover": {"how": "none"})"), "signal: SIGSTOP"},
      {kill(R"("member")", R"({"every_ms": 20000})"), "no fault would be injected"},
      {kill(R"("member")", point, R"(, "do": "lose-answer")"), "exactly one of `signal`"},
      {R"({"signal": "power-loss", "target": "member", "trigger": {"at_ms": 5000},
           "stall_syncs_ms": 9})",
       "with a `point`"},
      {probe(kRejoinProbe, R"(, "member": "relay")"), "not listed under `quorum.parts`"},
      {probe(kRejoinProbe, R"(, "hold_ms": 1000)"), "longer than `objectives.outage_ms`"},
      {probe(kThresholdProbe, R"(, "hold_ms": 20000)"), "raise duration_s"},
      {probe(kRejoinProbe, R"(, "target": {"parts": ["m1"], "part": "m2"})"), "remove `target`"},
      {probe(kThresholdProbe, R"(, "target": {"parts": ["m1", "relay"]})"), "exactly 2 members"}};
  for (const auto& [fault, why] : refused) {
    const Result<Experiment> file = parsed(group(3, 2, fault));
    CHECK_THAT(file ? fault : file.error().message, Catch::Contains(why));
  }
  CHECK_THAT(parsed(group(2, 2, probe(kRejoinProbe))).error().message,
             Catch::Contains("remove this probe"));
}

TEST_CASE("of several servers or probes, those that name a leader must agree") {
  using runtime::test::ScriptedServer;
  const auto says = [](int status, const std::string& body) {
    return
        [=](std::size_t) { return ScriptedServer::Reply{ScriptedServer::response(status, body)}; };
  };
  const ScriptedServer m1(says(200, "m1")), m2(says(200, "m2")), standby(says(429, ""));
  const auto leader = [](const json& keys) {
    json file = group(3, 2, kill(R"("leader")"));
    file["system"]["leader"] = keys;
    const Result<std::string> found = chaos::targets::find_leader(*valid(file).system);
    return found ? *found : "none";
  };
  const auto by_probes = [&](const ScriptedServer& first, const ScriptedServer& third) {
    return leader({{"probes", {{"m1", {{"http", first.url()}}}, {"m3", {{"http", third.url()}}}}}});
  };
  CHECK(leader({{"urls", Names{standby.url(), m2.url()}}}) == "m2");
  CHECK(leader({{"urls", Names{m1.url(), m2.url()}}}) == "none");
  CHECK(by_probes(standby, m2) == "m3");
  CHECK(by_probes(m1, m2) == "none");
  CHECK(by_probes(standby, standby) == "none");
}

TEST_CASE("the leader is the part that the system names, and is never guessed") {
  const auto leader = [](const std::string& printed, json keys) {
    json file = group(3, 2, kill(R"("leader")"));
    keys["command"] = {"echo", printed};
    file["system"]["leader"] = keys;
    const Result<std::string> found = chaos::targets::find_leader(*valid(file).system);
    return found ? *found : found.error().message;
  };
  const json by_id{{"field", "/id"}, {"names", {{"7", "m3"}}}};
  CHECK(leader("m2", json::object()) == "m2");
  CHECK(leader(R"({"id": 7})", by_id) == "m3");
  CHECK_THAT(chaos::unmasked(leader(R"({"id": 8})", by_id)), Catch::Contains("'8' names no part"));
  CHECK_THAT(leader(R"({"id": "m1"})", by_id), Catch::Contains("names no part"));
  CHECK_THAT(leader(R"({"id": null})", by_id), Catch::Contains("neither text nor"));
  CHECK_THAT(leader("electing", by_id), Catch::Contains("not JSON"));
  CHECK_THAT(leader("", json::object()), Catch::Contains("empty"));
}

TEST_CASE("compared systems get the first file's load and faults, at the same times") {
  const std::string faults = kill(R"("member")", R"({"every_ms": 3000, "jitter_ms": 900})") + "," +
                             kill(R"({"part": "m3"})") + "," + probe(kThresholdProbe);
  json single = group(1, 1, kill(R"({"part": "relay"})"));
  single["workload"]["rate_per_s"] = 3;
  const auto plan = chaos::engine::plan_system_compare(
      {valid(group(3, 2, faults), "group.yaml"), valid(single, "hsm.yaml")});
  REQUIRE(plan.ok());
  const Experiment &first = plan->variants.at(0).experiment, &hsm = plan->variants.at(1).experiment;
  const auto times = [](const Experiment& one) {
    std::vector<std::uint32_t> out;
    for (const auto& fault : draw_schedule(one).instances) out.push_back(fault.at_ms.value_or(0));
    return out;
  };
  CHECK(times(first).size() == 9);
  CHECK(times(first) == times(hsm));
  CHECK(victims_of(hsm) == Names(9, "m1"));
  CHECK(hsm.workload.rate_per_s == first.workload.rate_per_s);
  CHECK(plan->variants.at(1).shape == "1 of 1 member");
  CHECK(plan->variants.at(1).notes.size() == 2);
}

TEST_CASE("a system that lacks a target of the shared faults is not compared") {
  json other = group(1, 1, "");
  other["system"]["parts"].erase("relay");
  const Experiment first = valid(group(3, 2, kill(R"({"part": "relay"})")), "a.yaml");
  CHECK_THAT(chaos::engine::plan_system_compare({first, valid(other, "b.yaml")}).error().message,
             Catch::Contains("there is no part 'relay'"));
  CHECK_THAT(chaos::engine::plan_system_compare({valid(other, "b.yaml"), first}).error().message,
             Catch::Contains("has no fault"));
  CHECK_THAT(chaos::engine::plan_system_compare({first, first}).error().message,
             Catch::Contains("rename one"));
}

TEST_CASE("a benchmark gives every system the same open load and kills, whatever its file has") {
  using namespace chaos::engine;
  json single = group(1, 1, kill(R"({"part": "relay"})"));
  single["workload"]["clients"] = 3;
  const std::vector<Experiment> files{valid(group(3, 2, ""), "group.yaml"),
                                      valid(single, "hsm.yaml")};
  const auto plan = plan_benchmark(files, {}, measured_load(16, 1, 0, 2000));
  REQUIRE(plan.ok());
  for (const Variant& variant : plan->variants) {
    const Experiment& own = variant.experiment;
    CHECK(std::pair(own.workload.rate_per_s, own.workload.clients) == std::pair(8.0, 0U));
    CHECK(draw_schedule(own).instances.size() == 15);
    CHECK(own.faults.at(0).recover.after_ms == 2000);
  }
  CHECK(victims_of(plan->variants.at(1).experiment) == Names(15, "m1"));
  const auto step = plan_benchmark(files, {}, {0.5, 1});
  REQUIRE(step.ok());
  CHECK(step->variants.at(1).experiment.faults.empty());
}

TEST_CASE("a compared system that never answers again has an outage until the end") {
  struct Records final : chaos::judge::RunRecords {
    chaos::judge::Events events;
    [[nodiscard]] const chaos::judge::Events& log() const override { return events; }
  } records;
  records.events.phases.resize(2);
  records.events.phases[0].name = "undisturbed";
  records.events.phases[1].name = "drain";
  records.events.phases[1].t_us = 10'000'000;
  chaos::engine::RunFigures out;
  chaos::engine::note_outages(
      records, chaos::judge::service_outages({{0, 2'000'000}, {3'000'000, 40'000'000, true}}), {},
      nullptr, out);
  CHECK(out.longest_stall_ms == 37'000);
  CHECK(out.stalled_to_the_end);
}

TEST_CASE("an escalation on a quorum draws members, and leaves its probes out") {
  const Experiment file = valid(
      group(3, 2, kill(R"("member")", R"({"every_ms": 5000})") + "," + probe(kThresholdProbe)));
  const auto stairs = chaos::engine::escalation::staircase_of(file);
  REQUIRE(stairs.ok());
  const auto step = chaos::engine::escalation::disturbed(file, stairs->steps.back());
  REQUIRE(step.ok());
  CHECK(step->faults.size() == 4);
  for (const FaultRule& rule : step->faults) CHECK(rule.target.parts == Names{"m1", "m2", "m3"});
}

TEST_CASE("a fault of the client needs a service that can recognise a repeated request") {
  json file = group(1, 1, R"({"target": "client", "do": "duplicate", "trigger": {"at_ms": 3000}})");
  CHECK(parsed(file).ok());
  json& system = file["system"];
  system.erase("signing");
  system["chain"] = {{"rpc", "http://127.0.0.1:18443"}, {"cookie", ".cookie"}};
  system["payment"] = json::parse(
      R"({"request": {"url": "http://127.0.0.1:7000/", "body": {"to": "{address}"}},
          "accepted": [200]})");
  CHECK_THAT(parsed(file).error().message, Catch::Contains("could not recognise a repeated"));
  system["payment"]["request"]["body"]["id"] = "{id}";
  CHECK(parsed(file).ok());
}
