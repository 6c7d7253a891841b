// Checking a bundle: see bundle.h. Goes on after a finding, so that each one is named.
#include <filesystem>
#include <set>

#include "chaos/base/attestation/run_identity.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/evidence/bundle.h"
#include "chaos/evidence/bundle_files.h"
#include "chaos/evidence/known_faults.h"
#include "chaos/evidence/seal.h"
#include "chaos/evidence/unpacked_records.h"
#include "chaos/evidence/views.h"
#include "chaos/experiment/part_kind.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/workload_kind.h"
#include "chaos/judge/stated_verdict.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence {
namespace {

namespace fs = std::filesystem;

// "the workload `store`": a plug-in that a run's terms name and this program lacks; else empty.
std::string foreign_plug_in(std::string_view environment) {
  const json read = parse_shallow<json>(environment);
  if (!read.contains("terms")) return "";
  const json& terms = read.at("terms");
  for (const json& kind : terms.contains("part_kinds") ? terms.at("part_kinds") : json()) {
    const std::string name = kind.is_string() ? kind.get<std::string>() : "";
    if (!name.empty() && experiment::registry().find<experiment::PartKind>(name) == nullptr)
      return "the kind of target `" + name + "`";
  }
  const std::string key = string_member(terms, "workload");
  if (key.empty() || experiment::registry().find<experiment::WorkloadKind>(key) != nullptr)
    return "";
  return "the workload `" + key + "`";
}

class Verifier {
 public:
  Verifier(const UnpackedRecords& bundle, const Requirements& required)
      : bundle_(bundle),
        trusted_(required.trusted),
        authority_(required.authority),
        governance_(required.governance),
        min_rules_(required.min_rules) {}

  Result<Verification> verify(const OnVerifiedRun& on_run) {
    if (files_->has(kCeremoniesFile) && !files_->has("verdict.json"))
      return Error{ErrorKind::Usage, "this is a bundle of key ceremonies, not of a run: check it "
                                     "with `roulette verify`"};
    const bool explores = files_->has("explore.json");
    if ((explores || files_->has("compare.json")) && !files_->has("verdict.json"))
      return Error{ErrorKind::Usage,
                   std::string("this is the bundle of ") +
                       (explores ? "an exploration" : "a comparison") +
                       ", not of one run. It contains the bundle of each run in " +
                       kRunBundlesFolder + ": unpack it with tar, and use those"};
    check_manifest(bundle_, out_);
    const judge::RulesVersion rules = stated_ ? stated_->rules : judge::kCurrentRules;
    const bool later_rules = rules > judge::kCurrentRules;
    if (rules < min_rules_)
      find("verdict.json: judged under rules " + std::to_string(rules) +
           ", and --min-rules asks for " + std::to_string(min_rules_) + " or later");
    const std::string foreign = foreign_plug_in(files_->text("environment.json"));
    const Status faults = check_faults_are_known(std::string(files_->text("experiment.yaml")));
    const bool unknown = later_rules || !foreign.empty() || !faults;
    if (const Status looked = unknown ? Status{} : derive_again(); !looked) return looked.error();
    const auto results =
        out_.verdict && stated_ ? std::optional(test_results(*stated_)) : std::nullopt;
    check_signature(*files_, results, trusted_, authority_, out_);
    if (later_rules && out_.consistent())
      return Error{ErrorKind::Preflight,
                   "not verified: its verdict names rules " + std::to_string(rules) +
                       ", and this roulette knows rules up to " +
                       std::to_string(judge::kCurrentRules) + ": use a later one"};
    if (!faults && out_.consistent()) return faults.error();
    if (!foreign.empty() && out_.consistent())
      return Error{ErrorKind::Preflight,
                   "not verified: this roulette does not have " + foreign +
                       ": use the program that made the run"};
    if (on_run && derived_ && out_.consistent()) on_run(bundle_, *derived_);
    return std::move(out_);
  }

 private:
  void find(const std::string& what) { out_.find(what); }

  // The checkers over the raw records; then everything that is a function of them.
  Status derive_again() {
    Result<Derived> derived = derive(*files_, bundle_.path().string());
    // The folder is our own, so this says nothing about the bundle.
    if (!derived && derived.error().kind == ErrorKind::Io)
      return Error{ErrorKind::Preflight, "not verified: " + derived.error().message};
    if (!derived) {
      find("the verdict cannot be derived again: " + without(bundle_.path(), derived.error()));
      return {};
    }
    if (!derived->attached_defect.empty() && !later_views()) find(derived->attached_defect);
    out_.report_page = files_->has(kReportFile);
    compare_derived(*derived);
    check_identity(*derived);
    check_governance(*derived);
    out_.verdict = derived->verdict;
    out_.tested = tested_of(files_->text("environment.json"));
    out_.proven_rules = derived->proven_rules;
    derived_ = std::move(*derived);
    return {};
  }

  // The reader of this has no such folder.
  static std::string without(const fs::path& folder, const Error& error) {
    std::string text = error.message;
    const std::string prefix = folder.string() + "/";
    for (std::size_t at = text.find(prefix); at != std::string::npos; at = text.find(prefix, at))
      text.erase(at, prefix.size());
    return text;
  }

  void check_identity(const Derived& derived) {
    const Status status = check_cluster_signature(*files_, derived);
    if (!status) return find(status.error().message);
    if (files_->has(kIdentityFile)) out_.identity = to_hex(derived.public_key);
  }

  void check_governance(const Derived& derived) {
    const std::string name = kAuditFile;
    if (!files_->has(name)) {
      if (!governance_.empty()) find(name + " is missing: the run was not under governance");
      return;
    }
    out_.audit = check_audit(*files_, derived);
    for (const std::string& finding : out_.audit->findings) find(finding);
    if (!governance_.empty() && out_.audit->fingerprint != governance_)
      find(name + ": its fingerprint is " + out_.audit->fingerprint +
           ", but --governance requires " + governance_);
  }

  // Whether its sentences differ from today's although it names today's rules.
  bool compare_verdict(const judge::Verdict& derived) {
    const std::string_view text = files_->text("verdict.json");
    const judge::Comparison stated = judge::compare_stated(text, derived);
    if (stated.match == judge::Match::Differs)
      find("verdict.json does not match the records (it differs in " + stated.difference +
           "): the records give " + judge::verdict_name(derived.verdict) +
           (derived.reasons.empty() ? "" : ": ") + joined(derived.reasons, "; "));
    // No release bundled a failed run whose records were changed.
    if (stated.match == judge::Match::OlderRules && derived.stated() == judge::VerdictKind::Fail &&
        judge::has_changed_records(derived))
      find("verdict.json does not match the records: " + joined(derived.reasons, "; "));
    // A bundle is made after its run, so this is somebody's attempt to have views left unchecked.
    if (stated_ && out_.views > 0 && out_.views < stated_->wording)
      find(std::string(kManifestFile) + ": it claims views of number " +
           std::to_string(out_.views) + ", which are older than its verdict.json");
    if (stated.match == judge::Match::OlderRules) out_.older_text.emplace_back("verdict.json");
    if (stated.match == judge::Match::OtherWording) out_.unchecked.emplace_back("verdict.json");
    return stated.match == judge::Match::OtherWording;
  }

  // Where the verdict is worded otherwise, so are the views that quote it.
  void compare_view(const std::string& name, const std::string& sha256,
                    const Derived& derived, bool reworded) {
    const auto differs = [&](const std::string& file, const char* how) {
      if (reworded)
        out_.unchecked.push_back(file);
      else
        find(file + how);
    };
    if (!files_->has(name)) return find(name + " is missing");
    const bool with_page = name == kReportModelFile && files_->has(kReportFile);
    if (out_.views > 0 && out_.views < kViews) {
      out_.older_text.push_back(name);
      if (with_page) out_.older_text.emplace_back(kReportFile);
      return;
    }
    if (with_page && !shows_model(files_->text(kReportFile), derived.report))
      differs(kReportFile, " shows figures that do not match the records");
    if (files_->listed(name).sha256 != sha256) differs(name, " does not match the records");
  }

  void compare_derived(const Derived& derived) {
    const bool reworded = compare_verdict(derived.verdict);
    if (files_->text(kChainsFile) != derived.chains) name_chains(derived.chains);
    std::set<std::string> known{kChainsFile};
    if (!later_views()) {
      for (const auto& [name, view] : derived.views) {
        known.insert(name);
        compare_view(name, view.sha256, derived, reworded);
      }
      known.insert(kReportModelFile);
      compare_view(kReportModelFile, sha256_hex(derived.report), derived, reworded);
    }
    for (const auto& [name, size, sha256] : files_->listed()) {
      if (RunFiles::is_record(name) || is_seal_file(name) || known.contains(name)) continue;
      if (later_views())
        out_.unchecked.push_back(name);
      else if (!RunFiles::is_made_later(name))
        find(name + " does not belong in a bundle");
    }
  }

  // Those of a later build may have other names too: the manifest's hashes cover them, and nothing
  // is said about what they say.
  [[nodiscard]] bool later_views() const { return out_.views > kViews; }

  // Whose events are not those that were chained.
  void name_chains(const std::string& now) {
    const std::size_t before = out_.findings.size();
    const json then = parse_shallow<json>(files_->text("chains.json"));
    const json made = json::parse(now);
    try {
      const json& old = then.at("processes");
      for (const auto& [name, chain] : made.at("processes").items()) {
        if (!old.contains(name))
          find("events.ndjson: the events of " + name + " have no hash chain");
        else if (old.at(name) != chain)
          find("events.ndjson: the events of " + name + " do not match their hash chain");
      }
      for (const auto& [name, chain] : old.items()) {
        if (!made.at("processes").contains(name))
          find("events.ndjson: the events of " + name + " are missing");
      }
      if (then.at("merkle_root") != made.at("merkle_root"))
        find("events.ndjson: its lines do not match the Merkle root of chains.json");
    } catch (const json::exception&) {
    }
    if (out_.findings.size() == before) find("chains.json does not match the events");
  }

  const UnpackedRecords& bundle_;
  std::string trusted_, authority_, governance_;
  judge::RulesVersion min_rules_;
  const RunFiles* files_ = &bundle_.files();
  const std::optional<judge::StatedVerdict> stated_ =
      judge::read_stated(files_->text("verdict.json"));
  std::optional<Derived> derived_;
  Verification out_;
};

}  // namespace

std::string audit_words(const Verification& found) {
  if (!found.audit) return "no governance (no approval was required or recorded)";
  const std::string names = joined(found.audit->approvers, ", ");
  return "the audit log " + found.audit->fingerprint + ", run by " + found.audit->who +
         (names.empty() ? ", no approval needed" : ", approved by " + names);
}

Result<Verification> verify_bundle(std::string_view archive, const std::string& trusted,
                                   const std::string& authority, const std::string& governance,
                                   judge::RulesVersion min_rules) {
  if (const std::string why = no_archive(archive); !why.empty())
    return Error{ErrorKind::Preflight, why};
  return verify_unpacked(UnpackedRecords::of_bundle(archive),
                         {trusted, authority, governance, min_rules});
}

Result<Verification> verify_unpacked(const Result<UnpackedRecords>& bundle,
                                     const Requirements& required, const OnVerifiedRun& on_run) {
  if (bundle) return Verifier(*bundle, required).verify(on_run);
  if (bundle.error().kind != ErrorKind::Corrupt) return bundle.error();
  Verification out;
  out.find(bundle.error().message);
  return out;
}

}  // namespace roulette::chaos::evidence
