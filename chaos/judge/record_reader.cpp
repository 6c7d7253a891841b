// NDJSON records, strictly: see record_reader.h.
#include "chaos/judge/record_reader.h"

#include <filesystem>
#include <fstream>
#include <sstream>

#include "chaos/base/files/record_file.h"
#include "chaos/base/text/shallow_json.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::judge {
namespace {

using Kind = scratch::JsonValue::Kind;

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
    Fields fields(*value, At{index, number});
    take(fields);
    if (!fields.good()) note_defect(source, number, fields.defect());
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
