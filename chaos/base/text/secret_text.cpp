// See secret_text.h.
#include "chaos/base/text/secret_text.h"

#include <algorithm>
#include <array>
#include <utility>

#include <unistd.h>

#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/words.h"
#include "common/base/strings.h"

namespace roulette::chaos::inline base {
namespace {

using namespace std::string_view_literals;

constexpr auto kNowhere = std::string_view::npos;
constexpr std::size_t kShortestSecret = 4;    // shorter values are ordinary words
constexpr std::size_t kShortSecretBytes = 6;  // shorter ones occur inside ordinary words

// Endings of names, in lower case and without separators.
constexpr std::array kSecretEndings = {
    "password"sv, "passwd"sv,    "passphrase"sv,    "secret"sv,      "apikey"sv,
    "privkey"sv,  "secretkey"sv, "accesskey"sv,     "privatekey"sv,  "mnemonic"sv,
    "token"sv,    "auth"sv,      "authorization"sv, "cookie"sv,      "credential"sv,
    "pwd"sv,      "pass"sv,      "macaroon"sv,      "credentials"sv, "sessionid"sv};
// Too vague to refuse a file for, but enough to hide a value: parts and endings of names.
constexpr std::array kMaybeSecretParts = {
    "pass"sv,   "pwd"sv,  "secret"sv,   "token"sv,    "auth"sv, "credential"sv, "cookie"sv,
    "bearer"sv, "priv"sv, "mnemonic"sv, "macaroon"sv, "dsn"sv,  "hook"sv,       "descriptor"sv};
constexpr std::array kMaybeSecret = {"key"sv, "pin"sv, "pw"sv, "wif"sv, "seed"sv, "sig"sv};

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
    const std::size_t end = std::min(text.find_first_of(" \t\n", at), text.size());
    std::string word(text.substr(at, end - at));
    hide(word);
    out += word;
    out += text.substr(end, 1);
    at = end + 1;
  }
  return out;
}

// As in `--password VALUE`, `password=VALUE` and `"password": "VALUE"`.
void add_named_values(std::string_view text, std::vector<std::string>& out) {
  constexpr std::string_view kBetweenWords = " \"'{},:=&\\";
  std::string_view name;
  for (std::size_t begin = 0, end = 0;
       (begin = text.find_first_not_of(kBetweenWords, end)) != kNowhere;) {
    const bool is_assigned = text.find_first_of(":=", end) < begin || name.starts_with("--");
    end = std::min(text.find_first_of(kBetweenWords, begin), text.size());
    const std::string_view word = text.substr(begin, end - begin);
    if (is_assigned && is_secret_name(name)) out.emplace_back(word);
    name = word;
  }
}

// All are found before any is replaced, because secrets can overlap.
std::string without_secrets(const std::string& text, std::vector<std::string> known) {
  std::erase(known, "");
  HiddenRanges ranges;
  for (const std::string& secret : known) add_occurrences(text, secret, ranges);
  std::ranges::sort(ranges);
  std::string out;
  std::size_t done = 0;
  for (const auto& [begin, end] : ranges) {
    if (begin >= done) out.append(text, done, begin - done).append(kHidden);
    done = std::max(done, end);
  }
  return out.append(text, done);
}

}  // namespace

bool is_secret_name(std::string_view name) {
  const std::string word = folded_name(name);
  return std::ranges::any_of(kSecretEndings, [&](auto ending) { return word.ends_with(ending); });
}

bool names_a_secret(std::string_view name) {
  const std::string lower = lower_case(name);
  const auto is_part = [&](std::string_view part) { return lower.find(part) != kNowhere; };
  const auto is_ending = [&](std::string_view ending) { return lower.ends_with(ending); };
  return is_secret_name(name) || std::ranges::any_of(kMaybeSecretParts, is_part) ||
         std::ranges::any_of(kMaybeSecret, is_ending);
}

std::string without_url_secrets(std::string_view text) {
  return word_by_word(text, hide_in_url);
}

std::string safe_message(std::string_view text) {
  return word_by_word(text, hide_in_word);
}

std::string safe_output(const std::string& text, const std::string& arguments) {
  std::vector<std::string> known;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view variable = *entry, name = variable.substr(0, variable.find('='));
    if (name != variable && name != "PWD" && name != "OLDPWD" && names_a_secret(name))
      known.emplace_back(variable.substr(name.size() + 1));
  }
  constexpr std::size_t kShortestKey = 40;  // in hex, base58 or base64
  for (std::size_t at = 0, end = 0; at < text.size(); at = ++end) {
    while (end < text.size() && is_word_of(text.substr(end, 1), "+")) ++end;
    if (end - at >= kShortestKey) known.push_back(text.substr(at, end - at));
  }
  add_named_values(text, known);
  add_named_values(arguments, known);
  std::erase_if(known, [](const std::string& value) { return value.size() < kShortestSecret; });
  return safe_message(without_secrets(text, std::move(known)));
}

std::string quoted_line(std::string text, std::vector<std::string> known) {
  constexpr std::string_view kCut = "...";
  text = without_secrets(text, std::move(known));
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
