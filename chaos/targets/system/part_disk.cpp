// See part_disk.h.
#include "chaos/targets/system/part_disk.h"

#include <chrono>
#include <memory>
#include <utility>

#include <unistd.h>

#include "chaos/targets/system/call_watch.h"
#include "chaos/targets/system/data_directory.h"
#include "chaos/targets/system/part_victims.h"
#include "common/base/json_text.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kCheckInterval = milliseconds(5);
constexpr std::chrono::seconds kVolumeStepLimit{120};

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

Result<DataExtent> PartDisk::on_volumes(std::string step) {
  const auto until = std::chrono::steady_clock::now() + kVolumeStepLimit;
  for (; std::chrono::steady_clock::now() < until; step = "wait") {
    const Result<json> reply =
        remote_ != nullptr
            ? remote_->ask_volumes(step)
            : local_.carry_out({{"step", step}, {"dirs", json::array({dir_.string()})}},
                               ::getpid());
    if (!reply) return reply.error().with_context("part " + part_.plan().name);
    if (!reply->contains("busy"))
      return DataExtent{unsigned_member(*reply, "files"), unsigned_member(*reply, "bytes")};
    meanwhile_();
  }
  return Error{ErrorKind::Io, "part " + part_.plan().name + ": its volumes do not respond"};
}

Result<DataExtent> PartDisk::open_for(const std::string& step) {
  const Result<DataExtent> opened = on_volumes("open");
  return opened ? on_volumes(step) : opened;
}

Status PartDisk::prepare() {
  const experiment::PartNeeds& needs = part_.plan().needs;
  if (needs.filling || remote_ != nullptr) {
    const Result<DataExtent> usable = open_for(needs.filling ? "can_fill" : "close");
    if (!usable) return usable.error();
  }
  return needs.rollback ? keep_copy() : Status{};
}

void PartDisk::before_kill() {
  if (remote_ == nullptr || !part_.plan().needs.changes_data()) return;
  const Result<DataExtent> opened = on_volumes("open");
  opened_ = opened ? Status{} : opened.error();
}

Result<std::uint64_t> PartDisk::fill() {
  const Result<DataExtent> filled = open_for("fill");
  if (filled) return filled->bytes;
  static_cast<void>(release());
  return filled.error();
}

Status PartDisk::release() {
  const Result<DataExtent> closed = on_volumes("close");
  return closed ? Status{} : closed.error();
}

void PartDisk::restarts() {
  before_power_loss_.reset();
  // An open volume cannot be detached from its node.
  if (std::exchange(opened_, std::nullopt).has_value()) static_cast<void>(on_volumes("leave"));
}

Result<DataExtent> PartDisk::copy_data() {
  if (remote_ != nullptr) return open_for("copy");
  Result<DataCopy> copy = DataCopy::of(dir_, meanwhile_);
  if (!copy) return copy.error();
  copy_ = std::move(copy).value();
  return copy_.extent();
}

void PartDisk::ended(std::function<void()> checked) {
  if (remote_ != nullptr) return;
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
  const Result<DataExtent> copy = stopped ? copy_data() : stopped.error();
  if (Status resumed = part_.go_on(); !resumed) return resumed;
  if (!copy) return copy.error().with_context(context);
  copied_files_ = copy->files;
  system_.record({.kind = record::PartLine::kCopied,
                  .part = part_.plan().name,
                  .files = copy->files,
                  .bytes = copy->bytes});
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

Result<DataExtent> PartDisk::replace_data(RecoverHow how) {
  if (remote_ != nullptr) {
    const experiment::PartNeeds& needs = part_.plan().needs;
    if (how == RecoverHow::Wiped ? !needs.wipe : !needs.rollback)
      return Error{ErrorKind::Refused, part_.plan().name + " has no disposable data directory"};
    const Status opened = opened_.value_or(Error{ErrorKind::Refused, "it was not kept down"});
    if (!opened) return opened.error();
    return on_volumes(recover_name(how));
  }
  if (const Status safe = check(); !safe) return safe.error();
  const bool wipes = how == RecoverHow::Wiped;
  const DataCopy nothing;
  const DataCopy& older = wipes ? nothing : copy_;
  Result<DataExtent> changes = !before_power_loss_ ? older.changes_in(dir_, meanwhile_)
                               : wipes             ? before_power_loss_->since_empty
                                                   : before_power_loss_->since_copy;
  if (!changes || changes->files == 0) return changes;
  const Status replaced = older.put_into(dir_, meanwhile_);
  if (CallWatch* watch = part_.call_watch()) watch->settle();
  if (!replaced) return replaced.error();
  return changes;
}

Result<DataExtent> PartDisk::take_data(RecoverHow how, std::uint32_t fault_id) {
  Result<DataExtent> changes = replace_data(how);
  if (!changes) return changes;
  if (changes->files == 0 && (how == RecoverHow::Wiped || copied_files_ == 0))
    return Error{ErrorKind::Refused,
                 (remote_ == nullptr ? dir_.string() : "the data of " + part_.plan().name) +
                     " is empty, so the fault would prove nothing: check `data.dir`, or inject it "
                     "later"};
  system_.record({.kind = recover_name(how),
                  .part = part_.plan().name,
                  .fault_id = fault_id,
                  .files = changes->files,
                  .bytes = changes->bytes});
  return changes;
}

}  // namespace roulette::chaos::targets
