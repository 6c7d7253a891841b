// `roulette compare`: the variants of an experiment in turns, each an ordinary run, and what their
// records say side by side.
#include "chaos/engine/strategy/compare_strategy.h"

#include <filesystem>
#include <iostream>

#include "chaos/engine/comparison/compare.h"
#include "chaos/engine/comparison/comparison.h"
#include "chaos/engine/comparison/system_variants.h"
#include "chaos/engine/comparison/variant_kind.h"
#include "chaos/engine/strategy/dry_run.h"
#include "chaos/engine/strategy/progress.h"
#include "chaos/engine/strategy/strategy.h"
#include "chaos/engine/strategy/verdict_text.h"
#include "chaos/experiment/experiment_input.h"
#include "chaos/experiment/outline.h"
#include "chaos/experiment/variables.h"
#include "chaos/judge/record_reader.h"
#include "common/base/bytes.h"
#include "common/json/json.h"

namespace roulette::chaos::engine {
namespace {

namespace fs = std::filesystem;

class Compare final : public Strategy {
 public:
  Compare(ComparePlan plan, const CompareOptions& options)
      : plan_(std::move(plan)), options_(options) {
    out_.title = plan_.experiment.title;
    out_.experiment = fs::path(options.paths.front()).filename().string();
    out_.reference = plan_.reference;
    out_.seed = plan_.experiment.seed;
    out_.schedule_hash = to_hex(plan_.schedule_hash);
    out_.late_ms = plan_.late_ms;
  }

  Status prepare() {
    const VariantKind* kind = variant_kind_of(plan_.experiment);
    if (Status found = kind == nullptr ? list_systems() : leave_out_what_cannot_run(*kind); !found)
      return found;
    const Result<std::string> runs = runs_folder(options_.runs_dir);
    if (!runs) return runs.error();
    const auto folder = make_series_folder(*runs, options_.out_dir, "compare-" + stem());
    if (!folder) return folder.error();
    folder_ = *folder;
    return {};
  }

  // In turns, each round beginning with another variant: what the machine does meanwhile and what
  // it has cached falls on all alike.
  Result<std::optional<PlannedRun>> next() override {
    const std::size_t count = plan_.variants.size();
    if (started_ == count * options_.repeat) return std::optional<PlannedRun>();
    const std::size_t round = started_ / count;
    index_ = (round + started_++) % count;
    repeat_ = "repeat " + std::to_string(round + 1);
    const Variant& variant = plan_.variants[index_];
    PlannedRun run{variant.experiment, variant.name + " (" + variant.shape + "), " + repeat_ +
                                           " of " + std::to_string(options_.repeat)};
    for (const std::string& note : variant.notes) run.heading += "\n   " + note;
    run.experiment.path = stem() + "-" + variant.name + ".json";
    return std::optional(std::move(run));
  }

  Status record(const RunResult& run) override {
    const Status added = run.end ? add_figures(*run.end) : run.end.error();
    if (!added)
      out_.not_run.push_back({out_.variants[index_].name, repeat_ + ": " + added.error().message});
    if (added && !run.stopped) ++finished_;
    return run.end ? added : Status{};  // the loop reports the run's own error
  }

  Result<int> conclude() override {
    out_.is_complete = finished_ == plan_.variants.size() * options_.repeat;
    const std::string json = comparison_json(out_), csv = comparison_csv(out_),
                      table = comparison_table(out_);
    const Status written = write_files(
        folder_, {{"compare.json", json}, {"compare.csv", csv}, {"compare.txt", table},
                  {"report.html", comparison_page(out_)}});
    if (!written) return written.error();
    std::cout << (options_.json ? json : options_.csv ? csv : table) << std::flush;
    const judge::VerdictKind verdict = comparison_verdict(out_);
    std::cerr << "comparison: " << judge::verdict_name(verdict) << "  " << folder_.string()
              << std::endl;
    return judge::verdict_exit_code(verdict);
  }

 private:
  [[nodiscard]] std::string stem() const {
    return fs::path(options_.paths.front()).stem().string();
  }

  Status list_systems() {
    const experiment::Outline outline = experiment::outline_of(plan_.experiment);
    out_.operations = outline.operations;
    out_.completion = outline.operation;
    for (const Variant& variant : plan_.variants)
      out_.variants.push_back({variant.name, variant.scheme, variant.shape, variant.notes, {}});
    return {};
  }

  // Named as not run; an error where nothing is left, or what was asked for by name is missing.
  Status leave_out_what_cannot_run(const VariantKind& kind) {
    const auto setups = kind.find_setups(plan_, options_.subject_flags);
    if (!setups) return setups.error();
    out_.operations = kind.operations;
    out_.completion = kind.completion;
    std::vector<Variant> able;
    for (std::size_t i = 0; i < plan_.variants.size(); ++i) {
      Variant& variant = plan_.variants[i];
      const auto& [can, caveat] = setups->at(i);
      if (can.ok()) {
        out_.variants.push_back(
            {variant.name, variant.scheme, variant.shape, variant.notes, {}, caveat});
        able.push_back(std::move(variant));
        continue;
      }
      if (!options_.schemes.empty())
        return Error{ErrorKind::Preflight, variant.name + ": " + can.error().message};
      std::cerr << "not run: " << variant.name << ": " << can.error().message << std::endl;
      out_.not_run.push_back({variant.name, can.error().message});
    }
    if (able.empty()) return Error{ErrorKind::Preflight, "no variant can run on this machine"};
    plan_.variants = std::move(able);
    out_.reference = plan_.variants.front().name;
    return {};
  }

  Status add_figures(const RunEnd& end) {
    print_verdict(end.verdict, end.run_dir, options_.program);
    Result<RunFigures> figures = run_figures(end.run_dir, end.verdict, plan_.late_ms);
    if (!figures) return figures.error();
    note_machine(end.run_dir);
    out_.variants[index_].repeats.push_back(std::move(figures).value());
    return {};
  }

  void note_machine(const std::string& run_dir) {
    if (!out_.machine_json.empty()) return;
    const json all =
        judge::read_document(run_dir + "/environment.json", "roulette-environment");
    json machine = json::object();
    for (const char* key : {"kernel", "machine", "cores", "fdatasync_p50_us"})
      if (all.is_object() && all.contains(key)) machine[key] = all[key];
    out_.machine_json = machine.dump();
  }

  ComparePlan plan_;
  const CompareOptions& options_;
  Comparison out_;
  fs::path folder_;
  std::size_t started_ = 0, finished_ = 0;
  std::size_t index_ = 0;  // the variant of the current run
  std::string repeat_;     // "repeat 2", of the current run
};

void print_plan(const ComparePlan& plan) {
  std::cout << "schedule_hash " << to_hex(plan.schedule_hash) << "\n";
  for (const Variant& variant : plan.variants) {
    std::cout << "== " << variant.name << ": " << variant.scheme << ", " << variant.shape << "\n";
    for (const std::string& note : variant.notes) std::cout << "   " << note << "\n";
    print_schedule(variant.experiment);
  }
}

Result<ComparePlan> plan_systems(const CompareOptions& options,
                                 const experiment::Variables& variables) {
  if (!options.schemes.empty())
    return Error{ErrorKind::Usage, "--schemes applies to one file of the built-in cluster: with "
                                   "several files, name only those that you want to compare"};
  const auto defined = experiment::variables_by_file(options.paths, variables);
  if (!defined) return defined.error();
  std::vector<experiment::Experiment> files;
  for (const std::string& path : options.paths) {
    RunOptions own = files.empty() ? RunOptions(options) : RunOptions{};
    own.govern = options.govern;
    own.dry_run = options.dry_run;
    own.stack_use = options.dry_run ? experiment::StackUse::Check : experiment::StackUse::Run;
    own.variables.clear();
    for (const auto& [name, value] : defined->at(files.size()))
      own.variables.push_back(name + "=" + value);
    Result<experiment::Experiment> file = experiment_of(path, own);
    if (!file) return file.error();
    files.push_back(std::move(file).value());
  }
  return plan_system_compare(files);
}

Result<ComparePlan> plan_one_file(const CompareOptions& options,
                                  const experiment::Variables& variables) {
  const std::string& path = options.paths.front();
  const Result<experiment::Experiment> file = experiment::load_experiment_input(path, variables);
  if (!file) return file.error();
  return plan_compare(file->text, path, {options.schemes, options.seed, options.duration_s});
}

}  // namespace

Result<int> compare_command(const CompareOptions& options) {
  const bool systems = options.paths.size() > 1;
  const Result<experiment::Variables> variables = experiment::parse_variables(options.variables);
  if (!variables) return variables.error();
  Result<ComparePlan> plan =
      systems ? plan_systems(options, *variables) : plan_one_file(options, *variables);
  if (!plan) return plan.error();
  if (options.dry_run) {
    print_plan(*plan);
    const auto check = [&](const experiment::Experiment& one) {
      return dry_run_subject(one, options.subject_flags, options.runs_dir);
    };
    Status found = systems ? Status{} : check(plan->experiment);
    for (const Variant& variant : plan->variants) {
      if (systems) found = targets::both(found, check(variant.experiment));
    }
    return found ? Result<int>(kExitPass) : found.error();
  }
  Compare compare(std::move(plan).value(), options);
  const Status ready = compare.prepare();
  return ready ? Result<int>(run_series(compare, options)) : ready.error();
}

}  // namespace roulette::chaos::engine
