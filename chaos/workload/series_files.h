// The files in which a workload keeps what the earlier runs of a series did, one for each run.
//
// Invariant: a file has the name of its run's folder, which begins with its time. The oldest are
// deleted beyond `kMaxSeriesBytes`, but never the newest, and only once is_series_full() says so.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "chaos/record/field_reader.h"
#include "chaos/record/record_writer.h"
#include "common/base/result.h"

namespace roulette::chaos::workload {

inline constexpr std::uintmax_t kMaxSeriesBytes = std::uintmax_t{64} << 20;  // 250,000 lines

// The newest first. Creates the folder.
[[nodiscard]] Result<std::vector<std::filesystem::path>> series_files(
    const std::filesystem::path& folder);
// Whether one of the folders in `series` has outgrown its limit. It then stays so.
[[nodiscard]] bool is_series_full(const std::filesystem::path& series);
// Gives `take` each line after the header. A line in which it reads a defect is an error, because
// what the line said would be forgotten. Only an incomplete last line is passed over, as a run that
// was killed leaves it.
[[nodiscard]] Status read_series_lines(const std::filesystem::path& file,
                                       const std::function<void(record::FieldReader&)>& take,
                                       const char* remedy = "remove it to forget that run");
// Replaces the file of that run, whole or not at all, with the lines that `fill` writes.
[[nodiscard]] Status write_series_file(const std::filesystem::path& folder, const std::string& run,
                                       const char* format,
                                       const std::function<void(record::RecordWriter&)>& fill);

}  // namespace roulette::chaos::workload
