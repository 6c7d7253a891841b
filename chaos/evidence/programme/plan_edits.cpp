// See plan_edits.h.
#include "chaos/evidence/programme/plan_edits.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>

#include "chaos/base/text/masks.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/base/text/words.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/subject_plan.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::programme {
namespace {

using experiment::KeyRule;
using experiment::RetestKeys;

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

std::string part_key_pointer(const std::string& key) {
  return "/" + joined(split_at(key, '.'), "/");
}

struct PartInBoth {
  std::string name;
  json found, retest;

  // Of a number whose default is 1: "pods.victims".
  [[nodiscard]] bool has_fewer(const std::string& key) const {
    const auto count = [&key](const json& part) {
      const json value = plan_value(part, part_key_pointer(key));
      return value.is_number() ? value.get<double>() : 1.0;
    };
    return count(retest) < count(found);
  }
};

// The digits that name the key of its masks; empty if it has none.
std::string mask_key_of(const json& value) {
  const std::string text = json_line(value), cut = with_masks_cut(text);
  const auto digits = std::ranges::mismatch(text, cut).in1;
  return std::string(digits, text.end()).substr(0, kMaskKeyDigits);
}

// Masks of different keys, or a mask and a value, may stand for the same text.
bool is_shown_to_differ(const json& was, const json& now) {
  return was != now && (was.is_null() || now.is_null() || mask_key_of(was) == mask_key_of(now));
}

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

// Of the keys that no plug-in owns, and of the requests and drivers that all of them share.
constexpr experiment::KeysOfRule kCommonKeyRules[] = {
    {KeyRule::Same, "expect require"},
    {KeyRule::AtMost,
     "parts.*.start_within_s parts.*.ready.timeout_ms *.request.timeout_ms *.driver.timeout_ms"},
    {KeyRule::AtLeast, "round_trip_ms blast_radius.*"},
    {KeyRule::Switch, "*.request.idempotent *.driver.idempotent *.driver.status"},
    {KeyRule::Fixed, "steady-state-hypothesis"},
    {KeyRule::Present,
     "parts.*.ready parts.*.ready.http parts.*.ready.command parts.*.ready.body "
     "parts.*.ready.contains parts.*.data"},
    // Without them, an exploration has no fault of the leader, or leaves out a part that can lead.
    {KeyRule::Present, "leader leader.probes.*"},
    {KeyRule::InBoth, "parts.* taps.*"},
    // Another port can be open while the part is down.
    {KeyRule::Unclear, "parts.*.ready.tcp"},
    // It chooses the connection that a fault breaks, and the process that is its `receiver`.
    {KeyRule::Target, "taps.*.to"},
    // Another source can name a follower.
    {KeyRule::Unclear, "leader.url leader.urls leader.headers leader.probes.*.http"},
    {KeyRule::KeepsId, "*.request.url *.request.headers *.request.body"},
    // These are compared as an objective, as the software, and as a change of the system.
    {KeyRule::Free,
     "parts.*.returns_within_ms parts.*.version parts.*.before_start parts.*.after_start"},
    // The order of the first start precedes every fault, and a kill without consent is refused.
    {KeyRule::Free, "parts.*.after parts.*.disposable"},
    // These say how to reach the system, and choose no victim.
    {KeyRule::Free,
     "via taps.*.listen *.request.method *.request.tls *.request.http2 "
     "*.request.unix_socket *.request.redirects *.driver.start_within_s parts.*.ready.tls "
     "leader.tls leader.probes.*.tls"}};

bool row_matches(const experiment::KeysOfRule& row, const std::vector<std::string>& path) {
  const auto fits = [](const std::string& wanted, const std::string& name) {
    return wanted == "*" || wanted == name;
  };
  return std::ranges::any_of(split_at(row.keys, ' '), [&](const std::string& key) {
    return std::ranges::equal(split_at(key, '.'), path, fits);
  });
}

// That list of all plug-ins. It is sorted, so that their order has no effect on a message.
std::vector<std::string> registered_part_keys(std::vector<std::string> RetestKeys::*list) {
  std::set<std::string> out;
  for (const auto& [name, keys] : experiment::registry().all<RetestKeys>())
    out.insert((keys->*list).begin(), (keys->*list).end());
  return {out.begin(), out.end()};
}

// Whether a plug-in has it compared by lightened_key(), not_kept() or reconfigured_keys().
bool is_compared_part_key(const std::vector<std::string>& path) {
  for (const auto list :
       {&RetestKeys::victim_counts, &RetestKeys::instance_counts, &RetestKeys::program_keys,
        &RetestKeys::restart_program_keys, &RetestKeys::fault_program_keys}) {
    for (const std::string& key : registered_part_keys(list)) {
      const std::string pattern = "parts.*." + key;
      if (row_matches({KeyRule::Free, pattern.c_str()}, path)) return true;
    }
  }
  return false;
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
    case KeyRule::Target:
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
  const std::size_t known = out.unclear.size();
  std::set<std::string> names;
  if (is_map(was) && is_map(now)) {
    for (const auto& [name, value] : was.items()) names.emplace(name);
    for (const auto& [name, value] : now.items()) names.emplace(name);
  } else {
    out.unclear.push_back(joined(path, "."));
  }
  for (const std::string& name : names) {
    std::vector<std::string> inner = path;
    inner.push_back(name);
    compare_setting(inner, setting_in(was, name), setting_in(now, name), out);
  }
  if (rule == KeyRule::Target && out.unclear.size() > known) out.has_other_target = true;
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

KeyRule rule_of_key(const std::vector<std::string>& path) {
  std::vector<experiment::KeysOfRule> rows(std::begin(kCommonKeyRules), std::end(kCommonKeyRules));
  for (const auto& [name, keys] : experiment::registry().all<RetestKeys>())
    rows.insert(rows.end(), keys->rules.begin(), keys->rules.end());
  std::set<KeyRule> matching;
  for (const experiment::KeysOfRule& row : rows) {
    if (row_matches(row, path)) matching.insert(row.rule);
  }
  if (is_compared_part_key(path)) matching.insert(KeyRule::Free);
  return matching.empty() ? KeyRule::Unclear : *matching.begin();
}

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
    for (const std::string& key : registered_part_keys(&RetestKeys::victim_counts)) {
      if (part.has_fewer(key)) return "parts." + part.name + "." + key;
    }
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
    for (const std::string& key : registered_part_keys(&RetestKeys::instance_counts)) {
      if (part.has_fewer(key)) keys.push_back("parts." + part.name + "." + key);
    }
  }
  names.insert(names.end(), keys.begin(), keys.end());
  return names;
}

std::vector<std::string> reconfigured_keys(const EvidenceRun& found, const EvidenceRun& retest) {
  std::vector<std::string> out;
  const json was = plan_object(found.setup), now = plan_object(retest.setup);
  for (const auto& [key, kind] : experiment::registry().all<experiment::SubjectKind>()) {
    if (plan_value(was, "/" + key) != plan_value(now, "/" + key)) out.push_back(key);
  }
  for (const PartInBoth& part : parts_in_both(found, retest)) {
    std::vector<std::string> keys = registered_part_keys(&RetestKeys::program_keys);
    for (const char* key : {"before_start", "after_start"}) keys.emplace_back(key);
    // A program that a run never started had no share in its failure, or in its pass.
    if (found.restarted_parts.contains(part.name) && retest.restarted_parts.contains(part.name))
      std::ranges::move(registered_part_keys(&RetestKeys::restart_program_keys),
                        std::back_inserter(keys));
    for (const std::string& key : registered_part_keys(&RetestKeys::fault_program_keys)) {
      if (found.fault_victims.contains({key, part.name}) &&
          retest.fault_victims.contains({key, part.name}))
        keys.push_back(key);
    }
    for (const std::string& key : keys) {
      const std::string pointer = part_key_pointer(key);
      if (is_shown_to_differ(plan_value(part.found, pointer), plan_value(part.retest, pointer)))
        out.push_back("parts." + part.name + "." + key);
    }
  }
  return out;
}

std::vector<std::string> parts_with_edited_probe(const EvidenceRun& found,
                                                 const EvidenceRun& retest) {
  // The parts under `via` resolve the name in a URL.
  const bool has_other_route =
      plan_value(settings_tree(found), "/via") != plan_value(settings_tree(retest), "/via");
  std::vector<std::string> out;
  for (const PartInBoth& part : parts_in_both(found, retest)) {
    const auto differs = [&part](const char* pointer) {
      return plan_value(part.found, pointer) != plan_value(part.retest, pointer);
    };
    const bool has_url = !plan_value(part.retest, "/version/http").is_null();
    if (differs("/version/http") || differs("/version/command") || differs("/version/field") ||
        (has_url && has_other_route))
      out.push_back(part.name);
  }
  return out;
}

}  // namespace roulette::chaos::evidence::programme
