// The seal of any bundle: the operator's public key, the manifest, the signed statement and an
// optional time stamp.
//
// Invariant: the checks make the manifest and the statement again and compare their bytes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chaos/evidence/bundle.h"
#include "chaos/evidence/bundle_files.h"
#include "chaos/evidence/statement.h"
#include "chaos/evidence/unpacked_records.h"

namespace roulette::chaos::evidence {

[[nodiscard]] bool is_seal_file(const std::string& name);

[[nodiscard]] Status add_seal(RunFiles& files, const TestResults& results, const OperatorKey& key,
                              const Packing& packing);

// Sets `run`, `files`, `bytes` and `views`, and adds to `findings`.
void check_manifest(const UnpackedRecords& bundle, Verification& out);

// Sets `signer`, `pinned` and `time_stamp`, and adds to `findings`. `results` is empty if they
// could not be derived. `trusted` and `authority` are those of verify_bundle().
void check_signature(const RunFiles& files, const std::optional<TestResults>& results,
                     const std::string& trusted, const std::string& authority, Verification& out);

}  // namespace roulette::chaos::evidence
