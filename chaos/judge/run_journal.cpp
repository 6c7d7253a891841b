// Writing and believing journal.json: see run_journal.h.
#include "chaos/judge/run_journal.h"

#include <array>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "chaos/base/files/record_file.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/experiment/desktop_files.h"
#include "chaos/judge/checker.h"
#include "chaos/judge/own_system.h"
#include "chaos/judge/stated_verdict.h"
#include "common/base/base64.h"
#include "common/base/bytes.h"
#include "common/base/json_text.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"

namespace roulette::chaos::judge {
namespace {

namespace fs = std::filesystem;

constexpr int kVersion = static_cast<int>(FolderVersion::Current);
constexpr int kOldestVersion = static_cast<int>(FolderVersion::First);
constexpr char kFormat[] = "roulette-run";
// What a verdict is read from, beside everything in state/; what it was made on, who allowed it.
constexpr std::array<const char*, 6> kTopRecords{"audit.ndjson",  "environment.json",
                                                 "events.ndjson", "experiment.yaml",
                                                 "faults.ndjson", "history.ndjson"};

Result<std::string> digest_of(const fs::path& path) {
  crypto::Sha256 hash;
  const Status read =
      files::read_record(path, [&](std::string_view piece) { hash.update(as_bytes(piece)); });
  if (read) return to_hex(hash.finish());
  if (read.error().kind == ErrorKind::Corrupt) return std::string("damaged");  // so it has changed
  if (read.error().kind == ErrorKind::Io) return read.error();
  return Error{ErrorKind::Preflight, read.error().message};
}

// Name within the run folder -> SHA-256. A record that is not there has no line.
Result<RecordDigests> digests(const std::string& run_dir, const RecordDigests& known = {}) {
  std::vector<std::string> names;
  std::error_code error;
  for (const char* name : kTopRecords) {
    if (files::record_exists(fs::path(run_dir) / name)) names.emplace_back(name);
  }
  const fs::path state = fs::path(run_dir) / "state";
  for (const std::string& name : files::record_names(state)) {
    if (fs::is_regular_file(files::stored_path(state / name), error) &&
        !experiment::is_desktop_file(name))
      names.push_back("state/" + name);
  }
  RecordDigests out;
  for (const std::string& name : names) {
    Result<std::string> digest =
        known.contains(name) ? known.at(name) : digest_of(fs::path(run_dir) / name);
    if (!digest) return digest.error();
    out.emplace(name, std::move(digest).value());
  }
  return out;
}

struct JournalFile {
  RunFacts facts;
  std::uint64_t seed = 0;
  std::uint32_t duration_s = 0;
  std::map<std::string, std::string> records;
  std::vector<Finding> damage;  // since the run ended
};

// A name that this reader does not know excuses nothing.
record::Stopper stopper_in(const json& j) {
  if (j.at("version") != kVersion)
    return record::stopper_in_older_journal(j.at("interruption").get<std::string>());
  return record::stopper_named(j.at("stopped_by").get<std::string>())
      .value_or(record::Stopper::Rule);
}

// Every field is required: one that is missing is an excuse that was removed.
JournalFile parse_journal(const json& j) {
  JournalFile out;
  out.seed = j.at("seed").get<std::uint64_t>();
  out.duration_s = j.at("duration_s").get<std::uint32_t>();
  for (const char* told_for_people : {"title", "status", "start", "end"})
    (void)j.at(told_for_people);
  out.facts.schedule_hash = j.at("schedule_hash").get<std::string>();
  out.facts.interrupted = j.at("interrupted").get<bool>();
  out.facts.interruption = j.at("interruption").get<std::string>();
  out.facts.stopped_by = stopper_in(j);
  out.facts.problems = j.at("problems").get<std::vector<std::string>>();
  if (j.at("version") == kVersion)
    out.facts.problems_after_stop = j.at("problems_after_stop").get<std::vector<std::string>>();
  out.facts.unasked_exits = j.at("unasked_exits").get<std::vector<std::string>>();
  out.facts.memory_mb = j.at("memory_mb").get<std::map<std::string, double>>();
  out.records = j.at("records").get<std::map<std::string, std::string>>();
  // Written before droppings were left out.
  std::erase_if(out.records, [](const auto& record) {
    return experiment::is_desktop_file(record.first.substr(record.first.rfind('/') + 1));
  });
  return out;
}

// The cluster's own signature, where there is one, names the journal that it is of. Whether it is
// the cluster's, `roulette verify` says.
bool signed_by_cluster(const std::string& run_dir, const std::string& journal) {
  std::ifstream in(fs::path(run_dir) / "identity.dsse.json", std::ios::binary);
  if (!in) return true;
  std::ostringstream read;
  read << in.rdbuf();
  const json envelope = parse_shallow<json>(read.str());
  const json payload = envelope.is_object() ? envelope.value("payload", json()) : json();
  const auto text = payload.is_string() ? decode_base64(payload.get<std::string>()) : std::nullopt;
  return text && std::string(text->begin(), text->end())
                         .find(to_hex(crypto::sha256(as_bytes(journal)))) != std::string::npos;
}

Result<JournalFile> read_journal(const std::string& run_dir) {
  const std::string path = run_dir + "/journal.json";
  std::ifstream in(path, std::ios::binary);
  if (!in) {
    return Error{ErrorKind::Preflight, path +
                                           ": cannot be read; a run folder has one once the run "
                                           "has ended"};
  }
  std::ostringstream text;
  text << in.rdbuf();
  const json j = parse_shallow<json>(text.str());
  if (!j.is_object())
    return Error{ErrorKind::Preflight, path + ": " + why_not_an_object(text.str())};
  const json version = j.value("version", json());
  const bool is_known =
      version.is_number_integer() && version >= kOldestVersion && version <= kVersion;
  if (j.value("format", json()) != kFormat || !is_known) {
    return Error{ErrorKind::Preflight, path + ": not format '" + kFormat + "' version " +
                                           std::to_string(kOldestVersion) + " to " +
                                           std::to_string(kVersion) +
                                           "; if a later roulette wrote it, use that one"};
  }
  try {
    JournalFile journal = parse_journal(j);
    journal.facts.folder_version = static_cast<FolderVersion>(version.get<int>());
    // A line twice, moved or cut where it does not show: what else was lost, nobody knows.
    if (json_document(j) != text.str())
      journal.damage.push_back({"file-reformatted", {{"file", "journal.json"}}});
    if (!signed_by_cluster(run_dir, text.str())) journal.damage.push_back({"journal-not-signed"});
    return journal;
  } catch (const json::exception& error) {
    return Error{ErrorKind::Preflight, path + ": " + error.what()};
  }
}

// What became of the records since.
void compare_records(const std::map<std::string, std::string>& then,
                     const std::map<std::string, std::string>& now,
                     std::vector<Finding>& problems) {
  for (const auto& [name, digest] : then) {
    const auto found = now.find(name);
    if (found == now.end())
      problems.push_back({"file-removed", {{"file", name}}});
    else if (found->second != digest)
      problems.push_back({"file-changed", {{"file", name}}});
  }
  for (const auto& [name, digest] : now) {
    if (!then.contains(name)) problems.push_back({"file-added", {{"file", name}}});
  }
}

}  // namespace

Result<std::string> run_journal_json(const std::string& run_dir,
                                     const experiment::Experiment& experiment,
                                     const RunFacts& facts, const RunSpan& span) {
  const auto records = digests(run_dir);
  if (!records) return records.error();
  const char* stopped_by = facts.interrupted ? record::stopper_name(facts.stopped_by) : "";
  return json_document(json{{"format", kFormat},
                            {"version", kVersion},
                            {"title", experiment.title},
                            {"status", facts.interrupted ? "interrupted" : "completed"},
                            {"start", span.start_s},
                            {"end", span.end_s},
                            {"seed", experiment.seed},
                            {"duration_s", experiment.workload.duration_s},
                            {"schedule_hash", facts.schedule_hash},
                            {"interrupted", facts.interrupted},
                            {"interruption", facts.interruption},
                            {"stopped_by", stopped_by},
                            {"problems", facts.problems},
                            {"problems_after_stop", facts.problems_after_stop},
                            {"unasked_exits", facts.unasked_exits},
                            {"memory_mb", facts.memory_mb},
                            {"masked", true},
                            {"records", *records}});
}

Result<JudgedRun> judge_folder_records(const std::string& run_dir, const RecordDigests& known) {
  Result<JournalFile> journal = read_journal(run_dir);
  if (!journal) return journal.error();
  Result<experiment::Experiment> experiment =
      experiment::load_experiment(run_dir + "/experiment.yaml");
  if (!experiment) return Error{ErrorKind::Preflight, experiment.error().message};
  experiment->seed = journal->seed;
  experiment->workload.duration_s = journal->duration_s;
  if (const Status taken = take_recorded_terms(run_dir, *experiment); !taken) return taken.error();
  const auto now = digests(run_dir, known);
  if (!now) return now.error();
  compare_records(journal->records, *now, journal->damage);
  journal->facts.damage = std::move(journal->damage);
  return judge(run_dir, checkers_for(*experiment), journal->facts);
}

Result<JudgedRun> judge_folder_again(const std::string& run_dir, const RecordDigests& known) {
  std::ostringstream text;
  if (std::ifstream in(run_dir + "/verdict.json", std::ios::binary); in) text << in.rdbuf();
  const std::optional<StatedVerdict> stated = read_stated(text.str());
  if (stated && stated->rules > kCurrentRules)
    return Error{ErrorKind::Preflight, run_dir + "/verdict.json names rules " +
                                           std::to_string(stated->rules) +
                                           ", and this roulette knows rules up to " +
                                           std::to_string(kCurrentRules) + ": use a later one"};
  Result<JudgedRun> out = judge_folder_records(run_dir, known);
  if (out && stated) take_older_verdict(*stated, out->verdict);
  return out;
}

Result<Verdict> judge_folder(const std::string& run_dir) {
  Result<JudgedRun> judged = judge_folder_records(run_dir);
  if (!judged) return judged.error();
  return std::move(judged->verdict);
}

Result<Verdict> judge_finished(const std::string& run_dir) {
  Result<JudgedRun> judged = judge_folder_again(run_dir);
  if (!judged) return judged.error();
  require_signature(run_dir, judged->verdict);
  return std::move(judged->verdict);
}

void require_signature(const std::string& run_dir, Verdict& verdict) {
  const std::string& signature = verdict.labels.signature_file;
  if (signature.empty() || verdict.labels.signature_optional) return;
  if (fs::exists(fs::path(run_dir) / signature)) return;
  const Finding missing("identity-missing");
  add_claim(verdict.claims, Claim::open(claim_of(Topic::Folder), missing));
  Reasons reasons = std::move(verdict.findings);
  reasons.inconclusive.push_back(missing);
  set_result(verdict, std::move(reasons));
  if (verdict.older && verdict.older->today == VerdictKind::Pass)
    verdict.older->today = VerdictKind::Inconclusive;
}

}  // namespace roulette::chaos::judge
