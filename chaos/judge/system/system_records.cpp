// Payments of a system under test from its records: see system_records.h.
#include "chaos/judge/system/system_records.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>

#include "chaos/fault/fault_kind.h"
#include "chaos/judge/coverage.h"
#include "chaos/judge/record_reader.h"
#include "chaos/judge/system/records.h"
#include "chaos/judge/wording.h"

namespace roulette::check {
namespace {

using system::Outcome;
using system::Payments;
using system::Told;

bool known_tap(const chaos::SystemPlan& plan, const std::string& name) {
  return std::any_of(plan.taps.begin(), plan.taps.end(),
                     [&](const chaos::TapPlan& tap) { return tap.name == name; });
}

// A batch is one message with the names of all its methods.
bool names_method(const std::string& methods, const std::string& wanted) {
  return ("," + methods + ",").find("," + wanted + ",") != std::string::npos;
}

// Its tap writes down when it cut the connection.
bool lost_by_tap(const History& history, const FaultRecord& fault) {
  return std::any_of(history.taps.begin(), history.taps.end(), [&](const TapSeen& seen) {
    return seen.fate == "lost" && seen.tap == fault.victim && seen.t_us == fault.reaped_us;
  });
}

// A message is held for one fault: as many of them as faults that were struck at this point so far.
bool held_for(const History& history, const FaultRecord& fault) {
  const auto point = chaos::parse_tap_point(fault.point);
  if (!point) return false;
  const auto held =
      std::count_if(history.taps.begin(), history.taps.end(), [&](const TapSeen& seen) {
        return seen.fate == "held" && seen.tap == point->tap && seen.answer == point->answer &&
               names_method(seen.method, point->method) && seen.t_us <= fault.sent_us;
      });
  const auto struck =
      std::count_if(history.faults.begin(), history.faults.end(), [&](const FaultRecord& other) {
        return other.fired && other.point == fault.point && other.sent_us <= fault.sent_us;
      });
  return held >= struck;
}

// What the tool's own log does not tell of it at that time.
std::optional<Finding> untold_moment_of(const History& history, const FaultRecord& fault) {
  constexpr std::int64_t kSlackUs = 250'000;  // between what happened and its line
  const std::pair<const char*, std::optional<std::int64_t>> due[] = {
      {"sent", fault.sent_us},
      {"reaped", fault.reaped_us},
      {"restarted", fault.restarted_us},
      {pauses_victim(fault) ? "continued" : "ready", fault.ready_us}};
  const auto& moments = history.events.moments;
  for (const auto& moment : due) {
    const char* const name = moment.first;
    const std::optional<std::int64_t> t_us = moment.second;
    if (loses_message(fault) && name == std::string("ready")) continue;  // it never was away
    if (!t_us || std::any_of(moments.begin(), moments.end(), [&](const FaultMoment& told) {
          return told.fault_id == fault.fault_id && told.name == fault.victim &&
                 told.moment == name && std::abs(told.t_us - *t_us) <= kSlackUs;
        }))
      continue;
    return Finding("moment-not-logged", {{"moment", std::string(name)}});
  }
  return std::nullopt;
}

// A kill of an idle replica says nothing about the one whose message was held.
std::optional<Finding> sender_defect(const History& history, const FaultRecord& fault) {
  if (history.recorded_under == kFirstRules || loses_message(fault)) return std::nullopt;
  const std::string& relation = fault.sender_relation;
  if (relation == "other-program" || (relation == "victim" && fault.sender == fault.victim))
    return std::nullopt;
  if (relation == "other-instance-intended") {
    const auto& rules = history.experiment.faults;
    if (fault.rule < rules.size() && rules[fault.rule].other_instance) return std::nullopt;
  }
  if (relation == "other-instance" || relation == "other-instance-intended")
    return Finding("hit-other-instance", {{"sender", fault.sender}});
  return Finding("sender-unknown");
}

std::optional<Told> told_of(const std::string& name) {
  for (const Told told : system::kTolds) {
    if (name == system::told_name(told)) return told;
  }
  return std::nullopt;
}

// One of the subject's files, up to its last line.
template <class Take>
void read_file(const std::string& run_dir, const system::RecordFile& file, History& history,
               Take take) {
  std::uint64_t records = 0;
  bool ended = false;
  const std::uint16_t index =
      read_records(run_dir, file.path, file.format, history, [&](Fields& fields) {
        const std::string record = fields.text("record");
        const std::int64_t t_us = fields.integer("t_us");
        if (ended) return fields.fail("a record behind the last one");
        if (record != "end") {
          ++records;
          return take(fields, record, t_us);
        }
        ended = true;
        const std::uint64_t written = fields.count("records");
        if (written != records)
          fields.fail(std::to_string(records) + " records where " + std::to_string(written) +
                      " were written");
      });
  Source& source = history.sources[index];
  if (source.whole() && !ended) note_defect(source, 0, "its last line is missing");
}

void read_hold(Fields& fields, std::vector<system::Hold>& holds) {
  const system::Hold hold{fields.integer("from_us"), fields.integer("until_us"),
                          fields.integer("from_height"), fields.integer("until_height")};
  if (hold.from_us < (holds.empty() ? 0 : holds.back().until_us) || hold.until_us < hold.from_us ||
      hold.from_height < 0 || hold.until_height < 0)
    return fields.fail("holds are not in the order of time");
  holds.push_back(hold);
}

void read_blocks(const std::string& run_dir, History& history, Payments& out) {
  int starts = 0, tips = 0;
  const auto point = [](Fields& fields) {
    const auto hash = bitcoin::txid_from_hex(fields.hex("hash", 32));
    return system::ChainPoint{fields.integer("height"), hash.value_or(Hash32{})};
  };
  read_file(run_dir, system::kBlocksRecord, history,
            [&](Fields& fields, const std::string& record, std::int64_t t_us) {
              const bool in_order = record == "start" ? starts == 0 : starts == 1 && tips == 0;
              if (!in_order) return fields.fail("'" + record + "' may not stand here");
              if (record == "start") {
                ++starts;
                out.chain.start = point(fields);
              } else if (record == "block") {
                history.blocks.push_back(fields.at());
                out.chain.blocks.push_back(from_hex(fields.any_hex("hex")).value_or(Bytes{}));
              } else if (record == "unmined") {
                out.chain.unmined.push_back(fields.hex("txid", 32));
              } else if (record == "hold" && history.recorded_under > kFirstRules) {
                read_hold(fields, out.chain.holds);
              } else if (record == "tip") {
                ++tips;
                out.chain.tip = point(fields);
                out.end_us = t_us;
              } else {
                fields.fail("unknown record '" + record + "'");
              }
            });
  Source& source = history.sources.back();
  if (source.whole() && (starts != 1 || tips != 1)) note_defect(source, 0, "not one start and tip");
}

void read_statuses(const std::string& run_dir, History& history, Payments& out) {
  read_file(run_dir, system::kStatusesRecord, history,
            [&](Fields& fields, const std::string& record, std::int64_t t_us) {
              const std::string key = fields.text("key");
              const auto told = told_of(fields.text("told"));
              if (record != "status" || !told) return fields.fail("no state of a payment");
              out.statuses.push_back({key, *told, t_us});
            });
}

// Proofs of faults, and what the story of a payment needs.
void read_taps(const std::string& run_dir, History& history) {
  read_file(run_dir, system::kTapsRecord, history,
            [&](Fields& fields, const std::string& record, std::int64_t t_us) {
              if (record != "message") return fields.fail("unknown record '" + record + "'");
              TapSeen seen{fields.at(),
                           t_us,
                           fields.text("tap"),
                           fields.text("method"),
                           fields.text("fate"),
                           fields.hex_or_empty("txid", 32),
                           fields.boolean("answer")};
              (void)fields.count("status");
              (void)fields.count("bytes");
              if (!known_tap(*history.experiment.system, seen.tap))
                return fields.fail("there is no tap '" + seen.tap + "'");
              if (fields.good()) history.taps.push_back(std::move(seen));
            });
}

void take_operations(const History& history, Payments& out) {
  std::map<std::string, const ClientKey*> orders;
  for (const ClientKey& key : history.keys) {
    out.orders.push_back({key.key, key.address, key.amount_sat});
    orders.emplace(key.key, &key);
  }
  for (const Operation& op : history.operations) {
    if (op.get()) {
      if (const auto told = told_of(op.state))
        out.statuses.push_back({op.key, *told, op.answered_us});
      else if (!op.state.empty())
        out.defects.push_back(Finding("state-unknown", {{"at", history.ref(op.answer_at)}}));
      continue;
    }
    const ClientKey& order = *orders.at(op.key);  // a record that has none is refused
    if (op.address != order.address || op.amount_sat != order.amount_sat)
      out.defects.push_back(Finding("request-differs", {{"at", history.ref(op.at)}}));
    out.attempts.push_back({op.key, outcome_of(op, history.experiment.system->payment),
                            op.invoked_us, op.answered_us, op.answered ? op.problem : op.error});
  }
}

std::optional<Finding> why_not(const History& history, const FaultRecord& fault) {
  std::optional<Finding> cause = Finding("reason-recorded", {{"why", fault.why_not}});
  if (fault.why_not.empty()) cause = Finding("reason-not-recorded");
  if (fault.fired) cause = strike_defect(history, fault);
  if (!cause) return std::nullopt;
  return Finding("fault-did-not-happen", {{"fault", fault.fault_id},
                                          {"signal", fault.signal},
                                          {"victim", fault.victim},
                                          {"point", fault.point}})
      .because(*cause);
}

void take_faults(const History& history, Payments& out) {
  for (const FaultRecord& fault : history.faults) {
    out.faults.push_back({why_not(history, fault), fault.sent_us});
    if (!fault.fired) continue;
    const auto& parts = history.experiment.system->parts;
    const auto part = std::find_if(parts.begin(), parts.end(), [&](const chaos::PartPlan& known) {
      return known.name == fault.victim;
    });
    std::optional<std::int64_t> within_us;
    if (part != parts.end() && part->returns_within_ms && !pauses_victim(fault))
      within_us = std::int64_t{*part->returns_within_ms} * 1000;
    out.absences.push_back(
        {fault.victim, fault.sent_us, fault.ready_us, within_us, fault.stays_away});
  }
}

}  // namespace

Payments system_payments(const std::string& run_dir, History& history) {
  Payments out;
  read_blocks(run_dir, history, out);
  read_statuses(run_dir, history, out);
  read_taps(run_dir, history);
  take_operations(history, out);
  take_faults(history, out);
  std::stable_sort(out.statuses.begin(), out.statuses.end(),
                   [](const auto& a, const auto& b) { return a.at_us < b.at_us; });
  for (const Source& source : history.sources) {
    if (!source.present) out.defects.push_back(source.first_defect());
    out.defects.insert(out.defects.end(), source.defects.begin(), source.defects.end());
  }
  return out;
}

Outcome outcome_of(const Operation& op, const chaos::PaymentPlan& plan) {
  if (op.not_sent) return Outcome::NotSent;
  if (!op.answered) return Outcome::Unanswered;
  // The body is not recorded, only what the client made of it.
  if (op.told == "accepted") return Outcome::Accepted;
  if (!op.told.empty()) return op.told == "refused" ? Outcome::Refused : Outcome::Unanswered;
  if (plan.accepted.contains(op.status)) return Outcome::Accepted;
  return plan.refused.contains(op.status) ? Outcome::Refused : Outcome::Unanswered;
}

std::map<std::string, std::int64_t> first_accepted(const History& history) {
  std::map<std::string, std::int64_t> out;
  for (const Operation& op : history.operations) {
    if (op.get() || outcome_of(op, history.experiment.system->payment) != Outcome::Accepted)
      continue;
    const auto known = out.emplace(op.key, op.answered_us).first;
    known->second = std::min(known->second, op.answered_us);
  }
  return out;
}

bool loses_message(const FaultRecord& fault) {
  const chaos::FaultKind* kind = chaos::find_fault(fault.signal);
  return kind != nullptr && kind->effect == chaos::FaultEffect::Message;
}

bool pauses_victim(const FaultRecord& fault) {
  const chaos::FaultKind* kind = chaos::find_fault(fault.signal);
  return kind != nullptr && kind->effect == chaos::FaultEffect::Pauses;
}

std::optional<Finding> strike_defect(const History& history, const FaultRecord& fault) {
  if (!fault.has_proof) return Finding("no-proof");
  if (fault.send_result != 0) return Finding("signal-not-sent", {{"result", fault.send_result}});
  if (pauses_victim(fault)) {
    if (!fault.stopped || !fault.continued) return Finding("victim-not-paused");
  } else if (!fault.reaped_us) {
    return Finding("victim-not-gone");
  } else if (*fault.reaped_us < fault.sent_us) {
    return Finding("victim-gone-before");
  }
  if (auto untold = untold_moment_of(history, fault)) return untold;
  if (loses_message(fault) && !lost_by_tap(history, fault)) return Finding("loss-not-recorded");
  if (!fault.point.ends_with(".at_time")) {
    if (!fault.has_hit) return Finding("point-not-hit");
    if (!held_for(history, fault)) return Finding("message-not-recorded");
    if (auto missed = sender_defect(history, fault)) return missed;
  }
  if (!fault.proven) return Finding("not-called-proven");
  return std::nullopt;
}

std::string fault_defect(const History& history, const FaultRecord& fault) {
  const auto defect =
      history.experiment.system ? strike_defect(history, fault) : proof_defect(fault);
  return defect ? text_of(*defect) : "";
}

system::Terms system_terms(const History& history) {
  const chaos::SystemPlan& plan = *history.experiment.system;
  system::Terms out;
  out.rules = history.rules;
  out.confirmations = plan.chain.confirmations;
  out.fee_from_amount_sat = plan.payment.fee_from_amount_sat;
  out.asks_status = plan.payment.status.has_value();
  if (plan.payment.paid_within_s)
    out.paid_within_us = std::int64_t{*plan.payment.paid_within_s} * 1'000'000;
  return out;
}

}  // namespace roulette::check
