// Experiment files: YAML -> schema -> values -> sense. See experiment.h.
#include "chaos/experiment/experiment.h"

#include <algorithm>

#include "chaos/experiment/network_rules.h"
#include "chaos/experiment/read_key.h"
#include "chaos/experiment/run_rules.h"
#include "chaos/experiment/schema.h"
#include "chaos/experiment/subject_plan.h"
#include "chaos/experiment/variables.h"
#include "chaos/experiment/yaml_input.h"
#include "chaos/fault/fault_kind.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

namespace {

constexpr char kExtension[] = "/extensions/0";

// Everything needed to say "file:line: what".
struct Source {
  const std::string& name;
  const LineMap& lines;

  [[nodiscard]] int line(const std::string& pointer) const {
    return line_of_pointer(lines, pointer);
  }
  [[nodiscard]] Error error(const std::string& pointer, const std::string& what) const {
    return error_at(name, line(pointer), what);
  }
};

Trigger read_trigger(const json& object) {
  if (object.contains("point") || object.contains("round")) {  // see read_system_target()
    PointTrigger trigger;
    read_key(object, "point", trigger.point);
    read_key(object, "occurrence", trigger.occurrence);
    read_key(object, "after", trigger.after);
    read_key(object, "own", trigger.own);
    return trigger;
  }
  if (object.contains("at_ms")) return AtTrigger{object.at("at_ms").get<std::uint32_t>()};
  if (object.contains("every_ms")) {
    EveryTrigger trigger;
    read_key(object, "every_ms", trigger.every_ms);
    read_key(object, "jitter_ms", trigger.jitter_ms);
    return trigger;
  }
  RouletteTrigger trigger;
  const json& roulette = object.at("roulette");
  read_key(roulette, "points", trigger.points);
  read_key(roulette, "every_ms", trigger.every_ms);
  read_key(roulette, "jitter_ms", trigger.jitter_ms);
  return trigger;
}

FaultRule read_fault(const json& object) {
  FaultRule rule;
  // Only a fault of a sequence can be without one. It is injected when its turn comes.
  rule.trigger = object.contains("trigger") ? read_trigger(object.at("trigger")) : AtTrigger{};
  read_key(object, "during_recovery", rule.during_recovery);
  if (const std::string name = object.value("do", object.value("signal", "")); !name.empty())
    rule.fault = fault::Fault(name);  // the schemas admit only names of the table
  // Those of any kind, so that one which this kind does not have is refused.
  for (const auto& kind : fault::fault_table()) {
    for (const fault::FaultParameter& parameter : kind->parameters) {
      if (object.contains(parameter.name))
        rule.fault.parameters[parameter.name] = object.at(parameter.name).get<std::uint32_t>();
    }
  }
  rule.recover.how = rule.fault->recoveries.front();
  if (object.contains("recover")) {
    const json& recover = object.at("recover");
    const std::string name = recover.value("how", targets::recover_name(rule.recover.how));
    const auto how = std::ranges::find(targets::kRecoverNames, name);
    rule.recover.how = static_cast<targets::RecoverHow>(how - targets::kRecoverNames.begin());
    read_key(recover, "after_ms", rule.recover.after_ms);
    rule.gives_delay = recover.contains("after_ms");
  }
  read_key(object, "over_budget", rule.over_budget);
  read_key(object, "other_instance", rule.other_instance);
  return rule;
}

void read_workload(const json& object, WorkloadPlan& plan) {
  read_key(object, "clients", plan.clients);
  read_key(object, "rate_per_s", plan.rate_per_s);
  read_key(object, "duration_s", plan.duration_s);
  read_key(object, "undisturbed_s", plan.undisturbed_s);
  read_key(object, "duplicate_share", plan.duplicate_share);
  read_key(object, "conflict_share", plan.conflict_share);
  read_key(object, "min_amount_sat", plan.min_amount_sat);
  read_key(object, "max_amount_sat", plan.max_amount_sat);
  read_key(object, "think_ms", plan.think_ms);
  if (const auto found = object.find("idempotency"); found != object.end())
    plan.idempotency = found->get<std::string>() != "off";
}

void read_extension(const json& object, const SubjectKind& subject, Experiment& out) {
  read_key(object, "seed", out.seed);
  if (const auto found = object.find("sequence"); found != object.end()) {
    read_key(*found, "wait_ms", out.sequence.emplace().wait_ms);
    read_key(*found, "optional", out.sequence->optional);
    read_key(*found, "survey", out.sequence->survey);
    read_key(*found, "closing", out.sequence->closing);
  }
  if (const auto found = object.find("faults"); found != object.end()) {
    for (const json& fault : *found) out.faults.push_back(read_fault(fault));
  }
  subject.read(object, out);
  read_workload(object.at("workload"), out.workload);
  if (const auto found = object.find("stop"); found != object.end()) {
    for (const json& rule : *found) {
      if (!rule.contains("metric")) continue;  // run_rules.h
      out.stop.push_back({rule.at("metric").get<std::string>(), rule.at("above").get<double>(),
                          rule.at("for_ms").get<std::uint32_t>()});
    }
  }
  if (const auto found = object.find("floor"); found != object.end()) {
    read_key(*found, "settled", out.floor.settled);
    read_key(*found, "kills", out.floor.kills);
    read_key(*found, "points", out.floor.points);
  }
  std::string expect = expectation_name(Expectation::Progress);
  read_key(object, "expect", expect);
  for (const auto known : {Expectation::Refusal, Expectation::Duplicate})
    if (expect == expectation_name(known)) out.expect = known;
}

void read_steady_state(const json& document, Experiment& out) {
  const auto found = document.find("steady-state-hypothesis");
  if (found == document.end()) return;
  for (const json& probe : found->at("probes")) {
    out.steady_state.push_back(
        {probe.at("name").get<std::string>(), probe.at("provider").at("metric").get<std::string>(),
         probe.at("tolerance").at(0).get<double>(), probe.at("tolerance").at(1).get<double>()});
  }
}

}  // namespace

const char* expectation_name(Expectation expectation) {
  switch (expectation) {
    case Expectation::Progress: return "progress";
    case Expectation::Refusal: return "refusal";
    case Expectation::Duplicate: return "duplicate";
  }
  return "progress";
}

std::uint32_t most_down(const Experiment& experiment, const std::string& group) {
  for (const auto& [name, count] : experiment.blast_radius) {
    if (group == name) return count;
  }
  return 1;
}

Result<Experiment> parse_experiment(const std::string& written, const std::string& name,
                                    const Variables& variables) {
  const Result<std::string> filled = write_out_variables(written, name, variables);
  if (!filled) return filled.error();
  YamlDocument read;
  Result<LineMap> lines = parse_yaml(*filled, name, read.tree);
  if (!lines) return lines.error();
  read.lines = std::move(lines).value();
  return read_experiment(read, *filled, name);
}

Result<Experiment> read_experiment(const YamlDocument& read, const std::string& text,
                                   const std::string& name) {
  const json& document = read.tree;
  const Source source{name, read.lines};
  if (const auto violation = check_experiment_schema(document)) {
    return source.error(violation->pointer, violation->what);
  }
  const json& extension = document.at(json::json_pointer(kExtension));
  const auto refuse = [&](const PlanDefect& defect) {
    return source.error(kExtension + defect.pointer, defect.what);
  };
  if (const auto defect = run_rules_defect(extension)) return refuse(*defect);
  const SubjectKind& subject = subject_kind_of(document);
  if (subject.keys_defect != nullptr) {
    if (const auto defect = subject.keys_defect(extension)) return refuse(*defect);
  }
  Experiment out;
  out.path = name;
  out.text = text;
  out.lines = read.lines;
  out.title = document.at("title").get<std::string>();
  out.description = document.at("description").get<std::string>();
  read_key(document, "tags", out.tags);
  read_steady_state(document, out);
  read_extension(extension, subject, out);
  for (std::size_t i = 0; i < out.faults.size(); ++i) {
    out.faults[i].line = source.line(std::string(kExtension) + "/faults/" + std::to_string(i));
  }
  if (const auto defect = network_defect(extension, out)) return refuse(*defect);
  if (const auto defect = subject_of(out).defect(out)) return refuse(*defect);
  return out;
}

Result<Experiment> load_experiment(const std::string& path, const Variables& variables) {
  const Result<std::string> text = read_input_file(path);
  return text ? parse_experiment(*text, path, variables) : text.error();
}

}  // namespace roulette::chaos::experiment
