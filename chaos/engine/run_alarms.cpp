// See run_alarms.h.
#include "chaos/engine/run_alarms.h"

#include <algorithm>

#include "chaos/engine/subjects.h"
#include "chaos/record/event_lines.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::engine {
namespace {

constexpr Duration kAlarmInterval = milliseconds(500);
constexpr Duration kLongestAlarmInterval = seconds(30);
constexpr std::int64_t kRestPerAlarmLook = 200;  // times as long as the look held up the load

}  // namespace

RunAlarms::RunAlarms(const experiment::Experiment& experiment, RunFolder& folder,
                     targets::Subject& subject, workload::Workload& workload, RunWatcher& watcher,
                     std::function<void(const std::string&)> on_alarm)
    : folder_(folder),
      subject_(subject),
      workload_(workload),
      watcher_(watcher),
      on_alarm_(std::move(on_alarm)),
      timer_(folder.loop(), [this] { look(); }) {
  const std::filesystem::path run = folder.path();
  AlarmSource source = alarm_source(experiment, subject.victims());
  if (!source.check) source.check = workload.history_check();
  std::vector files{run / "history.ndjson"};
  for (const std::filesystem::path& log : source.logs) files.push_back(run / log);
  if (source.check) records_.emplace(files, std::move(source.check));
  violation_kind_ = source.violation_kind;
  timer_.arm(folder.loop().now() + kAlarmInterval);
}

void RunAlarms::look() {
  const Instant began = folder_.loop().now();
  if (records_) {
    for (const auto& [kind, text] : records_->alarms()) report(kind, text);
  } else if (const std::string violation = workload_.outcomes().violation; !violation.empty()) {
    report(violation_kind_, violation);
  }
  for (const std::string& exit : subject_.facts().unasked_exits) report("unplanned-exit", exit);
  const Instant now = folder_.loop().now();
  timer_.arm(now +
             std::clamp((now - began) * kRestPerAlarmLook, kAlarmInterval, kLongestAlarmInterval));
}

void RunAlarms::report(const std::string& kind, const std::string& text) {
  if (!reported_.insert(kind).second) return;
  on_alarm_(kind + ": " + text);
  watcher_.alarm("ALARM " + kind + ": " + text);
  const std::filesystem::path file = std::filesystem::path(folder_.path()) / record::kAlarmLog;
  const Status made = runtime::create_folder_durably(file.parent_path());
  const auto log = made ? runtime::EventLog::open(file, {Role::Tool, 0}, {}) : made.error();
  if (!log) return watcher_.say("warning: the alarm was not logged: " + log.error().message);
  record::write_event(**log, record::AlarmEvent::kEvent, record::AlarmEvent{kind, text});
}

void RunAlarms::finish() {
  if (records_) records_->stop();
  look();
  timer_.cancel();
}

}  // namespace roulette::chaos::engine
