// `roulette key`, `roulette bundle` and `roulette verify`. See commands.h.
#include <algorithm>
#include <filesystem>
#include <iostream>

#include <nlohmann/json.hpp>

#include "chaos/cli/commands.h"
#include "chaos/evidence/bundle.h"
#include "chaos/evidence/signing/operator_key.h"
#include "chaos/evidence/views.h"
#include "chaos/judge/stated_verdict.h"
#include "chaos/judge/verdict_summary.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/process.h"

namespace roulette::chaos {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr std::size_t kMaxBundle = std::size_t{8} << 30;

Result<fs::path> key_path(const std::string& given) {
  if (!given.empty()) return fs::path(given);
  return evidence::default_key_path();
}

constexpr std::size_t kMaxSmallFile = 1 << 20;

// Empty for no name.
Result<std::string> small_file(const std::string& path) {
  if (path.empty()) return std::string();
  const auto content = runtime::read_whole_file(path, kMaxSmallFile);
  if (!content) return Error{ErrorKind::Usage, content.error().message};
  return std::string(content->begin(), content->end());
}

bool is_fingerprint(const std::string& text) {
  constexpr std::string_view kPrefix = "SHA256:";
  return text.starts_with(kPrefix) &&
         array_from_hex<32>(std::string_view(text).substr(kPrefix.size())).has_value();
}

void print_findings(const evidence::Verification& found) {
  for (const std::string& finding : found.findings)
    std::cout << "NOT AUTHENTIC  " << finding << "\n";
  if (!found.findings.empty())
    std::cout << "NOT AUTHENTIC: findings above: " << found.findings.size()
              << "; what this bundle states counts for nothing\n";
}

std::string signer_words(const evidence::Verification& found) {
  const std::string word = found.whole() ? "consistent" : "checked in part (last line)";
  if (found.pinned) return word + ", signed by the trusted key " + found.signer;
  return word + ", signer not pinned: " + found.signer;
}

std::string audit_words(const evidence::Verification& found) {
  if (!found.audit) return "nobody's rules";
  std::string names;
  for (const std::string& name : found.audit->approvers)
    names += (names.empty() ? "" : ", ") + name;
  return "the audit log " + found.audit->fingerprint + ", run by " + found.audit->who +
         (names.empty() ? ", no approval needed" : ", approved by " + names);
}

std::string file_names(const std::vector<std::string>& files) {
  std::string names;
  for (const std::string& name : files) names += (names.empty() ? "" : " ") + name;
  return names;
}

// All that is said of the verdict is derived from the records, never quoted from the bundle.
void print_derived(const evidence::Verification& found) {
  const check::Verdict& verdict = *found.verdict;
  std::cout << "rules: " << verdict.rules << "\n";
  for (const std::string& line : check::coverage_lines(verdict))
    std::cout << "coverage: " << line << "\n";
  if (!found.older_text.empty())
    std::cout << "written by an earlier release: result, statuses and counts were compared; the "
                 "wording of these files is covered by the signature only: "
              << file_names(found.older_text) << "\n";
  std::cout << "verdict, derived again from the records: " << check::verdict_name(verdict.verdict)
            << "\n"
            << verdict.headline << "\n";
  for (const std::string& line : check::other_result_lines(verdict)) std::cout << line << "\n";
}

void print_consistent(const evidence::Verification& found) {
  std::cout << found.run << ": " << found.files << " files, " << found.bytes << " bytes, "
            << signer_words(found)
            << "\nrecords signed by the cluster's own key (which cluster, not who ran it): "
            << (found.identity.empty() ? "no" : found.identity)
            << "\ntime stamp: " << (found.time_stamp ? found.time_stamp->at : "none")
            << (found.time_stamp && !found.time_stamp->pinned ? ", authority not pinned" : "")
            << "\nallowed by: " << audit_words(found) << "\n";
  print_derived(found);
  const auto page_among = [](const std::vector<std::string>& files) {
    return std::find(files.begin(), files.end(), "report.html") != files.end();
  };
  if (found.report_page && !page_among(found.older_text) && !page_among(found.unchecked))
    std::cout << "report.html: its figures were compared, how it presents them was not\n";
}

// The last line: what was not checked is not passed over.
void print_unchecked(const evidence::Verification& found) {
  std::cout << "CHECKED IN PART: ";
  if (found.views > evidence::kViews)
    std::cout << "the bundle has views of number " << found.views << ", this build makes number "
              << evidence::kViews;
  else
    std::cout << "the sentences in verdict.json are not those that this build writes for its "
                 "findings (`roulette explain` prints them)";
  std::cout << ": records, verdict, hashes, chains and signatures were checked, and by their "
               "hashes alone: "
            << file_names(found.unchecked) << "\n";
}

// A part that could not be looked at is no 0.
int verify_code(const evidence::Verification& found) {
  if (!found.consistent()) return kExitFail;
  return found.whole() ? kExitPass : kExitInconclusive;
}

json todays_result(const evidence::Verification& found) {
  if (!found.verdict) return nullptr;
  const check::Verdict& verdict = *found.verdict;
  return check::verdict_name(verdict.other ? verdict.other->verdict : verdict.verdict);
}

json as_json(const evidence::Verification& found) {
  return {{"run", found.run},
          {"consistent", found.consistent() && found.whole()},
          {"views", found.views},
          {"checked_by_hash_only", found.unchecked},
          {"report_page_presentation_checked", found.report_page ? json(false) : json(nullptr)},
          {"files", found.files},
          {"bytes", found.bytes},
          {"signer", found.signer.empty() ? json(nullptr) : json(found.signer)},
          {"pinned", found.pinned},
          {"time_stamp", found.time_stamp ? json(found.time_stamp->at) : json(nullptr)},
          {"time_stamp_pinned", found.time_stamp && found.time_stamp->pinned},
          {"run_identity", found.identity.empty() ? json(nullptr) : json(found.identity)},
          {"audit_log", found.audit ? json(found.audit->fingerprint) : json(nullptr)},
          {"approved_by", found.audit ? json(found.audit->approvers) : json(nullptr)},
          {"verdict",
           found.verdict ? json(check::verdict_name(found.verdict->verdict)) : json(nullptr)},
          {"rules", found.verdict ? json(found.verdict->rules) : json(nullptr)},
          {"verdict_under_current_rules", todays_result(found)},
          {"covered_by_signature_only", found.older_text},
          {"findings", found.findings}};
}

}  // namespace

int key_new_command(const KeyOptions& options) {
  const Result<fs::path> path = key_path(options.path);
  if (!path) return report_error(path.error());
  runtime::KernelEntropy entropy;
  const auto key = evidence::make_operator_key(*path, entropy);
  if (!key) return report_error(key.error());
  std::cout << path->string() << "\n" << evidence::fingerprint(key->public_key()) << "\n";
  return kExitPass;
}

int key_show_command(const KeyOptions& options) {
  const Result<fs::path> path = key_path(options.path);
  if (!path) return report_error(path.error());
  const auto key = evidence::read_operator_key(*path);
  if (!key) return report_error(key.error());
  const auto pem = evidence::public_key_pem(key->public_key());
  if (!pem) return report_error(pem.error());
  std::cout << evidence::fingerprint(key->public_key()) << "\n" << *pem;
  return kExitPass;
}

// For the reader, not for the proof: a bundle does without it, and says why. A statement that has
// its time stamp is of the files that there were.
Status add_missing_report(const BundleOptions& options) {
  ReportOptions report;
  report.run_dir = options.run_dir;
  report.web_dir = options.web_dir;
  std::error_code unused;
  if (!options.time_stamp.empty()) return {};
  if (!fs::exists(report_page(report), unused)) return make_report(report);
  // The page of an earlier release shows that release's views.
  const auto verdict =
      runtime::read_whole_file(fs::path(options.run_dir) / "verdict.json", kMaxBundle);
  if (!verdict ||
      check::stated_wording(std::string(verdict->begin(), verdict->end())) >= evidence::kViews)
    return {};
  return make_report(report);
}

int bundle_command(const BundleOptions& options) {
  const Result<fs::path> path = key_path(options.key);
  if (!path) return report_error(path.error());
  const auto key = evidence::read_operator_key(*path);
  if (!key) return report_error(key.error());
  const auto stamp = small_file(options.time_stamp);
  if (!stamp) return report_error(stamp.error());
  const Status report = add_missing_report(options);
  const auto bundle = evidence::make_bundle(options.run_dir, *key, *stamp);
  if (!bundle) return report_error(bundle.error());
  const std::string out =
      options.out_file.empty()
          ? (fs::path(options.run_dir) / "").parent_path().string() + ".tar"
          : options.out_file;
  const Status written = runtime::write_file_durably(out, as_bytes(bundle->archive), 0644);
  if (!written)
    return report_error({ErrorKind::Preflight, out + ": " + written.error().message});
  if (!report) std::cerr << "bundled without report.html: " << report.error().message << "\n";
  std::cerr << bundle->files << " files, verdict "
            << check::verdict_name(bundle->verdict.verdict) << ", signed by "
            << evidence::fingerprint(key->public_key()) << "\n";
  for (const std::string& line : check::other_result_lines(bundle->verdict))
    std::cerr << line << "\n";
  std::cout << out << "\n";
  return kExitPass;
}

int verify_command(const VerifyOptions& options) {
  // An unset variable of a script is nobody to trust.
  for (const auto& [flag, value] : {std::pair{"--trust", &options.trust},
                                    std::pair{"--tsa", &options.authority},
                                    std::pair{"--governance", &options.governance}}) {
    if (*value && (*value)->empty())
      return report_error({ErrorKind::Usage, std::string(flag) + " names nothing"});
  }
  if (options.governance && !is_fingerprint(*options.governance))
    return report_error({ErrorKind::Usage, "--governance " + *options.governance +
                                               ": no fingerprint (SHA256: and 64 digits)"});
  std::string trusted;
  if (options.trust) {
    const auto named = evidence::trusted_fingerprint(*options.trust);
    if (!named) return report_error(named.error());
    trusted = *named;
  }
  const auto authority = small_file(options.authority.value_or(""));
  if (!authority) return report_error(authority.error());
  if (fs::is_directory(options.bundle))
    return report_error(
        {ErrorKind::Usage, options.bundle + ": a folder: `roulette bundle` makes the file of it"});
  const auto archive = runtime::read_whole_file(options.bundle, kMaxBundle);
  if (!archive) return report_error({ErrorKind::Preflight, archive.error().message});
  const auto found = evidence::verify_bundle(
      {reinterpret_cast<const char*>(archive->data()), archive->size()}, trusted, *authority,
      options.governance.value_or(""), options.min_rules);
  if (!found) return report_error(found.error().with_context(options.bundle));
  const int code = verify_code(*found);
  if (options.json) {
    std::cout << as_json(*found).dump(2) << "\n";
    return code;
  }
  print_findings(*found);
  if (found->consistent()) print_consistent(*found);
  if (found->consistent() && !found->whole()) print_unchecked(*found);
  return code;
}

}  // namespace roulette::chaos
