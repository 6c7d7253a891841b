// See segment_records.h.
#include "chaos/evidence/canary/segment_records.h"

#include <sys/stat.h>

#include "chaos/explore/doubts.h"
#include "chaos/judge/run_journal.h"
#include "chaos/record/event_lines.h"
#include "chaos/record/interruption.h"
#include "chaos/record/tolerant_reader.h"
#include "common/json/json.h"
#include "common/runtime/folder_lock.h"

namespace roulette::chaos::evidence::canary {
namespace {

constexpr std::size_t kMaxVerdictBytes = 64 << 20;
constexpr std::size_t kMaxStartLogBytes = 16 << 20;

SegmentVerdict summary_of(const json& verdict, const json& journal) {
  SegmentVerdict out;
  out.verdict = verdict.at("verdict");
  if (!verdict.at("reasons").empty()) out.reason = verdict.at("reasons").at(0);
  // A workload that gives up says something about the service, and nobody has asked for a stop.
  const auto stopper = record::stopper_named(journal.value("stopped_by", ""));
  if (journal.at("interrupted").get<bool>() && stopper != record::Stopper::Workload)
    out.interruption = journal.at("interruption").get<std::string>();
  out.completed = verdict.at("load").at("settled");
  out.faults = verdict.at("faults").at("proven");
  for (const auto& one : verdict.at("invariants"))
    out.invariants[one.at("id").get<std::string>()] = one.at("status");
  for (const auto& one : verdict.at("findings")) {
    if (one.at("kind") != "note")
      out.findings.push_back({one.at("kind"), one.value("invariant", ""), one.at("code")});
  }
  return out;
}

}  // namespace

fs::path SegmentRecords::run() const {
  std::error_code unused;
  for (const auto& entry : fs::directory_iterator(folder_, unused))
    if (entry.is_directory(unused)) return entry.path();
  return {};
}

bool SegmentRecords::in_use() const {
  std::error_code unused;
  return !run().empty() && fs::exists(run() / "work/lock", unused) &&
         !runtime::FolderLock::take(run() / "work");
}

void SegmentRecords::read_alarms(const record::Raise& raise) {
  if (!alarms_ && !run().empty()) alarms_.emplace(run() / record::kAlarmLog);
  if (!alarms_) return;
  record::LineParser parser;
  const auto read = alarms_->read_more(SIZE_MAX, [&](std::string_view text) {
    record::FieldReader line = parser.parse(text);
    if (line.read<record::EventPrefix>().event != record::AlarmEvent::kEvent) return;
    const auto alarm = line.read<record::AlarmEvent>();
    raise({std::string(alarm.kind), std::string(alarm.why)});
  });
  if (!read) raise({"unreadable-record", read.error().message});
}

std::uint64_t SegmentRecords::last_request_s() const {
  struct stat facts {};
  if (run().empty() || ::stat((run() / "history.ndjson").c_str(), &facts) != 0) return 0;
  return static_cast<std::uint64_t>(facts.st_mtime);
}

std::optional<std::string> SegmentRecords::why_not_started() const {
  if (run().empty()) return std::nullopt;
  record::GrowingFile log(run() / "work/tool-0.events.ndjson");
  record::LineParser parser;
  std::optional<std::string> why;
  const auto read = log.read_more(kMaxStartLogBytes, [&](std::string_view text) {
    record::FieldReader line = parser.parse(text);
    if (line.read<record::EventPrefix>().event == record::NotStartedEvent::kEvent)
      why = std::string(line.read<record::NotStartedEvent>().why);
  });
  return read ? why : std::nullopt;
}

Result<SegmentVerdict> SegmentRecords::verdict() const {
  if (run().empty()) return Error{ErrorKind::Preflight, "the run was refused or did not start"};
  if (std::error_code unused; !fs::exists(run() / "verdict.json", unused))
    return Error{
        ErrorKind::Preflight,
        why_not_started().value_or("the run ended without a verdict; see the canary's output")};
  const auto verdict = read_text(run() / "verdict.json", kMaxVerdictBytes);
  if (!verdict) return verdict.error();
  const auto journal = read_text(run() / "journal.json", kMaxVerdictBytes);
  if (!journal) return journal.error();
  try {
    return summary_of(json::parse(*verdict), json::parse(*journal));
  } catch (const json::exception& wrong) {
    return Error{ErrorKind::Corrupt, std::string("the verdict is damaged: ") + wrong.what()};
  }
}

Result<std::string> SegmentRecords::doubt_besides_stop() const {
  const Result<judge::JudgedRun> judged = judge::judge_folder_again(run().string());
  if (!judged) return judged.error();
  return explore::doubt_besides_stop(judged->records->experiment, judged->verdict);
}

}  // namespace roulette::chaos::evidence::canary
