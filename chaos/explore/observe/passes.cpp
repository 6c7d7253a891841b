// See passes.h.
#include "chaos/explore/observe/passes.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "chaos/record/observed_lines.h"
#include "chaos/record/tolerant_reader.h"

namespace roulette::chaos::explore {
namespace {

using record::ObservedPeriod;

Pass observed_pass(record::ObservedMessage line, std::int64_t at_us) {
  return {.at_us = at_us,
          .kind = line.answer ? StepKind::Answer : StepKind::Request,
          .via = std::move(line.tap),
          .sender = std::move(line.sender),
          .receiver = std::move(line.receiver),
          .client = line.client,
          .own = line.own,
          .names = std::move(line.names),
          .aliases = std::move(line.aliases),
          .errors = std::move(line.errors),
          .link = line.link,
          .txid = std::move(line.txid),
          .broadcasts = line.broadcasts,
          .access = record::access_named(line.access)};
}

Pass observed_pass(record::ObservedCall line, std::int64_t at_us) {
  return {.at_us = at_us,
          .kind = StepKind::BeforeCall,
          .via = line.part,
          .sender = line.part,
          .receiver = std::move(line.receiver),
          .client = line.client,
          .own = line.own,
          .follows_write = line.follows_write,
          .call = std::move(line.call),
          .paths = std::move(line.paths),
          .thread = line.thread,
          .port = line.port,
          .ports = std::move(line.ports),
          .serves = line.serves,
          .tapped = line.tapped,
          .received = line.received};
}

Period period_of(const record::StateLineHead& head, const ObservedPeriod& line) {
  return {.idle = head.kind == ObservedPeriod::kIdle,
          .from_us = line.from_us,
          .until_us = head.t_us,
          .answered_us = line.answered_us.value_or(line.from_us),
          .absent_us = line.absent_us.value_or(0),
          .seen_us = line.seen_us.value_or(0)};
}

bool is_call_of_run(const Pass& pass, const OperationShape& shape) {
  return !pass.is_call() && pass.client &&
         std::ranges::count(shape.taps_without_requests, pass.via) > 0;
}

struct Lines {
  Recording recording;
  std::vector<Period> questions;
  std::int64_t limit_us = std::numeric_limits<std::int64_t>::max();
  bool known_format = false, ended = false;

  void take(record::FieldReader& line) {
    if (line.has("format")) {
      known_format = line.text("format") == record::kObservedRecord.format &&
                     line.integer("version") == record::kObservedRecord.version;
      return;
    }
    const auto head = line.read<record::StateLineHead>();
    if (head.kind == record::ObservedMessage::kKind)
      recording.passes.push_back(observed_pass(line.read<record::ObservedMessage>(), head.t_us));
    if (head.kind == record::ObservedCall::kKind)
      recording.passes.push_back(observed_pass(line.read<record::ObservedCall>(), head.t_us));
    if (head.kind == ObservedPeriod::kOperation || head.kind == ObservedPeriod::kIdle)
      recording.periods.push_back(period_of(head, line.read<ObservedPeriod>()));
    if (head.kind == ObservedPeriod::kStatus)
      questions.push_back(period_of(head, line.read<ObservedPeriod>()));
    if (head.kind == record::BlindSpotLine::kKind)
      recording.blind_spots.emplace_back(line.read<record::BlindSpotLine>().text);
    if (head.kind == record::NotInterceptedLine::kKind) {
      const auto unseen = line.read<record::NotInterceptedLine>();
      const std::string& part = recording.not_intercepted.emplace_back(unseen.part);
      recording.blind_spots.push_back("the system calls of " + part +
                                      " were not observed: " + std::string(unseen.why));
    }
    if (head.kind == record::InstancesLine::kKind) {
      const auto instances = line.read<record::InstancesLine>();
      recording.instances[std::string(instances.part)] = instances.count;
    }
    if (head.kind == record::ObservedLimitLine::kKind) limit_us = head.t_us;
    ended = head.kind == record::StateEndLine::kKind;
  }
};

// A send through a tap is no step, so the request that the tap saw next stands for it.
void carry_file_writes(std::vector<Pass>& passes) {
  std::set<std::string> writers;
  for (Pass& pass : passes) {
    if (pass.follows_write) writers.insert(pass.sender);
    if (!pass.tapped && pass.kind != StepKind::Answer)
      pass.follows_write = writers.erase(pass.sender) > 0;
  }
}

void assign_periods(Lines& lines, const OperationShape& shape) {
  Recording& recording = lines.recording;
  std::vector<Pass> all = std::exchange(recording.passes, {});
  std::ranges::stable_sort(all, {}, &Pass::at_us);
  carry_file_writes(all);
  auto next = all.begin();
  for (std::size_t index = 0; index < recording.periods.size(); ++index) {
    Period& period = recording.periods[index];
    period.begin = recording.passes.size();
    for (; next != all.end() && next->at_us <= period.until_us; ++next) {
      if (next->at_us < period.from_us || is_call_of_run(*next, shape)) continue;
      next->period = index;
      next->in_status = std::ranges::any_of(lines.questions, [&](const Period& question) {
        return question.from_us < next->at_us && next->at_us <= question.until_us;
      });
      recording.passes.push_back(std::move(*next));
    }
    period.end = recording.passes.size();
  }
}

}  // namespace

Status for_each_line(const std::string& path,
                     const std::function<void(record::FieldReader&)>& take) {
  const record::LinesRead read = record::read_each_line(path, take);
  if (read == record::LinesRead::All) return {};
  const bool opened = read != record::LinesRead::NotOpened;
  return Error{ErrorKind::Preflight, path + " cannot be read" + (opened ? " to its end" : "")};
}

Result<std::vector<record::FaultLine>> read_injected_faults(const std::string& run_dir) {
  std::vector<record::FaultLine> out;
  const Status read = for_each_line(run_dir + "/faults.ndjson", [&](record::FieldReader& line) {
    if (auto fault = line.read<record::FaultLine>(); fault.fired) out.push_back(std::move(fault));
  });
  if (!read) return read.error();
  std::ranges::stable_sort(out, {}, &record::FaultLine::sent_us);
  return out;
}

Status for_each_tap_message(const std::string& run_dir,
                            const std::function<void(const record::TapMessage&)>& take) {
  return for_each_line(run_dir + "/" + record::kTapsRecord.path, [&](record::FieldReader& line) {
    const auto head = line.read<record::StateLineHead>();
    if (head.kind != record::TapMessage::kKind) return;
    auto message = line.read<record::TapMessage>();
    message.at_us = head.t_us;
    take(message);
  });
}

Result<Recording> read_recording(const std::string& run_dir, const OperationShape& shape,
                                 std::vector<Period> periods) {
  const std::string path = run_dir + "/" + record::kObservedRecord.path;
  Lines lines;
  lines.recording.periods = std::move(periods);
  std::string defect;  // the first; no judge has checked the fields of this file
  const Status read = for_each_line(path, [&](record::FieldReader& line) {
    lines.take(line);
    if (defect.empty() && !line.good())
      defect = path + ":" + std::to_string(line.at().line) + ": " + line.defect();
  });
  if (!read) return read.error();
  if (!defect.empty()) return Error{ErrorKind::Preflight, defect};
  if (!lines.known_format || !lines.ended)
    return Error{ErrorKind::Preflight, path + " is incomplete, or has another format or version"};
  const auto is_cut = [&](const Period& period) { return period.until_us > lines.limit_us; };
  if (std::ranges::any_of(lines.recording.periods, is_cut))
    return Error{ErrorKind::Preflight,
                 "the system sent more messages and made more system calls than a run records "
                 "(docs/reference/limits.md): make it poll less often, or stop its other clients"};
  assign_periods(lines, shape);
  return std::move(lines.recording);
}

}  // namespace roulette::chaos::explore
