// See bundle_files.h.
#include "chaos/evidence/bundle_files.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <future>

#include <sys/stat.h>

#include "chaos/base/attestation/run_identity.h"
#include "chaos/base/files/file_writer.h"
#include "chaos/base/files/record_file.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/evidence/attached.h"
#include "chaos/evidence/event_chain.h"
#include "chaos/evidence/limits.h"
#include "chaos/evidence/statement.h"
#include "chaos/evidence/views.h"
#include "chaos/experiment/desktop_files.h"
#include "chaos/experiment/footprint.h"
#include "chaos/experiment/outline.h"
#include "chaos/judge/run_journal.h"
#include "common/base/json_text.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence {
namespace {

namespace fs = std::filesystem;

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

std::set<std::uint64_t> proven_rules(const std::vector<judge::FaultRecord>& faults) {
  std::set<std::uint64_t> out;
  for (const judge::FaultRecord& fault : faults) out.insert(fault.rule);
  for (const judge::FaultRecord& fault : faults) {
    if (!fault.counts()) out.erase(fault.rule);
  }
  return out;
}

// Changes when the file is written or replaced. No program can set the time of the last change.
std::string file_version(const fs::path& path) {
  struct stat facts {};
  if (::stat(files::stored_path(path).c_str(), &facts) != 0) return "";
  return std::to_string(facts.st_ino) + " " + std::to_string(facts.st_size) + " " +
         std::to_string(facts.st_ctim.tv_sec) + " " + std::to_string(facts.st_ctim.tv_nsec);
}

files::Producer content_of(const fs::path& path) {
  return [path](const files::Sink& out) { return files::read_record(path, out); };
}

// Sets the size and the hash of `file`.
Status hash_into(LargeFile& file, const files::Producer& content, const files::Sink& copy) {
  crypto::Sha256 hash;
  Status read = content([&](std::string_view piece) {
    file.size += piece.size();
    hash.update(as_bytes(piece));
    if (copy) copy(piece);
  });
  file.sha256 = to_hex(hash.finish());
  return read;
}

Status judge_into(Derived& out, const RunFiles& files, const std::string& run_dir) {
  judge::RecordDigests digests;
  for (const ListedFile& file : files.listed()) digests[file.name] = file.sha256;
  Result<judge::JudgedRun> judged = judge::judge_folder_again(run_dir, digests);
  if (!judged) return judged.error();
  out.judged = std::make_shared<judge::JudgedRun>(std::move(*judged));
  return {};
}

Status derive_views(Derived& out, const RunFiles& files) {
  AttachedTexts attached{files.text(kMatrixFile), files.text(kMutantsFile),
                         files.text(kCompareFile)};
  if (const Status shown = check_attached(attached); !shown) {
    out.attached_defect = shown.error().message;
    attached = {};
  }
  const auto details = std::make_shared<judge::Details>(out.judged->details());
  out.public_key = details->public_key;
  const Facts facts{files.run(), *out.judged->records, out.judged->verdict, *details,
                    std::string(files.text("environment.json")),
                    std::string(files.text("journal.json"))};
  auto report = report_json(facts, files.content("events.ndjson"), attached);
  if (!report) return report.error();
  out.report = std::move(*report);
  // A view is made again when it is archived, so it keeps alive what `facts` refers to.
  for (const View& view : streamed_views()) {
    const auto content = [view, facts, details, run = out.judged](const files::Sink& sink) {
      view.write(facts, sink);
      return Status();
    };
    out.views.emplace_back(view.name, hashed_file(content).value());
  }
  return {};
}

}  // namespace

Result<LargeFile> hashed_file(const files::Producer& content) {
  LargeFile file{0, "", content};
  if (const Status read = hash_into(file, content, {}); !read) return read.error();
  return file;
}

Result<LargeFile> stored_file(const fs::path& path, const files::Producer& content) {
  LargeFile file{0, "", content_of(path)};
  const Status written = files::write_scratch_file(
      path, [&](const files::Sink& copy) { return hash_into(file, content, copy); });
  if (!written) return written.error();
  return file;
}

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

bool RunFiles::is_document(std::string_view name) {
  if (is_record(name)) return name == kAuditFile || !name.ends_with(".ndjson");
  return is_made_later(name) || name == kPublicKeyFile || name == kManifestFile ||
         name == kEnvelopeFile || name == kTimeStampFile || name == kChainsFile ||
         name == kCeremoniesFile || name == "explore.json" || name == "compare.json";
}

bool RunFiles::has_too_many_values(std::string_view name, std::string_view text) {
  return name.ends_with(".json") && json_size(text).values > kMaxDocumentValues;
}

Result<RunFiles> RunFiles::read(const std::string& run_dir) {
  const fs::path folder = fs::path(run_dir).lexically_normal();
  std::vector<std::string> names(kTopFiles.begin(), kTopFiles.end());
  for (const char* made_later :
       {kAuditFile, kIdentityFile, kReportFile, kMatrixFile, kMutantsFile, kCompareFile}) {
    if (files::record_exists(folder / made_later)) names.emplace_back(made_later);
  }
  for (const std::string& file : files::record_names(folder / "state")) {
    if (!experiment::is_desktop_file(file) && is_record(std::string(kStateFolder) + file))
      names.push_back(std::string(kStateFolder) + file);
  }
  if (names.size() > kMaxMembers)
    return Error{ErrorKind::Preflight, run_dir + ": " + kTooManyMembers};
  std::size_t longest = kLongestView;
  for (const std::string& file : names) longest = std::max(longest, file.size());
  RunFiles files(bundle_folder(run_dir, longest), {});
  for (const std::string& file : names) {
    const Status added = files.add_from(folder, file);
    if (added) continue;
    const bool there = files::record_exists(folder / file);
    return Error{ErrorKind::Preflight,
                 (there ? "" : run_dir + " is not a finished run: ") + added.error().message};
  }
  return files;
}

Status RunFiles::add_from(const fs::path& folder, const std::string& name) {
  const fs::path path = folder / name;
  if (is_record(name)) versions_[path] = file_version(path);
  const auto refusal = [&path](const char* why) {
    return Error{ErrorKind::Preflight, path.string() + why};
  };
  std::error_code absent;  // reading reports that
  if (fs::is_other(fs::status(files::stored_path(path), absent)))
    return refusal(": not a regular file");
  const std::uint64_t stored = fs::file_size(files::stored_path(path), absent);
  const std::uint64_t least_size = absent ? 0 : stored;
  if (!is_document(name)) {
    if (least_size > kMaxMemberBytes)
      return refusal(" exceeds 8 GiB. Divide the test into shorter runs");
    Result<LargeFile> file = hashed_file(content_of(path));
    if (!file) return file.error();
    add_large(name, std::move(*file));
    return {};
  }
  std::string& document = files_[name] = "";
  std::uint64_t room = kMaxDocumentBytes;
  for (const auto& [other, text] : files_) room -= std::min<std::uint64_t>(room, text.size());
  bool fits = least_size <= room;
  const auto take = [&](std::string_view piece) {
    fits = fits && document.size() + piece.size() <= room;
    if (fits) document += piece;
  };
  if (fits) document.reserve(least_size);
  Status done = fits ? files::read_record(path, take) : Status();
  if (!fits) return refusal(": with it, the files that are read whole are larger than 256 MiB");
  return has_too_many_values(name, document) ? refusal(kTooManyValues) : done;
}

Status RunFiles::check_unchanged() const {
  for (const auto& [path, version] : versions_) {
    if (file_version(path) != version)
      return Error{ErrorKind::Preflight, path.string() + " changed while it was read: try again"};
  }
  return {};
}

ListedFile RunFiles::listed(const std::string& name) const {
  const auto found = large_.find(name);
  if (found == large_.end()) return listed_file(name, text(name));
  return {name, found->second.size, found->second.sha256};
}

std::vector<ListedFile> RunFiles::listed() const {
  std::vector<ListedFile> out;
  for (const auto& file : files_) out.push_back(listed(file.first));
  for (const auto& file : large_) out.push_back(listed(file.first));
  std::ranges::sort(out, {}, &ListedFile::name);
  return out;
}

files::Producer RunFiles::content(const std::string& name) const {
  if (const auto found = large_.find(name); found != large_.end()) return found->second.content;
  return files::producer_of(text(name));
}

std::string_view RunFiles::text(const std::string& name) const {
  ROULETTE_ASSERT(!large_.contains(name));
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
  auto chaining = std::async([&files] { return chain_events(files.content("events.ndjson")); });
  Derived derived;
  if (const Status done = judge_into(derived, files, run_dir); !done) return done.error();
  const Result<EventChains> chains = chaining.get();
  if (!chains) return chains.error();
  derived.chains = chains_json(*chains);
  if (const Status done = derive_views(derived, files); !done) return done.error();
  if (const Status same = files.check_unchanged(); !same) return same.error();
  const auto& judged = derived.judged;
  derived.approval_scope = experiment::outline_of(judged->records->experiment).approval_scope;
  derived.footprint = json_line(experiment::footprint_of(judged->records->experiment));
  derived.proven_rules = proven_rules(judged->records->faults);
  derived.verdict = judged->verdict;
  return derived;
}

govern::AuditedRun check_audit(const RunFiles& files, const Derived& derived) {
  if (!files.has(kAuditFile)) return {};
  // derive() has read it.
  const json journal = json::parse(files.text("journal.json"));
  return govern::check_audited_run(
      files.text(kAuditFile),
      {.experiment = sha256_hex(files.text("experiment.yaml")),
       .history = files.listed("history.ndjson").sha256,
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
    if (!key.empty() && derived.verdict.labels.signature_optional) return {};
    return wrong("missing: the run was not signed with the cluster's own key");
  }
  if (key.empty()) return wrong("no record names the wallet's key");
  const Status status = check_identity(files.text(kIdentityFile), files.text("journal.json"),
                                       files.text("verdict.json"), key);
  return status ? status : wrong(status.error().message);
}

}  // namespace roulette::chaos::evidence
