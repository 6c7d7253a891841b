// The engine with a workload that is not payments, on a subject that has no process.
#include <catch2/catch.hpp>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <map>

#include "chaos/cluster/plan/cluster_plan.h"
#include "chaos/engine/run.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::engine;
using namespace roulette::chaos::targets;
using namespace roulette::chaos::workload;
using roulette::json;

namespace {

using Steps = std::vector<std::string>;

// Asks for the squares of numbers. The endpoint "down" never answers.
class Squares final : public Workload, public Generator, public Client {
 public:
  Squares(runtime::EventLoop& loop, Steps& steps) : loop_(loop), steps_(steps) {}

  Status start(const Say& /*say*/) override { return step("workload starts"); }
  Generator& generator() override { return *this; }
  Client& client() override { return *this; }
  std::uint64_t seed() const override { return 7; }
  WorkloadLabels labels() const override { return {"waiting for squares", "squares are open", ""}; }
  void ask_complete(std::function<void(Result<bool>)> done) override { done(true); }
  Status last_questions(const Say& /*say*/) override { return step("last questions"); }
  Status export_records(const Say& /*say*/) override {
    steps_.emplace_back("export");
    return Error{ErrorKind::Io, "the squares cannot be exported"};
  }

  RecordFields next(std::uint64_t /*number*/, chaos::experiment::Prng& prng) override {
    return {{"root", prng.between(2, 1000)}};
  }
  RecordFields repeated(std::uint64_t /*number*/, const RecordFields& payload) override {
    return payload;
  }
  RecordFields conflicting(const RecordFields& payload) override {
    return {{"root", -root_of(payload)}};
  }

  const std::vector<std::string>& endpoints() const override { return endpoints_; }
  void submit(std::size_t endpoint, const Operation& operation, Answered done) override {
    const std::int64_t root = root_of(operation.payload);
    loop_.post([=] {
      if (endpoint == 0) return done(Error{ErrorKind::Network, "connection refused"});
      if (root < 0) return done(Answer{ReplyOutcome::Refused, 422, "", "", "key reused", {}});
      done(Answer{ReplyOutcome::Accepted, 200, "", "", "", {{"square", root * root}}});
    });
  }
  void query(std::size_t /*endpoint*/, const std::string& /*key*/, const std::string& /*id*/,
             Answered done) override {
    loop_.post([=] { done(Answer{ReplyOutcome::Refused, 404, "", "", "nothing is stored", {}}); });
  }

 private:
  static std::int64_t root_of(const RecordFields& payload) {
    return std::get<std::int64_t>(payload.at("root"));
  }
  Status step(const char* name) {
    steps_.emplace_back(name);
    return {};
  }
  runtime::EventLoop& loop_;
  Steps& steps_;
  std::vector<std::string> endpoints_{"down", "up"};
};

class Calculator final : public Subject, public Victims, public Points {
 public:
  explicit Calculator(Steps& steps) : steps_(steps) {}
  const char* name() const override { return "the calculator"; }
  void watch(VictimWatcher* /*victims*/, PointWatcher* /*points*/) override {}
  Status start(const Say& /*say*/) override {
    steps_.emplace_back("subject starts");
    return {};
  }
  void cancel_start() override {}
  Victims& victims() override { return *this; }
  Points& points() override { return *this; }
  QuorumStatus quorum_status() const override { return {"calculators", 1, 1, 1}; }
  Status finish(const LastSteps& steps, const Say& /*say*/) override {
    const Status asked = steps.last_questions();
    return both(asked, steps.export_records());
  }
  void abandon() override { steps_.emplace_back("abandoned"); }
  std::string environment_json() const override { return "{}\n"; }

  std::vector<Victim> all() const override { return {}; }
  std::optional<pid_t> pid(const Victim& /*victim*/) const override { return std::nullopt; }
  bool serving(const Victim& /*victim*/) const override { return true; }
  int signal(const Victim& /*victim*/, int /*number*/) override { return -ESRCH; }
  Status bring_back(const Victim& /*victim*/) override { return {}; }
  Status resume(const Victim& /*victim*/) override { return {}; }
  void arm(const Victim& /*by*/, const Arm& /*arm*/) override {}
  void disarm(const Victim& /*by*/, std::uint32_t /*arm_id*/) override {}
  void release(const Victim& /*by*/, const Hit& /*hit*/) override {}

 private:
  Steps& steps_;
};

constexpr std::uint64_t kSquares = 20;

class SquaresRun final : public RunScript, public RunWatcher {
 public:
  Result<RunEnd> execute() {
    chaos::experiment::Experiment experiment = chaos::cluster::experiment_on({});
    experiment.path = "squares";
    experiment.workload.clients = 2;
    experiment.workload.think_ms = 2;
    experiment.workload.rate_per_s = 100;
    experiment.workload.conflict_share = 1;
    RunSettings settings;
    settings.runs_dir = folder_.path().string();
    settings.script = this;
    return Run(experiment, settings, *this).execute();
  }
  Steps steps;
  Status outcome;  // of the script
  std::string run_dir;

 private:
  Result<UnderTest> make(RunFolder& folder) override {
    return UnderTest{std::make_unique<Calculator>(steps),
                     std::make_unique<Squares>(folder.loop(), steps)};
  }
  Status drive(const StartedRun& run) override {
    run.load.begin(run.folder.loop().now());
    const auto done = [&] { return run.load.counts().acknowledged >= kSquares; };
    CHECK(run.folder.loop().run_until(done, seconds(60)));
    run.problem("the script has a doubt");
    return outcome;
  }
  void began(const chaos::experiment::Experiment& /*experiment*/, const std::string& dir) override {
    run_dir = dir;
  }
  void phase(const std::string& /*name*/, const Victims& /*victims*/) override {}
  void say(const std::string& line) override {
    if (line.starts_with("waiting")) steps.push_back(line);
  }
  void progress(const LoadProgress& /*facts*/) override {}
  runtime::test::TemporaryFolder folder_;
};

}  // namespace

TEST_CASE("the engine sends, retries and records the operations of any workload") {
  SquaresRun run;
  REQUIRE(run.execute().ok());
  std::map<std::string, std::int64_t> roots;  // by key
  std::map<std::string, std::uint64_t> seen;
  std::map<std::uint64_t, json> requests;
  std::ifstream history(run.run_dir + "/history.ndjson");
  for (std::string line; std::getline(history, line);) {
    CHECK(line.find("amount") == std::string::npos);
    CHECK(line.find("txid") == std::string::npos);
    const json record = json::parse(line);
    const std::string type = record.value("type", "");
    ++seen[type == "invoke" ? record.value("intent", "") : type];
    if (type == "key") roots[record.at("key")] = record.at("root");
    if (type == "invoke") requests[record.at("op")] = record;
    if (type != "answer" || record.at("told") != "accepted") continue;
    const json& request = requests.at(record.at("op"));
    const std::int64_t root = roots.at(request.at("key"));
    CHECK(request.at("coordinator") == "up");
    CHECK(record.at("square") == root * root);
    ++seen["square"];
  }
  CHECK(seen["square"] >= kSquares);
  CHECK(seen["retry"] > 0);
  CHECK(seen["conflict"] > 0);
  CHECK(seen["end"] == 1);
}

TEST_CASE("a scripted run is ended and judged by the engine, with the problems of every step") {
  SquaresRun run;
  const Result<RunEnd> end = run.execute();
  REQUIRE(end.ok());
  CHECK(run.steps == Steps{"subject starts", "workload starts", "waiting for squares",
                           "last questions", "export"});
  CHECK(end->verdict.verdict == chaos::judge::VerdictKind::Inconclusive);
  const std::string reasons = json(end->verdict.reasons).dump();
  CHECK_THAT(reasons, Catch::Contains("the script has a doubt"));
  CHECK_THAT(reasons, Catch::Contains("the squares cannot be exported"));
  CHECK(std::filesystem::exists(run.run_dir + "/verdict.json"));
}

TEST_CASE("a script that fails leaves no verdict, and its subject is ended") {
  SquaresRun run;
  run.outcome = Error{ErrorKind::Preflight, "too slow"};
  const Result<RunEnd> end = run.execute();
  REQUIRE_FALSE(end.ok());
  REQUIRE(end.error().message.starts_with("the calculator did not start: too slow"));
  CHECK(run.steps.back() == "abandoned");
  CHECK_FALSE(std::filesystem::exists(run.run_dir + "/verdict.json"));
}
