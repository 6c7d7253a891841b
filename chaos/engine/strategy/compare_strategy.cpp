// `roulette compare`: the variants of an experiment in turns, each an ordinary run, and what their
// records say side by side.
#include "chaos/engine/strategy/compare_strategy.h"

#include <algorithm>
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
#include "chaos/judge/run_journal.h"
#include "common/base/bytes.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::engine {
namespace {

namespace fs = std::filesystem;

using Files = std::vector<experiment::Experiment>;

// In rounds, each with one run of every variant. A benchmark begins with a round for each rate
// that it tries.
class Compare final : public Strategy {
 public:
  Compare(Files files, ComparePlan plan, const CompareOptions& options)
      : files_(std::move(files)), plan_(std::move(plan)), options_(options) {
    out_.title = plan_.experiment.title;
    out_.experiment = fs::path(options.paths.front()).filename().string();
    out_.seed = plan_.experiment.seed;
    out_.schedule_hash = to_hex(plan_.schedule_hash);
    out_.late_ms = plan_.late_ms;
  }

  Status prepare() {
    if (Status listed = list_variants(); !listed) return listed;
    if (options_.benchmark)
      out_.title = "Benchmark of " + joined(out_.variants, ", ", &VariantFigures::name);
    const Result<std::string> runs = runs_folder(options_.runs_dir);
    if (!runs) return runs.error();
    const auto folder = make_series_folder(*runs, options_.out_dir, "compare-" + stem());
    if (!folder) return folder.error();
    folder_ = *folder;
    return {};
  }

  // Each round begins with another variant: what the machine does meanwhile and what it has cached
  // falls on all alike.
  Result<std::optional<PlannedRun>> next() override {
    const std::size_t count = out_.variants.size();
    if (started_ % count == 0) {
      const Result<bool> begun = begin_round();
      if (!begun) return begun.error();
      if (!*begun) return std::optional<PlannedRun>();
    }
    index_ = (started_ / count + started_) % count;
    ++started_;
    const Variant& variant =
        *std::ranges::find(plan_.variants, out_.variants[index_].name, &Variant::name);
    PlannedRun run{variant.experiment, variant.name + " (" + variant.shape + "), " + round_};
    for (const std::string& note : variant.notes) run.heading += "\n   " + note;
    run.experiment.path = stem() + "-" + variant.name + ".json";
    return std::optional(std::move(run));
  }

  Status record(const RunResult& run) override {
    const Status added = run.end ? add_figures(*run.end) : run.end.error();
    if (!added)
      out_.not_run.push_back({out_.variants[index_].name, round_ + ": " + added.error().message});
    if (added && !run.stopped) ++finished_;
    return run.end ? added : Status{};  // the loop reports the run's own error
  }

  Result<int> conclude() override {
    out_.is_complete = repeats_ == planned_repeats() && finished_ == started_ &&
                       started_ % out_.variants.size() == 0;
    const std::map<std::string, std::string> files = comparison_files(out_);
    if (const Status written = write_files(folder_, files); !written) return written.error();
    const char* shown =
        options_.json ? kComparisonFile : options_.csv ? "compare.csv" : "compare.txt";
    std::cout << files.at(shown) << std::flush;
    const judge::VerdictKind verdict = comparison_verdict(out_);
    std::cerr << "comparison: " << judge::verdict_name(verdict) << "  " << folder_.string()
              << std::endl;
    return judge::verdict_exit_code(verdict);
  }

 private:
  [[nodiscard]] std::string stem() const {
    return fs::path(options_.paths.front()).stem().string();
  }

  [[nodiscard]] std::uint32_t planned_repeats() const {
    return std::max(options_.repeat, options_.benchmark ? kFewestBenchmarkRounds : 1);
  }

  // False if there is no further round.
  Result<bool> begin_round() {
    const bool searches = options_.benchmark && repeats_ == 0;
    if (repeats_ == planned_repeats() || (searches && finished_ < started_)) return false;
    const std::optional<double> step = searches ? next_rate(out_) : std::nullopt;
    const std::optional<double> sustained = sustained_rate(out_);
    if (options_.benchmark && !step && !sustained) return false;
    round_ = step ? formatted("trying %g a second without faults", *step)
                  : formatted("repeat %u of %u", ++repeats_, planned_repeats());
    if (!options_.benchmark) return true;
    Result<ComparePlan> plan = plan_benchmark(
        files_, options_.schemes,
        step ? BenchmarkLoad{*step, out_.seed}
             : measured_load(*sustained, out_.seed, repeats_ - 1, options_.restart_ms));
    if (!plan) return plan.error();
    plan_ = std::move(plan).value();
    if (repeats_ == 1) out_.schedule_hash = to_hex(plan_.schedule_hash);
    return true;
  }

  // One that cannot run here is named as not run. That is an error if it was asked for by name.
  Status list_variants() {
    const bool is_named = !options_.schemes.empty() || options_.paths.size() > 1;
    for (const Variant& variant : plan_.variants) {
      const VariantKind* kind = variant_kind_of(variant.experiment);
      const experiment::Experiment& file = files_.size() > 1 ? variant.experiment : files_.front();
      const Result<VariantSetup> setup =
          kind == nullptr ? VariantSetup{}
                          : kind->find_setup(file, variant.experiment, options_.subject_flags);
      if (!setup) return setup.error();
      if (setup->can_run) {
        name_operations(variant.experiment, kind);
        out_.variants.push_back(
            {variant.name, variant.scheme, variant.shape, variant.notes, {}, setup->caveat});
        continue;
      }
      const std::string& why = setup->can_run.error().message;
      if (is_named) return Error{ErrorKind::Preflight, variant.name + ": " + why};
      std::cerr << "not run: " << variant.name << ": " << why << std::endl;
      out_.not_run.push_back({variant.name, why});
    }
    if (!out_.variants.empty()) return {};
    return Error{ErrorKind::Preflight, "no variant can run on this machine"};
  }

  void name_operations(const experiment::Experiment& next, const VariantKind* kind) {
    const experiment::Outline outline = experiment::outline_of(next);
    const std::string operations = kind != nullptr ? kind->operations : outline.operations;
    const std::string completion = kind != nullptr ? kind->completion : outline.operation;
    const bool is_first = out_.variants.empty();
    out_.operations = is_first || operations == out_.operations ? operations : "requests";
    out_.completion = is_first || completion == out_.completion ? completion : "success";
  }

  Status add_figures(const RunEnd& end) {
    print_verdict(end.verdict, end.run_dir, options_.program);
    const Result<judge::JudgedRun> judged = judge::judge_folder_records(end.run_dir);
    if (!judged) return judged.error();
    note_machine(end.run_dir);
    VariantFigures& variant = out_.variants[index_];
    (repeats_ == 0 ? variant.rate_steps : variant.repeats)
        .push_back(run_figures(end.run_dir, *judged, plan_.late_ms));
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

  const Files files_;
  ComparePlan plan_;  // of the current round
  const CompareOptions& options_;
  Comparison out_;
  fs::path folder_;
  std::size_t started_ = 0, finished_ = 0;
  std::uint32_t repeats_ = 0;  // rounds with faults that have begun
  std::size_t index_ = 0;      // the variant of the current run
  std::string round_;          // "repeat 2 of 3", of the current run
};

void print_plan(const ComparePlan& plan) {
  std::cout << "schedule_hash " << to_hex(plan.schedule_hash) << "\n";
  for (const Variant& variant : plan.variants) {
    std::cout << "== " << variant.name << ": " << variant.scheme << ", " << variant.shape << "\n";
    for (const std::string& note : variant.notes) std::cout << "   " << note << "\n";
    print_schedule(variant.experiment);
  }
}

Result<Files> read_files(const CompareOptions& options) {
  const Result<experiment::Variables> variables = experiment::parse_variables(options.variables);
  if (!variables) return variables.error();
  if (options.paths.size() == 1 && !options.benchmark) {
    const auto file = experiment::load_experiment_input(options.paths.front(), *variables);
    return file ? Result<Files>(Files{*file}) : file.error();
  }
  const auto defined = experiment::variables_by_file(options.paths, *variables);
  if (!defined) return defined.error();
  Files files;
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
  return files;
}

// A benchmark's plan is that of its highest rate, so that it is checked before the search.
Result<ComparePlan> first_plan(const Files& files, const CompareOptions& options) {
  const experiment::Experiment& first = files.front();
  if (options.benchmark)
    return plan_benchmark(files, options.schemes,
                          measured_load(kHighestBenchmarkRate, first.seed, 0, options.restart_ms));
  if (files.size() > 1) return plan_system_compare(files);
  return plan_compare(first.text, options.paths.front(),
                      {options.schemes, options.seed, options.duration_s});
}

}  // namespace

Result<int> compare_command(const CompareOptions& options) {
  if (options.paths.size() > 1 && !options.schemes.empty())
    return Error{ErrorKind::Usage, "--schemes applies to one file of the built-in cluster: with "
                                   "several files, name only those that you want to compare"};
  Result<Files> files = read_files(options);
  if (!files) return files.error();
  Result<ComparePlan> plan = first_plan(*files, options);
  if (!plan) return plan.error();
  if (options.dry_run) {
    print_plan(*plan);
    const auto check = [&](const experiment::Experiment& one) {
      return dry_run_subject(one, options.subject_flags, options.runs_dir);
    };
    Status found = files->size() > 1 ? Status{} : check(plan->experiment);
    for (const Variant& variant : plan->variants) {
      if (files->size() > 1) found = targets::both(found, check(variant.experiment));
    }
    return found ? Result<int>(kExitPass) : found.error();
  }
  Compare compare(std::move(files).value(), std::move(plan).value(), options);
  const Status ready = compare.prepare();
  return ready ? Result<int>(run_series(compare, options)) : ready.error();
}

}  // namespace roulette::chaos::engine
