// See imported_draft.h.
#include "chaos/import/imported_draft.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "chaos/import/foreign_plan.h"
#include "chaos/text/secret_text.h"
#include "chaos/text/terminal_text.h"

namespace roulette::chaos {
namespace {

constexpr std::int64_t kUndisturbedMs = 5000;   // as the draft has it
constexpr std::int64_t kAfterwardsMs = 25'000;  // for the last target to come back and pay
constexpr int kEndlessRounds = 3;

// One entry for each fault, at its time in the run.
std::vector<ForeignKill> unrolled(ForeignPlan& plan) {
  // A file of schedules alone is idle until the first of them fires.
  std::int64_t idle_ms = kForeignHourMs;
  for (const ForeignKill& kill : plan.kills)
    idle_ms = std::min(idle_ms, kill.scheduled ? kill.at_ms : 0);
  std::vector<ForeignKill> out;
  for (ForeignKill kill : plan.kills) {
    kill.at_ms += kUndisturbedMs - idle_ms;
    int rounds = 0;
    for (; rounds < (kill.every_ms > 0 ? kEndlessRounds : 1) && kill.at_ms <= kForeignHourMs;
         ++rounds, kill.at_ms += kill.every_ms)
      out.push_back(kill);
    if (rounds == 0)
      plan.refused.push_back({kill.line, "this fault comes too late: a run ends within an hour"});
    else if (kill.every_ms > 0)
      plan.differs.push_back(
          {kill.line, "this repeats without end; rounds imported: " + std::to_string(rounds)});
  }
  std::ranges::stable_sort(out, {}, &ForeignKill::at_ms);
  return out;
}

std::string signal_of(const ForeignKill& kill) {
  if (kill.pause_ms == 0) return kill.asks ? "SIGTERM" : "SIGKILL";
  return "SIGSTOP, recover: {how: continue, after_ms: " + std::to_string(kill.pause_ms) + "}";
}

// Removes the faults that a part could not receive, and reports them.
void refuse_clashes(std::vector<ForeignKill>& kills, ForeignPlan& plan) {
  std::map<std::pair<bool, std::string>, ForeignKill> latest;
  std::vector<ForeignKill> kept;
  for (const ForeignKill& kill : kills) {
    const auto [entry, first] = latest.try_emplace({kill.unit, kill.name}, kill);
    const ForeignKill& before = entry->second;
    const std::string both = "'" + kill.name + "' of line " + std::to_string(before.line);
    const bool elsewhere =
        !before.space.empty() && !kill.space.empty() && before.space != kill.space;
    if (elsewhere || before.engine != kill.engine) {
      plan.refused.push_back({kill.line, both + " is in another namespace or engine"});
    } else if (!first && kill.at_ms == before.at_ms && signal_of(kill) == signal_of(before)) {
      plan.differs.push_back(
          {kill.line, both + " gets the same fault at the same time: the two are merged"});
    } else if (!first && kill.at_ms < before.at_ms + std::max<std::int64_t>(1, before.pause_ms)) {
      plan.refused.push_back({kill.line, both + " is still down at this time: add a delay"});
    } else {
      kept.push_back(entry->second = kill);
    }
  }
  kills = std::move(kept);
}

void add_faults(const std::vector<ForeignKill>& kills, SystemDraft& draft) {
  std::map<std::pair<bool, std::string>, std::string> parts;  // by kind and name in the file
  std::int64_t end_ms = 0;
  for (const ForeignKill& kill : kills) {
    const auto [part, fresh] = parts.try_emplace({kill.unit, kill.name});
    if (fresh) {
      part->second = unused_part_name(
          kill.unit ? kill.name.substr(0, kill.name.rfind('.')) : kill.name, draft);
      draft.parts.push_back(
          {part->second, {}, {(kill.unit ? "systemd: " : "container: ") + yaml_text(kill.name)}});
      if (!kill.engine.empty())
        draft.parts.back().lines.push_back("engine: " + yaml_text(kill.engine));
    }
    draft.faults.push_back(
        "{target: {part: " + part->second + "}, trigger: {at_ms: " + std::to_string(kill.at_ms) +
        "}, signal: " + signal_of(kill) + "}  # line " + std::to_string(kill.line));
    end_ms = std::max(end_ms, kill.at_ms + kill.pause_ms);
  }
  draft.duration_s = static_cast<std::uint32_t>((end_ms + kAfterwardsMs) / 1000);
}

void report_remarks(const std::string& file, const ForeignPlan& plan, SystemDraft& draft,
                    std::ostream& out) {
  for (const auto& [remarks, shown, written] :
       {std::tuple(&plan.aside, "ignored     ", "ignored: "),
        std::tuple(&plan.differs, "differs     ", "DIFFERS: "),
        std::tuple(&plan.refused, "refused     ", "REFUSED: ")}) {
    std::set<std::pair<int, std::string>> by_line;
    for (const Remark& remark : *remarks) by_line.emplace(remark.line, remark.what);
    for (const auto& [line, what] : by_line) {
      const std::string text =
          visible_line(file + ":" + std::to_string(line) + ": " + safe_message(what));
      out << shown << text << "\n";
      draft.notes.push_back(written + text);
    }
  }
}

}  // namespace

Result<SystemDraft> import_draft(const std::string& file, bool partly, std::ostream& remarks) {
  const Result<std::string> text = read_input_file(file);
  if (!text) return text.error();
  Result<ForeignPlan> plan = read_foreign_plan(*text, file);
  if (!plan) return plan.error();
  std::vector<ForeignKill> kills = unrolled(*plan);
  if (kills.size() > kMostForeignKills)
    return Error{ErrorKind::Usage, file + ": a run has at most " +
                                       std::to_string(kMostForeignKills) +
                                       " faults, and this file has more: split it"};
  refuse_clashes(kills, *plan);
  SystemDraft draft;
  if (!plan->title.empty()) draft.title = safe_message(plan->title);
  draft.notes = {"", "Imported. All times are 5 s later than in the original: see undisturbed_s.",
                 "A kill at a specific message of your service finds more bugs: trigger: {point: "
                 "node-rpc.sendrawtransaction.answer.before}"};
  report_remarks(file, *plan, draft, remarks);
  if (!plan->refused.empty() && (!partly || kills.empty()))
    return Error{ErrorKind::Usage, std::string("nothing was written: fix these lines") +
                                       (kills.empty() ? "" : ", or skip them with --partly")};
  if (!plan->refused.empty())
    draft.notes.emplace_back("Faults after a refused step may come earlier than in the original.");
  add_faults(kills, draft);
  return draft;
}

}  // namespace roulette::chaos
