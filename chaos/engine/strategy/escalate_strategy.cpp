// The search for the breaking point, one run per step: see escalate_strategy.h.
//
// Invariant: nothing is struck harder than FILE itself does, and no level of the ladder is entered
// without an authentic bundle of a run that held one level below, on the same system.
#include "chaos/engine/strategy/escalate_strategy.h"

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <map>
#include <set>

#include "chaos/base/attestation/operator_key.h"
#include "chaos/engine/escalation/objectives.h"
#include "chaos/engine/strategy/dry_run.h"
#include "chaos/engine/strategy/planned.h"
#include "chaos/engine/strategy/strategy.h"
#include "chaos/evidence/bundle.h"
#include "chaos/evidence/programme/evidence_run.h"
#include "chaos/experiment/experiment_input.h"
#include "chaos/experiment/request_checks.h"
#include "common/base/json_text.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::engine {
namespace {

namespace fs = std::filesystem;
using namespace roulette::chaos::engine::escalation;

constexpr std::uint32_t kMostTries = 2;  // of one step, while runs of it are inconclusive

std::optional<Level> level_named(const std::string& name) {
  for (const Level level : {Level::Term, Level::Kill, Level::Loss})
    if (name == level_name(level)) return level;
  return std::nullopt;
}

Level below(Level level) {
  return static_cast<Level>(static_cast<int>(level) - 1);
}

// Why a bundle opens no further level; nothing when it does.
Status opens(const std::string& bundle, Level level, const experiment::Experiment& experiment) {
  const auto run = evidence::programme::read_bundle(bundle, "");
  const auto refuse = [&](const std::string& why) {
    return Error{ErrorKind::Preflight, std::string(level_name(level)) +
                                           " needs a verified run at " + level_name(below(level)) +
                                           " on the same system: " + why};
  };
  if (!run) return refuse(run.error().message);
  if (run->verdict.verdict != judge::VerdictKind::Pass)
    return refuse(bundle + " has the verdict " + judge::verdict_name(run->verdict.verdict));
  if (run->plan.subject != evidence::programme::plan_of(experiment).subject)
    return refuse(bundle + " is a run of a different system");
  const auto shown = level_of(run->plan.faults);
  if (!shown || *shown != below(level))
    return refuse(bundle + " shows " + (shown ? level_name(*shown) : "other faults"));
  return {};
}

Result<OperatorKey> operator_key(const EscalateOptions& options) {
  const auto path = options.key.empty() ? default_key_path() : fs::path(options.key);
  return path ? read_operator_key(*path) : path.error();
}

class Escalation final : public Strategy {
 public:
  Escalation(experiment::Experiment experiment, Staircase staircase, const EscalateOptions& options)
      : e_(std::move(experiment)),
        stairs_(std::move(staircase)),
        options_(options),
        search_(stairs_.steps) {}

  Result<std::optional<PlannedRun>> next() override {
    const std::optional<StepSearch::Trial> trial = search_.next();
    if (!trial || violation_ || tries_ == kMostTries) return std::optional<PlannedRun>();
    trial_ = *trial;
    if (const Status may = enter(step().level); !may) return may.error();
    Result<experiment::Experiment> experiment = search_step(e_, step());
    if (!experiment) {
      unknown_ = experiment.error().message;
      return std::optional<PlannedRun>();
    }
    experiment->seed = e_.seed + ++runs_;  // each run draws anew
    const std::string heading = describe(step()) + (trial_.confirming ? ", another seed" : "");
    return std::optional(PlannedRun{std::move(experiment).value(), heading, tries_++ > 0});
  }

  Status record(const RunResult& run) override {
    if (!run.end) {
      unknown_ = run.end.error().message;
      return {};
    }
    Objectives objectives = options_.objectives;
    if (options_.availability_percent)
      objectives.availability = *options_.availability_percent / 100;
    const StepResult result = judge_step(run.end->verdict, objectives);
    if (const auto* violated = std::get_if<Violated>(&result)) {
      violation_ = violated->what;
      note(*run.end, "violated", violated->what);
    } else if (const auto* unknown = std::get_if<Unknown>(&result)) {
      unknown_ = unknown->why;
      note(*run.end, "inconclusive", unknown->why);
    } else {
      advance(*run.end, std::get<Judged>(result));
    }
    return {};
  }

  Result<int> conclude() override {
    if (violation_) return end(kExitFail, "violated at " + describe(step()) + ": " + *violation_);
    if (search_.next())
      return end(kExitInconclusive, "inconclusive at " + describe(step()) + ": " +
                                        unknown_.value_or("the search was stopped"));
    if (!search_.confirmed())
      return end(kExitInconclusive,
                 "a second seed gave a result more than one step away: increase duration_s");
    const auto point = search_.breaking_point();
    if (!point) return end(kExitFail, "the system failed even at the mildest step");
    return end(kExitPass, (search_.reached_top() ? "not reached; held to the end of the budget: "
                                                 : "breaking point: held up to ") +
                              describe(stairs_.steps[*point]));
  }

 private:
  [[nodiscard]] const Disturbance& step() const { return stairs_.steps[trial_.step]; }

  // The ladder's rule.
  Status enter(Level level) {
    if (level == Level::Term || open_.contains(level)) return {};
    std::string bundle = options_.below;
    if (const auto held = held_.find(below(level)); held != held_.end()) {
      const auto made = bundled(held->second);
      if (!made) return made.error();
      bundle = *made;
    }
    if (bundle.empty())
      return Error{ErrorKind::Preflight, std::string(level_name(level)) +
                                             " needs a verified run one level below: name its "
                                             "bundle with --below, or begin without --from"};
    if (const Status may = opens(bundle, level, e_); !may) return may;
    open_.insert(level);
    std::cerr << "next level, " << level_name(level) << ": " << bundle
              << " verifies the level below\n";
    return {};
  }

  Result<std::string> bundled(const std::string& run_dir) const {
    const auto key = operator_key(options_);
    if (!key) return key.error();
    const std::string out = (fs::path(run_dir) / "").parent_path().string() + ".tar";
    const auto written = evidence::write_bundle(run_dir, out, *key);
    if (!written) return written.error();
    return out;
  }

  void advance(const RunEnd& ended, const Judged& judged) {
    note(ended,
         judged.outcome == StepOutcome::Broken ? "did not hold"
         : judged.outcome == StepOutcome::Held ? "held"
                                               : "held with margin",
         judged.why);
    if (judged.outcome != StepOutcome::Broken) held_[step().level] = ended.run_dir;
    search_.record(judged.outcome);
    tries_ = 0;
    unknown_.reset();
  }

  void note(const RunEnd& ended, const std::string& result, const std::string& why) {
    std::cerr << "   " << result << (why.empty() ? "" : ": " + why) << std::endl;
    trials_.push_back({{"disturbance", describe(step())},
                       {"step", trial_.step},
                       {"confirming", trial_.confirming},
                       {"result", result},
                       {"why", why},
                       {"run", ended.run_dir}});
  }

  int end(int code, const std::string& words) {
    std::cerr << "\n" << stairs_.group << ": " << words << std::endl;
    if (!options_.json) return code;
    ordered_json steps = ordered_json::array();
    for (const Disturbance& step : stairs_.steps) steps.push_back(describe(step));
    const auto point = search_.breaking_point();
    const ordered_json out = {
        {"format", "roulette-escalation"},
        {"version", 1},
        {"struck", stairs_.group},
        {"result", words},
        {"breaking_point", point ? ordered_json(describe(stairs_.steps[*point])) : nullptr},
        {"confirmed", search_.confirmed()},
        {"held_to_the_end_of_the_budget", search_.reached_top()},
        {"steps", std::move(steps)},
        {"trials", trials_}};
    std::cout << json_document(out) << std::flush;
    return code;
  }

  experiment::Experiment e_;
  Staircase stairs_;
  const EscalateOptions& options_;
  StepSearch search_;
  std::set<Level> open_;
  std::map<Level, std::string> held_;  // the last run of a level that held
  ordered_json trials_ = ordered_json::array();
  std::uint64_t runs_ = 0;
  StepSearch::Trial trial_;             // the current one
  std::uint32_t tries_ = 0;             // runs of it so far
  std::optional<std::string> unknown_;  // why its last run had no outcome
  std::optional<std::string> violation_;
};

// What a search of several levels signs, asked for before the first run.
Status can_sign(const Staircase& stairs, const EscalateOptions& options) {
  if (stairs.steps.front().level == stairs.steps.back().level) return {};
  const auto key = operator_key(options);
  return key ? Status{}
             : key.error().with_context("each level needs a signed run of the one below");
}

}  // namespace

Result<int> escalate_command(const EscalateOptions& options) {
  Result<experiment::Experiment> experiment = experiment::load_experiment_input(options.path);
  if (!experiment) return experiment.error();
  if (const Status sendable = experiment::check_requests(*experiment); !sendable)
    return sendable.error();
  if (options.seed) experiment->seed = *options.seed;
  Result<Staircase> stairs = staircase_of(*experiment);
  if (!stairs) return stairs.error();
  if (!options.from.empty()) {
    const auto from = level_named(options.from);
    if (!from)
      return Error{ErrorKind::Usage, "--from " + options.from + ": use SIGTERM, SIGKILL or loss"};
    std::erase_if(stairs->steps, [&](const Disturbance& step) { return step.level < *from; });
    if (stairs->steps.empty())
      return Error{ErrorKind::Usage,
                   "--from " + options.from + ": " + options.path + " has no fault that severe"};
  }
  if (options.dry_run) {
    for (const Disturbance& step : stairs->steps) std::cout << describe(step) << "\n";
    const Status found = dry_run_subject(*experiment, options.subject_flags, options.runs_dir);
    return found ? Result<int>(kExitPass) : found.error();
  }
  if (const Status able = can_sign(*stairs, options); !able) return able.error();
  Escalation search(std::move(experiment).value(), std::move(stairs).value(), options);
  return run_series(search, options);
}

}  // namespace roulette::chaos::engine
