// `roulette-signer seal-with-passphrase`, `seal-into-token` and `seal-with-key-file`: puts the
// share and the host key of a stopped signer under another seal.
//
// Invariant: both files are opened before either is written, and each is replaced by one rename.
// Killed at any moment, each opens by its old secret or by the new one, and a second run with the
// same arguments finishes. It erases no key file and does not change the configuration.
#pragma once

#include <filesystem>

#include "signer/app/own_secrets.h"

namespace roulette::signer {

struct ResealOrder {
  Seal to;
  const runtime::Passphrase* current = nullptr;  // of what a passphrase seals now
  std::filesystem::path so_pin_file = {};        // set: the token itself is made, too
};

// Says on standard error what was sealed, and what is left to the operator.
[[nodiscard]] Status reseal(const Settings& settings, const ResealOrder& order,
                            EntropySource& entropy);

}  // namespace roulette::signer
