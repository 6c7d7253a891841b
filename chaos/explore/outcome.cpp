// See outcome.h.
#include "chaos/explore/outcome.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <tuple>

#include "chaos/explore/causes.h"
#include "chaos/explore/doubts.h"
#include "chaos/judge/wording.h"
#include "chaos/record/fault_line.h"
#include "chaos/record/history_lines.h"
#include "chaos/record/system_files.h"
#include "chaos/record/tolerant_reader.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::int64_t kNever = INT64_MAX / 2;
constexpr std::int64_t kCloseUs = 300'000;  // an operation goes on for a moment after its effect
constexpr std::int64_t kRelatedUs = 1'500'000;
constexpr std::size_t kSuspectsByProof = 2;

// The judge has read the same file, so a line that is not a record is already among its reasons.
Status each_record(const std::string& run_dir, const record::RecordFile& file,
                   const std::function<void(record::FieldReader&)>& take) {
  const std::string path = run_dir + "/" + file.path;
  const record::LinesRead read = record::read_each_line(path, [&](record::FieldReader& line) {
    if (line.raw().kind == scratch::JsonValue::Kind::Object) take(line);
  });
  if (read == record::LinesRead::NotOpened)
    return Error{ErrorKind::Preflight, path + " cannot be read"};
  if (read == record::LinesRead::Damaged)
    return Error{ErrorKind::Preflight, path + " cannot be read to its end"};
  return {};
}

// When a cell's first fault was injected, and when its last one was over.
struct Window {
  std::int64_t from_us = kNever, to_us = 0;
  std::set<std::uint64_t> fault_ids;
  // The texts in its proofs. Those of the workload's faults name what they acted on.
  std::set<std::string> named;
  std::set<std::int64_t> held_since_us;  // of the messages that were held for its faults
  std::set<std::string> held;            // the harmed operations that those belong to
};

void collect_texts(const record::Seen& seen, std::set<std::string>& out) {
  for (const auto& [name, number] : seen.numbers) out.insert(name);
  for (const auto& [name, text] : seen.texts) {
    out.insert(name);
    out.insert(text);
  }
  for (const auto& [name, list] : seen.lists) {
    out.insert(name);
    out.insert(list.begin(), list.end());
  }
}

void take_fault(const record::FaultLine& line, CellOutcome& cell, Window& window) {
  const bool is_first = window.fault_ids.empty();
  window.fault_ids.insert(line.fault_id);
  InjectionStatus injection = line.proven ? InjectionStatus::Proven : InjectionStatus::NotProven;
  if (line.fired) {
    window.from_us = std::min(window.from_us, line.sent_us);
    window.to_us = std::max(window.to_us, line.ready_us.value_or(line.sent_us));
    collect_texts(line.seen, window.named);
    if (line.reached_us) window.held_since_us.insert(*line.reached_us);
    cell.victim_names.push_back(line.victim);
  } else {
    injection =
        line.had_turn.value_or(true) ? InjectionStatus::NotReached : InjectionStatus::NotTried;
  }
  if (is_first) cell.fault_id = line.fault_id;
  if (line.due_us && line.passed_us) {
    const double took_ms = static_cast<double>(*line.passed_us - *line.due_us) / 1000;
    cell.took_ms = std::max(cell.took_ms, took_ms);
  }
  if (!is_first && cell.injection != InjectionStatus::Proven) return;
  cell.injection = injection;
  cell.reason = injection == InjectionStatus::Proven ? "" : line.why_not;
}

// Gives each moment of a sequence to one use. Faults may overlap, and then the first has it.
class TimeAccount {
 public:
  explicit TimeAccount(TimeSpent& spent) : spent_(spent) {}

  // In the order of the run's faults.
  void take(const record::FaultLine& line, CellOutcome& cell) {
    if (!line.due_us) return;
    if (last_ == nullptr) now_us_ = *line.due_us;
    if (last_ != &cell) begin_cell(*line.due_us, cell);
    was_injected_ = line.fired;
    if (!was_injected_) return;
    spend(spent_.points_s, line.sent_us);
    spend(spent_.faults_s, line.restarted_us);
    spend(line.restarted_us ? spent_.restarts_s : spent_.faults_s, line.ready_us);
    passed_us_ = line.passed_us;
  }

  // `end_us`: of the client's history.
  void finish(std::int64_t end_us) {
    if (last_ == nullptr) return;
    if (!was_injected_) spend(spent_.points_s, passed_us_);
    spent_.longest_stall_s = std::max(spent_.longest_stall_s, spend(spent_.stalls_s, passed_us_));
    spend(spent_.watch_s, end_us);
  }

 private:
  double spend(double& use_s, std::optional<std::int64_t> until_us) {
    if (!until_us || *until_us <= now_us_) return 0;
    const double time_s = static_cast<double>(*until_us - now_us_) / 1e6;
    now_us_ = *until_us;
    use_s += time_s;
    return time_s;
  }

  // The time after a fault that was not injected went into waiting for its point.
  void begin_cell(std::int64_t due_us, CellOutcome& cell) {
    if (!was_injected_) spend(spent_.points_s, due_us);
    const double stalled_s = spend(spent_.stalls_s, std::min(due_us, passed_us_.value_or(due_us)));
    const double waited_s = spend(spent_.between_s, due_us);
    spent_.longest_stall_s = std::max(spent_.longest_stall_s, stalled_s + waited_s);
    if (last_ != nullptr) last_->waited_ms = static_cast<std::uint32_t>(1000 * waited_s);
    last_ = &cell;
  }

  TimeSpent& spent_;
  CellOutcome* last_ = nullptr;
  std::int64_t now_us_ = 0;
  std::optional<std::int64_t> passed_us_;
  bool was_injected_ = false;
};

// When the operation of a finding was at work: from its first request until it took effect, and
// when it was last requested or carried out.
struct Activity {
  std::int64_t from_us = kNever, to_us = kNever, last_us = 0;
  std::int64_t again_us = kNever;  // when it took effect once more
};

// A finding, or the first of its causes, that says which fault or operation it is about.
const judge::Finding* located(const WorkloadCells& workload, const judge::Finding& finding) {
  if (finding.arguments.contains(workload.operation_argument) ||
      finding.arguments.contains("fault") || finding.arguments.contains("part") ||
      finding.deciding_record() != nullptr)
    return &finding;
  for (const judge::Finding& cause : finding.causes) {
    if (const judge::Finding* found = located(workload, cause)) return found;
  }
  return nullptr;
}

class Blame {
 public:
  Blame(const WorkloadCells& workload, std::string run_dir, RunOutcome& out,
        std::vector<Window>& windows)
      : workload_(workload), run_dir_(std::move(run_dir)), out_(out), windows_(windows) {}

  Status weigh(const std::vector<judge::Finding>& findings) {
    for (const judge::Finding& reason : findings) {
      if (const judge::Finding* finding = located(workload_, reason)) locate(*finding);
    }
    if (Status read = read_history(); !read) return read;
    if (Status read = read_messages(); !read) return read;
    suspect_by_proof();
    std::vector<Activity> all;
    for (const auto& [key, activity] : activities_) {
      if (activity.from_us == kNever) continue;
      all.push_back(activity);
      out_.harm_without_fault = out_.harm_without_fault || !is_hit(key, activity);
    }
    std::ranges::sort(all, {}, &Activity::from_us);
    if (!all.empty()) suspect_near(all.front());
    // A system that stops working ends the sequence, so the last fault is the default.
    for (std::size_t i = windows_.size(); i > 0; --i) suspect(i - 1);
    // A fault after the first wrong answer cannot have caused it, so earlier faults come first.
    std::ranges::stable_partition(
        out_.suspects, [this](std::size_t i) { return windows_[i].from_us <= wrong_answer_us_; });
    const auto is_later = [this](const Window& one) { return one.from_us > wrong_answer_us_; };
    out_.has_early_violation = !windows_.empty() && std::ranges::all_of(windows_, is_later);
    out_.held_its_message = !out_.suspects.empty() && !windows_[out_.suspects.front()].held.empty();
    return {};
  }

 private:
  void suspect(std::size_t cell) {
    if (windows_[cell].from_us != kNever && std::ranges::count(out_.suspects, cell) == 0)
      out_.suspects.push_back(cell);
  }

  void locate(const judge::Finding& finding) {
    const std::string operation = finding.text_argument(workload_.operation_argument);
    const judge::RecordRef* at = finding.deciding_record();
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
    if (operation.empty() && at != nullptr && at->file == "history.ndjson") lines_.insert(at->line);
  }

  [[nodiscard]] bool names(const Window& window, const std::string& operation) const {
    return window.named.contains(operation) || std::ranges::any_of(effects_, [&](const auto& one) {
             return window.named.contains(one.first) && lists(one.second, operation);
           });
  }

  // First the cell that acted on the most operations that went wrong: it held their own message, or
  // its proof names them. To name one counts for more only if the harm came just then, and for
  // nothing if it had come before. Of equal cells, the last.
  void suspect_by_proof() {
    std::vector<std::tuple<std::size_t, bool, bool, std::size_t>> ranks;
    for (std::size_t i = 0; i < windows_.size(); ++i) {
      const Window& window = windows_[i];
      std::size_t named = 0;
      bool saw_harm = false;
      for (const auto& [operation, activity] : activities_) {
        if (activity.again_us < window.from_us || !names(window, operation)) continue;
        ++named;
        saw_harm = saw_harm || activity.again_us <= window.to_us + kRelatedUs;
      }
      if (named > 0 || !window.held.empty())
        ranks.emplace_back(std::max(named, window.held.size()), saw_harm, !window.held.empty(), i);
    }
    std::ranges::sort(ranks, std::ranges::greater{});
    ranks.resize(std::min(ranks.size(), kSuspectsByProof));
    for (const auto& rank : ranks) suspect(std::get<3>(rank));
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

  // Each line is read as an `invoke`. A `key` line has its key and time, and an answer its `op`.
  Status read_history() {
    std::map<std::uint64_t, std::string> requested;  // the key of each request; the first is 1
    return each_record(run_dir_, record::kHistoryRecord, [&](record::FieldReader& line) {
      const auto request = line.read<record::InvokeLine>();
      const std::int64_t at_us = request.t_us;
      const std::string key(request.key);
      if (request.op != 0 && !key.empty()) requested[request.op] = key;
      if (lines_.contains(line.at().line)) {
        const std::string name = "line " + std::to_string(line.at().line);
        activities_[name] = {at_us, at_us, at_us};
        lines_of_[request.op != 0 ? requested[request.op] : key] = name;
        if (workload_.points_to_wrong_answers &&
            record::history_type(line) == record::AnswerLine::kType)
          wrong_answer_us_ = std::min(wrong_answer_us_, at_us);
      }
      if (record::history_type(line) == record::KeyLine::kType) keys_[at_us] = key;
      const auto found = activities_.find(key);
      if (found == activities_.end() || request.intent == "poll" || request.intent == "resolve")
        return;
      found->second.from_us = std::min(found->second.from_us, at_us);
      found->second.last_us = std::max(found->second.last_us, at_us);
    });
  }

  // The harmed operations that a message belongs to: by its effect, or as its tap followed it.
  [[nodiscard]] std::vector<std::string> operations_of(const record::TapMessage& message) const {
    const auto effect = effects_.find(message.txid);
    if (effect != effects_.end()) return effect->second;
    auto key = keys_.upper_bound(message.operation_us);
    if (message.operation_us == 0 || key == keys_.begin()) return {};
    const std::string& name = (--key)->second;
    if (lines_of_.contains(name)) return {lines_of_.at(name)};
    if (activities_.contains(name)) return {name};
    return {};
  }

  Status read_messages() {
    std::set<std::string> seen;  // effects
    return each_record(run_dir_, record::kTapsRecord, [&](record::FieldReader& line) {
      const std::int64_t at_us = line.read<record::StateLineHead>().t_us;
      const auto message = line.read<record::TapMessage>();
      const bool is_new_effect =
          effects_.contains(message.txid) && seen.insert(message.txid).second;
      for (const std::string& operation : operations_of(message)) {
        for (Window& window : windows_) {
          if (window.held_since_us.contains(at_us)) window.held.insert(operation);
        }
        if (!is_new_effect) continue;
        Activity& activity = activities_[operation];
        if (activity.to_us != kNever) activity.again_us = std::min(activity.again_us, at_us);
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

  [[nodiscard]] bool is_hit(const std::string& operation, const Activity& activity) const {
    return std::ranges::any_of(windows_, [&](const Window& window) {
      return window.held.contains(operation) || distance(window, activity) <= kCloseUs;
    });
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
  std::vector<Window>& windows_;
  std::map<std::string, Activity> activities_;               // by operation
  std::map<std::string, std::vector<std::string>> effects_;  // the operations of each
  std::map<std::int64_t, std::string> keys_;     // of all operations, by when they were made
  std::map<std::string, std::string> lines_of_;  // by key: its activity, if that is a line
  std::set<std::uint32_t> lines_;                // of history.ndjson
  // Of the first of `lines_` that is an answer, if the workload has `points_to_wrong_answers`.
  std::int64_t wrong_answer_us_ = kNever;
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
  // Damage from an earlier run must not hide what this one has done.
  const std::vector<judge::Finding>& violations = verdict.findings.fail;
  const auto own = std::ranges::find_if(
      violations, [&](const judge::Finding& one) { return !is_about_earlier_run(workload, one); });
  out.only_harms_earlier = own == violations.end();
  const judge::Finding& first = own == violations.end() ? violations.front() : *own;
  out.finding.invariant = first.invariant;
  out.finding.code = first.code;
  out.is_about_fault = first.arguments.contains("fault");
  out.summary = verdict.summary;
  out.finding.text = judge::text_of(first);
  // A timeline knows which fault the operation met.
  const bool has_timeline = !verdict.stories.empty() && verdict.stories.front().rule == first.code;
  out.finding.remedy = has_timeline ? verdict.stories.front().remedy : judge::remedy_of(first);
  if (!has_timeline) return;
  out.finding.mechanism = verdict.stories.front().mechanism;
  out.finding.decisive_step = verdict.stories.front().decisive_step;
  out.missing_write = verdict.stories.front().missing_write;
  suspect_earlier_fault(verdict.stories.front(), out);
}

bool is_stored_write(const Step& step) {
  return !step.incidental &&
         (is_sync(step) || (is_message(step) && !step.client && changes_state(step.access)));
}

// Before the effect, only a write after the last call that prepares it can have what it sends.
bool was_observed(const Observation& observation, judge::MissingWrite write) {
  const std::vector<Step>& steps = observation.steps;
  const auto effect = std::ranges::find(steps, true, &Step::irreversible);
  bool out = false;
  for (auto step = steps.begin(); step != effect; ++step) {
    const bool prepares = effect != steps.end() && is_message(*step) && step->via == effect->via;
    if (write == judge::MissingWrite::BeforeAcceptance)
      out = out || (!prepares && is_stored_write(*step) && step->at_ms <= observation.accepted_ms);
    else if (!step->incidental)
      out = !prepares && (out || is_stored_write(*step));
  }
  return out || (write == judge::MissingWrite::BeforeEffect && effect != steps.end() &&
                 effect->follows_write);
}

}  // namespace

bool is_about_earlier_run(const WorkloadCells& workload, const judge::Finding& finding) {
  return finding.arguments.contains(workload.earlier_operation_argument);
}

Result<RunOutcome> read_outcome(const WorkloadCells& workload, const std::string& run_dir,
                                const judge::Verdict& verdict,
                                const std::vector<const Cell*>& cells) {
  const judge::Reasons& reasons = verdict.findings;
  std::vector<judge::Finding> against = reasons.fail.empty() ? reasons.inconclusive : reasons.fail;
  // The reasons have only each invariant's first violation, which need not be its earliest.
  for (const judge::InvariantResult& invariant : verdict.invariants) {
    if (workload.points_to_wrong_answers && invariant.earliest)
      against.push_back(*invariant.earliest);
  }
  Result<RunOutcome> out = read_cells(
      workload, run_dir, verdict.verdict == judge::VerdictKind::Pass ? nullptr : &against, cells);
  if (out) summarise(workload, verdict, *out);
  return out;
}

Result<RunOutcome> read_cells(const WorkloadCells& workload, const std::string& run_dir,
                              const std::vector<judge::Finding>* findings,
                              const std::vector<const Cell*>& cells) {
  RunOutcome out;
  out.cells.resize(cells.size());
  std::vector<std::size_t> owners;  // of each rule
  for (std::size_t i = 0; i < cells.size(); ++i) {
    out.cells[i].rule = static_cast<std::uint32_t>(owners.size());
    owners.resize(owners.size() + cells[i]->rules.size(), i);
  }
  std::vector<Window> windows(cells.size());
  TimeAccount account(out.spent);
  Status read = each_record(run_dir, record::kFaultsRecord, [&](record::FieldReader& line) {
    record::FaultLine fault;
    fault.rule = owners.size();  // the header has no rule
    fault.fields(line);
    if (fault.rule >= owners.size()) return;
    const std::size_t owner = owners[fault.rule];
    take_fault(fault, out.cells[owner], windows[owner]);
    account.take(fault, out.cells[owner]);
  });
  std::int64_t end_us = 0;
  if (read)
    read = each_record(run_dir, record::kHistoryRecord, [&end_us](record::FieldReader& line) {
      end_us = std::max(end_us, record::history_time_us(line));
    });
  account.finish(end_us);
  if (read && findings != nullptr) read = Blame(workload, run_dir, out, windows).weigh(*findings);
  if (!read) return read.error();
  return out;
}

void check_remedy(const Observation& observation, RunOutcome& outcome) {
  if (outcome.missing_write != judge::MissingWrite::None &&
      was_observed(observation, outcome.missing_write))
    outcome.finding.remedy.clear();
}

}  // namespace roulette::chaos::explore
