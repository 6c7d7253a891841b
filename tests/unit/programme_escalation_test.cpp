// The search for a breaking point, on services made of a number: the step from which they break.
#include <catch2/catch.hpp>

#include "chaos/engine/escalation/objectives.h"
#include "chaos/experiment/prng.h"

namespace roulette::chaos::engine::escalation {
namespace {

constexpr char kFile[] = R"(title: signers die
description: More and more of them.
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
extensions:
  - name: quorum-roulette
    version: 1
    cluster: {signers: 5, threshold: 3}
    workload: {duration_s: 22, undisturbed_s: 4}
    blast_radius: {signers: 2}
    faults:
      - {target: {role: signer, mode: fixed, value: 2}, trigger: {every_ms: 2000}, signal: SIGKILL}
)";

std::vector<Disturbance> steps_of(std::size_t count) {
  std::vector<Disturbance> out;
  for (std::size_t i = 0; i < count; ++i)
    out.push_back({i < count / 3       ? Level::Term
                   : i < 2 * count / 3 ? Level::Kill
                                       : Level::Loss,
                   static_cast<std::uint32_t>(i + 1), 1});
  return out;
}

struct Found {
  std::optional<std::size_t> point;
  bool confirmed = false;
  std::vector<std::size_t> tried;
};

// `breaks(step, confirming)`: how much of the allowance that step used.
template <class Breaks>
Found search(std::size_t count, Breaks breaks) {
  StepSearch search(steps_of(count));
  Found out;
  while (const auto trial = search.next()) {
    REQUIRE(trial->step < count);
    REQUIRE(out.tried.size() < 4 * count);
    out.tried.push_back(trial->step);
    const double used = breaks(trial->step, trial->confirming);
    search.record(used > 1         ? StepOutcome::Broken
                  : used > kMargin ? StepOutcome::Held
                                   : StepOutcome::WithMargin);
  }
  out.point = search.breaking_point();
  out.confirmed = search.confirmed();
  return out;
}

Result<experiment::Experiment> edited(const std::string& from, const std::string& to) {
  std::string text = kFile;
  REQUIRE(text.find(from) != std::string::npos);
  text.replace(text.find(from), from.size(), to);
  return experiment::parse_experiment(text, "file.yaml");
}

judge::Verdict passed() {
  judge::Verdict verdict;
  verdict.verdict = judge::VerdictKind::Pass;
  verdict.availability = 0.999;
  verdict.withdrawal_disturbed = {100, 20, 40, 80, 100};
  return verdict;
}

}  // namespace

TEST_CASE("the hardest step that holds is found, wherever a service breaks") {
  for (std::size_t count = 1; count <= 12; ++count) {
    for (std::size_t first_broken = 0; first_broken <= count; ++first_broken) {
      const Found found = search(count, [&](std::size_t step, bool) {
        return static_cast<double>(step + 1) / (static_cast<double>(first_broken) + 0.5);
      });
      INFO(count << " steps, breaks at " << first_broken);
      CHECK(found.confirmed);
      if (first_broken == 0)
        CHECK_FALSE(found.point);
      else
        CHECK(found.point == first_broken - 1);
    }
  }
}

TEST_CASE("a search goes up in longer strides with margin, and back from what did not hold") {
  const Found found = search(12, [](std::size_t step, bool) { return step >= 7 ? 2.0 : 0.1; });
  CHECK(found.tried.front() == 0);
  CHECK(found.tried.size() < 9);
  CHECK(found.point == 6);
  // Without margin each step is tried.
  const Found tight = search(4, [](std::size_t step, bool) { return step >= 3 ? 2.0 : 0.95; });
  CHECK(std::vector(tight.tried.begin(), tight.tried.begin() + 4) ==
        std::vector<std::size_t>{0, 1, 2, 3});
}

TEST_CASE("no level of the ladder is left out, however much margin there is") {
  auto steps = steps_of(9);  // one SIGKILL between many milder and many graver ones
  for (std::size_t i = 0; i < steps.size(); ++i)
    steps[i].level = i < 4 ? Level::Term : i == 4 ? Level::Kill : Level::Loss;
  StepSearch search(steps);
  int highest = 0;
  while (const auto trial = search.next()) {
    const int level = static_cast<int>(steps[trial->step].level);
    CHECK(level <= highest + 1);
    highest = std::max(highest, level);
    search.record(StepOutcome::WithMargin);
  }
  CHECK(search.reached_top());
}

TEST_CASE("another seed confirms a breaking point within one step, and the milder one counts") {
  const auto shifted = [](std::int64_t by) {
    return search(12, [by](std::size_t step, bool confirming) {
      return static_cast<std::int64_t>(step) >= 6 + (confirming ? by : 0) ? 2.0 : 0.5;
    });
  };
  CHECK(shifted(0).point == 5);
  CHECK(shifted(1).point == 5);
  CHECK(shifted(-1).point == 4);
  for (const std::int64_t by : {-5, -2, 2, 5}) {
    CHECK_FALSE(shifted(by).confirmed);
    CHECK_FALSE(shifted(by).point);
  }
}

TEST_CASE("no step goes beyond what the file does, and each is one thing harder") {
  const auto file = experiment::parse_experiment(kFile, "file.yaml");
  if (!file) FAIL(file.error().message);
  const auto stairs = staircase_of(*file);
  if (!stairs) FAIL(stairs.error().message);
  CHECK(stairs->group == "signer");
  CHECK(describe(stairs->steps.front()) == "SIGTERM, 1 time, 1 at once");
  CHECK(describe(stairs->steps.back()) == "SIGKILL, 8 times, 2 at once");
  for (const Disturbance& step : stairs->steps) {
    CHECK(step.injections <= 8);
    CHECK(step.victims <= 2);
    CHECK(step.level <= Level::Kill);
    const auto experiment = disturbed(*file, step);
    if (!experiment) FAIL(describe(step) << ": " << experiment.error().message);
    CHECK(experiment->faults.size() == step.injections);
    CHECK(experiment->floor.kills == step.injections * step.victims);
    CHECK(experiment->blast_radius == file->blast_radius);
    CHECK(staircase_of(*experiment)->steps.back().victims == step.victims);
  }
  for (std::size_t i = 1; i < stairs->steps.size(); ++i) {
    const Disturbance &a = stairs->steps[i - 1], &b = stairs->steps[i];
    CHECK((a.level != b.level) + (a.injections != b.injections) + (a.victims != b.victims) == 1);
  }
}

TEST_CASE("a file that is no budget for a search is refused with its line") {
  const auto refused = [](const std::string& from, const std::string& to,
                          const std::string& words) {
    const auto file = edited(from, to);
    if (!file) FAIL(file.error().message);
    const auto stairs = staircase_of(*file);
    REQUIRE_FALSE(stairs.ok());
    INFO(stairs.error().message);
    CHECK(stairs.error().kind == ErrorKind::Usage);
    CHECK(stairs.error().message.starts_with("file.yaml:"));
    CHECK(stairs.error().message.find(words) != std::string::npos);
  };
  refused("signal: SIGKILL", "signal: power-loss", "leave other faults out");
  refused("every_ms: 2000", "point: signer.persist.signing_record.after", "no point");
  refused("signal: SIGKILL}", "signal: SIGKILL, over_budget: true}", "within the blast radius");
  refused("signal: SIGKILL}",
          "signal: SIGKILL}\n      - {target: {role: ledger}, trigger: {at_ms: 9000}, signal: "
          "SIGKILL}",
          "one role or part");
  refused("every_ms: 2000", "every_ms: 60000", "no fault is injected");
}

TEST_CASE("the level of a run is the gravest thing that it did") {
  CHECK(level_of(R"([{"signal":"SIGTERM"}])") == Level::Term);
  CHECK(level_of(R"([{"signal":"SIGTERM"},{"signal":"SIGKILL"}])") == Level::Kill);
  CHECK(level_of(R"([{"signal":"SIGKILL","recover":{"how":"none"}}])") == Level::Loss);
  CHECK_FALSE(level_of(R"([{"signal":"SIGKILL"},{"signal":"SIGSTOP"}])"));
  CHECK_FALSE(level_of("[]"));
  CHECK_FALSE(level_of("what"));
}

TEST_CASE("objectives hold with margin, hold, or do not") {
  Objectives objectives;
  const auto outcome = [&](const judge::Verdict& verdict) {
    return std::get<Judged>(judge_step(verdict, objectives)).outcome;
  };
  judge::Verdict verdict = passed();
  CHECK(outcome(verdict) == StepOutcome::WithMargin);
  verdict.availability = 0.991;
  CHECK(outcome(verdict) == StepOutcome::Held);
  verdict.availability = 0.989;
  CHECK(outcome(verdict) == StepOutcome::Broken);
  verdict = passed();
  objectives.p99_ms = 90;
  CHECK(outcome(verdict) == StepOutcome::Held);
  objectives.p99_ms = 79;
  CHECK(outcome(verdict) == StepOutcome::Broken);
  objectives.p99_ms.reset();
  objectives.recovery_ms = 500;
  verdict.recovery_ms["signer"] = {1, 600, 600, 600, 600};
  CHECK(outcome(verdict) == StepOutcome::Broken);
  verdict.recovery_ms["signer"] = {1, 400, 400, 400, 400};
  CHECK(outcome(verdict) == StepOutcome::WithMargin);
  verdict.outages = {{1, "signer", 400, true, 600}};  // it was ready, and did not serve
  CHECK(outcome(verdict) == StepOutcome::Broken);
}

TEST_CASE("money that moved wrongly ends a search, and what is inconclusive is no outcome") {
  judge::Verdict verdict = passed();
  verdict.verdict = judge::VerdictKind::Inconclusive;
  CHECK(std::holds_alternative<Unknown>(judge_step(verdict, {})));
  verdict = passed();
  verdict.withdrawal_disturbed = {};
  CHECK(std::holds_alternative<Unknown>(judge_step(verdict, {})));
  verdict = passed();
  verdict.verdict = judge::VerdictKind::Fail;
  verdict.invariants = {{"parts-return", judge::InvariantStatus::Fail, 1, {"late"}, ""}};
  CHECK(std::get<Judged>(judge_step(verdict, {})).outcome == StepOutcome::Broken);
  verdict.invariants.push_back(
      {"no-duplicate-payment", judge::InvariantStatus::Fail, 1, {"twice"}, ""});
  CHECK(std::holds_alternative<Violated>(judge_step(verdict, {})));
}

}  // namespace roulette::chaos::engine::escalation
