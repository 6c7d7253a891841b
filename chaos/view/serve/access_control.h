// Who may come in: the token, sessions got by a one-time link, and where a request says it is from.
//
// Invariant: nothing is served under a name that is not ours (DNS rebinding), nothing is changed
// for a page of another origin, and a link opens once. Secrets are kept and compared as their
// SHA-256. Whoever signs a challenge with his key has a session that knows the key; what he may do
// there is no question of AccessControl.
#pragma once

#include <cstdint>
#include <deque>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/entropy.h"
#include "common/base/result.h"
#include "common/base/time.h"
#include "common/crypto/ed25519.h"
#include "common/runtime/http_message.h"

namespace roulette::chaos::view::serve {

// The token in `path`, which is made (0600) where it is missing. Preflight where others can read
// it.
[[nodiscard]] Result<std::string> read_or_make_token(const std::filesystem::path& path,
                                                     EntropySource& entropy);

inline constexpr std::size_t kMaxChallenges = 256;
inline constexpr Duration kChallengeLifetime = seconds(60);

// What a browser signs to come in: this, its origin, a line feed, and the challenge.
inline constexpr std::string_view kSignInText = "quorum-roulette/console\n";

enum class AccessDecision : std::uint8_t { Granted, WrongOrigin, NotSignedIn };

class AccessControl {
 public:
  // `origins`: where the page is, "http://127.0.0.1:7180", "https://console.example.org".
  AccessControl(std::string_view token, std::vector<std::string> origins, std::string cookie_name,
                EntropySource& entropy);

  [[nodiscard]] bool knows_host(const runtime::HttpRequest& request) const;
  // By the bearer token or a session's cookie; what changes something also by its origin.
  [[nodiscard]] AccessDecision may_enter(const runtime::HttpRequest& request) const;

  // The secret of a link that opens once, within kLinkLifetime.
  [[nodiscard]] std::string make_link(Instant now);
  // The value of Set-Cookie for whoever has a link's secret, or the token.
  [[nodiscard]] std::optional<std::string> open_by_link(const runtime::HttpRequest& request,
                                                        std::string_view secret, Instant now);
  [[nodiscard]] std::optional<std::string> open_by_token(const runtime::HttpRequest& request,
                                                         std::string_view token);

  // To be signed once, within kChallengeLifetime.
  [[nodiscard]] std::string make_challenge(Instant now);
  [[nodiscard]] std::optional<std::string> open_by_key(const runtime::HttpRequest& request,
                                                       const std::string& challenge,
                                                       const crypto::Ed25519PublicKey& key,
                                                       ByteSpan signature, Instant now);
  // Of the session; nothing for the token's, and where it was opened without a key.
  [[nodiscard]] std::optional<crypto::Ed25519PublicKey> key_of(
      const runtime::HttpRequest& request) const;

 private:
  struct Session {
    Hash32 secret;
    std::optional<crypto::Ed25519PublicKey> key;
  };
  // A link's secret or a challenge: valid once, for a limited time.
  struct Ticket {
    Hash32 secret;
    Instant until;
  };
  [[nodiscard]] std::string issue(std::deque<Ticket>& tickets, std::size_t most, Instant until);
  [[nodiscard]] static bool redeem(std::deque<Ticket>& tickets, std::string_view secret,
                                   Instant now);
  [[nodiscard]] std::string begin_session(const runtime::HttpRequest& request,
                                          std::optional<crypto::Ed25519PublicKey> key = {});
  [[nodiscard]] const Session* session_of(const runtime::HttpRequest& request) const;
  [[nodiscard]] bool from_us(std::string_view origin) const;

  Hash32 token_;
  std::vector<std::string> origins_;
  std::string cookie_name_;
  EntropySource& entropy_;
  std::deque<Session> sessions_;
  std::deque<Ticket> links_, challenges_;
};

}  // namespace roulette::chaos::view::serve
