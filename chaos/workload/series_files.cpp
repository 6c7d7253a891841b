// See series_files.h.
#include "chaos/workload/series_files.h"

#include <algorithm>
#include <cstdint>
#include <functional>

#include "chaos/record/run_files.h"
#include "chaos/record/tolerant_reader.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::workload {
namespace {

constexpr char kFullSeriesMarker[] = "full";

}  // namespace

bool is_series_full(const std::filesystem::path& series) {
  std::error_code error;
  return std::filesystem::exists(series / kFullSeriesMarker, error) || error;
}

Result<std::vector<std::filesystem::path>> series_files(const std::filesystem::path& folder) {
  namespace fs = std::filesystem;
  std::error_code error;
  fs::create_directories(folder, error);
  std::vector<fs::path> files, kept;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    if (at->path().extension() == ".ndjson") files.push_back(at->path());
  }
  std::ranges::sort(files, std::greater{});
  std::uintmax_t bytes = 0;
  const bool may_forget = is_series_full(folder.parent_path());
  for (auto file = files.begin(); !error && file != files.end(); ++file) {
    bytes += fs::file_size(*file, error);
    if (error || bytes <= kMaxSeriesBytes || kept.empty() || !may_forget)
      kept.push_back(*file);
    else
      fs::remove(*file, error);
  }
  if (error) return Error{ErrorKind::Preflight, folder.string() + ": " + error.message()};
  if (bytes <= kMaxSeriesBytes || may_forget) return kept;
  const Status marked =
      runtime::write_file_durably(folder.parent_path() / kFullSeriesMarker, Bytes(), 0644);
  if (!marked) return marked.error();
  return kept;
}

Status read_series_lines(const std::filesystem::path& file,
                         const std::function<void(record::FieldReader&)>& take,
                         const char* remedy) {
  bool is_intact = true, follows_torn_line = false;
  std::int64_t version = record::kRecordVersion;
  const auto take_checked = [&](record::FieldReader& line) {
    is_intact = is_intact && !follows_torn_line;
    follows_torn_line = line.raw().kind != scratch::JsonValue::Kind::Object;
    if (follows_torn_line || version != record::kRecordVersion) return;
    if (line.at().line == 1 && line.has("format"))
      version = line.integer("version");
    else
      take(line);
    is_intact = is_intact && line.good();
  };
  const record::LinesRead read = record::read_each_line(file, take_checked);
  if (is_intact && version != record::kRecordVersion)
    return Error{ErrorKind::Preflight, file.string() + " has version " + std::to_string(version) +
                                           ": use the release that wrote it, or another series"};
  if (read == record::LinesRead::All && is_intact) return {};
  return Error{ErrorKind::Preflight, file.string() + " cannot be read: restore it, or " + remedy};
}

Status write_series_file(const std::filesystem::path& folder, const std::string& run,
                         const char* format,
                         const std::function<void(record::RecordWriter&)>& fill) {
  const std::string draft = run + ".new";
  record::RecordWriter file;
  if (Status made = file.create(folder, {draft.c_str(), format}); !made) return made;
  fill(file);
  if (Status ended = file.end(0); !ended) return ended;
  std::error_code error;
  std::filesystem::rename(folder / draft, folder / (run + ".ndjson"), error);
  if (error) return Error{ErrorKind::Io, (folder / draft).string() + ": " + error.message()};
  return {};
}

}  // namespace roulette::chaos::workload
