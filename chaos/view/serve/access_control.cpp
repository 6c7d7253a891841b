// See access_control.h.
#include "chaos/view/serve/access_control.h"

#include <algorithm>

#include <sys/stat.h>

#include "chaos/view/serve/limits.h"
#include "common/base/saved_text.h"
#include "common/crypto/hash.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::view::serve {
namespace {

constexpr std::size_t kSecretBytes = 32;
constexpr std::size_t kMaxTokenFileBytes = 4096;

Hash32 digest(std::string_view secret) {
  return crypto::Sha256().update(as_bytes(secret)).finish();
}

std::string_view without_scheme(std::string_view origin) {
  const std::size_t colon = origin.find("://");
  return colon == std::string_view::npos ? origin : origin.substr(colon + 3);
}

std::string draw_secret(EntropySource& entropy) {
  ByteArray<kSecretBytes> bytes{};
  entropy.fill(bytes);
  return to_hex(bytes);
}

// The cookies of all `Cookie` headers that have this name.
std::vector<std::string_view> cookies(const runtime::HttpRequest& request, std::string_view name) {
  std::vector<std::string_view> out;
  for (const auto& [header, value] : request.headers) {
    if (header != "cookie") continue;
    for (std::string_view rest = value; !rest.empty();) {
      const std::size_t end = std::min(rest.find(';'), rest.size());
      const std::string_view pair = runtime::trimmed(rest.substr(0, end));
      if (pair.size() > name.size() && pair.starts_with(name) && pair[name.size()] == '=')
        out.push_back(pair.substr(name.size() + 1));
      rest.remove_prefix(std::min(end + 1, rest.size()));
    }
  }
  return out;
}

}  // namespace

Result<std::string> read_or_make_token(const std::filesystem::path& path, EntropySource& entropy) {
  struct stat facts {};
  if (::lstat(path.c_str(), &facts) != 0) {
    const std::string made = draw_secret(entropy);
    if (const Status written = runtime::write_file_durably(path, as_bytes(made + "\n"), 0600);
        !written)
      return Error{ErrorKind::Preflight, "the token cannot be saved: " + written.error().message};
    return made;
  }
  if (!S_ISREG(facts.st_mode) || (facts.st_mode & 077) != 0)
    return Error{
        ErrorKind::Preflight,
        path.string() +
            ": others can read it, or it is not a regular file: delete it to get a new token"};
  const auto text = runtime::read_whole_file(path, kMaxTokenFileBytes);
  if (!text) return Error{ErrorKind::Preflight, text.error().message};
  const std::string line(runtime::trimmed(first_line_of_file(*text)));
  if (line.size() < kSecretBytes)
    return Error{ErrorKind::Preflight,
                 path.string() +
                     ": the token is shorter than 32 characters: delete the file to get a new one"};
  return line;
}

AccessControl::AccessControl(std::string_view token, std::vector<std::string> origins,
                             std::string cookie_name, EntropySource& entropy)
    : token_(digest(token)),
      origins_(std::move(origins)),
      cookie_name_(std::move(cookie_name)),
      entropy_(entropy) {}

// A page of another name that was pointed to this address would be let in by the browser: it sends
// its own name, which is none of ours.
bool AccessControl::knows_host(const runtime::HttpRequest& request) const {
  const std::string_view host = request.header("host");
  return std::any_of(origins_.begin(), origins_.end(), [&](const std::string& origin) {
    return runtime::same_word(without_scheme(origin), host);
  });
}

bool AccessControl::from_us(std::string_view origin) const {
  return std::any_of(origins_.begin(), origins_.end(),
                     [&](const std::string& own) { return runtime::same_word(own, origin); });
}

AccessDecision AccessControl::may_enter(const runtime::HttpRequest& request) const {
  constexpr std::string_view kBearer = "bearer ";
  const std::string_view origin = request.header("origin");
  const bool changes = request.method != "GET";
  const std::string_view given = request.header("authorization");
  if (given.size() > kBearer.size() && runtime::same_word(given.substr(0, kBearer.size()), kBearer))
    return digest(runtime::trimmed(given.substr(kBearer.size()))) == token_
               ? AccessDecision::Granted
               : AccessDecision::NotSignedIn;
  if (session_of(request) == nullptr) return AccessDecision::NotSignedIn;
  // A browser sends the cookie for whichever page asks; only ours may change something with it.
  if (changes && !from_us(origin)) return AccessDecision::WrongOrigin;
  return AccessDecision::Granted;
}

const AccessControl::Session* AccessControl::session_of(const runtime::HttpRequest& request) const {
  for (const std::string_view cookie : cookies(request, cookie_name_)) {
    const Hash32 given = digest(cookie);
    const auto found = std::find_if(sessions_.begin(), sessions_.end(),
                                    [&](const Session& one) { return one.secret == given; });
    if (found != sessions_.end()) return &*found;
  }
  return nullptr;
}

std::optional<crypto::Ed25519PublicKey> AccessControl::key_of(
    const runtime::HttpRequest& request) const {
  // Whoever shows the token as well is who has the token.
  const Session* session = request.header("authorization").empty() ? session_of(request) : nullptr;
  return session == nullptr ? std::nullopt : session->key;
}

std::string AccessControl::issue(std::deque<Ticket>& tickets, std::size_t most, Instant until) {
  std::string secret = draw_secret(entropy_);
  tickets.push_back({digest(secret), until});
  if (tickets.size() > most) tickets.pop_front();
  return secret;
}

bool AccessControl::redeem(std::deque<Ticket>& tickets, std::string_view secret, Instant now) {
  const Hash32 given = digest(secret);
  std::erase_if(tickets, [&](const Ticket& one) { return one.until < now; });
  return std::erase_if(tickets, [&](const Ticket& one) { return one.secret == given; }) > 0;
}

std::string AccessControl::begin_session(const runtime::HttpRequest& request,
                                         std::optional<crypto::Ed25519PublicKey> key) {
  const std::string secret = draw_secret(entropy_);
  sessions_.push_back({digest(secret), key});
  if (sessions_.size() > kMaxSessions) sessions_.pop_front();
  const std::string secure_origin = "https://" + std::string(request.header("host"));
  return cookie_name_ + "=" + secret + "; Path=/; HttpOnly; SameSite=Strict" +
         (from_us(secure_origin) ? "; Secure" : "");
}

std::string AccessControl::make_link(Instant now) {
  return issue(links_, kMaxSessions, now + kLinkLifetime);
}

std::optional<std::string> AccessControl::open_by_link(const runtime::HttpRequest& request,
                                                       std::string_view secret, Instant now) {
  if (!redeem(links_, secret, now)) return std::nullopt;
  return begin_session(request);
}

std::optional<std::string> AccessControl::open_by_token(const runtime::HttpRequest& request,
                                                        std::string_view token) {
  if (digest(runtime::trimmed(token)) != token_) return std::nullopt;
  return begin_session(request);
}

std::string AccessControl::make_challenge(Instant now) {
  return issue(challenges_, kMaxChallenges, now + kChallengeLifetime);
}

// The origin is signed, too: a page of another name that had somebody sign our challenge has got
// nothing by it.
std::optional<std::string> AccessControl::open_by_key(const runtime::HttpRequest& request,
                                                      const std::string& challenge,
                                                      const crypto::Ed25519PublicKey& key,
                                                      ByteSpan signature, Instant now) {
  const std::string origin(request.header("origin"));
  if (!from_us(origin) || !redeem(challenges_, challenge, now)) return std::nullopt;
  const std::string text = std::string(kSignInText) + origin + "\n" + challenge;
  if (!crypto::verify_ed25519(key, as_bytes(text), signature)) return std::nullopt;
  return begin_session(request, key);
}

}  // namespace roulette::chaos::view::serve
