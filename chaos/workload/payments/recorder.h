// Writes the records of a system under test (judge/payment_files.h), each line when it happens.
//
// Invariant: a file that is whole ends with the number of its records; after a write that failed
// none does, and close() says why.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "chaos/record/record_writer.h"
#include "chaos/record/system_files.h"
#include "chaos/workload/payments/judge/payment_records.h"
#include "common/base/result.h"

namespace roulette::chaos::workload::payments {

// A ChainPointLine of that kind.
void write_point(record::RecordWriter& file, std::string_view kind, std::int64_t at_us,
                 const ChainPoint& point);

class Recorder {
 public:
  // Makes the files in `run_dir`/state, and the folder; ErrorKind::Io where one is there already.
  [[nodiscard]] static Result<std::unique_ptr<Recorder>> create(const std::string& run_dir);
  ~Recorder();
  Recorder(const Recorder&) = delete;
  Recorder& operator=(const Recorder&) = delete;

  void status(const StatusAnswer& answer);
  void message(const record::TapMessage& message);
  // The chain as it was exported, and the last line of every file.
  [[nodiscard]] Status close(const RecordedChain& chain, const NodeFacts& node, std::int64_t at_us);

 private:
  struct State;
  explicit Recorder(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace roulette::chaos::workload::payments
