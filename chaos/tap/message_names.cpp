// See message_names.h.
#include "chaos/tap/message_names.h"

#include <algorithm>
#include <array>
#include <utility>

#include "chaos/base/text/words.h"
#include "common/base/strings.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::size_t kMaxWordBytes = 63;  // as an identifier of PostgreSQL
constexpr std::size_t kMaxLetterRun = 24;
constexpr std::size_t kMaxWordDigits = 3;
constexpr std::size_t kMinHexId = 8;
constexpr std::size_t kMaxRecordedSegments = 8;
constexpr std::string_view kDecimalDigits = "0123456789";
constexpr std::array<std::string_view, 9> kSecretPrefixes{
    "token", "tokens", "secret", "secrets", "key", "keys", "apikey", "password", "passphrase"};

bool is_capital(char c) {
  return c >= 'A' && c <= 'Z';
}
bool is_small(char c) {
  return c >= 'a' && c <= 'z';
}

bool same_name(std::string_view a, std::string_view b) {
  const auto plain = [](char c) { return c == ' ' ? '.' : is_capital(c) ? c - 'A' + 'a' : c; };
  return std::ranges::equal(a, b, {}, plain, plain);
}

std::vector<std::string> segments_of(std::string_view path) {
  std::vector<std::string> segments = split_at(path, '/');
  std::erase(segments, "");
  return segments;
}

bool segment_matches(const std::string& written, const std::string& segment) {
  return written == "*" || written.starts_with('{') || written.starts_with(':') ||
         written.starts_with('<') || same_name(written, segment);
}

bool route_matches(std::string_view written, std::string_view route) {
  const std::size_t slash = written.find('/');
  if (slash == std::string_view::npos) return false;
  const std::size_t space = route.find(" /");
  if (space == std::string_view::npos) return false;
  std::string_view verb = written.substr(0, slash);
  verb = verb.substr(0, verb.find_last_not_of(" :.") + 1);
  return (verb.empty() || same_name(verb, route.substr(0, space))) &&
         std::ranges::equal(segments_of(path_of(written.substr(slash))),
                            segments_of(route.substr(space + 1)), segment_matches);
}

// In a path, a word with a digit is usually an id ("order-7"), unless it is a version.
bool is_plain_segment(std::string_view segment) {
  const bool version =
      segment.size() >= 2 && segment[0] == 'v' && consists_of(segment.substr(1, 1), kDecimalDigits);
  return is_plain_word(segment) &&
         (version || segment.find_first_of(kDecimalDigits) == std::string_view::npos);
}

// `*` stands for one token, and a last `>` for one or more.
bool subject_matches(std::string_view written, std::string_view subject) {
  if (written.find_first_of("*>") == std::string_view::npos ||
      subject.find(' ') != std::string_view::npos)
    return false;
  std::vector<std::string> wanted = split_at(written, '.');
  const std::vector<std::string> tokens = split_at(subject, '.');
  if (wanted.back() == ">" && tokens.size() >= wanted.size()) {
    wanted.pop_back();
    wanted.resize(tokens.size(), "*");
  }
  return std::ranges::equal(wanted, tokens, [](const std::string& one, const std::string& token) {
    return one == "*" || same_name(one, token);
  });
}

void mask_ids(std::vector<std::string>& segments) {
  bool secret = false;
  for (std::string& segment : segments) {
    const bool announces = std::ranges::count(kSecretPrefixes, folded_name(segment)) > 0;
    if (std::exchange(secret, announces) || !is_plain_segment(segment)) segment = "*";
  }
}

bool passes_tests(const experiment::OwnPoint& point, std::string_view payload, std::int64_t bytes) {
  return bytes >= point.min_bytes && bytes <= point.max_bytes &&
         std::ranges::all_of(point.contains, [&](const std::string& wanted) {
           return payload.find(wanted) != std::string_view::npos;
         });
}

}  // namespace

void MessageNames::add(const std::string& name) {
  if (points.size() < kMaxNames) list_name(recorded, name);
  alias(name);
}

void MessageNames::alias(const std::string& name) {
  if (points.size() < kMaxNames && std::ranges::count(points, name) == 0) points.push_back(name);
}

void MessageNames::merge(const MessageNames& other) {
  may_write = may_write || other.may_write;
  if (points.size() >= kMaxNames) return;
  for (const std::string& name : other.points) alias(name);
  for (const std::string& name : split_at(other.recorded, ',')) list_name(recorded, name);
}

void list_name(std::string& list, std::string_view name) {
  for (std::size_t at = list.find(name); at != std::string::npos; at = list.find(name, at + 1)) {
    const std::size_t end = at + name.size();
    if ((at == 0 || list[at - 1] == ',') && (end == list.size() || list[end] == ',')) return;
  }
  if (!list.empty()) list += ',';
  list += name;
}

bool name_matches(std::string_view written, std::string_view name) {
  return (same_name(written, name) || route_matches(written, name) ||
          subject_matches(written, name)) &&
         written.find(',') == std::string_view::npos;  // it separates recorded names
}

bool any_name_matches(std::string_view written, std::span<const std::string> names) {
  return std::ranges::any_of(names,
                             [&](const std::string& name) { return name_matches(written, name); });
}

bool is_plain_word(std::string_view text) {
  if (text.size() > kMaxWordBytes || !is_word_of(text, "_-.:") ||
      (text.size() >= kMinHexId && consists_of(text, "0123456789abcdefABCDEF-")))
    return false;
  std::size_t digits = 0, humps = 0, run = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool letter = is_small(text[i]) || is_capital(text[i]);
    const bool hump = i > 0 && is_capital(text[i]) && is_small(text[i - 1]);
    if (!letter && is_alphanumeric(text[i])) ++digits;
    if (hump) ++humps;
    run = letter && !hump ? run + 1 : 0;
    if (run > kMaxLetterRun) return false;
  }
  // Random letters change their case every few characters; "getBlockHash" does so seldom.
  return digits < text.size() && digits <= kMaxWordDigits && humps <= (text.size() + 2) / 6;
}

std::string_view path_of(std::string_view target) {
  target = target.substr(0, target.find_first_of("?#"));
  const std::size_t scheme = target.starts_with('/') ? std::string_view::npos : target.find("://");
  const std::size_t slash = target.find('/', scheme == std::string_view::npos ? 0 : scheme + 3);
  return slash == std::string_view::npos ? "/" : target.substr(slash);
}

std::string recorded_path(std::string_view path) {
  std::vector<std::string> segments = segments_of(path);
  if (segments.size() > kMaxRecordedSegments) return "";
  mask_ids(segments);
  return "/" + joined(segments, "/");
}

std::string recorded_subject(std::string_view subject) {
  if (subject.starts_with("_INBOX.")) return "_INBOX.>";
  std::vector<std::string> tokens = split_at(subject, '.');
  const bool is_long = tokens.size() > kMaxRecordedSegments;
  if (is_long) tokens.resize(kMaxRecordedSegments);
  mask_ids(tokens);
  if (subject.starts_with("$JS.")) tokens.front() = "$JS";
  return joined(tokens, ".") + (is_long ? ".>" : "");
}

void add_own_names(std::span<const experiment::OwnPoint> own, std::string_view payload,
                   std::int64_t bytes, bool primary, MessageNames& names) {
  std::vector<std::string> matched;
  for (const experiment::OwnPoint& point : own) {
    if ((point.of.empty() ? primary : any_name_matches(point.of, names.points)) &&
        passes_tests(point, payload, bytes))
      matched.push_back(point.name);
  }
  for (const experiment::OwnPoint& point : own)
    std::erase_if(names.points,
                  [&](const std::string& name) { return same_name(name, point.name); });
  for (std::string& name : matched) {
    list_name(names.recorded, name);
    names.points.push_back(std::move(name));
  }
}

}  // namespace roulette::chaos::tap
