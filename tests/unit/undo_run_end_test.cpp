// The end of a run, on a system that exists only here: each step that fails keeps the run from
// passing, and a fault that is still in effect is undone before the system is finished.
#include <catch2/catch.hpp>

#include <chrono>
#include <csignal>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "chaos/cluster/plan/cluster_plan.h"
#include "chaos/cluster/target/fails_tokens.h"
#include "chaos/engine/run.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/fault/network_control.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::engine;
using namespace roulette::chaos::experiment;
using namespace roulette::chaos::targets;
using namespace roulette::chaos::workload;

namespace {

using Steps = std::vector<std::string>;

const Victim kTarget{"part", "part"};
constexpr Duration kShortLimit = milliseconds(50), kLongLimit = seconds(60);
constexpr std::uint32_t kOutlastsTheRunMs = 3'600'000;

struct Scenario {
  std::string fault = {};  // empty: none
  std::uint32_t recover_after_ms = 0;
  std::string failing = {};  // the step that returns an error
  bool completes = true;
  Duration limit = kLongLimit;  // of each wait
  Expectation expect = Expectation::Progress;
  std::uint32_t members_up = 1;  // one is needed
  bool interrupted_in_drain = false;
  std::string interrupted_at = {};  // a step
};

// Consecutive repetitions of a step are listed once.
struct Scene {
  Scenario scenario;
  Steps steps = {};
  bool load_was_cut_short = false;
  Instant token_restored = {};
  Status step(const std::string& name) {
    if (steps.empty() || steps.back() != name) {
      steps.push_back(name);
      if (name == scenario.interrupted_at) REQUIRE(std::raise(SIGINT) == 0);
    }
    return name == scenario.failing ? Error{ErrorKind::Io, name + " failed"} : Status{};
  }
};

class IdleWorkload final : public Workload, Generator, Client {
 public:
  explicit IdleWorkload(Scene& scene) : scene_(scene) {}

 private:
  Status start(const Say& /*say*/) override { return {}; }
  Generator& generator() override { return *this; }
  Client& client() override { return *this; }
  std::uint64_t seed() const override { return 1; }
  WorkloadLabels labels() const override { return {"", "incomplete", ""}; }
  Duration completion_limit() const override { return scene_.scenario.limit; }
  void ask_complete(std::function<void(Result<bool>)> done) override {
    const Status asked = scene_.step("ask");
    done(asked ? Result<bool>(scene_.scenario.completes) : asked.error());
  }
  Status last_questions(const Say& /*say*/) override { return scene_.step("last questions"); }
  Status export_records(const Say& /*say*/) override { return scene_.step("export"); }
  RecordFields next(std::uint64_t /*number*/, Prng& /*prng*/) override { return {}; }
  RecordFields repeated(std::uint64_t /*number*/, const RecordFields& old) override { return old; }
  RecordFields conflicting(const RecordFields& old) override { return old; }
  const std::vector<std::string>& endpoints() const override { return endpoints_; }
  void submit(std::size_t /*endpoint*/, const Operation& /*operation*/,
              Answered /*done*/) override {}
  void query(std::size_t /*endpoint*/, const std::string& /*key*/, const std::string& /*id*/,
             Answered /*done*/) override {}

  Scene& scene_;
  std::vector<std::string> endpoints_{"service"};
};

class ModelSubject final : public Subject,
                           public Victims,
                           public chaos::cluster::FailsTokens,
                           Points,
                           chaos::fault::NetworkControl {
 public:
  ModelSubject(runtime::EventLoop& loop, Scene& scene) : loop_(loop), scene_(scene) {}

 private:
  const char* name() const override { return "the part"; }
  void watch(VictimWatcher* victims, PointWatcher* /*points*/) override { watcher_ = victims; }
  Status start(const Say& /*say*/) override { return {}; }
  void cancel_start() override {}
  Victims& victims() override { return *this; }
  Points& points() override { return *this; }
  chaos::fault::NetworkControl* network() override { return this; }
  QuorumStatus quorum_status() const override {
    return {"parts", scene_.scenario.members_up, 1, 1};
  }
  Duration return_limit() const override { return scene_.scenario.limit; }
  Status finish(const LastSteps& last, const Say& /*say*/) override {
    scene_.load_was_cut_short = last.load_was_cut_short;
    const Status asked = last.last_questions();
    return both(asked, last.export_records());
  }
  void abandon() override { scene_.steps.emplace_back("abandon"); }
  std::string environment_json() const override { return "{}\n"; }

  std::vector<Victim> all() const override { return {kTarget}; }
  std::optional<pid_t> pid(const Victim& /*victim*/) const override { return std::nullopt; }
  bool serving(const Victim& /*victim*/) const override { return true; }
  int signal(const Victim& /*victim*/, int /*number*/) override {
    loop_.post([this] { watcher_->paused(kTarget); });
    return 0;
  }
  Status resume(const Victim& /*victim*/) override {
    Status resumed = scene_.step("resume");
    if (resumed) loop_.post([this] { watcher_->went_on(kTarget); });
    return resumed;
  }
  // The victim gives up on its token at once.
  int fail_token(const Victim& /*victim*/, const std::string& /*fault*/,
                 const std::string& /*control*/) override {
    loop_.post([this] {
      watcher_->ended(kTarget, {loop_.now(), exit_code(ErrorKind::Preflight), {}, {}});
    });
    return 0;
  }
  std::int64_t token_calls(const Victim& /*victim*/, const std::string& /*answer*/,
                           Instant /*from*/, Instant /*to*/) const override {
    return 1;
  }
  Status restore_token(const Victim& /*victim*/) override {
    scene_.token_restored = loop_.now();
    std::this_thread::sleep_for(std::chrono::milliseconds(2));  // a signer could sign meanwhile
    return scene_.step("restore token");
  }
  Status bring_back(const Victim& /*victim*/) override { return scene_.step("restart"); }

  void arm(const Victim& /*by*/, const Arm& /*arm*/) override {}
  void disarm(const Victim& /*by*/, std::uint32_t /*arm_id*/) override {}
  void release(const Victim& /*by*/, const Hit& /*hit*/) override {}
  Status lose(const Victim& /*by*/, const Hit& /*hit*/) override { return {}; }

  using Subject::begin;
  Status begin(const chaos::fault::NetworkFault& /*fault*/) override { return {}; }
  void end(std::uint32_t /*id*/,
           std::function<void(chaos::fault::NetworkEvidence)> healed) override {
    const Status ended = scene_.step("heal");
    loop_.post([ended, healed] { healed({1, 0, "tap", ended ? "" : ended.error().message}); });
  }

  runtime::EventLoop& loop_;
  Scene& scene_;
  VictimWatcher* watcher_ = nullptr;
};

// Its load ends as soon as the fault is in effect.
class EndedRun final : RunScript, RunWatcher {
 public:
  explicit EndedRun(const Scenario& scenario) : scene_{scenario} {
    Experiment experiment = chaos::cluster::experiment_on({});
    experiment.path = "ended";
    experiment.expect = scenario.expect;
    RunSettings settings;
    settings.runs_dir = folder_.path().string();
    settings.script = this;
    const Result<RunEnd> ended = Run(experiment, settings, *this).execute();
    steps = scene_.steps;
    load_was_cut_short = scene_.load_was_cut_short;
    token_restored = scene_.token_restored;
    has_verdict = ended.ok();
    if (!ended) return;
    for (const chaos::judge::Finding& found : ended->verdict.findings.inconclusive) {
      if (found.code == "run-problem") problems.push_back(found.text_argument("problem"));
      if (found.arguments.contains("after_stop")) excused.push_back(found.text_argument("problem"));
      interrupted = interrupted || found.code == "interrupted";
    }
    std::ifstream faults(ended->run_dir + "/faults.ndjson");
    for (std::string line; std::getline(faults, line);) {
      fault_line = json::parse(line);
      proven = fault_line.value("proven", false);
    }
  }
  Steps steps;
  json fault_line;
  Instant token_restored = {};
  std::vector<std::string> problems, excused;
  bool has_verdict = false, interrupted = false, proven = false, load_was_cut_short = false;

 private:
  Result<UnderTest> make(RunFolder& folder) override {
    return UnderTest{std::make_unique<ModelSubject>(folder.loop(), scene_),
                     std::make_unique<IdleWorkload>(scene_)};
  }
  Status drive(const StartedRun& run) override {
    const Scenario& scenario = scene_.scenario;
    if (scenario.failing == "load") return scene_.step("load");
    if (scenario.interrupted_at == "load") {
      REQUIRE(scene_.step("load").ok());
      REQUIRE(run.folder.loop().run_until(run.stopped, kLongLimit));
    }
    if (scenario.fault.empty()) return {};
    FaultInstance plan;
    plan.id = 1;
    plan.at_ms = 0;
    plan.victims = {kTarget};
    plan.fault = chaos::fault::Fault(scenario.fault);
    if (plan.fault->network) plan.fault.parameters[chaos::fault::kForMs] = 1;
    plan.recover = {RecoverHow::Continue, scenario.recover_after_ms};
    run.faults.inject(plan, std::nullopt);
    bool reported = false;  // what the subject has posted
    run.folder.loop().post([&reported] { reported = true; });
    REQUIRE(run.folder.loop().run_until([&reported] { return reported; }, kLongLimit));
    return {};
  }
  void phase(const std::string& name, const Victims& /*victims*/) override {
    if (name == "drain" && scene_.scenario.interrupted_in_drain) REQUIRE(std::raise(SIGINT) == 0);
  }
  void began(const Experiment& /*experiment*/, const std::string& /*run_dir*/) override {}
  void say(const std::string& /*line*/) override {}
  void progress(const LoadProgress& /*facts*/) override {}

  Scene scene_;
  runtime::test::TemporaryFolder folder_;
};

}  // namespace

TEST_CASE("a token is not recorded as away after it was restored") {
  const EndedRun run({.fault = "token-hangs",
                      .recover_after_ms = kOutlastsTheRunMs,
                      .interrupted_in_drain = true});
  REQUIRE(run.has_verdict);
  CHECK(run.fault_line.at("proof").at("token_back_us").get<std::int64_t>() <=
        run.token_restored.us);
}

TEST_CASE("a run undoes its fault, waits for its operations and then exports its records") {
  const bool pauses = GENERATE(true, false);
  const EndedRun run({.fault = pauses ? "SIGSTOP" : "partition"});
  CHECK(run.steps == Steps{pauses ? "resume" : "heal", "ask", "last questions", "export"});
  CHECK(run.problems.empty());
  CHECK(run.proven);
}

TEST_CASE("a last step that fails is a problem of the run, and the records are still exported") {
  const std::string step = GENERATE("last questions", "export");
  const EndedRun run({.failing = step});
  CHECK(run.steps == Steps{"ask", "last questions", "export"});
  REQUIRE(run.problems.size() == 1);
  CHECK(run.problems.front().ends_with(step + " failed"));
}

TEST_CASE("operations that are not known to be complete are a problem of the run") {
  CHECK(EndedRun({.completes = false, .limit = kShortLimit}).problems == Steps{"incomplete"});
  CHECK(EndedRun({.failing = "ask", .limit = kShortLimit}).problems == Steps{"incomplete"});
}

TEST_CASE("a pause that outlasts the wait for it is a problem, and is undone before the export") {
  const EndedRun run(
      {.fault = "SIGSTOP", .recover_after_ms = kOutlastsTheRunMs, .limit = seconds(1)});
  CHECK(run.steps == Steps{"ask", "resume", "last questions", "export"});
  CHECK(run.problems.size() == 1);
}

TEST_CASE("a pause that cannot be undone is unproven, and a problem of the run") {
  const EndedRun run({.fault = "SIGSTOP", .failing = "resume", .limit = seconds(1)});
  CHECK(run.steps == Steps{"resume", "ask", "last questions", "export"});
  CHECK(run.problems.size() == 1);
  CHECK_FALSE(run.proven);
}

TEST_CASE("a network fault that heals with a problem is unproven, although it met traffic") {
  const EndedRun run({.fault = "partition", .failing = "heal"});
  REQUIRE(run.has_verdict);
  CHECK_FALSE(run.proven);
}

TEST_CASE("an interruption after the load undoes the fault, and waits for no operation") {
  const auto interrupted = [](const char* fault) {
    const EndedRun run(
        {.fault = fault, .recover_after_ms = kOutlastsTheRunMs, .interrupted_in_drain = true});
    CHECK(run.interrupted);
    CHECK(run.problems.empty());
    return run.steps;
  };
  CHECK(interrupted("SIGSTOP") == Steps{"resume", "last questions", "export"});
  CHECK(interrupted("token-hangs") ==
        Steps{"restore token", "restart", "last questions", "export"});
}

TEST_CASE("a stop excuses the wait that it ended, and no problem that the subject reports") {
  const EndedRun run({.failing = GENERATE("last questions", "export"),
                      .completes = false,
                      .interrupted_at = "ask"});
  CHECK(run.interrupted);
  CHECK(run.problems.size() == 2);
  CHECK(run.excused == Steps{"incomplete"});
}

TEST_CASE("the subject learns of a stop only if that ended the load") {
  CHECK(EndedRun({.interrupted_at = "load"}).load_was_cut_short);
  CHECK_FALSE(EndedRun({.interrupted_in_drain = true}).load_was_cut_short);
}

TEST_CASE("only a quorum that is lost as declared excuses incomplete operations") {
  const auto problems = [](Expectation expect, std::uint32_t up) {
    const EndedRun run(
        {.completes = false, .limit = kShortLimit, .expect = expect, .members_up = up});
    REQUIRE(run.has_verdict);
    return run.problems;
  };
  CHECK(problems(Expectation::Refusal, 0).empty());
  CHECK(problems(Expectation::Refusal, 1) == Steps{"incomplete"});
  CHECK(problems(Expectation::Progress, 0) == Steps{"incomplete"});
}

TEST_CASE("a run whose script fails abandons its subject, and has no verdict") {
  const EndedRun run({.failing = "load"});
  CHECK(run.steps == Steps{"load", "abandon"});
  CHECK_FALSE(run.has_verdict);
}
