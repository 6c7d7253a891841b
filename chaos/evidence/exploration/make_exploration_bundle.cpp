// Making the bundle of an exploration: see exploration_bundle.h.
#include <cerrno>
#include <cstring>
#include <fstream>
#include <utility>
#include <vector>

#include "chaos/evidence/exploration/contents.h"
#include "chaos/evidence/exploration/exploration_bundle.h"
#include "chaos/evidence/seal.h"
#include "chaos/experiment/request_checks.h"
#include "chaos/judge/run_journal.h"
#include "common/runtime/durable_file.h"

namespace roulette::evidence {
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
    const Result<check::Verdict> verdict = check::judge_folder(i->path().string());
    if (verdict && verdict->verdict == check::VerdictKind::Fail)
      return refusal(folder, "the run " + i->path().string() +
                                 " failed, but explore.json does not say so. Bundle that run by "
                                 "itself, or explore again with --fresh");
  }
  return {};
}

// Every file but the runs and the seal.
Result<RunFiles> outer_files(const fs::path& folder, const explore::Exploration& exploration) {
  const auto explored = chaos::load_experiment((folder / kExploredFile).string());
  if (!explored) return refusal(folder, explored.error().message);
  if (const std::string secret = chaos::secret_in_file(*explored); !secret.empty())
    return refusal(folder, std::string(kExploredFile) + ", " + secret +
                               ". Every reader of the bundle would see it: remove it and explore "
                               "again");
  auto views = exploration_views(exploration, *explored);
  if (!views) return refusal(folder, views.error().message);
  RunFiles files(bundle_folder(folder.string(), kLongestName), std::move(views).value());
  files.add(kExploredFile, explored->text);
  files.add(explore::kExplorationFile, explore::exploration_json(exploration));
  return files;
}

Status write_archive(const fs::path& folder, const fs::path& file, const OperatorKey& key,
                     const std::string& time_stamp) {
  const Result<explore::Exploration> exploration = explore::read_exploration(folder);
  if (!exploration) return exploration.error();
  if (Status complete = check_no_failure_left_out(folder, *exploration); !complete) return complete;
  Result<RunFiles> files = outer_files(folder, *exploration);
  if (!files) return files.error();
  std::ofstream out(file, std::ios::binary | std::ios::trunc);
  std::vector<ListedFile> runs;
  for (std::size_t i = 0; out && i < exploration->runs.size(); ++i) {
    if (!has_verdict(exploration->runs[i])) continue;
    const Result<Bundle> run = make_bundle((folder / exploration->runs[i].folder).string(), key);
    if (!run) return run.error();
    if (run->archive.size() > kMostRunBundleBytes)
      return refusal(folder, "the bundle of " + exploration->runs[i].folder + " exceeds 8 GiB");
    runs.push_back(listed_file(run_bundle_name(i), run->archive));
    std::string member;
    append_ustar_file({files->run() + "/" + runs.back().name, run->archive}, member);
    out << member;
  }
  if (out) {
    if (Status sealed = add_seal(*files, runs, cell_results(*exploration), key, time_stamp);
        !sealed)
      return sealed;
    const Result<std::string> rest = write_ustar(files->archived_under_run());
    if (!rest) return refusal(folder, rest.error().message);
    out << *rest;
    out.close();
  }
  if (out) return runtime::settle_file(file);
  return Error{ErrorKind::Preflight, file.string() + ": cannot write: " + std::strerror(errno)};
}

Result<ExplorationVerification> write_and_verify(const fs::path& folder, const fs::path& file,
                                                 const OperatorKey& key,
                                                 const std::string& time_stamp) {
  if (const Status written = write_archive(folder, file, key, time_stamp); !written)
    return written.error();
  Result<ExplorationVerification> found = verify_exploration_bundle(file, {});
  if (found && !found->bundle.consistent()) return refusal(folder, found->bundle.findings.front());
  return found;
}

}  // namespace

Result<ExplorationVerification> make_exploration_bundle(const fs::path& folder,
                                                        const fs::path& file,
                                                        const OperatorKey& key,
                                                        const std::string& time_stamp) {
  const fs::path draft = file.string() + ".new";
  Result<ExplorationVerification> found = write_and_verify(folder, draft, key, time_stamp);
  std::error_code error;
  if (found) fs::rename(draft, file, error);
  if (error) found = Error{ErrorKind::Preflight, file.string() + ": " + error.message()};
  if (!found) {
    fs::remove(draft, error);
    return found;
  }
  const Status synced = runtime::sync_folder(file.parent_path());
  return synced ? found : synced.error();
}

}  // namespace roulette::evidence
