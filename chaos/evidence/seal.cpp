// See seal.h.
#include "chaos/evidence/seal.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "chaos/base/text/shallow_json.h"
#include "chaos/evidence/views.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence {
namespace {

// By name: every file but the manifest, the envelope and the time stamp.
std::vector<ListedFile> files_to_list(const RunFiles& files) {
  std::vector<ListedFile> out = files.listed();
  std::erase_if(out, [](const ListedFile& file) {
    return file.name != kPublicKeyFile && is_seal_file(file.name);
  });
  return out;
}

std::string statement_of(const RunFiles& files, const TestResults& results) {
  return statement_json(files.run(), std::string(files.text(kManifestFile)),
                        files.text(results.configuration), results);
}

std::optional<std::int64_t> stated_views(const json& manifest) {
  if (!manifest.is_object() || manifest.value("format", json()) != "roulette-manifest" ||
      manifest.value("version", json()) != kManifestVersion)
    return std::nullopt;
  const json views = manifest.value("views", json());
  if (!views.is_number_integer() || views.get<std::int64_t>() < 1) return std::nullopt;
  return views.get<std::int64_t>();
}

// Which files are not those that the manifest lists.
void name_differences(const json& manifest, const std::vector<ListedFile>& present,
                      Verification& out) {
  std::map<std::string, std::string> then;
  try {
    for (const json& file : manifest.at("files"))
      then[file.at("name").get<std::string>()] = file.at("sha256").get<std::string>();
  } catch (const json::exception&) {
    return out.find(std::string(kManifestFile) + " cannot be read");
  }
  for (const ListedFile& file : present) {
    const auto listed = then.extract(file.name);
    if (!listed)
      out.find(file.name + " is not in the manifest");
    else if (listed.mapped() != file.sha256)
      out.find(file.name + " does not match its SHA-256 in the manifest");
  }
  for (const auto& [name, digest] : then)
    out.find(name + " is in the manifest, but missing from the bundle");
}

void check_envelope(const RunFiles& files, const std::optional<TestResults>& results,
                    const std::string& trusted, Verification& out) {
  const std::string name = kEnvelopeFile;
  if (!files.has(name)) return out.find(name + " is missing");
  const Result<Envelope> envelope = open_envelope(files.text(name));
  if (!envelope) return out.find(name + ": " + envelope.error().message);
  if (results && envelope->payload != statement_of(files, *results))
    out.find(name + ": it states another manifest or other results than this bundle's");
  const Result<PublicKey> key = public_key_from_pem(files.text(kPublicKeyFile));
  const Result<std::string> pem = key ? public_key_pem(*key) : key.error();
  if (!pem || *pem != files.text(kPublicKeyFile))
    return out.find(std::string(kPublicKeyFile) +
                    ": not an Ed25519 public key in OpenSSL's PEM format");
  const std::string signed_bytes = pre_authentication(kStatementType, envelope->payload);
  if (envelope->signatures.size() != 1 ||
      envelope->signatures.front().key_id != fingerprint(*key) ||
      !crypto::verify_ed25519(*key, as_bytes(signed_bytes), envelope->signatures.front().signature))
    return out.find(name + ": not validly signed by " + kPublicKeyFile);
  out.signer = fingerprint(*key);
  out.pinned = out.signer == trusted;
  if (!trusted.empty() && !out.pinned)
    out.find(name + ": signed by " + out.signer + ", but the trusted key is " + trusted);
}

}  // namespace

bool is_seal_file(const std::string& name) {
  return name == kPublicKeyFile || name == kManifestFile || name == kEnvelopeFile ||
         name == kTimeStampFile;
}

Status add_seal(RunFiles& files, const TestResults& results, const OperatorKey& key,
                const Packing& packing) {
  const Result<std::string> pem = public_key_pem(key.public_key());
  if (!pem) return pem.error();
  files.add(kPublicKeyFile, *pem);
  files.add(kManifestFile, manifest_json(files.run(), kViews, files_to_list(files)));
  const std::string statement = statement_of(files, results);
  const auto signature = key.sign(as_bytes(pre_authentication(kStatementType, statement)));
  if (!signature) return signature.error();
  files.add(
      kEnvelopeFile,
      seal({statement, {{fingerprint(key.public_key()), {signature->begin(), signature->end()}}}}));
  const std::string time_stamp =
      packing.time_stamp ? packing.time_stamp(files.text(kEnvelopeFile)) : "";
  if (time_stamp.empty()) return {};
  if (const auto stamped = check_time_stamp(time_stamp, files.text(kEnvelopeFile), {}); !stamped)
    return Error{ErrorKind::Usage, "the time stamp: " + stamped.error().message + " (" +
                                       kEnvelopeFile + " of the bundle without one)"};
  files.add(kTimeStampFile, time_stamp);
  return {};
}

void check_manifest(const UnpackedRecords& bundle, Verification& out) {
  const RunFiles& files = bundle.files();
  out.run = files.run();
  out.files = files.count();
  out.bytes = bundle.bytes();
  const std::string name = kManifestFile;
  const std::string_view text = files.text(name);
  if (text.empty()) return out.find(name + " is missing");
  const json manifest = parse_shallow<json>(text);
  const std::optional<std::int64_t> views = stated_views(manifest);
  if (!views)
    return out.find(name + " cannot be read: not format 'roulette-manifest' version " +
                    std::to_string(kManifestVersion) + " with the number of its views");
  out.views = *views;
  const std::vector<ListedFile> present = files_to_list(files);
  if (text == manifest_json(files.run(), out.views, present)) return;
  name_differences(manifest, present, out);
  if (out.consistent()) out.find(name + " is not in the tool's canonical format");
}

void check_signature(const RunFiles& files, const std::optional<TestResults>& results,
                     const std::string& trusted, const std::string& authority, Verification& out) {
  check_envelope(files, results, trusted, out);
  const std::string name = kTimeStampFile;
  if (!files.has(name)) {
    if (!authority.empty()) out.find(name + " is missing");
    return;
  }
  const auto stamp = check_time_stamp(files.text(name), files.text(kEnvelopeFile), authority);
  if (!stamp) return out.find(name + ": " + stamp.error().message);
  out.time_stamp = *stamp;
}

}  // namespace roulette::chaos::evidence
