// Commands of a signer whose share is sealed by a SoftHSM token, run for it beside the signer
// itself
// (`roulette up --vault token`).
//
// Invariant: a token's folder is found by way of the signer's own, so no word of the user's stands
// in SoftHSM's configuration, which reads paths only up to some signs.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace roulette::chaos::cluster {

// What SOFTHSM2_CONF names for this signer; `secrets` is the run's.
[[nodiscard]] std::filesystem::path softhsm_config(const std::filesystem::path& secrets,
                                                   const std::string& signer);
// `argv` with these variables, in the signer's folder `home`. The process is the program's own.
[[nodiscard]] std::vector<std::string> beside_signer(const std::filesystem::path& home,
                                                     const std::vector<std::string>& variables,
                                                     const std::vector<std::string>& argv);

}  // namespace roulette::chaos::cluster
