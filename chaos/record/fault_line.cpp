// See fault_line.h.
#include "chaos/record/fault_line.h"

#include <utility>

#include "chaos/record/fields.h"

namespace roulette::chaos::record {
namespace {

void parameter_fields(FieldVisitor& field, std::map<std::string, std::uint32_t>& parameters) {
  for (const scratch::JsonValue* member : field.stored_members())
    parameters.try_emplace(std::string(member->name));
  for (auto& [name, value] : parameters) {
    std::uint64_t wide = value;
    field(name.c_str(), &wide);
    if (wide > UINT32_MAX) field.fail("parameter '" + name + "' is too large");
    value = static_cast<std::uint32_t>(wide);
  }
}

void seen_fields(FieldVisitor& field, Seen& seen) {
  for (const scratch::JsonValue* member : field.stored_members()) {
    const std::string name(member->name);
    if (member->kind == scratch::JsonValue::Kind::Array)
      seen.lists.try_emplace(name);
    else if (member->kind == scratch::JsonValue::Kind::String)
      seen.texts.try_emplace(name);
    else
      seen.numbers.try_emplace(name);
  }
  std::map<std::string, FieldMember> all;
  for (auto& [name, number] : seen.numbers) all[name] = &number;
  for (auto& [name, text] : seen.texts) all[name] = &text;
  for (auto& [name, list] : seen.lists) all[name] = &list;
  for (const auto& [name, member] : all) field(name.c_str(), member);
}

void proof_fields(FieldVisitor& field, FaultFacts& facts) {
  field("send_result", &facts.send_result);
  field("sent_us", &facts.sent_us);
  field("wtermsig", &facts.wtermsig, kOptional);
  field("exit_code", &facts.exit_code, kOptional);
  field("stopped", &facts.stopped, kOptional);
  field("continued", &facts.continued, kOptional);
  field("shutdown_started", &facts.shutdown_started, kOptional);
  field("escalated", &facts.escalated, kOptional);
  field("reaped_us", &facts.reaped_us, kOptional);
  field("token_calls", &facts.token_calls, facts.token_back_us ? kOptional : kIfSet);
  field("token_back_us", &facts.token_back_us, kIfSet);
  power_loss_fields(field, facts.dropped);
  Seen& seen = facts.seen;
  bool has_seen = !seen.numbers.empty() || !seen.texts.empty() || !seen.lists.empty();
  field.nested("seen", has_seen, kIfSet, [&](FieldVisitor& inner) { seen_fields(inner, seen); });
}

}  // namespace

void power_loss_fields(FieldVisitor& field, std::optional<power::PowerLoss>& loss) {
  bool present = loss.has_value();
  power::PowerLoss value = loss.value_or(power::PowerLoss{});
  field.nested("dropped", present, kIfSet, [&](FieldVisitor& inner) {
    inner("files", &value.files);
    inner("writes", &value.writes);
    inner("bytes", &value.bytes);
  });
  if (!present) return;
  field("writes_seen", &value.writes_seen);
  field("syncs_seen", &value.syncs_seen);
  field("doubt", &value.doubt);
  loss = std::move(value);
}

void FaultLine::fields(FieldVisitor& field) {
  field("fault_id", &fault_id);
  field("rule", &rule);
  field("occurrence", &occurrence);
  field("trigger", &trigger, kUnchecked);
  field("trigger_process", &trigger_process, {FieldRule::Check::IfPresent, FieldRule::Empty::Null});
  field("role", &role);
  field("point", &point);
  field("victim", &victim);
  field("pid", &pid, kUnchecked);
  field("signal", &signal);
  field("recover", &recover);
  field("why_not", &why_not, kOptional);
  field("let_pass", &let_pass, kIfSet);
  field("stays_away", &stays_away, kIfSet);
  field("sender", &sender, sender_relation.empty() ? kIfSet : kOptional);  // empty: not known
  field("sender_relation", &sender_relation, kIfSet);
  field("probe", &probe, kIfSet);
  field("fired", &fired);
  field("proven", &proven);
  field("over_budget", &over_budget, kOptional);
  field.nested("hit", has_hit, kOptional, [&](FieldVisitor& inner) {
    inner("t_us", &hit_us, kUnchecked);
    inner("reached_us", &reached_us, kIfSet.not_negative());
    inner("sequence", &hit_sequence, kOptional);
    inner("occurrence", &hit_occurrence, kUnchecked);
  });
  field("restarted_us", &restarted_us, kOptional);
  field("ready_us", &ready_us, kOptional);
  bool has_parameters = !parameters.empty();
  field.nested("parameters", has_parameters, kIfSet,
               [&](FieldVisitor& inner) { parameter_fields(inner, parameters); });
  field.nested("proof", has_proof, kOptional,
               [&](FieldVisitor& inner) { proof_fields(inner, *this); });
  field("anchor_us", &anchor_us, kUncheckedIfSet);
  field("had_turn", &had_turn, kUncheckedIfSet);
  field("due_us", &due_us, had_turn.has_value() ? kUnchecked : kUncheckedIfSet);
  field("passed_us", &passed_us, had_turn.has_value() ? kUnchecked : kUncheckedIfSet);
}

}  // namespace roulette::chaos::record
