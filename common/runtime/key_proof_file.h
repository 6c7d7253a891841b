// The key's proof as a file. A coordinator writes it when all members have their new key, for the
// command that sets up the ledger and reports the address (crypto/key_proof.h).
//
// Invariant: it is read as it was written, or refused; what it proves is for the reader to check.
//   {"format":"roulette-key-proof","version":1,"recovery":"<hex>",
//    "words":["<64 bytes>", ...],"trials":["<64 bytes>", ...]}
#pragma once

#include <filesystem>

#include "common/base/result.h"
#include "common/crypto/key_proof.h"

namespace roulette::runtime {

[[nodiscard]] Status write_key_proof(const std::filesystem::path& path,
                                     const crypto::KeyProof& proof);
// A missing file is ErrorKind::Preflight; anything wrong in it is Usage and names the file.
[[nodiscard]] Result<crypto::KeyProof> read_key_proof(const std::filesystem::path& path);

}  // namespace roulette::runtime
