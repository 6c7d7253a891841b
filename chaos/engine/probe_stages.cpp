// See probe_stages.h.
#include "chaos/engine/probe_stages.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "chaos/experiment/tap_plan.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/fault/operation_control.h"

namespace roulette::chaos::engine {
namespace {

constexpr std::uint32_t kFirstSessionArm = 0x8000'0000;  // beyond the id of any fault
constexpr Duration kTimeToArm = milliseconds(100);       // for a tap on another host
constexpr Duration kAskAgain = seconds(1);
constexpr Duration kLongestSessionWait = seconds(5);

}  // namespace

ProbeStages::ProbeStages(runtime::EventLoop& loop, fault::Injection& last, Duration limit)
    : loop_(loop), last_(last), limit_(limit), stage_ends_(loop.now() + limit) {
  timer_.arm(loop.now());
}

void ProbeStages::await_success() {
  const Instant now = loop_.now();
  const auto is_absent = [this](const fault::Injection* one) {
    return one == &last_ || one->over || one->facts.reaped_us || one->facts.stopped;
  };
  if (!absent_since_ && std::ranges::all_of(last_.together, is_absent)) absent_since_ = now;
  fault::OperationControl& operations = *last_.targets.operations;
  const bool has_succeeded = last_.together.size() == 1 ||
                             (absent_since_ && operations.has_succeeded_since(*absent_since_));
  if (!has_succeeded && now >= stage_ends_) return take_last_down();
  if (!has_succeeded) return timer_.arm(now + fault::kProgressLook);

  for (const experiment::TapPlan& tap : last_.system->taps) {
    const experiment::TapEnds ends = experiment::members_at(*last_.system, tap);
    if (ends.server != last_.victim.name && ends.client != last_.victim.name) continue;
    // A member that is the client of a broker is sent its messages as answers.
    if (!ends.server.empty() && ends.server != last_.victim.name) continue;
    const char* side = ends.server.empty() ? ".answer.before" : ".request.before";
    const auto id = kFirstSessionArm + static_cast<std::uint32_t>(armed_.size());
    armed_.emplace_back(targets::Victim{tap.name, tap.name}, id);
    last_.points.arm(armed_.back().first,
                     {id, tap.name + "." + experiment::kSessionPoint + side, 1, last_.victim.name});
  }
  if (armed_.empty()) return take_last_down();
  awaits_session_ = true;
  stage_ends_ = now + std::min(limit_, kLongestSessionWait);
  timer_.arm(now + kTimeToArm);
}

void ProbeStages::await_session() {
  const Instant now = loop_.now();
  if (now >= stage_ends_) return take_last_down();
  if (now >= next_request_ && last_.targets.operations->request([](const std::string&) {}))
    next_request_ = now + kAskAgain;
  timer_.arm(now + fault::kProgressLook);
}

void ProbeStages::on_hit(const targets::Hit& hit) {
  if (std::erase_if(armed_, [&hit](const auto& one) { return one.second == hit.arm_id; }) > 0)
    take_last_down();
}

void ProbeStages::take_last_down() {
  is_over_ = true;
  last_.targets.operations->expect_fault(true);
  last_.kind->inject(last_);
  end();
}

void ProbeStages::give_up() {
  if (std::exchange(is_over_, true)) return;
  last_.failed(-ECANCELED);
  last_.doubt("the load ended before its last victim was due");
  end();
}

void ProbeStages::end() {
  timer_.cancel();
  for (const auto& [tap, id] : std::exchange(armed_, {})) last_.points.disarm(tap, id);
  for (const std::function<void()>& action : std::exchange(waiting_, {})) action();
}

}  // namespace roulette::chaos::engine
