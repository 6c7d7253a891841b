// One file of records below state/ in a run folder, written a line at a time.
//
// Invariant: a complete file ends with the number of its records. After a failed write nothing more
// is written, and end() returns that error.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "chaos/record/fields.h"
#include "chaos/record/system_files.h"
#include "common/base/result.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::record {

class RecordWriter {
 public:
  // Also creates the folder. ErrorKind::Io if the file exists.
  [[nodiscard]] Status create(const std::string& run_dir, const RecordFile& file);
  // `kind` and `at_us` are the line's StateLineHead.
  void write(std::string_view kind, std::int64_t at_us, FieldList line);
  [[nodiscard]] Status end(std::int64_t at_us);
  // Of the writes so far, for a file that is read without its end.
  [[nodiscard]] const Status& status() const { return status_; }

 private:
  void put(std::string line);
  void fail();

  std::string path_;
  runtime::Descriptor fd_;
  std::uint64_t records_ = 0;
  Status status_;
};

// A line of kTapsRecord, which every workload on a user's system writes.
void write_tap_message(RecordWriter& taps, TapMessage message);

}  // namespace roulette::chaos::record
