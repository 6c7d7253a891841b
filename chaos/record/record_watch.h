// Feeds growing records to a check, on a thread of its own so that it delays no request.
#pragma once

#include <condition_variable>
#include <filesystem>
#include <map>
#include <mutex>
#include <thread>
#include <vector>

#include "chaos/record/growing_file.h"
#include "chaos/record/line_check.h"

namespace roulette::chaos::record {

class RecordWatch {
 public:
  // The files need not exist yet.
  RecordWatch(const std::vector<std::filesystem::path>& files, LineCheck check);

  // Reads once more and ends the thread.
  void stop();
  // The text of the first alarm of each kind so far.
  [[nodiscard]] std::map<std::string, std::string> alarms() const;

 private:
  void follow(const std::stop_token& stop);
  void read();

  std::vector<GrowingFile> files_;
  LineCheck check_;
  mutable std::mutex mutex_;
  std::condition_variable_any stopped_;
  std::map<std::string, std::string> alarms_;
  std::jthread thread_;  // last: it uses the above
};

}  // namespace roulette::chaos::record
