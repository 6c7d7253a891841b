// See plan_edits.h.
#include "chaos/evidence/programme/plan_edits.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>

#include "chaos/base/text/shallow_json.h"
#include "chaos/base/text/words.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::programme {
namespace {

json plan_object(const std::string& text) {
  const json parsed = parse_shallow<json>(text);
  return parsed.is_object() ? parsed : json::object();
}

// Null if it has none.
json plan_value(const json& tree, const std::string& pointer) {
  const json::json_pointer at(pointer);
  return tree.contains(at) ? tree.at(at) : json();
}

// Only a number can be more.
bool is_same_or_more(const json& value, const json& least) {
  return value == least ||
         (value.is_number() && least.is_number() && value.get<double>() > least.get<double>());
}

struct PartInBoth {
  std::string name;
  json found, retest;

  // Of a number whose default is 1.
  [[nodiscard]] bool has_fewer(const char* pointer) const {
    const auto count = [pointer](const json& part) {
      const json value = plan_value(part, pointer);
      return value.is_number() ? value.get<double>() : 1.0;
    };
    return count(retest) < count(found);
  }
};

std::vector<PartInBoth> parts_in_both(const EvidenceRun& found, const EvidenceRun& retest) {
  const json was = plan_value(plan_object(found.setup), "/parts");
  const json now = plan_value(plan_object(retest.setup), "/parts");
  std::vector<PartInBoth> out;
  for (const auto& [name, part] : was.items()) {
    if (now.contains(name)) out.push_back({name, part, now.at(name)});
  }
  return out;
}

double seconds_with_faults(const json& load) {
  const json all = plan_value(load, "/duration_s"), baseline = plan_value(load, "/undisturbed_s");
  return all.is_number() && baseline.is_number() ? all.get<double>() - baseline.get<double>() : 0;
}

// Which edits of a key leave the test as hard as it was. No default is known here, so a number
// that only one of the files states counts as milder.
enum class KeyRule : std::uint8_t {
  Same,     // none
  AtMost,   // a lower number
  AtLeast,  // a higher number
  Subset,   // a list without a new entry
  Switch,   // turning it on
  Fixed,    // adding it
  Present,  // adding it. Removing it is milder, and other edits are as for Unclear
  InBoth,   // adding or removing it, which not_kept() weighs. Other edits are as for Unclear
  KeepsId,  // any that keeps the placeholder without which an order is not retried
  Unclear,  // none is known to. A map is compared key by key
  Free,     // any
};

// The first match counts, and `*` is any one name. A key without a match is Unclear, so a new key
// or a plug-in's cannot close a finding unnoticed.
struct KeysOfRule {
  KeyRule rule;
  const char* keys;
};
constexpr KeysOfRule kKeyRules[] = {
    {KeyRule::Same,
     "expect require payment.min_amount payment.max_amount payment.customers.fee.up_to"},
    {KeyRule::AtMost,
     "payment.customers.settles_within_s procedures.*.timeout_ms procedures.*.attempts "
     "procedures.*.retry_after_ms parts.*.start_within_s parts.*.ready.timeout_ms "
     "*.request.timeout_ms *.driver.timeout_ms"},
    // A `success_percent` replaces the comparison with the baseline, so adding one can be milder.
    {KeyRule::AtLeast,
     "payment.success_percent signing.objectives.success_percent signing.least_commitments "
     "round_trip_ms cluster.round_trip_ms blast_radius.*"},
    {KeyRule::Subset,
     "payment.wallet.destinations compose.ignore compose.without kubernetes.ignore"},
    {KeyRule::Switch,
     "signing.conflicting_slots signing.form.low_s payment.customers.balance.available "
     "*.request.idempotent *.driver.idempotent *.driver.status procedures.*.repeatable "
     "parts.*.service.health_check"},
    {KeyRule::Fixed, "steady-state-hypothesis signing.form.recovery_id procedures.*.removes"},
    {KeyRule::Present,
     "payment.status payment.status.failed payment.wallet payment.customers "
     "payment.customers.balance.held signing.form signing.real_messages "
     "signing.real_messages.cosigner_keys procedures.* procedures.*.check parts.*.ready "
     "parts.*.ready.http parts.*.ready.command parts.*.ready.body parts.*.ready.contains "
     "parts.*.data parts.*.upgrade"},
    {KeyRule::InBoth, "parts.* taps.*"},
    {KeyRule::KeepsId, "*.request.url *.request.headers *.request.body"},
    {KeyRule::Unclear,
     "payment.status.paid parts.*.service parts.*.pods parts.*.pods.own_grace_period"},
    // These are compared as objectives, or by the other functions of this file.
    {KeyRule::Free,
     "payment.paid_within_s payment.wait_for_open_s payment.max_fee payment.max_fee_sat "
     "payment.fee_from_amount payment.fee_from_amount_sat chain.confirmations chain.hold_blocks_s "
     "signing.objectives.outage_ms signing.objectives.p99_ms signing.scheme signing.protocol "
     "signing.quorum.threshold cluster.* parts.*.* parts.*.service.* parts.*.pods.* "
     "parts.*.upgrade.*"},
    // These say where the system is, and which of its test data to use.
    {KeyRule::Free,
     "hosts via leader compose.* kubernetes.* taps.*.listen taps.*.to chain.rpc chain.cookie "
     "chain.tls chain.node chain.fund *.request.method *.request.tls *.request.http2 "
     "*.request.unix_socket *.request.redirects *.driver.start_within_s payment.status.* "
     "payment.wallet.range payment.customers.ids payment.customers.create.request "
     "payment.customers.balance.request signing.test_key signing.first_slot parts.*.ready.tcp "
     "parts.*.ready.tls"}};

KeyRule rule_of_key(const std::vector<std::string>& path) {
  const auto fits = [](const std::string& wanted, const std::string& name) {
    return wanted == "*" || wanted == name;
  };
  for (const KeysOfRule& row : kKeyRules) {
    for (const std::string& key : split_at(row.keys, ' ')) {
      if (std::ranges::equal(split_at(key, '.'), path, fits)) return row.rule;
    }
  }
  return KeyRule::Unclear;
}

bool has_new_entry(const json& was, const json& now) {
  for (const json& entry : now) {
    if (std::find(was.begin(), was.end(), entry) == was.end()) return true;
  }
  return false;
}

bool has_id_placeholder(const json& value) {
  return json_line(value).find("{id}") != std::string::npos;
}

// Of two different values; null is a missing key. Nothing if the rule does not decide.
std::optional<bool> is_milder_edit(KeyRule rule, const json& was, const json& now) {
  switch (rule) {
    case KeyRule::Same:
      return true;
    case KeyRule::AtMost:
      return !is_same_or_more(was, now);
    case KeyRule::AtLeast:
      return !is_same_or_more(now, was);
    case KeyRule::Subset:
      return has_new_entry(was, now);
    case KeyRule::Switch:
      return now != json(true) && was != json(false);
    case KeyRule::Fixed:
      return !was.is_null();
    case KeyRule::Present:
      if (was.is_null() || now.is_null()) return now.is_null();
      break;
    case KeyRule::InBoth:
      if (was.is_null() || now.is_null()) return false;
      break;
    case KeyRule::KeepsId:
      if (has_id_placeholder(now) || !has_id_placeholder(was)) return false;
      break;
    case KeyRule::Unclear:
      break;
    case KeyRule::Free:
      return false;
  }
  return std::nullopt;
}

// Null if the map lacks it, or has an empty list there.
json setting_in(const json& map, const std::string& name) {
  if (!map.contains(name) || map.at(name) == json::array()) return json();
  return map.at(name);
}

void compare_setting(const std::vector<std::string>& path, const json& was, const json& now,
                     SettingEdits& out) {
  if (was == now) return;
  const KeyRule rule = rule_of_key(path);
  if (const std::optional<bool> milder = is_milder_edit(rule, was, now); milder.has_value()) {
    if (*milder) out.milder.push_back(joined(path, "."));
    return;
  }
  const auto is_map = [](const json& value) { return value.is_object() || value.is_null(); };
  if (!is_map(was) || !is_map(now)) return out.unclear.push_back(joined(path, "."));
  std::set<std::string> names;
  for (const auto& [name, value] : was.items()) names.emplace(name);
  for (const auto& [name, value] : now.items()) names.emplace(name);
  for (const std::string& name : names) {
    std::vector<std::string> inner = path;
    inner.push_back(name);
    compare_setting(inner, setting_in(was, name), setting_in(now, name), out);
  }
}

json settings_tree(const EvidenceRun& run) {
  json out = plan_object(run.setup);
  for (const auto& [key, text] : run.settings) {
    const std::size_t dot = key.find('.');
    json& section = out[key.substr(0, dot)];
    if (dot == std::string::npos)
      section = parse_shallow<json>(text);
    else
      section[key.substr(dot + 1)] = parse_shallow<json>(text);
  }
  return out;
}

}  // namespace

SettingEdits setting_edits(const EvidenceRun& found, const EvidenceRun& retest) {
  SettingEdits out;
  compare_setting({}, settings_tree(found), settings_tree(retest), out);
  return out;
}

std::string lightened_key(const EvidenceRun& found, const EvidenceRun& retest) {
  const json was = plan_object(found.plan.workload), now = plan_object(retest.plan.workload);
  for (const std::string key : {"clients", "rate_per_s", "duration_s", "duplicate_share",
                                "conflict_share", "idempotency"}) {
    if (!is_same_or_more(plan_value(now, "/" + key), plan_value(was, "/" + key)))
      return "workload." + key;
  }
  const bool had_clients = plan_value(was, "/clients") != json(0);
  if (had_clients && !is_same_or_more(plan_value(was, "/think_ms"), plan_value(now, "/think_ms")))
    return "workload.think_ms";
  if (seconds_with_faults(now) < seconds_with_faults(was)) return "workload.undisturbed_s";
  if (!is_same_or_more(plan_value(was, "/amounts/0"), plan_value(now, "/amounts/0")))
    return "workload.min_amount_sat";
  if (!is_same_or_more(plan_value(now, "/amounts/1"), plan_value(was, "/amounts/1")))
    return "workload.max_amount_sat";
  for (const PartInBoth& part : parts_in_both(found, retest)) {
    if (part.has_fewer("/pods/victims")) return "parts." + part.name + ".pods.victims";
  }
  return "";
}

std::vector<std::string> not_kept(const EvidenceRun& found, const EvidenceRun& retest) {
  const json was = plan_object(found.plan.subject), now = plan_object(retest.plan.subject);
  std::vector<std::string> names, keys;
  for (const auto& [key, value] : was.items()) {
    const json kept = plan_value(now, "/" + key);
    if (value.is_array()) {
      for (const json& name : value) {
        if (std::find(kept.begin(), kept.end(), name) == kept.end()) names.push_back(name.text());
      }
    } else if (!is_same_or_more(kept, value)) {
      keys.push_back(key);
    }
  }
  for (const PartInBoth& part : parts_in_both(found, retest)) {
    if (part.has_fewer("/service/replicas"))
      keys.push_back("parts." + part.name + ".service.replicas");
  }
  names.insert(names.end(), keys.begin(), keys.end());
  return names;
}

std::vector<std::string> reconfigured_keys(const EvidenceRun& found, const EvidenceRun& retest) {
  std::vector<std::string> out;
  if (plan_value(plan_object(found.setup), "/cluster") !=
      plan_value(plan_object(retest.setup), "/cluster"))
    out.emplace_back("cluster");
  const bool has_upgraded = found.verdict.strength.faults.contains("upgrade");
  for (const PartInBoth& part : parts_in_both(found, retest)) {
    for (const std::string key :
         {"command", "executable", "start", "before_start", "after_start", "upgrade"}) {
      if (key == "upgrade" && !has_upgraded) continue;  // that build had no share in the failure
      if (plan_value(part.found, "/" + key) != plan_value(part.retest, "/" + key))
        out.push_back("parts." + part.name + "." + key);
    }
  }
  return out;
}

}  // namespace roulette::chaos::evidence::programme
