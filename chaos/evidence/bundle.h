// A run as one file that an auditor can check without trusting who made it.
//
// Invariant: verify_bundle() finds every deviation from what make_bundle() would have written for
// the same records, down to a byte, and never says that a bundle holds when it could not look. It
// derives the verdict again from the raw records, under today's rules. The verdict and the
// views of an earlier release are left to the signature, and shown beside today's. Without a
// key to trust it shows consistency only: anybody who has the records can bundle altered ones.

//   RUN/experiment.yaml ...   the run's records (docs/reference/records.md); never secrets or logs
//   RUN/chains.json           the event log's hash chains and Merkle root (event_chain.h)
//   RUN/...                   views.h: the same facts in other tools' formats
//   RUN/operator.pub.pem      the key that signed, for the signature; to trust it is another matter
//   RUN/manifest.json         size and SHA-256 of all of these
//   RUN/statement.dsse.json   the in-toto statement over the manifest, signed by the operator
//   RUN/statement.tsr         an RFC 3161 token over that envelope, where one was given
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/base/attestation/dsse.h"
#include "chaos/base/attestation/time_token.h"
#include "chaos/evidence/govern/audited_run.h"
#include "chaos/evidence/tested.h"
#include "chaos/judge/verdict.h"

namespace roulette::chaos::evidence {

struct Bundle {
  std::string run;
  std::string archive;  // empty after write_bundle()
  std::size_t files = 0;
  judge::Verdict verdict;  // as derived from the records now
};

// Of a finished run's folder. Preflight when the records do not give the verdict that the folder
// holds: what was changed after the run is not bundled.
// `time_stamp`: an RFC 3161 response for this bundle's envelope, or empty. The envelope is the same
// whenever the same run is bundled with the same key.
[[nodiscard]] Result<Bundle> make_bundle(const std::string& run_dir, const OperatorKey& key,
                                         const std::string& time_stamp = {});

struct Packing {
  bool compress = false;
  // Returns an RFC 3161 response for the signed statement, or an empty text.
  std::function<std::string(std::string_view envelope)> time_stamp = {};
  // Gets report.json if the run has no current page. True if it has written RUN/report.html.
  std::function<bool(const std::string& model)> make_page = {};
  std::string audit_log = {};  // as in Requirements
};
// make_bundle() for a run of any size. `file` is replaced only by a complete bundle.
[[nodiscard]] Result<Bundle> write_bundle(const std::string& run_dir,
                                          const std::filesystem::path& file, const OperatorKey& key,
                                          const Packing& packing = {});

// Whether a file in a folder of bundles is one, by its name.
[[nodiscard]] bool has_bundle_suffix(const std::filesystem::path& file);

struct Verification {
  std::string run;
  std::size_t files = 0;
  std::uint64_t bytes = 0;
  std::string signer;        // fingerprint of the key in the bundle, once its signature holds
  bool pinned = false;       // it is the one that is trusted
  std::optional<TimeStamp> time_stamp;
  std::string identity;      // the cluster's key that signed the records, hex; empty: none did
  std::optional<govern::AuditedRun> audit;  // by whom the run was allowed; nothing: under no rules
  std::optional<judge::Verdict> verdict;    // derived again
  bool report_page = false;               // there is one; how it presents figures nobody checks
  std::vector<std::string> findings;      // each names a file, a record or a process
  std::int64_t views = 0;                 // as the manifest numbers them
  std::vector<std::string> unchecked;     // of a later wording: files known by hash only
  std::vector<std::string> older_text;    // of an earlier release: covered by the signature only
  std::set<std::uint64_t> proven_rules;   // of `faults`, by index: all their faults are proven
  Tested tested;
  void find(const std::string& what) { findings.push_back(what); }
  // What could be checked holds; whole() says that there was nothing else.
  [[nodiscard]] bool consistent() const { return findings.empty(); }
  [[nodiscard]] bool whole() const { return unchecked.empty(); }
};

// Who allowed the run, for people.
[[nodiscard]] std::string audit_words(const Verification& found);

// `trusted`: a fingerprint, or empty. `authority`: a time stamp authority's certificate in PEM, or
// empty; with one a bundle without a token of it is not consistent. An archive that cannot be read
// as one has a single finding.
// `governance`: the fingerprint of the audit log that must have allowed the run, or empty; with one
// a bundle without that log is not consistent.
// `min_rules`: a verdict under older rules is a finding.
// An Error only when nobody can look: this machine has no room for the records, the verdict names
// rules of a later release, this program lacks the run's workload, or the file is empty or packed
// by another program (no_archive() in ustar.h says what to do). Usage for the bundle of an
// exploration (exploration/).
[[nodiscard]] Result<Verification> verify_bundle(
    std::string_view archive, const std::string& trusted, const std::string& authority = {},
    const std::string& governance = {}, judge::RulesVersion min_rules = judge::kFirstRules);

// What a bundle must meet; verify_bundle() describes the members that it has as parameters.
struct Requirements {
  std::string trusted = {}, authority = {}, governance = {};
  judge::RulesVersion min_rules = judge::kFirstRules;
  // The text of an audit log from outside the bundle, or empty. It shows what was left out of an
  // exploration or a key's history.
  std::string audit_log = {};
};

class UnpackedRecords;
struct Derived;
// Gets a consistent run while its records exist, so that it need not be judged again.
using OnVerifiedRun = std::function<void(const UnpackedRecords&, const Derived&)>;
// A bundle that is Corrupt has a single finding.
[[nodiscard]] Result<Verification> verify_unpacked(const Result<UnpackedRecords>& bundle,
                                                   const Requirements& required,
                                                   const OnVerifiedRun& on_run = {});

}  // namespace roulette::chaos::evidence
