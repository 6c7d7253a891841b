// A governed run does not pass if its end is missing from the audit log.
#include <catch2/catch.hpp>

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/cluster/plan/cluster_plan.h"
#include "chaos/engine/run.h"
#include "tests/unit/governed_folder.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::engine;
using namespace roulette::chaos::targets;
using namespace roulette::chaos::workload;

namespace {

class EmptyWorkload final : public Workload, Generator, Client {
  Status start(const Say& /*say*/) override { return {}; }
  Generator& generator() override { return *this; }
  Client& client() override { return *this; }
  std::uint64_t seed() const override { return 1; }
  WorkloadLabels labels() const override { return {"", "incomplete", ""}; }
  Duration completion_limit() const override { return seconds(60); }
  void ask_complete(std::function<void(Result<bool>)> done) override { done(true); }
  Status last_questions(const Say& /*say*/) override { return {}; }
  Status export_records(const Say& /*say*/) override { return {}; }
  RecordFields next(std::uint64_t /*number*/, chaos::experiment::Prng& /*prng*/) override {
    return {};
  }
  RecordFields repeated(std::uint64_t /*number*/, const RecordFields& old) override { return old; }
  RecordFields conflicting(const RecordFields& old) override { return old; }
  const std::vector<std::string>& endpoints() const override { return endpoints_; }
  void submit(std::size_t /*endpoint*/, const Operation& /*operation*/,
              Answered /*done*/) override {}
  void query(std::size_t /*endpoint*/, const std::string& /*key*/, const std::string& /*id*/,
             Answered /*done*/) override {}

  std::vector<std::string> endpoints_{"service"};
};

class EmptySubject final : public Subject, Victims, Points {
  const char* name() const override { return "nothing"; }
  void watch(VictimWatcher* /*victims*/, PointWatcher* /*points*/) override {}
  Status start(const Say& /*say*/) override { return {}; }
  void cancel_start() override {}
  Victims& victims() override { return *this; }
  Points& points() override { return *this; }
  chaos::fault::NetworkControl* network() override { return nullptr; }
  QuorumStatus quorum_status() const override { return {"parts", 1, 1, 1}; }
  Duration return_limit() const override { return seconds(60); }
  Status finish(const LastSteps& /*last*/, const Say& /*say*/) override { return {}; }
  void abandon() override {}
  std::string environment_json() const override { return "{}\n"; }

  std::vector<Victim> all() const override { return {}; }
  std::optional<pid_t> pid(const Victim& /*victim*/) const override { return std::nullopt; }
  bool serving(const Victim& /*victim*/) const override { return true; }
  int signal(const Victim& /*victim*/, int /*number*/) override { return 0; }
  Status resume(const Victim& /*victim*/) override { return {}; }
  Status bring_back(const Victim& /*victim*/) override { return {}; }

  void arm(const Victim& /*by*/, const Arm& /*arm*/) override {}
  void disarm(const Victim& /*by*/, std::uint32_t /*arm_id*/) override {}
  void release(const Victim& /*by*/, const Hit& /*hit*/) override {}
  Status lose(const Victim& /*by*/, const Hit& /*hit*/) override { return {}; }
};

class AuditedRun final : RunScript, RunWatcher {
 public:
  explicit AuditedRun(bool damages_log) : damages_log_(damages_log) {
    chaos::experiment::Experiment experiment = chaos::cluster::experiment_on({});
    experiment.path = "audited";
    RunSettings settings;
    settings.runs_dir = runs_.path().string();
    settings.actor = governance_.actor("ada");
    settings.script = this;
    const Result<RunEnd> ended = Run(experiment, settings, *this).execute();
    if (!ended) FAIL(ended.error().message);
    for (const chaos::judge::Finding& found : ended->verdict.findings.inconclusive) {
      if (found.code == "run-problem") problems.push_back(found.text_argument("problem"));
    }
    has_log = std::filesystem::exists(ended->run_dir + "/" + chaos::evidence::govern::kLogFile);
  }
  std::vector<std::string> problems;
  bool has_log = false;

 private:
  Result<UnderTest> make(RunFolder& /*folder*/) override {
    return UnderTest{std::make_unique<EmptySubject>(), std::make_unique<EmptyWorkload>()};
  }
  Status drive(const StartedRun& /*run*/) override {
    if (damages_log_) governance_.put_log(governance_.log() + "not an entry\n");
    return {};
  }
  void phase(const std::string& /*name*/, const Victims& /*victims*/) override {}
  void began(const chaos::experiment::Experiment& /*experiment*/,
             const std::string& /*run_dir*/) override {}
  void say(const std::string& /*line*/) override {}
  void progress(const LoadProgress& /*facts*/) override {}

  bool damages_log_;
  chaos::evidence::govern::test::GovernedFolder governance_;
  runtime::test::TemporaryFolder runs_;
};

}  // namespace

TEST_CASE("an end that cannot be written to the audit log is a problem of the run") {
  const AuditedRun intact(false), damaged(true);
  CHECK(intact.problems.empty());
  CHECK(intact.has_log);
  REQUIRE(damaged.problems.size() == 1);
  CHECK(damaged.problems.front().find("audit log") != std::string::npos);
  CHECK_FALSE(damaged.has_log);
}
