// Experiment files: YAML -> schema -> values -> sense. See experiment.h.
#include "chaos/experiment/experiment.h"

#include <algorithm>
#include <fstream>
#include <sstream>

#include <nlohmann/json.hpp>

#include "chaos/experiment/cluster_shape.h"
#include "chaos/experiment/fault_rules.h"
#include "chaos/experiment/network_rules.h"
#include "chaos/experiment/read_key.h"
#include "chaos/experiment/run_rules.h"
#include "chaos/experiment/schema.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/system_sense.h"
#include "chaos/experiment/variables.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/fault/fault_kind.h"
#include "common/crypto/schemes.h"
#include "common/runtime/kill_point_table.h"

namespace roulette::chaos::experiment {

namespace {

using nlohmann::json;

constexpr char kExtension[] = "/extensions/0";

// Everything needed to say "file:line: what".
struct Source {
  const std::string& name;
  const LineMap& lines;

  // The line of the value at `pointer`, or of the nearest enclosing one that has a line.
  [[nodiscard]] int line(std::string pointer) const {
    while (true) {
      const auto found = lines.find(pointer);
      if (found != lines.end()) return found->second;
      const auto slash = pointer.rfind('/');
      if (slash == std::string::npos) return 1;
      pointer.resize(slash);
    }
  }
  [[nodiscard]] Error error(const std::string& pointer, const std::string& what) const {
    return error_at(name, line(pointer), what);
  }
};

Role role_of(const std::string& name) {
  for (const Role role :
       {Role::Signer, Role::Coordinator, Role::Ledger, Role::Etcd, Role::Bitcoind}) {
    if (name == role_name(role)) return role;
  }
  return Role::Tool;  // the schema admits only the five
}

Target read_target(const json& object) {
  Target target;
  target.role = role_of(object.value("role", ""));
  read_key(object, "value", target.value);
  read_key(object, "index", target.index);
  std::string mode = "one";
  read_key(object, "mode", mode);
  if (mode == "all") target.mode = TargetMode::All;
  if (mode == "fixed") target.mode = TargetMode::Fixed;
  if (mode == "fixed-percent") target.mode = TargetMode::FixedPercent;
  if (mode == "random-max-percent") target.mode = TargetMode::RandomMaxPercent;
  return target;
}

Trigger read_trigger(const json& object) {
  if (object.contains("point")) {
    PointTrigger trigger;
    read_key(object, "point", trigger.point);
    read_key(object, "occurrence", trigger.occurrence);
    read_key(object, "after", trigger.after);
    if (object.contains("process")) {
      const std::string name = object.at("process").get<std::string>();
      const auto dash = name.rfind('-');
      const int index = std::min(std::stoi(name.substr(dash + 1, 5)), 65535);
      trigger.process =
          ProcessName{role_of(name.substr(0, dash)), static_cast<std::uint16_t>(index)};
    }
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

// An interactive scheme commits to its nonces in round 1, so the points of nonces name that round.
void move_nonce_points(Trigger& trigger, const std::string& scheme) {
  const crypto::SchemeKind* kind = crypto::scheme_by_name(scheme);
  if (kind == nullptr || !kind->facts().interactive) return;
  const auto move = [](std::string& point) {
    for (const std::string_view subject : runtime::kNonceSubjects) {
      const std::size_t at = point.find(subject);
      if (at != std::string::npos) point.replace(at, subject.size(), "round1");
    }
  };
  if (auto* one = std::get_if<PointTrigger>(&trigger)) move(one->point);
  if (auto* drawn = std::get_if<RouletteTrigger>(&trigger))
    std::ranges::for_each(drawn->points, move);
}

FaultRule read_fault(const json& object, const SystemPlan* system) {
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
  if (system != nullptr)
    read_system_target(object, *system, rule);
  else
    rule.target = read_target(object.at("target"));
  return rule;
}

void read_cluster(const json& object, ClusterPlan& plan) {
  read_key(object, "scheme", plan.scheme);
  read_key(object, "keys", plan.keys);
  read_key(object, "vault", plan.vault);
  read_key(object, "client_signatures", plan.client_signatures);
  std::optional<std::uint16_t> signers, threshold;
  if (object.contains("signers")) signers = object.at("signers").get<std::uint16_t>();
  if (object.contains("threshold")) threshold = object.at("threshold").get<std::uint16_t>();
  set_shape(plan, signers, threshold);
  read_key(object, "log", plan.log);
  set_log(plan);
  read_key(object, "coordinators", plan.coordinators);
  read_key(object, "ledgers", plan.ledgers);
  read_key(object, "etcd", plan.etcd);
  read_key(object, "chain", plan.chain);
  read_key(object, "nodes", plan.nodes);
  read_key(object, "block_interval_ms", plan.block_interval_ms);
  read_key(object, "snapshot_interval", plan.snapshot_interval);
  read_key(object, "token_patience_ms", plan.token_patience_ms);
  plan.sites = read_sites(object, &plan);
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

// Whomever the rule names, or may draw.
void watch_for_power_loss(const FaultRule& rule, ClusterPlan& plan) {
  if (!rule.fault->watches_writes) return;
  const Target& target = rule.target;
  plan.lose_power.insert(target.processes.begin(), target.processes.end());
  for (const std::uint16_t index : target.index) plan.lose_power.insert({target.role, index});
  for (std::uint16_t i = 0; target.index.empty() && i < instances_of(plan, target.role); ++i)
    plan.lose_power.insert({target.role, i});
}

// What must hold before `system` and its faults can be read. The pointer starts at the extension.
std::optional<PlanDefect> system_keys_defect(const json& extension) {
  if (!extension.contains("system")) return std::nullopt;
  if (auto defect = workload_keys_defect(extension)) return defect;
  const SystemPlan system = read_system(extension.at("system"));
  const json faults = extension.value("faults", json::array());
  for (std::size_t i = 0; i < faults.size(); ++i) {
    if (const auto defect = fault_keys_defect(faults[i], system, extension.contains("sequence")))
      return PlanDefect{"/faults/" + std::to_string(i) + defect->pointer, defect->what};
  }
  return std::nullopt;
}

void read_extension(const json& object, Experiment& out) {
  read_key(object, "seed", out.seed);
  std::shared_ptr<SystemPlan> system;
  if (object.contains("system")) {
    out.system = system = std::make_shared<SystemPlan>(read_system(object.at("system")));
    out.cluster.client_signatures = false;
    out.workload.duplicate_share = out.workload.conflict_share = 0;
    system->workload->set_load_defaults(out.workload);
    read_key(object.value("blast_radius", json::object()), "signers", system->most_members_down);
    read_key(object.value("blast_radius", json::object()), "pods", system->most_pods_down);
    read_key(object, "observe", system->observed);
  } else {
    read_cluster(object.at("cluster"), out.cluster);
  }
  if (const auto found = object.find("sequence"); found != object.end()) {
    read_key(*found, "wait_ms", out.sequence.emplace().wait_ms);
    read_key(*found, "optional", out.sequence->optional);
    if (system) system->sequence = SequenceTerms{out.sequence->optional, {}};
  }
  read_workload(object.at("workload"), out.workload);
  // What must survive by default: signers n-t, coordinators all but one, ledger and etcd
  // a minority.
  const ClusterPlan& c = out.cluster;
  out.blast_radius[Role::Signer] = static_cast<std::uint32_t>(std::max(0, c.signers - c.threshold));
  out.blast_radius[Role::Coordinator] = c.coordinators - 1u;
  out.blast_radius[Role::Ledger] = (c.ledgers - 1u) / 2;
  out.blast_radius[Role::Etcd] = c.etcd == 0 ? 0 : (c.etcd - 1u) / 2;
  out.blast_radius[Role::Bitcoind] = 1;
  if (const auto found = object.find("blast_radius"); found != object.end()) {
    read_key(*found, "signers", out.blast_radius[Role::Signer]);
    read_key(*found, "coordinators", out.blast_radius[Role::Coordinator]);
    read_key(*found, "ledgers", out.blast_radius[Role::Ledger]);
    read_key(*found, "etcd", out.blast_radius[Role::Etcd]);
    read_key(*found, "bitcoind", out.blast_radius[Role::Bitcoind]);
  }
  if (const auto found = object.find("faults"); found != object.end()) {
    for (const json& fault : *found) {
      FaultRule& rule = out.faults.emplace_back(read_fault(fault, system.get()));
      read_network_keys(fault, out, rule);
      if (system) system->cuts_taps |= rule.fault->network && !rule.target.tap.empty();
      if (system) system->other_instance |= rule.other_instance;
      if (system && system->sequence && rule.during_recovery)
        system->sequence->during_recovery.push_back(out.faults.size() - 1);
      rule.recover.after_ms = recovery_delay_ms(out, rule, rule.target.part);
      out.cluster.faulty_tokens |= rule.fault->applies_to(fault::FaultTarget::Token);
      if (!system) move_nonce_points(rule.trigger, out.cluster.scheme);
      if (!system) watch_for_power_loss(rule, out.cluster);
    }
  }
  out.cluster.relayed = !system && shapes_network(out);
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
    std::uint32_t unmined = 0;
    read_key(*found, "unmined_payments", unmined);
    out.requires_unmined_payment = unmined > 0;
  }
  read_key(object, "require", out.require);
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

// How many processes the rule can hit at once.
std::uint32_t victims_at_most(const Target& target, std::uint32_t count) {
  if (!target.index.empty()) return static_cast<std::uint32_t>(target.index.size());
  switch (target.mode) {
    case TargetMode::One:
      return 1;
    case TargetMode::All:
      return count;
    case TargetMode::Fixed:
      return target.value;
    case TargetMode::FixedPercent:
    case TargetMode::RandomMaxPercent:
      return count * std::min(target.value, 100u) / 100;
  }
  return 0;
}

Status check_trigger(const FaultRule& rule, const Experiment& e, const Source& source,
                     const std::string& at) {
  const auto known = runtime::list_kill_points(facts_of(e.cluster).interactive);
  if (const auto* point = std::get_if<PointTrigger>(&rule.trigger)) {
    const auto found = std::find_if(known.begin(), known.end(),
                                    [&](const auto& k) { return k.point == point->point; });
    if (found == known.end()) {
      return source.error(at + "/trigger/point",
                          "unknown point '" + point->point + "': see `roulette killpoints" +
                              (e.cluster.scheme == "frost" ? "" : " --scheme " + e.cluster.scheme) +
                              "`");
    }
    if (found->when == runtime::PointWhen::AtTime) {
      return source.error(
          at + "/trigger/point",
          "'" + point->point +
              "' is the name recorded for timed faults, not a kill point: use at_ms or every_ms");
    }
    if (point->process && (point->process->role != found->role ||
                           point->process->index >= instances_of(e.cluster, found->role))) {
      return source.error(
          at + "/trigger/process",
          "'" + point->process->text() +
              "' is not a process that reaches this point: see `roulette killpoints`");
    }
  }
  if (const auto* roulette = std::get_if<RouletteTrigger>(&rule.trigger)) {
    for (const std::string& glob : roulette->points) {
      const bool any = std::any_of(known.begin(), known.end(), [&](const auto& k) {
        return k.when != runtime::PointWhen::AtTime && k.role == rule.target.role &&
               glob_match(glob, k.point);
      });
      if (!any) {
        return source.error(
            at + "/trigger/roulette/points",
            "'" + glob + "' matches no point of role " + role_name(rule.target.role));
      }
    }
  }
  if (const auto defect = time_defect(rule, e.workload))
    return source.error(at + defect->pointer, defect->what);
  return {};
}

constexpr char kNotOurEtcd[] =
    "this fault targets etcd, but the tool did not start these etcd members and cannot signal "
    "them. Remove the fault, or run without --etcd URL";

bool has_token(const ClusterPlan& cluster) {
  return key_in_token(cluster) || cluster.vault == "token";
}

// One at a time, and only where the signers can make new shares themselves.
Status check_renewal(const FaultRule& rule, std::uint32_t victims, const Experiment& e,
                     const Source& source, const std::string& at) {
  const bool once = std::holds_alternative<AtTrigger>(rule.trigger) ||
                    std::holds_alternative<PointTrigger>(rule.trigger);
  const auto others = std::count_if(e.faults.begin(), e.faults.end(), [](const FaultRule& other) {
    return other.recover.how == targets::RecoverHow::Renewed;
  });
  if (rule.target.role != Role::Signer || victims != 1 || !once || others != 1)
    return source.error(at,
                        "only one signer per run can recover as `renewed`, and only once: use one "
                        "victim, with a point or at_ms");
  for (const FaultRule& other : e.faults) {
    const bool signs = other.target.role == Role::Signer || other.target.role == Role::Coordinator;
    const targets::RecoverHow how = other.recover.how;
    const bool stays_away = how == targets::RecoverHow::None || how == targets::RecoverHow::Wiped ||
                            how == targets::RecoverHow::RolledBack;
    if (signs && stays_away)
      return source.error(at + "/recover",
                          "recovering a signer as `renewed` needs all other signers and "
                          "coordinators: remove the faults after which one does not restart");
  }
  if (e.cluster.scheme == "frost" && e.cluster.vault == "file") return {};
  return source.error(at + "/recover", "`renewed` requires scheme frost with `vault: file`");
}

// By what signers keep who made their key together, and by what they remember of it.
Status check_backup(const FaultRule& rule, const Experiment& e, const Source& source,
                    const std::string& at) {
  if (rule.target.role != Role::Signer)
    return source.error(
        at + "/target",
        "only a signer can recover as `restored`: change the target or `recover.how`");
  if (e.cluster.keys != "dkg")
    return source.error(at + "/recover",
                        "`restored` needs the signer's host key and recovery data, which a dealer "
                        "does not create: set `cluster: {keys: dkg}`");
  for (const FaultRule& other : e.faults) {
    const targets::RecoverHow how = other.recover.how;
    if (other.target.role == Role::Signer && targets::takes_records(how) &&
        how != targets::RecoverHow::Restored)
      return source.error(at + "/recover",
                          "`restored` needs the signer's journal and the original key shares, so "
                          "no signer in the same run can recover as `" +
                              std::string(targets::recover_name(how)) +
                              "`: put the two faults in separate files");
  }
  return {};
}

Status check_fault(const FaultRule& rule, const Experiment& e, const Source& source,
                   const std::string& at) {
  if (rule.target.role == Role::Etcd && e.cluster.log == kRemoteEtcd)
    return source.error(at + "/target", kNotOurEtcd);
  const std::uint32_t count = instances_of(e.cluster, rule.target.role);
  const std::uint32_t victims = victims_at_most(rule.target, count);
  const std::string role = role_name(rule.target.role);
  for (const std::uint16_t index : rule.target.index) {
    if (index >= count) {
      return source.error(at + "/target/index", "there is no " + role + "-" +
                                                    std::to_string(index) + ": the cluster has " +
                                                    std::to_string(count));
    }
  }
  if (victims > count) {
    return source.error(at + "/target", std::to_string(victims) + " victims of role " + role +
                                            ", but the cluster has " + std::to_string(count));
  }
  if (victims == 0) return source.error(at + "/target", "this target selects no process");
  const std::uint32_t budget = e.blast_radius.at(rule.target.role);
  if (victims > budget && !rule.over_budget && rule.fault->network != fault::NetworkAction::Delay) {
    return source.error(at + "/target", std::to_string(victims) +
                                            " victims at once exceed the blast radius (" + role +
                                            ": " + std::to_string(budget) +
                                            "): use fewer, or allow it with `over_budget: true`");
  }
  if (rule.fault->applies_to(fault::FaultTarget::Token) &&
      (rule.target.role != Role::Signer || !has_token(e.cluster)))
    return source.error(at + "/signal", rule.fault->name +
                                            " requires a signer with a token: use scheme hsm, or "
                                            "vault token (which uses the token only at startup)");
  if (const auto defect = kind_defect(rule))
    return source.error(at + defect->pointer, defect->what);
  if (rule.recover.how == targets::RecoverHow::Renewed)
    if (const Status drill = check_renewal(rule, victims, e, source, at); !drill) return drill;
  if (rule.recover.how == targets::RecoverHow::Restored)
    if (const Status backup = check_backup(rule, e, source, at); !backup) return backup;
  const bool has_records = rule.target.role == Role::Signer || rule.target.role == Role::Ledger;
  if (targets::takes_records(rule.recover.how) && !has_records) {
    return source.error(
        at,
        "`wiped` and `rolled-back` apply only to a signer or ledger that is killed (SIGKILL, "
        "SIGTERM, power-loss); `renewed` and `restored` apply only to a killed signer");
  }
  return check_trigger(rule, e, source, at);
}

// A site is checked like one rule for each of its roles.
Status check_site_fault(const FaultRule& rule, const Experiment& e, const Source& source,
                        const std::string& at) {
  if (!std::holds_alternative<AtTrigger>(rule.trigger) &&
      !std::holds_alternative<EveryTrigger>(rule.trigger))
    return source.error(at + "/trigger", "a site can only be hit at a time: write `at_ms`");
  std::map<Role, std::vector<std::uint16_t>> by_role;
  for (const ProcessName& one : rule.target.processes) by_role[one.role].push_back(one.index);
  for (const auto& [role, index] : by_role) {
    FaultRule of_role = rule;
    of_role.target.role = role;
    of_role.target.index = index;
    if (Status status = check_fault(of_role, e, source, at); !status) return status;
  }
  return {};
}

Status check_sense(const Experiment& e, const Source& source) {
  if (e.system) {
    const auto defect = system_defect(e);
    return defect ? source.error(kExtension + defect->pointer, defect->what) : Status{};
  }
  const std::string cluster = std::string(kExtension) + "/cluster";
  if (const Status shape = check_shape(e.cluster); !shape)
    return source.error(cluster + "/threshold", shape.error().message);
  if (const Status log = check_log(e.cluster); !log)
    return source.error(cluster + "/log", log.error().message);
  if (e.cluster.token_patience_ms != ClusterPlan().token_patience_ms && !has_token(e.cluster))
    return source.error(cluster + "/token_patience_ms",
                        "no signer of this cluster has a token: use scheme hsm, or vault token");
  for (const std::string& id : e.require) {
    if (!facts_of(e.cluster).interactive && std::ranges::count(kInteractiveInvariants, id) > 0)
      return source.error(std::string(kExtension) + "/require",
                          id + " applies only to scheme dkls: remove it");
  }
  const WorkloadPlan& w = e.workload;
  if (const auto defect = load_defect(w))
    return source.error(kExtension + defect->pointer, defect->what);
  if (e.expect == Expectation::Duplicate && w.idempotency) {
    return source.error(std::string(kExtension) + "/expect",
                        "`duplicate` can only be expected with `workload: {idempotency: off}`");
  }
  for (std::size_t i = 0; i < e.faults.size(); ++i) {
    const auto check = e.faults[i].target.processes.empty() ? check_fault : check_site_fault;
    const Status status =
        check(e.faults[i], e, source, std::string(kExtension) + "/faults/" + std::to_string(i));
    if (!status) return status;
  }
  return {};
}

const std::vector<std::string>& all_invariants() {
  static const std::vector<std::string> ids{"no-duplicate-payment",
                                            "no-lost-withdrawal",
                                            "no-partial-transaction",
                                            "idempotency-key-respected",
                                            "no-conflicting-signature",
                                            "share-has-its-record",
                                            "nonce-never-reused",
                                            "signing-policy-respected",
                                            "quorum-continuity",
                                            "safe-refusal",
                                            "orderly-stop-finishes",
                                            "ledger-replicas-agree",
                                            "books-balance",
                                            "chain-matches-ledger",
                                            "limits-respected"};
  return ids;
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
  for (const auto& [role, count] : experiment.blast_radius) {
    if (group == role_name(role)) return count;
  }
  return 1;
}

Result<Experiment> parse_experiment(const std::string& written, const std::string& name,
                                    const Variables& variables) {
  const Result<std::string> filled = write_out_variables(written, name, variables);
  if (!filled) return filled.error();
  const std::string& text = *filled;
  json document;
  const Result<LineMap> lines = parse_yaml(text, name, document);
  if (!lines) return lines.error();
  const Source source{name, *lines};
  if (const auto violation = check_experiment_schema(document)) {
    return source.error(violation->pointer, violation->what);
  }
  if (const auto defect = run_rules_defect(document.at(json::json_pointer(kExtension))))
    return source.error(kExtension + defect->pointer, defect->what);
  if (const auto defect = system_keys_defect(document.at(json::json_pointer(kExtension))))
    return source.error(kExtension + defect->pointer, defect->what);
  Experiment out;
  out.path = name;
  out.text = text;
  out.title = document.at("title").get<std::string>();
  out.description = document.at("description").get<std::string>();
  read_key(document, "tags", out.tags);
  read_steady_state(document, out);
  read_extension(document.at(json::json_pointer(kExtension)), out);
  for (std::size_t i = 0; i < out.faults.size(); ++i) {
    out.faults[i].line = source.line(std::string(kExtension) + "/faults/" + std::to_string(i));
  }
  if (out.require.empty()) out.require = all_invariants();
  if (const auto defect = network_defect(document.at(json::json_pointer(kExtension)), out))
    return source.error(kExtension + defect->pointer, defect->what);
  if (const Status status = check_sense(out, source); !status) return status.error();
  return out;
}

Result<Experiment> load_experiment(const std::string& path, const Variables& variables) {
  std::ifstream file(path, std::ios::binary);
  if (!file)
    return Error{ErrorKind::Usage, path + ": cannot be read: no such file, or not readable"};
  std::ostringstream text;
  text << file.rdbuf();
  if (!file.good() && !file.eof())
    return Error{ErrorKind::Usage, path + ": the file could not be read"};
  return parse_experiment(text.str(), path, variables);
}

Result<Experiment> on_remote_etcd(const Experiment& experiment) {
  if (experiment.cluster.log == kRemoteEtcd) return experiment;
  const auto refuse = [&](int line, const std::string& what) {
    return error_at(experiment.path, line, what);
  };
  if (experiment.cluster.log != "etcd")
    return refuse(
        1, "log: " + experiment.cluster.log + " does not use etcd: run it without --etcd URL");
  for (const FaultRule& rule : experiment.faults)
    if (rule.target.role == Role::Etcd) return refuse(rule.line, kNotOurEtcd);
  json document;
  const Result<LineMap> lines = parse_yaml(experiment.text, experiment.path, document);
  if (!lines) return lines.error();
  json& extension = document.at(json::json_pointer(kExtension));
  extension["cluster"]["log"] = kRemoteEtcd;
  extension["cluster"].erase("etcd");
  if (extension.contains("blast_radius")) extension["blast_radius"].erase("etcd");
  return parse_experiment(document.dump(1) + "\n", experiment.path);
}

}  // namespace roulette::chaos::experiment
