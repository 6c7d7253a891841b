// See part_disk.h.
#include "chaos/targets/system/part_disk.h"

#include <chrono>
#include <memory>
#include <utility>

#include "chaos/targets/system/call_watch.h"
#include "chaos/targets/system/data_directory.h"
#include "chaos/targets/system/part_victims.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kCheckInterval = milliseconds(5);

}  // namespace

PartDisk::PartDisk(SystemState& system, Part& part, DataCopy::Meanwhile meanwhile)
    : system_(system),
      part_(part),
      meanwhile_(std::move(meanwhile)),
      dir_(resolved_path(part.plan().data.dir)),
      timer_(system.loop, [this] { await_check(); }) {}

Status PartDisk::check() const {
  const experiment::PartPlan& plan = part_.plan();
  if (resolved_path(plan.data.dir) != dir_)
    return Error{ErrorKind::Refused, "part " + plan.name + ": '" + plan.data.dir +
                                         "' no longer leads to " + dir_.string() +
                                         ", so it was not changed"};
  if (Status placed = check_data_place(system_.plan, plan, system_.run_dir, meanwhile_); !placed)
    return placed;
  if (!unused_.valid()) return check_data_unused(plan);
  while (unused_.wait_for(std::chrono::microseconds(kCheckInterval.us)) !=
         std::future_status::ready)
    meanwhile_();
  return unused_.get();
}

void PartDisk::ended(std::function<void()> checked) {
  unused_ = std::async(std::launch::async, check_data_unused, part_.plan());
  checked_ = std::move(checked);
  if (checked_) await_check();
}

void PartDisk::await_check() {
  if (unused_.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
    return timer_.arm(system_.loop.now() + kCheckInterval);
  std::exchange(checked_, nullptr)();
}

// With every thread stopped, the files are what a SIGKILL at this moment would leave.
Status PartDisk::keep_copy() {
  const std::string context = "part " + part_.plan().name + ": copying its data for rolled-back";
  const auto paused = std::make_shared<std::optional<Status>>();
  if (Status sent = part_.pause([paused](const Status& now) { *paused = now; }); !sent) return sent;
  while (!*paused)  // the pause has a timeout
    static_cast<void>(system_.loop.run_until([&] { return paused->has_value(); }, kPartEndLimit));
  const Status stopped = paused->value_or(Status{});
  Result<DataCopy> copy = stopped ? DataCopy::of(dir_, meanwhile_) : stopped.error();
  if (Status resumed = part_.go_on(); !resumed) return resumed;
  if (!copy) return copy.error().with_context(context);
  copy_ = std::move(copy).value();
  const DataExtent size = copy_.extent();
  system_.record({.kind = record::PartLine::kCopied,
                  .part = part_.plan().name,
                  .files = size.files,
                  .bytes = size.bytes});
  return {};
}

power::PowerLoss PartDisk::lose_power() {
  CallWatch& watch = *part_.call_watch();
  if (const Status safe = check(); !safe) {
    watch.settle();
    return {.doubt = safe.error().message};
  }
  const experiment::PartNeeds& needs = part_.plan().needs;
  if (needs.wipe || needs.rollback)
    before_power_loss_ =
        Changes{DataCopy().changes_in(dir_, meanwhile_), copy_.changes_in(dir_, meanwhile_)};
  power::PowerLoss lost = watch.lose_power();
  if (lost.doubt.empty() && lost.writes_seen + lost.syncs_seen == 0)
    lost.doubt = "no write to " + dir_.string() + " was seen: check `data.dir`";
  return lost;
}

Status PartDisk::take_data(RecoverHow how, std::uint32_t fault_id) {
  if (Status safe = check(); !safe) return safe;
  const bool wipes = how == RecoverHow::Wiped;
  const DataCopy nothing;
  const DataCopy& older = wipes ? nothing : copy_;
  const Result<DataExtent> changes = !before_power_loss_ ? older.changes_in(dir_, meanwhile_)
                                     : wipes             ? before_power_loss_->since_empty
                                                         : before_power_loss_->since_copy;
  if (!changes) return changes.error();
  if (changes->files == 0)
    return Error{ErrorKind::Refused,
                 dir_.string() + (wipes ? " is empty" : " has not changed since the run began") +
                     ", so the fault would prove nothing: check `data.dir`, or inject it later"};
  Status replaced = older.put_into(dir_, meanwhile_);
  if (CallWatch* watch = part_.call_watch()) watch->settle();
  if (replaced)
    system_.record({.kind = recover_name(how),
                    .part = part_.plan().name,
                    .fault_id = fault_id,
                    .files = changes->files,
                    .bytes = changes->bytes});
  return replaced;
}

}  // namespace roulette::chaos::targets
