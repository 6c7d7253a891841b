// RFC 3161 time stamps: an authority's signed statement that a digest existed at a time.
//
// Invariant: a token counts only for the digest that it names. Only a certificate that the auditor
// trusts says who issued it. Tokens are whole TimeStampResp, as `openssl ts -reply` writes them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/bytes.h"
#include "common/base/result.h"

namespace roulette::chaos::inline base {

inline constexpr std::size_t kMostTokenBytes = 1 << 20;

struct TimeStamp {
  std::string at;       // as the token says it, UTC: "20261126133000Z"
  bool pinned = false;  // signed under a certificate that is trusted
  std::int64_t unix_s = 0;
};

// A TimeStampReq that asks for the authority's certificate to be included.
[[nodiscard]] std::string time_stamp_request(const Hash32& digest);

// Also takes a token without its response, and either of them as base64 or PEM. Anything else is
// returned as it is, and fails its check.
[[nodiscard]] std::string as_time_stamp_response(ByteSpan given);
// The authority's own reason, if this response grants no stamp.
[[nodiscard]] std::optional<std::string> time_stamp_refusal(std::string_view response);

// `authority`: the certificates to trust, in PEM. If it is empty, the token is checked against
// the certificate that it contains. Corrupt, with a message that calls the stamped data `subject`.
[[nodiscard]] Result<TimeStamp> check_time_token(std::string_view token, const Hash32& digest,
                                                 std::string_view authority,
                                                 const std::string& subject);
// The same for the envelope of a bundle, which may also be hashed with SHA-384 or SHA-512.
[[nodiscard]] Result<TimeStamp> check_time_stamp(std::string_view token, std::string_view envelope,
                                                 std::string_view authority);

// In PEM, of a file of up to 1 MiB in any usual format. Usage if it has no certificate.
[[nodiscard]] Result<std::string> read_authority_certificates(const std::string& path);

}  // namespace roulette::chaos::inline base
