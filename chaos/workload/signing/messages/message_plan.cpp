// See message_plan.h.
#include "chaos/workload/signing/messages/message_plan.h"

#include <set>

#include "chaos/experiment/read_key.h"
#include "chaos/workload/signing/signing_plan.h"

namespace roulette::chaos::workload::signing {
namespace {

PlanDefect message_defect(const std::string& key, const std::string& text) {
  return {"/signing/real_messages" + key, text};
}

std::optional<PlanDefect> slot_place_defect(const SigningPlan& plan, const MessagePlan& messages) {
  if (!messages.slot && plan.uses_slots())
    return message_defect("",
                          "`slot` is missing. Say where a message has its slot, so that the run "
                          "can check that the driver asked for the right one");
  if (!messages.slot) return std::nullopt;
  if (!plan.uses_slots())
    return message_defect("/slot",
                          "requests have no slot: set `first_slot` or `conflicting_slots`, or "
                          "remove this key");
  if (from_hex(messages.slot->after_hex)) return std::nullopt;
  return message_defect("/slot/after_hex", "write an even number of hex digits, without 0x");
}

std::optional<PlanDefect> cosigners_defect(const SigningPlan& plan, const MessagePlan& messages) {
  if (messages.cosigner_keys.empty()) return std::nullopt;
  if (messages.cosigner_keys.size() + 1 != plan.quorum.parts.size())
    return message_defect("/cosigner_keys",
                          "a multisig has one key for each part of `quorum`: give one as "
                          "`test_key`, and all others here");
  if (plan.protocol != "single")
    return message_defect("/cosigner_keys",
                          "each member of a multisig signs by itself: set `protocol: single`");
  if (plan.form && plan.form->recovery_id)
    return PlanDefect{"/signing/form/recovery_id", "it is not checked for a multisig: remove it"};
  std::set<Bytes> seen;
  if (const auto own = test_key_of(plan)) seen.insert(own->bytes());
  for (std::size_t i = 0; i < messages.cosigner_keys.size(); ++i) {
    const std::string at = "/cosigner_keys/" + std::to_string(i);
    const auto key = public_key_of(plan, messages.cosigner_keys[i]);
    if (!key) return message_defect(at, key.error().message);
    if (!seen.insert(key->bytes()).second)
      return message_defect(at, "this key is given twice: each member needs its own");
  }
  return std::nullopt;
}

}  // namespace

MessagePlan read_message_plan(const json& object) {
  MessagePlan out;
  experiment::read_key(object, "worthless", out.worthless);
  experiment::read_key(object, "hash", out.hash);
  experiment::read_key(object, "cosigner_keys", out.cosigner_keys);
  if (object.contains("slot"))
    out.slot = {object.at("slot").value("after_hex", ""), object.at("slot").value("encoding", "")};
  return out;
}

std::optional<PlanDefect> message_plan_defect(const SigningPlan& plan) {
  ROULETTE_ASSERT(plan.real_messages.has_value());
  const MessagePlan& messages = *plan.real_messages;
  if (!messages.worthless)
    return message_defect("",
                          "a message that a driver builds can be a valid transaction or vote. Add "
                          "`worthless: true` to declare that nothing signed by these keys can "
                          "move value or be penalised");
  if (!plan.client.driver)
    return message_defect("", "only a driver can build messages: replace `request` with `driver`");
  if (messages.hash == "none" && plan.scheme != "ed25519")
    return message_defect("/hash", "only ed25519 signs a message without a hash: name the hash");
  if (auto defect = slot_place_defect(plan, messages)) return defect;
  return cosigners_defect(plan, messages);
}

json message_terms(const SigningPlan& plan) {
  ROULETTE_ASSERT(plan.real_messages.has_value());
  const MessagePlan& messages = *plan.real_messages;
  json out{{"hash", messages.hash}};
  if (messages.slot) {
    out["slot_after_hex"] = messages.slot->after_hex;
    out["slot_encoding"] = messages.slot->encoding;
  }
  for (const std::string& text : messages.cosigner_keys) {
    if (const auto key = public_key_of(plan, text))
      out["cosigner_keys"].push_back(to_hex(key->bytes()));
  }
  return out;
}

}  // namespace roulette::chaos::workload::signing
