// An exploration of a planned service whose runs never take place. The test chooses their results.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "chaos/explore/findings.h"
#include "chaos/explore/schedule.h"
#include "chaos/explore/trial_file.h"
#include "tests/unit/planned_exploration.h"

namespace roulette::chaos::explore::test {

using judge::VerdictKind;
using record::CellStatus;

struct MadeUpRuns {
  explicit MadeUpRuns(const char* text = kPayouts) : service(text) {
    state.id = "1";
    state.observation = service.seen;
    add_cells(service.plan(), state);
  }

  [[nodiscard]] Schedule schedule() const { return {state, service.workload, copies}; }
  [[nodiscard]] Cell& cell(const std::string& id) {
    return state.cells.at(cells_named(state, {id}).at(0));
  }
  [[nodiscard]] Sentences with(CellStatus status) const {
    Sentences out;
    for (const Cell& one : state.cells) {
      if (one.result.status == status) out.push_back(one.result.id);
    }
    return out;
  }

  // Returns the index of the run, whose file is valid.
  std::size_t start(const CellList& cells, Purpose purpose = Purpose::Cells) {
    REQUIRE(state.runs.size() < 500);
    state.runs.push_back({"", purpose, ids_of(state, cells), "error", ""});
    if (const auto file = trial_experiment(service.file, state, 600); !file)
      FAIL(file.error().message);
    return state.runs.size() - 1;
  }
  std::size_t start_closed(const Sentences& ids) {
    CellList cells = cells_named(state, ids);
    for (const std::size_t i : closing_cells(state)) cells.push_back(i);
    return start(cells);
  }

  // It blames the last cell that has fired, which is often the wrong one.
  [[nodiscard]] RunOutcome outcome(std::size_t run) const {
    RunOutcome out;
    Sentences fired;
    for (const std::string& id : state.runs.at(run).cells) {
      CellOutcome& seen = out.cells.emplace_back();
      seen.injection =
          lists(unreachable, id) ? InjectionStatus::NotReached : InjectionStatus::Proven;
      if (lists(unreachable, id)) continue;
      seen.victim_names = {"api"};
      fired.push_back(id);
      out.culprit = out.cells.size() - 1;
    }
    out.verdict = verdict(fired);
    out.is_sound = out.verdict == VerdictKind::Pass;
    out.finding.code = "paid-twice";
    return out;
  }

  void end(std::size_t run, const RunOutcome& seen, std::size_t finding = 0) {
    RunEntry& entry = state.runs.at(run);
    entry.folder = "runs/" + std::to_string(run + 1);
    entry.verdict = judge::verdict_name(seen.verdict);
    entry.took_s = 1;
    if (is_repetition(entry.purpose))
      record_repetition(run, finding, seen, state);
    else if (seen.verdict == VerdictKind::Fail)
      record_failure(run, seen, state);
    else
      record_cells(run, seen, state);
  }

  // Until no further run is wanted. The runs overlap, and end in the order of their starts.
  void explore(bool tries_cells = true) {
    std::deque<std::pair<std::size_t, std::size_t>> under_way;  // a run and its finding
    while (true) {
      const bool has_room = under_way.size() < copies;
      const std::optional<Repetition> again = next_repetition(state, true);
      const CellList cells = tries_cells ? schedule().next_cells(600) : CellList{};
      if (has_room && again) {
        under_way.emplace_back(start(again->cells, Purpose::Repeat), again->finding);
      } else if (has_room && !cells.empty()) {
        under_way.emplace_back(start(cells), 0);
      } else if (under_way.empty()) {
        return;
      } else {
        end(under_way.front().first, outcome(under_way.front().first), under_way.front().second);
        under_way.pop_front();
      }
    }
  }

  Service service;
  Exploration state;
  std::uint32_t copies = 4;
  Sentences unreachable;
  std::function<VerdictKind(const Sentences& fired)> verdict = [](const Sentences&) {
    return VerdictKind::Pass;
  };
};

inline auto when_all(const Sentences& causes, VerdictKind verdict) {
  return [=](const Sentences& fired) {
    const auto has_fired = [&fired](const std::string& id) { return lists(fired, id); };
    return std::ranges::all_of(causes, has_fired) ? verdict : VerdictKind::Pass;
  };
}

}  // namespace roulette::chaos::explore::test
