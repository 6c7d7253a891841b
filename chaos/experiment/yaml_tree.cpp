// YAML events to a JSON tree with lines: see yaml_tree.h.
#include "chaos/experiment/yaml_tree.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstring>
#include <fstream>
#include <limits>
#include <optional>
#include <sstream>
#include <vector>

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include "chaos/base/text/secret_text.h"
#include "chaos/experiment/yaml_input.h"
#include "common/base/saved_text.h"
#include "common/base/utf8.h"
#include "common/base/whole_number.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

inline constexpr std::size_t kMaxDepth = 64;
inline constexpr std::size_t kMaxTextBytes = 1 << 20;
inline constexpr std::size_t kMaxDocuments = 1000;

struct Problem {
  int line = 0;
  std::string what;
};

bool all_digits(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

std::optional<json> integer(std::string_view text, int base) {
  if (text.starts_with('-')) return std::nullopt;
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return json(value);
}

// [-+]? ( \. [0-9]+ | [0-9]+ ( \. [0-9]* )? ) ( [eE] [-+]? [0-9]+ )?   (YAML 1.2.2, section 10.3.2)
bool looks_like_float(std::string_view text) {
  if (!text.empty() && (text[0] == '-' || text[0] == '+')) text.remove_prefix(1);
  const auto e = text.find_first_of("eE");
  if (e != std::string_view::npos) {
    std::string_view exponent = text.substr(e + 1);
    if (!exponent.empty() && (exponent[0] == '-' || exponent[0] == '+')) exponent.remove_prefix(1);
    if (!all_digits(exponent)) return false;
    text = text.substr(0, e);
  }
  const auto dot = text.find('.');
  if (dot == std::string_view::npos) return all_digits(text);
  const std::string_view whole = text.substr(0, dot);
  const std::string_view part = text.substr(dot + 1);
  if (whole.empty()) return all_digits(part);
  return all_digits(whole) && (part.empty() || all_digits(part));
}

// A plain (unquoted) scalar by the core schema of YAML 1.2.
json resolve_plain(const std::string& text) {
  if (text.empty() || text == "~" || text == "null" || text == "Null" || text == "NULL")
    return nullptr;
  if (text == "true" || text == "True" || text == "TRUE") return true;
  if (text == "false" || text == "False" || text == "FALSE") return false;
  if (text.starts_with("0o"))
    return integer(std::string_view(text).substr(2), 8).value_or(json(text));
  if (text.starts_with("0x"))
    return integer(std::string_view(text).substr(2), 16).value_or(json(text));
  const bool plus = text[0] == '+';
  const std::string_view digits = std::string_view(text).substr(plus ? 1 : 0);
  const std::string_view unsigned_part =
      digits.starts_with('-') && !plus ? digits.substr(1) : digits;
  // Decimal whatever it begins with: 010 is ten (10.3.2), where YAML 1.1 and C read eight.
  if (all_digits(unsigned_part)) {
    const auto number = read_whole_number<std::int64_t>(digits);
    return number ? json(*number) : json(text);
  }
  if (looks_like_float(text)) {
    double value = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
    if (error == std::errc{} && end == digits.data() + digits.size()) return value;
  }
  return text;
}

// c-printable (YAML 1.2.2, section 5.1) as far as single bytes go.
bool not_printable(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return (byte < 0x20 && c != '\t' && c != '\n' && c != '\r') || byte == 0x7f;
}

// Ends a line for a person's eyes and not for YAML 1.2 (section 5.4).
constexpr std::array<std::string_view, 3> kSeparators{"\xc2\x85", "\xe2\x80\xa8",
                                                      "\xe2\x80\xa9"};

// Where a line seems to end and does not, or the other way round, so that a key behind it would
// vanish into a comment; npos: nowhere. The parser takes a lone carriage return for an end.
std::size_t hidden_end(const std::string& text) {
  for (std::size_t at = text.find('\r'); at != std::string::npos; at = text.find('\r', at + 1)) {
    if (at + 1 < text.size() && text[at + 1] != '\n') return at;
  }
  for (std::size_t comment = text.find('#'); comment != std::string::npos;
       comment = text.find('#', comment + 1)) {
    const std::string_view rest = std::string_view(text).substr(comment);
    const std::string_view line = rest.substr(0, rest.find('\n'));
    for (const std::string_view separator : kSeparators) {
      if (const auto at = line.find(separator); at != std::string_view::npos) return comment + at;
    }
  }
  return std::string::npos;
}

int line_of(const std::string& text, std::size_t at) {
  const auto end = text.begin() + static_cast<std::ptrdiff_t>(at);
  return 1 + static_cast<int>(std::count(text.begin(), end, '\n'));
}

// "// note" or "/* note */", but not a path such as "//host/a b".
bool begins_like_comment(std::string_view text) {
  return (text.starts_with("//") || text.starts_with("/*")) && text.find(' ') < text.find('/', 2);
}

// Whether a line has "// " outside of quotes and of a # comment.
bool has_slash_comment(std::string_view line) {
  for (std::size_t at = 0; at < line.size() && line[at] != '#'; ++at) {
    if (line.substr(at).starts_with("// ")) return true;
    if (line[at] == '"' || line[at] == '\'')
      at = std::min(line.find(line[at], at + 1), line.size());
  }
  return false;
}

// What the parser stumbled over: something in this line, or in the one before it, that is not what
// it looks like; else what the parser says.
Problem stumbled(const std::string& text, int line, const std::string& what) {
  std::istringstream lines(text);
  std::string found;
  for (int i = 1; i <= line && std::getline(lines, found); ++i) {
    if (i + 1 < line) continue;
    if (found.starts_with("```"))
      return {i, what + " (this line is a Markdown code fence: remove it)"};
    if (found.substr(0, found.find_first_not_of(" \t")).find('\t') != std::string::npos)
      return {i, what + " (the line begins with a tab: indent with spaces)"};
    if (const std::string odd = odd_character(found); !odd.empty())
      return {i, what + " (the line contains " + odd + ")"};
    if (has_slash_comment(found)) return {i, what + " (a comment begins with #, not with //)"};
  }
  return {line, what};
}

std::string escape_pointer(const std::string& key) {
  std::string out;
  for (const char c : key) {
    if (c == '~')
      out += "~0";
    else if (c == '/')
      out += "~1";
    else
      out += c;
  }
  return out;
}

// JSON escapes a character beyond U+FFFF as a surrogate pair, which the parser refuses. Only the
// parser knows whether a pair stands between double quotes. So each pair is replaced by an escaped
// noncharacter and its eight digits, and a scalar shows whether the parser decoded that mark.
constexpr std::string_view kPairMark = "\\uFDD0", kDecodedPairMark = "\xef\xb7\x90";

std::optional<std::uint32_t> paired_code_point(std::string_view digits) {
  const auto both = digits.size() == 8 ? integer(digits, 16) : std::nullopt;
  const auto bits = both ? both->get<std::uint32_t>() : 0;
  if ((bits & 0xfc00fc00) != 0xd800dc00) return std::nullopt;
  return 0x10000 + ((bits >> 16 & 0x3ff) << 10) + (bits & 0x3ff);
}

std::string with_pairs_marked(const std::string& text) {
  std::string out;
  std::size_t done = 0;
  for (std::size_t at = 0; (at = text.find("\\u", at)) != std::string::npos; ++at) {
    if (at < done || at + 12 > text.size() || text.compare(at + 6, 2, "\\u") != 0) continue;
    const std::string digits = text.substr(at + 2, 4) + text.substr(at + 8, 4);
    if (!paired_code_point(digits)) continue;
    out.append(text, done, at - done).append(kPairMark).append(digits);
    done = at + 12;
  }
  return out.append(text, done);
}

std::string with_pairs_restored(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const bool decoded = text.starts_with(kDecodedPairMark);
    const std::string_view mark = decoded ? kDecodedPairMark : kPairMark;
    const std::string_view digits = text.starts_with(mark) ? text.substr(mark.size(), 8) : "";
    const auto c = paired_code_point(digits);
    if (!c) {
      out += text.front();
      text.remove_prefix(1);
      continue;
    }
    if (decoded) {
      out += static_cast<char>(0xf0 | *c >> 18);
      for (const int shift : {12, 6, 0}) out += static_cast<char>(0x80 | (*c >> shift & 0x3f));
    } else {
      out.append("\\u").append(digits.substr(0, 4)).append("\\u").append(digits.substr(4));
    }
    text.remove_prefix(mark.size() + digits.size());
  }
  return out;
}

// Builds the tree bottom-up; throws Problem, which parse_yaml turns into an Error.
class TreeBuilder final : public YAML::EventHandler {
 public:
  explicit TreeBuilder(bool strict) : strict_(strict) {}
  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t) override {
    must_be_text(mark);
    value(mark, nullptr);
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t) override {
    throw Problem{mark.line + 1, "aliases are not supported: write the value out"};
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t,
                const std::string& marked) override {
    const std::string text = with_pairs_restored(marked);
    if (first_not_utf8(text) != text.size())
      throw Problem{mark.line + 1, "the escapes \\N and \\_ are not supported: write \\u00a0"};
    if (strict_ && text.find('\0') != std::string::npos)
      throw Problem{mark.line + 1, "an escaped NUL would cut a path or a command short: remove it"};
    if (expecting_key()) {
      refuse_tag(mark, tag, "str");
      return key(mark, text);
    }
    const bool plain = tag == "?" || tag.empty();
    // Between brackets, the parser joins such a comment with the next item.
    if (strict_ && plain && !levels_.empty() && levels_.back().in_brackets &&
        begins_like_comment(text))
      throw Problem{mark.line + 1, "a comment begins with #; if this is a text, put it in quotes"};
    if (plain) return value(mark, resolve_plain(text));
    if (tag == "!" || tag == "tag:yaml.org,2002:str") return value(mark, text);
    throw Problem{mark.line + 1, kNoTags};
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t,
                       YAML::EmitterStyle::value style) override {
    refuse_tag(mark, tag, "seq");
    must_be_text(mark);
    open(mark, json::array());
    levels_.back().in_brackets = style == YAML::EmitterStyle::Flow;
  }
  void OnSequenceEnd() override { close(); }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t,
                  YAML::EmitterStyle::value) override {
    refuse_tag(mark, tag, "map");
    must_be_text(mark);
    open(mark, json::object());
  }
  void OnMapEnd() override { close(); }

  json root;
  LineMap lines;
  std::map<std::string, int> offsets;

 private:
  // The tag is not named: a password that begins with '!' is read as one.
  static constexpr const char* kNoTags =
      "a tag is not supported: put a value that begins with '!' in quotes";

  struct Level {
    json node;
    std::string pointer;
    std::optional<std::string> key;
    bool in_brackets = false;
  };

  void refuse_tag(const YAML::Mark& mark, const std::string& tag, const std::string& usual) const {
    if (strict_ && tag.size() > 1 && tag != "tag:yaml.org,2002:" + usual)
      throw Problem{mark.line + 1, kNoTags};
  }
  [[nodiscard]] bool expecting_key() const {
    return !levels_.empty() && levels_.back().node.is_object() && !levels_.back().key;
  }
  // What stands where a key is due: YAML admits anything there, we only text.
  void must_be_text(const YAML::Mark& mark) const {
    if (expecting_key()) throw Problem{mark.line + 1, "a key must be plain text"};
  }
  [[nodiscard]] std::string next_pointer() const {
    if (levels_.empty()) return "";
    const Level& top = levels_.back();
    if (top.node.is_object()) return top.pointer + "/" + escape_pointer(*top.key);
    return top.pointer + "/" + std::to_string(top.node.size());
  }
  void key(const YAML::Mark& mark, const std::string& text) {
    Level& top = levels_.back();
    if (const std::string odd = odd_character(text); !odd.empty())
      throw Problem{mark.line + 1, "key '" + text + "' contains " + odd};
    if (top.node.contains(text)) throw Problem{mark.line + 1, "key '" + text + "' occurs twice"};
    top.key = text;
    lines[next_pointer()] = mark.line + 1;
    offsets[next_pointer()] = mark.pos;
  }
  void value(const YAML::Mark& mark, json v) {
    lines.emplace(next_pointer(), mark.line + 1);
    attach(std::move(v));
  }
  void open(const YAML::Mark& mark, json empty) {
    if (levels_.size() >= kMaxDepth) throw Problem{mark.line + 1, "nested too deeply"};
    const std::string pointer = next_pointer();
    lines.emplace(pointer, mark.line + 1);
    levels_.push_back(Level{std::move(empty), pointer, std::nullopt});
  }
  void close() {
    json done = std::move(levels_.back().node);
    levels_.pop_back();
    attach(std::move(done));
  }
  void attach(json v) {
    if (levels_.empty()) {
      root = std::move(v);
      return;
    }
    Level& top = levels_.back();
    if (top.node.is_array()) {
      top.node.push_back(std::move(v));
      return;
    }
    top.node[*top.key] = std::move(v);
    top.key.reset();
  }

  bool strict_;
  std::vector<Level> levels_;
};

std::vector<YamlDocument> documents_of(const std::string& text, bool strict) {
  std::istringstream input(text);
  YAML::Parser parser(input);
  std::vector<YamlDocument> out;
  while (true) {
    TreeBuilder builder(strict);
    if (!parser.HandleNextDocument(builder)) return out;
    // The parser returns empty documents without end for a stray comma.
    if (out.size() == kMaxDocuments)
      throw Problem{builder.lines[""], "a stray comma, or more than 1000 documents"};
    out.push_back({std::move(builder.root), std::move(builder.lines), std::move(builder.offsets)});
  }
}

// The parser lets an unclosed quote take the rest of the file if the file ends with a line end.
void refuse_open_quote(const std::string& text, const std::vector<YamlDocument>& read) {
  try {
    documents_of(text.substr(0, text.find_last_not_of(" \t\r\n") + 1), true);
  } catch (const YAML::Exception& error) {
    if (error.msg != YAML::ErrorMsg::EOF_IN_SCALAR || read.empty()) return;
    int last = 1;
    for (const auto& [pointer, line] : read.back().lines) last = std::max(last, line);
    throw Problem{last, "a quote is not closed"};
  }
}

}  // namespace

int line_of_pointer(const LineMap& lines, std::string pointer) {
  while (true) {
    const auto found = lines.find(pointer);
    if (found != lines.end()) return found->second;
    const auto slash = pointer.rfind('/');
    if (slash == std::string::npos) return 1;
    pointer.resize(slash);
  }
}

Error error_at(const std::string& name, int line, const std::string& what) {
  return Error{ErrorKind::Usage, name + ":" + std::to_string(line) + ": " + safe_message(what)};
}

std::string odd_character(std::string_view text) {
  struct Odd {
    std::string_view bytes, name;
  };
  static constexpr std::array<Odd, 17> kOdd{{
      {"\xc2\xa0", "a non-breaking space (U+00A0): use a plain space"},
      {"\xe2\x80\x87", "a figure space (U+2007): use a plain space"},
      {"\xe2\x80\xaf", "a narrow non-breaking space (U+202F): use a plain space"},
      {"\xe3\x80\x80", "a full-width space (U+3000): use a plain space"},
      {"\xe2\x80\x8b", "an invisible character (U+200B): delete it"},
      {"\xef\xbb\xbf", "an invisible character (U+FEFF): delete it"},
      {"\xe2\x80\x9c", "a typographic quote (U+201C): write \""},
      {"\xe2\x80\x9d", "a typographic quote (U+201D): write \""},
      {"\xe2\x80\x9e", "a typographic quote (U+201E): write \""},
      {"\xe2\x80\x98", "a typographic quote (U+2018): write '"},
      {"\xe2\x80\x99", "a typographic quote (U+2019): write '"},
      {"\xc2\xab", "a typographic quote (U+00AB): write \""},
      {"\xc2\xbb", "a typographic quote (U+00BB): write \""},
      {"\xe2\x80\x93", "a dash (U+2013): write -"},
      {"\xe2\x80\x94", "a dash (U+2014): write -"},
      {"\xe2\x88\x92", "a minus sign (U+2212): write -"},
      {"\xef\xbc\x9a", "a full-width colon (U+FF1A): write :"},
  }};
  for (const Odd& odd : kOdd) {
    if (text.find(odd.bytes) != std::string_view::npos) return std::string(odd.name);
  }
  return "";
}

namespace {

Result<std::vector<YamlDocument>> read_documents(const std::string& text, const std::string& name,
                                                 bool strict) {
  if (text.size() > kMaxTextBytes) return error_at(name, 1, "larger than 1 MiB");
  if (const std::size_t bad = first_not_utf8(text); bad != text.size())
    return error_at(name, line_of(text, bad),
                    "a byte that is not valid UTF-8; save the file as UTF-8");
  // Not only for the rule's sake: the parser takes NUL bytes near the beginning for UTF-16 or 32.
  if (const auto bad = std::ranges::find_if(text, not_printable); bad != text.end())
    return error_at(name, line_of(text, static_cast<std::size_t>(bad - text.begin())),
                    *bad == '\0' ? "a NUL byte; if this is UTF-16, save the file as UTF-8"
                                 : "a control character; is this a text file?");
  if (const std::size_t bad = hidden_end(text); bad != std::string::npos)
    return error_at(
        name, line_of(text, bad),
        text[bad] == '\r'
            ? "a carriage return without a line feed; save the file with LF or CRLF line endings"
            : "a comment contains a Unicode line separator (U+0085, U+2028 or U+2029); replace it "
              "with a plain line break");
  try {
    const std::string marked = with_pairs_marked(text);
    std::vector<YamlDocument> out = documents_of(marked, strict);
    if (strict) refuse_open_quote(marked, out);
    return out;
  } catch (const Problem& problem) {
    return error_at(name, problem.line, problem.what);
  } catch (const YAML::Exception& error) {
    // After a colon the parser quotes the input, which may be a secret.
    const Problem cause = stumbled(text, error.mark.is_null() ? 1 : error.mark.line + 1,
                                   error.msg.substr(0, error.msg.find(": ")));
    return error_at(name, cause.line, cause.what);
  }
}

Result<YamlDocument> only_document(Result<std::vector<YamlDocument>> all, const std::string& name) {
  if (!all) return all.error();
  if (all->empty()) return error_at(name, 1, "the file is empty");
  if (all->size() > 1) return error_at(name, 1, "more than one document in the file");
  return std::move(all->front());
}

}  // namespace

Result<LineMap> parse_yaml(const std::string& text, const std::string& name, json& out) {
  Result<YamlDocument> document = only_document(read_documents(text, name, false), name);
  if (!document) return document.error();
  out = std::move(document->tree);
  return std::move(document->lines);
}

Result<YamlDocument> parse_yaml_input(const std::string& text, const std::string& name) {
  return only_document(read_documents(text, name, true), name);
}

Result<std::vector<YamlDocument>> parse_yaml_documents(const std::string& text,
                                                       const std::string& name) {
  Result<std::vector<YamlDocument>> all = read_documents(text, name, true);
  if (all) std::erase_if(*all, [](const YamlDocument& one) { return one.tree.is_null(); });
  return all;
}

Result<std::string> read_input_file(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return Error{ErrorKind::Usage, path + ": cannot be read: no such file, or not readable"};
  std::string text(kMaxTextBytes + 1, '\0');
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (in.bad()) return Error{ErrorKind::Usage, path + ": cannot be read: " + std::strerror(errno)};
  text.resize(static_cast<std::size_t>(in.gcount()));
  if (text.size() > kMaxTextBytes) return error_at(path, 1, "larger than 1 MiB");
  // A byte order mark of UTF-8 stays, because approvals name the hash of this text.
  return with_utf16_decoded(as_bytes(text));
}

}  // namespace roulette::chaos::experiment
