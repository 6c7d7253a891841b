// Checking the bundle of an exploration: see exploration_bundle.h.
#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "chaos/base/text/shallow_json.h"
#include "chaos/evidence/bundle_writer.h"
#include "chaos/evidence/exploration/claims.h"
#include "chaos/evidence/exploration/contents.h"
#include "chaos/evidence/exploration/exploration_bundle.h"
#include "chaos/evidence/known_faults.h"
#include "chaos/evidence/seal.h"
#include "chaos/evidence/series_comparison.h"
#include "chaos/evidence/unpacked_records.h"
#include "chaos/evidence/views.h"
#include "chaos/explore/record/exploration_id.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence {
namespace {

// Of the first release that explores.
constexpr judge::RulesVersion kFirstExplorationRules = 3;
constexpr std::int64_t kFirstExplorationViews = 4;

bool is_of_later_release(std::string_view exploration) {
  return unsigned_member(parse_shallow<json>(exploration), "version") >
         explore::kExplorationVersion;
}

Status check_cells_are_known(const explore::Exploration& exploration) {
  for (const explore::Cell& cell : exploration.cells) {
    for (const explore::CellRule& rule : cell.rules) {
      if (rule.form == explore::RuleForm::Probe) continue;
      if (Status known = check_fault_is_known(rule.kind); !known) return known;
    }
  }
  return {};
}

class ExplorationVerifier {
 public:
  ExplorationVerifier(const UnpackedRecords& bundle, const Requirements& required,
                      const OnVerifiedRun& on_run)
      : bundle_(bundle), required_(required), on_run_(on_run) {}

  Result<ExplorationVerification> verify() {
    if (const Status listed = list_runs(); !listed) return listed.error();
    check_manifest(bundle_, out_);
    const std::string text(files_->text(explore::kExplorationFile));
    auto exploration = explore::parse_exploration(text, explore::kExplorationFile);
    const auto results = exploration ? std::optional(cell_results(*exploration)) : std::nullopt;
    check_signature(*files_, results, required_.trusted, required_.authority, out_);
    if (!exploration && out_.consistent() && is_of_later_release(text))
      return Error{ErrorKind::Preflight,
                   "not verified: its explore.json is of a later release: use a later roulette"};
    if (!exploration) {
      out_.find(exploration.error().message);
      return std::move(result_);
    }
    if (text != explore::exploration_json(*exploration))
      out_.find("explore.json is not in the tool's canonical format");
    const Status checked = check_exploration(*exploration);
    if (!out_.consistent()) return std::move(result_);
    if (!checked) return checked.error();
    result_.exploration = std::move(exploration).value();
    return std::move(result_);
  }

 private:
  Status list_runs() {
    std::uint64_t other_bytes = 0;
    for (const ListedFile& file : files_->listed()) {
      if (file.name.starts_with(kRunBundlesFolder))
        runs_.insert(file.name);
      else
        other_bytes += file.size;
    }
    if (other_bytes <= kMostOuterBytes) return {};
    return Error{ErrorKind::Preflight, "not verified: its files other than runs exceed 256 MiB"};
  }

  Status check_exploration(const explore::Exploration& exploration) {
    const std::string text(files_->text(kExploredFile));
    if (sha256_hex(text) != exploration.experiment_sha256)
      out_.find("explore.json: it names another explored file than experiment.yaml");
    if (explore::needs_bound_id(exploration) && !explore::has_bound_id(exploration))
      out_.find("explore.json: its runs were made for another explored file or version");
    if (Status known = check_explored_kinds_are_known(text); !known) return known;
    if (Status known = check_cells_are_known(exploration); !known) return known;
    const auto explored = experiment::parse_experiment(text, kExploredFile);
    const auto scope = explored ? experiment::explore_scope(*explored) : explored.error();
    if (!scope) {
      if (Status known = check_first_run_is_known(); !known) return known;
      out_.find(scope.error().message);
      return {};
    }
    check_views(exploration, *explored);
    result_.skipped = scope->skipped;
    if (!exploration.older && !exploration.cells.empty() && exploration.skipped != scope->skipped)
      out_.find("explore.json: it lists other skipped kinds than experiment.yaml");
    if (!exploration.older && !exploration.cells.empty() &&
        exploration.spared_parts != scope->spared_parts)
      out_.find("explore.json: it lists other spared parts than experiment.yaml");
    Claims claims(exploration, *explored, *scope);
    for (const std::string& what : claims.check_references()) out_.find("explore.json: " + what);
    for (const std::string& what : claims.check_cells()) out_.find("explore.json: " + what);
    for (std::size_t i = 0; i < exploration.runs.size(); ++i) {
      if (!has_verdict(exploration.runs[i])) continue;
      if (const Status looked = check_run(exploration, claims, i); !looked)
        return looked.error().with_context(run_bundle_name(i));
    }
    for (const std::string& what : claims.check_untested()) out_.find("explore.json: " + what);
    check_logs(exploration, claims);
    for (const std::string& name : runs_)
      out_.find(name + ": explore.json lists no such run with a verdict");
    if (!required_.governance.empty() && result_.allowed_by.empty())
      out_.find("no run shows that the exploration was under governance");
    return {};
  }

  // The explored file has unknown keys for a program that lacks its workload. A run names that.
  [[nodiscard]] Status check_first_run_is_known() const {
    if (runs_.empty()) return {};
    const std::string& name = *runs_.begin();
    const auto run = verify_unpacked(bundle_.inner_bundle(name), {.trusted = out_.signer});
    if (run || run.error().kind != ErrorKind::Preflight) return {};
    return run.error().with_context(name);
  }

  void check_views(const explore::Exploration& exploration,
                   const experiment::Experiment& explored) {
    const auto views = exploration_views(exploration, explored);
    if (!views) return out_.find("explore.json: " + views.error().message);
    if (out_.views > 0 && out_.views < kFirstExplorationViews)
      out_.find("manifest.json: it claims views that are older than any exploration");
    for (const auto& [name, size, sha256] : files_->listed()) {
      if (runs_.contains(name) || is_seal_file(name) || name == kExploredFile ||
          name == explore::kExplorationFile)
        continue;
      if (out_.views > kViews)
        out_.unchecked.push_back(name);
      else if (!views->contains(name))
        out_.find(name + " does not belong in a bundle");
      else if (out_.views < kViews || exploration.older)
        out_.older_text.push_back(name);
      else if (sha256 != sha256_hex(views->at(name)))
        out_.find(name + " does not match explore.json");
    }
    for (const auto& [name, content] : *views) {
      if (out_.views <= kViews && !files_->has(name)) out_.find(name + " is missing");
    }
  }

  // Removes the run from `runs_`.
  Status check_run(const explore::Exploration& exploration, Claims& claims, std::size_t index) {
    const std::string name = run_bundle_name(index);
    if (runs_.erase(name) == 0) {
      out_.find(name + " is missing, but explore.json lists that run");
      return {};
    }
    const Result<UnpackedRecords> records = bundle_.inner_bundle(name);
    const Requirements of_run{out_.signer, "", required_.governance,
                              std::max(required_.min_rules, kFirstExplorationRules)};
    const auto run =
        verify_unpacked(records, of_run, [&](const UnpackedRecords& files, const Derived& derived) {
          if (on_run_) on_run_(files, derived);
          compare_with_earlier_runs(name, exploration.runs[index], derived, claims);
        });
    if (!run && run.error().kind == ErrorKind::Usage)
      out_.find(name + " is not the bundle of a run");
    if (!run) return run.error();
    for (const std::string& what : run->findings) out_.find(name + ": " + what);
    if (!run->consistent()) return {};
    if (out_.views < run->views)
      out_.find("manifest.json: it claims views that are older than those of " + name);
    take_verdict(*run->verdict);
    journals_[index] = records->files().listed("journal.json").sha256;
    if (run->audit)
      keep_longer(logs_[run->audit->fingerprint], records->files().text(govern::kLogFile));
    for (const std::string& file : run->unchecked) out_.unchecked.push_back(name + ":" + file);
    if (!run->older_text.empty()) out_.older_text.push_back(name);
    result_.allowed_by.insert(audit_words(*run));
    for (const std::string& what : claims.check_run(index, *run, records->path()))
      out_.find("explore.json and " + name + ": " + what);
    return {};
  }

  // Copies began with the same orders, coins and nonces, so only the runs of one are compared.
  // Claims::check_run() compares `entry.copy` with the run's own records.
  void compare_with_earlier_runs(const std::string& name, const explore::RunEntry& entry,
                                 const Derived& derived, Claims& claims) {
    const std::string violations = series_[entry.copy].take(name, derived);
    if (violations.empty()) return;
    claims.withhold_pass(violations);
    result_.runs_today = judge::VerdictKind::Fail;
  }

  static void keep_longer(std::string& kept, std::string_view log) {
    if (log.size() > kept.size()) kept = log;
  }

  // The log from outside is read beside the bundled copies, which may be of a fork.
  void check_logs(const explore::Exploration& exploration, Claims& claims) {
    std::vector<govern::Reading> logs;
    for (const auto& [fingerprint, text] : logs_) logs.push_back(govern::read_log(text));
    if (!required_.audit_log.empty()) logs.push_back(govern::read_log(required_.audit_log));
    std::vector<LoggedTrial> logged, last;
    std::vector<std::string> left_out;
    for (const govern::Reading& log : logs) {
      last = log.findings.empty() ? logged_trials(log, exploration.id) : std::vector<LoggedTrial>();
      logged.insert(logged.end(), last.begin(), last.end());
      for (const std::string& what : trials_left_out(exploration, last, journals_))
        record::note_once(left_out, what);
    }
    claims.weigh_errors(logged);
    result_.is_older = claims.is_older();
    result_.caveats = claims.caveats();
    result_.caveats.left_out = std::move(left_out);
    if (required_.audit_log.empty() || last.empty())
      result_.caveats.not_checked.emplace_back(
          "that no run was removed from the end of the list: --audit-log names no log with its "
          "runs");
  }

  void take_verdict(const judge::Verdict& verdict) {
    const bool is_first = result_.operation.empty();
    result_.strength = is_first ? verdict.strength : combined(result_.strength, verdict.strength);
    result_.operation = verdict.labels.operation;
    const bool counts =
        verdict.today() == judge::VerdictKind::Fail || verdict.stated() == judge::VerdictKind::Pass;
    if (counts && judge::is_worse(verdict.today(), result_.runs_today))
      result_.runs_today = verdict.today();
  }

  const UnpackedRecords& bundle_;
  const Requirements& required_;
  const OnVerifiedRun& on_run_;
  const RunFiles* files_ = &bundle_.files();
  std::set<std::string> runs_;                   // that are still to be checked
  std::map<std::size_t, std::string> journals_;  // their SHA-256, by the run's index
  std::map<std::string, std::string> logs_;      // the longest bundled copy, by fingerprint
  std::map<std::optional<std::uint32_t>, SeriesComparison> series_;  // by copy
  ExplorationVerification result_;
  Verification& out_ = result_.bundle;
};

}  // namespace

bool is_exploration_bundle(const UnpackedRecords& bundle) {
  return bundle.files().has(explore::kExplorationFile);
}

Result<ExplorationVerification> verify_exploration_bundle(const UnpackedRecords& bundle,
                                                          const Requirements& required,
                                                          const OnVerifiedRun& on_run) {
  return ExplorationVerifier(bundle, required, on_run).verify();
}

}  // namespace roulette::chaos::evidence
