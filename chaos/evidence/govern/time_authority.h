// The RFC 3161 authority of a governance folder, and how a time stamp is requested from it.
//
// Invariant: only a digest leaves the machine, and only a response that verifies is returned.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "chaos/base/attestation/time_token.h"

namespace roulette::chaos::evidence::govern {

struct TimeAuthority {
  std::string url;
  std::string certificates;  // PEM; empty: any authority is accepted
};
[[nodiscard]] Status check_authority_url(const std::string& url);  // Usage

// Nothing if the folder has none. A file that cannot be read is an error.
[[nodiscard]] Result<std::optional<TimeAuthority>> read_time_authority(
    const std::filesystem::path& folder);
[[nodiscard]] Status write_time_authority(const std::filesystem::path& folder,
                                          const TimeAuthority& authority);

struct IssuedStamp {
  std::string token;
  TimeStamp stamp;
};
// Blocks for up to 10 s. Preflight.
[[nodiscard]] Result<IssuedStamp> request_stamp(const TimeAuthority& authority,
                                                const Hash32& digest);

}  // namespace roulette::chaos::evidence::govern
