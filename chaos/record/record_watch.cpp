// See record_watch.h.
#include "chaos/record/record_watch.h"

namespace roulette::chaos::record {
namespace {

constexpr std::chrono::milliseconds kReadInterval{250};
constexpr std::size_t kMaxBytesPerRead = 4 << 20;  // of each file

}  // namespace

RecordWatch::RecordWatch(const std::vector<std::filesystem::path>& files, LineCheck check)
    : files_(files.begin(), files.end()),
      check_(std::move(check)),
      thread_([this](const std::stop_token& stop) { follow(stop); }) {}

void RecordWatch::follow(const std::stop_token& stop) {
  for (bool last = false; !last; read()) {
    std::unique_lock lock(mutex_);
    last = stopped_.wait_for(lock, stop, kReadInterval, [&] { return stop.stop_requested(); });
  }
}

void RecordWatch::read() {
  const Raise raise = [this](Alarm alarm) {
    const std::lock_guard lock(mutex_);
    alarms_.try_emplace(std::move(alarm.kind), std::move(alarm.text));
  };
  for (GrowingFile& file : files_) {
    const auto got =
        file.read_more(kMaxBytesPerRead, [&](std::string_view line) { check_(line, raise); });
    if (!got) raise({"unreadable-record", got.error().message});
  }
}

void RecordWatch::stop() {
  thread_ = {};
}

std::map<std::string, std::string> RecordWatch::alarms() const {
  const std::lock_guard lock(mutex_);
  return alarms_;
}

}  // namespace roulette::chaos::record
