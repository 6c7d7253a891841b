// The state and result of an exploration: its cells, runs and findings. Stored as explore.json.
//
// Invariant: the verdict is `pass` only if there are cells, every one outside the search has held,
// and every run has ended without a failure. A cell holds only in a sound run (doubts.h) that has
// proven each of its faults, and then those of the closing cells.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "chaos/explore/observe/observation.h"
#include "chaos/explore/record/cell_rule.h"
#include "chaos/judge/verdict.h"
#include "chaos/record/cell_result.h"

namespace roulette::chaos::explore {

inline constexpr char kExplorationFile[] = "explore.json";
inline constexpr std::uint64_t kExplorationVersion = 15;
inline constexpr std::uint32_t kRepetitions = 3;   // of a finding's cells, for its rate
inline constexpr std::uint32_t kMostAttempts = 3;  // of one cell
inline constexpr std::size_t kMostCells = 5000;
inline constexpr std::size_t kMostRuns = 10000;
inline constexpr std::size_t kMostExplorationBytes = std::size_t{32} << 20;

enum class Tier : std::uint8_t {
  Absences,  // a part is dead or silent for longer than any timer
  Rounds,    // a kill at a step of an operation, or of a recovery
  Messages,  // the other faults of the plan
  Wear,      // one fault many times, without a restart
  Search,    // a further fault at a call that a fault has provoked; a pass does not need it
  Closing,   // ends each run, because some damage shows only after a restart
};

// In `result`: `point` is the row of the grid, and `fault` and `victims` are its column. These are
// labels (cell_labels.h), and what the cell does is in `rules`. `run_folder` is the `folder` of the
// run that decided it, and `took_ms` the time that it took there.
struct Cell {
  record::CellResult result;
  CellRules rules;         // none: it stands for something that is missing
  CellTarget victim;       // of its column
  std::uint32_t rule = 0;  // the index of its first rule in that run
  std::string sentence;    // what it does, for people
  Tier tier = Tier::Messages;
  bool changes_disk = false;  // it must be the first cell of its run
  bool extends_plan = false;  // the rest of the plan follows from what its run observes
  std::uint32_t danger = 0;   // see explored_kind.h
  std::uint32_t cost_ms = 0;  // an estimate
  std::uint32_t attempts = 0;

  [[nodiscard]] bool has_held() const { return result.status == record::CellStatus::Exercised; }
  [[nodiscard]] bool has_failed() const { return result.status >= record::CellStatus::Suspected; }
  // Whether it is still to be tried, or to be tried again.
  [[nodiscard]] bool is_open() const;
};

// Prepare: a later call starts its first copy without faults. The last two are of earlier releases.
enum class Purpose : std::uint8_t { Observe, Prepare, Cells, Repeat, Shrink, Close, Survey };

[[nodiscard]] inline bool is_repetition(Purpose purpose) {
  return purpose == Purpose::Repeat || purpose == Purpose::Shrink;
}

using CellList = std::vector<std::size_t>;  // indices into Exploration::cells

struct RunEntry {
  std::string folder;  // relative to the exploration's folder; empty if the run made none
  Purpose purpose = Purpose::Cells;
  std::vector<std::string> cells;          // ids, in the order of its faults
  std::string verdict;                     // "pass", "fail", "inconclusive"; "error" if it has none
  std::string summary;                     // the verdict's, or the error
  std::int64_t started_s = 0;              // Unix time
  double took_s = 0;                       // 0 until it has ended
  double cells_s = 0;                      // of that, for its cells without the closing ones
  std::optional<std::uint32_t> copy = {};  // of the system; nothing: the original
  std::optional<bool> failed_early = {};   // for damage from before its first fault
};

struct ExplorationFinding {
  std::string invariant, code;
  std::string text, remedy;
  std::vector<std::string> cells;  // the fewest that caused it, or the likeliest; none: no fault
  std::string first_run;           // folder of the run that showed it first
  std::string repeated_run;        // that of `cells` alone; empty: it was not repeated
  std::string reproduction;        // an experiment file in the exploration's folder, if repeated
  double after_s = 0;              // the time that the exploration had used by then
  std::string mechanism = {}, decisive_step = {};  // see judge::ViolationTimeline
  std::vector<std::string> history = {};           // the cells that `first_run` had injected
  // Later runs that seem to have failed for the same cause, and their likeliest cells.
  std::vector<std::string> also_runs = {}, also_cells = {};
};

// Of the runs that repeated exactly a finding's cells.
struct RepetitionRate {
  std::uint32_t failed = 0, runs = 0;
  std::uint32_t inconclusive = 0;  // not among `runs`: they were stopped, or missed their point
  std::uint32_t failed_early = 0;  // not among `runs` either: their cells cannot be the cause
};

// An explore.json of an earlier version keeps its text, and its verdict unless it lists a failure.
struct OlderFormat {
  bool states_pass = false;
  std::string text = {};
};

struct Exploration {
  std::string id;  // see exploration_id.h; its runs have the tags "explore:ID", "explore-run:N"
  std::string title;
  std::string experiment_sha256;  // of experiment.yaml in its folder: the file that was explored
  std::string programs_sha256;    // of the parts' programs; it does not continue after a change
  std::uint64_t seed = 1;
  double used_s = 0;  // over all calls
  double left_s = 0;  // an estimate for the open cells of the plan, revised after each run
  Observation observation;
  std::vector<std::string> rows;          // every `point` of a cell, in the order of the grid
  std::vector<std::string> not_planned;   // sentences: what has no cell, and why
  std::vector<std::string> skipped;       // the kinds of fault under `explore.skip`
  std::string untested;                   // see WorkloadCells::untested
  std::vector<std::string> spared_parts;  // that `explore.parts` does not list
  std::vector<std::string> waivers;       // see note_waivers()
  std::vector<Cell> cells;
  std::vector<RunEntry> runs;  // every run, in the order of their starts; the first has NUMBER 1
  std::vector<ExplorationFinding> findings;
  // Why the last call ended: "the budget of 5 minutes is used up". Empty during a call.
  std::string ending;
  std::uint64_t version = kExplorationVersion;  // only for its id
  std::optional<OlderFormat> older = {};
};

// Of the gap that a run without a usable verdict leaves. `run` is an index.
[[nodiscard]] std::string gap_name_of_run(std::size_t run);
// Whether the last call had started it, and had not seen its end when it last saved. A run that an
// earlier call left behind is not.
[[nodiscard]] bool is_under_way(const Exploration& exploration, std::size_t run);
// Whether there are cells, and each one outside the search has held in a run that lists it.
[[nodiscard]] bool have_all_held(const Exploration& exploration);
[[nodiscard]] judge::VerdictKind verdict_of(const Exploration& exploration);
[[nodiscard]] RepetitionRate rate_of(const Exploration& exploration,
                                     const ExplorationFinding& finding);
// Adds the claims that a run waived for a reason outside the explored file. The list stays sorted.
void note_waivers(const judge::Verdict& verdict, std::vector<std::string>& waivers);
[[nodiscard]] std::vector<record::CellResult> results_of(const Exploration& exploration);
[[nodiscard]] const char* purpose_name(Purpose purpose);
[[nodiscard]] const char* tier_name(Tier tier);
// Of cells that the exploration has; others are left out.
[[nodiscard]] CellList cells_named(const Exploration& exploration,
                                   const std::vector<std::string>& ids);
[[nodiscard]] std::vector<std::string> ids_of(const Exploration& exploration,
                                              const CellList& cells);
[[nodiscard]] CellList closing_cells(const Exploration& exploration);
// The `faults` of a run with these cells.
[[nodiscard]] CellRules rules_of(const Exploration& exploration, const CellList& cells);

[[nodiscard]] std::string exploration_json(const Exploration& exploration);
// Corrupt, with `name` and the place, unless every reference resolves, every path stays inside the
// folder, and the stated verdict is that of verdict_of().
[[nodiscard]] Result<Exploration> parse_exploration(const std::string& text,
                                                    const std::string& name);

[[nodiscard]] bool is_exploration(const std::filesystem::path& folder);
// Preflight, with the remedy, if the folder's explore.json cannot be read.
[[nodiscard]] Result<Exploration> read_exploration(const std::filesystem::path& folder);

}  // namespace roulette::chaos::explore
