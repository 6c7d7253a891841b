// See explore_folder.h.
#include "chaos/explore/strategy/explore_folder.h"

#include <algorithm>
#include <iostream>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "chaos/base/text/masks.h"
#include "chaos/engine/folder/stored_experiment.h"
#include "chaos/engine/strategy/strategy.h"
#include "chaos/experiment/masked_file.h"
#include "chaos/experiment/yaml_input.h"
#include "chaos/explore/findings.h"
#include "chaos/explore/programs.h"
#include "chaos/explore/record/exploration_id.h"
#include "chaos/explore/record/stored_strength.h"
#include "chaos/view/exploration/views.h"
#include "common/base/utf8.h"
#include "common/crypto/hash.h"
#include "common/runtime/process.h"

namespace roulette::chaos::explore {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMostStemBytes = 100;
constexpr char kOlderRelease[] =
    "an earlier release began it. It is unchanged, and can still be explained and bundled";

Exploration new_exploration(const experiment::Experiment& explored) {
  Exploration out;
  out.title = explored.title;
  out.experiment_sha256 = to_hex(crypto::sha256(as_bytes(experiment::masked_file(explored.text))));
  out.programs_sha256 = programs_digest(*explored.system);
  out.seed = explored.seed;
  ByteArray<kIdHalfDigits / 2> random_half{};
  runtime::KernelEntropy().fill(random_half);
  out.id = bound_id(to_hex(random_half), out);
  return out;
}

// Empty: it can be. After a finding, the usual next call is the test of a fix.
std::string why_not_continued(const Exploration& old, const Exploration& wanted,
                              const ExploreOptions& options) {
  if (options.fresh) return "--fresh was given";
  if (old.experiment_sha256 != wanted.experiment_sha256) return "it explored another file";
  if (old.seed != wanted.seed) return "it has another seed";
  if (old.programs_sha256 != wanted.programs_sha256) return "a part's program has changed";
  if (old.older) return kOlderRelease;
  if (next_repetition(old, options.keep_going)) return "";
  if (has_reproduction(old) && !options.keep_going)
    return "it ended with a finding, and --keep-going was not given";
  if (fails_without_faults(old)) return "it fails without a fault";
  if (old.cells.empty()) return "it did not get as far as a plan";
  if (options.observe) return "--observe was given";
  return std::ranges::any_of(old.cells, &Cell::is_open) ? "" : "it is complete";
}

struct EarlierExplorations {
  std::optional<fs::path> same;        // the newest of the same file and seed
  std::optional<fs::path> unfinished;  // without that: one of another file or seed
  std::string difference;              // of `unfinished`
};

// The newest first: their names begin with the time.
std::vector<fs::path> exploration_folders(const ExploreOptions& options) {
  if (!options.out_dir.empty()) return {options.out_dir};
  std::vector<fs::path> folders;
  std::error_code error;
  for (fs::directory_iterator i(options.runs_dir, error), end; !error && i != end;
       i.increment(error)) {
    if (i->path().filename().string().find("-explore-") != std::string::npos)
      folders.push_back(i->path());
  }
  std::ranges::sort(folders, std::ranges::greater{});
  return folders;
}

// All runs of an exploration need the same masks, also if it is continued on another machine.
void adopt_earlier_key(const experiment::Experiment& explored, const ExploreOptions& options) {
  for (const fs::path& folder : exploration_folders(options)) {
    const auto original = experiment::read_input_file(folder / experiment::kOriginalFile);
    if (original && *original == explored.text) adopt_mask_key(folder / experiment::kMaskKeyFile);
  }
}

// Of the unfinished ones, the newest with the same title is preferred, because an edited file
// usually keeps its title.
EarlierExplorations earlier_explorations(const Exploration& wanted, const ExploreOptions& options) {
  std::error_code error;
  EarlierExplorations out;
  std::set<std::pair<std::string, std::uint64_t>> seen;  // only the newest of each is continued
  bool has_same_title = false;
  for (const fs::path& folder : exploration_folders(options)) {
    const Result<Exploration> old = read_exploration(folder);
    if (!old || !seen.emplace(old->experiment_sha256, old->seed).second) continue;
    if (old->experiment_sha256 == wanted.experiment_sha256 && old->seed == wanted.seed)
      return {fs::absolute(folder, error), std::nullopt, ""};
    const bool is_closer = !out.unfinished || (!has_same_title && old->title == wanted.title);
    if (!is_closer || !can_be_continued(*old, options)) continue;
    has_same_title = old->title == wanted.title;
    out.unfinished = fs::absolute(folder, error);
    out.difference = why_not_continued(*old, wanted, options);
  }
  return out;
}

Result<ExploreFolder> create(const experiment::Experiment& explored, Exploration exploration,
                             const ExploreOptions& options) {
  std::string stem = fs::path(explored.path).stem().string().substr(0, kMostStemBytes);
  stem.resize(first_not_utf8(stem));
  const Result<fs::path> path = engine::make_series_folder(
      options.runs_dir, options.out_dir, "explore-" + stem + "-" + exploration.id.substr(0, 4));
  if (!path) return path.error();
  Result<runtime::FolderLock> lock = runtime::FolderLock::take(*path);
  if (!lock) return lock.error();
  Status stored = engine::store_experiment(*path, explored.text);
  if (stored) stored = keep_mask_key(*path / experiment::kMaskKeyFile);
  if (!stored) return Error{ErrorKind::Preflight, stored.error().message};
  return ExploreFolder{*path, std::move(lock).value(), std::move(exploration)};
}

Result<ExploreFolder> announced_as_new(Result<ExploreFolder> created, const std::string& refusal) {
  if (created) std::cerr << "started a new exploration; " << refusal << "\n";
  return created;
}

}  // namespace

bool can_be_continued(const Exploration& exploration, ExploreOptions options) {
  options.fresh = options.observe = false;
  return !exploration.programs_sha256.empty() &&
         why_not_continued(exploration, exploration, options).empty();
}

Status ExploreFolder::save() const {
  const std::string strength = stored_strength(path);
  const Status written =
      engine::write_files(path, {{kExplorationFile, exploration_json(exploration)},
                                 {"junit.xml", view::exploration_junit(exploration, strength)},
                                 {"report.html", view::exploration_html(exploration, strength)}});
  if (written) return {};
  return Error{ErrorKind::Preflight, written.error().message};
}

Result<ExploreFolder> open_explore_folder(const experiment::Experiment& explored,
                                          const ExploreOptions& options) {
  adopt_earlier_key(explored, options);
  Exploration wanted = new_exploration(explored);
  const bool is_named = !options.out_dir.empty();
  std::error_code error;
  if (is_named && (!fs::exists(options.out_dir, error) || fs::is_empty(options.out_dir, error)))
    return create(explored, std::move(wanted), options);
  const EarlierExplorations earlier =
      is_named ? EarlierExplorations{} : earlier_explorations(wanted, options);
  if (earlier.unfinished)
    return announced_as_new(create(explored, std::move(wanted), options),
                            "the unfinished exploration in " + earlier.unfinished->string() +
                                " is not continued: " + earlier.difference);
  const std::optional<fs::path> path =
      is_named ? fs::absolute(options.out_dir, error) : earlier.same;
  if (!path) return create(explored, std::move(wanted), options);
  if (!is_exploration(*path))
    return Error{ErrorKind::Usage, "--out: " + path->string() +
                                       " is not empty and holds no exploration: name a new folder"};
  Result<runtime::FolderLock> lock = runtime::FolderLock::take(*path);
  if (!lock) return lock.error();
  Result<Exploration> old = read_exploration(*path);
  if (!old) return old.error();
  std::string why = why_not_continued(*old, wanted, options);
  // Its next runs would be compared with those on data that is gone.
  if (why.empty() && explored.stack && explored.stack->is_started_by_tool() &&
      std::ranges::any_of(old->runs, [](const RunEntry& run) { return !run.copy; }))
    why = "it ran on a stack that has been removed since";
  if (why.empty()) {
    std::cerr << "continuing the exploration in " << path->string()
              << " (--fresh starts a new one)\n";
    return ExploreFolder{*path, std::move(lock).value(), std::move(old).value()};
  }
  const std::string refusal = "the exploration in " + path->string() + " is not continued: " + why;
  if (is_named) return Error{ErrorKind::Usage, "--out: " + refusal + ". Name a new folder"};
  return announced_as_new(create(explored, std::move(wanted), options), refusal);
}

}  // namespace roulette::chaos::explore
