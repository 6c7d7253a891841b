// The control of a local process that systemd or a container engine restarts: see restarter.h.
#include "chaos/targets/system/process/restarter.h"

#include <chrono>
#include <future>
#include <utility>

#include "chaos/base/process/proc_files.h"
#include "chaos/targets/system/part_software.h"
#include "chaos/targets/system/process/process_control.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kLeftDown = seconds(2);  // restarters start again at once, or wait and say so
constexpr Duration kAskRestarter = milliseconds(100);
constexpr Duration kAwaitRestarter = milliseconds(5);

class RestartedControl final : public PausableProcessControl {
 public:
  RestartedControl(const PartContext& context, std::unique_ptr<Restarter> restarter)
      : PausableProcessControl(context), restarter_(std::move(restarter)) {}

  std::string terms() const override { return kept_.terms; }
  std::string start_by_hand() const override { return restarter_->start_by_hand(); }
  std::string log_end() override { return restarter_->log_end(); }
  std::string why_unknown() const override { return is_answered_ ? "" : why_missing_.message; }
  bool is_left_down() override { return is_answered_ && !kept_.coming && !kept_.why_down.empty(); }
  Duration find_interval() const override {
    return asking_.valid() ? kAwaitRestarter : kAskRestarter;
  }

  PendingSoftware software() override {
    PendingSoftware out = ProcessControl::software();
    out.push_back(known_software(kept_.images));
    return out;
  }

  void expect_return(bool force) override {
    ours_ = force || kept_.ours_to_start;
    awaited_ = true;
    left_down_.reset();
  }

  // Where the run has to start it, it waits until the restarter has seen the end: an earlier start
  // would be taken for done.
  Status follow_return(bool found, Instant now) override {
    if (asking_.valid()) return {};  // `kept_` may be from before the fault
    if (found || kept_.process || kept_.why_down.empty()) {
      if (!ours_) left_down_.reset();
      return {};
    }
    const bool long_ago = left_down_ && now - *left_down_ >= kLeftDown;
    if (!ours_ && long_ago) return Error{ErrorKind::Refused, kept_.why_down};
    if (left_down_ && !long_ago) return {};
    left_down_ = now;
    return ours_ ? restarter_->start() : Status{};
  }

 private:
  bool holds_process() const { return kept_.process && !kept_.process->gone(); }

  // While the part is awaited, the load measures its outage, so the loop must not wait for its
  // restarter. Nothing: the answer is still to come.
  std::optional<Result<Kept>> ask_restarter() {
    if (!awaited_) return restarter_->look();
    if (!asking_.valid())
      asking_ = std::async(std::launch::async, [this] { return restarter_->look(); });
    if (asking_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return std::nullopt;
    return asking_.get();
  }

  void take_answer(Result<Kept> now) {
    is_answered_ = now.ok();
    if (!now) {
      why_missing_ = now.error();
      return;
    }
    kept_ = std::move(now).value();
    why_missing_ = {ErrorKind::Preflight,
                    kept_.coming ? kept_.terms + ": it has no process now" : kept_.why_down};
  }

  Result<HeldProcess> hold() override {
    if (!holds_process()) {
      if (std::optional<Result<Kept>> now = ask_restarter()) take_answer(std::move(*now));
    }
    if (!holds_process()) return why_missing_;
    awaited_ = false;
    // While the first hold lives, no other process can have its pid.
    return HeldProcess::hold(kept_.process->facts().pid);
  }

  // A unit can be edited while it runs. If the restarter is too slow, its last answer about this
  // same process counts.
  void refresh() override {
    if (!holds_process()) return;
    if (Result<Kept> now = restarter_->look()) kept_ = std::move(now).value();
  }

  Hazards hazards(pid_t root) const override {
    Hazards all = kept_.hazards;
    if (!kept_.isolated) append(all, hazards_of_tree(root));
    return all;
  }

  // A unit's main process can change without a start.
  std::optional<std::string> start_id() const override { return kept_.start; }

  std::unique_ptr<Restarter> restarter_;
  Kept kept_;                         // as it was last seen
  bool ours_ = false;                 // to start, in place of its restarter
  std::optional<Instant> left_down_;  // since when, or when a start was requested
  Error why_missing_{ErrorKind::Preflight, "it does not run"};  // by the restarter's last answer
  bool is_answered_ = true;                                     // the last question
  bool awaited_ = false;                                        // since a fault, until it is found
  std::future<Result<Kept>> asking_;                            // last: it uses `restarter_`
};

}  // namespace

std::unique_ptr<PartControl> restarted_control(const PartContext& context,
                                               std::unique_ptr<Restarter> restarter) {
  return std::make_unique<RestartedControl>(context, std::move(restarter));
}

}  // namespace roulette::chaos::targets
