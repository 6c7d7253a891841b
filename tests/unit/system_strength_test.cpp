// Which parts take part in an operation, and what a verdict therefore rests on.
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/judge/involved_parts.h"
#include "chaos/judge/latency.h"
#include "chaos/judge/own_system.h"
#include "chaos/judge/process_roles.h"
#include "chaos/record/ready_port.h"
#include "chaos/workload/payments/answer_samples.h"
#include "tests/unit/system_run.h"

namespace roulette::chaos::judge {
namespace {

using PartNames = std::set<std::string>;
constexpr std::int64_t kSecondUs = 1'000'000;

// The load begins at 1 s. The part `payout` is dead from 10 s, restarted at 12 s and ready at 13 s.
struct TimedKill : RunRecords {
  explicit TimedKill(const std::string& ready = "") {
    roulette::test::SystemRun run;
    run.changed_plan().parts.at(0).ready = ready;
    experiment = run.experiment;
    Phase& baseline = events.phases.emplace_back();
    baseline.name = "undisturbed";
    baseline.t_us = kSecondUs;
    FaultRecord& fault = faults.emplace_back();
    fault.fired = true;
    fault.signal = "SIGKILL";
    fault.victim = fault.role = "payout";
    fault.point = "payout.process.at_time";
    fault.reaped_us = fault.sent_us = 10 * kSecondUs;
    fault.restarted_us = 12 * kSecondUs;
    fault.ready_us = 13 * kSecondUs;
  }
  [[nodiscard]] const Events& log() const override { return events; }

  void request_at(std::int64_t second, int status, std::int64_t took_us = 1000) {
    ClientRequest& one = requests.emplace_back();
    one.coordinator = scratch::Text("service");
    one.invoked_us = second * kSecondUs;
    one.answered_us = one.invoked_us + took_us;
    one.answered = status != 0;
    one.status = status;
  }
  // Four a second, from the first time to the last.
  void messages(const char* method, std::int64_t from_s, std::int64_t to_s) {
    for (std::int64_t at = from_s * kSecondUs; at <= to_s * kSecondUs; at += kSecondUs / 4) {
      TapSeen seen;
      seen.tap = scratch::Text("node-rpc");
      seen.method = scratch::Text(method);
      seen.t_us = at;
      taps.push_back(seen);
    }
  }
  [[nodiscard]] bool takes_part(std::int64_t hold_us = 0) const {
    const auto rows = [this](const std::function<void(const ClientRequest&)>& take) {
      for (const ClientRequest& one : requests) take(one);
    };
    return involved_parts(*this, rows, hold_us, node).contains("payout");
  }

  Events events;
  WitnessReplies node;
  std::vector<ClientRequest> requests;
};

}  // namespace

TEST_CASE("a part takes part if requests fail while it alone is down") {
  TimedKill run;
  run.request_at(2, 200);
  run.request_at(11, 200);
  CHECK_FALSE(run.takes_part());
  run.request_at(11, GENERATE(0, 503));
  CHECK(run.takes_part());
  SECTION("unless they failed without any fault too") {
    run.request_at(3, 503);
    CHECK_FALSE(run.takes_part());
  }
  SECTION("unless another fault can be the cause") {
    FaultRecord other = run.faults.front();
    other.victim = "db";
    run.faults.push_back(other);
    CHECK_FALSE(run.takes_part());
  }
}

TEST_CASE("a part at the address of the requests takes part, unless they succeed without it") {
  TimedKill run("127.0.0.1:8080"), elsewhere("127.0.0.1:9999");
  run.part_events = elsewhere.part_events = {PartEvent{record::kOwnsReadyPort, "payout"}};
  CHECK(run.takes_part());
  run.request_at(11, 200);
  CHECK_FALSE(run.takes_part());
  CHECK_FALSE(elsewhere.takes_part());
}

TEST_CASE("a part that was hit does not take part merely by naming the address of the requests") {
  TimedKill run("127.0.0.1:8080");
  run.faults.front().signal = GENERATE("SIGKILL", "partition");
  run.request_at(2, 200);
  run.request_at(14, 200);
  CHECK_FALSE(run.takes_part());
  SECTION("a request waited for the end of the fault, and the machine was not to blame") {
    run.request_at(9, 200, 5 * kSecondUs);
    CHECK(run.takes_part());
    run.events.stalls = {{"cpu", 10 * kSecondUs, 13 * kSecondUs, 3 * kSecondUs}};
    CHECK_FALSE(run.takes_part());
  }
  SECTION("a request waited, but the service is slow anyway") {
    run.request_at(3, 200, 2 * kSecondUs);
    run.request_at(9, 200, 5 * kSecondUs);
    CHECK_FALSE(run.takes_part());
  }
  SECTION("its port was closed, although another part was down too") {
    FaultRecord other = run.faults.front();
    other.victim = "db";
    run.faults.push_back(other);
    run.request_at(11, 0);
    CHECK_FALSE(run.takes_part());
    run.requests.back().not_sent = true;
    CHECK(run.takes_part());
  }
  SECTION("a part that was not hit is still listed") {
    run.faults.clear();
    CHECK(run.takes_part());
  }
  SECTION("older records name no owner") {
    run.folder_version = FolderVersion::WithHolds;
    CHECK(run.takes_part());
  }
}

TEST_CASE("a part that was hit is the server behind a tap only if the address is its own") {
  TimedKill run("db:5432");
  const auto plan = std::make_shared<experiment::SystemPlan>(*run.experiment.system);
  plan->taps.at(0).to = "db:5432";
  run.experiment.system = plan;
  run.messages("query", 2, 30);
  CHECK_FALSE(run.takes_part());
  plan->parts.at(0).target.is_container = true;
  CHECK_FALSE(run.takes_part());
  plan->parts.at(0).ready = plan->taps.at(0).to = "payout:5432";
  CHECK(run.takes_part());
}

TEST_CASE("the judge reads from the environment which parts had their listening socket") {
  const roulette::test::SystemRun run;
  const auto owners = [&run] {
    TimedKill records;
    read_part_records(run.path(), records);
    return records.part_events;
  };
  CHECK(owners().empty());
  json environment = json::parse(run.read("environment.json"));
  environment["parts"]["payout"][record::kOwnsReadyPort] = true;
  run.write("environment.json", environment.dump(2) + "\n");
  const std::vector<PartEvent> found = owners();
  REQUIRE(found.size() == 1);
  CHECK(found.front().event == record::kOwnsReadyPort);
  CHECK(found.front().part == "payout");
}

TEST_CASE("a part is not taken for the node by an address that another part has too") {
  TimedKill run("127.0.0.1:18443");
  run.node.silences = {{10 * kSecondUs, 13 * kSecondUs}};
  CHECK(run.takes_part());
  const auto plan = std::make_shared<experiment::SystemPlan>(*run.experiment.system);
  plan->parts.push_back(plan->parts.at(0));
  plan->parts.back().name = "node";
  run.experiment.system = plan;
  CHECK_FALSE(run.takes_part());
  plan->parts.at(0).target.program = "/usr/bin/bitcoind";
  CHECK(run.takes_part());
}

TEST_CASE("a part is not the node if the node answers without it") {
  // The node is asked ten times a second, and does not answer in this time.
  const auto is_node_if_silent = [](const Interval& silence) {
    workload::payments::AnswerSamples answers;
    answers.note_fault(9 * kSecondUs);
    for (std::int64_t at = 0; at < 100 * kSecondUs; at += kSecondUs / 10)
      answers.note_question({at, at + 1000}, !silence.contains(at, at));
    CHECK(answers.samples().answers.size() < 30);
    TimedKill run("127.0.0.1:18443");
    run.node = answers.samples();
    return run.takes_part();
  };
  CHECK_FALSE(is_node_if_silent({0, 0}));
  CHECK(is_node_if_silent({10 * kSecondUs, 13 * kSecondUs}));
  CHECK(is_node_if_silent({10 * kSecondUs, 10 * kSecondUs + 200'000}));  // a supervisor was faster
  CHECK(is_node_if_silent({10 * kSecondUs - 100'000, 13 * kSecondUs}));  // a question was under way
  CHECK_FALSE(is_node_if_silent({5 * kSecondUs, 13 * kSecondUs}));       // it was silent anyway
  CHECK_FALSE(is_node_if_silent({20 * kSecondUs, 23 * kSecondUs}));
}

TEST_CASE("a part that was hit is the node only if the node failed to answer meanwhile") {
  TimedKill run("127.0.0.1:18443");
  FaultRecord& fault = run.faults.front();
  fault.signal = GENERATE("SIGKILL", "partition");
  fault.restarted_us = fault.sent_us + 50'000;  // no question falls into its absence
  CHECK_FALSE(run.takes_part());
  SECTION("its questions failed") {
    run.node.silences = {{fault.sent_us + 80'000, *fault.ready_us}};
    CHECK(run.takes_part());
  }
  SECTION("a question waited for the end of the fault, and the machine was not to blame") {
    workload::payments::AnswerSamples answers;
    answers.note_fault(fault.sent_us);
    answers.note_question({fault.sent_us - 1000, *fault.ready_us}, true);
    run.node = answers.samples();
    CHECK(run.takes_part());
    run.events.stalls = {{"cpu", fault.sent_us, *fault.ready_us, 2 * kSecondUs}};
    CHECK_FALSE(run.takes_part());
  }
  SECTION("a part that was not hit is still listed") {
    run.faults.clear();
    CHECK(run.takes_part());
  }
}

TEST_CASE("a part takes part if a request waits for its return") {
  const auto takes_part_with = [](std::int64_t usual_us, std::int64_t took_us) {
    TimedKill run;
    run.request_at(2, 200, usual_us);
    run.request_at(11, 200, took_us);
    return run.takes_part();
  };
  CHECK(takes_part_with(1000, 3 * kSecondUs));
  CHECK_FALSE(takes_part_with(1000, kSecondUs - 1));       // it was answered without the part
  CHECK_FALSE(takes_part_with(kSecondUs, 3 * kSecondUs));  // the service is slow anyway
}

TEST_CASE("a part takes part if one message stays away from its death until its return") {
  struct Flow {
    std::int64_t from_s = 2, until_s = 10, again_s = 14, request_s = 11, hold_s = 10;
  };
  const auto takes_part_with = [](const Flow& flow) {
    TimedKill run;
    run.messages("getblockcount", 2, 30);  // of another part
    run.messages("sendrawtransaction", flow.from_s, flow.until_s);
    run.messages("sendrawtransaction", flow.again_s, 30);
    run.request_at(flow.request_s, 200);
    return run.takes_part(flow.hold_s * kSecondUs);
  };
  CHECK(takes_part_with({}));
  CHECK_FALSE(takes_part_with({.from_s = 9}));                 // too few show what is usual
  CHECK_FALSE(takes_part_with({.until_s = 7}));                // it had stopped before
  CHECK_FALSE(takes_part_with({.again_s = 11}));               // it came without the part
  CHECK_FALSE(takes_part_with({.again_s = 25, .hold_s = 0}));  // it did not come back with it
  CHECK_FALSE(takes_part_with({.request_s = 14}));             // the load had paused too
  CHECK_FALSE(takes_part_with({.hold_s = 1}));                 // it may have waited for a block
}

TEST_CASE("a tap keeps its recovery from a partition although it also delayed a message") {
  TimedKill run;
  run.faults.front().role = "tap";
  run.faults.front().signal = "delay";
  CHECK(recoveries_from_outages(run).empty());
  run.faults.push_back(run.faults.front());
  run.faults.back().signal = "partition";
  CHECK(recoveries_from_outages(run).at("tap").ms == std::vector<double>{3000});
}

TEST_CASE("a pass states its parts, points, faults and objectives") {
  const Strength strength = roulette::test::SystemRun().judged().strength;
  CHECK(strength.parts == PartNames{"payout"});
  CHECK(strength.parts_hit == strength.parts);
  CHECK(strength.faults.at("SIGKILL") == 1);
  CHECK(strength.points_tested.size() == 1);
  CHECK(strength.not_tried ==
        std::vector<std::string>{"power-loss", "graceful-stop", "pause", "network-cut", "message"});
  CHECK_FALSE(weakened_bound({{"system.parts.payout.returns_within_ms", 9000},
                              {"system.payment.paid_within_s", 5},
                              {"floor.settled", 3, true}},
                             strength.objectives));
  CHECK(weakened_bound({{"system.payment.paid_within_s", 4}}, strength.objectives));
}

TEST_CASE("the strength names the share that must succeed, and no floor") {
  Strength strength;
  strength.objectives = {{"system.payment.paid_within_s", 5}, {"floor.settled", 3, true}};
  CHECK_THAT(strength_sentence(strength, "payment"),
             Catch::Contains("objectives: system.payment.paid_within_s 5; build"));
  strength.objectives.push_back({"system.payment.success_percent", 90, true});
  CHECK_THAT(strength_sentence(strength, "payment"),
             Catch::Contains("paid_within_s 5, system.payment.success_percent 90; build"));
}

TEST_CASE("a hyphen in the name of a user's process does not give it a role") {
  CHECK(role_of_process(TimedKill().experiment, "payout-worker") == "payout-worker");
}

}  // namespace roulette::chaos::judge
