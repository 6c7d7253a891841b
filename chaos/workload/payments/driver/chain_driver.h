// Requests to a chain driver, one at a time (docs/guides/other-chains.md).
//
// Invariant: a driver that ends, hangs or gives a malformed result has failed for good, and is
// asked nothing more. One that reports an error of its node may be asked again.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "chaos/record/fields.h"
#include "chaos/workload/client/driver_calls.h"
#include "chaos/workload/payments/judge/chain_listing.h"

namespace roulette::chaos::workload::payments {

inline constexpr std::int64_t kChainProtocolVersion = 1;
inline constexpr char kChainDriverLog[] = "/work/chain-driver.stderr";  // below the run's folder

class ChainDriver {
 public:
  explicit ChainDriver(runtime::EventLoop& loop) : loop_(loop) {}

  [[nodiscard]] Status start(const experiment::DriverPlan& plan, const std::string& log);

  // Runs the loop until the answer is there, and reads its `result`. Refused: the driver says that
  // it will not happen. Network: the driver does not know.
  [[nodiscard]] Status ask(const std::string& operation, json arguments, record::FieldList result);
  [[nodiscard]] Status ask(const std::string& operation, json arguments);

  // What its processes run now.
  [[nodiscard]] std::vector<DriverFile> files() const;

  // Any thread. `what` continues "the chain driver". The first failure stays, and is returned.
  Error fail(const std::string& what);
  [[nodiscard]] std::string failure() const;

 private:
  runtime::EventLoop& loop_;
  std::unique_ptr<DriverCalls> calls_;
  Duration limit_;
  mutable std::mutex failure_mutex_;
  std::string failure_;
};

}  // namespace roulette::chaos::workload::payments
