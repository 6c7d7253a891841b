// See series_files.h.
#include "chaos/workload/series_files.h"

#include <algorithm>
#include <functional>

namespace roulette::chaos::workload {

Result<std::vector<std::filesystem::path>> series_files(const std::filesystem::path& folder,
                                                        FullSeries when_full) {
  namespace fs = std::filesystem;
  std::error_code error;
  fs::create_directories(folder, error);
  std::vector<fs::path> files, kept;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    if (at->path().extension() == ".ndjson") files.push_back(at->path());
  }
  std::ranges::sort(files, std::greater{});
  std::uintmax_t bytes = 0;
  for (auto file = files.begin(); !error && file != files.end(); ++file) {
    bytes += fs::file_size(*file, error);
    if (!error && bytes > kMaxSeriesBytes && when_full == FullSeries::IsRefused)
      return Error{ErrorKind::Preflight,
                   folder.string() + " has more than " + std::to_string(kMaxSeriesBytes >> 20U) +
                       " MiB, which is the limit of a series: begin a new one, or remove its "
                       "oldest files to forget those runs"};
    if (error || bytes <= kMaxSeriesBytes || kept.empty())
      kept.push_back(*file);
    else
      fs::remove(*file, error);
  }
  if (error) return Error{ErrorKind::Preflight, folder.string() + ": " + error.message()};
  return kept;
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
