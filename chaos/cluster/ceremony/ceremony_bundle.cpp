// See ceremony_bundle.h.
#include "chaos/cluster/ceremony/ceremony_bundle.h"

#include <set>

#include "chaos/cluster/ceremony/key_history.h"
#include "chaos/evidence/bundle_writer.h"
#include "chaos/evidence/govern/acts.h"
#include "chaos/evidence/govern/audit_log.h"
#include "chaos/evidence/seal.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

std::string ceremony_folder(const std::string& path) {
  return evidence::bundle_folder(path, sizeof evidence::kEnvelopeFile);
}

Result<ProvenHistory> prove_file(const evidence::RunFiles& files) {
  const Result<KeyHistory> history = read_key_history(files.text(evidence::kCeremoniesFile));
  if (!history) return history.error();
  return prove_history(*history);
}

Result<std::string> make_ceremony_bundle(const std::string& folder,
                                         const std::filesystem::path& file, const OperatorKey& key,
                                         const evidence::Packing& packing) {
  const Result<KeyHistory> history = collect_ceremonies(folder);
  if (!history) return history.error();
  evidence::RunFiles files(ceremony_folder(folder), {});
  files.add(evidence::kCeremoniesFile, key_history_json(*history));
  const Result<ProvenHistory> proven = prove_file(files);
  if (!proven)
    return Error{ErrorKind::Preflight,
                 folder + ": " + proven.error().message +
                     ". The folder needs the unchanged proofs and receipts of one cluster"};
  if (const Status sealed = evidence::add_seal(files, proven->results, key, packing); !sealed)
    return sealed.error();
  if (const Status saved = evidence::save_archive(files, file, packing.compress); !saved)
    return saved.error();
  return joined(proven->lines, "\n") + "\n";
}

// The successful `roulette renew` commands on a folder whose bundle would have this name.
std::size_t logged_renewals(const std::string& log_text, const std::string& name) {
  const evidence::govern::Reading log = evidence::govern::read_log(log_text);
  std::set<std::uint64_t> begun;
  std::size_t out = 0;
  for (const evidence::govern::AuditEntry& entry : log.entries) {
    const json& facts = entry.facts;
    if (entry.act != evidence::govern::acts::kProvisioned ||
        string_member(facts, "command") != "renew")
      continue;
    if (facts.contains("folder") && ceremony_folder(string_member(facts, "folder")) == name)
      begun.insert(entry.number);
    if (begun.contains(unsigned_member(facts, "begun")) && facts.value("exit_code", json()) == 0)
      ++out;
  }
  return out;
}

bool is_ceremony_bundle(const evidence::UnpackedRecords& bundle) {
  return bundle.files().has(evidence::kCeremoniesFile);
}

Result<evidence::CheckedBundle> verify_ceremony_bundle(const evidence::UnpackedRecords& unpacked,
                                                       const evidence::Requirements& required) {
  evidence::CheckedBundle out;
  evidence::Verification& bundle = out.bundle;
  const evidence::RunFiles& files = unpacked.files();
  evidence::check_manifest(unpacked, bundle);
  const Result<ProvenHistory> proven = prove_file(files);
  evidence::check_signature(files, proven ? std::optional(proven->results) : std::nullopt,
                            required.trusted, required.authority, bundle);
  for (const auto& [name, size, sha256] : files.listed()) {
    if (name != evidence::kCeremoniesFile && !evidence::is_seal_file(name))
      bundle.find(name + " does not belong in a bundle of ceremonies");
  }
  if (!required.governance.empty()) bundle.find("ceremonies are not under governance");
  if (!proven && proven.error().kind == ErrorKind::Preflight && bundle.consistent())
    return proven.error();
  if (!proven) bundle.find(std::string(evidence::kCeremoniesFile) + ": " + proven.error().message);
  if (!bundle.consistent()) return out;
  out.lines = joined(proven->lines, "\n") + "\nshare epochs without a ceremony: " +
              std::to_string(proven->results.warned.size()) + "\n";
  const std::size_t logged =
      required.audit_log.empty() ? 0 : logged_renewals(required.audit_log, files.run());
  if (logged > proven->renewals)
    out.left_out.push_back(counted(logged, "renewal") + " of " + files.run() +
                           " succeeded, and the bundle has " + std::to_string(proven->renewals));
  out.json = json{{"proven", proven->results.passed},
                  {"missing", proven->results.warned},
                  {"left_out", out.left_out},
                  {"lines", proven->lines}}
                 .dump();
  return out;
}

}  // namespace

evidence::BundleKind ceremony_bundle_kind() {
  return {
      .noun = "key ceremonies",
      .flag_help = "Pack the key ceremonies of the cluster in folder RUN, into RUN-ceremonies.tar",
      .make = make_ceremony_bundle,
      .recognises = is_ceremony_bundle,
      .verify = verify_ceremony_bundle};
}

}  // namespace roulette::chaos::cluster
