// A sequence of faults on a system that exists only here, in simulated time; what the payment
// workload reports to it; and the judge's rules for its records.
#include <catch2/catch.hpp>

#include <algorithm>
#include <csignal>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "chaos/engine/fault_sequence.h"
#include "chaos/experiment/experiment_input.h"
#include "chaos/experiment/sequence_text.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/judge/sequence_rules.h"
#include "chaos/targets/senders.h"
#include "chaos/targets/victim_capabilities.h"
#include "chaos/workload/payments/order_outcomes.h"
#include "common/json/json.h"

using namespace roulette;
using namespace roulette::chaos::experiment;
using namespace roulette::chaos::targets;
using roulette::json;

namespace {

constexpr const char* kSend = "node.send.answer.before";
const std::string kRestart = "signal: SIGKILL, recover: {how: restart, after_ms: 0}";
const std::string kKillPayout = "{target: {part: payout}, " + kRestart + "}";
const std::string kKillDb = "{target: {part: db}, " + kRestart + "}";

std::string kill_at(const std::string& trigger, const std::string& more = "") {
  return "{target: {part: payout}, trigger: {point: " + trigger + "}, " + kRestart + more + "}";
}

std::string kill_sender_at(const std::string& trigger, const std::string& more = "") {
  return "{target: sender, trigger: {point: " + trigger + "}, " + kRestart + more + "}";
}

std::string text_with(const std::vector<std::string>& faults, const std::string& sequence_keys) {
  std::string text = R"(title: t
description: d
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain: {rpc: "http://127.0.0.1:1", cookie: c}
      parts: {payout: {command: [payout]}, db: {command: [db]}}
      leader: {command: [who-leads]}
      taps: {node: {listen: "127.0.0.1:2", to: "127.0.0.1:1"}}
      payment:
        request: {url: "http://127.0.0.1:3/", body: {i: "{id}", to: "{address}", n: "{amount_sat}"}}
        accepted: [200]
        paid_within_s: 20
    workload: {clients: 1, rate_per_s: 0, duration_s: 100, undisturbed_s: 0}
)";
  text += "    sequence: {wait_ms: 4000, optional: true" + sequence_keys + "}\n    faults:\n";
  for (const std::string& fault : faults) text += "      - " + fault + "\n";
  return text;
}

Experiment file_with(const std::vector<std::string>& faults,
                     const std::string& sequence_keys = "") {
  const Result<Experiment> parsed =
      parse_experiment(text_with(faults, sequence_keys), "sequence.yaml");
  if (!parsed) FAIL(parsed.error().message);
  return *parsed;
}

// The parts, the tap and the workload. Nothing happens unless the test says so.
struct SequenceScene final : Victims, Points, Senders, FindsLeader, chaos::workload::Workload {
  explicit SequenceScene(const std::vector<std::string>& faults,
                         const std::string& sequence_keys = "")
      : experiment(file_with(faults, sequence_keys)) {}

  std::vector<Victim> all() const override { return {{"payout", "payout"}, {"db", "db"}}; }
  std::optional<pid_t> pid(const Victim& /*victim*/) const override { return 4711; }
  bool serving(const Victim& victim) const override { return !down.contains(victim.name); }
  int signal(const Victim& victim, int /*number*/) override {
    killed.push_back(victim.name);
    down.insert(victim.name);
    return 0;
  }
  Status bring_back(const Victim& /*victim*/) override {
    ++starts;
    return {};
  }
  Status resume(const Victim& /*victim*/) override { return {}; }

  void arm(const Victim& /*by*/, const Arm& point) override { armed = point; }
  void disarm(const Victim& /*by*/, std::uint32_t /*arm_id*/) override { armed.reset(); }
  void release(const Victim& /*by*/, const Hit& /*hit*/) override {}
  Status lose(const Victim& by, const Hit& hit) override {
    armed_at_loss = armed;
    return can_lose ? Status{} : Points::lose(by, hit);
  }

  Sender sender(const std::string& /*victim*/) const override { return {sending}; }
  Result<Victim> leader() override { return Victim{sending, sending}; }
  std::string blind_spots(const std::string& /*tap*/) const override { return ""; }

  Status start(const Say& /*say*/) override { return {}; }
  chaos::workload::Generator& generator() override {
    throw std::logic_error("the sequence makes no payload");
  }
  chaos::workload::Client& client() override {
    throw std::logic_error("the sequence uses the load");
  }
  std::uint64_t seed() const override { return 1; }
  chaos::workload::WorkloadLabels labels() const override { return {"", "", ""}; }
  void ask_complete(std::function<void(Result<bool>)> /*done*/) override {}
  chaos::workload::Outcomes outcomes() override { return seen; }
  bool needs_more_load() override { return watches; }
  Duration success_limit() const override { return seconds(30); }
  Duration suspended_since(Instant since) const override { return held ? now - since : Duration{}; }

  void wait(Duration time) {
    for (const Instant until = now + time; now < until; now = now + milliseconds(20))
      sequence.advance(now);
  }
  // The newest operation that the sequence has sent succeeds.
  void succeed() {
    wait(milliseconds(20));
    seen.newest_success = sent.back();
    wait(milliseconds(200));
  }
  // The sequence does not hear of it yet.
  void hit_point() {
    const Arm point = std::exchange(armed, std::nullopt).value();
    engine.hit({"node", "node"}, {point.id, point.point, point.passes, 1, now});
  }
  void pass_point() {
    hit_point();
    wait(milliseconds(20));
  }
  void restart(const std::string& part) {
    const int before = starts;
    engine.ended({part, part}, {loop.now(), {}, {}, {}});
    REQUIRE(loop.run_until([&] { return starts > before; }, seconds(60)));
  }
  void come_up(const std::string& part) {
    down.erase(part);
    engine.serves({part, part});
    wait(milliseconds(20));
  }
  void recover(const std::string& part) {
    restart(part);
    come_up(part);
  }
  // Blocks are held, so the service cannot report the order that met the fault as paid.
  void recover_with_open_order(const std::string& part) {
    seen.unreported = {sent.back()};
    held = true;
    recover(part);
    succeed();
  }
  [[nodiscard]] json line(std::size_t fault) const {
    return json::parse(engine.records().at(fault));
  }

  std::set<std::string> down;
  std::vector<std::string> killed;
  std::string sending = "payout";  // and leading
  int starts = 0;
  std::optional<Arm> armed, armed_at_loss;
  chaos::workload::Outcomes seen;
  std::vector<Instant> sent;
  std::uint64_t open = 0;
  bool held = false, watches = false, can_lose = true;

  runtime::EventLoop loop;
  Instant now = loop.now() + seconds(86'400);  // real time never catches up
  std::unique_ptr<runtime::EventLog> log = runtime::EventLog::disabled();
  Experiment experiment;
  Schedule schedule = draw_schedule(experiment);
  chaos::engine::FaultEngine engine{loop, *log, *this, *this, experiment, schedule};
  chaos::engine::FaultSequence sequence{experiment,
                                        schedule,
                                        engine,
                                        *this,
                                        {[this] { sent.push_back(now); }, [this] { return open; }},
                                        seconds(60),
                                        now};
};

using Names = std::vector<std::string>;

}  // namespace

TEST_CASE("sequence: only an operation from after the recovery lets the next fault come") {
  SequenceScene run({kKillPayout, kKillDb});
  run.wait(seconds(5));
  CHECK(run.killed.empty());
  run.succeed();
  REQUIRE(run.killed == Names{"payout"});
  const Instant while_down = run.sent.back();
  run.recover("payout");
  run.seen.newest_success = while_down;
  run.wait(seconds(5));
  CHECK(run.killed == Names{"payout"});
  CHECK(run.line(1)["passed_us"].is_null());
  run.succeed();
  CHECK(run.killed == Names{"payout", "db"});
  CHECK(run.line(1)["passed_us"].is_number());
  run.recover("db");
  CHECK_FALSE(run.sequence.finished());
  run.succeed();
  CHECK(run.sequence.finished());
  CHECK(run.sequence.problem().empty());
}

TEST_CASE("sequence: the load goes on after the last cell for as long as the workload needs it") {
  const bool runs_out_of_time = GENERATE(false, true);
  SequenceScene run(runs_out_of_time ? Names{kKillPayout, kKillDb} : Names{kKillPayout});
  run.watches = true;
  run.succeed();
  run.recover("payout");
  run.held = true;
  if (runs_out_of_time) run.wait(seconds(100));
  run.seen.held = true;
  run.succeed();
  const std::size_t sent = run.sent.size();
  run.wait(seconds(5));
  CHECK_FALSE(run.sequence.finished());
  CHECK(run.admit());
  run.seen.held = false;
  run.open = 1;
  run.wait(seconds(5));
  CHECK(run.sent.size() == sent);
  run.open = 0;  // the file's load leaves the system idle
  run.wait(milliseconds(900));
  CHECK(run.sent.size() == sent + 5);
  CHECK(run.killed == Names{"payout"});
  run.watches = false;
  run.wait(milliseconds(20));
  CHECK(run.sequence.finished());
  CHECK(run.sequence.problem().empty());
}

TEST_CASE("sequence: it stops with a problem, and does not try the remaining faults") {
  SequenceScene run({kKillPayout, kKillDb});
  run.succeed();
  std::string why;
  SECTION("no operation succeeds, where held time does not count") {
    run.recover("payout");
    run.held = true;
    run.wait(seconds(40));
    CHECK_FALSE(run.sequence.finished());
    run.held = false;
    why = "no new operation succeeded within 30 s";
  }
  SECTION("the victim never returns") {
    run.wait(seconds(60));
    CHECK_FALSE(run.sequence.finished());
    run.wait(seconds(10));
    why = "fault 1 was not over after 65 s";
  }
  SECTION("the workload sees a violation") {
    CHECK_FALSE(run.sequence.finished());
    why = run.seen.violation = "an order was paid twice";
  }
  run.wait(milliseconds(20));
  CHECK(run.sequence.finished());
  CHECK(run.sequence.problem() == "the sequence stopped after fault 1: " + why);
  CHECK(run.line(2)["had_turn"] == false);
  CHECK(run.killed == Names{"payout"});
}

TEST_CASE("sequence: a service that works off its backlog is waited for") {
  SequenceScene run({kKillPayout});
  run.succeed();
  run.seen.unfinished.assign(3, run.sent.back());
  run.recover("payout");
  for (; !run.seen.unfinished.empty(); run.seen.unfinished.pop_back()) run.wait(seconds(20));
  run.succeed();
  CHECK(run.sequence.finished());
  CHECK(run.sequence.problem().empty());
}

TEST_CASE("sequence: when duration_s is over, the cell in progress is completed") {
  SequenceScene run({kKillPayout, kKillDb});
  run.succeed();
  run.recover("payout");
  run.held = true;
  run.wait(seconds(101));
  CHECK_FALSE(run.sequence.finished());
  run.succeed();
  CHECK(run.sequence.finished());
  CHECK(run.sequence.problem().empty());
  CHECK(run.line(1)["passed_us"].is_number());
  CHECK(run.line(2)["had_turn"] == false);
}

TEST_CASE("sequence: a restart waits for an operation that may be lost") {
  const bool same_part = GENERATE(false, true);
  SequenceScene run({kKillPayout, same_part ? kKillPayout : kKillDb});
  run.succeed();
  run.seen.unfinished = {run.sent.back()};
  run.recover("payout");
  run.succeed();
  run.wait(seconds(40));
  CHECK(run.killed.size() == 1);
  CHECK_FALSE(run.sequence.problem().empty());
}

TEST_CASE("sequence: a restart of another part waits while the service may plan a retry") {
  SequenceScene run({kKillPayout, kKillDb});
  run.succeed();
  run.recover_with_open_order("payout");
  run.wait(seconds(10));
  CHECK(run.killed.size() == 1);
  run.held = false;
  run.wait(seconds(4));
  CHECK(run.killed.size() == 2);
}

TEST_CASE("sequence: the sender at a system call is known, so only another part's restart waits") {
  const std::string part = GENERATE("payout", "db");
  SequenceScene run({kKillPayout, kill_sender_at("'" + part + ".fsync(journal).after'")});
  run.succeed();
  run.recover_with_open_order("payout");
  CHECK(run.armed.has_value() == (part == "payout"));
}

TEST_CASE("sequence: a sender that has just been restarted is killed again without a wait") {
  SequenceScene run({kKillPayout, kill_sender_at(kSend)});
  run.succeed();
  run.recover_with_open_order("payout");
  run.pass_point();
  CHECK(run.killed == Names{"payout", "payout"});
}

TEST_CASE("sequence: an unexpected sender is spared until a retry has had its time") {
  const std::string anchor = "node.sign.request.before";
  SequenceScene run({kill_sender_at(kSend), kill_sender_at(std::string(kSend) + ", after: " +
                                                           anchor + ", occurrence: 2")});
  run.succeed();
  run.pass_point();
  run.recover_with_open_order("payout");
  run.sending = "db";
  for (int tries = 0; tries < 2; ++tries) {  // the next operation may reach `payout` again
    REQUIRE((run.armed && run.armed->point == anchor));
    run.pass_point();
    CHECK(run.armed->passes == 2);
    run.wait(seconds(1));
    run.pass_point();
    CHECK_FALSE(run.armed);  // the spared operation goes on for a moment
    run.wait(seconds(5));
  }
  CHECK_FALSE(run.armed);
  CHECK(run.killed == Names{"payout"});
  CHECK(run.line(2)["had_turn"] == false);
  run.held = false;
  run.wait(milliseconds(200));
  REQUIRE((run.armed && run.armed->point == anchor));
  run.pass_point();
  run.pass_point();
  CHECK(run.killed == Names{"payout", "db"});
}

TEST_CASE("sequence: a new leader is spared until a retry has had its time") {
  SequenceScene run({kKillPayout, "{target: leader, " + kRestart + "}"});
  run.succeed();
  run.sending = "db";
  run.recover_with_open_order("payout");
  run.wait(seconds(5));
  CHECK(run.killed == Names{"payout"});
  run.held = false;
  run.wait(milliseconds(200));
  CHECK(run.killed == Names{"payout", "db"});
}

TEST_CASE("sequence: any sender is killed once the earlier cell's orders are reported") {
  SequenceScene run({kKillPayout, kill_sender_at(kSend)});
  run.succeed();
  run.recover_with_open_order("payout");
  run.seen.unreported.clear();
  run.wait(milliseconds(20));
  run.sending = "db";
  run.pass_point();
  CHECK(run.killed == Names{"payout", "db"});
}

TEST_CASE("sequence: a second kill of an unexpected sender counts as not tried") {
  const std::string again = kill_sender_at(kSend, ", during_recovery: true");
  SequenceScene run({kill_sender_at(kSend), kKillPayout, again, kKillPayout, again});
  const bool is_optional = run.experiment.sequence->optional = GENERATE(false, true);
  run.succeed();
  run.pass_point();
  run.recover_with_open_order("payout");
  REQUIRE(run.killed.size() == (is_optional ? 2 : 1));  // a file that needs it does not risk that
  if (!is_optional) return;
  run.recover("payout");
  run.sending = "db";
  run.pass_point();
  CHECK(run.line(3)["had_turn"] == false);
  run.succeed();
  run.wait(seconds(5));
  CHECK(run.killed == Names{"payout", "payout"});  // and the next cell waits
  run.held = false;
  run.wait(milliseconds(200));
  CHECK(run.killed.size() == 3);
}

TEST_CASE("sequence: a second kill that was armed early and taken back is not armed again") {
  SequenceScene run(
      {kill_sender_at(kSend),
       "{target: {tap: node}, trigger: {point: " + std::string(kSend) + "}, do: lose-answer}",
       kill_sender_at(kSend, ", during_recovery: true")});
  run.succeed();
  run.pass_point();
  run.recover_with_open_order("payout");
  run.sending = "db";
  run.hit_point();
  run.pass_point();
  CHECK(run.line(2)["fired"] == true);
  CHECK(run.line(3)["had_turn"] == false);
  CHECK_FALSE(run.armed);
}

TEST_CASE("sequence: each cell may guess its sender") {
  SequenceScene run({kill_sender_at(kSend), kill_sender_at(kSend), kill_sender_at(kSend)});
  run.succeed();
  run.pass_point();
  for (int cell = 0; cell < 2; ++cell) {
    run.recover_with_open_order(run.killed.back());
    run.sending = "db";
    run.pass_point();
    run.wait(milliseconds(200));
    run.sending = "payout";
    run.pass_point();
  }
  CHECK(run.killed == Names(3, "payout"));
}

TEST_CASE("sequence: a cell waits until the workload has room for it") {
  SequenceScene run({kKillPayout, kKillDb});
  run.succeed();
  run.recover("payout");
  run.seen.admits_fault = false;
  run.succeed();
  CHECK(run.killed.size() == 1);
  run.seen.admits_fault = true;
  run.wait(seconds(1));
  CHECK(run.killed.size() == 2);
}

TEST_CASE("sequence: the load rests during a fault for as long as nothing succeeds") {
  SequenceScene run({kKillPayout});
  run.succeed();
  run.wait(seconds(9));
  CHECK(run.admit());
  run.wait(seconds(2));
  CHECK_FALSE(run.admit());
  const std::size_t sent = run.sent.size();
  run.wait(seconds(8));
  CHECK(run.sent.size() > sent);
  if (GENERATE(false, true))
    run.recover("payout");
  else
    run.succeed();
  CHECK(run.admit());
}

TEST_CASE("sequence: closing restarts wait for the hold of the last cell, and share their own") {
  SequenceScene run({kKillPayout, kKillPayout, kKillDb}, ", closing: 2");
  run.succeed();
  run.recover_with_open_order("payout");
  run.wait(seconds(20));
  CHECK(run.killed.size() == 1);
  run.held = false;
  run.wait(milliseconds(200));
  REQUIRE(run.killed.size() == 2);
  run.recover_with_open_order("payout");
  CHECK(run.killed == Names{"payout", "payout", "db"});
}

TEST_CASE("sequence: closing faults come after duration_s, but not after a violation") {
  SequenceScene run({kKillPayout, kKillPayout, kKillDb}, ", closing: 1");
  run.succeed();
  run.recover("payout");
  run.held = true;
  run.wait(seconds(100));
  const bool is_violated = GENERATE(false, true);
  if (is_violated) run.seen.violation = "an order was paid twice";
  run.succeed();
  CHECK(run.killed == (is_violated ? Names{"payout"} : Names{"payout", "db"}));
  CHECK(run.line(2)["had_turn"] == false);
  CHECK(run.sequence.problem().empty() != is_violated);
}

TEST_CASE("sequence: a survey is read, but not run, and `closing` counts whole cells") {
  const auto refusal = [](const std::string& keys) {
    const auto read = parse_experiment_input(
        text_with({kKillPayout, kill_at(kSend, ", during_recovery: true")}, keys), "f.yaml");
    return read ? "" : read.error().message;
  };
  CHECK(file_with({kKillPayout}, ", survey: true").sequence->survey);
  CHECK_THAT(refusal(", survey: true"), Catch::Contains("remove the key"));
  CHECK_THAT(refusal(", closing: 1"), Catch::Contains("during_recovery"));
  CHECK(refusal(", closing: 2").empty());
  CHECK_THAT(refusal(", closing: 3"), Catch::Contains("more than the number"));
}

TEST_CASE("sequence: a pause at a step waits until few payments tie up coins, if it is optional") {
  SequenceScene run({"{target: {part: payout}, trigger: {point: " + std::string(kSend) +
                     "}, signal: SIGSTOP, recover: {how: continue, after_ms: 60000}}"});
  const bool is_optional = GENERATE(false, true);
  run.experiment.sequence->optional = is_optional;
  run.seen.is_crowded = true;
  run.succeed();
  run.wait(seconds(1));
  CHECK(run.armed.has_value() != is_optional);
  run.seen.is_crowded = false;
  run.wait(seconds(1));
  CHECK(run.armed);
}

TEST_CASE("sequence: passes count from the anchor, with one operation at a time") {
  SequenceScene run(
      {kill_at(std::string(kSend) + ", after: node.sign.request.before, occurrence: 2")});
  run.open = 1;
  run.succeed();
  CHECK_FALSE(run.armed);
  run.open = 0;
  run.sent.clear();
  while (!run.armed) run.wait(milliseconds(20));
  CHECK(run.armed->point == "node.sign.request.before");
  CHECK_FALSE(run.admit());
  run.open = 1;
  run.wait(seconds(1));
  CHECK(run.sent.size() == 1);
  run.pass_point();
  CHECK(run.killed.empty());
  CHECK((run.armed->point == kSend && run.armed->passes == 2));
  run.pass_point();
  CHECK(run.killed == Names{"payout"});
  CHECK(run.line(1).contains("anchor_us"));
}

TEST_CASE("sequence: a point meets two orders at once, so that a batch has more than one") {
  const bool counts_passes = GENERATE(false, true);
  const std::uint32_t clients = GENERATE(1U, 2U);
  SequenceScene run({kill_at(std::string(kSend) + (counts_passes ? ", occurrence: 2" : ""))});
  run.experiment.workload.clients = clients;
  run.open = 1;
  run.succeed();
  run.open = 0;
  run.sent.clear();
  while (!run.armed) run.wait(milliseconds(20));
  run.open = 1;
  run.wait(seconds(1));
  CHECK(run.sent.size() == (counts_passes ? 1 : clients));
  CHECK(run.sent.front() == run.sent.back());
}

TEST_CASE("sequence: a fault that is not reached is given up with its second fault") {
  SequenceScene run({kill_at(kSend), kill_at(kSend, ", during_recovery: true"), kKillDb});
  run.succeed();
  run.wait(seconds(5));
  run.succeed();
  CHECK(run.killed == Names{"db"});
  CHECK((run.line(1)["had_turn"] == true && run.line(1)["fired"] == false));
  CHECK(run.line(2)["why_not"] == "the fault before it was not injected");
}

TEST_CASE("sequence: a second kill hits a part that has restarted and is not ready") {
  SequenceScene run({kKillPayout, kill_at(kSend, ", during_recovery: true")});
  run.succeed();
  run.pass_point();  // a last message of the dying process
  CHECK(run.killed.size() == 1);
  run.restart("payout");
  run.pass_point();
  CHECK(run.killed.size() == 2);
  run.recover("payout");
  run.succeed();
  CHECK(run.sequence.finished());
  CHECK((run.engine.proven(1) && run.engine.proven(2)));
}

TEST_CASE("sequence: a second fault is armed before a tap drops the message of the first") {
  const std::string reaction = "node.abort.request.before";
  SequenceScene run(
      {"{target: {tap: node}, trigger: {point: " + std::string(kSend) + "}, do: lose-answer}",
       kill_at(reaction, ", during_recovery: true")});
  run.can_lose = GENERATE(true, false);
  run.succeed();
  run.hit_point();
  REQUIRE(run.armed_at_loss.has_value());
  CHECK(run.armed_at_loss->point == reaction);
  run.pass_point();  // before the sequence has seen the first fault
  CHECK(run.killed == (run.can_lose ? Names{"payout"} : Names{}));
  CHECK_FALSE(run.armed.has_value());
}

TEST_CASE("sequence: a hit after a failed first fault adds no earlier reason to the second") {
  SequenceScene run(
      {"{target: {tap: node}, trigger: {point: " + std::string(kSend) + "}, do: lose-answer}",
       kill_at("node.abort.request.before", ", during_recovery: true")});
  run.can_lose = false;
  run.succeed();
  run.hit_point();
  const Arm second = std::exchange(run.armed, std::nullopt).value();
  run.engine.hit({"node", "node"}, {second.id, second.point, second.passes, 2, run.now});
  run.engine.declined(second.id, "it was in a block");
  CHECK(run.line(2)["why_not"] == "it was in a block");
}

TEST_CASE("sequence: its faults are described by their turn") {
  const Experiment file =
      file_with({kKillDb, kill_at(std::string(kSend) + ", after: node.sign.request.before",
                                  ", during_recovery: true")});
  const Schedule schedule = draw_schedule(file);
  CHECK(fault_sentence(file, schedule.instances[0]) == "Kill db (SIGKILL) in its turn");
  CHECK(fault_sentence(file, schedule.instances[1]) ==
        "Kill payout (SIGKILL) at pass 1 of node.send.answer.before after node.sign.request.before"
        ", during the recovery from the previous fault");
  CHECK(json::parse(terms_json(*file.system))["sequence"] ==
        json{{"optional", true}, {"during_recovery", {1}}});
}

TEST_CASE("sequence: an order succeeds by its payment, and 20 may be unconfirmed") {
  std::vector<chaos::workload::payments::Order> orders{{"a", "", 1000}};
  chaos::workload::payments::OrderOutcomes::State state{Instant{5}, true};
  Instant now{};
  Duration excused{};
  const Experiment file = file_with({kKillDb});
  chaos::workload::payments::OrderOutcomes outcomes(
      chaos::workload::payments::payout_plan(*file.system),
      {[&] { return now; }, [&] { return std::cref(orders); },
       [&](const chaos::workload::payments::Order&) { return state; },
       [&](Instant since) { return now - since; }, [&] { return excused; }});
  CHECK(outcomes.look().unfinished.size() == 1);
  CHECK_FALSE(outcomes.look().newest_success);
  SECTION("paid") {
    state.offered = 1000;
    CHECK(outcomes.look().newest_success == Instant{5});
    orders.resize(20, orders.front());
    CHECK_FALSE(outcomes.look().admits_fault);
    CHECK_FALSE(outcomes.has_room());
    CHECK(outcomes.look().is_crowded);
    state.in_block = true;
    CHECK(outcomes.look().admits_fault);
    CHECK(outcomes.look().violation.empty());
    state.offered = 2000;
    now = now + seconds(1);
    CHECK(outcomes.look().violation == "order a was paid more than its amount");
  }
  SECTION("never paid") {
    now = now + seconds(20);
    CHECK(outcomes.look().violation.empty());
    now = now + seconds(11);
    excused = seconds(12);  // by stalls of the machine
    CHECK(outcomes.look().violation.empty());
    now = now + seconds(1);
    CHECK(outcomes.look().violation == "order a was accepted, and not paid within paid_within_s");
  }
}

TEST_CASE("sequence: a service gets no more orders than it can pay in half of its deadline") {
  using chaos::workload::payments::Order;
  using chaos::workload::payments::OrderOutcomes;
  std::vector<Order> orders;
  std::vector<OrderOutcomes::State> states;
  Instant now{};
  const Experiment file = file_with({kKillDb});  // paid_within_s: 20
  OrderOutcomes outcomes(chaos::workload::payments::payout_plan(*file.system),
                         {[&] { return now; }, [&] { return std::cref(orders); },
                          [&](const Order& order) { return states.at(std::stoul(order.id)); },
                          [](Instant /*since*/) { return Duration{}; }});
  const auto admitted_after = [&](int wait_s) {
    now = now + seconds(wait_s);
    int count = 0;
    for (; outcomes.look().admits_fault && !outcomes.is_saturated(); ++count) {
      orders.push_back({std::to_string(orders.size()), "", 1000});
      states.push_back({now, true});
    }
    return count;
  };
  CHECK(admitted_after(0) == 2);
  SECTION("one at a time, slowly") {
    states[0].offered = 1000;
    CHECK(admitted_after(8) == 1);
    CHECK(admitted_after(15) == 0);
  }
  SECTION("one at a time, quickly") {
    states[0].offered = 1000;
    CHECK(admitted_after(2) == 4);
  }
  SECTION("all at once, on a slow timer") {
    states[0].offered = states[1].offered = 1000;
    CHECK(admitted_after(8) == 16);  // until the hold has no more room
  }
  SECTION("declined ones are no work") {
    states[0].declined = true;
    CHECK(admitted_after(0) == 1);
  }
  SECTION("lost ones do not block it for good") {
    CHECK(admitted_after(9) == 0);
    CHECK(admitted_after(1) == 1);
  }
}

TEST_CASE("sequence: the judge wants a success after each cell, and allows for a second kill") {
  struct Records final : chaos::judge::RunRecords {
    chaos::judge::Events events;
    const chaos::judge::Events& log() const override { return events; }
  } records;
  records.experiment = file_with({kKillPayout, kill_at(kSend, ", during_recovery: true"), kKillDb});
  for (const auto& [sent_us, ready_us] : {std::pair{100, 300}, {150, 300}, {500, 600}}) {
    chaos::judge::FaultRecord& fault = records.faults.emplace_back();
    fault.fault_id = records.faults.size();
    fault.rule = fault.fault_id - 1;
    fault.fired = true;
    fault.sent_us = sent_us;
    fault.ready_us = ready_us;
  }
  const auto doubted = [&](const std::set<std::int64_t>& successes_us) -> std::int64_t {
    const auto doubt = chaos::judge::separation_doubt(records, [&](std::int64_t from_us) {
      const auto first = successes_us.lower_bound(from_us);
      return first == successes_us.end() ? std::nullopt : std::optional(*first);
    });
    return doubt ? std::get<std::int64_t>(doubt->arguments.at("fault")) : 0;
  };
  CHECK(doubted({400, 700}) == 0);
  CHECK(doubted({200, 700}) == 1);
  CHECK(doubted({400, 550}) == 3);

  CHECK(chaos::judge::return_allowance_us(records, records.faults[0], 60) == 260);
  CHECK(chaos::judge::return_allowance_us(records, records.faults[0], 40) ==
        40);  // late before that
  CHECK(chaos::judge::return_allowance_us(records, records.faults[1], 60) == 60);
  records.faults[2].reaped_us = 510;
  records.faults[2].restarted_us = 580;
  CHECK(chaos::judge::return_allowance_us(records, records.faults[2], 60) == 130);

  CHECK_FALSE(chaos::judge::is_waived(records, records.faults[2]));
  records.faults[2].fired = false;
  CHECK(chaos::judge::is_waived(records, records.faults[2]));
  records.experiment.sequence->optional = false;
  CHECK_FALSE(chaos::judge::is_waived(records, records.faults[2]));
}
