// From a bundle or a run's folder to figures: see evidence_run.h.
#include "chaos/evidence/programme/evidence_run.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include <unistd.h>

#include "chaos/base/files/record_file.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/evidence/bundle_files.h"
#include "chaos/evidence/bundle_writer.h"
#include "chaos/evidence/exploration/contents.h"
#include "chaos/evidence/exploration/exploration_bundle.h"
#include "chaos/evidence/govern/audit_log.h"
#include "chaos/evidence/unpacked_records.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/subject_plan.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/own_delays.h"
#include "chaos/judge/run_journal.h"
#include "chaos/view/exploration/sentences.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::programme {
namespace {

namespace fs = std::filesystem;

json workload_json(const experiment::WorkloadPlan& w) {
  return {{"clients", w.clients},
          {"rate_per_s", w.rate_per_s},
          {"duration_s", w.duration_s},
          {"undisturbed_s", w.undisturbed_s},
          {"duplicate_share", w.duplicate_share},
          {"conflict_share", w.conflict_share},
          {"think_ms", w.think_ms},
          {"idempotency", w.idempotency},
          {"amounts", {w.min_amount_sat, w.max_amount_sat}}};
}

// A member of the tool's extension, as the file has it.
json stated(const std::string& experiment, const char* pointer) {
  json tree;
  if (!experiment::parse_yaml(experiment, "experiment.yaml", tree)) return nullptr;
  const json::json_pointer at(pointer);
  for (const json& extension : tree.value("extensions", json::array())) {
    if (extension.contains(at)) return extension.at(at);
  }
  return json::array();
}

json stated_hypothesis(const std::string& experiment) {
  json tree;
  if (!experiment::parse_yaml(experiment, "experiment.yaml", tree)) return nullptr;
  const json::json_pointer at("/steady-state-hypothesis/probes");
  return tree.contains(at) ? tree.at(at) : json();
}

std::string setup_of(const std::string& experiment) {
  json out{{"parts", stated(experiment, "/system/parts")},
           {"blast_radius", stated(experiment, "/blast_radius")},
           {"expect", stated(experiment, "/expect")},
           {"require", stated(experiment, "/require")},
           {"steady-state-hypothesis", stated_hypothesis(experiment)}};
  for (const auto& [key, kind] : experiment::registry().all<experiment::SubjectKind>())
    out[key] = stated(experiment, ("/" + key).c_str());
  return json_line(out);
}

// They include what each response means, and what the system may do.
std::map<std::string, std::string> system_settings(const std::string& experiment) {
  const json system = stated(experiment, "/system");
  std::map<std::string, std::string> out;
  for (const auto& [name, section] : system.items()) {
    if (name == "parts") continue;
    if (!section.is_object()) {
      out[name] = json_line(section);
      continue;
    }
    for (const auto& [key, value] : section.items()) out[name + "." + key] = json_line(value);
  }
  return out;
}

std::string record_text(const fs::path& path) {
  std::string text;
  const Status read = files::read_record(path, [&](std::string_view piece) {
    if (text.size() <= govern::kMostLogBytes) text += piece;
  });
  return read && text.size() <= govern::kMostLogBytes ? text : "";
}

Machine machine_of(const json& environment) {
  Machine out;
  if (!environment.is_object()) return out;
  const json kind = environment.value("machine", json());
  const json cores = environment.value("cores", json());
  const json commit = environment.value("fdatasync_p50_us", json());
  if (kind.is_string() && cores.is_number_integer())
    out.kind = kind.get<std::string>() + ", " + cores.dump() + " cores";
  if (commit.is_number()) out.commit_us = commit.get<double>();
  return out;
}

std::int64_t seconds(const json& journal, const char* name) {
  const json value = journal.is_object() ? journal.value(name, json()) : json();
  return value.is_number_integer() ? value.get<std::int64_t>() : 0;
}

RunMark mark_of(const fs::path& run_dir, const std::string& journal_text) {
  const json journal = parse_shallow<json>(journal_text);
  RunMark out;
  out.journal = sha256_hex(journal_text);
  out.start_s = seconds(journal, "start");
  for (const char* record : {"events.ndjson", "history.ndjson"})
    out.records += journal.contains("records") ? string_member(journal["records"], record) : "";
  const std::string log = record_text(run_dir / govern::kLogFile);
  if (log.empty()) return out;
  const std::string_view lines(log.data(), log.size() - 1);
  out.ended = sha256_hex(lines.substr(lines.rfind('\n') + 1));
  return out;
}

EvidenceRun measured(const std::string& run_dir, const judge::JudgedRun& judged) {
  judge::Details details = judged.details();
  EvidenceRun out;
  const std::string journal = record_text(fs::path(run_dir) / "journal.json");
  out.marks = {mark_of(run_dir, journal)};
  out.marks.front().verdict = judged.verdict.verdict;
  out.start_s = out.marks.front().start_s;
  out.end_s = seconds(parse_shallow<json>(journal), "end");
  const std::string environment = record_text(fs::path(run_dir) / "environment.json");
  out.machine = machine_of(parse_shallow<json>(environment));
  out.tested = tested_of(environment);
  out.controls = control_statements(judged.verdict, *judged.records);
  out.setup = setup_of(judged.records->experiment.text);
  out.settings = system_settings(judged.records->experiment.text);
  out.title = judged.records->experiment.title;
  out.plan = plan_of(judged.records->experiment);
  out.payment_ms = std::move(details.latencies);
  out.prompt = std::move(details.prompt);
  out.recoveries = judge::recoveries_from_outages(*judged.records);
  out.outages = std::move(details.outages);
  out.expects_duplicate = judged.records->experiment.expect == experiment::Expectation::Duplicate;
  std::set<std::uint64_t>& proven_rules = out.proven_rules.emplace();
  std::set<std::string> taken_down;  // a tap can lose a message and also be partitioned
  for (const judge::FaultRecord& fault : judged.records->faults) {
    if (fault.fired && !judge::takes_nothing_down(fault)) taken_down.insert(fault.role);
  }
  for (const judge::FaultRecord& fault : judged.records->faults) {
    if (fault.counts()) proven_rules.insert(fault.rule);
    if (!judge::takes_nothing_down(fault)) continue;  // nothing was down, so nothing recovered
    if (!taken_down.contains(fault.role)) out.outages.erase(fault.role);
  }
  for (const judge::FaultRecord& fault : judged.records->faults) {
    if (fault.tests_operation()) out.fault_victims.emplace(fault.signal, fault.victim);
    const fault::FaultKind* kind = fault::find_fault(fault.signal);
    if (fault.fired && fault.restarted_us && kind != nullptr && kind->ends_victim())
      out.restarted_parts.insert(fault.victim);
  }
  out.verdict = judged.verdict;
  return out;
}

EvidenceRun measured_bundle(const UnpackedRecords& bundle, const Derived& run) {
  return measured(bundle.path().string(), *run.judged);
}

void pass_on_log(const UnpackedRecords& run, const OnAuditLog& on_log) {
  const std::string_view log = run.files().text(govern::kLogFile);
  if (on_log && !log.empty()) on_log(std::string(log));
}

Error not_authentic(const std::string& path, const Verification& found) {
  return Error{ErrorKind::Corrupt, path + ": not authentic: " + found.findings.front()};
}

void describe_seal(const std::string& path, const Verification& found, EvidenceRun& out) {
  out.source = path;
  out.run = found.run;
  out.signer = found.signer;
  out.views_checked = found.whole() && found.older_text.empty();
  if (found.time_stamp) out.stamped_s = found.time_stamp->unix_s;
}

struct BundleFile {
  std::string path;
  Result<UnpackedRecords> unpacked;
  std::string sha256;
};

Result<BundleFile> open_bundle(const std::string& path) {
  if (::access(path.c_str(), R_OK) != 0)
    return Error{ErrorKind::Usage, path + ": cannot open: " + std::strerror(errno)};
  if (std::error_code unused; fs::is_directory(path, unused))
    return Error{ErrorKind::Usage, path + ": cannot read: " + std::strerror(EISDIR)};
  crypto::Sha256 hash;
  auto unpacked =
      UnpackedRecords::of_file(path, [&](std::string_view piece) { hash.update(as_bytes(piece)); });
  return BundleFile{path, std::move(unpacked), to_hex(hash.finish())};
}

Result<EvidenceRun> read_one_run(const BundleFile& file, const std::string& trusted,
                                 const OnAuditLog& on_log) {
  EvidenceRun out;
  const auto found = verify_unpacked(
      file.unpacked, {.trusted = trusted},
      [&](const auto& bundle, const auto& run) { out = measured_bundle(bundle, run); });
  if (!found) return found.error().with_context(file.path);
  if (!found->consistent()) return not_authentic(file.path, *found);
  describe_seal(file.path, *found, out);
  out.sha256 = file.sha256;
  pass_on_log(*file.unpacked, on_log);
  return out;
}

void add_explored_run(const EvidenceRun& run, EvidenceRun& all) {
  if (all.marks.empty()) {
    all.start_s = run.start_s;
    all.plan.subject = run.plan.subject;
    all.setup = run.setup;
    all.settings = run.settings;
    all.tested = run.tested;
    all.verdict.labels.components = run.verdict.labels.components;
  }
  add_started_programs(run, all);
  all.marks.push_back(run.marks.front());
  for (const auto& [part, outages] : run.outages) {
    judge::Recoveries& sum = all.outages[part];
    std::ranges::copy(outages.ms, std::back_inserter(sum.ms));
    sum.away += outages.away;
    sum.unexcused_ms = std::max(sum.unexcused_ms, outages.unexcused_ms);
  }
  std::ranges::copy(run.controls, std::back_inserter(all.controls));
  std::ranges::copy(run.verdict.invariants, std::back_inserter(all.verdict.invariants));
  for (const judge::Claim& claim : run.verdict.claims) {
    if (claim.state() == judge::ClaimState::Violated || claim.state() == judge::ClaimState::Shown ||
        claim.id == judge::kStarvationClaim)
      judge::add_claim(all.verdict.claims, claim);
  }
}

Result<EvidenceRun> read_explored(const BundleFile& file, const OnAuditLog& on_log) {
  const std::string& path = file.path;
  EvidenceRun out;
  const auto add_run = [&](const auto& bundle, const auto& run) {
    add_explored_run(measured_bundle(bundle, run), out);
  };
  const auto found = verify_exploration_bundle(*file.unpacked, {}, add_run);
  if (!found) return found.error().with_context(path);
  const std::optional<explore::Exploration>& exploration = found->exploration;
  if (!exploration) return not_authentic(path, found->bundle);
  describe_seal(path, found->bundle, out);
  out.sha256 = file.sha256;
  out.title = exploration->title;
  out.verdict.verdict = found->worse_verdict();
  out.verdict.strength = found->strength;
  out.verdict.labels.operation = found->operation;
  out.verdict.headline = "An exploration of " + counted(exploration->runs.size(), "run") +
                         ", with " + counted(exploration->findings.size(), "finding");
  if (const std::string hit = judge::strength_in_brief(found->strength, found->operation);
      !hit.empty())
    out.verdict.headline += "; " + hit;
  out.verdict.headline += view::skipped_words(found->skipped) + view::untested_words(*exploration);
  // The logs count only now that the whole bundle is authentic.
  for (std::size_t i = 0; i < exploration->runs.size(); ++i) {
    if (!has_verdict(exploration->runs[i])) continue;
    const auto run = file.unpacked->inner_bundle(run_bundle_name(i));
    if (!run) return run.error().with_context(path);
    pass_on_log(*run, on_log);
  }
  if (out.marks.empty())
    return Error{ErrorKind::Corrupt, path + ": none of its runs has a verdict"};
  const std::string explored(file.unpacked->files().text(kExploredFile));
  out.plan.faults = json_line(json{{"explore", stated(explored, "/explore")}});
  const auto parsed = experiment::parse_experiment(explored, kExploredFile);
  if (!parsed) return parsed.error().with_context(path);
  experiment::WorkloadPlan load = parsed->workload;
  load.duration_s = load.undisturbed_s = 0;  // each run has its own
  out.plan.workload = workload_json(load).dump();
  return out;
}

}  // namespace

// A program that only the passed runs of a failed exploration started had no share in the failure.
void add_started_programs(const EvidenceRun& run, EvidenceRun& all) {
  const auto has_failed = [](const RunMark& one) {
    return one.verdict == judge::VerdictKind::Fail;
  };
  const bool fails = has_failed(run.marks.front());
  const bool had_failed = std::ranges::any_of(all.marks, has_failed);
  if (had_failed && !fails) return;
  if (fails && !had_failed) {
    all.fault_victims.clear();
    all.restarted_parts.clear();
  }
  all.fault_victims.insert(run.fault_victims.begin(), run.fault_victims.end());
  all.restarted_parts.insert(run.restarted_parts.begin(), run.restarted_parts.end());
}

// The faults as the file has them: the schedule's hash says less, for it changes with the seed.
TestPlan plan_of(const experiment::Experiment& experiment) {
  return {judge::labels_of(experiment).identity_json, workload_json(experiment.workload).dump(),
          stated(experiment.text, "/faults").dump()};
}

std::string difference(const TestPlan& a, const TestPlan& b) {
  std::string out;
  for (const auto& [same, name] : {std::pair{a.subject == b.subject, "what is under test"},
                                   std::pair{a.workload == b.workload, "its workload"},
                                   std::pair{a.faults == b.faults, "its faults"}}) {
    if (!same) out += (out.empty() ? "" : " and ") + std::string(name);
  }
  return out;
}

Result<EvidenceRun> read_bundle(const std::string& path, const std::string& trusted) {
  const Result<BundleFile> file = open_bundle(path);
  if (!file) return file.error();
  return read_one_run(*file, trusted, {});
}

Result<EvidenceRun> read_test(const std::string& path, const std::string& authority,
                              const OnAuditLog& on_log) {
  const Result<BundleFile> file = open_bundle(path);
  if (!file) return file.error();
  const bool explored = file->unpacked && is_exploration_bundle(*file->unpacked);
  auto out = explored ? read_explored(*file, on_log) : read_one_run(*file, "", on_log);
  if (!out) return out;
  // A programme keeps all its tests in memory, and compares no samples.
  out->payment_ms = judge::PhaseSamples();
  out->prompt = std::vector<judge::Sample>();
  const RunFiles& files = file->unpacked->files();
  if (out->stamped_s && !authority.empty() &&
      !check_time_stamp(files.text(kTimeStampFile), files.text(kEnvelopeFile), authority))
    out->stamped_s.reset();
  return out;
}

Result<EvidenceRun> read_run_folder(const std::string& path) {
  const std::string folder = fs::path(path).lexically_normal().string();
  const Result<judge::JudgedRun> judged = judge::judge_folder_again(folder);
  if (!judged) return judged.error();
  Result<EvidenceRun> out = measured(folder, *judged);
  // Without the cluster's signature of them, records show nothing.
  judge::require_signature(folder, out->verdict);
  out->source = path;
  out->run = (fs::path(folder) / "").parent_path().filename().string();
  return out;
}

}  // namespace roulette::chaos::evidence::programme
