// The files of a run by name, and what is derived from them for a bundle.
//
// Invariant: secrets, logs and process folders are never among them: names are chosen, not left
// out.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "chaos/base/attestation/operator_key.h"
#include "chaos/evidence/govern/audited_run.h"
#include "chaos/evidence/statement.h"
#include "chaos/evidence/ustar.h"
#include "chaos/judge/judged_run.h"

namespace roulette::chaos::evidence {

inline constexpr char kPublicKeyFile[] = "operator.pub.pem";
inline constexpr char kManifestFile[] = "manifest.json";
inline constexpr char kEnvelopeFile[] = "statement.dsse.json";
inline constexpr char kTimeStampFile[] = "statement.tsr";  // where one was given
inline constexpr char kChainsFile[] = "chains.json";
inline constexpr char kReportModelFile[] = "report.json";
inline constexpr const char* kAuditFile = govern::kLogFile;  // of a run under rules
inline constexpr char kReportFile[] = "report.html";  // where one was made
inline constexpr char kCeremoniesFile[] = "ceremonies.json";  // only in a bundle of ceremonies
inline constexpr char kRunBundlesFolder[] = "bundles/";  // only in the bundle of an exploration

// The name of the folder in an archive whose other names have up to `longest_inside` bytes.
[[nodiscard]] std::string bundle_folder(const std::string& path, std::size_t longest_inside);

// A file that may not fit into memory.
struct LargeFile {
  std::uint64_t size = 0;
  std::string sha256;
  files::Producer content;  // unset where only the hash was kept
};
[[nodiscard]] Result<LargeFile> hashed_file(const files::Producer& content);
// Also copies it to a new file in a temporary folder, from which it is read later.
[[nodiscard]] Result<LargeFile> stored_file(const std::filesystem::path& path,
                                            const files::Producer& content);

class RunFiles {
 public:
  RunFiles(std::string run, std::map<std::string, std::string> files)
      : run_(std::move(run)), files_(std::move(files)) {}
  // The records of a finished run's folder. Preflight when one that every run has is missing.
  [[nodiscard]] static Result<RunFiles> read(const std::string& run_dir);
  // Whether a name is one that a bundle may hold.
  [[nodiscard]] static bool is_record(std::string_view name);
  // And those that somebody may have put there after the run: the report and what it cites.
  [[nodiscard]] static bool is_made_later(std::string_view name);
  // Those that are parsed as a whole, and so are held in memory.
  [[nodiscard]] static bool is_document(std::string_view name);
  // Of a document: whether parsing it would take too much memory.
  [[nodiscard]] static bool has_too_many_values(std::string_view name, std::string_view text);

  [[nodiscard]] const std::string& run() const { return run_; }
  [[nodiscard]] bool has(const std::string& name) const {
    return files_.contains(name) || large_.contains(name);
  }
  [[nodiscard]] std::size_t count() const { return files_.size() + large_.size(); }
  [[nodiscard]] std::vector<ListedFile> listed() const;  // by name
  // A file that is not there is empty.
  [[nodiscard]] ListedFile listed(const std::string& name) const;
  [[nodiscard]] files::Producer content(const std::string& name) const;
  void add_large(const std::string& name, LargeFile file) { large_[name] = std::move(file); }
  [[nodiscard]] Status add_from(const std::filesystem::path& folder, const std::string& name);
  // Preflight if a record in the run's folder was written or replaced after it was read.
  [[nodiscard]] Status check_unchanged() const;

  // Of the files in memory only.
  [[nodiscard]] std::string_view text(const std::string& name) const;  // empty for none
  void add(const std::string& name, std::string content) { files_[name] = std::move(content); }
  void remove(const std::string& name) { files_.erase(name); }
  [[nodiscard]] const std::map<std::string, std::string>& all() const { return files_; }
  // Views into this.
  [[nodiscard]] std::vector<ArchivedFile> archived() const;
  [[nodiscard]] std::vector<ArchivedFile> archived_under_run() const;

 private:
  std::string run_;
  std::map<std::string, std::string> files_;
  std::map<std::string, LargeFile> large_;
  std::map<std::filesystem::path, std::string> versions_;  // of the records, when they were read
};

struct Derived {
  judge::Verdict verdict;
  std::shared_ptr<const judge::JudgedRun> judged;
  std::string chains, report;                             // chains.json and report.json
  std::vector<std::pair<std::string, LargeFile>> views;   // the other views
  Bytes public_key;  // of the system's own signature; empty where no record names one
  std::string approval_scope;  // that an audit log must name for this run
  std::string footprint;       // that it must state, if the run was part of an exploration
  std::string attached_defect;  // why what is attached cannot be shown; the report is without it
  std::set<std::uint64_t> proven_rules;  // of `faults`, by index: all their faults are proven
};
// The cluster's own signature is there and of these records. A key in a token signs payments only:
// such a run has none.
[[nodiscard]] Status check_cluster_signature(const RunFiles& files, const Derived& derived);
// The audit log allowed this run, where there is one. Findings name its lines.
[[nodiscard]] govern::AuditedRun check_audit(const RunFiles& files, const Derived& derived);
// A report's page holds its model whole, in the one spelling that render.mjs gives it.
[[nodiscard]] bool shows_model(std::string_view page, const std::string& model);
// `run_dir` holds the same records as `files`.
[[nodiscard]] Result<Derived> derive(const RunFiles& files, const std::string& run_dir);

}  // namespace roulette::chaos::evidence
