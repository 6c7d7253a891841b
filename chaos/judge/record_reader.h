// Reads one NDJSON record file strictly: its header by name and version, then each line's fields by
// name and type.
//
// Invariant: a defect (missing file, other format or version, torn or malformed line, missing or
// ill-typed field) is noted in the Source with its line, and the line is not delivered. It knows no
// record's meaning.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "chaos/judge/run_records.h"
#include "chaos/record/run_files.h"
#include "common/json/json.h"

namespace roulette::chaos::judge {

// Of the file's header. `roulette-ledger`: 2 tells the base and the journal heads, 3 the form of
// signatures, 4 who asked. `roulette-history`: 2 tells the client's key.
[[nodiscard]] constexpr int record_version(std::string_view format) {
  if (format == "roulette-ledger") return 4;
  return format == record::kHistoryRecord.format ? record::kHistoryRecord.version : 1;
}
inline constexpr std::size_t kMaxDefectsKept = 5;

void note_defect(Source& source, std::uint32_t line, const std::string& what);

// Registers the file as a source and delivers its lines. `take` must look at fields.good() before
// it keeps anything.
std::uint16_t read_records(const std::string& run_dir, const std::string& file,
                           const std::string& format, RunRecords& records,
                           const std::function<void(Fields&)>& take);
template <class List>
void keep(const Fields& fields, List& list, typename List::value_type value) {
  if (fields.good()) list.push_back(std::move(value));
}

[[nodiscard]] Status check_folder(const std::string& run_dir);
void read_faults(const std::string& run_dir, RunRecords& records);
// Takes an event that not every run has; false when it does not know the event either.
using MoreEvents = std::function<bool(Fields&, const EventHead&, const std::string& event)>;
// `writers`: the processes, besides the tool, that must have written an event.
void read_events(const std::string& run_dir, RunRecords& records, Events& events,
                 const std::vector<std::string>& writers = {}, const MoreEvents& more = {});
// A JSON file in the one spelling that the tool writes; null for any other, or another format.
[[nodiscard]] json read_document(const std::string& path, const char* format);

}  // namespace roulette::chaos::judge
