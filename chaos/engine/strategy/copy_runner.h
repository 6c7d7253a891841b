// Carries out several runs at once, each in a child process and on a copy of the system.
//
// Invariants: a run starts only when the one before it has begun its load or ended, so no two
// systems start at once, and the audit log has every run in progress. Each run obeys governance and
// the emergency stop by itself. SIGINT and SIGTERM stop all of them, and a second signal ends them
// at once.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "chaos/base/process/contained_process.h"
#include "chaos/engine/strategy/copy_folders.h"
#include "chaos/engine/strategy/strategy.h"

namespace roulette::chaos::engine {

// Preflight, with the remedy, if this machine does not allow what a copy needs.
[[nodiscard]] Status check_namespaces();

class CopyRunner final : public Runner {
 public:
  [[nodiscard]] static Result<std::unique_ptr<CopyRunner>> open(const CopyPlan& plan);
  ~CopyRunner();
  CopyRunner(const CopyRunner&) = delete;
  CopyRunner& operator=(const CopyRunner&) = delete;

  [[nodiscard]] bool has_room() const override;
  [[nodiscard]] bool was_signalled() const override;
  // Its copy must have no other run.
  void start(const PlannedRun& planned, const RunOptions& options) override;
  [[nodiscard]] std::optional<RunResult> wait() override;

 private:
  struct Busy {
    std::uint32_t copy = 0;
    Result<std::unique_ptr<ContainedProcess>> process;
    double began_s = 0;
  };
  CopyRunner(std::vector<SystemCopy> copies, std::shared_ptr<experiment::Stack> stack);

  const std::vector<SystemCopy> copies_;
  const std::shared_ptr<experiment::Stack> stack_;  // see CopyPlan
  std::vector<Busy> busy_;
};

}  // namespace roulette::chaos::engine
