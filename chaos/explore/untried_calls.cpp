// See untried_calls.h.
#include "chaos/explore/untried_calls.h"

#include <algorithm>
#include <utility>

#include "chaos/explore/plan.h"

namespace roulette::chaos::explore {
namespace {

using Reason = UntriedCall::Reason;

constexpr char kNeverKilled[] = "the part was never killed in that state";

std::string kills_at(const CellTrigger& at) {
  return "kills at " + at.point +
         (at.occurrence > 1 ? ", pass " + std::to_string(at.occurrence) + "," : "") +
         " in a recovery";
}

std::string seldom_call_sentence(const CellTrigger& at) {
  return kills_at(at) + ": too few recoveries of one run made it";
}

std::string untried_sentence(const UntriedCall& call) {
  switch (call.reason) {
    case Reason::Seldom:
      return seldom_call_sentence(trigger_of(call.step));
    case Reason::Repeated:
      return "kills at the later passes of " + call.step.point +
             " in a recovery: it repeats that call more often than the plan follows";
    case Reason::LikeOperation:
      return kills_at(trigger_of(call.step)) +
             ", before the part is ready: its cell may have hit an operation's call instead";
    case Reason::FilesLeftOut:
      return "kills after a change to some files of " + call.step.via +
             ": it stores more files than a run compares, or some on a mount of its own";
    case Reason::Late:
      break;
  }
  return kills_at(trigger_of(call.step)) +
         ": it came late or repeatedly, or its file may have a random name";
}

std::string kills_after(const Repair& repair) {
  const FileChange& change = repair.change;
  const std::string kills = kills_at({.point = repair.point, .occurrence = repair.occurrence});
  if (change.when == FileChange::When::Synced)
    return kills + " where that call syncs " + shown_file(change);
  if (change.when == FileChange::When::Starting) return kills + ", before the part is ready";
  const char* when = change.when == FileChange::When::Earlier  ? " that had earlier "
                     : change.when == FileChange::When::ByCall ? " where that call has "
                                                               : " that has ";
  return kills + when + std::string(loss_name(change.kind)) + " " + shown_file(change);
}

std::vector<std::string> first_few(std::vector<std::string> sentences) {
  constexpr std::size_t kMostSentences = 5;
  if (sentences.size() <= kMostSentences) return sentences;
  sentences.resize(kMostSentences);
  sentences.emplace_back("kills at further system calls of recoveries");
  return sentences;
}

bool has_cell(const CellTrigger& at, const std::vector<Cell>& cells) {
  return std::ranges::any_of(cells, [&at](const Cell& cell) {
    return !cell.rules.empty() && cell.rules.back().trigger == at && ends_at_recovery_call(cell);
  });
}

// Those that one run and the plan show.
std::vector<UntriedCall> left_out(const RunLessons& lessons, const std::vector<Cell>& cells) {
  std::vector<UntriedCall> out = lessons.untried;
  std::erase_if(out, [&cells](const UntriedCall& call) {
    if (call.reason != Reason::Seldom)
      return call.reason == Reason::LikeOperation || call.reason == Reason::Late;
    return has_cell(trigger_of(call.step), cells);
  });
  return out;
}

}  // namespace

std::vector<std::string> untried_call_sentences(const RunLessons& lessons,
                                                const std::vector<Cell>& cells) {
  std::vector<std::string> out;
  for (const UntriedCall& call : left_out(lessons, cells)) out.push_back(untried_sentence(call));
  return first_few(std::move(out));
}

std::string sentence_outdated_by(const Cell& cell) {
  if (!ends_at_recovery_call(cell)) return "";
  const std::optional<CellTrigger>& at = cell.rules.back().trigger;
  return at ? seldom_call_sentence(*at) : "";
}

void UntriedCalls::add(const RunLessons& lessons) {
  for (const UntriedCall& call : left_out(lessons, cells_)) parts_.insert(call.step.via);
  for (const UntriedCall& call : lessons.untried) {
    if (call.reason == Reason::LikeOperation &&
        std::ranges::count(like_operations_, call.step) == 0)
      like_operations_.push_back(call.step);
    if (call.reason == Reason::Late && !has_cell(trigger_of(call.step), cells_)) {
      parts_.insert(call.step.via);
      late_.insert(untried_sentence(call));
    }
  }
  early_hits_.insert(early_hits_.end(), lessons.early_hits.begin(), lessons.early_hits.end());
  repairs_.add(lessons.repairs);
}

std::vector<Repair> UntriedCalls::missed_repairs() const {
  std::vector<Repair> out;
  for (const Repair& repair : repairs_.seen()) {
    if (!repairs_.is_hit(repair)) out.push_back(repair);
  }
  return out;
}

std::vector<Step> UntriedCalls::hit_only_when_ready() const {
  std::vector<Step> out = like_operations_;
  std::erase_if(out, [this](const Step& step) {
    return std::ranges::count(early_hits_, trigger_of(step)) > 0;
  });
  return out;
}

std::vector<std::string> UntriedCalls::parts() const {
  std::set<std::string> out = parts_;
  for (const Step& step : hit_only_when_ready()) out.insert(step.via);
  for (const Repair& repair : missed_repairs()) out.insert(repair.part);
  return {out.begin(), out.end()};
}

std::vector<std::string> UntriedCalls::sentences() const {
  std::vector<Repair> missed = missed_repairs();
  std::ranges::stable_sort(missed, {}, [](const Repair& one) {
    return std::pair(!one.change.is_newly_empty(), one.change.when >= FileChange::When::Synced);
  });
  std::vector<std::string> out;
  out.reserve(missed.size());
  for (const Repair& repair : missed) out.push_back(kills_after(repair) + ": " + kNeverKilled);
  out.insert(out.end(), late_.begin(), late_.end());
  out = first_few(std::move(out));
  for (const Step& step : hit_only_when_ready())
    out.push_back(untried_sentence({Reason::LikeOperation, step}));
  return out;
}

// A call without a cell has a gap of its own, or `explore.skip` excludes its kill.
std::vector<Cell> UntriedCalls::gaps() const {
  std::vector<Cell> out;
  for (const Repair& repair : repairs_.seen()) {
    const CellTrigger at{.point = repair.point, .occurrence = repair.occurrence};
    if (!repairs_.lacks_kill(repair) || !has_cell(at, cells_)) continue;
    std::string reason = std::string(kNeverKilled) +
                         ", so this exploration cannot pass. Test that state with a `sequence` of "
                         "your own";
    if (!repair.change.is_newly_empty()) reason += ", and " + repairs_waiver_remedy(repair.part);
    out.push_back(gap_cell(kills_after(repair), reason));
  }
  return out;
}

std::vector<Cell> name_untried_calls(const experiment::Experiment& explored,
                                     const WorkloadCells& workload,
                                     const std::filesystem::path& folder,
                                     Exploration& exploration) {
  UntriedCalls untried(exploration.cells);
  for (const RunEntry& run : exploration.runs) {
    if (!has_binding_lessons(run)) continue;
    const Result<RunLessons> lessons =
        read_lessons(explored, workload, exploration, run, folder / run.folder);
    if (!lessons) return {gap_cell("the records of earlier runs", lessons.error().message)};
    untried.add(*lessons);
  }
  if (std::vector<Cell> gaps = untried.gaps(); !gaps.empty()) return gaps;
  exploration.untried_recoveries = untried.parts();
  for (const std::string& what : untried.sentences())
    record::note_once(exploration.not_planned, what);
  return {};
}

}  // namespace roulette::chaos::explore
