// Ctrl-C during every kind of fault in the table, on a system that exists only here.
//
// Subjects restore killed parts and the network themselves, and the payment workload restores the
// chain: tests/live/interruption_test.py and chain_faults_test.py test those.
#include <catch2/catch.hpp>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/cluster/plan/cluster_plan.h"
#include "chaos/cluster/target/fails_tokens.h"
#include "chaos/engine/run.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/fault/injection.h"
#include "chaos/fault/network_control.h"
#include "chaos/targets/victim_capabilities.h"
#include "chaos/workload/payments/chain_control.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::engine;
using namespace roulette::chaos::fault;
using namespace roulette::chaos::targets;
using namespace roulette::chaos::workload;
using payments::ChainControl;
using payments::ChainFault;
using roulette::json;

namespace {

using Steps = std::vector<std::string>;

constexpr std::uint32_t kAnHourMs = 3'600'000;
const Victim kPart{"part", "part"};

struct Calls {
  Steps steps;  // what was done to the system
  int requests = 0;
};

// Its service never answers.
class SilentWorkload final : public Workload, Generator, Client, ChainControl {
 public:
  // `late_payment`: a chain fault finds its payment only while the subject is being finished.
  SilentWorkload(runtime::EventLoop& loop, Calls& seen, bool late_payment)
      : loop_(loop), seen_(seen), late_payment_(late_payment) {}

 private:
  Status start(const Say& /*say*/) override { return {}; }
  Generator& generator() override { return *this; }
  Client& client() override { return *this; }
  WorkloadControl* fault_control() override { return this; }
  Lifetime lifetime() const override { return Lifetime::Immediate; }
  std::uint64_t seed() const override { return 1; }
  WorkloadLabels labels() const override { return {"", "", ""}; }
  void ask_complete(std::function<void(Result<bool>)> /*done*/) override {
    FAIL("an interrupted run waits for its operations");
  }
  Status export_records(const Say& /*say*/) override {
    if (waiting_ != nullptr && waiting_->take_effect()) seen_.steps.emplace_back("change chain");
    seen_.steps.emplace_back("export");
    return {};
  }
  RecordFields next(std::uint64_t /*number*/, chaos::experiment::Prng& /*prng*/) override {
    return {};
  }
  RecordFields repeated(std::uint64_t /*number*/, const RecordFields& old) override { return old; }
  RecordFields conflicting(const RecordFields& old) override { return old; }
  const std::vector<std::string>& endpoints() const override { return endpoints_; }
  void submit(std::size_t /*endpoint*/, const Operation& /*operation*/, Answered done) override {
    ++seen_.requests;
    loop_.post([done] { done(Error{ErrorKind::Network, "no answer"}); });
  }
  void query(std::size_t /*endpoint*/, const std::string& /*key*/, const std::string& /*id*/,
             Answered /*done*/) override {}
  void inject(const ChainFault& /*fault*/, Injection& run) override {
    if (late_payment_)
      waiting_ = &run;
    else
      CHECK(run.take_effect());
  }

  runtime::EventLoop& loop_;
  Calls& seen_;
  bool late_payment_;
  Injection* waiting_ = nullptr;
  std::vector<std::string> endpoints_{"service"};
};

class OnePart final : public Subject,
                      public Victims,
                      public CutsPower,
                      public RemovesPods,
                      public Starves,
                      public chaos::cluster::FailsTokens,
                      Points,
                      NetworkControl {
 public:
  // `late_report`: it sees that the part has stopped only while it is being finished.
  OnePart(runtime::EventLoop& loop, Steps& steps, bool late_report)
      : loop_(loop), steps_(steps), late_report_(late_report) {}

 private:
  const char* name() const override { return "the part"; }
  void watch(VictimWatcher* victims, PointWatcher* /*points*/) override { watcher_ = victims; }
  Status start(const Say& /*say*/) override { return {}; }
  void cancel_start() override {}
  Victims& victims() override { return *this; }
  Points& points() override { return *this; }
  NetworkControl* network() override { return this; }
  QuorumStatus quorum_status() const override { return {"parts", 1, 1, 1}; }
  // Like a real subject, it runs the loop meanwhile.
  Status finish(const LastSteps& last, const Say& /*say*/) override {
    steps_.emplace_back("finish");
    if (late_report_) watcher_->paused(kPart);
    const Status asked = last.last_questions();
    bool later = false;
    runtime::Timer timer(loop_, [&later] { later = true; });
    timer.arm(loop_.now() + milliseconds(60));  // after the next step of a client's fault
    CHECK(loop_.run_until([&later] { return later; }, seconds(60)));
    return both(asked, last.export_records());
  }
  void abandon() override { steps_.emplace_back("abandon"); }
  std::string environment_json() const override { return "{}\n"; }

  std::vector<Victim> all() const override { return {kPart}; }
  std::optional<pid_t> pid(const Victim& /*victim*/) const override { return 4711; }
  bool serving(const Victim& /*victim*/) const override { return true; }
  int signal(const Victim& /*victim*/, int number) override {
    loop_.post([this, number] {
      if (late_report_) return;
      if (number == SIGSTOP) return watcher_->paused(kPart);
      watcher_->ended(kPart, {loop_.now(), {}, {}, {}});
    });
    return 0;
  }
  int cut_power(const Victim& victim) override { return signal(victim, SIGKILL); }
  int remove_pod(const Victim& victim, PodRemoval /*how*/) override {
    return signal(victim, SIGTERM);
  }
  Status slow_down(const Victim& /*victim*/, std::uint32_t /*percent*/) override { return {}; }
  Result<Duration> end_slowing(const Victim& /*victim*/) override {
    steps_.emplace_back("end slowing");
    return Duration{};
  }
  Result<std::uint64_t> fill_disk(const Victim& /*victim*/) override { return std::uint64_t{1}; }
  Status free_disk(const Victim& /*victim*/) override {
    steps_.emplace_back("free disk");
    return {};
  }
  int fail_token(const Victim& /*victim*/, const std::string& /*fault*/,
                 const std::string& /*control*/) override {
    return 0;
  }
  std::int64_t token_calls(const Victim& /*victim*/, const std::string& /*answer*/,
                           Instant /*from*/, Instant /*to*/) const override {
    return 0;
  }
  Status bring_back(const Victim& /*victim*/) override { return step("restart"); }
  Status resume(const Victim& /*victim*/) override {
    loop_.post([this] { watcher_->went_on(kPart); });
    return step("resume");
  }
  Status restore_token(const Victim& /*victim*/) override { return step("restore token"); }

  void arm(const Victim& /*by*/, const Arm& /*arm*/) override {}
  void disarm(const Victim& /*by*/, std::uint32_t /*arm_id*/) override {}
  void release(const Victim& /*by*/, const Hit& /*hit*/) override {
    steps_.emplace_back("release");
  }
  Status lose(const Victim& by, const Hit& /*hit*/) override {
    signal(by, SIGKILL);
    return {};
  }

  Status answer_with_error(const Victim& by, const Hit& hit) override { return lose(by, hit); }

  Status begin(const NetworkFault& /*fault*/) override { return {}; }
  void end(std::uint32_t /*id*/, std::function<void(NetworkEvidence)> /*healed*/) override {}
  using Subject::begin;

  Status step(const char* name) {
    steps_.emplace_back(name);
    return {};
  }
  runtime::EventLoop& loop_;
  Steps& steps_;
  bool late_report_;
  VictimWatcher* watcher_ = nullptr;
};

// Injects one fault that would last an hour, and sends itself SIGINT.
class InterruptedRun final : RunScript, RunWatcher {
 public:
  explicit InterruptedRun(const FaultKind& kind, bool late_report = false)
      : late_report_(late_report) {
    plan_.id = 1;
    plan_.victims = {kPart};
    plan_.fault = Fault(kind.name);
    plan_.recover = {kind.recoveries.front(), kAnHourMs};
    for (const FaultParameter& one : kind.parameters) plan_.fault.parameters[one.name] = one.most;
    chaos::experiment::Experiment experiment = chaos::cluster::experiment_on({});
    experiment.path = "interrupted";
    RunSettings settings;
    settings.runs_dir = folder_.path().string();
    settings.script = this;
    Result<RunEnd> ended = Run(experiment, settings, *this).execute();
    if (!ended) FAIL(ended.error().message);
    verdict = ended->verdict;
    std::ifstream faults(ended->run_dir + "/faults.ndjson");
    for (std::string line; std::getline(faults, line);) record = json::parse(line);
  }
  Calls seen;
  int requests_before = 0;  // the signal
  chaos::judge::Verdict verdict;
  json record;  // of the fault

 private:
  Result<UnderTest> make(RunFolder& folder) override {
    auto subject = std::make_unique<OnePart>(folder.loop(), seen.steps, late_report_);
    auto workload = std::make_unique<SilentWorkload>(folder.loop(), seen, late_report_);
    targets_.network = static_cast<Subject&>(*subject).network();
    targets_.workload = static_cast<Workload&>(*workload).fault_control();
    return UnderTest{std::move(subject), std::move(workload)};
  }
  Status drive(const StartedRun& run) override {
    runtime::EventLoop& loop = run.folder.loop();
    targets_.client = &client_.emplace(run.load, [] { return 0U; });
    run.faults.reach(targets_);
    std::optional<Hit> hit;
    if (plan_.fault->effect == FaultEffect::Message) {
      plan_.trigger_process = kPart;
      hit = Hit{plan_.id, "point", 1, 1, loop.now()};
    }
    run.faults.inject(plan_, hit);
    REQUIRE(std::raise(SIGINT) == 0);
    bool reported = false;  // what the subject has posted
    loop.post([&reported] { reported = true; });
    REQUIRE(loop.run_until([&] { return reported && run.stopped(); }, seconds(60)));
    requests_before = seen.requests;
    return {};
  }
  void began(const chaos::experiment::Experiment& /*experiment*/,
             const std::string& /*run_dir*/) override {}
  void phase(const std::string& /*name*/, const Victims& /*victims*/) override {}
  void say(const std::string& /*line*/) override {}
  void progress(const LoadProgress& /*facts*/) override {}

  bool late_report_;
  chaos::experiment::FaultInstance plan_;
  WorkloadTargets targets_;
  std::optional<FaultyClient> client_;
  runtime::test::TemporaryFolder folder_;
};

// What must be done to the system before its subject is finished.
Steps undoing(const FaultKind& kind) {
  if (kind.effect == FaultEffect::Pauses) return {"resume"};
  if (kind.slows_cpu) return {"end slowing"};
  if (kind.fills_disk) return {"free disk"};
  if (kind.applies_to(FaultTarget::Token)) return {"restore token"};
  if (kind.effect == FaultEffect::Message && kind.tap_fate.empty()) return {"release"};
  return {};
}

}  // namespace

TEST_CASE("an interruption undoes each kind of fault, finishes the subject and is inconclusive") {
  for (const auto& kind : fault_table()) {
    INFO(kind->name);
    const InterruptedRun run(*kind);
    Steps expected = undoing(*kind);
    expected.insert(expected.end(), {"finish", "export"});
    CHECK(run.seen.steps == expected);
    CHECK(run.seen.requests == run.requests_before);
    CHECK(run.verdict.verdict == chaos::judge::VerdictKind::Inconclusive);
    CHECK(std::ranges::count(run.verdict.findings.inconclusive, "interrupted",
                             &chaos::judge::Finding::code) == 1);
    // A late retry waits for an accepted request, and there is none.
    // Nor has this run a procedure, a second build or customers.
    const bool needs_more = kind->names_target || kind->one_by_one || kind->name == "overdraw";
    CHECK(run.record.at("fired") == (kind->name != "late-retry" && !needs_more));
    const bool has_length = !std::ranges::all_of(kind->parameters, &FaultParameter::optional);
    if (has_length) CHECK(run.record.at("proven") == false);
  }
}

TEST_CASE("a pause that takes effect after the interruption is undone too") {
  const InterruptedRun run(*find_fault("SIGSTOP"), true);
  CHECK(run.seen.steps == Steps{"finish", "resume", "export"});
}

TEST_CASE("a chain fault that still waits for a payment does not begin after the interruption") {
  const InterruptedRun run(*find_fault("lag"), true);
  CHECK(run.seen.steps == Steps{"finish", "export"});
  CHECK(run.record.at("fired") == false);
}
