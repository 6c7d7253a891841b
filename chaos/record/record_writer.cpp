// See record_writer.h.
#include "chaos/record/record_writer.h"

#include <cerrno>
#include <cstring>
#include <filesystem>

#include <fcntl.h>
#include <unistd.h>

#include "chaos/record/field_writer.h"

namespace roulette::chaos::record {

Status RecordWriter::create(const std::string& run_dir, const RecordFile& file) {
  path_ = run_dir + "/" + file.path;
  const std::filesystem::path folder = std::filesystem::path(path_).parent_path();
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return Error{ErrorKind::Io, folder.string() + ": " + error.message()};
  fd_ = runtime::Descriptor(
      ::open(path_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0644));
  if (!fd_) fail();
  put(header_line(file));
  return status_;
}

void RecordWriter::write(std::string_view kind, std::int64_t at_us, FieldList line) {
  put(sorted_json({StateLineHead{kind, at_us}, line}));
  ++records_;
}

Status RecordWriter::end(std::int64_t at_us) {
  write(StateEndLine::kKind, at_us, StateEndLine{records_});
  if (status_ && ::fsync(fd_.get()) != 0) fail();
  return status_;
}

void RecordWriter::put(std::string line) {
  if (!status_) return;
  line += '\n';
  errno = ENOSPC;  // what a short write means
  if (::write(fd_.get(), line.data(), line.size()) != static_cast<ssize_t>(line.size())) fail();
}

void RecordWriter::fail() {
  status_ = Error{ErrorKind::Io, path_ + ": " + std::strerror(errno)};
}

void write_tap_message(RecordWriter& taps, TapMessage message) {
  taps.write(TapMessage::kKind, message.at_us, message);
}

}  // namespace roulette::chaos::record
