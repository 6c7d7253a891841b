// See outcome.h.
#include "chaos/explore/outcome.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "chaos/base/files/record_file.h"
#include "chaos/explore/doubts.h"
#include "chaos/judge/wording.h"
#include "chaos/record/system_files.h"
#include "common/json/json.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::int64_t kNever = INT64_MAX / 2;
constexpr std::int64_t kCloseUs = 300'000;  // an operation goes on for a moment after its effect
constexpr std::int64_t kRelatedUs = 1'500'000;

// The judge has read the same file, so a line that is not a record is already among its reasons.
Status each_record(const std::string& path,
                   const std::function<void(const json&, std::uint32_t line)>& take) {
  files::RecordStream file(path);
  if (!file) return Error{ErrorKind::Preflight, path + " cannot be read"};
  std::uint32_t number = 0;
  for (std::string line; std::getline(file, line);) {
    ++number;
    const json record = json::parse(line, nullptr, false);
    if (record.is_object()) take(record, number);
  }
  if (file.bad()) return Error{ErrorKind::Preflight, path + " cannot be read to its end"};
  return {};
}

std::optional<std::int64_t> time_in(const json& record, const char* key) {
  const auto found = record.find(key);
  if (found == record.end() || !found->is_number_integer()) return std::nullopt;
  return found->get<std::int64_t>();
}

// When a cell's first fault was injected, and when its last one was over.
struct Window {
  std::int64_t from_us = kNever, to_us = 0;
  std::set<std::uint64_t> fault_ids;
  // The texts in its proofs. Those of the workload's faults name what they acted on.
  std::set<std::string> named;
};

void collect_texts(const json& value, std::set<std::string>& out) {
  if (value.is_string()) out.insert(value.get<std::string>());
  if (!value.is_structured()) return;
  for (auto item = value.begin(); item != value.end(); ++item) {
    if (value.is_object()) out.insert(item.key());
    collect_texts(*item, out);
  }
}

void take_fault(const json& line, CellOutcome& cell, Window& window) {
  const bool is_first = window.fault_ids.empty();
  const auto id = line.value("fault_id", std::uint64_t{0});
  window.fault_ids.insert(id);
  InjectionStatus injection =
      line.value("proven", false) ? InjectionStatus::Proven : InjectionStatus::NotProven;
  if (line.value("fired", false)) {
    const std::int64_t sent_us = time_in(line.value("proof", json()), "sent_us").value_or(0);
    window.from_us = std::min(window.from_us, sent_us);
    window.to_us = std::max(window.to_us, time_in(line, "ready_us").value_or(sent_us));
    collect_texts(line.value("proof", json()), window.named);
    cell.victim_names.push_back(line.value("victim", ""));
  } else {
    injection =
        line.value("had_turn", true) ? InjectionStatus::NotReached : InjectionStatus::NotTried;
  }
  if (is_first) cell.fault_id = id;
  if (const auto due = time_in(line, "due_us"), passed = time_in(line, "passed_us"); due && passed)
    cell.took_ms = std::max(cell.took_ms, static_cast<double>(*passed - *due) / 1000);
  if (!is_first && cell.injection != InjectionStatus::Proven) return;
  cell.injection = injection;
  cell.reason = injection == InjectionStatus::Proven ? "" : line.value("why_not", "");
}

// When the operation of a finding was at work: from its first request until it took effect, and
// when it was last requested or carried out.
struct Activity {
  std::int64_t from_us = kNever, to_us = kNever, last_us = 0;
};

// A finding, or the first of its causes, that says which fault or operation it is about.
const judge::Finding* located(const WorkloadCells& workload, const judge::Finding& finding) {
  const auto at = finding.records.find("at");
  if (finding.arguments.contains(workload.operation_argument) ||
      finding.arguments.contains("fault") || finding.arguments.contains("part") ||
      (at != finding.records.end() && at->second.line > 0))
    return &finding;
  for (const judge::Finding& cause : finding.causes) {
    if (const judge::Finding* found = located(workload, cause)) return found;
  }
  return nullptr;
}

class Blame {
 public:
  Blame(const WorkloadCells& workload, std::string run_dir, RunOutcome& out,
        const std::vector<Window>& windows)
      : workload_(workload), run_dir_(std::move(run_dir)), out_(out), windows_(windows) {}

  Status weigh(const std::vector<judge::Finding>& findings) {
    for (const judge::Finding& reason : findings) {
      if (const judge::Finding* finding = located(workload_, reason)) locate(*finding);
    }
    suspect_by_proof();
    if (Status read = read_times(); !read) return read;
    std::vector<Activity> all;
    for (const auto& [key, activity] : activities_) {
      if (activity.from_us != kNever) all.push_back(activity);
    }
    std::ranges::sort(all, {}, &Activity::from_us);
    for (const Activity& activity : all)
      out_.harm_without_fault = out_.harm_without_fault || !is_hit(activity);
    if (!all.empty()) suspect_near(all.front());
    // A system that stops working ends the sequence, so the last fault is the default.
    for (std::size_t i = windows_.size(); i > 0; --i) suspect(i - 1);
    return {};
  }

 private:
  void suspect(std::size_t cell) {
    if (windows_[cell].from_us != kNever && std::ranges::count(out_.suspects, cell) == 0)
      out_.suspects.push_back(cell);
  }

  void locate(const judge::Finding& finding) {
    const std::string operation = finding.text_argument(workload_.operation_argument);
    const auto at = finding.records.find("at");
    const auto fault = finding.arguments.find("fault");
    const auto* id =
        fault == finding.arguments.end() ? nullptr : std::get_if<std::int64_t>(&fault->second);
    for (std::size_t i = 0; i < windows_.size(); ++i) {
      if (id != nullptr && windows_[i].fault_ids.contains(static_cast<std::uint64_t>(*id)))
        suspect(i);
    }
    if (const std::string part = finding.text_argument("part"); !part.empty())
      suspect_slowest_return(part);
    if (!operation.empty()) activities_[operation];
    for (const judge::Finding& cause : finding.causes) {
      const std::string effect = cause.text_argument(workload_.effect_argument);
      if (!effect.empty() && !operation.empty()) effects_[effect].push_back(operation);
    }
    if (operation.empty() && at != finding.records.end() && at->second.file == "history.ndjson")
      lines_.insert(at->second.line);
  }

  // The cell that acted on the most operations that went wrong; of equal ones, the last.
  void suspect_by_proof() {
    std::size_t most = 0;
    std::size_t cell = 0;
    for (std::size_t i = 0; i < windows_.size(); ++i) {
      const auto is_named = [&](const auto& one) { return windows_[i].named.contains(one.first); };
      const auto count = static_cast<std::size_t>(std::ranges::count_if(activities_, is_named) +
                                                  std::ranges::count_if(effects_, is_named));
      if (count >= most) cell = i;
      most = std::max(most, count);
    }
    if (most > 0) suspect(cell);
  }

  void suspect_slowest_return(const std::string& part) {
    std::optional<std::size_t> slowest;
    const auto length = [this](std::size_t i) { return windows_[i].to_us - windows_[i].from_us; };
    for (std::size_t i = 0; i < windows_.size(); ++i) {
      if (std::ranges::count(out_.cells[i].victim_names, part) == 0) continue;
      if (!slowest || length(i) == 0 || length(i) > length(*slowest)) slowest = i;
    }
    if (slowest) suspect(*slowest);
  }

  Status read_times() {
    Status read = each_record(run_dir_ + "/history.ndjson", [this](const json& record, auto line) {
      const std::int64_t at_us = time_in(record, "t_us").value_or(0);
      if (lines_.contains(line))
        activities_["line " + std::to_string(line)] = {at_us, at_us, at_us};
      const auto found = activities_.find(record.value("key", ""));
      const std::string intent = record.value("intent", "");
      if (found == activities_.end() || intent == "poll" || intent == "resolve") return;
      found->second.from_us = std::min(found->second.from_us, at_us);
      found->second.last_us = std::max(found->second.last_us, at_us);
    });
    if (!read) return read;
    return each_record(run_dir_ + "/" + record::kTapsRecord.path, [this](const json& record, auto) {
      const auto first_seen = effects_.extract(record.value(workload_.effect_argument, ""));
      if (!first_seen) return;
      const std::int64_t at_us = time_in(record, "t_us").value_or(0);
      for (const std::string& operation : first_seen.mapped()) {
        Activity& activity = activities_[operation];
        activity.to_us = std::min(activity.to_us, at_us);
        activity.last_us = std::max(activity.last_us, at_us);
      }
    });
  }

  // Zero for a fault that was injected into the operation, and small for one that it waited for.
  [[nodiscard]] static std::int64_t distance(const Window& window, const Activity& activity) {
    const std::int64_t to_us = activity.to_us == kNever ? activity.last_us : activity.to_us;
    if (window.from_us >= activity.from_us)
      return std::max<std::int64_t>(0, window.from_us - to_us);
    return kCloseUs + std::max<std::int64_t>(0, activity.from_us - window.to_us);
  }

  [[nodiscard]] bool is_hit(const Activity& activity) const {
    return std::ranges::any_of(
        windows_, [&](const Window& window) { return distance(window, activity) <= kCloseUs; });
  }

  // The harm is done either to an operation in progress, or later to an old one: by a retry, by a
  // fault of the workload, or by a disk that forgets.
  void suspect_near(const Activity& activity) {
    std::vector<std::size_t> nearest;
    std::optional<std::size_t> latest;
    for (std::size_t i = 0; i < windows_.size(); ++i) {
      if (windows_[i].from_us == kNever) continue;
      nearest.push_back(i);
      if (windows_[i].from_us <= activity.last_us) latest = i;
    }
    const auto distance_of = [&](std::size_t i) { return distance(windows_[i], activity); };
    std::ranges::stable_sort(nearest, {}, distance_of);
    if (!nearest.empty() && distance_of(nearest.front()) <= kRelatedUs) suspect(nearest.front());
    if (latest) suspect(*latest);
    for (const std::size_t i : nearest) suspect(i);
  }

  const WorkloadCells& workload_;
  std::string run_dir_;
  RunOutcome& out_;
  const std::vector<Window>& windows_;
  std::map<std::string, Activity> activities_;               // by operation
  std::map<std::string, std::vector<std::string>> effects_;  // the operations of each
  std::set<std::uint32_t> lines_;                            // of history.ndjson
};

void summarise(const WorkloadCells& workload, const judge::Verdict& verdict, RunOutcome& out) {
  out.verdict = verdict.verdict;
  out.summary = verdict.reasons.empty() ? verdict.summary : verdict.reasons.front();
  if (workload.hold) out.held_ms = workload.hold->held_ms(verdict);
  if (const judge::Finding* doubt = lasting_doubt(workload, verdict)) {
    out.has_lasting_doubt = true;
    out.summary = judge::text_of(*doubt);
  }
  if (const std::optional<record::Interruption> stop = interruption_of(verdict)) {
    out.interrupted = true;
    out.stopped_by_rule = !record::is_operators_stop(stop->by);
    if (out.stopped_by_rule || !out.has_lasting_doubt) out.summary = stop->why;
  }
  if (verdict.findings.fail.empty()) return;
  const judge::Finding& first = verdict.findings.fail.front();
  out.finding.invariant = first.invariant;
  out.finding.code = first.code;
  out.summary = verdict.summary;
  out.finding.text = judge::text_of(first);
  // A timeline knows which fault the operation met.
  const bool has_timeline = !verdict.stories.empty() && verdict.stories.front().rule == first.code;
  out.finding.remedy = has_timeline ? verdict.stories.front().remedy : judge::remedy_of(first);
}

}  // namespace

Result<RunOutcome> read_outcome(const WorkloadCells& workload, const std::string& run_dir,
                                const judge::Verdict& verdict,
                                const std::vector<const Cell*>& cells) {
  RunOutcome out;
  summarise(workload, verdict, out);
  out.cells.resize(cells.size());
  std::vector<std::size_t> owners;  // of each rule
  for (std::size_t i = 0; i < cells.size(); ++i) {
    out.cells[i].rule = static_cast<std::uint32_t>(owners.size());
    owners.resize(owners.size() + cells[i]->rules.size(), i);
  }
  std::vector<Window> windows(cells.size());
  Status read = each_record(run_dir + "/faults.ndjson", [&](const json& line, std::uint32_t) {
    const std::size_t rule = line.value("rule", owners.size());
    if (rule < owners.size()) take_fault(line, out.cells[owners[rule]], windows[owners[rule]]);
  });
  const judge::Reasons& reasons = verdict.findings;
  if (read && verdict.verdict != judge::VerdictKind::Pass)
    read = Blame(workload, run_dir, out, windows)
               .weigh(reasons.fail.empty() ? reasons.inconclusive : reasons.fail);
  if (!read) return read.error();
  return out;
}

}  // namespace roulette::chaos::explore
