// What a run must show whose file names nothing: what its faults can trigger, no less and no more.
#include <catch2/catch.hpp>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/experiment/subject_plan.h"

namespace roulette::chaos::cluster {
namespace {

// The faults' lines, and what stands before them.
std::string file(const std::string& faults, const std::string& cluster = "signers: 5, threshold: 3",
                 const std::string& more = "") {
  return "title: Mine\ndescription: Made by hand.\n"
         "method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]\n"
         "extensions:\n  - name: quorum-roulette\n    version: 1\n    cluster: {" +
         cluster + "}\n    workload: {duration_s: 60}  # a minute\n" + more + "    faults:\n" +
         faults;
}

std::string fault(const std::string& target, const std::string& signal, const std::string& recover,
                  const std::string& more = "") {
  return "      - {target: {role: signer, " + target +
         "}, trigger: {at_ms: 20000}, signal: " + signal + ", recover: {" + recover + "}" + more +
         "}\n";
}

experiment::Experiment parsed(const std::string& text) {
  auto experiment = experiment::parse_experiment(text, "mine.yaml");
  INFO((experiment ? "" : experiment.error().message));
  REQUIRE(experiment);
  return *experiment;
}

bool requires_it(const std::string& text, const std::string& id) {
  const auto complete = experiment::with_defaults(parsed(text));
  REQUIRE(complete);
  // What the run's folder keeps says the same as what ran.
  CHECK(parsed(complete->text).require == complete->require);
  return std::count(complete->require.begin(), complete->require.end(), id) == 1;
}

const std::string kOne = fault("mode: one", "SIGKILL", "how: restart, after_ms: 300");
const std::string kRefusal = "safe-refusal";

}  // namespace

TEST_CASE("a file whose faults leave a quorum need not show a refusal, and all the rest") {
  const auto complete = experiment::with_defaults(parsed(file(kOne)));
  REQUIRE(complete);
  CHECK(complete->require.size() == all_checkers().size() - 1);
  CHECK_FALSE(requires_it(file(kOne), kRefusal));
  CHECK(requires_it(file(kOne), "quorum-continuity"));
  // What people wrote is still there, with one line more.
  CHECK(complete->text.find("# a minute") != std::string::npos);
  CHECK(complete->text.find("\n    require: [no-duplicate-payment, ") != std::string::npos);
}

TEST_CASE("a file whose faults can take the quorum must show the refusal") {
  const std::string over = ", over_budget: true";
  CHECK(requires_it(
      file(fault("mode: fixed, value: 3", "SIGSTOP", "how: continue, after_ms: 4000", over)),
      kRefusal));
  CHECK(requires_it(file(fault("mode: fixed, value: 3", "SIGKILL", "how: none", over)), kRefusal));
  // One after the other, for good: the third goes over.
  const std::string one =
      fault("index: [0]", "SIGKILL", "how: none") + fault("index: [1]", "SIGKILL", "how: none");
  CHECK_FALSE(requires_it(file(one), kRefusal));
  CHECK(requires_it(file(one + fault("index: [2]", "SIGKILL", "how: none", over)), kRefusal));
  // A budget that lets them meet.
  const std::string each = fault("index: [0]", "SIGSTOP", "how: continue, after_ms: 5000") +
                           fault("index: [1]", "SIGSTOP", "how: continue, after_ms: 5000") +
                           fault("index: [2]", "SIGSTOP", "how: continue, after_ms: 5000");
  CHECK_FALSE(requires_it(file(each), kRefusal));
  CHECK(requires_it(file(each, "signers: 5, threshold: 3", "    blast_radius: {signers: 3}\n"),
                    kRefusal));
  // Back before anybody can have refused.
  CHECK_FALSE(requires_it(
      file(fault("mode: fixed, value: 3", "SIGKILL", "how: restart, after_ms: 300", over)),
      kRefusal));
}

TEST_CASE("a scheme without nonces need not show that none was used twice") {
  const std::string single = "scheme: single";
  const std::string gone =
      fault("mode: one", "SIGKILL", "how: restart, after_ms: 2000", ", over_budget: true");
  CHECK_FALSE(requires_it(file(gone, single), "nonce-never-reused"));
  CHECK(requires_it(file(gone, single), kRefusal));
  CHECK(requires_it(file(kOne), "nonce-never-reused"));
}

TEST_CASE("a list that somebody wrote stays as it is") {
  for (const char* list : {"[safe-refusal]", "[no-duplicate-payment, safe-refusal]"}) {
    const auto own =
        parsed(file(kOne, "signers: 5, threshold: 3", std::string("    require: ") + list + "\n"));
    const auto complete = experiment::with_defaults(own);
    REQUIRE(complete);
    CHECK(complete->text == own.text);
    CHECK(complete->require == own.require);
  }
}

TEST_CASE("a file in JSON gets its list too, and what no file says survives") {
  auto own = parsed(R"({"title": "Mine", "description": "By a program.",
    "method": [{"type": "action", "name": "quorum-roulette", "provider": {"type": "roulette"}}],
    "extensions": [{"name": "quorum-roulette", "version": 1,
    "cluster": {}, "workload": {"duration_s": 60}}]})");
  own.seed = 77;
  editable_plan(own).commit_delay_ms = 5;
  const auto complete = experiment::with_defaults(own);
  REQUIRE(complete);
  CHECK(complete->seed == 77);
  CHECK(cluster_plan(*complete).commit_delay_ms == 5);
  CHECK(complete->require.size() == all_checkers().size() - 1);
  CHECK(parsed(complete->text).require == complete->require);
}

TEST_CASE("a file requires by default exactly the invariants that the judge checks") {
  std::vector<std::string> checked;
  for (const NamedChecker& checker : all_checkers()) checked.emplace_back(checker.id);
  CHECK(parsed(file(kOne)).require == checked);
}

TEST_CASE("a list that was written out is kept, and the experiment that it came from has none") {
  const auto own = parsed(file(kOne));
  const auto complete = experiment::with_defaults(own);
  REQUIRE(complete);
  CHECK(cluster_plan(*complete).names_requirements);
  CHECK_FALSE(cluster_plan(own).names_requirements);
}

TEST_CASE("a signing experiment gets no list of requirements") {
  const auto experiment =
      experiment::load_experiment(ROULETTE_EXPERIMENTS "/signing/keeps-key.yaml");
  REQUIRE(experiment);
  const auto complete = experiment::with_defaults(*experiment);
  REQUIRE(complete);
  CHECK(complete->text == experiment->text);
}

TEST_CASE("the shipped experiments without a list must show all fifteen, in the same bytes") {
  std::size_t without = 0;
  for (const auto& entry : std::filesystem::directory_iterator(ROULETTE_EXPERIMENTS)) {
    if (entry.is_directory()) continue;  // a user's system has no `require`
    const auto experiment = experiment::load_experiment(entry.path().string());
    INFO(entry.path());
    REQUIRE(experiment);
    const auto complete = experiment::with_defaults(*experiment);
    REQUIRE(complete);
    CHECK(complete->text == experiment->text);
    if (cluster_plan(*experiment).names_requirements) continue;
    ++without;
    CHECK(complete->require.size() == all_checkers().size());
  }
  CHECK(without >= 2);
}

}  // namespace roulette::chaos::cluster
