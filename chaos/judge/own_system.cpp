// The records and checks that all runs on a user's own system share: see own_system.h.
#include "chaos/judge/own_system.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <sstream>
#include <utility>

#include "chaos/base/files/record_file.h"
#include "chaos/experiment/round_points.h"
#include "chaos/judge/fault_claims.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/involved_parts.h"
#include "chaos/judge/own_delays.h"
#include "chaos/judge/record_reader.h"
#include "chaos/record/ready_port.h"
#include "common/base/time.h"
#include "common/json/json.h"

namespace roulette::chaos::judge {
namespace {

constexpr std::size_t kMaxPointsObserved = 1000;
constexpr std::size_t kMaxPointsNamed = 24;

// What ran, and the terms of the experiment, by which verify_bundle.py judges: it reads no YAML.
std::optional<Finding> terms_defect(const std::string& run_dir, const experiment::SystemPlan& plan,
                                    const std::vector<std::string>& environment_keys) {
  const std::string name = "environment.json";
  const json recorded = read_document(run_dir + "/" + name, "roulette-environment");
  if (recorded.is_null()) return Finding("file-reformatted", {{"file", name}});
  if (recorded.value("terms", json()) != json::parse(experiment::terms_json(plan)))
    return Finding("terms-differ", {{"file", name}});
  const json parts = recorded.value("parts", json::object()),
             taps = recorded.value("taps", json::object());
  for (const experiment::PartPlan& part : plan.parts) {
    const json ran = parts.contains(part.name) ? parts.at(part.name) : json();
    if (part.is_remote() ? !ran.contains("found")
                         : !ran.contains("pid") || !ran.contains("executable"))
      return Finding("part-not-described", {{"file", name}, {"part", part.name}});
  }
  for (const experiment::TapPlan& tap : plan.taps) {
    if (!taps.contains(tap.name))
      return Finding("tap-not-described", {{"file", name}, {"tap", tap.name}});
  }
  for (const std::string& key : environment_keys) {
    if (!recorded.contains(key))
      return Finding("file-field-missing", {{"file", name}, {"field", key}});
  }
  return std::nullopt;
}

// Whether it is the run that its file asks for, and came to its end.
void check_run(const RunRecords& records, const std::vector<std::string>& environment_keys,
               Assessment& out) {
  if (const auto defect = terms_defect(out.run_dir, *records.experiment.system, environment_keys))
    out.doubt(Topic::Folder, *defect);
  for (const std::string& exit : out.facts.unasked_exits)
    out.doubt(Topic::Ending, {"unasked-exit", {{"exit", exit}}});
  if (!phases_of(records.log()).settle) out.doubt(Topic::Ending, {"run-not-ended"});
  for (const RuleResult& result : claims_about(records)) state_result(records, result, out);
  if (out.facts.schedule_hash.empty()) out.doubt(Topic::Ending, {"schedule-not-recorded"});
}

// The points of one tap first, since that is where the wanted one should have been.
std::vector<std::string> points_to_name(const std::map<std::string, std::uint64_t>& observed,
                                        const std::string& tap) {
  std::vector<std::string> names;
  for (const auto& [name, count] : observed) names.push_back(name);
  const auto of_tap = [&](const std::string& name) { return name.starts_with(tap + "."); };
  std::ranges::stable_partition(names, of_tap);
  names.resize(std::min(names.size(), kMaxPointsNamed));
  return names;
}

bool has_own_probe(const FaultRecord& fault) {
  return fault.seen.texts.contains(record::kSeenReadyBy);
}

// As events of their parts, for involved_parts().
void read_port_owners(const std::string& run_dir, RunRecords& records) {
  const json environment = read_document(run_dir + "/environment.json", "roulette-environment");
  for (const experiment::PartPlan& part : records.experiment.system->parts) {
    const json::json_pointer key("/parts/" + part.name + "/" + record::kOwnsReadyPort);
    if (environment.contains(key) && environment.at(key) == json(true))
      records.part_events.push_back({record::kOwnsReadyPort, part.name});
  }
}

}  // namespace

Status take_recorded_terms(const std::string& run_dir, experiment::Experiment& experiment) {
  if (!experiment.system) return {};
  const std::string path = run_dir + "/environment.json";
  const json recorded = read_document(path, "roulette-environment");
  const auto workload = experiment.system->workload->with_recorded_terms(
      recorded.contains("terms") ? recorded.at("terms") : json::object());
  if (!workload) return workload.error().with_context(path);
  if (*workload == nullptr) return {};
  auto system = std::make_shared<experiment::SystemPlan>(*experiment.system);
  system->workload = *workload;
  experiment.system = std::move(system);
  return {};
}

CheckerList own_system_list(const std::shared_ptr<RunRecords>& records, Checker workload,
                            const std::vector<std::string>& environment_keys) {
  CheckerList list;
  list.records = records;
  list.checkers = {std::move(workload), {.check = [records, environment_keys](Assessment& out) {
                     check_run(*records, environment_keys, out);
                   }}};
  list.prove = [records](const FaultRecord& fault) { return observed_defect(*records, fault); };
  list.fault_noun = [](const FaultRecord& fault) { return fault::find_fault(fault.signal)->noun; };
  list.involved = [records] { return involved_parts(*records, {}); };
  list.floor_code = "floor-completed";
  return list;
}

void read_counted_file(const std::string& run_dir, const record::RecordFile& file,
                       RunRecords& records, const TakeRecord& take) {
  std::uint64_t count = 0;
  bool ended = false;
  const std::uint16_t index =
      read_records(run_dir, file.path, file.format, records, [&](Fields& fields) {
        const auto head = fields.read<record::StateLineHead>();
        if (ended) return fields.fail("a record after the last one");
        if (head.kind != record::StateEndLine::kKind) {
          ++count;
          return take(fields, std::string(head.kind), head.t_us);
        }
        ended = true;
        const std::uint64_t written = fields.read<record::StateEndLine>().records;
        if (written != count)
          fields.fail(std::to_string(count) + " records where " + std::to_string(written) +
                      " were written");
      });
  Source& source = records.sources[index];
  if (source.complete() && !ended) note_defect(source, 0, "its last line is missing");
}

void read_taps(const std::string& run_dir, RunRecords& records) {
  const auto take = [&](Fields& fields, const std::string& record, std::int64_t t_us) {
    if (record != record::TapMessage::kKind) return fields.fail("unknown record '" + record + "'");
    const auto line = fields.read<record::TapMessage>();
    TapSeen seen{fields.at(), t_us, line.tap, line.method, line.fate, line.txid, line.answer};
    seen.transactions = scratch::stored(line.transactions);
    seen.transactions_omitted = line.transactions_omitted;
    seen.failed = line.failed;
    seen.access = line.access;
    seen.operation_us = line.operation_us;
    if (std::ranges::count(records.experiment.system->taps, seen.tap.str(),
                           &experiment::TapPlan::name) == 0)
      return fields.fail("there is no tap '" + seen.tap.str() + "'");
    if (seen.fate != "passed") keep(fields, records.intercepted, seen);
    keep(fields, records.taps, std::move(seen));
  };
  read_counted_file(run_dir, record::kTapsRecord, records, take);
  // An exploration plans from this file. No verdict rests on what it says.
  if (records.experiment.system->observed)
    read_counted_file(run_dir, record::kObservedRecord, records, [](auto&&...) {});
}

// Its lines only prove faults or waive a claim, so a missing file or line cannot lead to a pass.
void read_part_records(const std::string& run_dir, RunRecords& records) {
  using record::PartLine;
  read_port_owners(run_dir, records);
  if (!files::record_exists(run_dir + "/" + record::kPartsRecord.path)) return;
  const auto take = [&](Fields& fields, const std::string& record, std::int64_t t_us) {
    PartLine line{.kind = record};
    if (line.is_for_explorations()) return line.fields(fields);
    if (record != PartLine::kCall && record != PartLine::kCopied && record != PartLine::kWiped &&
        record != PartLine::kRolledBack && record != PartLine::kDied) {
      fields.read_only(line, line.part, line.fault_id);
      return fields.fail("unknown record '" + record + "'");
    }
    line.fields(fields);
    keep(fields, records.part_events,
         {record, std::string(line.part), t_us, line.fault_id, line.files, std::string(line.point),
          line.sequence});
  };
  read_counted_file(run_dir, record::kPartsRecord, records, take);
}

void read_common_records(const std::string& run_dir, RunRecords& records, Events& events) {
  read_faults(run_dir, records);
  read_events(run_dir, records, events);
  read_taps(run_dir, records);
  read_part_records(run_dir, records);
}

FirstSuccess first_success_among(std::vector<Interval> successes) {
  std::ranges::sort(successes, {}, &Interval::from);
  for (std::size_t i = successes.size(); i-- > 1;)
    successes[i - 1].to = std::min(successes[i - 1].to, successes[i].to);
  return [sorted = std::move(successes)](std::int64_t sent_from_us) {
    const auto next = std::ranges::lower_bound(sorted, sent_from_us, {}, &Interval::from);
    return next == sorted.end() ? std::nullopt : std::optional(next->to);
  };
}

const experiment::PartPlan* part_named(const RunRecords& records, const std::string& name) {
  const std::vector<experiment::PartPlan>& parts = records.experiment.system->parts;
  const auto found = std::ranges::find(parts, name, &experiment::PartPlan::name);
  return found == parts.end() ? nullptr : &*found;
}

bool stays_down(const FaultRecord& fault) {
  return fault.recover == "none" && !takes_nothing_down(fault) && !fault.ready_us;
}

std::vector<Absence> absences_of(const RunRecords& records) {
  std::vector<Absence> out;
  for (const FaultRecord& fault : records.faults) {
    if (!fault.fired || stays_down(fault)) continue;
    const experiment::PartPlan* part = part_named(records, fault.victim);
    std::optional<std::int64_t> within_us;
    if (part != nullptr && part->returns_within_ms && !keeps_running(fault))
      within_us = return_allowance_us(records, fault, milliseconds(*part->returns_within_ms).us);
    out.push_back({fault.victim, fault.sent_us, fault.ready_us, within_us, fault.stays_away});
  }
  return out;
}

Claim return_of(const Absence& absence, std::int64_t end_us, const Deadlines& deadlines) {
  const Interval away{absence.gone_us, absence.back_us.value_or(end_us)};
  const std::int64_t away_us = away.to - away.from;
  const std::int64_t overrun_us = away_us - absence.returns_within_us.value_or(away_us);
  const bool is_given_up = !absence.back_us && !absence.stays_away.empty();
  if (overrun_us <= 0 && absence.back_us) return {};
  if (overrun_us <= 0 && !is_given_up)
    return Claim::open({},
                       {"part-not-back", {{"part", absence.part}, {"away_ms", away_us / 1000}}});
  Finding late("not-back-in-time",
               {{"part", absence.part}, {absence.back_us ? "back_ms" : "away_ms", away_us / 1000}});
  if (overrun_us > 0) late.arguments["objective_ms"] = (away_us - overrun_us) / 1000;
  if (!absence.stays_away.empty()) late.arguments["stays_away"] = absence.stays_away;
  if (!is_given_up && deadlines.is_in_doubt({away, overrun_us}))
    return Claim::open({}, missed_while_stalled(late));
  return Claim::violated({}, late);
}

bool return_is_proven(const RunRecords& records, const FaultRecord& fault) {
  const experiment::PartPlan* part = part_named(records, fault.victim);
  return takes_nothing_down(fault) || keeps_running(fault) || has_own_probe(fault) ||
         (part != nullptr && part->proves_readiness());
}

std::vector<Finding> return_doubts(const RunRecords& records, const FirstSuccess& first_success) {
  std::vector<Finding> out;
  for (const FaultRecord& fault : records.faults) {
    const experiment::PartPlan* part = part_named(records, fault.victim);
    if (!fault.fired || part == nullptr || !part->returns_within_ms || stays_down(fault) ||
        return_is_proven(records, fault))
      continue;
    const std::int64_t objective_ms = *part->returns_within_ms;
    // From then on, no request can have been served by the process that the fault hit.
    const auto success_us = first_success(fault.reaped_us.value_or(fault.sent_us));
    const std::int64_t allowed_us = return_allowance_us(records, fault, objective_ms * 1000);
    if (success_us && *success_us - fault.sent_us <= allowed_us) continue;
    Finding doubt("return-not-shown", {{"part", part->name}, {"objective_ms", objective_ms}});
    if (success_us) doubt.arguments["accepted_ms"] = (*success_us - fault.sent_us) / 1000;
    out.push_back(std::move(doubt));
  }
  return out;
}

void note_return_objectives(const RunRecords& records, Verdict& verdict) {
  for (const Absence& absence : absences_of(records)) {
    if (!absence.returns_within_us) continue;
    const std::int64_t away_us = absence.back_us.value_or(0) - absence.gone_us;
    const auto shows_probe = [&absence](const FaultRecord& fault) {
      return fault.victim == absence.part && has_own_probe(fault);
    };
    const bool probed = part_named(records, absence.part)->proves_readiness() ||
                        std::any_of(records.faults.begin(), records.faults.end(), shows_probe);
    verdict.objectives.push_back(
        {"return of " + absence.part + (probed ? "" : " (without a readiness probe)"),
         "at most " + std::to_string(*absence.returns_within_us / 1000) + " ms",
         absence.back_us ? std::to_string(away_us / 1000) + " ms" : "not back",
         absence.back_us && away_us <= *absence.returns_within_us});
  }
}

void check_returns(const RunRecords& records, std::int64_t end_us,
                   const FirstSuccess& first_success,
                   const std::function<void(const Absence&, const Finding&)>& on_late,
                   Findings& findings) {
  const std::vector<Absence> absences = absences_of(records);
  const Deadlines deadlines(records);
  for (const Absence& absence : absences) {
    findings.checked();
    const Claim found = return_of(absence, end_us, deadlines);
    for (const Finding& late : found.violations) on_late(absence, late);
    for (const Finding& doubt : found.doubts) findings.inconclusive(doubt);
  }
  for (const Finding& doubt : return_doubts(records, first_success)) findings.inconclusive(doubt);
  if (absences.empty()) findings.not_exercised({"no-part-restarted"}, "faults");
}

// A lost or replaced message is also recorded as held.
std::map<std::string, std::uint64_t> observed_points(const RunRecords& records) {
  std::map<std::string, std::uint64_t> out;
  const auto count = [&](const std::string& name) {
    if (out.size() < kMaxPointsObserved || out.contains(name)) ++out[name];
  };
  for (const TapSeen& seen : records.taps) {
    if (seen.fate == "lost" || seen.fate == record::TapMessage::kReplaced) continue;
    std::istringstream methods(seen.method.str());
    for (std::string method; std::getline(methods, method, ',');)
      count(seen.tap.str() + "." + method + (seen.answer ? ".answer.before" : ".request.before"));
  }
  for (const PartEvent& seen : records.part_events) {
    if (seen.event == "call") count(seen.point);
  }
  return out;
}

std::vector<Finding> point_doubts(const RunRecords& records) {
  const auto observed = observed_points(records);
  std::vector<Finding> out;
  std::set<std::string> reported;
  for (const FaultRecord& fault : records.faults) {
    const auto point = experiment::parse_tap_point(fault.point);
    if (fault.fired || is_waived(records, fault) || !point || !reported.insert(fault.point).second)
      continue;
    auto found = observed.find(fault.point);
    for (const auto& one : experiment::member_points(records.experiment, fault.rule)) {
      const auto own = observed.find(one.point);
      if (own != observed.end() && (found == observed.end() || own->second > found->second))
        found = own;
    }
    if (found == observed.end()) {
      const std::vector<std::string> names = points_to_name(observed, point->tap);
      out.push_back(Finding("point-never-occurred", {{"point", fault.point}, {"observed", names}}));
    } else if (!fault.has_hit && !records.experiment.sequence &&
               fault.let_pass.value_or(0) < fault.occurrence) {
      out.push_back(Finding("point-too-rare", {{"point", fault.point},
                                               {"count", found->second},
                                               {"fault", fault.fault_id},
                                               {"occurrence", fault.occurrence}}));
    }
  }
  return out;
}

void doubt_untested_faults(const RunRecords& records, const FirstSuccess& first_success,
                           Assessment& out) {
  for (const Finding& doubt : point_doubts(records)) out.doubt(Topic::Faults, doubt);
  if (const auto doubt = separation_doubt(records, first_success)) out.doubt(Topic::Faults, *doubt);
  state_fault_claims(records, first_success, out);
}

std::vector<Finding> answers_by_status(const std::vector<const ClientRequest*>& requests) {
  std::map<std::pair<bool, int>, std::pair<std::uint64_t, std::string>> answers;
  for (const ClientRequest* request : requests) {
    if (request->get()) continue;
    auto& [count, error] = answers[{request->answered, request->status}];
    ++count;
    const scratch::Text text = request->answered ? request->problem : request->error;
    if (!text.empty()) error = text;
  }
  std::vector<Finding> out;
  for (const auto& [kind, seen] : answers) {
    const auto [answered, status] = kind;
    const char* code = status == 0 ? "answers-of-driver" : "answers-with-status";
    out.push_back(Finding(answered ? code : "no-answers",
                          {{"status", status}, {"count", seen.first}, {"error", seen.second}}));
  }
  return out;
}

}  // namespace roulette::chaos::judge
