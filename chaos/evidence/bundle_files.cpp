// See bundle_files.h.
#include "chaos/evidence/bundle_files.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>

#include <nlohmann/json.hpp>

#include "chaos/evidence/attached.h"
#include "chaos/evidence/event_chain.h"
#include "chaos/evidence/signing/run_identity.h"
#include "chaos/evidence/statement.h"
#include "chaos/evidence/views.h"
#include "chaos/experiment/desktop_files.h"
#include "chaos/experiment/footprint.h"
#include "chaos/experiment/outline.h"
#include "chaos/experiment/request_checks.h"
#include "chaos/judge/run_journal.h"
#include "chaos/judge/stated_verdict.h"
#include "common/base/json_text.h"
#include "common/runtime/durable_file.h"

namespace roulette::evidence {
namespace {

constexpr std::size_t kXOnlyKeyBytes = 32;  // BIP 340; an ECDSA wallet's key has 33

namespace fs = std::filesystem;

constexpr std::size_t kMaxRecord = std::size_t{2} << 30;
constexpr std::array<std::string_view, 7> kTopFiles{
    "environment.json", "events.ndjson",  "experiment.yaml", "faults.ndjson",
    "history.ndjson",   "journal.json",   "verdict.json"};
constexpr std::string_view kStateFolder = "state/";
constexpr std::size_t kLongestView = std::string_view("oscal/assessment-results.json").size();

// As it was given; "." and ".." are names of others.
std::string name_of(const fs::path& folder) {
  std::string name = (folder.has_filename() ? folder : folder.parent_path()).filename().string();
  if (!name.empty() && name != "." && name != "..") return name;
  std::error_code error;
  return fs::canonical(folder, error).filename().string();
}

std::set<std::uint64_t> proven_rules(const std::vector<check::FaultRecord>& faults) {
  std::set<std::uint64_t> out;
  for (const check::FaultRecord& fault : faults) out.insert(fault.rule);
  for (const check::FaultRecord& fault : faults) {
    if (!fault.counts()) out.erase(fault.rule);
  }
  return out;
}

}  // namespace

std::string bundle_folder(const std::string& path, std::size_t longest_inside) {
  return archive_folder(name_of(fs::path(path).lexically_normal()), longest_inside);
}

bool RunFiles::is_record(std::string_view name) {
  if (std::find(kTopFiles.begin(), kTopFiles.end(), name) != kTopFiles.end()) return true;
  if (name == kIdentityFile) return true;  // where the key is not in a token
  if (name == kAuditFile) return true;
  return is_archive_name(name) && name.starts_with(kStateFolder) && name.ends_with(".ndjson") &&
         name.find('/', kStateFolder.size()) == std::string_view::npos;
}

bool RunFiles::is_made_later(std::string_view name) {
  return name == kReportFile || name == kMatrixFile || name == kMutantsFile ||
         name == kCompareFile;
}

Result<RunFiles> RunFiles::read(const std::string& run_dir) {
  const fs::path folder = fs::path(run_dir).lexically_normal();
  std::vector<std::string> names(kTopFiles.begin(), kTopFiles.end());
  std::error_code error;
  for (const char* made_later :
       {kAuditFile, kIdentityFile, kReportFile, kMatrixFile, kMutantsFile, kCompareFile}) {
    if (fs::exists(folder / made_later, error)) names.emplace_back(made_later);
  }
  for (fs::directory_iterator i(folder / "state", error), end; !error && i != end;
       i.increment(error)) {
    const std::string file = i->path().filename().string();
    if (!chaos::is_desktop_file(file) && is_record(std::string(kStateFolder) + file))
      names.push_back(std::string(kStateFolder) + file);
  }
  std::map<std::string, std::string> files;
  for (const std::string& file : names) {
    const Result<Bytes> content = runtime::read_whole_file(folder / file, kMaxRecord);
    if (!content)
      return Error{ErrorKind::Preflight,
                   run_dir + " is not a finished run: " + content.error().message};
    files[file].assign(content->begin(), content->end());
  }
  std::size_t longest = kLongestView;
  for (const std::string& file : names) longest = std::max(longest, file.size());
  return RunFiles(bundle_folder(run_dir, longest), std::move(files));
}

std::string_view RunFiles::text(const std::string& name) const {
  const auto found = files_.find(name);
  return found == files_.end() ? std::string_view() : std::string_view(found->second);
}

std::vector<ArchivedFile> RunFiles::archived() const {
  std::vector<ArchivedFile> out;
  for (const auto& [name, content] : files_) out.push_back({name, content});
  return out;
}

std::vector<ArchivedFile> RunFiles::archived_under_run() const {
  std::vector<ArchivedFile> out = archived();
  for (ArchivedFile& file : out) file.name = run_ + "/" + file.name;
  return out;
}

bool shows_model(std::string_view page, const std::string& model) {
  std::string element = "<script type=\"application/json\" id=\"report-data\">";
  for (const char c : std::string_view(model).substr(0, model.find_last_not_of('\n') + 1)) {
    if (c == '<') element += "\\u003c";
    else element += c;
  }
  return page.find(element + "</script>") != std::string_view::npos;
}

Result<Derived> derive(const RunFiles& files, const std::string& run_dir) {
  const check::RulesVersion rules =
      check::stated_rules(files.text("verdict.json")).value_or(check::kCurrentRules);
  Result<check::JudgedRun> judged = check::judge_folder_records(run_dir, rules);
  if (!judged) return judged.error();
  if (rules != check::kCurrentRules) {
    const Result<check::Verdict> today = check::judge_folder(run_dir);
    if (!today) return today.error();
    check::note_other_result(judged->verdict, *today);
  }
  const Result<EventChains> chains = chain_events(files.text("events.ndjson"));
  if (!chains) return chains.error();
  Derived derived;
  derived.files.emplace_back(kChainsFile, chains_json(*chains));
  AttachedTexts attached{files.text(kMatrixFile), files.text(kMutantsFile),
                         files.text(kCompareFile)};
  if (const Status shown = check_attached(attached); !shown) {
    derived.attached_defect = shown.error().message;
    attached = {};
  }
  const check::Details details = judged->details();
  for (View& view : views_of({files.run(), *judged->records, judged->verdict, details,
                              files.text("environment.json"), files.text("journal.json"),
                              files.text("events.ndjson"), attached}))
    derived.files.emplace_back(std::move(view.name), std::move(view.content));
  derived.approval_scope = chaos::outline_of(judged->records->experiment).approval_scope;
  derived.footprint = json_line(chaos::footprint_of(judged->records->experiment));
  derived.proven_rules = proven_rules(judged->records->faults);
  derived.public_key = details.public_key;
  derived.written_secret = chaos::secret_in_file(judged->records->experiment);
  derived.verdict = std::move(judged->verdict);
  return derived;
}

govern::AuditedRun check_audit(const RunFiles& files, const Derived& derived) {
  if (!files.has(kAuditFile)) return {};
  // derive() has read it.
  const nlohmann::json journal = nlohmann::json::parse(files.text("journal.json"));
  return govern::check_audited_run(
      files.text(kAuditFile),
      {.experiment = sha256_hex(files.text("experiment.yaml")),
       .history = sha256_hex(files.text("history.ndjson")),
       .schedule = journal.at("schedule_hash").get<std::string>(),
       .seed = journal.at("seed").get<std::uint64_t>(),
       .duration_s = journal.at("duration_s").get<std::uint64_t>(),
       .approval_scope = derived.approval_scope,
       .footprint = derived.footprint});
}

Status check_cluster_signature(const RunFiles& files, const Derived& derived) {
  const auto wrong = [](const std::string& what) {
    return Error{ErrorKind::Corrupt, std::string(kIdentityFile) + ": " + what};
  };
  // Nothing there holds a key of ours; what vouches for the records is the operator's signature.
  if (derived.verdict.labels.signature_file.empty())
    return files.has(kIdentityFile)
               ? wrong("unexpected: only runs on the built-in cluster have this file")
               : Status{};
  const Bytes& key = derived.public_key;
  if (!files.has(kIdentityFile)) {
    const bool in_token = !key.empty() && key.size() != kXOnlyKeyBytes;
    if (in_token) return {};
    return wrong("missing: the run was not signed with the cluster's own key");
  }
  if (key.empty()) return wrong("no record names the wallet's key");
  const Status status = check_identity(files.text(kIdentityFile), files.text("journal.json"),
                                       files.text("verdict.json"), key);
  return status ? status : wrong(status.error().message);
}

}  // namespace roulette::evidence
