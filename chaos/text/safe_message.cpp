// See safe_message.h.
#include "chaos/text/safe_message.h"

#include <algorithm>
#include <array>

namespace roulette::chaos {
namespace {

constexpr auto kNowhere = std::string::npos;
constexpr std::string_view kNameCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.";
constexpr std::array<std::string_view, 14> kSecretParts{
    "pass",   "pwd",  "secret",   "token",    "auth", "credential", "cookie",
    "bearer", "priv", "mnemonic", "macaroon", "dsn",  "hook",       "descriptor"};
constexpr std::array<std::string_view, 6> kSecretEndings{"key", "pin", "pw", "wif", "seed", "sig"};

// Hides from `begin` to the end of the word, but for the punctuation of the sentence around it.
void hide_tail(std::string& word, std::size_t begin) {
  const std::size_t end = word.find_last_not_of("\"'`:,;)") + 1;
  if (end > begin) word.replace(begin, end - begin, kHidden);
}

void hide_in_url(std::string& word) {
  const std::size_t scheme = word.find("://");
  if (scheme == kNowhere) return;
  const std::size_t host = scheme + 3;
  // People do not escape their passwords: '/', '?' and '@' occur in them.
  const std::size_t at = word.rfind('@');
  if (at != kNowhere && at > host && (word.find(':', host) < at || word.find('/', host) > at))
    word.replace(host, at - host, kHidden);
  if (const std::size_t query = word.find('?', host); query != kNowhere) hide_tail(word, query + 1);
}

void hide_in_word(std::string& word) {
  hide_in_url(word);
  const std::size_t at = word.rfind('@');
  const std::size_t colon = word.find(':');
  if (word.find("://") == kNowhere && at != kNowhere && colon < at)
    word.replace(colon + 1, at - colon - 1, kHidden);
  for (std::size_t mark = 1; (mark = word.find_first_of("=:", mark)) != kNowhere; ++mark) {
    const std::size_t name = word.find_last_not_of(kNameCharacters, mark - 1) + 1;
    // A colon is a file's line or a sentence's, unless the word is quoted: 'password:x'.
    if (word[mark] == ':' && (name == 0 || word[name - 1] != '\'')) continue;
    const std::string_view value = std::string_view(word).substr(mark + 1);
    if (value.starts_with("VALUE") || value.starts_with("\"$")) continue;  // part of a remedy
    if (names_a_secret(std::string_view(word).substr(name, mark - name)))
      return hide_tail(word, mark + 1);
  }
}

std::string word_by_word(std::string_view text, void (*hide)(std::string&)) {
  std::string out;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(" \t\n"), text.size());
    std::string word(text.substr(0, end));
    hide(word);
    out += word;
    out += text.substr(end, 1);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

}  // namespace

bool names_a_secret(std::string_view name) {
  std::string lower(name);
  for (char& c : lower) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return std::ranges::any_of(kSecretParts,
                             [&](std::string_view part) { return lower.find(part) != kNowhere; }) ||
         std::ranges::any_of(kSecretEndings,
                             [&](std::string_view ending) { return lower.ends_with(ending); });
}

std::string without_url_secrets(std::string_view text) {
  return word_by_word(text, hide_in_url);
}

std::string safe_message(std::string_view text) {
  return word_by_word(text, hide_in_word);
}

}  // namespace roulette::chaos
