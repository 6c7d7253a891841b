// See imported_draft.h.
#include "chaos/cli/import/imported_draft.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "chaos/base/text/secret_text.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/cli/import/foreign_cluster.h"
#include "chaos/cli/import/foreign_plan.h"
#include "chaos/experiment/experiment_input.h"
#include "common/base/strings.h"

namespace roulette::chaos::cli {
namespace {

constexpr std::uint32_t kDefaultMostPods = 16;      // of a part without `at_most`
constexpr std::int64_t kBaselineMs = 5000;          // as the draft has it
constexpr std::int64_t kAfterwardsMs = 25'000;      // for the last target to come back and pay
constexpr std::int64_t kPodReplacementMs = 40'000;  // the default grace period, and a start
constexpr int kEndlessRounds = 3;

// One entry for each fault, at its time in the run.
std::vector<ForeignKill> unrolled(ForeignPlan& plan) {
  // A file of schedules alone is idle until the first of them fires.
  std::int64_t idle_ms = kForeignHourMs;
  for (const ForeignKill& kill : plan.kills)
    idle_ms = std::min(idle_ms, kill.scheduled ? kill.at_ms : 0);
  std::vector<ForeignKill> out;
  for (ForeignKill kill : plan.kills) {
    kill.at_ms += kBaselineMs - idle_ms;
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

// The keys of the fault that say what it does.
std::string signal_of(const ForeignKill& kill) {
  const std::string length = std::to_string(kill.pause_ms);
  if (kill.action.empty() && kill.pause_ms > 0)
    return "signal: SIGSTOP, recover: {how: continue, after_ms: " + length + "}";
  if (kill.action.empty()) return kill.asks ? "signal: SIGTERM" : "signal: SIGKILL";
  std::string out = "do: " + kill.action;
  if (kill.pause_ms > 0) out += ", for_ms: " + length;
  if (kill.delay_ms > 0) out += ", delay_ms: " + std::to_string(kill.delay_ms);
  if (kill.jitter_ms > 0) out += ", jitter_ms: " + std::to_string(kill.jitter_ms);
  return out;
}

// What tells one part from another: whether it is a unit, the namespace of its pods, and its name.
using ImportedPartKey = std::tuple<bool, std::string, std::string>;

ImportedPartKey part_key_of(const ForeignKill& kill) {
  return {kill.unit, kill.in_pods ? kill.space : "", kill.name};
}

// Removes the faults that a part could not receive, and reports them.
void refuse_clashes(std::vector<ForeignKill>& kills, ForeignPlan& plan) {
  std::map<ImportedPartKey, ForeignKill> latest;
  std::vector<ForeignKill> kept;
  for (ForeignKill kill : kills) {
    const auto [entry, first] = latest.try_emplace(part_key_of(kill), kill);
    const ForeignKill& before = entry->second;
    if (kill.container.empty()) kill.container = before.container;
    kill.replicas = std::max(kill.replicas, before.replicas);
    const std::string both = "'" + kill.name + "' of line " + std::to_string(before.line);
    const bool elsewhere =
        !before.space.empty() && !kill.space.empty() && before.space != kill.space;
    if (elsewhere || before.engine != kill.engine) {
      plan.refused.push_back({kill.line, both + " is in another namespace or engine"});
    } else if (kill.victims != before.victims ||
               (!before.container.empty() && kill.container != before.container)) {
      plan.refused.push_back(
          {kill.line, both + " has another container or number of victims: use two files"});
    } else if (!first && kill.at_ms == before.at_ms && signal_of(kill) == signal_of(before) &&
               kill.peers == before.peers && kill.peer_space == before.peer_space) {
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

// "payout" of a unit payout.service, a selector app=payout or a workload deployment/payout.
std::string imported_part_stem(const ForeignKill& kill) {
  if (kill.unit) return kill.name.substr(0, kill.name.rfind('.'));
  return kill.in_pods ? kill.name.substr(kill.name.find_last_of("=/") + 1) : kill.name;
}

std::vector<std::string> imported_part_lines(const ForeignKill& kill) {
  if (!kill.in_pods) {
    std::vector<std::string> out{(kill.unit ? "systemd: " : "container: ") + yaml_text(kill.name)};
    if (!kill.engine.empty()) out.push_back("engine: " + yaml_text(kill.engine));
    return out;
  }
  std::string keys = "namespace: " + yaml_text(kill.space) + ", " + pods_key(kill.name);
  if (!kill.container.empty()) keys += ", container: " + yaml_text(kill.container);
  if (kill.victims > 1) keys += ", victims: " + std::to_string(kill.victims);
  if (kill.replicas > 0 || kill.victims > kDefaultMostPods)
    keys += ", at_most: " + std::to_string(kill.replicas > 0 ? kill.replicas : kMostForeignPods);
  return {"pods: {" + keys + "}"};
}

void add_faults(const std::vector<ForeignKill>& kills, SystemDraft& draft) {
  std::map<ImportedPartKey, std::size_t> parts;  // positions in the draft
  const auto part_of = [&](const ForeignKill& kill) -> DraftPart& {
    const auto [part, fresh] = parts.try_emplace(part_key_of(kill), draft.parts.size());
    if (fresh)
      draft.parts.push_back(
          {unused_part_name(imported_part_stem(kill), draft), {}, imported_part_lines(kill)});
    return draft.parts[part->second];
  };
  std::int64_t end_ms = 0;
  std::map<ImportedPartKey, std::int64_t> over_ms;  // a part's faults wait for each other
  for (const ForeignKill& kill : kills) {
    part_of(kill).lines = imported_part_lines(kill);  // the last fault knows the most about it
    std::vector<std::string> peers;
    for (const std::string& name : kill.peers) {
      ForeignKill peer;
      peer.in_pods = true;
      peer.space = kill.peer_space;
      peer.name = name;
      peers.push_back(part_of(peer).name);
    }
    draft.faults.push_back("{target: {part: " + part_of(kill).name + "}, trigger: {at_ms: " +
                           std::to_string(kill.at_ms) + "}, " + signal_of(kill) +
                           (peers.empty() ? "" : ", from: [" + joined(peers, ", ") + "]") +
                           "}  # line " + std::to_string(kill.line));
    const bool deletes = kill.action == "delete-pod";
    std::int64_t& over = over_ms[part_key_of(kill)];
    over = std::max(std::min(over, kForeignHourMs), kill.at_ms) +
           (deletes ? kPodReplacementMs : kill.pause_ms);
    end_ms = std::max(end_ms, over);
    draft.cluster.needs_agent |= kill.in_pods && !deletes;
    draft.cluster.most_victims = std::max(draft.cluster.most_victims, kill.victims);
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

Result<SystemDraft> import_draft(const std::string& file, bool partly, const ImportCluster& cluster,
                                 std::ostream& remarks) {
  if (!cluster.is_given() && (!cluster.name_space.empty() || cluster.replicas > 0))
    return Error{ErrorKind::Usage, "--namespace and --replicas apply to pods: add --context NAME"};
  const Result<std::string> text = experiment::read_input_file(file);
  if (!text) return text.error();
  Result<ForeignPlan> plan = read_foreign_plan(*text, file, cluster);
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
  if (std::ranges::none_of(kills, &ForeignKill::in_pods)) return draft;
  draft.cluster.context = cluster.context;
  // The rules for pods, such as which selectors are too broad, are those of any experiment.
  if (const auto loaded =
          experiment::parse_experiment_input(system_file(draft), "the imported file");
      !loaded)
    return loaded.error().with_context("nothing was written");
  return draft;
}

}  // namespace roulette::chaos::cli
