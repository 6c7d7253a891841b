// See passes.h.
#include "chaos/explore/observe/passes.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <nlohmann/json.hpp>

#include "chaos/base/files/record_file.h"
#include "chaos/record/system_files.h"

namespace roulette::chaos::explore {
namespace {

using nlohmann::json;

Pass message_of(const json& line) {
  Pass pass;
  pass.kind = line.at("answer").get<bool>() ? StepKind::Answer : StepKind::Request;
  line.at("tap").get_to(pass.via);
  line.at("sender").get_to(pass.sender);
  line.at("names").get_to(pass.names);
  line.at("aliases").get_to(pass.aliases);
  line.at("link").get_to(pass.link);
  line.at("txid").get_to(pass.txid);
  line.at("broadcasts").get_to(pass.broadcasts);
  return pass;
}

Pass call_of(const json& line) {
  Pass pass;
  pass.kind = StepKind::BeforeCall;
  pass.sender = line.at("part").get_to(pass.via);
  line.at("call").get_to(pass.call);
  line.at("thread").get_to(pass.thread);
  if (pass.call != "send") {
    line.at("paths").get_to(pass.paths);
    return pass;
  }
  line.at("port").get_to(pass.port);
  line.at("ports").get_to(pass.ports);
  line.at("serves").get_to(pass.serves);
  line.at("tapped").get_to(pass.tapped);
  if (line.contains("received")) pass.received = line.at("received").get<std::uint64_t>();
  return pass;
}

Period period_of(const json& line) {
  Period period;
  period.idle = line.at("record") == "idle";
  line.at("from_us").get_to(period.from_us);
  line.at("t_us").get_to(period.until_us);
  period.answered_us = line.value("answered_us", period.from_us);
  period.absent_us = line.value("absent_us", period.absent_us);
  period.seen_us = line.value("seen_us", period.seen_us);
  return period;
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

  void take(const json& line) {
    if (line.contains("format")) {
      known_format = line.at("format") == record::kObservedRecord.format &&
                     line.at("version") == record::kRecordVersion;
    }
    const std::string record = line.value("record", "");
    if (record == "message" || record == "call") {
      Pass& pass =
          recording.passes.emplace_back(record == "call" ? call_of(line) : message_of(line));
      line.at("t_us").get_to(pass.at_us);
      pass.receiver = line.value("receiver", "");
      pass.client = line.value("client", false);
    }
    if (record == "operation" || record == "idle") recording.periods.push_back(period_of(line));
    if (record == "status") questions.push_back(period_of(line));
    if (record == "blind-spot") recording.blind_spots.push_back(line.at("text"));
    if (record == "not-intercepted") {
      const std::string& part = recording.not_intercepted.emplace_back(line.at("part"));
      recording.blind_spots.push_back("the system calls of " + part +
                                      " were not observed: " + line.at("why").get<std::string>());
    }
    if (record == "limit") line.at("t_us").get_to(limit_us);
    ended = record == "end";
  }
};

void assign_periods(Lines& lines, const OperationShape& shape) {
  Recording& recording = lines.recording;
  std::vector<Pass> all = std::exchange(recording.passes, {});
  std::ranges::stable_sort(all, {}, &Pass::at_us);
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

Status for_each_line(const std::string& path, const std::function<void(const json&)>& take) {
  files::RecordStream file(path);
  if (!file) return Error{ErrorKind::Preflight, path + " cannot be read"};
  std::size_t number = 1;
  try {
    for (std::string line; std::getline(file, line); ++number) take(json::parse(line));
  } catch (const json::exception& error) {
    return Error{ErrorKind::Preflight, path + ":" + std::to_string(number) + ": " + error.what()};
  }
  if (file.bad()) return Error{ErrorKind::Preflight, path + " cannot be read to its end"};
  return {};
}

Result<Recording> read_recording(const std::string& run_dir, const OperationShape& shape) {
  const std::string path = run_dir + "/" + record::kObservedRecord.path;
  Lines lines;
  if (const Status read = for_each_line(path, [&](const json& line) { lines.take(line); }); !read)
    return read.error();
  if (!lines.known_format || !lines.ended)
    return Error{ErrorKind::Preflight, path + " is incomplete, or has another format or version"};
  const auto is_cut = [&](const Period& period) { return period.until_us > lines.limit_us; };
  if (std::ranges::any_of(lines.recording.periods, is_cut))
    return Error{ErrorKind::Preflight,
                 "the system sent more messages and made more system calls than a run records "
                 "(docs/TAPS.md): make it poll less often, or stop its other clients"};
  assign_periods(lines, shape);
  return std::move(lines.recording);
}

}  // namespace roulette::chaos::explore
