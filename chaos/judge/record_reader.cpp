// NDJSON records, strictly: see record_reader.h.
#include "chaos/judge/record_reader.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <nlohmann/json.hpp>

#include "chaos/base/files/record_file.h"
#include "chaos/base/text/shallow_json.h"
#include "common/base/json_text.h"

namespace roulette::chaos::judge {
namespace {

using nlohmann::json;
using Kind = scratch::JsonValue::Kind;

// Without an early exit, so that the compiler checks many characters at a time.
bool lower_hex(std::string_view text) {
  std::uint8_t others = 0;
  for (const char c : text) {
    const bool no_digit = static_cast<std::uint8_t>(c - '0') > 9;
    const bool no_letter = static_cast<std::uint8_t>(c - 'a') > 5;
    others |= static_cast<std::uint8_t>(no_digit & no_letter);
  }
  return others == 0;
}

bool is_outpoint(const std::string& text) {
  const auto colon = text.find(':');
  if (colon != 64 || !lower_hex(text.substr(0, 64))) return false;
  const std::string vout = text.substr(65);
  return !vout.empty() && vout.size() <= 10 &&
         std::all_of(vout.begin(), vout.end(), [](char c) { return c >= '0' && c <= '9'; });
}

// The header's word on what the file is; nothing when it is what was expected.
std::optional<Finding> header_defect(const json& header, const std::string& format) {
  if (!header.is_object() || !header.contains("format") || !header.at("format").is_string())
    return Finding("record-format-missing", {{"format", format}});
  const std::string found = header.at("format").get<std::string>();
  if (found != format)
    return Finding("record-format-differs", {{"found", found}, {"format", format}});
  const auto version = header.find("version");
  if (version == header.end() || !version->is_number_integer())
    return Finding("record-version-missing", {{"format", format}});
  if (version->get<std::int64_t>() == record_version(format)) return std::nullopt;
  return Finding("record-version-unknown",
                 {{"format", format}, {"version", version->get<std::int64_t>()}})
      .with_detail(std::to_string(record_version(format)));
}

void keep_defect(Source& source, std::uint32_t line, Finding defect) {
  if (source.defects.size() >= kMaxDefectsKept) {
    ++source.more_defects;
    return;
  }
  defect.records.emplace("at", RecordRef{source.file, line});
  source.defects.push_back(std::move(defect));
}

}  // namespace

void note_defect(Source& source, std::uint32_t line, const std::string& what) {
  keep_defect(source, line, Finding("record-invalid").with_detail(what));
}

Fields::Fields(const scratch::JsonValue& object, Source& source, At at)
    : object_(object), source_(source), at_(at) {}
Fields::Fields(const scratch::JsonValue& object, Source& source, At at, bool* good)
    : object_(object), source_(source), at_(at), good_(good) {}

void Fields::fail(const std::string& what) {
  if (*good_) note_defect(source_, at_.line, what);  // one defect a line says enough
  *good_ = false;
}

const scratch::JsonValue* Fields::find(const char* name, bool required) {
  const scratch::JsonValue* found = object_.find(name);
  if (found != nullptr && found->kind != Kind::Null) return found;
  if (required) fail(std::string("field '") + name + "' is missing");
  return nullptr;
}

bool Fields::has(const char* name) const {
  const scratch::JsonValue* found = object_.find(name);
  return found != nullptr && found->kind != Kind::Null;
}

std::size_t Fields::length(const char* name) const {
  return has(name) ? object_.find(name)->children().size() : 0;
}

std::string Fields::text(const char* name) {
  const scratch::JsonValue* value = find(name, true);
  if (value == nullptr) return "";
  if (value->kind == Kind::String) return std::string(value->text);
  fail(std::string("field '") + name + "' is not a text");
  return "";
}

std::string Fields::text_or_empty(const char* name) {
  return has(name) ? text(name) : "";
}

std::string Fields::any_hex(const char* name) {
  std::string value = text(name);
  if (good() && (value.size() % 2 != 0 || !lower_hex(value)))
    fail(std::string("field '") + name + "' is not lower-case hex");
  return value;
}

std::string Fields::any_hex_or_empty(const char* name) {
  return has(name) ? any_hex(name) : "";
}

std::string Fields::hex(const char* name, std::size_t bytes) {
  std::string value = any_hex(name);
  if (good() && value.size() != 2 * bytes) {
    fail(std::string("field '") + name + "' is not " + std::to_string(bytes) + " bytes of hex");
  }
  return value;
}

std::string Fields::hex_or_empty(const char* name, std::size_t bytes) {
  if (!has(name)) return "";
  std::string value = text(name);
  return value.empty() ? value : hex(name, bytes);
}

std::string Fields::outpoint(const char* name) {
  std::string value = text(name);
  if (good() && !is_outpoint(value))
    fail(std::string("field '") + name + "' is not \"<txid>:<vout>\"");
  return value;
}

std::int64_t Fields::integer(const char* name) {
  const scratch::JsonValue* value = find(name, true);
  if (value == nullptr) return 0;
  if (value->kind == Kind::Integer) return value->integer;
  fail(std::string("field '") + name + "' is not an integer");
  return 0;
}

std::uint64_t Fields::count(const char* name) {
  const std::int64_t value = integer(name);
  if (value >= 0) return static_cast<std::uint64_t>(value);
  fail(std::string("field '") + name + "' is negative");
  return 0;
}

std::optional<std::int64_t> Fields::maybe_integer(const char* name) {
  if (!has(name)) return std::nullopt;
  return integer(name);
}

bool Fields::boolean(const char* name) {
  const scratch::JsonValue* value = find(name, true);
  if (value == nullptr) return false;
  if (value->kind == Kind::Boolean) return value->integer != 0;
  fail(std::string("field '") + name + "' is not true or false");
  return false;
}

bool Fields::boolean_or_false(const char* name) {
  return has(name) && boolean(name);
}

std::vector<std::string> Fields::text_list(const char* name) {
  const scratch::JsonValue* value = find(name, true);
  if (value == nullptr) return {};
  std::vector<std::string> texts;
  for (const scratch::JsonValue& element : value->children()) {
    if (element.kind == Kind::String) texts.emplace_back(element.text);
  }
  if (value->kind == Kind::Array && texts.size() == value->children().size()) return texts;
  fail(std::string("field '") + name + "' is not a list of texts");
  return {};
}

std::vector<std::string> Fields::hex_list(const char* name, std::size_t bytes) {
  return hex_between(name, bytes, bytes, std::to_string(bytes));
}

std::vector<std::string> Fields::any_hex_list(const char* name, std::size_t most) {
  return hex_between(name, 1, most, "1 to " + std::to_string(most));
}

std::vector<std::string> Fields::hex_between(const char* name, std::size_t least, std::size_t most,
                                             const std::string& wanted) {
  std::vector<std::string> out;
  const scratch::JsonValue* value = find(name, true);
  if (value == nullptr) return out;
  if (value->kind != Kind::Array) {
    fail(std::string("field '") + name + "' is not a list");
    return out;
  }
  for (const scratch::JsonValue& element : value->children()) {
    const std::string_view text = element.kind == Kind::String ? element.text : "?";
    if (!lower_hex(text) || text.size() % 2 != 0 || text.size() < 2 * least ||
        text.size() > 2 * most) {
      fail(std::string("field '") + name + "' holds something else than " + wanted +
           " bytes of hex");
      return {};
    }
    out.emplace_back(text);
  }
  return out;
}

void Fields::each(const char* name, const std::function<void(Fields&)>& take) {
  const scratch::JsonValue* value = find(name, true);
  if (value == nullptr) return;
  if (value->kind != Kind::Array) return fail(std::string("field '") + name + "' is not a list");
  for (const scratch::JsonValue& element : value->children()) {
    if (element.kind != Kind::Object)
      return fail(std::string("field '") + name + "' holds something else than objects");
    Fields inner(element, source_, at_, good_);
    take(inner);
  }
}

std::optional<Fields> Fields::object(const char* name) {
  if (!has(name)) return std::nullopt;
  const scratch::JsonValue& value = *object_.find(name);
  if (value.kind == Kind::Object) return Fields(value, source_, at_, good_);
  fail(std::string("field '") + name + "' is not an object");
  return std::nullopt;
}

std::uint16_t read_records(const std::string& run_dir, const std::string& file,
                           const std::string& format, RunRecords& records,
                           const std::function<void(Fields&)>& take) {
  const auto index = static_cast<std::uint16_t>(records.sources.size());
  records.sources.push_back({file, false, {}, 0});
  files::RecordStream in(run_dir + "/" + file);
  if (!in) return index;
  records.sources[index].present = true;
  using Next = scratch::JsonLines::Next;
  scratch::JsonLines lines(in);
  std::uint32_t number = 0;
  for (Next next = lines.next(); next != Next::End && !in.bad(); next = lines.next()) {
    ++number;
    Source& source = records.sources[index];
    if (next == Next::Torn) keep_defect(source, number, {"record-torn"});  // its writer died
    if (next == Next::TooLong)
      note_defect(source, number,
                  "a line of more than " + std::to_string(scratch::kMaxLineBytes) + " bytes");
    if (next != Next::Line) break;
    if (number == 1) {
      const auto defect = header_defect(parse_shallow<json>(lines.line()), format);
      if (!defect) continue;
      keep_defect(source, number, *defect);
      return index;  // what follows is in a language this reader does not speak
    }
    const scratch::JsonValue* value = lines.parse();
    if (value == nullptr || value->kind != Kind::Object) {
      keep_defect(source, number, {"record-not-json"});
      continue;
    }
    Fields fields(*value, source, At{index, number});
    take(fields);
  }
  if (in.bad()) keep_defect(records.sources[index], number, {"record-unreadable"});
  if (number == 0) keep_defect(records.sources[index], 0, {"record-empty"});
  return index;
}

Status check_folder(const std::string& run_dir) {
  std::error_code error;
  if (std::filesystem::is_directory(run_dir, error)) return {};
  return Error{ErrorKind::Io, run_dir + ": not a folder that can be read"};
}

json read_document(const std::string& path, const char* format) {
  std::ostringstream text;
  text << std::ifstream(path, std::ios::binary).rdbuf();
  json read = parse_shallow<json>(text.str());
  const bool intact = read.is_object() && read.value("format", json()) == format &&
                      json_document(read) == text.str();
  return intact ? read : json();
}

}  // namespace roulette::chaos::judge
