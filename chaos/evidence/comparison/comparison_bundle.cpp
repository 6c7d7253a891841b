// See comparison_bundle.h.
#include "chaos/evidence/comparison/comparison_bundle.h"

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "chaos/base/text/shallow_json.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/engine/comparison/comparison.h"
#include "chaos/engine/comparison/comparison_text.h"
#include "chaos/evidence/bundle_writer.h"
#include "chaos/evidence/limits.h"
#include "chaos/evidence/seal.h"
#include "chaos/evidence/unpacked_records.h"
#include "chaos/evidence/views.h"
#include "chaos/judge/run_journal.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::evidence {
namespace {

namespace fs = std::filesystem;
using engine::Comparison;
using engine::kComparisonFile;

constexpr std::size_t kLongestName = 24;  // of a file within the bundle's folder

struct ListedRun {
  engine::RunFigures* figures = nullptr;
  const engine::VariantFigures* variant = nullptr;
  bool is_step = false;
};

// In the order of their bundles.
std::vector<ListedRun> runs_of(Comparison& comparison) {
  std::vector<ListedRun> out;
  for (engine::VariantFigures& variant : comparison.variants) {
    for (engine::RunFigures& run : variant.rate_steps) out.push_back({&run, &variant, true});
    for (engine::RunFigures& run : variant.repeats) out.push_back({&run, &variant, false});
  }
  return out;
}

// As compare.json states them, since those of an earlier release are covered by the signature only.
TestResults stated_results(std::string_view text) {
  const json stated = parse_shallow<json>(text);
  const std::string verdict = string_member(stated, "verdict");
  TestResults out;
  out.configuration = kComparisonFile;
  if (verdict == "pass") out.verdict = judge::VerdictKind::Pass;
  if (verdict == "fail") out.verdict = judge::VerdictKind::Fail;
  for (const json& variant : stated.at("schemes")) {
    const std::string own = string_member(variant, "verdict");
    (own == "pass"   ? out.passed
     : own == "fail" ? out.failed
                     : out.warned)
        .push_back(string_member(variant, "name"));
  }
  return out;
}

class ComparisonVerifier {
 public:
  ComparisonVerifier(const UnpackedRecords& bundle, const Requirements& required)
      : bundle_(bundle), required_(required) {}

  Result<CheckedBundle> verify() {
    check_manifest(bundle_, out_);
    const std::string_view text = files_.text(kComparisonFile);
    Result<Comparison> comparison = engine::read_comparison(text);
    const auto stated = comparison ? std::optional(stated_results(text)) : std::nullopt;
    check_signature(files_, stated, required_.trusted, required_.authority, out_);
    if (!comparison && comparison.error().kind == ErrorKind::Preflight && out_.consistent())
      return comparison.error().with_context(kComparisonFile);
    if (!comparison) out_.find(std::string(kComparisonFile) + ": " + comparison.error().message);
    if (!out_.consistent()) return result_;
    const std::vector<ListedRun> runs = runs_of(*comparison);
    for (std::size_t i = 0; i < runs.size(); ++i) {
      if (const Status looked = check_run(run_bundle_name(i), runs[i], comparison->late_ms);
          !looked)
        return looked.error().with_context(run_bundle_name(i));
    }
    if (runs.empty()) out_.find(std::string(kComparisonFile) + ": it lists no run");
    if (out_.consistent()) check_views(*comparison);
    if (out_.consistent()) describe(*comparison);
    return result_;
  }

 private:
  Status check_run(const std::string& name, const ListedRun& listed, std::uint32_t late_ms) {
    run_names_.insert(name);
    if (!files_.has(name)) {
      out_.find(name + " is missing, but compare.json lists that run");
      return {};
    }
    const auto take = [&](const UnpackedRecords& records, const Derived& derived) {
      *listed.figures = engine::run_figures(listed.figures->folder, *derived.judged, late_ms);
      if (!journals_.insert(records.files().listed("journal.json").sha256).second)
        out_.find(name + ": this run is listed twice");
      check_conditions(name, listed, *derived.judged);
    };
    const auto run =
        verify_unpacked(bundle_.inner_bundle(name),
                        {out_.signer, "", required_.governance, required_.min_rules}, take);
    if (!run && run.error().kind != ErrorKind::Usage) return run.error();
    if (!run) {
      out_.find(name + " is not the bundle of a run");
      return {};
    }
    for (const std::string& what : run->findings) out_.find(name + ": " + what);
    for (const std::string& file : run->unchecked) out_.unchecked.push_back(name + ":" + file);
    if (out_.views < run->views)
      out_.find("manifest.json: it claims views that are older than those of " + name);
    if (run->consistent()) allowed_by_.insert(audit_words(*run));
    return {};
  }

  // The runs of a variant are of one system, and all measured runs have the same load.
  void check_conditions(const std::string& name, const ListedRun& listed,
                        const judge::JudgedRun& run) {
    const experiment::Experiment& file = run.records->experiment;
    const auto system = std::pair(file.title, run.verdict.labels.identity_json);
    if (systems_.emplace(listed.variant, system).first->second != system)
      out_.find(name + ": it tests another system than the other runs of its variant");
    if (listed.is_step) {
      if (!file.faults.empty()) out_.find(name + ": a step of the rate has no faults");
      return;
    }
    const experiment::WorkloadPlan& load = file.workload;
    const std::string own = formatted("%g %u %u %u", load.rate_per_s, load.clients, load.duration_s,
                                      load.undisturbed_s);
    if (load_.empty()) load_ = own;
    if (load_ != own) out_.find(name + ": it has another load than the other runs");
  }

  void check_views(const Comparison& comparison) {
    const std::map<std::string, std::string> views = engine::comparison_files(comparison);
    for (const auto& [name, size, sha256] : files_.listed()) {
      if (run_names_.contains(name) || is_seal_file(name)) continue;
      if (out_.views > kViews && !name.starts_with(kRunBundlesFolder))
        out_.unchecked.push_back(name);
      else if (!views.contains(name))
        out_.find(name + " does not belong in this bundle");
      else if (out_.views < kViews)
        out_.older_text.push_back(name);
      else if (sha256 != sha256_hex(views.at(name)))
        out_.find(name + " does not follow from the records of the runs");
    }
    for (const auto& [name, content] : views) {
      if (out_.views <= kViews && !files_.has(name)) out_.find(name + " is missing");
    }
  }

  void describe(const Comparison& comparison) {
    std::string& lines = result_.lines;
    for (const std::string& words : allowed_by_) lines += "allowed by: " + words + "\n";
    for (const engine::VariantFigures& variant : comparison.variants) {
      if (systems_.contains(&variant))
        lines += visible_line("the runs of " + variant.name +
                              " have the title: " + systems_.at(&variant).first) +
                 "\n";
    }
    lines += engine::comparison_table(comparison) +
             "not checked: that no run was left out, that the variants had the same faults, and "
             "their names, shapes and caveats\nverdict, derived again from the records: " +
             judge::verdict_name(engine::comparison_verdict(comparison)) + "\n";
    result_.json = engine::comparison_json(comparison);
  }

  const UnpackedRecords& bundle_;
  const Requirements& required_;
  const RunFiles& files_ = bundle_.files();
  CheckedBundle result_;
  Verification& out_ = result_.bundle;
  std::set<std::string> run_names_, journals_, allowed_by_;
  // The title and the identity of each variant's runs.
  std::map<const engine::VariantFigures*, std::pair<std::string, std::string>> systems_;
  std::string load_;
};

Result<CheckedBundle> verify_comparison(const UnpackedRecords& bundle,
                                        const Requirements& required) {
  return ComparisonVerifier(bundle, required).verify();
}

// By default the runs lie beside the comparison, and they still do when that folder was copied.
fs::path place_of_run(const fs::path& comparison, const fs::path& stated) {
  const fs::path beside = comparison / ".." / stated.filename();
  std::error_code unused;
  return fs::exists(beside, unused) ? beside : stated;
}

Result<std::string> make_comparison_bundle(const std::string& folder, const fs::path& file,
                                           const OperatorKey& key, const Packing& packing) {
  const auto refusal = [&folder](const std::string& why) {
    return Error{ErrorKind::Preflight, folder + " cannot be bundled: " + why};
  };
  const Result<Bytes> stored =
      runtime::read_whole_file(fs::path(folder) / kComparisonFile, kMaxDocumentBytes);
  if (!stored) return refusal(stored.error().message);
  const std::string text(stored->begin(), stored->end());
  Result<Comparison> comparison = engine::read_comparison(text);
  if (!comparison)
    return refusal("compare.json: " + comparison.error().message +
                   ". Bundle its runs one by one, or compare again");
  std::map<std::size_t, fs::path> run_folders;
  for (const ListedRun& run : runs_of(*comparison)) {
    const std::string stated_dir = run.figures->folder;
    const fs::path run_dir = place_of_run(folder, stated_dir);
    const Result<judge::JudgedRun> judged = judge::judge_folder_records(run_dir);
    if (!judged) return refusal(judged.error().message);
    *run.figures = engine::run_figures(stated_dir, *judged, comparison->late_ms);
    run_folders.emplace(run_folders.size(), run_dir);
  }
  RunFiles files(bundle_folder(folder, kLongestName), engine::comparison_files(*comparison));
  if (files.text(kComparisonFile) != text)
    return refusal("compare.json does not follow from the records of its runs");
  const auto check_draft = [&](const UnpackedRecords& draft) -> Status {
    const Result<CheckedBundle> found = verify_comparison(draft, {});
    if (!found) return found.error();
    return found->bundle.consistent() ? Status{} : refusal(found->bundle.findings.front());
  };
  const Status saved = save_with_runs(std::move(files), run_folders, stated_results(text), file,
                                      key, packing, check_draft);
  if (!saved) return saved.error();
  return "a comparison of " + counted(run_folders.size(), "run") + ", verdict " +
         judge::verdict_name(engine::comparison_verdict(*comparison)) + ", ";
}

}  // namespace

BundleKind comparison_bundle_kind() {
  return {.noun = "a comparison",
          .flag_help = "",
          .make = make_comparison_bundle,
          .recognises =
              [](const UnpackedRecords& bundle) { return bundle.files().has(kComparisonFile); },
          .verify = verify_comparison,
          .marker = kComparisonFile};
}

}  // namespace roulette::chaos::evidence
