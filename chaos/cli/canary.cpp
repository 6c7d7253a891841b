// `roulette canary`: runs an experiment continuously, in chained segments.
#include "chaos/evidence/canary/canary.h"

#include <filesystem>

#include "chaos/cli/command.h"
#include "chaos/engine/strategy/one_run.h"
#include "chaos/evidence/govern/governed.h"
#include "chaos/experiment/registry.h"

namespace roulette::chaos::cli {
namespace {

struct CanaryOptions {
  std::string file;
  engine::RunOptions run;
  evidence::canary::CanaryPlan plan;
};

std::vector<std::string> run_arguments(const CanaryOptions& options) {
  std::vector<std::string> words{std::filesystem::absolute(options.file)};
  const auto add = [&words](const std::string& flag, const std::string& value) {
    if (!value.empty()) words.push_back(flag + "=" + value);
  };
  const engine::RunOptions& run = options.run;
  if (run.duration_s) add("--duration", std::to_string(*run.duration_s));
  for (const std::string& variable : run.variables) add("--var", variable);
  for (const auto& [name, flag] : experiment::registry().all<engine::SubjectFlag>())
    add(name, engine::flag_value(run.subject_flags, name));
  return words;
}

Result<int> canary_command(const CanaryOptions& options) {
  if (std::error_code unused; !std::filesystem::is_regular_file(options.file, unused))
    return Error{ErrorKind::Usage, options.file + ": expected an experiment file"};
  const Result<experiment::Experiment> experiment =
      engine::complete_experiment(options.file, options.run);
  if (!experiment) return experiment.error();
  if (const auto obeyed = evidence::govern::folder_to_obey(options.plan.govern, &*experiment);
      !obeyed)
    return obeyed.error();
  evidence::canary::CanaryPlan plan = options.plan;
  plan.folder = std::filesystem::absolute(plan.folder);
  plan.experiment_text = experiment->text;
  plan.experiment_name =
      std::filesystem::path(options.file).filename().string() + " (" + experiment->title + ")";
  plan.run_arguments = run_arguments(options);
  return evidence::canary::run_canary(plan);
}

const Registration kCanaryCommand(Task::Run, "canary", [](Command& c) {
  c.summary = "Run an experiment continuously, in segments that are judged, bundled and chained";
  c.details = "The same command resumes the chain. See docs/guides/long-runs.md.";
  c.example = "roulette canary payout.yaml --out canary --duration 600 --metrics 127.0.0.1:9464";
  c.exit_codes =
      "0 also after SIGTERM, if every finished segment passed. 1: a segment failed or "
      "raised an alarm.";
  auto& o = c.runs(canary_command);
  c.text("FILE", o.file, "Experiment file").required();
  c.text("--out FOLDER", o.plan.folder, "Keep the chain and the bundles here").required();
  c.number("--duration SECONDS", o.run.duration_s, "Run each segment's load for this long")
      .by_default("duration_s in the file");
  c.text("--var NAME=VALUE", o.run.variables, "Override a variable of the file's configuration")
      .one_value_each();
  c.number("--segments N", o.plan.segments, "Stop after this many segments", 1)
      .by_default("no limit");
  c.number("--pause SECONDS", o.plan.pause_s, "Wait this long between segments", 0, 7 * 86'400);
  c.toggle("--stop-on-failure", o.plan.stop_on_failure,
           "Stop after a segment that failed or raised an alarm");
  c.number("--keep-passed N", o.plan.keep,
           "Delete the bundle of a passed segment after this many later segments", 1);
  c.number("--max-disk MIB", o.plan.max_disk_mib, "Stop when the folder is larger than this", 1);
  c.text("--metrics ADDRESS", o.plan.metrics, "Serve Prometheus metrics at this IPV4:PORT");
  c.text("--webhook-file FILE", o.plan.webhook_file,
         "Post alarms and failures to the URL in this file; further lines are headers");
  add_actor_flags(c, o.plan.govern, o.plan.key);
  add_subject_flags(c, o.run.subject_flags, engine::FlagLevel::Implementations);
});

}  // namespace
}  // namespace roulette::chaos::cli
