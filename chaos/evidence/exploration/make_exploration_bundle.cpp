// Making the bundle of an exploration: see exploration_bundle.h.
#include <utility>
#include <vector>

#include "chaos/evidence/bundle_writer.h"
#include "chaos/evidence/exploration/contents.h"
#include "chaos/evidence/exploration/exploration_bundle.h"
#include "chaos/judge/run_journal.h"

namespace roulette::chaos::evidence {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kLongestName = 24;  // of a file within the bundle's folder

Error refusal(const fs::path& folder, const std::string& why) {
  return Error{ErrorKind::Preflight, folder.string() + " cannot be bundled: " + why};
}

// A verifier cannot see a failed run that explore.json has lost, for example in a crash.
Status check_no_failure_left_out(const fs::path& folder, const explore::Exploration& exploration) {
  std::set<fs::path> listed;
  for (const explore::RunEntry& run : exploration.runs) {
    if (has_verdict(run)) listed.insert(folder / run.folder);
  }
  std::error_code error;
  for (fs::directory_iterator i(folder / "runs", error), end; !error && i != end;
       i.increment(error)) {
    if (listed.contains(i->path())) continue;
    const Result<judge::Verdict> verdict = judge::judge_folder(i->path().string());
    if (verdict && verdict->verdict == judge::VerdictKind::Fail)
      return refusal(folder, "the run " + i->path().string() +
                                 " failed, but explore.json does not say so. Bundle that run by "
                                 "itself, or explore again with --fresh");
  }
  return {};
}

// Every file but the runs and the seal.
Result<RunFiles> outer_files(const fs::path& folder, const explore::Exploration& exploration) {
  const auto explored = experiment::load_experiment((folder / kExploredFile).string());
  if (!explored) return refusal(folder, explored.error().message);
  auto views = exploration_views(exploration, *explored);
  if (!views) return refusal(folder, views.error().message);
  RunFiles files(bundle_folder(folder.string(), kLongestName), std::move(views).value());
  files.add(kExploredFile, explored->text);
  files.add(explore::kExplorationFile, explore::exploration_json(exploration));
  return files;
}

}  // namespace

Result<ExplorationVerification> make_exploration_bundle(const fs::path& folder,
                                                        const fs::path& file,
                                                        const OperatorKey& key,
                                                        const Packing& packing) {
  const Result<explore::Exploration> exploration = explore::read_exploration(folder);
  if (!exploration) return exploration.error();
  if (const Status complete = check_no_failure_left_out(folder, *exploration); !complete)
    return complete.error();
  Result<RunFiles> files = outer_files(folder, *exploration);
  if (!files) return files.error();
  std::map<std::size_t, fs::path> runs;
  for (std::size_t i = 0; i < exploration->runs.size(); ++i) {
    if (has_verdict(exploration->runs[i])) runs[i] = folder / exploration->runs[i].folder;
  }
  ExplorationVerification out;
  const auto verify_draft = [&](const UnpackedRecords& draft) -> Status {
    auto found = verify_exploration_bundle(draft, {.audit_log = packing.audit_log});
    if (!found) return found.error();
    out = std::move(*found);
    if (!out.bundle.consistent()) return refusal(folder, out.bundle.findings.front());
    if (out.caveats.left_out.empty()) return {};
    return refusal(folder, "in the audit log, " + out.caveats.left_out.front() +
                               ". Restore its folder, or explore again with --fresh");
  };
  const Status done = save_with_runs(std::move(files).value(), runs, cell_results(*exploration),
                                     file, key, packing, verify_draft);
  if (!done) return done.error();
  return out;
}

}  // namespace roulette::chaos::evidence
