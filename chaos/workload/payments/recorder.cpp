// Writing the records of a system under test: see recorder.h.
#include "chaos/workload/payments/recorder.h"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include <nlohmann/json.hpp>

#include "common/base/json_text.h"
#include "common/bitcoin/transaction.h"
#include "common/runtime/descriptor.h"

namespace roulette::system {
namespace {

using nlohmann::json;

class LineFile {
 public:
  Status create(const std::string& run_dir, const RecordFile& file) {
    path_ = run_dir + "/" + file.path;
    fd_ = runtime::Descriptor(
        ::open(path_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0644));
    if (!fd_)
      fail();
    else
      put({{"format", file.format}, {"version", kRecordVersion}});
    return status_;
  }

  void write(const char* record, std::int64_t at_us, json fields) {
    fields["record"] = record;
    fields["t_us"] = at_us;
    ++records_;
    put(fields);
  }

  Status end(std::int64_t at_us) {
    put({{"record", "end"}, {"t_us", at_us}, {"records", records_}});
    if (status_ && ::fsync(fd_.get()) != 0) fail();
    return status_;
  }

 private:
  // What others say (a method's name) may be no UTF-8.
  void put(const json& line) {
    if (!status_) return;
    const std::string text = json_line(line) + "\n";
    errno = ENOSPC;  // what a short write means
    if (::write(fd_.get(), text.data(), text.size()) != static_cast<ssize_t>(text.size())) fail();
  }
  void fail() { status_ = Error{ErrorKind::Io, path_ + ": " + std::strerror(errno)}; }

  std::string path_;
  runtime::Descriptor fd_;
  std::uint64_t records_ = 0;
  Status status_;
};

json point(const ChainPoint& at) {
  return {{"height", at.height}, {"hash", bitcoin::txid_to_hex(at.hash)}};
}

}  // namespace

struct Recorder::State {
  LineFile blocks, statuses, taps;
};

Recorder::Recorder(std::unique_ptr<State> state) : state_(std::move(state)) {}
Recorder::~Recorder() = default;

Result<std::unique_ptr<Recorder>> Recorder::create(const std::string& run_dir) {
  std::error_code error;
  std::filesystem::create_directories(run_dir + "/state", error);
  if (error) return Error{ErrorKind::Io, run_dir + "/state: " + error.message()};
  auto state = std::make_unique<State>();
  const std::pair<LineFile*, const RecordFile*> files[] = {{&state->blocks, &kBlocksRecord},
                                                           {&state->statuses, &kStatusesRecord},
                                                           {&state->taps, &kTapsRecord}};
  for (const auto& [file, kind] : files) {
    if (const Status made = file->create(run_dir, *kind); !made) return made.error();
  }
  return std::unique_ptr<Recorder>(new Recorder(std::move(state)));
}

void Recorder::status(const StatusAnswer& answer) {
  state_->statuses.write("status", answer.at_us,
                         {{"key", answer.order}, {"told", told_name(answer.told)}});
}

void Recorder::message(const TapMessage& message) {
  json fields{{"tap", message.tap},   {"method", message.method}, {"answer", message.answer},
              {"fate", message.fate}, {"status", message.status}, {"bytes", message.bytes}};
  if (!message.txid.empty()) fields["txid"] = message.txid;
  if (message.fate == "held") fields["sender"] = message.sender;
  state_->taps.write("message", message.at_us, std::move(fields));
}

Status Recorder::close(const Chain& chain, std::int64_t at_us) {
  LineFile& blocks = state_->blocks;
  blocks.write("start", at_us, point(chain.start));
  for (const Bytes& raw : chain.blocks) blocks.write("block", at_us, {{"hex", to_hex(raw)}});
  for (const std::string& txid : chain.unmined) blocks.write("unmined", at_us, {{"txid", txid}});
  for (const Hold& hold : chain.holds) {
    blocks.write("hold", at_us,
                 {{"from_us", hold.from_us},
                  {"until_us", hold.until_us},
                  {"from_height", hold.from_height},
                  {"until_height", hold.until_height}});
  }
  blocks.write("tip", at_us, point(chain.tip));
  Status first;
  for (LineFile* file : {&blocks, &state_->statuses, &state_->taps}) {
    const Status ended = file->end(at_us);
    if (first && !ended) first = ended;
  }
  return first;
}

}  // namespace roulette::system
