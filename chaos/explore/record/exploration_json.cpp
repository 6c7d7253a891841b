// explore.json, in both directions. One list of members per struct serves writing and reading.
//
// Invariant: reading accepts no path that leaves the folder. It accepts a missing or a retired key
// only in a file of an earlier version.
#include <algorithm>
#include <array>
#include <limits>
#include <set>
#include <type_traits>
#include <utility>

#include "chaos/base/text/secret_text.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/base/text/words.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/explore/record/exploration.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::explore {
namespace {

constexpr char kExplorationFormat[] = "roulette-exploration";
constexpr std::size_t kMostListItems = 20000;
constexpr double kMostTime = 1e12;
constexpr std::array kRetiredKeys{"spent",      "surveyed",           "waited_ms",
                                  "unapproved", "untried_recoveries", "untried_takeovers"};

// ---- rules ----

// In the order of RuleForm.
constexpr std::array kFormKeys{"signal", "do", "probe"};
// The targets that are written as {KEY: NAME}, and those that are one fixed word.
constexpr std::array kTargetKeys{
    std::pair{TargetKind::Part, "part"}, std::pair{TargetKind::Tap, "tap"},
    std::pair{TargetKind::Host, "host"}, std::pair{TargetKind::Procedure, "procedure"}};
constexpr std::array kTargetWords{
    std::pair{TargetKind::Sender, "sender"}, std::pair{TargetKind::Receiver, "receiver"},
    std::pair{TargetKind::Leader, "leader"}, std::pair{TargetKind::Follower, "follower"}};

json target_json(const CellTarget& target) {
  for (const auto& [kind, key] : kTargetKeys) {
    if (target.kind == kind) return {{key, target.name}};
  }
  for (const auto& [kind, word] : kTargetWords) {
    if (target.kind == kind) return word;
  }
  return target.name;
}

json rule_json(const CellRule& rule) {
  json out = rule.parameters;
  out[kFormKeys.at(static_cast<std::size_t>(rule.form))] = rule.kind;
  if (rule.target.kind != TargetKind::None) out["target"] = target_json(rule.target);
  if (!rule.among.empty()) out["among"] = rule.among;
  if (rule.other_instance) out["other_instance"] = true;
  if (const std::optional<CellTrigger>& trigger = rule.trigger) {
    out["trigger"] = {{"point", trigger->point}};
    if (!trigger->after.empty()) out["trigger"]["after"] = trigger->after;
    if (trigger->occurrence > 1) out["trigger"]["occurrence"] = trigger->occurrence;
    if (trigger->own) out["trigger"]["own"] = true;
  }
  if (const std::optional<CellRecovery>& recover = rule.recover)
    out["recover"] = {{"how", targets::recover_name(recover->how)},
                      {"after_ms", recover->after_ms}};
  if (!rule.member.empty()) out["member"] = rule.member;
  if (!rule.signal.empty()) out["signal"] = rule.signal;
  if (rule.each_member) out["each_member"] = true;
  if (rule.during_recovery) out["during_recovery"] = true;
  return out;
}

CellTarget target_in(const json& rule) {
  if (!rule.contains("target")) return {};
  const json& target = rule.at("target");
  for (const auto& [kind, key] : kTargetKeys) {
    if (target.contains(key)) return {kind, string_member(target, key)};
  }
  for (const auto& [kind, word] : kTargetWords) {
    if (target == word) return {kind};
  }
  return {TargetKind::Workload, string_member(rule, "target")};
}

std::uint32_t count_in(const json& object, const char* key) {
  return static_cast<std::uint32_t>(unsigned_member(object, key));
}

// Takes what it knows from any value. The caller checks that rule_json() gives that value back.
CellRule rule_in(const json& from) {
  CellRule out;
  for (std::size_t form = 0; form < kFormKeys.size(); ++form) {
    if (!from.contains(kFormKeys.at(form))) continue;
    out.form = static_cast<RuleForm>(form);
    out.kind = string_member(from, kFormKeys.at(form));
  }
  if (!from.is_object()) return out;
  out.target = target_in(from);
  for (const json& part : from.value("among", json::array())) {
    if (part.is_string()) out.among.push_back(part.get<std::string>());
  }
  out.other_instance = from.contains("other_instance");
  if (const auto at = from.find("trigger"); at != from.end())
    out.trigger = CellTrigger{string_member(*at, "point"), string_member(*at, "after"),
                              std::max(count_in(*at, "occurrence"), 1U), at->contains("own")};
  for (std::size_t how = 0; how < targets::kRecoverNames.size(); ++how) {
    const auto recover = from.find("recover");
    if (recover != from.end() && string_member(*recover, "how") == targets::kRecoverNames.at(how))
      out.recover =
          CellRecovery{static_cast<targets::RecoverHow>(how), count_in(*recover, "after_ms")};
  }
  for (auto item = from.begin(); item != from.end(); ++item) {
    if (item->is_number_unsigned()) out.parameters[item.key()] = count_in(from, item.key().c_str());
  }
  out.member = string_member(from, "member");
  if (out.form == RuleForm::Probe) out.signal = string_member(from, "signal");
  out.each_member = from.contains("each_member");
  out.during_recovery = from.contains("during_recovery");
  return out;
}

// ---- members ----

template <class T, class Plain>
concept MaybeConst = std::is_same_v<std::remove_const_t<T>, Plain>;

// A member that is left out if it has no value.
template <class T>
concept OptionalMember = requires(T member) {
  member.has_value();
};

void members(MaybeConst<Step> auto& step, auto& member) {
  member("point", step.point);
  member("kind", step.kind);
  member("via", step.via);
  member("senders", step.senders);
  member("receivers", step.receivers);
  member("after", step.after);
  member("occurrence", step.occurrence);
  member("irreversible", step.irreversible);
  member("at_ms", step.at_ms);
  member("errors", step.errors);
  member("client", step.client);
  member("some_operations", step.some_operations);
  member("access", step.access);
  member("carries", step.carries);
  member("follows_write", step.follows_write);
  member("own", step.own);
  member("other_senders", step.other_senders);
  member("hand_over", step.hand_over);
  member("incidental", step.incidental);
  member("no_kill", step.spared.kill);
  member("no_loss", step.spared.loss);
  member("no_pause", step.spared.pause);
  member("no_delay", step.spared.delay);
  member("no_receiver", step.spared.receiver);
  member("no_change", step.spared.change);
}

void members(MaybeConst<Observation> auto& observation, auto& member) {
  member("operations", observation.operations);
  member("operation_ms", observation.operation_ms);
  member("accepted_ms", observation.accepted_ms);
  member("steps", observation.steps);
  member("background", observation.background);
  member("longest_gap_ms", observation.longest_gap_ms);
  member("rare", observation.rare);
  member("of_status", observation.of_status);
  member("blind_spots", observation.blind_spots);
  member("not_intercepted", observation.not_intercepted);
  member("with_spare_instance", observation.with_spare_instance);
}

void members(MaybeConst<Cell> auto& cell, auto& member) {
  member("id", cell.result.id);
  member("point", cell.result.point);
  member("fault", cell.result.fault);
  member("target", cell.result.victims);
  member("sentence", cell.sentence);
  member("status", cell.result.status);
  member("reason", cell.result.reason);
  member("run", cell.result.run_folder);
  member("rule", cell.rule);
  member("fault_id", cell.result.fault_id);
  member("victims", cell.result.victim_names);
  member("took_ms", cell.result.took_ms);
  member("faults", cell.rules);
  member("changes_disk", cell.changes_disk);
  member("danger", cell.danger);
  member("cost_ms", cell.cost_ms);
  member("attempts", cell.attempts);
  member("tier", cell.tier);
  member("extends_plan", cell.extends_plan);
}

void members(MaybeConst<RunEntry> auto& run, auto& member) {
  member("folder", run.folder);
  member("purpose", run.purpose);
  member("cells", run.cells);
  member("verdict", run.verdict);
  member("summary", run.summary);
  member("started_s", run.started_s);
  member("took_s", run.took_s);
  member("cells_s", run.cells_s);
  member("copy", run.copy);
  member("failed_early", run.failed_early);
}

void members(MaybeConst<ExplorationFinding> auto& finding, auto& member) {
  member("invariant", finding.invariant);
  member("code", finding.code);
  member("text", finding.text);
  member("remedy", finding.remedy);
  member("cells", finding.cells);
  member("first_run", finding.first_run);
  member("repeated_run", finding.repeated_run);
  member("reproduction", finding.reproduction);
  member("after_s", finding.after_s);
  member("history", finding.history);
  member("mechanism", finding.mechanism);
  member("decisive_step", finding.decisive_step);
  member("also_runs", finding.also_runs);
  member("also_cells", finding.also_cells);
}

void members(MaybeConst<Exploration> auto& exploration, auto& member) {
  member("id", exploration.id);
  member("title", exploration.title);
  member("experiment_sha256", exploration.experiment_sha256);
  member("programs_sha256", exploration.programs_sha256);
  member("seed", exploration.seed);
  member("used_s", exploration.used_s);
  member("left_s", exploration.left_s);
  member("ending", exploration.ending);
  member("findings", exploration.findings);
  member("runs", exploration.runs);
  member("rows", exploration.rows);
  member("cells", exploration.cells);
  member("not_planned", exploration.not_planned);
  member("skipped", exploration.skipped);
  member("untested", exploration.untested);
  member("spared_parts", exploration.spared_parts);
  member("waivers", exploration.waivers);
  member("observation", exploration.observation);
}

template <class Enum>
std::vector<std::string> names_up_to(Enum last, const char* (*name_of)(Enum)) {
  std::vector<std::string> out;
  for (int i = 0; i <= static_cast<int>(last); ++i) out.emplace_back(name_of(static_cast<Enum>(i)));
  return out;
}

// The stored names of an enumeration, in the order of its values.
std::vector<std::string> stored_names(Purpose /*tag*/) {
  return names_up_to(Purpose::Survey, purpose_name);
}

std::vector<std::string> stored_names(Tier /*tag*/) {
  return names_up_to(Tier::Closing, tier_name);
}

std::vector<std::string> stored_names(record::CellStatus /*tag*/) {
  std::vector<std::string> out;
  for (const record::CellStatusRow& row : record::cell_statuses()) {
    out.emplace_back(row.word);
    std::ranges::replace(out.back(), ' ', '-');
  }
  return out;
}

std::vector<std::string> stored_names(StepKind /*tag*/) {
  return {"request", "answer", "before-call", "after-call"};
}

std::vector<std::string> stored_names(KillSpared /*tag*/) {
  return {"not-spared", "same-state", "repeated", "same-files", "server", "poll"};
}

std::vector<std::string> stored_names(record::Access /*tag*/) {
  std::vector<std::string> out(record::kAccessNames.begin(), record::kAccessNames.end());
  out.at(static_cast<std::size_t>(record::Access::Unknown)) = "unknown";
  return out;
}

// ---- writing ----

template <class T>
ordered_json stored(const T& value) {
  using Json = ordered_json;
  if constexpr (std::is_enum_v<T>) {
    return stored_names(value).at(static_cast<std::size_t>(value));
  } else if constexpr (std::is_arithmetic_v<T> || std::is_same_v<T, std::string>) {
    return value;
  } else if constexpr (std::is_same_v<T, CellRule>) {
    return Json::parse(json_line(rule_json(value)));
  } else if constexpr (requires { value.size(); }) {
    Json out = Json::array();
    for (const auto& item : value) out.push_back(stored(item));
    return out;
  } else {
    Json out = Json::object();
    const auto member = [&](const char* key, const auto& one) {
      if constexpr (!OptionalMember<decltype(one)>)
        out[key] = stored(one);
      else if (one)
        out[key] = stored(*one);
    };
    members(value, member);
    return out;
  }
}

// ---- reading ----

struct Defect {
  std::string where, what;
};

void require(bool holds, const std::string& where, const std::string& what) {
  if (!holds) throw Defect{where, what};
}

std::string item_at(const std::string& list, std::size_t index) {
  return list + "[" + std::to_string(index) + "]";
}

template <class T>
void load_number(const json& from, const std::string& where, T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    require(from.is_boolean(), where, "must be true or false");
  } else if constexpr (std::is_integral_v<T>) {
    constexpr auto kMost = static_cast<std::uint64_t>(std::numeric_limits<T>::max());
    require(from.is_number_unsigned() && from.get<std::uint64_t>() <= kMost, where,
            "must be a whole number from 0 to " + std::to_string(kMost));
  } else {
    require(from.is_number() && from.get<double>() >= 0 && from.get<double>() <= kMostTime, where,
            "must be a number from 0 to 1e12");
  }
  value = from.get<T>();
}

template <class T>
void load(const json& from, const std::string& where, bool is_older, T& value);

template <class T>
void load_object(const json& from, const std::string& where, bool is_older, T& value) {
  require(from.is_object(), where, "must be an object");
  const std::string prefix = where.empty() ? "" : where + ".";
  std::set<std::string> known(kRetiredKeys.begin(), kRetiredKeys.end());
  if (!is_older) known.clear();
  const auto member = [&](const char* key, auto& one) {
    known.insert(key);
    if constexpr (OptionalMember<decltype(one)>) {
      if (from.contains(key)) load(from.at(key), prefix + key, is_older, one.emplace());
    } else if (!is_older || from.contains(key)) {
      require(from.contains(key), prefix + key, "is missing");
      load(from.at(key), prefix + key, is_older, one);
    }
  };
  members(value, member);
  for (auto it = from.begin(); it != from.end(); ++it)
    if (!known.contains(it.key()))
      throw Defect{prefix + quoted_line(it.key()), "is not a known key"};
}

template <class T>
void load(const json& from, const std::string& where, bool is_older, T& value) {
  if constexpr (std::is_enum_v<T>) {
    const std::vector<std::string> names = stored_names(value);
    const auto found = std::ranges::find(names, from.is_string() ? from.get<std::string>() : "");
    require(found != names.end(), where, "must be one of " + joined(names, ", "));
    value = static_cast<T>(found - names.begin());
  } else if constexpr (std::is_arithmetic_v<T>) {
    load_number(from, where, value);
  } else if constexpr (std::is_same_v<T, std::string>) {
    require(from.is_string(), where, "must be a string");
    value = from.get<std::string>();
  } else if constexpr (std::is_same_v<T, CellRules>) {
    if (from.is_array() && from.size() <= kMostListItems) {
      for (const json& rule : from) value.push_back(rule_in(rule));
    }
    require(rules_json(value) == from, where, "must be a list of faults");
  } else if constexpr (requires { value.size(); }) {
    require(from.is_array() && from.size() <= kMostListItems, where,
            "must be a list of at most " + counted(kMostListItems, "item"));
    value.resize(from.size());
    for (std::size_t i = 0; i < from.size(); ++i)
      load(from[i], item_at(where, i), is_older, value[i]);
  } else {
    load_object(from, where, is_older, value);
  }
}

// ---- what must fit together ----

using NameSet = std::set<std::string>;

void check_path(const std::string& path, const std::string& where) {
  const auto plain = [](const std::string& name) {
    return is_word_of(name, "._-+") && name.front() != '.' && name.front() != '-';
  };
  require(!path.ends_with('/') && std::ranges::all_of(split_at(path, '/'), plain), where,
          "must be a relative path of letters, digits and ._-+ inside the exploration's folder");
}

void check_cell_ids(const std::vector<std::string>& ids, const NameSet& cells,
                    const std::string& where) {
  for (std::size_t i = 0; i < ids.size(); ++i)
    require(cells.contains(ids[i]), item_at(where, i), "is not the id of a cell");
}

void check_run_named(const std::string& folder, const NameSet& runs, const std::string& where) {
  require(folder.empty() || runs.contains(folder), where, "is not the folder of a run in `runs`");
}

// Returns the runs' folders.
NameSet check_runs(const std::vector<RunEntry>& runs, const NameSet& cells) {
  require(runs.size() <= kMostRuns, "runs", "has more than " + counted(kMostRuns, "item"));
  const NameSet verdicts{"pass", "fail", "inconclusive", "error"};
  NameSet folders;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    const std::string where = item_at("runs", i);
    check_path(runs[i].folder, where + ".folder");
    require(runs[i].folder.empty() || folders.insert(runs[i].folder).second, where + ".folder",
            "is also the folder of an earlier run");
    require(verdicts.contains(runs[i].verdict), where + ".verdict",
            "must be one of " + joined(verdicts, ", "));
    check_cell_ids(runs[i].cells, cells, where + ".cells");
    require(runs[i].copy != 0U, where + ".copy", "must be at least 1");
  }
  return folders;
}

void check_references(const Exploration& exploration) {
  const std::vector<Cell>& cells = exploration.cells;
  require(cells.size() <= kMostCells, "cells", "has more than " + counted(kMostCells, "item"));
  NameSet ids;
  for (std::size_t i = 0; i < cells.size(); ++i)
    require(!cells[i].result.id.empty() && ids.insert(cells[i].result.id).second,
            item_at("cells", i) + ".id", "is empty, or also the id of an earlier cell");
  const NameSet runs = check_runs(exploration.runs, ids);
  for (std::size_t i = 0; i < cells.size(); ++i)
    check_run_named(cells[i].result.run_folder, runs, item_at("cells", i) + ".run");
  for (std::size_t i = 0; i < exploration.findings.size(); ++i) {
    const ExplorationFinding& finding = exploration.findings[i];
    const std::string where = item_at("findings", i);
    check_cell_ids(finding.cells, ids, where + ".cells");
    check_run_named(finding.first_run, runs, where + ".first_run");
    check_run_named(finding.repeated_run, runs, where + ".repeated_run");
    check_cell_ids(finding.also_cells, ids, where + ".also_cells");
    for (const std::string& run : finding.also_runs)
      check_run_named(run, runs, where + ".also_runs");
    check_path(finding.reproduction, where + ".reproduction");
  }
}

// Earlier versions had their own lists for some of what a pass leaves out, and no tiers. They
// excused a cell that missed its second fault, if that fault had held in another cell.
void migrate(const json& from, Exploration& out) {
  constexpr std::array kUntested{
      std::pair{"unapproved", "kinds of fault NOT APPROVED: "},
      std::pair{"untried_recoveries", "some system calls not tested in the recovery of "},
      std::pair{"untried_takeovers", "a takeover not tested at "}};
  std::vector<std::string> untested;
  if (!out.untested.empty()) untested.push_back(out.untested);
  for (const auto& [key, words] : kUntested) {
    std::vector<std::string> names;
    if (from.contains(key)) load(from.at(key), key, true, names);
    if (!names.empty()) untested.push_back(words + first_points(names));
  }
  if (!out.runs.empty() && out.runs.front().copy)
    untested.emplace_back(
        "ONLY ON COPIES, where a write outside the copied folders fails unnoticed");
  out.untested = joined(untested, "; ");
  for (Cell& cell : out.cells) {
    const auto has_held_alike = [&cell](const Cell& other) {
      return other.has_held() && ends_at_provoked_call(other.rules) &&
             other.rules.back().kind == cell.rules.back().kind &&
             other.rules.back().trigger == cell.rules.back().trigger;
    };
    const bool is_excused = cell.result.status == record::CellStatus::Unreachable &&
                            ends_at_provoked_call(cell.rules) &&
                            std::ranges::any_of(out.cells, has_held_alike);
    cell.tier = is_excused ? Tier::Search : Tier::Messages;
  }
}

Exploration load_exploration(const std::string& text) {
  require(text.size() <= kMostExplorationBytes, "the file",
          "is larger than " + counted(kMostExplorationBytes, "byte"));
  auto read = parse_shallow<json>(text);
  require(read.is_object(), "the file", "is not a JSON object");
  require(string_member(read, "format") == kExplorationFormat, "format",
          std::string("must be ") + kExplorationFormat);
  const std::uint64_t version = unsigned_member(read, "version");
  require(version >= 1 && version <= kExplorationVersion, "version",
          "must be 1 to " + std::to_string(kExplorationVersion) +
              "; a newer release may have written the file");
  const std::string stated = string_member(read, "verdict");
  for (const char* key : {"format", "version", "verdict"}) read.erase(key);
  Exploration out;
  out.version = version;
  load(read, "", version < kExplorationVersion, out);
  if (version < kExplorationVersion) {
    out.older = OlderFormat{stated == "pass", json_document(ordered_json::parse(text))};
    migrate(read, out);
  }
  for (Cell& cell : out.cells) cell.victim = stored_victim(cell);
  check_references(out);
  const std::string derived = judge::verdict_name(verdict_of(out));
  require(stated == derived, "verdict", "must be " + derived + ", as the cells and runs show");
  return out;
}

}  // namespace

json rules_json(const CellRules& rules) {
  json out = json::array();
  for (const CellRule& rule : rules) out.push_back(rule_json(rule));
  return out;
}

std::string exploration_json(const Exploration& exploration) {
  if (exploration.older) return exploration.older->text;
  ordered_json out{{"format", kExplorationFormat},
                   {"version", exploration.version},
                   {"verdict", judge::verdict_name(verdict_of(exploration))}};
  out.update(stored(exploration));
  return json_document(out);
}

Result<Exploration> parse_exploration(const std::string& text, const std::string& name) {
  try {
    return load_exploration(text);
  } catch (const Defect& defect) {
    return Error{ErrorKind::Corrupt, name + ": " + defect.where + " " + defect.what};
  }
}

}  // namespace roulette::chaos::explore
