// A fork of this process that does one piece of work in a private view (private_view.h).
//
// Invariant: nothing that the work starts outlives the work, this object or this process, even
// after SIGKILL, because the kernel ends a PID namespace with its first process. Ctrl-C does not
// reach it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <sys/types.h>

#include "chaos/base/process/private_view.h"
#include "common/base/result.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::inline base {

class ContainedProcess {
 public:
  // After an error it is not contained, and may only report that. It has none of our descriptors.
  using Work = std::function<void(const Status& contained)>;
  // This process must have one thread. Without a view there are no namespaces, and only the work
  // itself ends with this process.
  [[nodiscard]] static Result<std::unique_ptr<ContainedProcess>> start(
      const std::optional<PrivateView>& view, const Work& work);
  // For the work: adds to reports().
  static void report(std::string_view text);

  ~ContainedProcess();
  ContainedProcess(const ContainedProcess&) = delete;
  ContainedProcess& operator=(const ContainedProcess&) = delete;

  // Call it often; it never blocks. Returns the new lines of the work's stdout and stderr.
  [[nodiscard]] std::vector<std::string> look();
  // As of the last look():
  [[nodiscard]] const std::string& reports() const { return reports_; }
  [[nodiscard]] bool has_ended() const { return pid_ < 0; }
  // Sends the work SIGTERM, at most once.
  void terminate();

 private:
  ContainedProcess() = default;

  pid_t pid_ = -1;
  runtime::Descriptor output_pipe_, report_pipe_;
  std::string output_, reports_;
  bool terminated_ = false;
};

}  // namespace roulette::chaos::inline base
