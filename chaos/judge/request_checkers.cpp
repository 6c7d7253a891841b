// See request_checkers.h.
#include "chaos/judge/request_checkers.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "chaos/judge/client_proof.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/involved_parts.h"
#include "chaos/judge/own_system.h"
#include "chaos/judge/record_reader.h"
#include "chaos/judge/success_rate.h"
#include "chaos/judge/time_search.h"
#include "chaos/record/history_lines.h"
#include "common/base/strings.h"

namespace roulette::chaos::judge {
namespace {

constexpr double kPromptSuccessMs = 1000;             // availability: a success within this time
constexpr std::int64_t kSkippedAfterUs = 10'000'000;  // a turn waits so long before it is skipped

class RequestReader final : public ClientReader {
 public:
  RequestReader(RequestRecords& records, std::size_t payload_fields)
      : records_(records), payload_fields_(payload_fields) {}

 private:
  void take_key(Fields& /*fields*/, const std::string& /*key*/) override {}

  void take_request(Fields& fields, const ClientRequest& sent) override {
    RecordedRequest out{sent, fields.read<record::RequestPurpose>().purpose.empty(), {}};
    out.values.resize(records_.fields.size());
    for (std::size_t i = 0; i < payload_fields_; ++i)
      out.values[i] = fields.text_or_empty(records_.fields[i].c_str());
    if (!records_.requests.empty() && sent.invoked_us < records_.requests.back().invoked_us)
      fields.fail("the requests are not in the order of time");
    keep(fields, records_.requests, std::move(out));
  }

  ClientRequest& request(std::size_t number) override { return records_.requests[number]; }

  void take_result(Fields& fields, std::size_t number) override {
    RecordedRequest& out = records_.requests[number];
    if (!out.accepted() && out.outcome != "refused" && out.outcome != "unknown")
      fields.fail("field 'told' is not accepted, refused or unknown");
    record::RequestEnd end;
    fields.read_only(end, end.t_us);
    if (end.t_us < out.invoked_us) fields.fail("the answer precedes its request");
    for (std::size_t i = payload_fields_; i < records_.fields.size(); ++i)
      out.values[i] = fields.text_or_empty(records_.fields[i].c_str());
  }

  // A request that was sent late needs no count, because its latency includes the delay.
  bool take_other(Fields& fields, const std::string& type) override {
    if (type != record::SkippedLine::kType) return type == record::LateTurnsLine::kType;
    records_.skipped.push_back(fields.read<record::SkippedLine>());
    records_.skipped_turns += records_.skipped.back().turns;
    return true;
  }

  RequestRecords& records_;
  std::size_t payload_fields_;
};

// All requests under one key.
struct KeyedOperation {
  const RecordedRequest* first = nullptr;
  const RecordedRequest* success = nullptr;  // the one that was accepted first
  bool refused = false;
  bool at_first_attempt = false;  // the first request succeeded, or a copy that was sent with it
};
using KeyedOperations = std::vector<KeyedOperation>;

KeyedOperations keyed_operations(const RequestRecords& records) {
  KeyedOperations out;
  scratch::Index<scratch::Text, std::size_t> places;
  for (const RecordedRequest& request : records.requests) {
    const auto [place, is_new] = places.emplace(request.key, out.size());
    if (is_new) out.push_back({&request});
    KeyedOperation& one = out[place->second];
    one.refused = one.refused || request.outcome == "refused";
    if (request.accepted() && request.intent != "retry") one.at_first_attempt = true;
    if (request.accepted() &&
        (one.success == nullptr || request.answered_us < one.success->answered_us))
      one.success = &request;
  }
  return out;
}

// Only the load counts: a service that answers the workload's checks may still refuse all work.
FirstSuccess first_accepted(const KeyedOperations& operations) {
  std::vector<Interval> successes;
  for (const KeyedOperation& one : operations) {
    if (one.success != nullptr && one.first->of_load)
      successes.push_back({one.first->invoked_us, one.success->answered_us});
  }
  return first_success_among(std::move(successes));
}

// From `settle` on, the run restores every part, also one that was to stay down.
std::int64_t watched_until_us(const RequestRecords& records) {
  const std::int64_t last_us = records.requests.empty() ? 0 : records.requests.back().answered_us;
  return phases_of(records.events).settle.value_or(last_us);
}

// ---- checks ----

Findings findings_of_complete(const RequestRecords& records, const std::string& id) {
  Findings out(records, id);
  for (std::size_t i = 0; i < records.sources.size(); ++i) out.need(static_cast<std::uint16_t>(i));
  return out;
}

void check_parts_return(const RequestRecords& records, const FirstSuccess& first_success,
                        Assessment& out) {
  Findings findings = findings_of_complete(records, "parts-return");
  const auto on_late = [&](const Absence&, const Finding& late) { findings.violation(late); };
  if (findings.usable())
    check_returns(records, watched_until_us(records), first_success, on_late, findings);
  out.verdict.invariants.push_back(findings.result());
  note_return_objectives(records, out.verdict);
}

// A system that never worked again could pass by what it did before. A sequence has its own rule.
void require_success_after_faults(const RequestRecords& records, const FirstSuccess& first_success,
                                  Assessment& out) {
  if (records.experiment.sequence) return;
  for (const FaultRecord& fault : records.faults) {
    if (fault.fired && !first_success(fault.ready_us.value_or(fault.sent_us)))
      return out.doubt(Topic::Faults, {"cell-not-separated", {{"fault", fault.fault_id}}});
  }
}

// Sorted. If a part stays down, there is no further recovery.
std::vector<Interval> times_after_recovery(const RequestRecords& records) {
  std::vector<Interval> faults, out;
  for (const FaultRecord& fault : records.faults) {
    if (!fault.fired) continue;
    const std::int64_t unready_us =
        takes_nothing_down(fault) ? fault.reaped_us.value_or(fault.sent_us) : kForever;
    faults.push_back({fault.sent_us, std::max(fault.sent_us, fault.ready_us.value_or(unready_us))});
  }
  std::ranges::sort(faults, {}, &Interval::from);
  std::int64_t over_us = 0;
  for (std::size_t i = 0; i < faults.size(); ++i) {
    over_us = std::max(over_us, faults[i].to);
    if (over_us == kForever) break;
    if (i + 1 == faults.size()) {
      // A run that ends soon must have overcome its errors by the middle of what it watched.
      const std::int64_t end_us = watched_until_us(records);
      const std::int64_t left_us = phases_of(records.events).drain.value_or(end_us) - over_us;
      out.push_back({over_us + std::clamp<std::int64_t>(left_us / 2, 0, kRecoveryGraceUs), end_us});
    } else if (faults[i + 1].from - over_us > kRecoveryGraceUs) {
      out.push_back({over_us + kRecoveryGraceUs, faults[i + 1].from});
    }
  }
  return out;
}

// Not if the next fault met it, or a stop closed it, while it was young.
bool had_time_until(const RequestRecords& records, const RecordedRequest& request,
                    std::int64_t until_us) {
  return (request.answered_us < until_us && (request.answered || !records.interrupted)) ||
         until_us - request.invoked_us > kRecoveryGraceUs;
}

// ---- figures ----

// An operation that was refused has no latency. One without a result counts until the end.
std::vector<Wait> load_waits(const RequestRecords& records, const KeyedOperations& operations) {
  const std::int64_t end_us = watched_until_us(records);
  std::vector<Wait> out;
  for (const auto& [first, success, refused, at_first_attempt] : operations) {
    if (!first->of_load) continue;
    if (success != nullptr)
      out.push_back({first->intended_us, success->answered_us, false});
    else if (!refused)
      out.push_back({first->intended_us, std::max(first->intended_us, end_us), true});
  }
  return out;
}

bool is_prompt_success(const Wait& wait) {
  return !wait.unanswered && wait.ms() <= kPromptSuccessMs;
}

void measure_load(const RequestRecords& records, const KeyedOperations& operations,
                  Assessment& out) {
  Verdict& verdict = out.verdict;
  for (const auto& [first, success, refused, at_first_attempt] : operations) {
    if (!first->of_load) continue;
    ++verdict.load_requested;
    if (success != nullptr)
      ++verdict.load_acknowledged;
    else
      ++(refused ? verdict.load_rejected : verdict.load_indeterminate);
  }
  verdict.load_settled = verdict.load_acknowledged;
  out.outcome = counted(verdict.load_requested, verdict.labels.operation) + ": " +
                std::to_string(verdict.load_acknowledged) + " accepted";
  const std::vector<Wait> waits = load_waits(records, operations);
  const PhaseSamples samples = samples_by_phase(records.events, waits);
  verdict.withdrawal_undisturbed = quantiles_of(samples.undisturbed);
  verdict.withdrawal_disturbed = quantiles_of(samples.disturbed);
  if (records.skipped_turns > 0) out.state(load_claim(records));
  if (verdict.load_requested == 0) return;
  verdict.availability =
      static_cast<double>(std::ranges::count_if(waits, is_prompt_success)) /
      (static_cast<double>(verdict.load_requested) + static_cast<double>(records.skipped_turns));
}

void note_outages(const RequestRecords& records, Verdict& verdict) {
  for (const FaultRecord& fault : records.faults) {
    if (!fault.fired) continue;
    Outage outage{fault.fault_id, fault.victim, std::nullopt,
                  fault.ready_us && return_is_proven(records, fault), std::nullopt};
    if (fault.ready_us) outage.returned_ms = (*fault.ready_us - fault.sent_us) / 1000;
    verdict.outages.push_back(std::move(outage));
  }
}

void check_request_run(const RequestRecords& records, const RequestRules& rules, Assessment& out) {
  for (const RequestInvariant& invariant : rules.invariants) {
    Findings findings = findings_of_complete(records, invariant.id);
    if (findings.usable()) invariant.check(records, findings);
    out.verdict.invariants.push_back(findings.result());
  }
  const KeyedOperations operations = keyed_operations(records);
  const FirstSuccess first_success = first_accepted(operations);
  check_parts_return(records, first_success, out);
  doubt_untested_faults(records, first_success, out);
  require_success_after_faults(records, first_success, out);
  if (const std::optional<Claim> claim = recovery_claim(records)) out.state(*claim);
  measure_load(records, operations, out);
  note_outages(records, out.verdict);
  out.verdict.coverage.points_observed = observed_points(records);
  out.watched_until_us = watched_until_us(records);
}

// ---- displays ----

UnknownOutcome unknown_outcome_of(const KeyedOperation& one) {
  const RecordedRequest& first = *one.first;
  UnknownOutcome out{first.key, first.coordinator, first.invoked_us, first.at,
                     first.answered ? std::optional(first.status) : std::nullopt};
  if (one.success == nullptr) return out;
  out.resolved_us = one.success->answered_us;
  out.resolved_at = one.success->answer_at;
  out.resolved_by = one.success->intent;
  out.state = "accepted";
  return out;
}

Rows<std::vector<std::string>> table_of_requests(const RequestRecords& records) {
  return [&records](const std::function<void(const std::vector<std::string>&)>& take) {
    std::vector<std::string> row{"op",         "intent",   "key",     "endpoint", "intended_us",
                                 "invoked_us", "ended_us", "outcome", "status",   "problem"};
    row.insert(row.end(), records.fields.begin(), records.fields.end());
    take(row);
    for (const RecordedRequest& one : records.requests) {
      row = {std::to_string(one.op),
             one.intent,
             one.key,
             one.coordinator,
             std::to_string(one.intended_us),
             std::to_string(one.invoked_us),
             std::to_string(one.answered_us),
             one.answered ? one.outcome.str() : "no_answer",
             one.answered ? std::to_string(one.status) : "",
             one.problem};
      for (const scratch::Text value : one.values) row.push_back(value.str());
      take(row);
    }
  };
}

void describe_request_run(const RequestRecords& records, Details& details) {
  const KeyedOperations operations = keyed_operations(records);
  details.waits = load_waits(records, operations);
  details.latencies = samples_by_phase(records.events, details.waits);
  for (const Wait& wait : details.waits)
    details.prompt.push_back({wait.start_us, is_prompt_success(wait) ? 1.0 : 0.0});
  std::vector<const ClientRequest*> successes;
  for (const KeyedOperation& one : operations) {
    if (one.success != nullptr) successes.push_back(one.success);
    if (!one.first->answered || one.first->outcome == "unknown")
      details.unknown.push_back(unknown_outcome_of(one));
  }
  details.requests = table_of_requests(records);
  std::ranges::stable_sort(details.waits, {}, &Wait::start_us);
  details.service_outages = service_outages(details.waits);
  details.outages = recoveries(records);
  details.members_up = parts_up(records);
  describe_lanes(records, "success", successes, details);
}

}  // namespace

scratch::Text RequestRecords::value(const RecordedRequest& request, std::string_view field) const {
  const auto found = std::ranges::find(fields, field);
  ROULETTE_ASSERT(found != fields.end());
  return request.values[static_cast<std::size_t>(found - fields.begin())];
}

Claim load_claim(const RequestRecords& records) {
  Claim out = Claim::shown("load-sent", records.requests.size());
  const Finding skipped("turns-not-sent", {{"turns", records.skipped_turns}});
  const auto is_explained = [&](const record::SkippedLine& line) {
    return std::ranges::any_of(records.faults, [&](const FaultRecord& fault) {
      return fault.fired && line.first_intended_us <= fault.ready_us.value_or(fault.sent_us) &&
             fault.sent_us - kSkippedAfterUs <= line.last_intended_us;
    });
  };
  (std::ranges::all_of(records.skipped, is_explained) ? out.notes : out.doubts).push_back(skipped);
  return out;
}

std::optional<Claim> recovery_claim(const RequestRecords& records) {
  constexpr char kId[] = "service-recovers";
  const std::vector<Interval> times = times_after_recovery(records);
  if (times.empty()) return std::nullopt;
  std::int64_t fault_us = kForever;
  for (const FaultRecord& fault : records.faults) {
    if (fault.fired) fault_us = std::min(fault_us, fault.sent_us);
  }
  Attempts before, after;
  std::vector<Attempts> recoveries(times.size());
  for (const KeyedOperation& one : keyed_operations(records)) {
    const RecordedRequest& first = *one.first;
    if (!first.of_load) continue;
    // Until its first success, the service may have been starting.
    if (first.answered_us < fault_us && (before.all > 0 || one.at_first_attempt))
      before.add(!one.at_first_attempt);
    const std::span<const Interval> later = ending_from(times, first.invoked_us);
    if (later.empty() || later.front().from > first.invoked_us ||
        !had_time_until(records, first, later.front().to))
      continue;
    after.add(!one.at_first_attempt);
    recoveries[times.size() - later.size()].add(!one.at_first_attempt);
  }
  if (const auto bad =
          may_fall_short(before, after) ? after : doubtful_recovery(before, recoveries)) {
    return Claim::open(kId,
                       Finding("fewer-successes-after-recovery", {{"failed", bad->failed},
                                                                  {"of", bad->all},
                                                                  {"failed_before", before.failed},
                                                                  {"of_before", before.all}}));
  }
  if (std::cmp_greater_equal(recoveries.back().all, kLeastSample))
    return Claim::shown(kId, after.all);
  return Claim::waived(kId, "workload.duration_s", Finding("few-requests-after-recovery"));
}

CheckerList request_checkers(const experiment::Experiment& experiment, const RequestRules& rules) {
  ROULETTE_ASSERT(!rules.invariants.empty());
  const auto records = std::make_shared<RequestRecords>();
  records->experiment = experiment;
  records->fields = rules.payload_fields;
  for (const std::string& field : rules.result_fields) records->fields.push_back(field);
  const auto read = [records, count = rules.payload_fields.size()](const std::string& run_dir) {
    RequestReader(*records, count).read(run_dir, *records);
    read_common_records(run_dir, *records, records->events);
  };
  CheckerList list = own_system_list(
      records,
      {read, [records, rules](Assessment& out) { check_request_run(*records, rules, out); },
       [records](Details& details) { describe_request_run(*records, details); }});
  prove_client_faults(list, records->requests);
  involve_parts_by(list, records->requests);
  ReportWords words{rules.description, rules.not_claimed, {}};
  for (const RequestInvariant& invariant : rules.invariants) {
    list.required.push_back(invariant.id);
    words.invariants[invariant.id] = invariant.sentence;
  }
  list.labels = plain_labels(*experiment.system, words);
  return list;
}

}  // namespace roulette::chaos::judge
