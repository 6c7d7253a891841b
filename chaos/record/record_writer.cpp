// See record_writer.h.
#include "chaos/record/record_writer.h"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include <nlohmann/json.hpp>

#include "common/base/json_text.h"

namespace roulette::chaos::record {

using nlohmann::json;

Status RecordWriter::create(const std::string& run_dir, const RecordFile& file) {
  path_ = run_dir + "/" + file.path;
  const std::filesystem::path folder = std::filesystem::path(path_).parent_path();
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return Error{ErrorKind::Io, folder.string() + ": " + error.message()};
  fd_ = runtime::Descriptor(
      ::open(path_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0644));
  if (!fd_) fail();
  put({{"format", file.format}, {"version", kRecordVersion}});
  return status_;
}

void RecordWriter::write(const char* record, std::int64_t at_us, json fields) {
  fields["record"] = record;
  fields["t_us"] = at_us;
  ++records_;
  put(fields);
}

Status RecordWriter::end(std::int64_t at_us) {
  put({{"record", "end"}, {"t_us", at_us}, {"records", records_}});
  if (status_ && ::fsync(fd_.get()) != 0) fail();
  return status_;
}

// Text from the system under test, such as a method's name, may not be valid UTF-8.
void RecordWriter::put(const json& line) {
  if (!status_) return;
  const std::string text = json_line(line) + "\n";
  errno = ENOSPC;  // what a short write means
  if (::write(fd_.get(), text.data(), text.size()) != static_cast<ssize_t>(text.size())) fail();
}

void RecordWriter::fail() {
  status_ = Error{ErrorKind::Io, path_ + ": " + std::strerror(errno)};
}

void write_tap_message(RecordWriter& taps, const TapMessage& message) {
  json fields{{"tap", message.tap},   {"method", message.method}, {"answer", message.answer},
              {"fate", message.fate}, {"status", message.status}, {"bytes", message.bytes}};
  if (!message.txid.empty()) fields["txid"] = message.txid;
  if (message.fate == "held") fields["sender"] = message.sender;
  if (!message.transactions.empty()) fields["transactions"] = message.transactions;
  if (message.transactions_omitted) fields["transactions_omitted"] = true;
  if (message.failed) fields["failed"] = true;
  taps.write("message", message.at_us, std::move(fields));
}

}  // namespace roulette::chaos::record
