// `roulette verify`: checks a bundle and prints what could be shown.
#include <algorithm>
#include <filesystem>
#include <iostream>
#include <map>

#include "chaos/base/attestation/operator_key.h"
#include "chaos/base/attestation/time_token.h"
#include "chaos/cli/command.h"
#include "chaos/evidence/bundle.h"
#include "chaos/evidence/bundle_kind.h"
#include "chaos/evidence/canary/verify_chain.h"
#include "chaos/evidence/exploration/exploration_bundle.h"
#include "chaos/evidence/govern/audit_log.h"
#include "chaos/evidence/series_comparison.h"
#include "chaos/evidence/unpacked_records.h"
#include "chaos/evidence/views.h"
#include "chaos/experiment/registry.h"
#include "chaos/judge/stated_verdict.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/view/exploration/sentences.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

struct VerifyOptions {
  std::string bundle, authority, head, audit_log;
  std::optional<std::string> trust, governance;
  std::uint32_t min_rules = 1;
  bool json = false;
};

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
              << "; do not rely on this bundle\n";
}

std::string signer_words(const evidence::Verification& found) {
  const std::string word = found.whole() ? "consistent" : "checked in part (last line)";
  if (found.pinned) return word + ", signed by the trusted key " + found.signer;
  return word + ", signer not pinned: " + found.signer;
}

void print_older_text(const evidence::Verification& found) {
  if (found.older_text.empty()) return;
  std::cout << "written by an earlier release, and covered by the signature only: "
            << joined(found.older_text, " ") << "\n";
}

std::string time_stamp_words(const evidence::Verification& found) {
  if (!found.time_stamp) return "none";
  return found.time_stamp->at + (found.time_stamp->pinned ? "" : ", authority not pinned");
}

// Of a verdict.json, only the result under older rules is quoted. The worse result comes first.
void print_derived(const evidence::Verification& found) {
  const judge::Verdict& verdict = *found.verdict;
  std::cout << "rules: " << verdict.stated_rules() << "\n";
  for (const std::string& line : judge::coverage_lines(verdict))
    std::cout << "coverage: " << line << "\n";
  for (const evidence::TestedItem& item : found.tested)
    std::cout << "tested: " << evidence::tested_line(item) << "\n";
  print_older_text(found);
  const std::string stated = "verdict, stated and signed under rules " +
                             std::to_string(verdict.stated_rules()) + ": " +
                             judge::verdict_name(verdict.stated()) + "\n";
  const bool stated_is_worse = judge::is_worse(verdict.stated(), verdict.today());
  std::cout << (stated_is_worse ? stated : "")
            << "verdict, derived again from the records: " << judge::verdict_name(verdict.today())
            << "\n"
            << verdict.headline << "\n"
            << (verdict.older && !stated_is_worse ? stated : "");
  for (const std::string& line : judge::other_result_lines(verdict)) std::cout << line << "\n";
  if (judge::is_unconfirmed_pass(verdict))
    std::cout << "PASS NOT CONFIRMED: verdict.json says pass, but " << verdict.reasons.front()
              << "\n";
}

void print_consistent(const evidence::Verification& found) {
  std::cout
      << found.run << ": " << found.files << " files, " << found.bytes << " bytes, "
      << signer_words(found)
      << "\nrecords signed by the cluster's own key (identifies the cluster, not the operator): "
      << (found.identity.empty() ? "no" : found.identity)
      << "\ntime stamp: " << time_stamp_words(found)
      << "\nallowed by: " << evidence::audit_words(found) << "\n";
  print_derived(found);
  const auto page_among = [](const std::vector<std::string>& files) {
    return std::find(files.begin(), files.end(), "report.html") != files.end();
  };
  if (found.report_page && !page_among(found.older_text) && !page_among(found.unchecked))
    std::cout << "report.html: its figures were checked, but not its presentation\n";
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
  std::cout << ": records, verdict, hashes, chains and signatures were checked; these files were "
               "checked by hash only: "
            << joined(found.unchecked, " ") << "\n";
}

// A part that could not be looked at is no 0.
int verify_code(const evidence::Verification& found) {
  if (!found.consistent()) return kExitFail;
  if (found.verdict && judge::is_unconfirmed_pass(*found.verdict)) return kExitInconclusive;
  return found.whole() ? kExitPass : kExitInconclusive;
}

json todays_result(const evidence::Verification& found) {
  return found.verdict ? json(judge::verdict_name(found.verdict->today())) : json(nullptr);
}

json strength_of(const evidence::Verification& found) {
  if (!found.verdict) return nullptr;
  return json::parse(
      judge::strength_json(found.verdict->strength, found.verdict->labels.operation));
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
           found.verdict ? json(judge::verdict_name(found.verdict->stated())) : json(nullptr)},
          {"rules", found.verdict ? json(found.verdict->stated_rules()) : json(nullptr)},
          {"strength", strength_of(found)},
          {"verdict_under_current_rules", todays_result(found)},
          {"covered_by_signature_only", found.older_text},
          {"findings", found.findings}};
}

void print_left_out(const std::vector<std::string>& left_out) {
  for (const std::string& what : left_out)
    std::cout << "LEFT OUT: in the audit log, " << what << "\n";
}

// How many cells have each status, and how many runs each verdict.
json exploration_counts(const explore::Exploration& exploration) {
  std::map<std::string, std::size_t> cells, runs;
  for (const explore::Cell& cell : exploration.cells)
    ++cells[std::string(record::status_row(cell.result.status).word)];
  for (const explore::RunEntry& run : exploration.runs) ++runs[run.verdict];
  return {{"cells", cells}, {"runs", runs}};
}

void print_exploration(const evidence::ExplorationVerification& found) {
  const evidence::Verification& bundle = found.bundle;
  std::cout << bundle.run << ": an exploration, " << bundle.files << " files, " << bundle.bytes
            << " bytes, " << signer_words(bundle) << "\ntime stamp: " << time_stamp_words(bundle)
            << "\n";
  for (const std::string& words : found.allowed_by) std::cout << "allowed by: " << words << "\n";
  print_older_text(bundle);
  const json counts = exploration_counts(*found.exploration);
  for (const char* what : {"runs", "cells"}) {
    std::vector<std::string> shares;
    for (const auto& one : counts.at(what).items())
      shares.push_back(one.value().dump() + " " + one.key());
    std::cout << what << ": " << (shares.empty() ? "none" : joined(shares, ", ")) << "\n";
  }
  for (const std::string& what : found.caveats.not_covered)
    std::cout << "not covered: " << what << "\n";
  for (const std::string& what : found.caveats.not_checked)
    std::cout << "not checked: " << what << "\n";
  for (const explore::ExplorationFinding& finding : found.exploration->findings)
    std::cout << "finding: " << finding.code << "\n";
  if (!found.operation.empty())
    std::cout << "strength: " << judge::strength_sentence(found.strength, found.operation)
              << view::skipped_words(found.skipped)
              << view::untested_words(*found.exploration) << "\n";
  const judge::VerdictKind stated = explore::verdict_of(*found.exploration);
  const std::string older = std::string("verdict, stated and signed by an earlier release: ") +
                            judge::verdict_name(stated) + "\n";
  const bool stated_is_worse = judge::is_worse(stated, found.verdict_today());
  std::cout << (found.is_older && stated_is_worse ? older : "")
            << "verdict, derived again from the records: "
            << judge::verdict_name(found.verdict_today()) << "\n"
            << (found.is_older && !stated_is_worse ? older : "");
  for (const std::string& why : found.caveats.against_pass)
    std::cout << "PASS NOT CONFIRMED: explore.json says pass, but " << why << "\n";
  print_left_out(found.caveats.left_out);
}

Result<int> verify_exploration(const VerifyOptions& options,
                               const evidence::UnpackedRecords& unpacked,
                               const evidence::Requirements& required) {
  const auto found = evidence::verify_exploration_bundle(unpacked, required);
  if (!found) return found.error().with_context(options.bundle);
  const evidence::Verification& bundle = found->bundle;
  const bool is_unconfirmed = bundle.consistent() && !found->is_confirmed();
  const int code = is_unconfirmed ? kExitInconclusive : verify_code(bundle);
  if (options.json) {
    json out = as_json(bundle);
    out["exploration"] = nullptr;
    if (found->exploration) {
      out["exploration"] = exploration_counts(*found->exploration);
      out["exploration"]["allowed_by"] = found->allowed_by;
      out["exploration"]["not_covered"] = found->caveats.not_covered;
      out["exploration"]["not_checked"] = found->caveats.not_checked;
      out["exploration"]["against_pass"] = found->caveats.against_pass;
      out["exploration"]["left_out"] = found->caveats.left_out;
      out["exploration"]["skipped"] = found->skipped;
      out["verdict"] = judge::verdict_name(
          found->is_older ? explore::verdict_of(*found->exploration) : found->verdict());
      out["verdict_under_current_rules"] = judge::verdict_name(found->verdict_today());
      out["strength"] = json::parse(judge::strength_json(found->strength, found->operation));
    }
    std::cout << out.dump(2) << "\n";
    return code;
  }
  print_findings(bundle);
  if (bundle.consistent()) print_exploration(*found);
  if (bundle.consistent() && !bundle.whole()) print_unchecked(bundle);
  return code;
}

Result<int> verify_of_kind(const VerifyOptions& options, const std::string& name,
                           const evidence::UnpackedRecords& unpacked,
                           const evidence::Requirements& required) {
  const auto& kind = experiment::registry().at<evidence::BundleKind>(name);
  const auto found = kind.verify(unpacked, required);
  if (!found) return found.error().with_context(options.bundle);
  const evidence::Verification& bundle = found->bundle;
  const int code = found->left_out.empty() ? verify_code(bundle) : kExitInconclusive;
  if (options.json) {
    json out = as_json(bundle);
    out[name] = json::parse(found->json);
    std::cout << out.dump(2) << "\n";
    return code;
  }
  print_findings(bundle);
  if (bundle.consistent()) {
    std::cout << bundle.run << ": " << kind.noun << ", " << signer_words(bundle)
              << "\ntime stamp: " << time_stamp_words(bundle) << "\n";
    print_older_text(bundle);
    std::cout << found->lines;
    if (!bundle.whole()) print_unchecked(bundle);
  }
  print_left_out(found->left_out);
  return code;
}

Result<int> verify_segments(const VerifyOptions& options, const evidence::Requirements& required) {
  evidence::SeriesComparison series;
  const auto verify_one = [&](const fs::path& file) -> Result<evidence::canary::BundleFacts> {
    std::string against_earlier;
    const auto found = evidence::verify_unpacked(
        evidence::UnpackedRecords::of_file(file), required,
        [&](const evidence::UnpackedRecords& /*files*/, const evidence::Derived& derived) {
          against_earlier = series.take(file.filename(), derived);
        });
    if (!found) return found.error();
    evidence::canary::BundleFacts facts{found->findings, found->run, found->signer, "", 0,
                                        found->whole(), "", against_earlier};
    if (const auto& verdict = found->verdict) {
      facts.verdict = judge::verdict_name(verdict->stated());
      facts.verdict_today = judge::verdict_name(verdict->today());
      facts.is_unconfirmed = judge::is_unconfirmed_pass(*verdict);
      facts.seed = verdict->seed;
    }
    return facts;
  };
  return evidence::canary::verify_chain(
      {options.bundle, required.trusted, options.head, verify_one, options.json});
}

Result<int> verify_command(const VerifyOptions& options) {
  if (options.governance && !is_fingerprint(*options.governance))
    return Error{ErrorKind::Usage, "--governance " + *options.governance +
                                       ": not a valid fingerprint (SHA256: and 64 hex digits)"};
  std::string trusted;
  if (options.trust) {
    const auto named = trusted_fingerprint(*options.trust);
    if (!named) return named.error();
    trusted = *named;
  }
  const auto authority =
      options.authority.empty() ? std::string() : read_authority_certificates(options.authority);
  if (!authority) return authority.error().with_context("--tsa");
  const auto log = options.audit_log.empty() ? std::string()
                                             : evidence::govern::intact_log_text(options.audit_log);
  if (!log) return log.error().with_context("--audit-log");
  std::error_code unused;
  const bool is_chain =
      fs::is_directory(fs::path(options.bundle) / evidence::canary::kLinks.folder, unused);
  if (!is_chain && !options.head.empty())
    return Error{ErrorKind::Usage, "--head applies only to the folder of a canary"};
  if (!is_chain && fs::is_directory(options.bundle))
    return Error{
        ErrorKind::Usage,
        options.bundle + ": this is a folder: create a bundle from it with `roulette bundle`"};
  const evidence::Requirements required{trusted, *authority, options.governance.value_or(""),
                                        options.min_rules, *log};
  if (is_chain) return verify_segments(options, required);
  const auto unpacked = evidence::UnpackedRecords::of_file(options.bundle);
  if (unpacked && evidence::is_exploration_bundle(*unpacked))
    return verify_exploration(options, *unpacked, required);
  for (const auto& [name, kind] : experiment::registry().all<evidence::BundleKind>()) {
    if (unpacked && kind->recognises(*unpacked))
      return verify_of_kind(options, name, *unpacked, required);
  }
  const auto found = evidence::verify_unpacked(unpacked, required);
  if (!found) return found.error().with_context(options.bundle);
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

const Registration kVerifyCommand(Task::Evidence, "verify", [](Command& c) {
  c.summary = "Check a bundle's contents and signatures, and derive its verdict again";
  c.example = "roulette verify runs/RUN.tar --trust operator.pub.pem";
  c.exit_codes =
      "0: the bundle is intact, whatever its verdict. 1: it is not authentic. 2 also means "
      "that only a part could be checked, that a pass is not confirmed, or that "
      "something was left out.";
  auto& o = c.runs(verify_command);
  c.text("BUNDLE", o.bundle, "Bundle file, .tar or .tar.gz, or the folder of a canary").required();
  c.text("--head SHA256", o.head, "Require that a canary's chain has the link with this hash");
  c.text("--trust KEY", o.trust, "Require this signer: a fingerprint or a key file")
      .by_default("any signer, which shows consistency only");
  c.text("--tsa FILE", o.authority,
         "Require a time stamp by the authority with this certificate (PEM, DER or PKCS #7)");
  c.text("--governance FINGERPRINT", o.governance,
         "Require that this audit log allowed the run; `govern init` prints the fingerprint");
  c.text(
       "--audit-log FOLDER", o.audit_log,
       "Report the explored runs and key renewals in this governance folder that the bundle lacks")
      .by_default("only the copies in the bundle");
  c.number("--min-rules N", o.min_rules, "Refuse a verdict under an older version of the rules", 1,
           1'000'000);
  c.toggle("--json", o.json, "Print the result as JSON");
});

}  // namespace
}  // namespace roulette::chaos::cli
