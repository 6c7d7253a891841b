// See ceremony_bundle.h.
#include "chaos/cluster/ceremony/ceremony_bundle.h"

#include "chaos/cluster/ceremony/key_history.h"
#include "chaos/evidence/bundle_writer.h"
#include "chaos/evidence/seal.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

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
  evidence::RunFiles files(evidence::bundle_folder(folder, sizeof evidence::kEnvelopeFile), {});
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
  out.json = json{{"proven", proven->results.passed},
                  {"missing", proven->results.warned},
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
