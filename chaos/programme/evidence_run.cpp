// From a bundle or a run's folder to figures: see evidence_run.h.
#include "chaos/programme/evidence_run.h"

#include <algorithm>
#include <filesystem>

#include <nlohmann/json.hpp>

#include "chaos/evidence/bundle.h"
#include "chaos/evidence/unpacked_records.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/run_journal.h"
#include "common/crypto/hash.h"
#include "common/runtime/durable_file.h"

namespace roulette::programme {
namespace {

using nlohmann::json;
namespace fs = std::filesystem;

constexpr std::size_t kMaxSmallRecord = std::size_t{16} << 20;

json workload_json(const chaos::WorkloadPlan& w) {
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

// As the file has them: the schedule's hash says less, for it changes with the seed.
json faults_json(const chaos::Experiment& experiment) {
  json tree;
  if (!chaos::parse_yaml(experiment.text, experiment.path, tree)) return nullptr;
  for (const json& extension : tree.value("extensions", json::array())) {
    if (extension.is_object() && extension.contains("faults")) return extension["faults"];
  }
  return json::array();
}

json small_record(const fs::path& path) {
  const auto content = runtime::read_whole_file(path, kMaxSmallRecord);
  if (!content) return json();
  return json::parse(content->begin(), content->end(), nullptr, false);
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

Result<EvidenceRun> measured(const std::string& run_dir) {
  Result<check::JudgedRun> judged = check::judge_folder_again(run_dir);
  if (!judged) return judged.error();
  // The figures of all runs are measured alike, under today's rules.
  const Result<check::JudgedRun> today =
      judged->verdict.rules == check::kCurrentRules ? judged : check::judge_folder_records(run_dir);
  if (!today) return today.error();
  check::Details details = today->details();
  EvidenceRun out;
  const json journal = small_record(fs::path(run_dir) / "journal.json");
  out.start_s = seconds(journal, "start");
  out.end_s = seconds(journal, "end");
  out.machine = machine_of(small_record(fs::path(run_dir) / "environment.json"));
  out.title = today->records->experiment.title;
  out.plan = plan_of(today->records->experiment);
  out.payment_ms = std::move(details.latencies);
  out.prompt = std::move(details.prompt);
  out.recoveries = check::recoveries(*today->records);
  out.outages = std::move(details.outages);
  for (const check::FaultRecord& fault : today->records->faults) {
    if (!check::takes_nothing_down(fault)) continue;  // nothing was down, so nothing recovered
    out.recoveries.erase(fault.role);
    out.outages.erase(fault.role);
  }
  out.verdict = std::move(judged->verdict);
  return out;
}

}  // namespace

TestPlan plan_of(const chaos::Experiment& experiment) {
  return {check::labels_of(experiment).identity_json, workload_json(experiment.workload).dump(),
          faults_json(experiment).dump()};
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
  const auto content = runtime::read_whole_file(path, kMaxBundleBytes);
  if (!content) return Error{ErrorKind::Usage, content.error().message};
  const std::string_view archive(reinterpret_cast<const char*>(content->data()), content->size());
  const auto found = evidence::verify_bundle(archive, trusted);
  if (!found) return found.error().with_context(path);
  if (!found->consistent())
    return Error{ErrorKind::Corrupt, path + ": not authentic: " + found->findings.front()};
  const auto records = evidence::UnpackedRecords::of_bundle(archive);
  if (!records) return records.error();
  Result<EvidenceRun> out = measured(records->path().string());
  if (!out) return out.error().with_context(path);
  out->source = path;
  out->run = found->run;
  out->sha256 = to_hex(crypto::sha256(as_bytes(archive)));
  out->signer = found->signer;
  out->views_checked = found->whole() && found->older_text.empty();
  return out;
}

Result<EvidenceRun> read_run_folder(const std::string& path) {
  const std::string folder = fs::path(path).lexically_normal().string();
  // Without the cluster's signature of them, records show nothing.
  const auto verdict = check::judge_finished(folder);
  if (!verdict) return verdict.error();
  Result<EvidenceRun> out = measured(folder);
  if (!out) return out;
  out->verdict = *verdict;
  out->source = path;
  out->run = (fs::path(folder) / "").parent_path().filename().string();
  return out;
}

}  // namespace roulette::programme
