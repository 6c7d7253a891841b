// Whom a run can strike, and what it sees of them: between a fault and whatever can die.
//
// Invariants: a call touches nobody but the victim that it names; what a watcher is told has
// happened, and is told on the loop's thread, never from within a call of Victims. When to strike,
// how many at once and what follows is the fault engine's business (chaos/engine/faults.h).
#pragma once

#include <cerrno>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <sys/types.h>

#include "chaos/base/power/power_loss.h"
#include "chaos/targets/recovery.h"
#include "chaos/targets/victim.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::targets {

// How one ended, as far as anybody can know: of a process that is no child of ours Linux before
// 6.15 tells neither code nor signal.
struct End {
  Instant at{};
  std::optional<int> code, signal;
  std::optional<power::PowerLoss> lost;  // with its power
  // How the end is known, for the record: "pod", "container_id", "exit_code".
  std::map<std::string, std::string> proof = {};
};

class VictimWatcher {
 public:
  // Asked before an end that nobody ordered is held against the run: whether a fault explains it.
  [[nodiscard]] virtual bool explains(const Victim& victim, const End& end) const = 0;
  virtual void ended(const Victim& victim, const End& end) = 0;
  virtual void winds_down(const Victim& victim) = 0;  // it was told to end, and began to
  virtual void paused(const Victim& victim) = 0;
  virtual void went_on(const Victim& victim) = 0;  // after a pause
  virtual void serves(const Victim& victim) = 0;   // it does its work, anew or again
  // It will not serve in this run by itself; `why`, where that is held against who keeps it.
  virtual void stays_away(const Victim& victim, const std::string& why) = 0;

 protected:
  ~VictimWatcher() = default;
};

class Victims {
 public:
  virtual ~Victims() = default;

  // ---- find ----
  [[nodiscard]] virtual std::vector<Victim> all() const = 0;
  [[nodiscard]] virtual std::optional<pid_t> pid(const Victim& victim) const = 0;
  [[nodiscard]] virtual bool serving(const Victim& victim) const = 0;
  // False until an operation has verifiably succeeded, where that is required. Then true for good.
  [[nodiscard]] virtual bool admits_faults() const { return true; }
  // Asks the system which of them leads now. Blocks for at most a second or two.
  [[nodiscard]] virtual Result<Victim> leader() {
    return Error{ErrorKind::Refused, "this system has no leader"};
  }
  // Asks while the loop goes on. Within `then`, leader() has that answer at once.
  virtual void with_leader(const std::function<void()>& then) { then(); }

  // Whether an End has the exit code or signal (rule fault-proof).
  [[nodiscard]] virtual bool reports_exit_status() const { return false; }

  // ---- what faults (chaos/fault) are made of: 0, or -errno where nothing was done ----
  // SIGKILL, SIGTERM or SIGSTOP.
  [[nodiscard]] virtual int signal(const Victim& victim, int number) = 0;
  // How long its orchestrator lets it take to stop, if it has one that says so.
  [[nodiscard]] virtual std::optional<Duration> grace_period(const Victim&) const {
    return std::nullopt;
  }
  [[nodiscard]] virtual int cut_power(const Victim&) { return -EOPNOTSUPP; }
  // Whether a power loss now would keep data that was not on its disk at that time. If so, it may
  // act to make that less likely at the next point.
  [[nodiscard]] virtual bool has_outrun_power_loss(const Victim&, Instant /*since*/) {
    return false;
  }
  // For so long, no sync of a victim that can lose power returns.
  virtual void stall_syncs(const Victim&, Duration) {}
  [[nodiscard]] virtual int remove_pod(const Victim&, PodRemoval) { return -EOPNOTSUPP; }
  // Why remove_pod() has to wait, such as a disruption budget; empty if it need not.
  [[nodiscard]] virtual std::string removal_obstacle(const Victim&, PodRemoval) { return ""; }
  // `control` is a line for chaos/cluster/token/faulty_token.cpp; `fault` is its name in the log.
  [[nodiscard]] virtual int fail_token(const Victim&, const std::string& /*fault*/,
                                       const std::string& /*control*/) {
    return -EOPNOTSUPP;
  }
  // How many calls got this answer, by the token's own record.
  [[nodiscard]] virtual std::int64_t token_calls(const Victim&, const std::string& /*answer*/,
                                                 Instant /*from*/, Instant /*to*/) const {
    return 0;
  }

  // A fault of the chain, a client or the network lasts from the first call to the second.
  [[nodiscard]] virtual int begin_workload_fault() { return 0; }
  virtual void end_workload_fault() {}

  // Its next start has this command; an empty one means that of the file again.
  [[nodiscard]] virtual Status switch_build(const Victim& victim,
                                            const std::vector<std::string>& /*command*/) {
    return Error{ErrorKind::Refused, victim.name + " cannot be upgraded"};
  }
  // For a victim in containers. An empty image means the one that the run found.
  [[nodiscard]] virtual bool lacks_image(const Victim&, const std::string& /*image*/) const {
    return false;
  }
  // Like a signal to one container. The others follow in turn, and serves() comes after the last.
  [[nodiscard]] virtual int replace_image(const Victim&, const std::string& /*image*/) {
    return -EOPNOTSUPP;
  }
  // The digests of the images that it runs now.
  [[nodiscard]] virtual std::set<std::string> images(const Victim&) const { return {}; }
  // `known` gets "KIND VALUE" of each program or image that it runs now, from the loop.
  using Identified = std::function<void(std::vector<std::string>)>;
  virtual void identify(const Victim&, const Identified& /*known*/) {}
  // The file for the output of a program that a fault starts.
  [[nodiscard]] virtual std::string log_path(const std::string& /*name*/) const {
    return "/dev/null";
  }

  // ---- restore ----
  // Starts it again, or sees to it that whoever restarts it does. serves() tells when it is back.
  [[nodiscard]] virtual Status bring_back(const Victim& victim) = 0;
  // A fault leaves it killed or paused for the rest of the run.
  virtual void leave_down(const Victim& /*victim*/) {}
  [[nodiscard]] virtual Status resume(const Victim& victim) = 0;  // after SIGSTOP
  [[nodiscard]] virtual Status restore_token(const Victim& victim) {
    return Error{ErrorKind::Refused, victim.name + " has no token"};
  }
  // What take_records(RolledBack) will put it back to; it may go on meanwhile.
  [[nodiscard]] virtual Status keep_records(const Victim& victim) {
    return Error{ErrorKind::Refused, "the records of " + victim.name + " are not ours to keep"};
  }
  // Of one that has ended: its records are wiped or put back before it is brought back.
  [[nodiscard]] virtual Status take_records(const Victim& victim, RecoverHow /*how*/,
                                            std::uint32_t /*fault_id*/) {
    return Error{ErrorKind::Refused, "the records of " + victim.name + " are not ours to take"};
  }
};

}  // namespace roulette::chaos::targets
