// Making the bundle of an exploration: see exploration_bundle.h.
#include <utility>
#include <vector>

#include "chaos/evidence/bundle_writer.h"
#include "chaos/evidence/exploration/contents.h"
#include "chaos/evidence/exploration/exploration_bundle.h"
#include "chaos/evidence/seal.h"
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

// The bundles of the runs wait in `scratch`, because the seal needs their hashes.
Status add_runs(RunFiles& files, const fs::path& folder, const explore::Exploration& exploration,
                const OperatorKey& key, const fs::path& scratch) {
  for (std::size_t i = 0; i < exploration.runs.size(); ++i) {
    if (!has_verdict(exploration.runs[i])) continue;
    const Result<SealedRun> run = seal_run((folder / exploration.runs[i].folder).string(), key, {});
    if (!run) return run.error();
    auto stored = stored_file(scratch / std::to_string(i), [&](const files::Sink& out) {
      return stream_archive(run->files, false, out);
    });
    if (!stored) return stored.error();
    files.add_large(run_bundle_name(i), std::move(*stored));
  }
  return {};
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
  auto scratch = files::make_temporary_folder("roulette-bundle");
  if (!scratch) return scratch.error();
  ExplorationVerification out;
  const auto verify_draft = [&](const fs::path& draft) -> Status {
    scratch->reset();
    const auto unpacked = UnpackedRecords::of_file(draft);
    const Requirements required{.audit_log = packing.audit_log};
    auto found = unpacked ? verify_exploration_bundle(*unpacked, required) : unpacked.error();
    if (!found) return found.error();
    out = std::move(*found);
    if (!out.bundle.consistent()) return refusal(folder, out.bundle.findings.front());
    if (out.caveats.left_out.empty()) return {};
    return refusal(folder, "in the audit log, " + out.caveats.left_out.front() +
                               ". Restore its folder, or explore again with --fresh");
  };
  Status done = add_runs(*files, folder, *exploration, key, (*scratch)->path());
  if (done) done = add_seal(*files, cell_results(*exploration), key, packing);
  if (done) done = save_archive(*files, file, packing.compress, verify_draft);
  if (!done) return done.error();
  return out;
}

}  // namespace roulette::chaos::evidence
