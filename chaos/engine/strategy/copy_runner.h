// Carries out several runs at once, each in a child process and on a copy of the system.
//
// A local copy serves one run. It starts from the data and the series of the base: the first copy
// whose run has begun its load. A copy of a stack starts from the user's data, and serves runs for
// as long as they pass.
// Invariants: only one run is in progress until there is a base, because its run verifies the test
// key. A run starts only when the one before it has begun its load or ended, so no two systems
// start at once, and the audit log has every run in progress. Each run obeys governance and the
// emergency stop by itself. SIGINT and SIGTERM stop all of them, and a second signal ends them at
// once. No copy outlives the runner, unless CopyPlan::keep leaves its files.
#pragma once

#include <cstdint>
#include <filesystem>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/base/process/private_view.h"
#include "chaos/engine/strategy/copy_capacity.h"
#include "chaos/engine/strategy/strategy.h"

namespace roulette::chaos::engine {

// All paths are absolute, and have no symbolic link.
struct CopyPlan {
  std::filesystem::path folder;  // all copies can write it; it gets their folders and their output
  std::uint32_t first_number = 1;
  std::uint32_t most = kMostSystemCopies;  // at once
  bool keep = false;
  // Not null: it makes the copies, and a run needs no namespaces of its own.
  std::shared_ptr<experiment::Stack> stack = {};
  std::vector<std::filesystem::path> shared = {};  // all copies can write these too
  std::vector<std::filesystem::path> data = {};    // the parts' data directories
};

// Preflight, with the remedy, if this machine does not allow what a local copy needs.
[[nodiscard]] Status check_namespaces();

class CopyRunner final : public Runner {
 public:
  [[nodiscard]] static Result<std::unique_ptr<CopyRunner>> open(const CopyPlan& plan);
  ~CopyRunner();  // blocks until the copies are removed
  CopyRunner(const CopyRunner&) = delete;
  CopyRunner& operator=(const CopyRunner&) = delete;

  // The number of the copy for the next run. Numbers start at CopyPlan::first_number and rise, and
  // a number is never given to other data. `must_be_new`: it must have had no fault. The runs up to
  // that of the base are taken to have none.
  [[nodiscard]] std::uint32_t take_copy(bool must_be_new);
  // How many runs it expects to have at once when the machine is full.
  [[nodiscard]] std::uint32_t capacity() const { return capacity_.expected(); }
  // The run that wait() has just returned met a stall of the machine: a quarter fewer at once from
  // now on. A run that began before the last reduction causes no further one.
  void reduce();
  // Sends SIGTERM to every run in progress. Their results do not have `stopped` for that reason,
  // and later runs may start. A run that has not begun its load ends with an error.
  void end_runs();

  [[nodiscard]] bool has_room() const override;
  [[nodiscard]] bool was_signalled() const override;
  // Its copy is the last one from take_copy().
  void start(const PlannedRun& planned, const RunOptions& options) override;
  [[nodiscard]] std::optional<RunResult> wait() override;

 private:
  struct Copy;
  explicit CopyRunner(CopyPlan plan);

  [[nodiscard]] std::filesystem::path home_of(std::uint32_t number) const;
  [[nodiscard]] std::filesystem::path output_of(const Copy& copy) const;
  [[nodiscard]] std::uint32_t runs_in_progress() const;
  [[nodiscard]] Status make_original_view(std::uint32_t number);
  [[nodiscard]] Status make(Copy& copy);
  void start_run(Copy& copy);
  void look_at(Copy& copy);
  void look();
  void take_output(Copy& copy, const std::vector<std::string>& lines);
  [[nodiscard]] RunResult end_run(Copy& copy);
  void retire(Copy& copy);
  void remove_files(const std::filesystem::path& folder) const;

  const CopyPlan plan_;
  CopyCapacity capacity_{plan_.most, machine_use()};
  PrivateView view_;  // of the newest copy that was made from the original
  std::list<Copy> copies_;
  std::uint32_t next_number_ = plan_.first_number;
  std::optional<std::uint32_t> base_;
  double measured_s_ = 0, reduced_s_ = 0;
  double last_began_s_ = 0;        // of the run that has ended last
  std::uint32_t last_beside_ = 0;  // the most runs at once while that run lasted
  std::set<std::string> warnings_;
};

}  // namespace roulette::chaos::engine
