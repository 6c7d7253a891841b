// See secret_text.h.
#include "chaos/base/text/secret_text.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "chaos/base/text/environment_secrets.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/words.h"
#include "common/base/strings.h"

namespace roulette::chaos::inline base {
namespace {

using namespace std::string_view_literals;

constexpr auto kNowhere = std::string_view::npos;
constexpr std::size_t kShortSecretBytes = 6;  // shorter ones occur inside ordinary words
constexpr std::size_t kTokenBytes = 16;       // shorter values can be ordinary words

// Endings of names, in lower case and without separators.
constexpr std::array kAlwaysSecret = {"password"sv,   "passwd"sv,  "passphrase"sv, "secret"sv,
                                      "apikey"sv,     "privkey"sv, "secretkey"sv,  "accesskey"sv,
                                      "privatekey"sv, "mnemonic"sv};
constexpr std::array kOftenSecret = {"token"sv,       "auth"sv,     "authorization"sv, "cookie"sv,
                                     "credential"sv,  "pwd"sv,      "pass"sv,          "macaroon"sv,
                                     "credentials"sv, "sessionid"sv};
// Too vague to refuse a file for, but enough to hide a value: parts and endings of names.
constexpr std::array kMaybeSecretParts = {
    "pass"sv,   "pwd"sv,  "secret"sv,   "token"sv,    "auth"sv, "credential"sv, "cookie"sv,
    "bearer"sv, "priv"sv, "mnemonic"sv, "macaroon"sv, "dsn"sv,  "hook"sv,       "descriptor"sv};
constexpr std::array kMaybeSecret = {"key"sv, "pin"sv, "pw"sv, "wif"sv, "seed"sv, "sig"sv};
constexpr std::array kFileEndings = {".cookie"sv, ".pem"sv,  ".key"sv,
                                     ".txt"sv,    ".json"sv, ".macaroon"sv};
// JSON web tokens, and extended private keys (BIP 32).
constexpr std::array kTokenBeginnings = {"eyJ"sv, "xprv"sv, "tprv"sv};

bool has_ending(std::string_view name, std::span<const std::string_view> endings) {
  const std::string word = folded_name(name);
  return std::ranges::any_of(endings, [&](std::string_view one) { return word.ends_with(one); });
}

std::size_t first_of(std::string_view text, std::string_view characters, std::size_t from) {
  return std::min(text.find_first_of(characters, from), text.size());
}

std::size_t first_not_of(std::string_view text, std::string_view characters, std::size_t from) {
  return std::min(text.find_first_not_of(characters, from), text.size());
}

// The value that follows `name`, which ends at `at`: `name=value`, `"name": "value"`, `--name
// value`.
std::string_view value_after(std::string_view text, std::string_view name, std::size_t at) {
  const std::size_t separator = first_not_of(text, "\\\"' ", at);
  std::size_t begin = first_not_of(text, ":=> \\", separator);
  if (!text.substr(separator).starts_with(':') && !text.substr(separator).starts_with('=')) {
    if (!name.starts_with("--") || name.starts_with("--no-") || !text.substr(at).starts_with(' '))
      return {};
    begin = first_not_of(text, " ", at);
  }
  if (begin == text.size()) return {};
  if (const char quote = text[begin]; quote == '"' || quote == '\'') {
    std::size_t end = ++begin;
    while (end < text.size() && text[end] != quote) end += text[end] == '\\' ? 2 : 1;
    return text.substr(begin, end - begin);
  }
  const bool has_spaces = has_ending(name, std::array{"authorization"sv, "mnemonic"sv});
  return text.substr(begin, first_of(text, has_spaces ? "\r\n\"'" : " \t\r\n\"'&", begin) - begin);
}

// Of "://user:password@host", where `at` is behind the slashes.
std::string_view url_password(std::string_view text, std::size_t at) {
  const std::string_view server = text.substr(at, first_of(text, "/ \t\r\n\"", at) - at);
  const std::size_t colon = server.find(':'), sign = server.rfind('@');
  if (sign == kNowhere || colon > sign) return {};
  return server.substr(colon + 1, sign - colon - 1);
}

struct NamedValue {
  std::string_view name, value;  // `value` points into the text
};

// In the order of the text; no two overlap.
std::vector<NamedValue> named_values(std::string_view text) {
  const auto in_word = [](char c) { return is_alphanumeric(c) || c == '_' || c == '-'; };
  std::vector<NamedValue> out;
  for (std::size_t at = 0; at < text.size();) {
    std::size_t end = at;
    while (end < text.size() && in_word(text[end])) ++end;
    const std::string_view word = text.substr(at, end - at), rest = text.substr(end);
    const auto begins = [&](std::string_view one) { return word.starts_with(one); };
    NamedValue found;
    if (rest.starts_with("://")) {
      found = {"password", url_password(text, end + 3)};
    } else if ((word == "Bearer" || word == "Basic") && rest.starts_with(' ')) {
      found = {"token", rest.substr(1, first_of(rest, " \t\r\n\"',", 1) - 1)};
      if (found.value.size() < kTokenBytes) found = {};  // "Bearer token is missing"
    } else if (word.size() >= kTokenBytes && std::ranges::any_of(kTokenBeginnings, begins)) {
      found = {"token", text.substr(at, first_of(text, " \t\r\n\"',&/", at) - at)};
    } else if ((word == "-u" || word == "--user") &&
               rest.starts_with(' ')) {  // curl's USER:PASSWORD
      const std::string_view pair = rest.substr(1, first_of(rest, " \t\r\n\"'", 1) - 1);
      const std::size_t colon = first_of(pair, ":", 0);
      // Two numbers are the user and group of `docker run`.
      if (colon < pair.size() && first_not_of(pair, "0123456789:", 0) < pair.size())
        found = {"password", pair.substr(colon + 1)};
    } else if (is_secret_name(word)) {
      found = {word, value_after(text, word, end)};
    }
    at = std::max(end, at + 1);
    if (found.value.empty()) continue;
    out.push_back(found);
    at = static_cast<std::size_t>(found.value.data() - text.data()) + found.value.size();
  }
  return out;
}

// A variable, a placeholder, the next option, or a path. Base64 has slashes too, but also capitals.
bool is_reference(std::string_view value) {
  const auto has = [&](std::string_view any) { return first_of(value, any, 0) < value.size(); };
  const auto ends = [&](std::string_view ending) { return value.ends_with(ending); };
  return first_of(value, "$-/.~", 0) == 0 || (has("{") && has("}")) ||
         (has("/") && !has("ABCDEFGHIJKLMNOPQRSTUVWXYZ")) ||
         std::ranges::any_of(kFileEndings, ends);
}

using HiddenRanges = std::vector<std::pair<std::size_t, std::size_t>>;  // begin, end

void add_occurrences(std::string_view text, std::string_view secret, HiddenRanges& out) {
  for (std::size_t at = 0; (at = text.find(secret, at)) != kNowhere;) {
    const std::size_t end = at + secret.size();
    const bool inside_word = (at > 0 && is_alphanumeric(text[at - 1])) ||
                             (end < text.size() && is_alphanumeric(text[end]));
    if (secret.size() < kShortSecretBytes && inside_word) {
      ++at;
      continue;
    }
    out.emplace_back(at, end);
    at = end;
  }
}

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
    std::size_t name = mark;
    while (name > 0 && is_word_of(word.substr(name - 1, 1), "_-.")) --name;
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
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = first_of(text, " \t\n", at);
    std::string word(text.substr(at, end - at));
    if (!is_kept_readable(text, at, end)) hide(word);
    out += word;
    out += text.substr(end, 1);
    at = end + 1;
  }
  return out;
}

}  // namespace

bool is_secret_name(std::string_view name) {
  return has_ending(name, kAlwaysSecret) || has_ending(name, kOftenSecret);
}

bool names_a_secret(std::string_view name) {
  const std::string lower = lower_case(name);
  const auto is_part = [&](std::string_view part) { return lower.find(part) != kNowhere; };
  const auto is_ending = [&](std::string_view ending) { return lower.ends_with(ending); };
  return is_secret_name(name) || std::ranges::any_of(kMaybeSecretParts, is_part) ||
         std::ranges::any_of(kMaybeSecret, is_ending);
}

bool is_written_secret(std::string_view name, std::string_view value) {
  if (value.empty() || is_reference(value)) return false;
  return has_ending(name, kAlwaysSecret) ||
         (has_ending(name, kOftenSecret) && value.size() >= kTokenBytes &&
          value.find('$') == kNowhere);
}

bool has_written_secret(std::string_view text) {
  return std::ranges::any_of(named_values(text), [](const NamedValue& found) {
    return is_written_secret(found.name, found.value);
  });
}

std::vector<std::string> named_secrets(std::string_view text) {
  std::vector<std::string> out;
  for (const NamedValue& found : named_values(text)) out.emplace_back(found.value);
  return out;
}

// All are found before any is replaced: secrets can overlap, and a secret such as "password" can be
// the name that marks another.
std::string without_secrets(std::string text, std::vector<std::string> known) {
  std::erase(known, "");
  HiddenRanges ranges;
  for (const std::string& secret : known) add_occurrences(text, secret, ranges);
  for (const NamedValue& found : named_values(text)) {
    const auto at = static_cast<std::size_t>(found.value.data() - text.data());
    const std::size_t end = at + found.value.size();
    if (!is_kept_readable(text, at, end)) ranges.emplace_back(at, end);
  }
  if (ranges.empty()) return text;
  std::ranges::sort(ranges);
  std::string out;
  std::size_t done = 0;
  for (const auto& [begin, end] : ranges) {
    if (begin >= done) out.append(text, done, begin - done).append(kHidden);
    done = std::max(done, end);
  }
  return out.append(text, done);
}

std::string without_url_secrets(std::string_view text) {
  return word_by_word(text, hide_in_url);
}

std::string safe_message(std::string_view text) {
  return word_by_word(text, hide_in_word);
}

std::string quoted_line(std::string text, std::vector<std::string> known) {
  constexpr std::string_view kCut = "...";
  text = without_secrets(std::move(text), std::move(known));
  std::string out;
  std::size_t cut = 0;  // the last character boundary that leaves room for kCut
  for (std::string_view rest = text; !rest.empty();) {
    const Character next = take_character(rest);
    std::string_view character = next.valid ? next.bytes : "?";
    if (next.valid && next.acts_on_terminal()) character = " ";
    if (character == " " && (out.empty() || out.ends_with(' '))) continue;
    if (out.size() + character.size() > kMaxQuotedBytes) return out.substr(0, cut).append(kCut);
    out += character;
    if (out.size() + kCut.size() <= kMaxQuotedBytes) cut = out.size();
  }
  if (out.ends_with(' ')) out.pop_back();
  return out;
}

}  // namespace roulette::chaos::inline base
