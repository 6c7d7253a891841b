// Faults on parts that are no processes of a cluster: what the engine does with whatever stands
// behind its seams.
#include <catch2/catch.hpp>

#include <algorithm>
#include <csignal>
#include <map>
#include <set>

#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/engine/faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/fault/network_control.h"
#include "chaos/fault/operation_control.h"
#include "chaos/targets/senders.h"
#include "chaos/targets/victim_capabilities.h"
#include "chaos/workload/payments/chain_control.h"
#include "chaos/workload/signing/signing_plan.h"
#include "common/json/json.h"

using namespace roulette;
using namespace roulette::chaos::experiment;
using namespace roulette::chaos::targets;
using roulette::json;

namespace {

constexpr Duration kFaultTimeout = seconds(20);
const Victim kPayout{"payout", "payout"}, kBooks{"payout", "books"};
const Victim kTap{"node-rpc", "node-rpc"};

// Two parts of somebody's system and a tap that its messages pass. What becomes of them is reported
// in the loop's next turn.
class System final : public Victims,
                     public FindsLeader,
                     public CutsPower,
                     public TakesRecords,
                     public Points,
                     public Senders {
 public:
  explicit System(runtime::EventLoop& loop) : loop_(loop) {}
  chaos::engine::FaultEngine* engine = nullptr;
  bool shows_ends = true;
  bool has_succeeded = true;
  bool ready_when_resumed = true;
  std::set<Victim> down;
  std::vector<std::string> done;  // in order

  std::vector<Victim> parts = {kPayout, kBooks};
  Result<Victim> leads = Error{ErrorKind::Preflight, "an election is under way"};

  std::vector<Victim> all() const override { return parts; }
  bool admits_faults() const override { return has_succeeded; }
  std::optional<Instant> synced;
  int cut_power(const Victim& victim) override { return signal(victim, SIGKILL); }
  bool has_outrun_power_loss(const Victim&, Instant since) override { return synced > since; }
  Result<Victim> leader() override { return leads; }
  std::optional<pid_t> pid(const Victim&) const override { return 4711; }
  bool serving(const Victim& victim) const override { return !down.contains(victim); }
  int signal(const Victim& victim, int number) override {
    done.push_back((number == SIGSTOP ? "SIGSTOP " : "SIGKILL ") + victim.name);
    down.insert(victim);
    loop_.post([this, victim, number] {
      if (number == SIGSTOP) return engine->paused(victim);
      engine->ended(victim, {loop_.now(), {}, {}, {}});
    });
    return 0;
  }
  // Its ends have no exit status, so they prove nothing where one is promised.
  bool reports_exit_status() const override { return !shows_ends; }
  Status bring_back(const Victim& victim) override {
    done.push_back("start " + victim.name);
    down.erase(victim);
    loop_.post([this, victim] { engine->serves(victim); });
    return {};
  }
  Status resume(const Victim& victim) override {
    done.push_back("continue " + victim.name);
    if (ready_when_resumed) down.erase(victim);
    loop_.post([this, victim] { engine->went_on(victim); });
    return {};
  }
  Status keep_records(const Victim& victim) override {
    return Error{ErrorKind::Refused, "the records of " + victim.name + " are not ours to keep"};
  }
  Status take_records(const Victim& victim, RecoverHow how, std::uint32_t /*fault_id*/) override {
    if (how != RecoverHow::Restored)
      return Error{ErrorKind::Refused, "the records of " + victim.name + " are not ours to take"};
    done.push_back("take the share of " + victim.name);
    return {};
  }

  void arm(const Victim& by, const Arm& arm) override {
    done.push_back("arm " + by.name + " " + std::to_string(arm.passes));
    armed = arm;
  }
  void disarm(const Victim& by, std::uint32_t) override { done.push_back("disarm " + by.name); }
  void release(const Victim&, const Hit& hit) override {
    done.push_back("release " + std::to_string(hit.sequence));
  }
  Status lose(const Victim& by, const Hit& hit) override {
    done.push_back("lose " + std::to_string(hit.sequence));
    if (!loses) return Points::lose(by, hit);
    loop_.post([this, by] { engine->ended(by, {loop_.now(), {}, {}, {}}); });
    return {};
  }
  bool loses = true;
  Sender sent_by{"payout", SenderRelation::Victim};
  Sender sender(const std::string&) const override { return sent_by; }
  std::string blind_spots(const std::string&) const override { return ""; }
  void message(std::uint64_t sequence, Duration held_for = {}) {
    engine->hit(kTap, {armed->id, armed->point, 1, sequence, loop_.now(), loop_.now() - held_for});
  }
  std::optional<Arm> armed;

 private:
  runtime::EventLoop& loop_;
};

struct Faults {
  explicit Faults(std::vector<FaultInstance> instances, Experiment file = {})
      : experiment(std::move(file)),
        schedule{std::move(instances), {}},
        engine(loop, *log, system, system, experiment, schedule) {
    system.engine = &engine;
    engine.begin(loop.now());
  }
  [[nodiscard]] bool settled() {
    return loop.run_until([&] { return engine.settled(); }, kFaultTimeout);
  }
  [[nodiscard]] json record(std::size_t line = 1) const {
    return json::parse(engine.records().at(line));
  }

  runtime::EventLoop loop;
  std::unique_ptr<runtime::EventLog> log = runtime::EventLog::disabled();
  Experiment experiment;
  System system{loop};
  Schedule schedule;
  chaos::engine::FaultEngine engine;
};

FaultInstance kill_at_message(std::uint32_t occurrence) {
  FaultInstance fault;
  fault.id = 1;
  fault.victims = {kPayout};
  fault.point = "node-rpc.sendrawtransaction.answer.before";
  fault.trigger_process = kTap;
  fault.occurrence = occurrence;
  fault.recover.after_ms = 1;
  return fault;
}

FaultInstance kill_at_time(std::uint32_t id, const Victim& victim, std::uint32_t at_ms) {
  FaultInstance fault;
  fault.id = id;
  fault.victims = {victim};
  fault.at_ms = at_ms;
  fault.over_budget = true;
  fault.recover.after_ms = 1;
  return fault;
}

struct Orders final : chaos::fault::OperationControl {
  std::vector<std::string> waiting(Instant /*requested_by*/) const override { return unpaid; }
  bool is_carried_out(const std::string& key) const override { return paid.contains(key); }
  bool request(std::function<void(const std::string&)> sent) override {
    if (has_room) sent("later");
    return has_room;
  }
  bool has_succeeded_since(Instant /*requested*/) override { return paid.contains("later"); }
  bool delays_fault() override { return times_asked++ < times_delayed; }

  bool has_room = true;
  int times_asked = 0, times_delayed = 0;
  std::vector<std::string> unpaid;
  std::set<std::string> paid;
};

}  // namespace

TEST_CASE("a part is killed while a message of its own is held, which goes on once it is dead") {
  Faults run({kill_at_message(2)});
  REQUIRE(run.loop.run_until([&] { return run.system.armed.has_value(); }, kFaultTimeout));
  run.system.message(5);
  REQUIRE(run.settled());
  CHECK(run.system.done ==
        std::vector<std::string>{"arm node-rpc 2", "SIGKILL payout", "release 5", "start payout"});
  const json record = run.record();
  CHECK(record["victim"] == "payout");
  CHECK(record["role"] == "payout");
  CHECK(record["trigger_process"] == "node-rpc");
  CHECK(record["hit"]["sequence"] == 5);
  CHECK(record["proven"] == true);
  CHECK(run.engine.proven(1));
}

TEST_CASE("a fault lets the messages of other instances pass, and waits for one of its victim") {
  Faults run({kill_at_message(1)});
  REQUIRE(run.loop.run_until([&] { return run.system.armed.has_value(); }, kFaultTimeout));
  run.system.sent_by = {"payout-2", SenderRelation::OtherInstance};
  for (std::uint64_t i = 1; i <= 100; ++i) run.system.message(i);
  CHECK(run.engine.fired() == 0);
  CHECK(run.system.done.back() == "release 100");
  run.system.sent_by = {"payout", SenderRelation::Victim};
  run.system.message(101);
  REQUIRE(run.settled());
  CHECK(run.record()["sender_relation"] == "victim");
  CHECK(run.engine.proven(1));
}

TEST_CASE("a fault whose senders stay unknown is injected in the end, and proves nothing") {
  Faults run({kill_at_message(1)});
  REQUIRE(run.loop.run_until([&] { return run.system.armed.has_value(); }, kFaultTimeout));
  run.system.sent_by = {"", SenderRelation::Unknown};
  for (std::uint64_t i = 1; i <= 31; ++i) run.system.message(i);
  REQUIRE(run.settled());
  const json record = run.record();
  CHECK(record["hit"]["sequence"] == 31);
  // NOLINTNEXTLINE(readability-container-size-empty): a JSON string is never empty()
  CHECK(record["sender"] == "");
  CHECK(record["sender_relation"] == "unknown");
  CHECK((record["fired"] == true && record["proven"] == false));
}

TEST_CASE("a fault for the sender waits for a part that is known and within the blast radius") {
  FaultInstance fault = kill_at_message(1);
  fault.victims = {{kSender, kSender}};
  Faults run({fault});
  REQUIRE(run.loop.run_until([&] { return run.system.armed.has_value(); }, kFaultTimeout));
  run.system.sent_by.part = "";
  run.system.message(1);
  run.system.sent_by.part = "payout";
  run.system.down = {kBooks};
  run.system.message(2);
  CHECK(run.record()["victim"] == kSender);
  run.system.down.clear();
  run.system.message(3);
  REQUIRE(run.settled());
  CHECK(run.record()["hit"]["sequence"] == 3);
  CHECK(run.record()["victim"] == "payout");
  CHECK(run.record()["role"] == kSender);
}

TEST_CASE("shares are gone from all who are struck at once before the first is back") {
  FaultInstance fault;
  fault.id = 1;
  fault.victims = {kPayout, kBooks};
  fault.point = "signer.process.at_time";
  fault.at_ms = 0;
  fault.over_budget = true;
  fault.recover = {RecoverHow::Restored, 100};
  Faults run({fault});
  REQUIRE(run.settled());
  CHECK(run.system.done ==
        std::vector<std::string>{"SIGKILL payout", "SIGKILL books", "take the share of payout",
                                 "take the share of books", "start payout", "start books"});
  CHECK(run.engine.proven(1));
}

TEST_CASE("a message is lost in place of anybody's death, by the word of who held it") {
  FaultInstance fault = kill_at_message(1);
  fault.fault = chaos::fault::Fault("lose-answer");
  fault.victims = {kTap};
  fault.recover.how = RecoverHow::None;
  Faults run({fault});
  run.system.loses = GENERATE(true, false);
  REQUIRE(run.loop.run_until([&] { return run.system.armed.has_value(); }, kFaultTimeout));
  run.system.message(5);
  REQUIRE(run.settled());
  std::vector<std::string> done{"arm node-rpc 1", "lose 5"};
  if (!run.system.loses) done.emplace_back("release 5");
  CHECK(run.system.done == done);
  const json record = run.record();
  CHECK(record["victim"] == "node-rpc");
  CHECK(record["signal"] == "lose-answer");
  CHECK(record["fired"] == run.system.loses);
  CHECK(record["proven"] == run.system.loses);
  CHECK(record["ready_us"] == record["proof"]["reaped_us"]);
}

TEST_CASE("a message passes while another part of the group is down, and the next one strikes") {
  Faults run({kill_at_message(1)});
  REQUIRE(run.loop.run_until([&] { return run.system.armed.has_value(); }, kFaultTimeout));
  run.system.down = {kBooks};
  run.system.message(5);
  CHECK(run.system.done ==
        std::vector<std::string>{"arm node-rpc 1", "arm node-rpc 1", "release 5"});
  run.system.down.clear();
  run.system.message(6);
  REQUIRE(run.settled());
  CHECK(run.record()["hit"]["sequence"] == 6);
}

TEST_CASE("an end that does not show what it came from proves no fault") {
  Faults run({kill_at_message(1)});
  run.system.shows_ends = false;
  REQUIRE(run.loop.run_until([&] { return run.system.armed.has_value(); }, kFaultTimeout));
  run.system.message(5);
  REQUIRE(run.settled());
  CHECK(run.record()["fired"] == true);
  CHECK(run.record()["proven"] == false);
  CHECK_FALSE(run.engine.proven(1));
}

TEST_CASE("a pause is lifted, and records that are not ours to take leave their fault unproven") {
  FaultInstance pause, wipe;
  pause.id = 1;
  pause.victims = {kBooks};
  pause.fault = chaos::fault::Fault("SIGSTOP");
  pause.recover = {RecoverHow::Continue, 1};
  wipe.id = 2;
  wipe.victims = {kPayout};
  wipe.recover = {RecoverHow::Wiped, 1};
  wipe.over_budget = true;
  Faults run({pause, wipe});
  REQUIRE(run.settled());
  const auto times_asked = [&](const char* what) {
    return std::count(run.system.done.begin(), run.system.done.end(), what);
  };
  CHECK(times_asked("continue books") == 1);
  CHECK(times_asked("start payout") == 1);
  CHECK(run.record(1)["proven"] == true);
  CHECK(run.record(2)["proven"] == false);
  CHECK(run.record(2)["why_not"].get<std::string>().find("payout are not ours to take") !=
        std::string::npos);
}

TEST_CASE("a pause ends early only when all orders that waited for its victim are paid") {
  Orders orders;
  using Keys = std::vector<std::string>;
  orders.unpaid = GENERATE(Keys{"a"}, Keys{"a", "b", "c"}, Keys{});
  orders.paid = {"a", "b"};
  const std::string ended_by = orders.unpaid.size() == 1 ? "takeover" : "limit";
  FaultInstance pause = kill_at_time(1, kPayout, 0);
  pause.fault = chaos::fault::Fault("SIGSTOP");
  pause.fault.parameters["takeover_after_ms"] = 1;
  pause.recover = {RecoverHow::Continue, ended_by == "limit" ? 250U : 3'600'000U};
  Faults run({pause});
  run.engine.reach({.operations = &orders});
  REQUIRE(run.settled());
  CHECK(run.record()["proof"]["seen"]["ended_by"] == ended_by);
  CHECK(run.engine.proven(1));
}

TEST_CASE("a message is held until it is overtaken, and is tried only if an order could do that") {
  Orders orders;
  const int variant = GENERATE(0, 1, 2);
  const bool is_serial = variant > 0;
  orders.has_room = variant < 2;
  if (!is_serial) orders.paid = {"later"};
  FaultInstance fault = kill_at_message(1);
  fault.victims = {kTap};
  fault.fault = chaos::fault::Fault("overtake");
  fault.fault.parameters["for_ms"] = is_serial ? 40 : 25'000;
  fault.recover.how = RecoverHow::None;
  Faults run({fault});
  run.engine.reach({.operations = &orders});
  REQUIRE(run.loop.run_until([&] { return run.system.armed.has_value(); }, kFaultTimeout));
  run.system.message(5);
  REQUIRE(run.settled());
  CHECK(run.system.done == std::vector<std::string>{"arm node-rpc 1", "release 5"});
  CHECK(run.record()["proof"]["seen"]["ended_by"] == (is_serial ? "limit" : "overtaken"));
  CHECK(run.engine.proven(1) == orders.has_room);
}

TEST_CASE("a takeover counts only with its orders, and only after they have waited") {
  chaos::fault::FaultFacts facts;
  facts.stopped = facts.continued = true;
  facts.parameters = {{"takeover_after_ms", 1}};
  facts.restarted_us = 2000;
  const auto is_proven = [&](const std::vector<std::string>& stalled, std::int64_t at_us) {
    facts.seen = {{{"progress_us", at_us}}, {{"ended_by", "takeover"}}, {{"stalled", stalled}}};
    return !chaos::fault::find_fault("SIGSTOP")->defect(facts, {false, "payout", true});
  };
  CHECK(is_proven({"a"}, 1000));
  CHECK_FALSE(is_proven({}, 1000));
  CHECK_FALSE(is_proven({"a"}, 999));
  CHECK_FALSE(is_proven({"a"}, 2001));
}

TEST_CASE("a daemon that is resumed before it is ready has recovered only when it is ready") {
  FaultInstance pause;
  pause.id = 1;
  pause.victims = {kBooks};
  pause.fault = chaos::fault::Fault("SIGSTOP");
  pause.recover = {RecoverHow::Continue, 1};
  Faults run({pause});
  run.system.shows_ends = false;
  run.system.ready_when_resumed = false;
  REQUIRE(run.loop.run_until([&] { return run.record()["proof"]["continued"] == true; },
                             kFaultTimeout));
  CHECK_FALSE(run.engine.settled());
  const Instant ready = run.loop.now();
  run.engine.serves(kBooks);
  CHECK(run.engine.settled());
  CHECK(run.record()["proven"] == true);
  CHECK(run.record()["ready_us"].get<std::int64_t>() >= ready.us);
}

TEST_CASE("a fault that waits for a message when the load ends is disarmed and says why") {
  Faults run({kill_at_message(3)});
  REQUIRE(run.loop.run_until([&] { return run.system.armed.has_value(); }, kFaultTimeout));
  run.engine.end();
  CHECK(run.engine.settled());
  CHECK(run.system.done.back() == "disarm node-rpc");
  CHECK(run.record()["fired"] == false);
  CHECK(run.record()["why_not"] == "the point was not passed often enough before the load ended");
  CHECK(run.record()["let_pass"] == 0);
}

TEST_CASE("a fault that did not fire counts the messages that it let pass, and says why it did") {
  Faults run({kill_at_message(3)});
  REQUIRE(run.loop.run_until([&] { return run.system.armed.has_value(); }, kFaultTimeout));
  run.engine.passed(kTap, 1);
  CHECK(run.record()["let_pass"] == 1);
  run.system.down = {kBooks};
  run.system.message(3);  // the second was not reported
  run.engine.declined(1, "it was in a block");
  run.engine.end();
  CHECK(run.record()["let_pass"] == 4);
  CHECK_THAT(run.record()["why_not"],
             Catch::StartsWith("it was in a block; earlier, ") && Catch::Contains("4 messages"));
}

TEST_CASE("faults that are due before the first success wait for it, and keep their distance") {
  Faults run({kill_at_time(1, kPayout, 0), kill_at_time(2, kBooks, 200)});
  run.system.has_succeeded = false;
  REQUIRE(run.loop.run_until([&] { return run.engine.postponed() > milliseconds(300); },
                             kFaultTimeout));
  CHECK(run.system.done.empty());
  run.system.has_succeeded = true;
  const Instant success = run.loop.now();
  REQUIRE(run.settled());
  CHECK((run.engine.proven(1) && run.engine.proven(2)));
  CHECK(run.engine.postponed() > milliseconds(300));
  CHECK(run.record(2)["proof"]["sent_us"].get<std::int64_t>() > (success + milliseconds(100)).us);
}

TEST_CASE("a fault says so if no operation ever succeeded, whatever its trigger") {
  Faults run({kill_at_message(1), kill_at_time(2, kBooks, 20)});
  run.system.has_succeeded = false;
  REQUIRE(run.loop.run_until([&] { return run.engine.postponed() > Duration{}; }, kFaultTimeout));
  run.engine.end();
  for (const std::size_t line : {1, 2}) {
    CHECK(run.record(line)["fired"] == false);
    CHECK_THAT(run.record(line)["why_not"], Catch::Contains("first operation"));
  }
}

TEST_CASE("a fault of the chain that finds its payment after it was withdrawn does not begin") {
  struct SearchingChain final : chaos::workload::payments::ChainControl {
    chaos::fault::Injection* waiting = nullptr;
    void inject(const chaos::workload::payments::ChainFault& /*fault*/,
                chaos::fault::Injection& run) override {
      waiting = &run;
    }
  } chain;
  const bool withdrawn = GENERATE(false, true);
  FaultInstance fault = kill_at_time(1, {"(chain)", "(chain)"}, 0);
  fault.fault = chaos::fault::Fault("evict");
  fault.fault.parameters["for_ms"] = 1;
  Faults run({fault});
  run.engine.reach({&chain, nullptr, nullptr});
  REQUIRE(run.loop.run_until([&] { return chain.waiting != nullptr; }, kFaultTimeout));
  run.engine.end();
  if (withdrawn) run.engine.withdraw_waiting();
  CHECK(chain.waiting->take_effect() == !withdrawn);
  CHECK(run.record()["fired"] == !withdrawn);
}

TEST_CASE("a killed part stays down until the confirmation after it is over") {
  struct Chain final : chaos::workload::payments::ChainControl {
    void inject(const chaos::workload::payments::ChainFault& /*fault*/,
                chaos::fault::Injection& run) override {
      begun = &run;
    }
    chaos::fault::Injection* begun = nullptr;
  } chain;
  FaultInstance confirm = kill_at_time(2, {"(chain)", "(chain)"}, 0);
  confirm.fault = chaos::fault::Fault("confirm");
  Faults run({kill_at_time(1, kPayout, 0), confirm});
  run.engine.reach({.workload = &chain});
  const auto is_dead = [&] { return chain.begun != nullptr && run.system.down.contains(kPayout); };
  REQUIRE(run.loop.run_until(is_dead, kFaultTimeout));
  CHECK_FALSE(run.loop.run_until([&] { return run.system.down.empty(); }, milliseconds(40)));
  REQUIRE(chain.begun->take_effect());
  chain.begun->finish();
  REQUIRE(run.settled());
  CHECK(run.system.done == std::vector<std::string>{"SIGKILL payout", "start payout"});
}

TEST_CASE("a message that was held too long before the run was ready is not used for a kill") {
  Faults run({kill_at_message(1)});
  REQUIRE(run.loop.run_until([&] { return run.system.armed.has_value(); }, kFaultTimeout));
  run.system.message(1, seconds(11));
  CHECK(run.system.done.back() == "release 1");
  CHECK(run.engine.fired() == 0);
  run.system.message(2, milliseconds(100));
  REQUIRE(run.settled());
  CHECK(run.record()["hit"]["sequence"] == 2);
  CHECK(run.record()["hit"].contains("reached_us"));
  CHECK(run.engine.proven(1));
}

TEST_CASE("a power loss waits for another message if its victim has synced since its point") {
  FaultInstance fault = kill_at_message(1);
  fault.fault = chaos::fault::Fault("power-loss");
  Faults run({fault});
  REQUIRE(run.loop.run_until([&] { return run.system.armed.has_value(); }, kFaultTimeout));
  CHECK(run.system.armed->cuts_power);
  run.system.synced = run.loop.now() - microseconds(1);
  run.system.message(1, milliseconds(500));
  CHECK(run.engine.fired() == 0);
  run.system.message(2);
  CHECK(run.engine.fired() == 1);
}

TEST_CASE("a step of a process cannot be lost as a message can") {
  Faults run({});
  run.system.loses = false;
  const Hit hit{1, "signer.request.received", 1, 1, {}};
  const Status lost = run.system.lose(ProcessName{Role::Signer, 0}, hit);
  REQUIRE_FALSE(lost);
  CHECK(lost.error().message.find("signer.request.received of signer-0") != std::string::npos);
}

TEST_CASE("a victim's name leads back to its process") {
  for (const Role role :
       {Role::Signer, Role::Coordinator, Role::Ledger, Role::Etcd, Role::Bitcoind}) {
    const ProcessName process{role, 12};
    CHECK(chaos::cluster::process_of(process) == process);
    CHECK(Victim(process).group == role_name(role));
  }
}

namespace {

// A quorum of 2 of the members a, b and c, with one timed fault for each list of victims.
struct Quorum : Faults {
  Quorum(const std::vector<std::string>& victims, std::size_t probe)
      : Quorum(timed(victims), file(victims.size(), probe)) {}
  Quorum(std::vector<FaultInstance> instances, Experiment file)
      : Faults(std::move(instances), std::move(file)) {
    system.parts = {{"a", "a"}, {"b", "b"}, {"c", "c"}, {"relay", "relay"}};
  }
  static std::vector<FaultInstance> timed(const std::vector<std::string>& victims) {
    std::vector<FaultInstance> out(victims.size());
    for (std::uint32_t i = 0; i < out.size(); ++i) {
      out[i].id = i + 1;
      out[i].rule = i;
      out[i].at_ms = i;
      out[i].recover.after_ms = 20;
      if (victims[i] == "relay") out[i].victims = {{"relay", "relay"}};
      for (const char name : victims[i] == "relay" ? "" : victims[i])
        out[i].victims.emplace_back(std::string(1, name), std::string(1, name));
    }
    return out;
  }
  static Experiment file(std::size_t rules, std::size_t probe) {
    chaos::workload::signing::SigningPlan signing;
    signing.quorum = {{"a", "b", "c"}, 2};
    SystemPlan plan;
    plan.workload = std::make_shared<chaos::workload::signing::SigningPlan>(signing);
    Experiment out;
    out.system = std::make_shared<SystemPlan>(plan);
    out.faults.resize(rules);
    if (probe < rules) out.faults[probe].probe = "threshold-enforced";
    return out;
  }
};

}  // namespace

TEST_CASE("no more members are down at once than the quorum can spare") {
  Quorum run({"a", "b"}, 2);
  REQUIRE(run.settled());
  CHECK(run.system.done ==
        std::vector<std::string>{"SIGKILL a", "start a", "SIGKILL b", "start b"});
}

TEST_CASE("a timed fault of a member waits for the requests in flight, for a second at most") {
  Orders orders;
  orders.times_delayed = GENERATE(1, 1'000'000);
  Quorum run({"a"}, 1);
  const Instant began = run.loop.now();
  run.engine.reach({.operations = &orders});
  REQUIRE(run.settled());
  CHECK(run.system.done == std::vector<std::string>{"SIGKILL a", "start a"});
  const Duration waited = Instant{run.record()["proof"]["sent_us"].get<std::int64_t>()} - began;
  if (orders.times_delayed == 1)
    CHECK((orders.times_asked == 2 || (orders.times_asked == 1 && waited >= seconds(1))));
  else
    CHECK((waited >= seconds(1) && orders.times_asked <= 502));  // it asks every 2 ms
}

TEST_CASE("a timed fault does not wait for the requests in flight while another fault lasts") {
  Orders orders;
  std::vector<FaultInstance> faults = Quorum::timed({"relay", "a"});
  for (FaultInstance& fault : faults) fault.recover.after_ms = 3'600'000;
  Quorum run(faults, Quorum::file(2, 2));
  run.engine.reach({.operations = &orders});
  REQUIRE(run.loop.run_until([&] { return run.engine.fired() == 2; }, kFaultTimeout));
  CHECK(run.system.done == std::vector<std::string>{"SIGKILL relay", "SIGKILL a"});
  CHECK(orders.times_asked == 0);
}

TEST_CASE("a timed fault may wait during a delay that has more than a second left") {
  struct Network final : chaos::fault::NetworkControl {
    Status begin(const chaos::fault::NetworkFault& /*fault*/) override { return {}; }
    void end(std::uint32_t /*id*/,
             std::function<void(chaos::fault::NetworkEvidence)> /*healed*/) override {}
  } network;
  Orders orders;
  const bool is_long = GENERATE(true, false);
  std::vector<FaultInstance> faults = Quorum::timed({"relay", "a"});
  faults[0].fault = chaos::fault::Fault("network-delay");
  faults[0].fault.parameters = {{"delay_ms", 10}, {"for_ms", is_long ? 600'000 : 900}};
  Quorum run(faults, Quorum::file(2, 2));
  run.engine.reach({.network = &network, .operations = &orders});
  REQUIRE(run.loop.run_until([&] { return run.engine.fired() == 2; }, kFaultTimeout));
  CHECK((orders.times_asked > 0) == is_long);
}

TEST_CASE("a probe waits for the fault before it, and the fault after it waits for the probe") {
  Quorum run({"relay", "bc", "relay"}, 1);
  const auto waits = [&] { return run.record(2)["why_not"].dump().starts_with("\"no operation"); };
  REQUIRE(run.loop.run_until(waits, kFaultTimeout));
  CHECK(run.system.done.size() == 2);
  run.engine.count_successes(1);
  REQUIRE(run.settled());
  CHECK(run.system.done == std::vector<std::string>{"SIGKILL relay", "start relay", "SIGKILL b",
                                                    "SIGKILL c", "start b", "start c",
                                                    "SIGKILL relay", "start relay"});
  CHECK(run.record(3)["probe"] == "threshold-enforced");
}

TEST_CASE("a probe is not injected while a part is down") {
  Quorum run({"bc"}, 0);
  run.system.down = {{"a", "a"}};
  REQUIRE(run.loop.run_until([&] { return run.record()["why_not"].dump().ends_with("down\""); },
                             kFaultTimeout));
  CHECK(run.system.done.empty());
}

TEST_CASE("a fault for the leader waits until there is one, and records which part it was") {
  FaultInstance fault;
  fault.id = 1;
  fault.victims = {{kLeader, kLeader}};
  fault.recover.after_ms = 1;
  Faults run({fault});
  REQUIRE(run.loop.run_until([&] { return run.record()["why_not"] == "an election is under way"; },
                             kFaultTimeout));
  CHECK(run.system.done.empty());
  run.system.leads = kBooks;
  REQUIRE(run.settled());
  CHECK(run.record()["victim"] == "books");
  CHECK(run.record()["role"] == kLeader);
}

TEST_CASE("a fault for the receiver hits it, although it runs the sender's program") {
  FaultInstance fault = kill_at_message(1);
  fault.victims = {{kReceiver, kReceiver}};
  Faults run({fault});
  REQUIRE(run.loop.run_until([&] { return run.system.armed.has_value(); }, kFaultTimeout));
  run.system.sent_by = {"payout-2", SenderRelation::OtherInstance};
  run.system.message(1);
  CHECK_THAT(run.record()["why_not"], Catch::Contains("went to no single part"));
  run.system.sent_by.receiver = "payout";
  run.system.message(2);
  REQUIRE(run.settled());
  CHECK(run.record()["victim"] == "payout");
  CHECK(run.record()["proven"] == true);
}
