// `roulette escalate FILE`: the hardest disturbance at which the objectives still held. See
// commands.h.
//
// Invariant: nothing is struck harder than FILE itself does, and no level of the ladder is entered
// without an authentic bundle of a run that held one level below, on the same system.
#include "chaos/strategy/escalate_strategy.h"

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <map>
#include <set>

#include <nlohmann/json.hpp>

#include "chaos/escalation/objectives.h"
#include "chaos/evidence/bundle.h"
#include "chaos/evidence/signing/operator_key.h"
#include "chaos/experiment/experiment_input.h"
#include "chaos/experiment/request_checks.h"
#include "chaos/programme/evidence_run.h"
#include "chaos/strategy/dry_run.h"
#include "chaos/strategy/one_run.h"
#include "chaos/strategy/planned.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos {
namespace {

namespace fs = std::filesystem;
using namespace escalation;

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
Status opens(const std::string& bundle, Level level, const Experiment& experiment) {
  const auto run = programme::read_bundle(bundle, "");
  const auto refuse = [&](const std::string& why) {
    return Error{ErrorKind::Preflight,
                 std::string(level_name(level)) + " asks for a verified run at " +
                     level_name(below(level)) + " on the same system: " + why};
  };
  if (!run) return refuse(run.error().message);
  if (run->verdict.verdict != check::VerdictKind::Pass)
    return refuse(bundle + " has the verdict " + check::verdict_name(run->verdict.verdict));
  if (run->plan.subject != programme::plan_of(experiment).subject)
    return refuse(bundle + " is of another system");
  const auto shown = level_of(run->plan.faults);
  if (!shown || *shown != below(level))
    return refuse(bundle + " shows " + (shown ? level_name(*shown) : "other faults"));
  return {};
}

class Escalation {
 public:
  Escalation(Experiment experiment, Staircase staircase, const EscalateOptions& options)
      : e_(std::move(experiment)),
        stairs_(std::move(staircase)),
        options_(options),
        search_(stairs_.steps) {}

  int execute() {
    while (const auto trial = search_.next()) {
      const Disturbance& step = stairs_.steps[trial->step];
      if (const Status may = enter(step.level); !may) return report_error(may.error());
      const StepResult result = tried(*trial);
      if (const auto* violated = std::get_if<Violated>(&result))
        return end(kExitFail, "violated at " + describe(step) + ": " + violated->what);
      if (const auto* unknown = std::get_if<Unknown>(&result))
        return end(kExitInconclusive, "inconclusive at " + describe(step) + ": " + unknown->why);
      search_.record(std::get<Judged>(result).outcome);
    }
    if (!search_.confirmed())
      return end(kExitInconclusive,
                 "another seed did not end within one step: longer runs "
                 "(--duration) tell more");
    const auto point = search_.breaking_point();
    if (!point) return end(kExitFail, "not even the mildest step held");
    return end(kExitPass, (search_.reached_top() ? "not reached; held to the end of the budget: "
                                                 : "breaking point: held up to ") +
                              describe(stairs_.steps[*point]));
  }

 private:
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
                                             " asks for a verified run one level below: name its "
                                             "bundle with --below, or begin without --from"};
    if (const Status may = opens(bundle, level, e_); !may) return may;
    open_.insert(level);
    std::cerr << "next level, " << level_name(level) << ": " << bundle << " shows the one below\n";
    return {};
  }

  Result<std::string> bundled(const std::string& run_dir) const {
    const auto path = options_.key.empty() ? evidence::default_key_path() : fs::path(options_.key);
    if (!path) return path.error();
    const auto key = evidence::read_operator_key(*path);
    if (!key) return key.error();
    const auto bundle = evidence::make_bundle(run_dir, *key);
    if (!bundle) return bundle.error();
    const std::string out = (fs::path(run_dir) / "").parent_path().string() + ".tar";
    const Status written = runtime::write_file_durably(out, as_bytes(bundle->archive), 0644);
    if (!written) return written.error();
    return out;
  }

  StepResult tried(const Search::Trial& trial) {
    StepResult result = Unknown{"it was not run"};
    for (std::uint32_t i = 0; i < kMostTries; ++i) {
      result = run(trial);
      if (!std::holds_alternative<Unknown>(result) || stopped_) break;
    }
    return result;
  }

  StepResult run(const Search::Trial& trial) {
    const Disturbance& step = stairs_.steps[trial.step];
    std::cerr << "\n== " << describe(step) << (trial.confirming ? ", another seed" : "") << "\n";
    Result<Experiment> experiment = search_step(e_, step);
    if (!experiment) return Unknown{experiment.error().message};
    experiment->seed = e_.seed + ++runs_;  // each run draws anew
    RunOptions settings;
    settings.runs_dir = options_.runs_dir;
    settings.binaries = options_.binaries;
    settings.key = options_.key;  // one operator, for the log and for the bundles
    const Result<RunEnd> ended = run_experiment(std::move(experiment).value(), settings);
    if (!ended) return Unknown{ended.error().message};
    stopped_ = ended->interrupted_by_signal;
    Objectives objectives = options_.objectives;
    if (options_.availability_percent)
      objectives.availability = *options_.availability_percent / 100;
    const StepResult result = judge_step(ended->verdict, objectives);
    note(trial, *ended, result);
    return result;
  }

  void note(const Search::Trial& trial, const RunEnd& ended, const StepResult& result) {
    const Disturbance& step = stairs_.steps[trial.step];
    std::string said = "inconclusive", why;
    if (const auto* judged = std::get_if<Judged>(&result)) {
      why = judged->why;
      said = judged->outcome == Outcome::Broken ? "did not hold"
             : judged->outcome == Outcome::Held ? "held"
                                                : "held with margin";
      if (judged->outcome != Outcome::Broken) held_[step.level] = ended.run_dir;
    } else if (const auto* violated = std::get_if<Violated>(&result)) {
      said = "violated";
      why = violated->what;
    } else {
      why = std::get<Unknown>(result).why;
    }
    std::cerr << "   " << said << (why.empty() ? "" : ": " + why) << std::endl;
    trials_.push_back({{"disturbance", describe(step)},
                       {"step", trial.step},
                       {"confirming", trial.confirming},
                       {"result", said},
                       {"why", why},
                       {"run", ended.run_dir}});
  }

  int end(int code, const std::string& words) {
    std::cerr << "\n" << stairs_.group << ": " << words << std::endl;
    if (!options_.json) return code;
    nlohmann::ordered_json steps = nlohmann::ordered_json::array();
    for (const Disturbance& step : stairs_.steps) steps.push_back(describe(step));
    const auto point = search_.breaking_point();
    const nlohmann::ordered_json out = {
        {"format", "roulette-escalation"},
        {"version", 1},
        {"struck", stairs_.group},
        {"result", words},
        {"breaking_point",
         point ? nlohmann::ordered_json(describe(stairs_.steps[*point])) : nullptr},
        {"confirmed", search_.confirmed()},
        {"held_to_the_end_of_the_budget", search_.reached_top()},
        {"steps", std::move(steps)},
        {"trials", trials_}};
    std::cout << out.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace)
              << std::endl;
    return code;
  }

  Experiment e_;
  Staircase stairs_;
  const EscalateOptions& options_;
  Search search_;
  std::set<Level> open_;
  std::map<Level, std::string> held_;  // the last run of a level that held
  nlohmann::ordered_json trials_ = nlohmann::ordered_json::array();
  std::uint64_t runs_ = 0;
  bool stopped_ = false;
};

// What a search of several levels signs, asked for before the first run.
Status can_sign(const Staircase& stairs, const EscalateOptions& options) {
  if (stairs.steps.front().level == stairs.steps.back().level) return {};
  const auto path = options.key.empty() ? evidence::default_key_path() : fs::path(options.key);
  if (!path) return path.error();
  const auto key = evidence::read_operator_key(*path);
  return key ? Status{} : key.error().with_context("each level asks for a signed run of the last");
}

}  // namespace

int escalate_command(const EscalateOptions& options) {
  Result<Experiment> experiment = load_experiment_input(options.path);
  if (!experiment) return report_error(experiment.error());
  if (const Status sendable = check_requests(*experiment); !sendable)
    return report_error(sendable.error());
  if (options.seed) experiment->seed = *options.seed;
  Result<Staircase> stairs = staircase_of(*experiment);
  if (!stairs) return report_error(stairs.error());
  if (!options.from.empty()) {
    const auto from = level_named(options.from);
    if (!from)
      return report_error(
          {ErrorKind::Usage, "--from " + options.from + ": SIGTERM, SIGKILL or loss"});
    std::erase_if(stairs->steps, [&](const Disturbance& step) { return step.level < *from; });
    if (stairs->steps.empty())
      return report_error({ErrorKind::Usage, "--from " + options.from + ": " + options.path +
                                                 " does nothing so grave"});
  }
  if (options.dry_run) {
    for (const Disturbance& step : stairs->steps) std::cout << describe(step) << "\n";
    const Status found = dry_run_subject(*experiment, options.binaries, options.runs_dir);
    return found ? kExitPass : report_error(found.error());
  }
  if (const Status able = can_sign(*stairs, options); !able) return report_error(able.error());
  return Escalation(std::move(experiment).value(), std::move(stairs).value(), options).execute();
}

}  // namespace roulette::chaos
