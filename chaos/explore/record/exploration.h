// The state and result of an exploration: its cells, runs and findings. Stored as explore.json.
//
// Invariant: the verdict is `pass` only if there are cells, every one is held, and no run failed.
// A cell is held only if a run that passed has proven each of its faults. One that did not reach a
// call which only faults provoke is excused by a held cell that did, after another fault. The
// last run of each copy must also be a closing run that passed (chaos/explore/closing.h).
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
inline constexpr std::uint64_t kExplorationVersion = 14;
inline constexpr std::uint32_t kRepetitions = 3;  // of a finding's cells, for its rate
inline constexpr std::size_t kMostCells = 5000;
inline constexpr std::size_t kMostRuns = 10000;
inline constexpr std::size_t kMostExplorationBytes = std::size_t{32} << 20;

// In `result`: `point` is the row of the grid, and `fault` and `victims` are its column. These are
// labels (cell_labels.h), and what the cell does is in `rules`. `run_folder` is the `folder` of the
// run that decided it, and `took_ms` the time that it took there. Exercised is shown as "held",
// Failed as "violated", Suspected as "not repeated", Unreachable as "not reached", Unproven as "not
// proven" and NotRun as "not tried".
struct Cell {
  record::CellResult result;
  CellRules rules;            // none: it stands for something that is missing
  CellTarget victim;          // of its column
  std::uint32_t rule = 0;     // the index of its first rule in that run
  std::string sentence;       // what it does, for people
  bool changes_disk = false;  // it must be the first cell of its run
  std::uint32_t danger = 0;   // see chaos/explore/cell_order.h
  std::uint32_t cost_ms = 0;  // an estimate
  std::uint32_t attempts = 0;
  std::uint32_t waited_ms = 0;  // after `took_ms`, until the next cell could begin
  bool surveyed = false;        // it had its turn in a survey that did not fail
};

// A survey tries many cells quickly. It can make a finding, but holds no cell (cell_order.h).
enum class Purpose : std::uint8_t { Observe, Cells, Repeat, Shrink, Close, Survey };

[[nodiscard]] inline bool tries_new_cells(Purpose purpose) {
  return purpose == Purpose::Cells || purpose == Purpose::Survey;
}

[[nodiscard]] inline bool is_repetition(Purpose purpose) {
  return purpose == Purpose::Repeat || purpose == Purpose::Shrink;
}

using CellList = std::vector<std::size_t>;  // indices into Exploration::cells

// A run that is to be made.
struct Trial {
  Purpose purpose = Purpose::Cells;
  CellList cells;
  std::optional<std::uint32_t> copy = {};  // see RunEntry
  std::optional<std::size_t> run = {};     // its place in Exploration::runs; nothing: the last
};

// What a run spent its time on. No second is counted twice, and the rest is its start and its end.
struct TimeSpent {
  double points_s = 0;         // from a fault's turn until its point was reached
  double faults_s = 0;         // while a fault lasted, or its victim was kept down
  double restarts_s = 0;       // from a victim's restart until it was ready
  double stalls_s = 0;         // from the end of a fault until a new operation had succeeded
  double between_s = 0;        // from then until the next cell's turn
  double watch_s = 0;          // after the last cell
  double longest_stall_s = 0;  // of one cell: its share of `stalls_s` and `between_s`

  [[nodiscard]] double cells_s() const {
    return points_s + faults_s + restarts_s + stalls_s + between_s;
  }
};

struct RunEntry {
  std::string folder;  // relative to the exploration's folder; empty if the run made none
  Purpose purpose = Purpose::Cells;
  std::vector<std::string> cells;  // ids, in the order of its faults
  std::string verdict;             // "pass", "fail", "inconclusive"; "error" if it has none
  std::string summary;             // the verdict's, or the error
  std::int64_t started_s = 0;      // Unix time
  double took_s = 0;
  TimeSpent spent = {};
  std::optional<std::uint32_t> copy = {};  // of the system; nothing: the original
  std::optional<bool> failed_early = {};   // before its first fault; nothing: it did not
};

struct ExplorationFinding {
  std::string invariant, code;
  std::string text, remedy;
  std::vector<std::string> cells;  // the fewest that caused it, or the suspects; none: no fault
  std::string first_run;           // folder of the run that showed it first
  std::string repeated_run;        // that of `cells` alone; empty: it was not repeated
  std::string reproduction;        // an experiment file in the exploration's folder, if repeated
  double after_s = 0;              // the time that the exploration had used by then
  std::string mechanism = {}, decisive_step = {};  // see judge::ViolationTimeline
  // Later runs that seem to have failed for the same cause, and their suspects.
  std::vector<std::string> also_runs = {}, also_cells = {};
};

// Of the runs that repeated exactly a finding's cells.
struct RepetitionRate {
  std::uint32_t failed = 0, runs = 0;
  std::uint32_t inconclusive = 0;  // not among `runs`: they were stopped, or missed their point
  std::uint32_t failed_early = 0;  // not among `runs` either: their cells cannot be the cause
};

// An explore.json of an earlier version keeps its verdict, unless it lists a failure.
struct OlderFormat {
  bool states_pass = false;
};

struct Exploration {
  std::string id;  // see exploration_id.h; its runs have the tags "explore:ID", "explore-run:N"
  std::string title;
  std::string experiment_sha256;  // of experiment.yaml in its folder: the file that was explored
  std::string programs_sha256;    // of the parts' programs; it does not continue after a change
  std::uint64_t seed = 1;
  double used_s = 0;  // over all calls
  double left_s = 0;  // an estimate for the open cells, revised after each run
  Observation observation;
  std::vector<std::string> rows;          // every `point` of a cell, in the order of the grid
  std::vector<std::string> not_planned;   // sentences: what has no cell, and why
  std::vector<std::string> skipped;       // the kinds of fault under `explore.skip`
  std::string untested;                   // see WorkloadCells::untested
  std::vector<std::string> unapproved;    // the kinds of fault that its approval does not name
  std::vector<std::string> spared_parts;  // that `explore.parts` does not list
  std::vector<std::string> waivers;       // see note_waivers()
  std::vector<std::string> untried_recoveries;  // parts; set when it passes (untried_calls.h)
  std::vector<std::string> untried_takeovers;   // points; likewise (retry_pauses.h)
  std::vector<Cell> cells;
  std::vector<RunEntry> runs;  // every run, in order; the first has NUMBER 1
  std::vector<ExplorationFinding> findings;
  // Why the last call ended: "the budget of 5 minutes is used up". Empty during a call.
  std::string ending;
  std::uint64_t version = kExplorationVersion;  // only for its file and its id
  std::optional<OlderFormat> older = {};
};

// Whether its last fault is at a system call, after a fault that restarts a part.
[[nodiscard]] bool ends_at_recovery_call(const Cell& cell);
// Whether both end with the same second fault at the same pass. A procedure can make the same
// system call as a recovery, but neither stands for the other.
[[nodiscard]] bool end_alike(const Cell& one, const Cell& other);
// It has missed a call that only a fault causes, or a system call of a recovery, and another cell
// that ends alike has held.
[[nodiscard]] bool is_excused(const Exploration& exploration, const Cell& cell);

// Whether no later run was made on its copy of the system.
[[nodiscard]] bool is_last_of_copy(const Exploration& exploration, std::size_t run);
// Of the gap that a run without a usable verdict leaves. `run` is an index.
[[nodiscard]] std::string gap_name_of_run(std::size_t run);
// Whether the last call had started it, and had not seen its end when it last saved. A run that an
// earlier call left behind is not.
[[nodiscard]] bool is_under_way(const Exploration& exploration, std::size_t run);
// Whether there are cells, and each is excused or has held in a run that passed.
[[nodiscard]] bool have_all_held(const Exploration& exploration);
[[nodiscard]] judge::VerdictKind verdict_of(const Exploration& exploration);
[[nodiscard]] RepetitionRate rate_of(const Exploration& exploration,
                                     const ExplorationFinding& finding);
// Adds the claims that a run waived for a reason outside the explored file. The list stays sorted.
void note_waivers(const judge::Verdict& verdict, std::vector<std::string>& waivers);
[[nodiscard]] std::vector<record::CellResult> results_of(const Exploration& exploration);
[[nodiscard]] const char* purpose_name(Purpose purpose);
// Of cells that the exploration has; others are left out.
[[nodiscard]] CellList cells_named(const Exploration& exploration,
                                   const std::vector<std::string>& ids);
// The `faults` of a run with these cells.
[[nodiscard]] CellRules rules_of(const Exploration& exploration, const CellList& cells);

[[nodiscard]] std::string exploration_json(const Exploration& exploration);
// Corrupt, with `name` and the place, unless every key is known, every reference resolves, every
// path stays inside the folder, and the stated verdict is that of verdict_of().
[[nodiscard]] Result<Exploration> parse_exploration(const std::string& text,
                                                    const std::string& name);

[[nodiscard]] bool is_exploration(const std::filesystem::path& folder);
// Preflight, with the remedy, if the folder's explore.json cannot be read.
[[nodiscard]] Result<Exploration> read_exploration(const std::filesystem::path& folder);

}  // namespace roulette::chaos::explore
