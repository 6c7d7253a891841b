// Parts, taps and the cluster's relay undo a fault or report that they could not: at the end of a
// run, a second time, and after the victim or the tap was lost.
#include <catch2/catch.hpp>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/base/text/masks.h"
#include "chaos/cluster/target/relay.h"
#include "chaos/experiment/registry.h"
#include "chaos/targets/system/capabilities.h"
#include "chaos/targets/system/tap_points.h"
#include "common/json/json.h"
#include "tests/unit/part_targets.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::targets;
using chaos::fault::NetworkEvidence;
using chaos::targets::Victim;
using roulette::json;

namespace {

using Events = std::vector<std::string>;

constexpr Duration kUndoTimeout = seconds(60);
const Victim kSleeper = victim_named("sleeper");

// One part that the run starts: `sleep`, after the shell has run `prelude`.
class OneCommand final : FaultObserver, VictimWatcher {
 public:
  explicit OneCommand(const std::string& prelude = ":")
      : state{loop, plan_with(prelude), folder.path().string()} {
    std::filesystem::create_directory(folder / "work");
    state.observer = this;
    state.ends = this;
    state.faults_allowed = true;
    REQUIRE(parts.start([](const std::string& /*line*/) {}, [] { return false; }).ok());
    const std::string program = std::filesystem::canonical("/bin/sleep").string();
    await([&] {
      const std::optional<chaos::ProcessFacts> now = part().local_process();
      return now && now->executable == program;
    });
    first.emplace(chaos::HeldProcess::hold(parts.pid(kSleeper).value()).value());
  }
  ~OneCommand() { parts.end_all(); }

  [[nodiscard]] const Part& part() const { return parts.members().at(kSleeper.name).part; }
  void await(const std::function<bool()>& done) {
    const Instant until = loop.now() + kUndoTimeout;
    while (!done() && loop.now() < until) static_cast<void>(loop.run_until(done, milliseconds(10)));
    REQUIRE(done());
  }
  void inject(int signal) {
    REQUIRE(parts.signal(kSleeper, signal) == 0);
    await([this] { return !events.empty(); });
  }
  // Also those that are only posted so far.
  Events all_events() {
    bool reached = false;
    loop.post([&reached] { reached = true; });
    await([&reached] { return reached; });
    return events;
  }

  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  Events events;
  SystemState state;
  PartVictims parts{state, taps};
  TapPoints taps{state, parts};
  std::optional<chaos::HeldProcess> first;  // the part's first process

 private:
  [[nodiscard]] chaos::experiment::SystemPlan plan_with(const std::string& prelude) const {
    chaos::experiment::SystemPlan plan;
    chaos::experiment::PartPlan& part = plan.parts.emplace_back();
    part.name = kSleeper.name;
    part.target = chaos::test::command_target(
        {"sh", "-c", "cd \"$0\"; " + prelude + "; exec sleep 600", folder.path().string()});
    return plan;
  }
  std::string why_no_faults() const override { return ""; }
  void before_fault() override {}
  void after_signal() override {}
  void recovered() override {}
  void record(const chaos::record::TapMessage& /*message*/) override {}

  bool explains(const Victim& /*victim*/, const End& /*end*/) const override { return true; }
  void ended(const Victim& /*victim*/, const End& /*end*/) override { note("ended"); }
  void winds_down(const Victim& /*victim*/) override {}
  void paused(const Victim& /*victim*/) override { note("paused"); }
  void went_on(const Victim& /*victim*/) override { note("resumed"); }
  void serves(const Victim& /*victim*/) override { note("serves"); }
  void stays_away(const Victim& /*victim*/, const std::string& /*why*/) override { note("away"); }
  void note(const char* event) { events.emplace_back(event); }
};

// A part whose every good probe result has expired by the next question.
class ExpiringProbes final : public PartControl, public ReportsReadiness {
 public:
  explicit ExpiringProbes(const PartContext& /*context*/) {}
  Result<Incarnation> find() override { return Incarnation{"1", "its only process"}; }
  Status check_signals() override { return {}; }
  Result<Incarnation> signal(int /*number*/) override { return find(); }
  std::string survivors() override { return ""; }
  Status ready(const Incarnation& /*now*/) override {
    has_passed_ = !has_passed_;
    return has_passed_ ? Status{} : Error{ErrorKind::Preflight, "its probe has not finished"};
  }

 private:
  bool has_passed_ = false;
};

const chaos::experiment::PlugIn kExpiringProbes([](chaos::experiment::Registry& registry) {
  registry.add("expiring", PartRunner{make_control<ExpiringProbes>});
});

// What a tap has been sent, and how it answers.
struct TapScript {
  chaos::tap::TapChannel::Listener run;
  Status begins;
  bool accepts = true;
  int ends = 0;  // orders to end a fault
};

class ScriptedTap final : public chaos::tap::TapChannel {
 public:
  explicit ScriptedTap(TapScript& script) : script_(script) {}
  void listen(Listener listener) override { script_.run = std::move(listener); }
  bool send(const json& order) override {
    if (order.at("do") == "end-fault") ++script_.ends;
    return script_.accepts;
  }
  Status begin_fault(const json& /*order*/) override { return script_.begins; }

 private:
  TapScript& script_;
};

struct NetworkFaultUnderTest {
  NetworkFaultUnderTest() {
    fault.id = 1;
    fault.victims = {"victim"};
  }
  void end(chaos::fault::NetworkControl& network) {
    network.end(fault.id, [this](const NetworkEvidence& seen) { reports.push_back(seen); });
  }
  // The only report.
  NetworkEvidence evidence() {
    REQUIRE(loop.run_until([this] { return !reports.empty(); }, kUndoTimeout));
    REQUIRE(reports.size() == 1);
    return reports.front();
  }
  runtime::EventLoop loop;
  chaos::fault::NetworkFault fault;
  std::vector<NetworkEvidence> reports;
};

struct FaultAtTap : NetworkFaultUnderTest {
  FaultAtTap() {
    taps["victim"] =
        chaos::tap::TapHolder::hold(loop, "victim", std::make_unique<ScriptedTap>(tap), {});
  }
  TapScript tap;
  TapHolders taps;
  TapFaults network{loop, taps};
};

}  // namespace

TEST_CASE("the end of a run resumes a paused part, and a second resumption does no harm") {
  OneCommand run;
  run.inject(SIGSTOP);
  run.parts.restore_all();
  CHECK_FALSE(run.first->stopped());
  CHECK(run.all_events() == Events{"paused", "resumed"});
  CHECK(run.parts.resume(kSleeper).ok());
  CHECK(run.parts.pid(kSleeper) == run.first->facts().pid);
  run.parts.check_all_serve();
  CHECK(run.state.troubles.empty());
}

TEST_CASE("a part that dies in its pause is not reported as resumed, and is started again") {
  OneCommand run;
  run.inject(SIGSTOP);
  REQUIRE(run.first->signal(SIGKILL).ok());
  run.await([&] { return run.first->gone(); });
  CHECK_FALSE(run.parts.resume(kSleeper).ok());
  CHECK_FALSE(run.parts.serving(kSleeper));
  CHECK_FALSE(run.state.troubles.empty());
  run.parts.restore_all();
  CHECK(run.all_events() == Events{"paused", "serves"});
}

TEST_CASE("a part that the end of the run has restarted is not started again by its fault") {
  OneCommand run;
  run.inject(SIGKILL);
  run.parts.restore_all();
  const std::optional<pid_t> second = run.parts.pid(kSleeper);
  CHECK(run.parts.serving(kSleeper));
  CHECK(run.parts.bring_back(kSleeper).ok());
  CHECK(run.all_events() == Events{"ended", "serves", "serves"});
  CHECK(run.parts.pid(kSleeper) == second);
  CHECK(run.state.troubles.empty());
}

TEST_CASE("a part that is left paused stays so for the last questions, and is stopped after them") {
  OneCommand run;
  run.inject(SIGSTOP);
  run.parts.leave_down(kSleeper);
  run.parts.restore_all();
  run.parts.check_all_serve();
  CHECK(run.first->stopped());
  run.parts.end_all();
  CHECK(run.first->gone());
  CHECK(run.state.troubles.empty());
}

TEST_CASE("a part that has passed its last probe is not reported when that result expires") {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  chaos::experiment::SystemPlan plan;
  chaos::experiment::PartPlan& part = plan.parts.emplace_back();
  part.name = kSleeper.name;
  part.target.runner = "expiring";
  part.target.supervised = true;
  struct {
    SystemState state;
    PartVictims parts{state, taps};
    TapPoints taps{state, parts};
  } run{{loop, plan, folder.path().string()}};
  REQUIRE(run.parts.start([](const std::string& /*line*/) {}, [] { return false; }).ok());
  run.parts.check_all_serve();
  CHECK(run.state.troubles.empty());
}

TEST_CASE("a part that exits again after its restart keeps the run from passing") {
  OneCommand run("[ ! -e broken ] || exit 1");
  run.inject(SIGKILL);
  std::ofstream(run.folder / "broken").flush();
  run.parts.restore_all();
  run.await([&] { return !run.part().find(); });
  run.parts.check_all_serve();
  CHECK(run.state.troubles.find("part sleeper is down") != std::string::npos);
}

TEST_CASE("a part that dies without a fault is reported with its log, and one that is hit is not") {
  OneCommand run("printf 'password=Sesame99 disk full\\033[2J\\n'");
  const bool is_hit = GENERATE(false, true);
  if (is_hit) {
    run.inject(SIGKILL);
    run.parts.look_for_deaths();
    run.parts.restore_all();
  } else {
    REQUIRE(run.first->signal(SIGKILL).ok());
    run.await([&] { return run.first->gone() && !run.part().find(); });
  }
  run.parts.look_for_deaths();
  const Health& health = run.state.health;
  CHECK(health.deaths.size() == (is_hit ? 0U : 1U));
  CHECK(health.fatal_death.empty() == is_hit);
  CHECK(run.state.part_records.has_value() != is_hit);
  CHECK((chaos::unmasked(health.fatal_death).find("disk full") == std::string::npos) == is_hit);
  CHECK(health.fatal_death.find("Sesame99") == std::string::npos);
  CHECK(health.fatal_death.find('\x1b') == std::string::npos);
}

TEST_CASE("a part that the run has started is accounted for as running until it is stopped") {
  OneCommand run;
  chaos::Cleanup before, after;
  run.parts.account(before);
  run.parts.end_all();
  run.parts.account(after);
  CHECK((before.undone.empty() && before.left_texts().size() == 1));
  CHECK((after.undone.size() == 1 && after.left_texts().empty()));
}

TEST_CASE("a part that ignores SIGTERM is not reported as stopped") {
  OneCommand run("trap '' TERM");
  CHECK_FALSE(run.part().control().as<Stoppable>()->end(run.loop, milliseconds(50)).ok());
  REQUIRE(run.first->signal(SIGKILL).ok());
  CHECK(run.part().control().as<Stoppable>()->end(run.loop, kUndoTimeout).ok());
}

TEST_CASE_METHOD(FaultAtTap, "a network fault has a problem unless its tap reports the healing") {
  const std::string what =
      GENERATE("reports", "lost before", "lost after", "takes no order", "lease ended");
  INFO(what);
  REQUIRE(network.begin(fault).ok());
  if (what == "lost before") tap.run.on_end("closed");
  if (what == "lease ended") taps.clear();
  tap.accepts = what != "takes no order";
  end(network);
  if (what == "lost after") tap.run.on_end("closed");
  if (what == "reports")
    tap.run.on_line({{"told", "healed"}, {"fault", 1}, {"affected", 3}, {"least_delay_us", 0}});
  const NetworkEvidence seen = evidence();
  CHECK(seen.problem.empty() == (what == "reports"));
  CHECK(seen.affected == (what == "reports" ? 3 : 0));
}

TEST_CASE_METHOD(FaultAtTap, "a network fault that may have begun at a silent tap is ended") {
  const ErrorKind kind = GENERATE(ErrorKind::Network, ErrorKind::Refused);
  tap.begins = Error{kind, "not begun"};
  CHECK_FALSE(network.begin(fault).ok());
  CHECK(tap.ends == (kind == ErrorKind::Network ? 1 : 0));
}

TEST_CASE_METHOD(NetworkFaultUnderTest,
                 "a partition of the cluster that the end of the run heals has a problem") {
  const bool cut_short = GENERATE(false, true);
  const std::unique_ptr<chaos::cluster::Relay> relay =
      chaos::cluster::Relay::start(loop, {}).value();
  REQUIRE(relay->begin(fault).ok());
  if (cut_short) relay->heal_all();
  CHECK(relay->is_cut_off("victim") == !cut_short);
  end(*relay);
  CHECK_FALSE(relay->is_cut_off("victim"));
  CHECK(evidence().problem.empty() == !cut_short);
}
