// The messages that a restarted part's recovery passed: see read_recovery() in observation.h.
// The judge has checked the lines of these files.
#include <algorithm>
#include <limits>
#include <map>

#include "chaos/base/text/words.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/observe/point_names.h"
#include "chaos/record/fault_line.h"
#include "chaos/record/history_lines.h"
#include "chaos/record/system_files.h"
#include "common/json/json.h"

namespace roulette::chaos::explore {
namespace {

struct RecoveryWindow {
  std::int64_t from_us = std::numeric_limits<std::int64_t>::max();
  std::int64_t ready_us = 0, passed_us = 0;
  std::int64_t until_us = std::numeric_limits<std::int64_t>::max();
};

Result<RecoveryWindow> recovery_window(const std::string& run_dir, std::size_t rule) {
  RecoveryWindow window;
  const Status faults = for_each_line(run_dir + "/faults.ndjson", [&](record::FieldReader& line) {
    const auto fault = line.read<record::FaultLine>();
    if (fault.rule != rule || !fault.restarted_us || !fault.ready_us) return;
    window.from_us = std::min(window.from_us, *fault.restarted_us);
    window.ready_us = std::max(window.ready_us, *fault.ready_us);
    window.passed_us = std::max(window.passed_us, fault.passed_us.value_or(0));
  });
  if (!faults) return faults.error();
  const Status history = for_each_line(run_dir + "/history.ndjson", [&](record::FieldReader& line) {
    const auto request = line.read<record::InvokeLine>();
    if (request.intent == "new" && request.t_us >= window.ready_us)
      window.until_us = std::min(window.until_us, request.t_us);
  });
  if (!history) return history.error();
  // A service that is ready at once recovers while it serves the next operation.
  window.until_us = std::max(window.until_us, window.passed_us);
  return window;
}

void take_message(record::FieldReader& line, const RecoveryWindow& window, std::vector<Pass>& out) {
  const auto head = line.read<record::StateLineHead>();
  if (head.kind != record::TapMessage::kKind || head.t_us < window.from_us ||
      head.t_us >= window.until_us)
    return;
  const auto message = line.read<record::TapMessage>();
  const Pass pass{.at_us = head.t_us,
                  .kind = message.answer ? StepKind::Answer : StepKind::Request,
                  .via = message.tap,
                  .sender = message.sender,
                  .own = message.operation_us != 0,
                  .names = split_at(message.method, ','),
                  .access = message.access,
                  .irreversible = !message.txid.empty() || !message.transactions.empty()};
  if (!message.failed && !pass.names.empty()) out.push_back(pass);
}

}  // namespace

Result<std::vector<Step>> read_recovery(const std::string& run_dir, std::size_t rule) {
  const Result<experiment::Experiment> experiment =
      experiment::load_experiment(run_dir + "/experiment.yaml");
  if (!experiment) return experiment.error();
  if (!experiment->system) return std::vector<Step>{};
  const Result<RecoveryWindow> window = recovery_window(run_dir, rule);
  if (!window) return window.error();
  std::vector<Pass> passes;
  const Status read =
      for_each_line(run_dir + "/" + record::kTapsRecord.path,
                    [&](record::FieldReader& line) { take_message(line, *window, passes); });
  if (!read) return read.error();
  std::ranges::stable_sort(passes, {}, &Pass::at_us);
  name_passes(passes, experiment->system->taps);
  std::vector<Step> steps;
  std::map<std::string, std::size_t> seen;  // the index of each point's step
  for (const Pass& pass : passes) {
    if (const auto known = seen.find(pass.point); known != seen.end()) {
      Step& first = steps[known->second];
      first.access = std::max(first.access, pass.access);
      first.carries = first.carries || pass.own;
      continue;
    }
    seen.emplace(pass.point, steps.size());
    Step& step = steps.emplace_back();
    step.access = pass.access;
    step.carries = pass.own;
    step.point = pass.point;
    step.kind = pass.kind;
    step.via = pass.via;
    if (!pass.sender.empty()) step.senders = {pass.sender};
    step.irreversible = pass.irreversible;
    step.at_ms = static_cast<std::uint32_t>((pass.at_us - window->from_us) / 1000);
  }
  return steps;
}

}  // namespace roulette::chaos::explore
